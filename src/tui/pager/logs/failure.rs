//! The reason why a log is missing or incomplete.

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LogFailure {
    pub reason: String,
    /// Whether the user lacks the permission to read the log.
    pub is_forbidden: bool,
}

impl LogFailure {
    /// A failure that has nothing to do with permissions.
    pub(crate) fn new(reason: impl Into<String>) -> Self {
        Self {
            reason: reason.into(),
            is_forbidden: false,
        }
    }
}
