//! Runs the calls of a plan: concurrently, or one by one until one fails.

use std::sync::{Mutex, PoisonError};

use futures::future::join_all;

use crate::gate::{
    OperationPlan, Outcome, Stop, Target,
    model::outcome::{ProgressFn, Tally, WaitResult, combined_outcome},
    operation::step::PlannedCall,
};

/// Runs one call of a plan at a time.
pub(super) trait CallRunner: Sync {
    /// Sends the requests of a call, and waits for the result.
    fn run_call(
        &self,
        plan: &OperationPlan,
        planned: &PlannedCall,
        on_progress: ProgressFn<'_>,
    ) -> impl Future<Output = WaitResult> + Send;

    /// The flag that stops the change.
    fn stop(&self) -> &Stop;
}

pub(super) async fn run_calls(
    runner: &impl CallRunner,
    plan: &OperationPlan,
    on_progress: ProgressFn<'_>,
) -> Outcome {
    let calls = plan.calls();
    let targets: Vec<Target> = calls.iter().map(|planned| planned.target.clone()).collect();
    let count = calls.len();
    if count > 1 && plan.runs_concurrently() {
        let results = run_concurrently(runner, plan, &calls, on_progress).await;
        return combined_outcome(&targets, results);
    }
    let mut tally = Tally::of(&targets);
    for planned in &calls {
        if runner.stop().is_requested() {
            return tally.stopped();
        }
        let numbered = |message: String| match count {
            1 => on_progress(message),
            _ => on_progress(format!("{} of {count}: {message}", planned.index + 1)),
        };
        let result = runner.run_call(plan, planned, &numbered).await;
        if let Some(outcome) = tally.record(result) {
            return outcome;
        }
    }
    tally.all_done()
}

async fn run_concurrently(
    runner: &impl CallRunner,
    plan: &OperationPlan,
    calls: &[PlannedCall],
    on_progress: ProgressFn<'_>,
) -> Vec<WaitResult> {
    let states = &TargetStates::new(calls.len());
    let runs = calls.iter().map(|planned| async move {
        let report = |message: String| on_progress(states.with(planned.index, Some(message)));
        let result = runner.run_call(plan, planned, &report).await;
        on_progress(states.with(planned.index, None));
        result
    });
    join_all(runs).await
}

/// The progress of each target. `None` once it has finished.
struct TargetStates(Mutex<Vec<Option<String>>>);

impl TargetStates {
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
        let progress = TargetStates::new(2);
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
