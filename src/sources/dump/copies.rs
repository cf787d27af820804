//! Chooses between several copies of an object in one dump.

use std::cmp::Ordering;

use crate::{domain::Object, inventory::Inventory};

/// Stores an object unless a newer copy is there. Returns whether it replaced an older one.
pub(super) fn put(inventory: &mut Inventory, object: Object) -> bool {
    let known = inventory.object(&object.reference());
    let order = known.and_then(|known| compare(&object, &known));
    if order != Some(Ordering::Less) {
        inventory.put(object);
    }
    order == Some(Ordering::Greater)
}

/// Orders two copies by age, the older first. Returns `None` if they do not show it.
fn compare(one: &Object, other: &Object) -> Option<Ordering> {
    let one = one.meta();
    let other = other.meta();
    let is_recreated = one.uid != other.uid && !one.uid.is_empty() && !other.uid.is_empty();
    let created = one.created.time().zip(other.created.time());
    if let Some((own, others)) = created.filter(|(own, others)| own != others && is_recreated) {
        return Some(own.cmp(&others));
    }
    let version: u64 = one.resource_version.parse().ok()?;
    Some(version.cmp(&other.resource_version.parse().ok()?))
}
