//! The outcome of a confirmed change.
//!
//! A message first says what happened. The present state and each caveat follow as sentences of
//! their own. It has no final period, because the command follows it on the screen.

use std::fmt::Display;

use crate::gate::{DryRun, Target};

/// Receives progress messages.
pub(in crate::gate) type ProgressFn<'a> = &'a (dyn Fn(String) + Send + Sync);

/// The result of waiting for one target, best first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::gate) enum WaitResult {
    /// The wanted state was reached.
    Reached(String),
    /// The request was accepted, but a known cause blocks it.
    Blocked(String),
    /// The user stopped the wait.
    Stopped(String),
    /// The change has not finished, or can no longer be observed.
    Unknown(String),
    /// The change failed.
    Failed(String),
}

impl WaitResult {
    /// The failure of a check that precedes the request.
    pub(in crate::gate) fn not_sent(reason: impl Display) -> Self {
        Self::Failed(format!("nothing was done: {reason}"))
    }

    /// Returns the state that was reached, or else itself as the error.
    pub(in crate::gate) fn reached(self) -> Result<String, Self> {
        match self {
            Self::Reached(state) => Ok(state),
            other => Err(other),
        }
    }

    /// Appends a sentence to its message.
    pub(in crate::gate) fn followed_by(mut self, sentence: &str) -> Self {
        let (Self::Reached(message)
        | Self::Blocked(message)
        | Self::Stopped(message)
        | Self::Unknown(message)
        | Self::Failed(message)) = &mut self;
        *message = with_sentence(message, sentence);
        self
    }

    /// The result of a request without a response, with the state that was read afterwards.
    pub(in crate::gate) fn lost(err: impl Display, state: &str) -> Self {
        Self::Unknown(with_state(&format!("the response was lost ({err})"), state))
    }
}

impl From<Result<String, Self>> for WaitResult {
    fn from(result: Result<String, Self>) -> Self {
        result.map_or_else(|other| other, Self::Reached)
    }
}

/// The result of a check that failed right before the first write.
pub(in crate::gate) fn not_sent(failure: DryRun) -> WaitResult {
    WaitResult::not_sent(failure.describe())
}

/// Appends a sentence to a message, which may quote a server and end in a period.
pub(in crate::gate) fn with_sentence(message: &str, sentence: &str) -> String {
    format!("{}. {sentence}", message.trim_end().trim_end_matches('.'))
}

/// Appends the present state, such as `node/a is cordoned`, to a message.
pub(in crate::gate) fn with_state(message: &str, state: &str) -> String {
    with_sentence(message, &format!("Now {state}"))
}

/// The outcome of a confirmed plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Done and verified, with the resulting state.
    Done(String),
    /// Refused or failed, with the server's message.
    Failed(String),
    /// Accepted but blocked, with what blocks it.
    Waiting(String),
    /// The response was lost or the change has not finished, with the last state seen.
    Unknown(String),
    /// Stopped by the user, with the progress so far.
    Stopped(String),
}

impl Outcome {
    /// Appends a sentence to its message.
    pub(in crate::gate) fn append(&mut self, sentence: &str) {
        let (Self::Done(message)
        | Self::Failed(message)
        | Self::Waiting(message)
        | Self::Unknown(message)
        | Self::Stopped(message)) = self;
        *message = with_sentence(message, sentence);
    }

    /// Describes the outcome for the screen and the journal.
    pub fn describe(&self) -> String {
        match self {
            Self::Done(text) => format!("done: {text}"),
            Self::Failed(text) => format!("failed: {text}"),
            Self::Waiting(text) => format!("waiting: {text}"),
            Self::Unknown(text) => format!("unknown: {text}"),
            Self::Stopped(text) => format!("stopped: {text}"),
        }
    }
}

impl From<WaitResult> for Outcome {
    fn from(result: WaitResult) -> Self {
        let outcome = outcome(&result);
        let (WaitResult::Reached(message)
        | WaitResult::Blocked(message)
        | WaitResult::Stopped(message)
        | WaitResult::Unknown(message)
        | WaitResult::Failed(message)) = result;
        outcome(message)
    }
}

/// The outcome that corresponds to a wait result.
const fn outcome(result: &WaitResult) -> fn(String) -> Outcome {
    match result {
        WaitResult::Reached(_) => Outcome::Done,
        WaitResult::Blocked(_) => Outcome::Waiting,
        WaitResult::Stopped(_) => Outcome::Stopped,
        WaitResult::Unknown(_) => Outcome::Unknown,
        WaitResult::Failed(_) => Outcome::Failed,
    }
}

/// Collects the results of targets that run one by one. The first failure ends the run, and its message
/// lists what was done and what was not tried.
pub(in crate::gate) struct Tally<'p> {
    targets: &'p [Target],
    done: Vec<String>,
    /// Whether an earlier target was accepted but is blocked.
    any_blocked: bool,
}

impl<'p> Tally<'p> {
    pub(in crate::gate) const fn of(targets: &'p [Target]) -> Self {
        Self {
            targets,
            done: Vec::new(),
            any_blocked: false,
        }
    }

    /// Records the next target's result, and returns the outcome if that ends the run. A blocked target does
    /// not end it, because the dialog announced the block.
    pub(in crate::gate) fn record(&mut self, result: WaitResult) -> Option<Outcome> {
        Some(match result {
            WaitResult::Reached(message) => {
                self.done.push(message);
                return None;
            }
            WaitResult::Blocked(message) => {
                self.any_blocked = true;
                self.done.push(message);
                return None;
            }
            WaitResult::Failed(reason) => Outcome::Failed(self.abort_message(&reason)),
            WaitResult::Unknown(reason) => Outcome::Unknown(self.abort_message(&reason)),
            WaitResult::Stopped(reason) => Outcome::Stopped(self.abort_message(&reason)),
        })
    }

    /// The outcome after the last target.
    pub(in crate::gate) fn all_done(self) -> Outcome {
        let message = self.done.join("; ");
        if self.any_blocked {
            Outcome::Waiting(message)
        } else {
            Outcome::Done(message)
        }
    }

    /// The outcome when the user stops before the next target.
    pub(in crate::gate) fn stopped(&self) -> Outcome {
        Outcome::Stopped(self.abort_message("it was not started"))
    }

    fn abort_message(&self, reason: &str) -> String {
        let at = self.done.len();
        let mut message = match self.targets.get(at) {
            Some(target) => format!("{}: {reason}", target.title),
            None => reason.to_owned(),
        };
        if at > 0 {
            message.push_str(&format!(" · already done: {}", self.done.join("; ")));
        }
        let rest = self.targets.iter().skip(at + 1);
        let rest: Vec<&str> = rest.map(|target| &*target.title).collect();
        if !rest.is_empty() {
            message.push_str(&format!(" · not tried: {}", rest.join(", ")));
        }
        message
    }
}

/// The outcome of targets that ran concurrently. The worst result decides, and failures are listed first.
pub(in crate::gate) fn combined_outcome(targets: &[Target], results: Vec<WaitResult>) -> Outcome {
    let worst = results
        .iter()
        .max()
        .map_or(Outcome::Done as fn(_) -> _, outcome);
    let mut succeeded = Vec::new();
    let mut failed = Vec::new();
    for (target, result) in targets.iter().zip(results) {
        match result {
            WaitResult::Reached(message) | WaitResult::Blocked(message) => succeeded.push(message),
            WaitResult::Stopped(reason)
            | WaitResult::Unknown(reason)
            | WaitResult::Failed(reason) => {
                failed.push(format!("{}: {reason}", target.title));
            }
        }
    }
    let succeeded = succeeded.join("; ");
    let failed = failed.join("; ");
    worst(match (failed.is_empty(), succeeded.is_empty()) {
        (true, _) => succeeded,
        (false, true) => failed,
        (false, false) => format!("{failed} · done: {succeeded}"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::ObjectRef;

    fn targets(names: &[&str]) -> Vec<Target> {
        let target =
            |name: &&str| Target::new(ObjectRef::new("Deployment", "media", name), *name, "1");
        names.iter().map(target).collect()
    }

    #[test]
    fn a_failed_batch_lists_the_finished_and_the_untried_targets() {
        let targets = targets(&["a", "b", "c"]);
        let mut tally = Tally::of(&targets);
        let done = WaitResult::Reached("deploy/media/a has 1 of 1 ready".into());
        assert_eq!(tally.record(done), None);
        let outcome = tally
            .record(WaitResult::Failed("forbidden (403)".into()))
            .unwrap();
        assert_eq!(
            outcome.describe(),
            "failed: deploy/media/b: forbidden (403) · already done: deploy/media/a has 1 of 1 ready · not tried: deploy/media/c"
        );
    }

    #[test]
    fn a_quoted_message_is_followed_by_one_period() {
        for message in ["it timed out", "it timed out.\n"] {
            assert_eq!(with_state(message, "it runs"), "it timed out. Now it runs");
        }
    }

    #[test]
    fn the_worst_concurrent_result_decides_the_outcome() {
        let targets = targets(&["a", "b", "c"]);
        let results = vec![
            WaitResult::Reached("a is ready".into()),
            WaitResult::Failed("forbidden (403)".into()),
            WaitResult::Unknown("no answer".into()),
        ];
        assert_eq!(
            combined_outcome(&targets, results).describe(),
            "failed: deploy/media/b: forbidden (403); deploy/media/c: no answer · done: a is ready"
        );
    }
}
