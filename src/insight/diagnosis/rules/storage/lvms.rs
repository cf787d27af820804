//! LVMS rules: volume group errors from its custom resources and its logs.

use serde_json::Value;

use crate::{
    domain::Custom,
    insight::diagnosis::{
        engine::{context::Context, signal::Signal},
        lookup::{conditions, log_tail},
    },
};

/// For a `TopoLVM` driver, matches the LVMS resources and the vg-manager and operator logs.
pub(crate) fn examine(cx: &mut Context<'_>, driver: &str) {
    if !driver.contains("topolvm") {
        return;
    }
    objects(cx);
    let inventory = cx.inventory();
    let managers: Vec<_> = inventory
        .pods
        .iter()
        .filter(|one| {
            one.meta.key.name.starts_with("vg-manager") || one.meta.key.name.starts_with("lvms-")
        })
        .cloned()
        .collect();
    for one in managers {
        let object = one.reference();
        for (key, text) in cx
            .case
            .logs
            .of_pod(&one.meta.key.namespace, &one.meta.key.name)
        {
            for line in log_tail::tail(text) {
                cx.match_runbooks(
                    &Signal::line(&object, "log:driver", key, line, None)
                        .with("node", one.node.as_deref().unwrap_or_default()),
                );
            }
        }
    }
}

/// Matches the status and events of LVMCluster, LVMVolumeGroup and LVMVolumeGroupNodeStatus.
pub(crate) fn objects(cx: &mut Context<'_>) {
    let inventory = cx.inventory();
    for kind in ["LVMCluster", "LVMVolumeGroup", "LVMVolumeGroupNodeStatus"] {
        let objects: Vec<_> = inventory
            .custom(kind)
            .into_iter()
            .flat_map(|table| table.iter())
            .cloned()
            .collect();
        for object in objects.iter().filter(|one| !is_ready(one)) {
            cx.read_events(kind, &object.meta, |event| event.warning);
            conditions::read_texts(cx, object);
        }
    }
}

/// Whether all volume groups of a node are ready. Excluded disks are then not an error.
fn is_ready(object: &Custom) -> bool {
    let groups = object.at("spec.nodeStatus").and_then(Value::as_array);
    groups.is_some_and(|all| all.iter().all(|one| one["status"] == "Ready"))
}
