//! The policy rules, one file for each family.

mod access;
pub(super) mod ansible;
mod capacity;
mod gitops;
pub(super) mod guests;
mod images;
mod ingress;
mod media;
mod network;
mod placement;
mod probes;
mod resources;
mod secrets;
mod security;
mod storage;
mod vms;

use super::{Finding, context::PolicyContext};

/// Returns the findings of all rules, in no particular order.
pub(super) fn all(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let families = [
        resources::find,
        probes::find,
        gitops::find,
        secrets::find,
        security::find,
        access::find,
        network::find,
        storage::find,
        vms::find,
        placement::find,
        media::find,
        images::find,
        ingress::find,
        capacity::find,
    ];
    families.into_iter().flat_map(|find| find(cx)).collect()
}
