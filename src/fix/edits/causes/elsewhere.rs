//! Names the place of a fix that is not an edit to a manifest.

use crate::{
    domain::{CompactSort, ObjectRef},
    fix::edits::{FixInput, NoFix},
    insight::diagnosis::{Cause, Via, cause_groups, causes},
    inventory::Inventory,
};

/// Runbooks whose fix is in the guest of a VM.
const IN_GUEST: [&str; 7] = [
    causes::GUEST_AGENT_DISCONNECTED,
    causes::GUEST_AGENT_MISSING,
    causes::GUEST_BOOT_FAILED,
    causes::GUEST_HUNG,
    causes::GUEST_NOT_BOOTED,
    causes::GUEST_PANICKED,
    causes::GUEST_POWERS_OFF,
];

/// Runbooks whose fix is made on the server that provides the storage.
const ON_STORAGE_SERVER: [&str; 9] = [
    causes::BACKEND_OUT_OF_SPACE,
    causes::CSI_ZFS_PERMISSION,
    causes::ISCSI_LOGIN_REJECTED,
    causes::MOUNT_FAILED_NFS,
    causes::NFS_STALE_HANDLE,
    causes::NVME_CONNECT_FAILED,
    causes::ORPHANED_BACKEND_VOLUME,
    causes::PROVISIONER_UNREACHABLE_BACKEND,
    causes::CSI_BACKEND_TLS,
];
/// Runbooks whose fix is the value of a Secret.
const IN_SECRET: [&str; 12] = [
    causes::DB_AUTH_FAILED,
    causes::ENCRYPTION_KEY_MISMATCH,
    causes::EXTERNAL_SECRET_KEY_MISSING,
    causes::FLUX_SOURCE_AUTH,
    causes::IMAGE_PULL_AUTH,
    causes::IMAGE_PULL_RATE_LIMITED,
    causes::ONEPASSWORD_CREDENTIALS_ENCODING,
    causes::PROVISIONER_AUTH,
    causes::REPO_AUTH,
    causes::SECRET_STORE_AUTH,
    causes::SMB_CREDENTIALS_REJECTED,
    causes::VELERO_CREDENTIALS,
];
/// Runbooks whose fix is made on a node, although they do not use Ansible.
const ON_NODE: [&str; 5] = [
    causes::CONTAINER_RUNTIME_UNAVAILABLE,
    causes::LVM_THIN_POOL_LEFTOVER,
    causes::MACHINE_CONFIG_DRIFT,
    causes::MOUNT_PROPAGATION,
    causes::TOO_MANY_PODS,
];
const SECRET_SOURCE: &str = "(set it in the secret store, or seal it again with kubeseal)";

/// Explains why a cause has no edit.
pub(super) fn explain(input: &FixInput<'_>, cause: &Cause) -> NoFix {
    let step = cause.fix.summary.clone();
    match place(input, cause) {
        Some(place) => NoFix::NotInGit { place, step },
        None => NoFix::NoEdit {
            id: cause.id.to_string(),
            step,
        },
    }
}

fn place(input: &FixInput<'_>, cause: &Cause) -> Option<String> {
    let inventory = input.inventory;
    let object = &cause.object;
    let id = &*cause.runbook;
    let is_proxmox = object.is_guest()
        || cause_groups::PROXMOX.contains(&id)
        || inventory.has_of_proxmox(object);
    Some(match cause.fix.via {
        _ if is_proxmox => format!("in Proxmox VE, at {}", object.short()),
        _ if object.kind == "Secret" => format!("in Secret {} {SECRET_SOURCE}", object.key),
        _ if IN_SECRET.contains(&id) => format!("in the value of a Secret {SECRET_SOURCE}"),
        _ if object.kind == "Node" => format!("on node {}", object.key.name),
        _ if ON_STORAGE_SERVER.contains(&id) => storage_server(input, cause),
        _ if IN_GUEST.contains(&id) => format!("inside VM {}", object.key),
        Via::Ansible => node(inventory, cause),
        _ if ON_NODE.contains(&id) => node(inventory, cause),
        Via::BreakGlass => "in the cluster, as a manual step".to_owned(),
        Via::Git => return None,
    })
}

/// Returns the cause's object and those that its evidence quotes.
fn objects(cause: &Cause) -> impl Iterator<Item = &ObjectRef> {
    let quoted = cause.evidence.iter().map(|evidence| &evidence.object);
    std::iter::once(&cause.object).chain(quoted)
}

fn node(inventory: &Inventory, cause: &Cause) -> String {
    let name = objects(cause).find_map(|object| match &*object.kind {
        "Node" => Some(&object.key.name),
        "Pod" => inventory.pods.get(&object.key)?.node.as_ref(),
        _ => None,
    });
    name.map_or_else(|| "on the nodes".into(), |name| format!("on node {name}"))
}

/// Names the server of the PVCs that a cause is about.
pub(super) fn storage_server(input: &FixInput<'_>, cause: &Cause) -> String {
    let inventory = input.inventory;
    let keys = objects(cause).flat_map(|object| match &*object.kind {
        "PersistentVolumeClaim" => vec![object.key.clone()],
        "Pod" => {
            let pod = inventory.pods.get(&object.key).into_iter();
            pod.flat_map(|pod| pod.claims()).collect()
        }
        _ => Vec::new(),
    });
    let claims = keys.filter_map(|key| inventory.claims.get(&key));
    let mut servers: Vec<&str> = claims
        .filter_map(|claim| {
            let volume = inventory.volumes.find("", &claim.volume);
            let of_volume = volume
                .and_then(|volume| volume.backend.nfs())
                .map(|(server, _)| server);
            let of_class = || Some(&*input.profile.storage.get(&**claim.class_name()?)?.server);
            of_volume.or_else(of_class).filter(|name| !name.is_empty())
        })
        .collect();
    servers.compact_sort();
    servers.dedup();
    match servers[..] {
        [server] => format!("on the storage server {server}"),
        _ => "on the storage backend".to_owned(),
    }
}
