//! Room for volumes that live on certain blades only.

use std::cell::RefCell;

use super::{Wish, scheduler::Refusal};
use crate::{
    domain::{Key, Node, Quantity},
    inventory::Inventory,
};

/// What a class has left for volumes on each part of the cluster, where its driver tells.
pub(super) struct Disks<'a> {
    size: Quantity,
    class: &'a str,
    /// Which capacity object, and what is left of it.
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

    /// The capacity object that serves a blade: which of them.
    fn serving(&self, node: &Node) -> Option<usize> {
        self.left.borrow().iter().position(|(key, _)| {
            let one = self.inventory.storage_capacities.get(key);
            one.is_some_and(|one| one.nodes.matches(&node.meta.labels))
        })
    }

    /// Why a volume cannot be made for a blade.
    pub(super) fn refusal(&self, node: &Node) -> Option<Refusal> {
        if self.left.borrow().is_empty() {
            return None;
        }
        let room = self.serving(node).map(|at| self.left.borrow()[at].1);
        (room.unwrap_or_default() < self.size).then(|| Refusal::Storage(self.class.into()))
    }

    /// Takes the room of one volume.
    pub(super) fn take(&self, node: &Node) {
        if let Some(at) = self.serving(node) {
            let mut left = self.left.borrow_mut();
            left[at].1 = left[at].1 - self.size;
        }
    }
}
