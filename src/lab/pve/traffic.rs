//! Counts the requests to Proxmox VE, and chooses those that a busy host drops.

use std::collections::BTreeMap;

/// A real host under load dropped 10 of 130 requests.
const DROPPED_ONE_IN: usize = 8;

#[derive(Debug, Default)]
pub(crate) struct Traffic {
    /// By method and path.
    pub counts: BTreeMap<String, usize>,
    total: usize,
}

impl Traffic {
    pub(super) fn record(&mut self, request: String) {
        *self.counts.entry(request).or_default() += 1;
        self.total += 1;
    }

    /// Whether a busy host drops the latest request.
    pub(super) const fn is_due_to_drop(&self) -> bool {
        self.total.is_multiple_of(DROPPED_ONE_IN)
    }
}
