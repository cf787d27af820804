//! A failure to read a kind, and the findings that remain reliable after it.

use crate::domain::Text;

/// A failure to read a kind, in whole or in part.
#[derive(Clone, Debug)]
pub(super) struct ReadGap {
    /// The reason for the failure.
    pub reason: String,
    /// The findings that remain reliable.
    pub reliable: Reliable,
}

/// The findings that remain reliable after a read failure.
#[derive(Clone, Debug)]
pub(super) enum Reliable {
    /// None: the whole kind is missing.
    Nothing,
    /// Findings in these namespaces.
    In(Vec<Text>),
    /// All findings, although some may be missing.
    All,
}

impl ReadGap {
    /// Whether enough of a namespace was read.
    pub(super) fn spares(&self, namespace: &Text) -> bool {
        match &self.reliable {
            Reliable::Nothing => false,
            Reliable::In(namespaces) => namespaces.contains(namespace),
            Reliable::All => true,
        }
    }
}
