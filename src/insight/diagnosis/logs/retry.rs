//! Recognizes the errors that say nothing about why an operation failed at first.

use std::sync::LazyLock;

use super::phrases::Phrases;

/// An error that needs another one to explain it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Indirect {
    /// An earlier attempt is still running.
    Locked,
    /// An earlier attempt may have left something behind.
    Exists,
    /// The caller got no answer.
    NoAnswer,
}

#[rustfmt::skip]
const WORDINGS: [(Indirect, &[&str]); 3] = [
    (Indirect::Locked, &["operation locked", "operation with the given", "in progress", "operation pending"]),
    (Indirect::Exists, &["already exists", "alreadyexists", "already been created", "eexist"]),
    (Indirect::NoAnswer, &[
        "deadlineexceeded", "deadline exceeded", "timed out waiting", "context canceled", "csi.sock",
        "reading from server: eof", "transport is closing", "status code received from server: 502",
        "cannot detect vm", "dial unix /proc/self/fd",
    ]),
];

impl Indirect {
    /// Returns `None` for an error that gives a reason of its own.
    pub(crate) fn from_error(error: &str) -> Option<Self> {
        static PHRASES: LazyLock<Phrases<Indirect>> = LazyLock::new(|| {
            Phrases::new(WORDINGS.map(|(kind, words)| (kind, words.iter().copied())))
        });
        PHRASES.first_in(&error.to_ascii_lowercase())
    }
}

/// Whether the API server has refused a write that was based on an older version of the object.
/// Controllers meet that in normal work, and try again.
pub(crate) fn is_conflict(error: &str) -> bool {
    error.contains("the object has been modified")
}

/// Whether an error is only what the retry of an operation meets after the `first` error.
pub(crate) fn follows_from(error: &str, first: &str) -> bool {
    matches!(
        Indirect::from_error(error),
        Some(Indirect::Locked | Indirect::Exists)
    ) && Indirect::from_error(first).is_none()
}
