//! Storage capacity for volumes that are local to certain nodes.

use std::cell::RefCell;

use super::{Wish, scheduler::Refusal};
use crate::{
    domain::{Key, Node, Quantity},
    inventory::Inventory,
};

/// The remaining capacity of a StorageClass in each topology segment, if its driver reports it.
pub(super) struct Disks<'a> {
    size: Quantity,
    class: &'a str,
    /// Each CSIStorageCapacity object and its remaining capacity.
    left: RefCell<Vec<(&'a Key, Quantity)>>,
    inventory: &'a Inventory,
}

impl<'a> Disks<'a> {
    pub(super) fn of(inventory: &'a Inventory, wish: &'a Wish) -> Self {
        let (class, size) = match &wish.storage {
            Some((class, size)) => (&**class, *size),
            None => ("", Quantity::ZERO),
        };
        let told = inventory.storage_capacities.iter();
        let left = told
            .filter(|one| !class.is_empty() && *one.class == *class)
            .map(|one| (&one.meta.key, one.capacity));
        Self {
            size,
            class,
            left: RefCell::new(left.collect()),
            inventory,
        }
    }

    /// Returns the index of the CSIStorageCapacity that serves a node.
    fn serving(&self, node: &Node) -> Option<usize> {
        self.left.borrow().iter().position(|(key, _)| {
            let one = self.inventory.storage_capacities.get(key);
            one.is_some_and(|one| one.nodes.matches(&node.meta.labels))
        })
    }

    /// Returns the reason that a volume cannot be provisioned for a node.
    pub(super) fn refusal(&self, node: &Node) -> Option<Refusal> {
        if self.left.borrow().is_empty() {
            return None;
        }
        let room = self.serving(node).map(|at| self.left.borrow()[at].1);
        (room.unwrap_or_default() < self.size).then(|| Refusal::Storage(self.class.into()))
    }

    /// Reserves the capacity for one volume.
    pub(super) fn take(&self, node: &Node) {
        if let Some(at) = self.serving(node) {
            let mut left = self.left.borrow_mut();
            left[at].1 = left[at].1 - self.size;
        }
    }
}
