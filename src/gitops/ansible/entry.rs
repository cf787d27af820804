//! Describes a host as the inventory entry of a guest.

use super::{
    host::{Host, Likeness},
    sizes,
};
use crate::domain::{Guest, InventoryEntry};

impl Host {
    /// Describes it as the entry of a guest.
    pub(super) fn entry(&self, guest: &Guest, likeness: Likeness) -> InventoryEntry {
        InventoryEntry {
            host: self.name.clone(),
            at: self.at.line(),
            matched_by: likeness.strongest(),
            other_id: self.vmid().filter(|id| *id != guest.id),
            sizes: sizes::declared(self, guest.kind),
        }
    }
}
