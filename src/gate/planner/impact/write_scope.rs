//! The rule for a PVC that is being deleted while its volume is not kept: every write in its namespace
//! or to its node reaches it, unless the write is known to stop no pod.
//!
//! Controllers stop pods for reasons that no list can hold, so only the exceptions are listed.

use std::collections::BTreeSet;

use super::{
    backup::{of_backup, short_name},
    cascade::are_pvcs_read,
    context::ImpactContext,
    kept,
    ownership::EVERY_NAME,
    reach::APP_SET,
};
use crate::{
    domain::{Claim, Freshness, Kind, Object, ObjectRef, Text},
    gate::{
        DataAtRisk, ImpactLevel, ImpactLine, OperationPlan, Tier,
        model::{
            data_effect::Exposure,
            plan::{Certainty, WriteScope},
            prediction::Prediction,
        },
        operation::{
            AppOperation, JobOperation, NodeOperation, Operation, VmOperation, WorkloadOperation,
        },
    },
    insight::volumes::terminating::{holders, is_losing_data},
    inventory::Inventory,
};

pub(in crate::gate) const UNREAD_PVCS: &str =
    "whether it stops the last pod of a PVC that is being deleted: not all PVCs were read";

/// The kinds whose objects can change or go without stopping a pod. ConfigMaps and Secrets are not
/// among them, because reloaders restart their users, nor are PDBs, which may hold up a drain.
const INERT_KINDS: [Kind; 15] = [
    Kind::Backup,
    Kind::BackupLocation,
    Kind::Claim,
    Kind::EndpointSlice,
    Kind::Event,
    Kind::Ingress,
    Kind::LimitRange,
    Kind::NetworkPolicy,
    Kind::Quota,
    Kind::Route,
    Kind::Schedule,
    Kind::Service,
    Kind::StorageClass,
    Kind::Volume,
    Kind::VolumeSnapshot,
];
/// Those outside [`Kind`], as they may be typed in the singular.
const OTHER_INERT_KINDS: [&str; 8] = [
    "certificatesigningrequest",
    "clusterrole",
    "clusterrolebinding",
    "csr",
    "role",
    "rolebinding",
    "sa",
    "serviceaccount",
];
/// Namespaced kinds whose controllers act on nodes or on other namespaces.
const CLUSTER_WIDE_KINDS: [&str; 12] = [
    "applicationset",
    "appset",
    "baremetalhost",
    "bmh",
    "controlplanemachineset",
    "hyperconverged",
    "installplan",
    "machine",
    "machinehealthcheck",
    "machineset",
    "restore",
    "subscription",
];

fn is_among(kind: &str, names: &[&str]) -> bool {
    let kind = kind.split('.').next().unwrap_or(kind).to_lowercase();
    names.contains(&kind.strip_suffix('s').unwrap_or(&kind))
}

/// Whether no write to an object of a kind stops a pod.
pub(in crate::gate) fn is_inert(kind: &str) -> bool {
    match Kind::parse(kind) {
        Some(kind) => INERT_KINDS.contains(&kind),
        None => is_among(kind, &OTHER_INERT_KINDS),
    }
}

/// Returns the scopes of a write to an object. An empty namespace stands for any.
pub(in crate::gate) fn of_object(inventory: &Inventory, object: &ObjectRef) -> Vec<WriteScope> {
    let namespace = &object.key.namespace;
    let name = &object.key.name;
    let is_named = name != EVERY_NAME;
    vec![match Kind::parse(&object.kind) {
        _ if is_inert(&object.kind) => return Vec::new(),
        Some(Kind::App) => return of_app(inventory, name),
        Some(Kind::Node) if is_named => WriteScope::Node(name.clone()),
        Some(Kind::Namespace) if is_named => WriteScope::Namespace(name.clone()),
        _ if namespace.is_empty() || is_among(&object.kind, &CLUSTER_WIDE_KINDS) => {
            WriteScope::Cluster
        }
        _ => WriteScope::Namespace(namespace.clone()),
    }]
}

/// Returns the scopes of an object that a sync applies or deletes. A sync lists what it changes, and
/// that of a child Application is planned by itself, so neither reaches the whole cluster.
pub(super) fn of_resource(inventory: &Inventory, object: &ObjectRef) -> Vec<WriteScope> {
    let mut scopes = of_object(inventory, object);
    scopes.retain(|scope| *scope != WriteScope::Cluster && object.kind != Kind::App.as_str());
    scopes
}

/// Returns the namespaces into which the Applications of a name deploy. One that was not read, or that
/// defines others, may deploy anywhere.
pub(in crate::gate) fn of_app(inventory: &Inventory, name: &str) -> Vec<WriteScope> {
    let mut scopes = Vec::new();
    for app in inventory.apps.iter().filter(|app| app.meta.name() == name) {
        scopes.push(WriteScope::Namespace(app.namespace.clone()));
        scopes.extend(app.resources.iter().map(|resource| match &*resource.kind {
            "Application" | APP_SET => WriteScope::Cluster,
            _ => WriteScope::Namespace(resource.namespace.clone()),
        }));
    }
    if scopes.is_empty() {
        scopes.push(WriteScope::Cluster);
    }
    scopes
}

/// Records the scopes of a plan's operation on one target, after its own impact was added.
pub(in crate::gate) fn add_target(
    plan: &mut OperationPlan,
    inventory: &Inventory,
    target: &Object,
) {
    if !stops_no_pod(plan, target) {
        plan.scopes
            .extend(of_object(inventory, &target.reference()));
    }
}

fn stops_no_pod(plan: &OperationPlan, target: &Object) -> bool {
    let rollout_hangs = plan.predictions().iter().any(|predicted| {
        predicted.object == target.reference()
            && matches!(predicted.result, Prediction::RolloutHangs(_))
    });
    match (plan.operation, target) {
        (Operation::Workload(WorkloadOperation::Scale(replicas)), Object::Workload(workload)) => {
            replicas >= workload.desired
        }
        (Operation::Workload(WorkloadOperation::Restart), Object::Workload(workload)) => {
            rollout_hangs || workload.strategy == "OnDelete"
        }
        (
            Operation::Node(NodeOperation::Cordon | NodeOperation::Uncordon)
            | Operation::Job(JobOperation::Suspend)
            | Operation::Vm(VmOperation::Start | VmOperation::Pause | VmOperation::Unpause)
            | Operation::App(
                AppOperation::Refresh | AppOperation::HardRefresh | AppOperation::AutoSync(false),
            ),
            _,
        ) => true,
        // each resource that it applies or deletes has its own scope
        (operation, Object::App(_)) if operation.deploys() || operation.deletes_target() => true,
        (operation, _) => rollout_hangs || operation.protects_data(),
    }
}

/// Adds the PVCs in the plan's scopes that are being deleted, unless it already has them.
pub(in crate::gate::planner) fn add_pvcs(plan: &mut OperationPlan, cx: &ImpactContext<'_>) {
    let inventory = cx.inventory;
    if has_forbidden_pvcs(inventory, &plan.scopes) {
        plan.add_impact(ImpactLevel::Unknown, UNREAD_PVCS);
    }
    let pvcs = inventory.claims.iter();
    for pvc in pvcs.filter(|pvc| is_losing_data(inventory, pvc)) {
        if plan
            .scopes
            .iter()
            .any(|scope| contains(inventory, scope, pvc))
        {
            add_pvc(plan, cx, pvc);
        }
    }
}

/// Whether the user lacks the permission to list the PVCs in one of some scopes.
fn has_forbidden_pvcs(inventory: &Inventory, scopes: &BTreeSet<WriteScope>) -> bool {
    let is_read = |scope: &WriteScope| matches!(scope, WriteScope::Namespace(name) if are_pvcs_read(inventory, name));
    matches!(
        inventory.freshness(Kind::Claim),
        Freshness::Forbidden(_) | Freshness::Partial(..)
    ) && !inventory.is_dump()
        && !scopes.iter().all(is_read)
}

fn contains(inventory: &Inventory, scope: &WriteScope, pvc: &Claim) -> bool {
    let namespace = pvc.meta.namespace();
    match scope {
        WriteScope::Cluster => true,
        WriteScope::Namespace(name) => name == namespace,
        WriteScope::Node(host) if inventory.why_not_read(Kind::Pod, namespace).is_some() => {
            let mut nodes = inventory.nodes.iter();
            nodes.any(|node| is_host_of(inventory, host, node.meta.name()))
        }
        WriteScope::Node(host) => {
            let mut nodes = holders(inventory, pvc).flat_map(|pod| &pod.node);
            nodes.any(|node| is_host_of(inventory, host, node))
        }
    }
}

/// Whether a host is the address of a node, or its name with or without a domain.
pub(in crate::gate) fn is_host_of(inventory: &Inventory, host: &str, node: &Text) -> bool {
    let has_domain = |long: &str, short: &str| {
        long.strip_prefix(short)
            .is_some_and(|domain| domain.starts_with('.'))
    };
    let found = inventory.nodes.find("", node);
    node == host
        || has_domain(node, host)
        || has_domain(host, node)
        || found.is_some_and(|node| node.address == host)
}

fn add_pvc(plan: &mut OperationPlan, cx: &ImpactContext<'_>, pvc: &Claim) {
    let inventory = cx.inventory;
    let key = &pvc.meta.key;
    let listed = plan.deleted_pvcs().find(|listed| listed.pvc == *key);
    if let Some(is_unsaved) = listed.map(|listed| listed.is_unsaved()) {
        if is_unsaved {
            plan.require_override(DataAtRisk::Lost);
            kept::offer_for(plan, inventory, pvc);
        }
        return;
    }
    let pv = inventory.volumes.find("", &pvc.volume);
    if pv.is_some_and(|pv| kept::will_be_kept(plan, inventory, pv)) {
        let text = format!("PVC {key} is being deleted: redbutton first sets Retain on its PV");
        return plan.add_impact(ImpactLevel::Caution, text);
    }
    if pv.is_some_and(|pv| {
        kept::exposure_of(inventory, pv, Certainty::Possible) == Exposure::Guarded
    }) {
        let text = format!(
            "the namespace of PVC {key} is being deleted: the guard holds the PVC until you run `redbutton volumes keep {key}`"
        );
        return plan.add_impact(ImpactLevel::Caution, text);
    }
    plan.raise_tier(Tier::Destroy);
    let text = format!(
        "PVC {key} is being deleted, and is not kept: if this stops its last pod, its data ({}) is deleted",
        pvc.capacity.bytes()
    );
    let several = "these PVCs are being deleted and are not kept, so they lose their data if this stops their last pods";
    plan.impact
        .push(ImpactLine::new(ImpactLevel::Loss, text).listed(several, short_name(cx, pvc)));
    of_backup(plan, cx, pvc, DataAtRisk::Lost);
    kept::offer_for(plan, inventory, pvc);
}
