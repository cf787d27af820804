//! The result of a server-side dry run.

use crate::gate::operation::Operation;

/// The server's response to a dry run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DryRun {
    /// The change would be accepted.
    Passed,
    /// Part of it would be refused now: which part, and why.
    Partly(String),
    /// It would be refused, with the server's message.
    Refused(String),
    /// The action has no dry run.
    None,
    /// The server did not respond.
    Unknown(String),
}

impl DryRun {
    /// Describes the result for the dialog and the journal.
    pub fn describe(&self) -> String {
        match self {
            Self::Passed => "the server would accept it".into(),
            Self::Partly(detail) => detail.clone(),
            Self::Refused(message) => format!("refused: {message}"),
            Self::None => "no dry run available".into(),
            Self::Unknown(err) => format!("no response: {err}"),
        }
    }

    /// Describes the result for a given action. Manifests that Argo CD deploys are checked, but
    /// never sent as a dry run.
    pub(crate) fn describe_for(&self, operation: Operation) -> String {
        match self {
            Self::Passed if operation.deploys() => {
                "none; the checks that need no dry run passed".into()
            }
            _ => self.describe(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::gate::operation::{AppOperation, WorkloadOperation};

    #[test]
    fn a_checked_rollback_is_not_reported_as_a_passed_dry_run() {
        assert!(
            DryRun::Passed
                .describe_for(Operation::App(AppOperation::Rollback(1)))
                .starts_with("none")
        );
        assert_eq!(
            DryRun::Passed.describe_for(Operation::Workload(WorkloadOperation::Restart)),
            "the server would accept it"
        );
    }
}
