//! The outcome of a confirmed change.

use crate::redbutton::{Plan, Target};

/// Receives progress messages.
pub(in crate::redbutton) type ProgressFn<'a> = &'a (dyn Fn(String) + Send + Sync);

/// The result of waiting for one target, best first.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::redbutton) enum WaitResult {
    /// The wanted state was reached.
    Reached(String),
    /// The request was accepted, but a known cause blocks it.
    Held(String),
    /// The user stopped the wait.
    Stopped(String),
    /// The change has not finished, or can no longer be observed.
    Open(String),
    /// The change failed.
    Failed(String),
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
    /// Describes the outcome for the screen and the journal.
    #[must_use]
    pub fn words(&self) -> String {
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
    fn from(end: WaitResult) -> Self {
        let outcome = outcome(&end);
        let (WaitResult::Reached(words)
        | WaitResult::Held(words)
        | WaitResult::Stopped(words)
        | WaitResult::Open(words)
        | WaitResult::Failed(words)) = end;
        outcome(words)
    }
}

/// The outcome that corresponds to a wait result.
const fn outcome(end: &WaitResult) -> fn(String) -> Outcome {
    match end {
        WaitResult::Reached(_) => Outcome::Done,
        WaitResult::Held(_) => Outcome::Waiting,
        WaitResult::Stopped(_) => Outcome::Stopped,
        WaitResult::Open(_) => Outcome::Unknown,
        WaitResult::Failed(_) => Outcome::Failed,
    }
}

/// Collects the results of targets that run one by one. The first failure ends the run, and its message
/// lists what was done and what was not tried.
pub(in crate::redbutton) struct Tally<'p> {
    targets: &'p [Target],
    done: Vec<String>,
    /// Whether an earlier target was accepted but is blocked.
    waits: bool,
}

impl<'p> Tally<'p> {
    pub(in crate::redbutton) const fn of(plan: &'p Plan) -> Self {
        Self {
            targets: plan.targets.as_slice(),
            done: Vec::new(),
            waits: false,
        }
    }

    /// Records the next target's result, and returns the outcome if that ends the run. A blocked target does
    /// not end it, because the dialog announced the block.
    pub(in crate::redbutton) fn take(&mut self, end: WaitResult) -> Option<Outcome> {
        Some(match end {
            WaitResult::Reached(words) => {
                self.done.push(words);
                return None;
            }
            WaitResult::Held(words) => {
                self.waits = true;
                self.done.push(words);
                return None;
            }
            WaitResult::Failed(why) => Outcome::Failed(self.ended(&why)),
            WaitResult::Open(why) => Outcome::Unknown(self.ended(&why)),
            WaitResult::Stopped(why) => Outcome::Stopped(self.ended(&why)),
        })
    }

    /// The outcome after the last target.
    pub(in crate::redbutton) fn all_done(self) -> Outcome {
        let words = self.done.join("; ");
        if self.waits {
            Outcome::Waiting(words)
        } else {
            Outcome::Done(words)
        }
    }

    /// The outcome when the user stops before the next target.
    pub(in crate::redbutton) fn stopped(&self) -> Outcome {
        Outcome::Stopped(self.ended("it was not started"))
    }

    fn ended(&self, why: &str) -> String {
        let at = self.done.len();
        let mut words = match self.targets.get(at) {
            Some(target) => format!("{}: {why}", target.title),
            None => why.to_owned(),
        };
        if at > 0 {
            words.push_str(&format!(" · already done: {}", self.done.join("; ")));
        }
        let rest = self.targets.iter().skip(at + 1);
        let rest: Vec<&str> = rest.map(|target| &*target.title).collect();
        if !rest.is_empty() {
            words.push_str(&format!(" · not tried: {}", rest.join(", ")));
        }
        words
    }
}

/// The outcome of targets that ran concurrently. The worst result decides, and failures are listed first.
pub(in crate::redbutton) fn of_all(plan: &Plan, ends: Vec<WaitResult>) -> Outcome {
    let worst = ends
        .iter()
        .max()
        .map_or(Outcome::Done as fn(_) -> _, outcome);
    let (mut good, mut bad) = (Vec::new(), Vec::new());
    for (target, end) in plan.targets.iter().zip(ends) {
        match end {
            WaitResult::Reached(words) | WaitResult::Held(words) => good.push(words),
            WaitResult::Stopped(why) | WaitResult::Open(why) | WaitResult::Failed(why) => {
                bad.push(format!("{}: {why}", target.title));
            }
        }
    }
    let (good, bad) = (good.join("; "), bad.join("; "));
    worst(match (bad.is_empty(), good.is_empty()) {
        (true, _) => good,
        (false, true) => bad,
        (false, false) => format!("{bad} · done: {good}"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{domain::ObjectRef, redbutton::Verb};

    fn plan(names: &[&str]) -> Plan {
        let targets = names.iter();
        let targets = targets
            .map(|name| Target::new(ObjectRef::new("Deployment", "media", name), *name, "1"));
        Plan {
            targets: targets.collect(),
            ..Plan::new(Verb::Restart, "lab".into())
        }
    }

    #[test]
    fn a_batch_that_breaks_off_says_what_was_done_and_what_was_not_tried() {
        let plan = plan(&["a", "b", "c"]);
        let mut tally = Tally::of(&plan);
        let done = WaitResult::Reached("deploy/media/a has 1 of 1 ready".into());
        assert_eq!(tally.take(done), None);
        let words = tally
            .take(WaitResult::Failed("forbidden (403)".into()))
            .unwrap();
        assert_eq!(
            words.words(),
            "failed: deploy/media/b: forbidden (403) · already done: deploy/media/a has 1 of 1 ready · not tried: deploy/media/c"
        );
    }

    #[test]
    fn what_was_done_at_once_is_told_together_and_the_worst_decides() {
        let plan = plan(&["a", "b", "c"]);
        let ends = vec![
            WaitResult::Reached("a is ready".into()),
            WaitResult::Failed("forbidden (403)".into()),
            WaitResult::Open("no answer".into()),
        ];
        assert_eq!(
            of_all(&plan, ends).words(),
            "failed: deploy/media/b: forbidden (403); deploy/media/c: no answer · done: a is ready"
        );
    }
}
