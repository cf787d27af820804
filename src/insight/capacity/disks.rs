//! Storage capacity for volumes that are local to certain nodes.

use std::cell::RefCell;

use super::{WorkloadRequest, scheduler::Refusal};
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
    pub(super) fn of(inventory: &'a Inventory, request: &'a WorkloadRequest) -> Self {
        let (class, size) = match &request.storage {
            Some((class, size)) => (&**class, *size),
            None => ("", Quantity::ZERO),
        };
        let capacities = inventory.storage_capacities.iter();
        let left = capacities
            .filter(|capacity| !class.is_empty() && *capacity.class == *class)
            .map(|capacity| (&capacity.meta.key, capacity.capacity));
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
            let capacity = self.inventory.storage_capacities.get(key);
            capacity.is_some_and(|capacity| capacity.nodes.matches(&node.meta.labels))
        })
    }

    /// Returns the reason that a volume cannot be provisioned for a node.
    pub(super) fn refusal(&self, node: &Node) -> Option<Refusal> {
        if self.left.borrow().is_empty() {
            return None;
        }
        let left = self.serving(node).map(|index| self.left.borrow()[index]);
        let available = left.map(|(_, available)| available);
        (available.unwrap_or_default() < self.size).then(|| Refusal::Storage(self.class.into()))
    }

    /// Reserves the capacity for one volume.
    pub(super) fn take(&self, node: &Node) {
        if let Some(index) = self.serving(node) {
            let (_, available) = &mut self.left.borrow_mut()[index];
            *available = *available - self.size;
        }
    }
}
