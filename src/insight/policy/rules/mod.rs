//! The policy rules, one file for each family.

mod access;
mod capacity;
mod git;
pub(super) mod guests;
mod images;
mod ingress;
mod machines;
mod media;
mod network;
mod placement;
mod probes;
mod resources;
mod secrets;
mod security;
mod storage;

use super::{Finding, estate::Estate};

/// Returns the findings of all rules, in no particular order.
pub(super) fn all(estate: &Estate<'_>) -> Vec<Finding> {
    let families = [
        resources::find,
        probes::find,
        git::find,
        secrets::find,
        security::find,
        access::find,
        network::find,
        storage::find,
        machines::find,
        placement::find,
        media::find,
        images::find,
        ingress::find,
        capacity::find,
    ];
    families.into_iter().flat_map(|find| find(estate)).collect()
}
