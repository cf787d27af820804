//! The failures that are time-outs of this program, not ones that a server reports.
//!
//! The released states hold a reason only as text, and [`Update`] cannot gain a variant. A source
//! whose error is a time-out therefore marks the reason with a record, before it reports the state.

use std::sync::Arc;

use crate::{
    domain::{Custom, Key, Meta, Object, Text},
    inventory::{Inventory, ObjectChange, Update},
};

/// The kind of the records. No API can serve a kind of this name.
const RECORD: &str = "(timeout)";

impl Update {
    /// Returns the update that marks a reason as a time-out.
    pub(crate) fn timeout(reason: &str) -> Self {
        let record = Custom {
            meta: Meta {
                key: Key::new("", reason),
                ..Meta::default()
            },
            kind: RECORD.into(),
            ..Custom::default()
        };
        Self::Changes(vec![ObjectChange::Put(Object::Custom(record.into()))])
    }

    /// Returns the reason, if this is an [`Update::timeout`].
    pub(in crate::inventory) fn timeout_reason(&self) -> Option<&Text> {
        let Self::Changes(changes) = self else {
            return None;
        };
        match changes.as_slice() {
            [ObjectChange::Put(Object::Custom(record))] if record.kind == RECORD => {
                Some(&record.meta.key.name)
            }
            _ => None,
        }
    }
}

impl Inventory {
    /// Whether a source has marked this reason as a time-out.
    pub(crate) fn is_timeout(&self, reason: &str) -> bool {
        self.timeouts.contains(reason)
    }

    pub(crate) fn mark_timeout(&mut self, reason: &Text) {
        if !self.is_timeout(reason) {
            Arc::make_mut(&mut self.timeouts).insert(reason.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_out_that_a_server_reports_is_not_ours() {
        let mut inventory = Inventory::new();
        inventory.apply(Update::timeout("any wording"));
        assert!(inventory.is_timeout("any wording"));
        assert!(!inventory.is_timeout("server error (500): timed out"));
        assert!(inventory.customs.is_empty() && inventory.version() == 0);
    }
}
