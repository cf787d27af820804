//! Says whether the volumes outlive their PVCs.

use crate::{
    cli::{checklist::Checklist, volume_operation::report_keeping},
    domain::Kind,
    inventory::Inventory,
};

pub(super) fn check(inventory: &Inventory, checklist: &mut Checklist) {
    let is_read = |kind: Kind| inventory.freshness(kind).is_complete();
    if inventory.is_dump() || !is_read(Kind::Volume) || !is_read(Kind::Claim) {
        return;
    }
    report_keeping(inventory, checklist);
}
