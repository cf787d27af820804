//! Executes a plan on its targets: concurrently, or one by one until one fails.

use std::sync::{Mutex, PoisonError};

use futures::future::join_all;

use crate::redbutton::{
    Outcome, Plan, Stop,
    model::outcome::{ProgressFn, Tally, WaitResult, of_all},
};

/// A client that executes a plan on one target at a time.
pub(super) trait Executor: Sync {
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
    executor: &impl Executor,
    plan: &Plan,
    on_progress: ProgressFn<'_>,
) -> Outcome {
    let count = plan.targets.len();
    if count > 1 && plan.is_done_at_once() {
        return at_once(executor, plan, on_progress).await;
    }
    let mut tally = Tally::of(plan);
    for nth in 0..count {
        if executor.stop().is_asked() {
            return tally.stopped();
        }
        let numbered = |words: String| match count {
            1 => on_progress(words),
            _ => on_progress(format!("{} of {count}: {words}", nth + 1)),
        };
        let end = executor.execute_one(plan, nth, &numbered).await;
        if let Some(outcome) = tally.take(end) {
            return outcome;
        }
    }
    tally.all_done()
}

/// Executes a plan on all its targets concurrently.
async fn at_once(executor: &impl Executor, plan: &Plan, on_progress: ProgressFn<'_>) -> Outcome {
    let progress = &Progress::of(plan.targets.len());
    let changes = (0..plan.targets.len()).map(|nth| async move {
        let on_the_way = |words: String| on_progress(progress.with(nth, Some(words)));
        let end = executor.execute_one(plan, nth, &on_the_way).await;
        on_progress(progress.with(nth, None));
        end
    });
    of_all(plan, join_all(changes).await)
}

/// The progress of each target. `None` once it has finished.
struct Progress(Mutex<Vec<Option<String>>>);

impl Progress {
    fn of(count: usize) -> Self {
        Self(Mutex::new(vec![Some(String::new()); count]))
    }

    /// Records the progress of one target, and returns a summary of all.
    fn with(&self, nth: usize, words: Option<String>) -> String {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(one) = all.get_mut(nth) {
            *one = words;
        }
        let ended = all.iter().filter(|one| one.is_none()).count();
        let mut said = format!("{ended} of {} finished", all.len());
        if let Some(words) = all.iter().flatten().find(|words| !words.is_empty()) {
            said.push_str(&format!(", {words}"));
        }
        said
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_progress_of_several_names_one_that_is_under_way() {
        let progress = Progress::of(2);
        let going = |words: &str| Some(words.to_owned());
        assert_eq!(progress.with(1, going("b is new")), "0 of 2 finished, b is new");
        assert_eq!(progress.with(0, going("a is old")), "0 of 2 finished, a is old");
        assert_eq!(progress.with(0, None), "1 of 2 finished, b is new");
        assert_eq!(progress.with(1, None), "2 of 2 finished");
    }
}
