//! The result of a server-side dry run.

/// What the server said to a dry run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DryRun {
    /// It would be done.
    Passed,
    /// A part of it would be refused as things are now: which, and why.
    Partly(String),
    /// It would be refused; the server's words.
    Refused(String),
    /// This has no dry run.
    None,
    /// The server did not answer.
    Unknown(String),
}

impl DryRun {
    /// In words.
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
