//! What a finding hands over to a fix.

use crate::domain::{ObjectRef, Text};

/// The place of a setting in the manifests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    /// The value of a variable, by its container and its name.
    Variable(Text, Text),
    /// The `command` and `args` of a container.
    Command(Text),
    /// The value of a ConfigMap's key, or one line of it, counted from 1.
    Key(ObjectRef, Text, Option<usize>),
}

/// A wrong word in a setting, and the one that the evidence shows to be meant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Correction {
    pub place: Place,
    pub old: String,
    pub new: String,
    /// Whether the evidence only allows for the new word, so that the user has to choose it.
    pub is_open: bool,
}
