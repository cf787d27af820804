//! State of the dialog for a Secret's keys.

use std::ops::Range;

use crate::{
    domain::ObjectRef,
    gate::reveal::{Destination, Revealed, SecretKeys},
};

/// The dialog for the keys of a Secret.
pub(crate) struct RevealDialog {
    /// The ID of its latest request.
    pub(super) id: u64,
    pub(super) object: ObjectRef,
    /// `None` until they are read.
    pub(super) keys: Option<Box<SecretKeys>>,
    pub(super) cursor: usize,
    pub(super) stage: Stage,
}

pub(super) enum Stage {
    Listing,
    Choosing,
    /// The value of the key under the cursor is wanted.
    Reading(Destination),
    Showing(ShownValue),
    Failed(String),
}

/// A value on the screen.
pub(super) struct ShownValue {
    pub value: Revealed,
    /// The first row that is visible.
    pub offset: usize,
    /// The rows of the value, and the width that they were wrapped to.
    pub rows: Vec<Range<usize>>,
    pub width: usize,
}

impl RevealDialog {
    pub(super) fn names(&self) -> &[String] {
        self.keys.as_ref().map_or(&[], |keys| &keys.names)
    }

    /// Returns the key under the cursor.
    pub(super) fn key(&self) -> Option<&str> {
        self.names().get(self.cursor).map(String::as_str)
    }
}
