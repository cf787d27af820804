//! The result of a server-side dry run.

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
    /// The server did not answer.
    Unknown(String),
}

impl DryRun {
    /// As text for the dialog and the journal.
    #[must_use]
    pub fn words(&self) -> String {
        match self {
            Self::Passed => "the server would do it".into(),
            Self::Partly(what) => what.clone(),
            Self::Refused(why) => format!("refused: {why}"),
            Self::None => "no dry run here".into(),
            Self::Unknown(why) => format!("no answer: {why}"),
        }
    }
}
