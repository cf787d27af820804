//! Says how far a rebind got, and why it stopped.

use crate::gate::{
    DryRun, Outcome,
    exec::kube::session::{Conflict, RequestError, Session},
    keep::KeepError,
    model::outcome::{WaitResult, with_sentence, with_state},
};

const RUN_AGAIN: &str = "No volume was deleted, and the rebind can be run again";

/// The reason why a rebind does not go on.
#[derive(Debug, thiserror::Error)]
pub(super) enum Halt {
    #[error("{0} changed since it was shown")]
    Changed(String),
    #[error("PV {0} does not exist")]
    Gone(String),
    #[error("PV {0} was released before it was kept, so its provisioner may be deleting its data")]
    ReleasedUnkept(String),
    #[error(
        "a sync of Argo CD app {app} could undo this, and cannot be stopped: {source}. Switch its auto-sync off and terminate its sync first"
    )]
    NotHeld { app: String, source: RequestError },
    /// A wait did not reach its goal.
    #[error("{}", Outcome::from(.0.clone()).describe())]
    Wait(WaitResult),
    #[error(transparent)]
    Request(#[from] RequestError),
    #[error(transparent)]
    Keep(#[from] KeepError),
}

impl Halt {
    /// Asks for a new plan if the deletion of a PVC, or its return, has overtaken this one.
    pub(super) fn report_to(&self, session: &Session<'_>) {
        if let Self::Changed(what) = self {
            session.report_conflict(Conflict::Plan(format!("{what} has changed")));
        }
    }
}

impl From<WaitResult> for Halt {
    fn from(result: WaitResult) -> Self {
        Self::Wait(result)
    }
}

impl From<Halt> for DryRun {
    fn from(halt: Halt) -> Self {
        match halt {
            Halt::Changed(_)
            | Halt::Gone(_)
            | Halt::ReleasedUnkept(_)
            | Halt::NotHeld { .. }
            | Halt::Wait(_) => Self::Refused(halt.to_string()),
            Halt::Request(err) => err.into(),
            Halt::Keep(err) => err.into(),
        }
    }
}

impl From<Halt> for WaitResult {
    fn from(halt: Halt) -> Self {
        match halt {
            Halt::Changed(_) | Halt::Gone(_) | Halt::ReleasedUnkept(_) | Halt::NotHeld { .. } => {
                Self::Failed(halt.to_string())
            }
            Halt::Wait(result) => result,
            Halt::Request(err) => err.into(),
            Halt::Keep(err) => err.into(),
        }
    }
}

/// What has been done, and what is being done.
#[derive(Default)]
pub(in crate::gate::operation) struct Trail {
    done: Vec<String>,
    doing: Option<String>,
}

impl Trail {
    /// Awaits the requests that lead to `state`.
    pub(in crate::gate::operation) async fn step<T, E>(
        &mut self,
        state: String,
        requests: impl Future<Output = Result<T, E>>,
    ) -> Result<T, E> {
        self.doing = Some(state);
        let result = requests.await?;
        self.done.extend(self.doing.take());
        Ok(result)
    }

    pub(super) fn has_sent_nothing(&self) -> bool {
        self.done.is_empty() && self.doing.is_none()
    }

    /// Adds what is left behind to a result that is no success.
    pub(super) fn explain(&self, mut result: WaitResult, now: &str, command: &str) -> WaitResult {
        let doubt = match result {
            WaitResult::Unknown(_) => "Not known: whether",
            _ => "Not reached:",
        };
        let (WaitResult::Reached(message)
        | WaitResult::Blocked(message)
        | WaitResult::Stopped(message)
        | WaitResult::Unknown(message)
        | WaitResult::Failed(message)) = &mut result;
        let doing = self.doing.iter().map(|state| format!("{doubt} {state}"));
        let done = (!self.done.is_empty()).then(|| format!("So far: {}", self.done.join("; ")));
        for sentence in doing.chain(done) {
            *message = with_sentence(message, &sentence);
        }
        *message = with_sentence(
            &with_state(message, now),
            &format!("{RUN_AGAIN}: `{command}`"),
        );
        result
    }
}
