//! Keeps and guards the volumes of a cluster, stops doing so, and frees one that was kept.

pub(super) mod free;
pub(super) mod guard;
pub(super) mod one;
pub(super) mod start;
pub(super) mod stop;

use std::path::PathBuf;

use crate::{
    domain::{Kind, ObjectRef},
    gate::Target,
    inventory::Inventory,
};

/// The number of PVCs that a line names.
const MAX_NAMES: usize = 4;

/// The object of an operation that concerns all volumes.
pub(crate) fn cluster(inventory: &Inventory) -> ObjectRef {
    ObjectRef::new("Context", "", &inventory.identity.context)
}

fn cluster_target(inventory: &Inventory) -> Target {
    Target {
        title: format!("context {}", inventory.identity.context),
        ..Target::new(cluster(inventory), "", "")
    }
}

/// Returns the file that stores the choice, provided that all PVs and PVCs are known.
fn choice_file(inventory: &Inventory) -> Result<PathBuf, String> {
    for (kind, label) in [(Kind::Volume, "PVs"), (Kind::Claim, "PVCs")] {
        if let Some(reason) = inventory.why_not_read(kind, "") {
            return Err(format!("{label} were not read ({reason})"));
        }
    }
    let file = inventory.keeping().file.clone();
    file.ok_or_else(|| "the configuration or the kubeconfig cannot be read".into())
}
