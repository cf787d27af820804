//! Executes a plan on its targets: concurrently, or one by one until one fails.

use std::sync::{Mutex, PoisonError};

use futures::future::join_all;

use crate::redbutton::{
    Outcome, Plan, Stop,
    model::outcome::{ProgressFn, Tally, WaitResult, combined_outcome},
};

/// A client that executes a plan on one target at a time.
pub(super) trait TargetWriter: Sync {
    /// Executes the plan on the target at this index, and waits for the result.
    fn execute_one(
        &self,
        plan: &Plan,
        nth: usize,
        on_progress: ProgressFn<'_>,
    ) -> impl Future<Output = WaitResult> + Send;

    /// The flag that stops the change.
    fn stop(&self) -> &Stop;
}

/// Executes a plan on all its targets.
pub(super) async fn execute_plan(
    writer: &impl TargetWriter,
    plan: &Plan,
    on_progress: ProgressFn<'_>,
) -> Outcome {
    let count = plan.targets.len();
    if count > 1 && plan.runs_concurrently() {
        return execute_concurrently(writer, plan, on_progress).await;
    }
    let mut tally = Tally::new(plan);
    for nth in 0..count {
        if writer.stop().is_requested() {
            return tally.stopped();
        }
        let numbered = |message: String| match count {
            1 => on_progress(message),
            _ => on_progress(format!("{} of {count}: {message}", nth + 1)),
        };
        let result = writer.execute_one(plan, nth, &numbered).await;
        if let Some(outcome) = tally.record(result) {
            return outcome;
        }
    }
    tally.all_done()
}

/// Executes a plan on all its targets concurrently.
async fn execute_concurrently(
    writer: &impl TargetWriter,
    plan: &Plan,
    on_progress: ProgressFn<'_>,
) -> Outcome {
    let progress = &Progress::new(plan.targets.len());
    let changes = (0..plan.targets.len()).map(|nth| async move {
        let report = |message: String| on_progress(progress.with(nth, Some(message)));
        let result = writer.execute_one(plan, nth, &report).await;
        on_progress(progress.with(nth, None));
        result
    });
    combined_outcome(plan, join_all(changes).await)
}

/// The progress of each target. `None` once it has finished.
struct Progress(Mutex<Vec<Option<String>>>);

impl Progress {
    fn new(count: usize) -> Self {
        Self(Mutex::new(vec![Some(String::new()); count]))
    }

    /// Records the progress of one target, and returns a summary of all.
    fn with(&self, nth: usize, message: Option<String>) -> String {
        let mut states = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(state) = states.get_mut(nth) {
            *state = message;
        }
        let finished = states.iter().filter(|state| state.is_none()).count();
        let mut summary = format!("{finished} of {} finished", states.len());
        if let Some(message) = states.iter().flatten().find(|message| !message.is_empty()) {
            summary.push_str(&format!(", {message}"));
        }
        summary
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_summary_includes_one_unfinished_target() {
        let progress = Progress::new(2);
        let running = |message: &str| Some(message.to_owned());
        assert_eq!(
            progress.with(1, running("b is new")),
            "0 of 2 finished, b is new"
        );
        assert_eq!(
            progress.with(0, running("a is old")),
            "0 of 2 finished, a is old"
        );
        assert_eq!(progress.with(0, None), "1 of 2 finished, b is new");
        assert_eq!(progress.with(1, None), "2 of 2 finished");
    }
}
