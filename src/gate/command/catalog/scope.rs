//! The scope of a destructive call: one object, or all of a kind, a namespace, a volume or a
//! cluster.

use super::invocation::Call;
use crate::gate::Tier;

/// Kinds whose deletion removes many other objects.
const CASCADING_KINDS: [&str; 17] = [
    "ns",
    "namespace",
    "namespaces",
    "project",
    "projects",
    "pv",
    "persistentvolume",
    "persistentvolumes",
    "crd",
    "crds",
    "customresourcedefinition",
    "customresourcedefinitions",
    "node",
    "nodes",
    "all",
    "sc",
    "storageclass",
];

/// Tools that work on whole devices.
const DEVICE_TOOLS: [&str; 12] = [
    "dd",
    "blkdiscard",
    "wipefs",
    "shred",
    "zpool",
    "vgremove",
    "pvremove",
    "sgdisk",
    "fdisk",
    "parted",
    "cryptsetup",
    "nvme",
];

/// The tier of a destructive call.
pub(in crate::gate::command) fn destructive_tier(call: &Call) -> Tier {
    let is_wide = match call.name {
        name if super::is_kubectl(name) => {
            call.has(&["--all", "-A", "--all-namespaces", "--all=true"])
                || CASCADING_KINDS.contains(&kind(call))
        }
        "terraform" | "tofu" | "terragrunt" => call.verb == "destroy",
        name => DEVICE_TOOLS.contains(&name) || name.starts_with("mkfs"),
    };
    if is_wide {
        Tier::Catastrophe
    } else {
        Tier::Destroy
    }
}

/// The kind after the verb, in `ns`, `ns/x` or `nodes.v1`.
fn kind<'w>(call: &Call<'w>) -> &'w str {
    let first = call.words.get(call.verb.split(' ').count());
    first
        .and_then(|word| word.split(['/', '.']).next())
        .unwrap_or_default()
}
