//! Follows a volume that cannot be provided to the status of its Ceph or LVMS cluster.

use crate::{
    domain::Text,
    insight::diagnosis::{
        causes, confidence,
        engine::{context::Context, findings::Finding},
        rules,
    },
};

/// The word in the name of a driver, the resource that has the status of its storage, the causes
/// that this may explain, and the confidence that it needs for that.
const CLUSTERS: [(&str, &str, &[&str], f64); 2] = [
    (
        "ceph",
        "CephCluster",
        &[
            causes::MOUNT_FAILED,
            causes::MOUNT_FAILED_NFS,
            causes::ORPHANED_BACKEND_VOLUME,
            causes::PROVISIONER_API_VERSION_MISMATCH,
            causes::PROVISIONER_AUTH,
            causes::PROVISIONER_ERROR_DATASET,
            causes::PROVISIONER_NAME_MISMATCH,
            causes::PROVISIONER_NOT_RUNNING,
            causes::PROVISIONER_SECRET_MISSING,
            causes::PROVISIONER_UNREACHABLE_BACKEND,
            causes::PROVISIONING_FAILED,
            causes::UNEXPLAINED,
        ],
        confidence::SUPPORTED,
    ),
    // LVMS reports no free space if it failed to set up its volume group.
    (
        "topolvm",
        "LVMCluster",
        &[causes::BACKEND_OUT_OF_SPACE],
        confidence::LIKELY,
    ),
];

/// Examines the storage clusters behind the PVCs that are pending, or whose pods are.
pub(crate) fn examine(cx: &mut Context<'_>) {
    let inventory = cx.inventory();
    let drivers: Vec<&Text> = cx
        .seen()
        .filter(|reference| reference.kind == "Pod")
        .filter_map(|reference| inventory.pods.get(&reference.key))
        .filter(|pod| pod.phase == "Pending")
        .flat_map(|pod| pod.claims())
        .filter_map(|key| inventory.claims.get(&key).map(|claim| &**claim))
        .chain(cx.pending_claims())
        .filter_map(|claim| Some(&inventory.classes.find("", claim.class_name()?)?.provisioner))
        .collect();
    for (word, kind, effects, level) in CLUSTERS {
        let is_effect = |found: &Finding| effects.contains(&&*found.cause);
        let is_open = cx.findings.iter().any(is_effect) || !cx.has_root_cause(confidence::POSSIBLE);
        if !is_open || !drivers.iter().any(|driver| driver.contains(word)) {
            continue;
        }
        let before = cx.findings.mark();
        for cluster in inventory
            .custom(kind)
            .into_iter()
            .flat_map(|all| all.iter())
        {
            rules::resource(cx, &cluster.reference());
        }
        cx.explain(is_effect, before, level);
    }
}
