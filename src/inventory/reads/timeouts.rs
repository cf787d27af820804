//! The failures that are time-outs of this program, not ones that a server reports.

use std::sync::Arc;

use crate::{domain::Text, inventory::Inventory};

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
    use crate::inventory::Update;

    #[test]
    fn a_time_out_that_a_server_reports_is_not_ours() {
        let mut inventory = Inventory::new();
        inventory.apply(Update::Timeout("any wording".into()));
        assert!(inventory.is_timeout("any wording"));
        assert!(!inventory.is_timeout("server error (500): timed out"));
        assert!(inventory.customs.is_empty() && inventory.version() == 0);
    }
}
