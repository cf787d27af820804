//! The result of a server-side dry run.

use super::verb::Verb;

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
    #[must_use]
    pub fn words(&self) -> String {
        match self {
            Self::Passed => "the server would accept it".into(),
            Self::Partly(what) => what.clone(),
            Self::Refused(why) => format!("refused: {why}"),
            Self::None => "no dry run available".into(),
            Self::Unknown(why) => format!("no response: {why}"),
        }
    }

    /// Describes the result for a given action. Manifests that Argo CD deploys are checked, but
    /// never sent as a dry run.
    pub(crate) fn words_for(&self, verb: Verb) -> String {
        match self {
            Self::Passed if verb.deploys() => "none; the checks that need no dry run passed".into(),
            _ => self.words(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_checked_rollback_is_not_said_to_have_passed_a_dry_run() {
        assert!(
            DryRun::Passed
                .words_for(Verb::Rollback(1))
                .starts_with("none")
        );
        assert_eq!(
            DryRun::Passed.words_for(Verb::Restart),
            "the server would accept it"
        );
    }
}
