//! LVMS rules: volume group errors from its custom resources and its logs.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::{
    domain::{CompactSort, Custom, Kind, Volume},
    insight::{
        diagnosis::{
            cause_groups,
            engine::{context::Context, findings::Finding},
            logs::csi,
            lookup::{conditions, controller_logs},
        },
        volumes::operators::{is_of_topolvm, may_be_on},
    },
    inventory::Inventory,
};

/// For a `TopoLVM` driver, matches the LVMS resources and the vg-manager and operator logs.
pub(crate) fn examine(cx: &mut Context<'_>, driver: &str) {
    if !driver.contains("topolvm") {
        return;
    }
    objects(cx);
    for name in ["vg-manager", "lvms-"] {
        for manager in cx.memo.pods_named(cx.inventory(), name).iter() {
            let node = manager.node.as_deref().unwrap_or_default();
            let errors = controller_logs::errors(cx, manager, "log:driver").into_iter();
            for line in errors.filter(|line| !csi::is_about_volume(&line.text)) {
                cx.match_runbooks(&line.with("node", node));
            }
        }
    }
}

/// Matches the status and events of LVMCluster, LVMVolumeGroup and LVMVolumeGroupNodeStatus.
pub(crate) fn objects(cx: &mut Context<'_>) {
    let inventory = cx.inventory();
    for kind in ["LVMCluster", "LVMVolumeGroup", "LVMVolumeGroupNodeStatus"] {
        let objects = inventory
            .custom(kind)
            .into_iter()
            .flat_map(|all| all.iter());
        for object in objects.filter(|object| !is_ready(object)) {
            cx.read_events(kind, &object.meta, |event| event.warning);
            conditions::match_status(cx, object);
        }
    }
}

/// Whether all volume groups of a node are ready. Excluded disks are then not an error.
fn is_ready(object: &Custom) -> bool {
    let groups = object.at("spec.nodeStatus").and_then(Value::as_array);
    groups.is_some_and(|groups| groups.iter().all(|group| group["status"] == "Ready"))
}

pub(crate) fn is_lvm(finding: &Finding) -> bool {
    cause_groups::LVM.contains(&&*finding.cause)
}

/// Tells an LVM runbook what removing the volume group would destroy: `volumes_at_risk` lists
/// the bound PVCs, and `no_volumes` is set only if all PVs were read and none is on an affected node.
/// With neither fact, the runbook withholds its destructive advice.
pub(crate) fn volume_fact(cx: &Context<'_>, finding: &Finding) -> Option<(&'static str, String)> {
    let inventory = cx.inventory();
    let all = cx.findings.iter().filter(|found| is_lvm(found));
    let affected: BTreeSet<String> = all.filter_map(node_of).collect();
    let nodes = node_of(finding).map_or_else(|| affected.clone(), |node| [node].into());
    let bound = volumes_on(inventory, &nodes).filter(|volume| &*volume.phase == "Bound");
    let pvcs = bound.filter_map(|volume| volume.claim.as_ref());
    let mut pvcs: Vec<String> = pvcs.map(|(key, _)| key.to_string()).collect();
    pvcs.compact_sort();
    if !pvcs.is_empty() {
        return Some(("volumes_at_risk", pvcs.join(", ")));
    }
    // The finding may stand for those of several nodes, so this must hold for all of them.
    let no_volumes = inventory.freshness(Kind::Volume).is_complete()
        && volumes_on(inventory, &affected).next().is_none();
    no_volumes.then(|| ("no_volumes", true.to_string()))
}

/// The node that a finding is about, if it names one.
fn node_of(finding: &Finding) -> Option<String> {
    if *finding.object.kind == *Kind::LvmNodeStatus.as_str() {
        return Some(finding.object.key.name.to_string());
    }
    finding
        .facts
        .get("node")
        .filter(|node| !node.is_empty())
        .cloned()
}

/// The `TopoLVM` PVs that may be on these nodes; all of them if no node is given.
fn volumes_on<'a>(
    inventory: &'a Inventory,
    nodes: &'a BTreeSet<String>,
) -> impl Iterator<Item = &'a Volume> {
    let volumes = inventory.volumes.iter().map(|volume| &**volume);
    volumes.filter(move |volume| {
        is_of_topolvm(volume)
            && (nodes.is_empty() || nodes.iter().any(|node| may_be_on(inventory, volume, node)))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::{
            Backend, Freshness, Key, LogBook, NodeTerm, Object, ObjectRef, Profile, Requirement,
            Time,
        },
        insight::diagnosis::{DiagnosisInput, Runbooks},
        inventory::Update,
    };

    fn volume(name: &str, driver: &str, node: &str, phase: &str) -> Object {
        let on_node = Requirement {
            key: "topology.topolvm.io/node".into(),
            operator: "In".into(),
            values: vec![node.into()].into(),
        };
        let mut volume = Volume {
            claim: Some((Key::new("db", name), "".into())),
            phase: phase.into(),
            node_affinity: vec![NodeTerm {
                labels: vec![on_node].into(),
                ..NodeTerm::default()
            }],
            backend: Backend::Csi {
                driver: driver.into(),
                handle: "".into(),
                attributes: Default::default(),
                fs: "".into(),
            },
            ..Volume::default()
        };
        volume.meta.key = Key::new("", name);
        Object::Volume(volume.into())
    }

    /// `volumes_at_risk`, and whether `no_volumes` is set, for a finding about an object.
    fn facts(kind: &str, name: &str, pvs_read: bool) -> (Option<String>, bool) {
        let mut inventory = Inventory::new();
        inventory.put(volume("a", "topolvm.io", "n1", "Bound"));
        inventory.put(volume("b", "topolvm.io", "n2", "Bound"));
        inventory.put(volume("c", "topolvm.io", "n3", "Released"));
        inventory.put(volume("d", "nfs.csi.k8s.io", "n4", "Bound"));
        if pvs_read {
            let live = Freshness::Live(Time::UNIX_EPOCH);
            inventory.apply(Update::Freshness(Kind::Volume, live));
        }
        let logs = LogBook::new();
        let runbooks = Runbooks::new(Vec::new());
        let profile = Profile::default();
        let mut cx = Context::new(
            DiagnosisInput {
                inventory: &inventory,
                logs: &logs,
                runbooks: &runbooks,
                profile: &profile,
                now: Time::UNIX_EPOCH,
            },
            &std::sync::Arc::default(),
        );
        let object = ObjectRef::new(kind, "lvms", name);
        cx.report(Finding::new("lvm-thin-pool-leftover", &object, 0.9));
        match volume_fact(&cx, cx.findings.iter().next().unwrap()) {
            Some(("volumes_at_risk", pvcs)) => (Some(pvcs), false),
            other => (None, other.is_some()),
        }
    }

    #[test]
    fn lists_the_bound_pvcs_on_the_node_or_on_all_if_it_is_unknown() {
        let on_node = facts("LVMVolumeGroupNodeStatus", "n1", true);
        assert_eq!(on_node, (Some("db/a".into()), false));
        assert_eq!(
            facts("LVMCluster", "lvms", true),
            (Some("db/a, db/b".into()), false)
        );
    }

    #[test]
    fn a_node_is_empty_only_if_pvs_were_read_and_none_is_on_it() {
        let kind = "LVMVolumeGroupNodeStatus";
        assert_eq!(facts(kind, "n4", true), (None, true));
        assert_eq!(facts(kind, "n4", false), (None, false));
        assert_eq!(
            facts(kind, "n3", true),
            (None, false),
            "a released PV still has data"
        );
    }
}
