//! The impact of deleting an object: its contents, its pods, and every PVC that depends on it.

use super::{
    backup::short_name,
    context::ImpactContext,
    definition,
    endpoints::lost_endpoints,
    format::{names, singular_or_plural},
    kept, last_copy, operators,
    ownership::{CRD, Cause, Deletion, root_of},
    pvc::{self, of_data},
    references, secrets, stopping, vm,
};
use crate::{
    domain::{
        App, Claim, Freshness, Kind, Object, ObjectRef, Vm, Workload, WorkloadKind, counted,
        join_truncated,
    },
    gate::{
        DataAtRisk, ImpactLevel, ImpactLine, OperationPlan, Tier,
        model::{plan::Certainty, prediction::Prediction, stakes::Loss},
        operation::{Operation, StorageOperation},
    },
    insight::vm_fate::{Disruption, Ending, VmState},
    inventory::Inventory,
};

/// Adds what stops running when an object is deleted. `orphans` leaves its dependents in place.
pub(in crate::gate) fn of_object(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    object: &Object,
    orphans: bool,
) {
    let root = root_of(cx.inventory, object);
    let is_on_a_path = secrets::is_on_a_path(cx, object);
    // the fate of a VMI's guest says whether it returns
    if let Some(owner) = object.meta().controller()
        && !is_on_a_path
        && !matches!(object, Object::Vmi(_))
        && !cx.deletes_controllers_of(object.meta())
    {
        let text = format!("{} {} owns it and may recreate it", owner.kind, owner.name);
        let line = ImpactLine::new(ImpactLevel::Caution, text);
        plan.impact
            .push(line.with_plural("have an owner that may recreate them"));
    }
    if !is_on_a_path {
        references::of(plan, cx, object);
    }
    match object {
        _ if &*root.kind == Kind::Namespace.as_str() => of_namespace(plan, cx, &root.key.name),
        _ if &*root.kind == CRD => {
            definition::of_crd(plan, cx, &root.key.name);
            of_owned_workloads(plan, cx, &root);
        }
        Object::App(_) => {}
        Object::Node(node) => of_node(plan, cx, node.meta.name()),
        Object::Vmi(vmi) if !cx.deletes_controllers_of(&vmi.meta) => {
            vm::of_vmi_deletion(plan, cx, vmi)
        }
        _ if orphans => plan.add_impact(
            ImpactLevel::Caution,
            "its dependents are orphaned: they stay, and nothing manages them",
        ),
        Object::Workload(workload) => of_workload(plan, cx, workload),
        Object::Vm(vm) => of_vm(plan, cx, vm),
        _ => {
            let text = format!(
                "{} is deleted, with the objects that it owns",
                object.reference().short()
            );
            plan.impact.push(
                ImpactLine::new(ImpactLevel::Loss, text)
                    .with_brief("it is deleted, with any objects that it owns")
                    .with_plural("are deleted, with the objects that they own"),
            );
            of_owned_workloads(plan, cx, &root);
        }
    }
}

fn of_owned_workloads(plan: &mut OperationPlan, cx: &ImpactContext<'_>, root: &ObjectRef) {
    let owned: Vec<String> = cx
        .deletion
        .workloads(root)
        .iter()
        .map(ObjectRef::short)
        .collect();
    if !owned.is_empty() {
        let text = singular_or_plural(&owned, "{} is deleted with it", "{} are deleted with it");
        plan.add_impact(ImpactLevel::Loss, text);
    }
}

/// The pod garbage collector deletes the pods of a node that does not exist.
fn of_node(plan: &mut OperationPlan, cx: &ImpactContext<'_>, node: &str) {
    plan.raise_tier(Tier::Catastrophe);
    plan.add_impact(
        ImpactLevel::Loss,
        "the node leaves the cluster until its kubelet is restarted; the machine keeps running",
    );
    plan.undo = Some("restart its kubelet, and set its labels and taints again".into());
    cx.require_kind(plan, Kind::Pod, "pods");
    let pods: Vec<ObjectRef> = cx
        .inventory
        .pods_on(node)
        .map(|pod| pod.reference())
        .collect();
    if !pods.is_empty() {
        let count = counted(pods.len(), "pod");
        let text = format!(
            "it deletes {count} on it without eviction, whatever PDBs allow: drain it first"
        );
        plan.add_impact(ImpactLevel::Loss, text);
        of_deleted(plan, cx, &pods);
    }
}

/// Adds the data that is lost with one of the plan's own targets.
pub(super) fn of_target(plan: &mut OperationPlan, cx: &ImpactContext<'_>, target: &ObjectRef) {
    of_root(plan, cx, target);
    let pvcs = cx
        .dependent_pvcs
        .iter()
        .filter(|(_, cause)| cause.root == *target);
    for (pvc, cause) in pvcs {
        of_pvc(plan, cx, pvc, cause);
    }
    stopping::of_dependents(plan, cx);
    for (app, _) in cx
        .deletion
        .remote_apps()
        .filter(|(_, cause)| cause.root == *target)
    {
        of_remote_app(plan, app);
    }
}

/// Adds the data that is lost when a controller deletes these objects of this cluster. Pass all of them
/// at once: a PVC with several owners is deleted only with the last one.
pub(super) fn of_deleted(plan: &mut OperationPlan, cx: &ImpactContext<'_>, objects: &[ObjectRef]) {
    let deletion = Deletion::of(cx.inventory, objects);
    let cx = &ImpactContext {
        deletion: &deletion,
        ..*cx
    };
    for object in objects {
        of_root(plan, cx, object);
    }
    for (pvc, cause) in deletion.pvcs() {
        of_pvc(plan, cx, pvc, &cause);
    }
    stopping::of_dependents(plan, cx);
    for (app, _) in deletion.remote_apps() {
        of_remote_app(plan, app);
    }
    last_copy::of(plan, cx);
    // A key cannot be kept as a volume can, so any change of unknown effect would need the override.
    if plan.certainty == Certainty::Known {
        secrets::of_deletion(plan, cx, &[]);
    }
}

/// Adds the data of a deleted PV, or the dependents of a deleted object that could not be checked.
fn of_root(plan: &mut OperationPlan, cx: &ImpactContext<'_>, root: &ObjectRef) {
    let inventory = cx.inventory;
    let found = inventory.object(root);
    let is_operators = inventory.is_operator_kind(&root.kind);
    operators::of_deletion(plan, cx, root);
    let holds_data = match (&found, Kind::parse(&root.kind)) {
        (Some(Object::Volume(pv)), _)
            if plan.operation != Operation::Storage(StorageOperation::DeletePv)
                && !plan.operation.removes_finalizers() =>
        {
            return pvc::of_volume(plan, cx, pv);
        }
        (Some(Object::Volume(_) | Object::Claim(_)), _) => return,
        (Some(Object::Workload(workload)), _) => workload.deletes_pvcs,
        (None, Some(Kind::Volume)) if !inventory.is_listed(&root.kind) => {
            return of_unread(plan, "the PV was not read");
        }
        (None, Some(Kind::VolumeSnapshot | Kind::Backup)) if !inventory.is_listed(&root.kind) => {
            return of_unread(
                plan,
                "it was not read, and may be the last copy of a volume",
            );
        }
        (_, Some(kind)) => matches!(
            kind,
            Kind::Claim
                | Kind::Namespace
                | Kind::StatefulSet
                | Kind::Vm
                | Kind::DataVolume
                | Kind::App
        ),
        (_, None) => is_operators || &*root.kind == CRD,
    };
    if is_operators && &*root.kind != CRD {
        let text = format!(
            "whether the operator of {} also deletes objects that it does not own",
            root.kind
        );
        plan.add_impact(ImpactLevel::Unknown, text);
    }
    let namespace = if &*root.kind == Kind::Namespace.as_str() {
        &root.key.name
    } else {
        &root.key.namespace
    };
    match (are_pvcs_read(inventory, namespace), holds_data) {
        (true, _) => {}
        (false, true) => {
            let reason = "PVCs were not read, or their list is out of date";
            kept::of_unlisted(plan, inventory, reason);
        }
        (false, false) => plan.add_impact(
            ImpactLevel::Unknown,
            "whether it owns PVCs: they were not read",
        ),
    }
}

/// Whether all PVCs of a namespace are known. An empty name stands for the whole cluster.
pub(super) fn are_pvcs_read(inventory: &Inventory, namespace: &str) -> bool {
    match inventory.freshness(Kind::Claim) {
        Freshness::Partial(namespaces, _) => namespaces.iter().any(|read| **read == *namespace),
        freshness => freshness.is_complete(),
    }
}

/// Data that was not read has no proven backup.
pub(super) fn of_unread(plan: &mut OperationPlan, reason: &str) {
    plan.require_override(DataAtRisk::Lost);
    plan.add_impact(
        ImpactLevel::Loss,
        format!("data may be deleted, and its backups are not checked: {reason}"),
    );
}

fn of_remote_app(plan: &mut OperationPlan, app: &App) {
    let name = app.meta.name();
    of_unread(
        plan,
        &format!("Argo CD app {name} is deleted with its resources in another cluster"),
    );
}

fn of_pvc(plan: &mut OperationPlan, cx: &ImpactContext<'_>, pvc: &Claim, cause: &Cause) {
    if !pvc.volume.is_empty() && kept::of_spared(plan, cx, pvc) {
        return;
    }
    let key = &pvc.meta.key;
    if let Some(owner) = &cause.unread_owner {
        let text = format!(
            "PVC {key} may be deleted: it depends on {}, whose owners were not read",
            owner.short()
        );
        plan.add_impact(ImpactLevel::Unknown, text);
    } else if cause.root != Kind::Claim.at(key) && &*cause.root.kind != Kind::Namespace.as_str() {
        plan.impact.push(
            ImpactLine::new(
                ImpactLevel::Loss,
                format!("PVC {key} is deleted with {}", cause.root.short()),
            )
            .listed(
                "these PVCs are deleted with their owners",
                short_name(cx, pvc),
            ),
        );
    }
    of_data(plan, cx, pvc);
}

fn of_namespace(plan: &mut OperationPlan, cx: &ImpactContext<'_>, namespace: &str) {
    let inventory = cx.inventory;
    plan.predict(
        ObjectRef::new(Kind::Namespace.as_str(), "", namespace),
        Prediction::LosesContents,
    );
    let kinds = [
        WorkloadKind::Deployment,
        WorkloadKind::StatefulSet,
        WorkloadKind::DaemonSet,
    ];
    let workloads = kinds
        .into_iter()
        .flat_map(|kind| inventory.workloads(kind).in_namespace(namespace));
    let workloads: Vec<String> = workloads
        .map(|workload| workload.meta.name().to_string())
        .collect();
    let vms = inventory.vms.in_namespace(namespace);
    let vms: Vec<String> = vms.map(|vm| vm.meta.name().to_string()).collect();
    for (members, noun) in [(workloads, "workload"), (vms, "VM")] {
        if !members.is_empty() {
            plan.impact.push(
                ImpactLine::new(
                    ImpactLevel::Loss,
                    format!("{}: {}", counted(members.len(), noun), names(&members)),
                )
                .with_brief(format!(
                    "this includes {}: {}",
                    counted(members.len(), noun),
                    join_truncated(&members, 3)
                )),
            );
        }
    }
    let deploys_here = |app: &&App| {
        app.resources
            .iter()
            .any(|resource| *resource.namespace == *namespace)
    };
    let apps = inventory.apps.iter().map(|app| &**app).filter(deploys_here);
    let apps: Vec<String> = apps.map(|app| app.meta.name().to_string()).collect();
    if !apps.is_empty() {
        let singular = "Argo CD app {} deploys here: the PVCs that it recreates are empty";
        let plural = "Argo CD apps {} deploy here: the PVCs that they recreate are empty";
        plan.impact.push(
            ImpactLine::new(
                ImpactLevel::Caution,
                singular_or_plural(&apps, singular, plural),
            )
            .with_brief("the PVCs that Argo CD creates again are empty"),
        );
    }
}

fn of_workload(plan: &mut OperationPlan, cx: &ImpactContext<'_>, workload: &Workload) {
    let text = format!("this deletes {}", counted(workload.current, "pod"));
    plan.impact
        .push(ImpactLine::new(ImpactLevel::Loss, text).with_plural("lose their pods"));
    plan.impact.push(lost_endpoints(cx, workload));
    if cx.dependent_pvcs.is_empty() && are_pvcs_read(cx.inventory, workload.meta.namespace()) {
        plan.loss = Loss::Of("no PVC is deleted");
    }
    if !workload.claim_templates.is_empty() && !workload.deletes_pvcs {
        plan.add_impact(
            ImpactLevel::Plain,
            "its retention policy keeps its PVCs (whenDeleted: Retain)",
        );
    }
}

fn of_vm(plan: &mut OperationPlan, cx: &ImpactContext<'_>, vm: &Vm) {
    let first = plan.impact.len();
    let vmi = cx.inventory.vmis.get(&vm.meta.key);
    let has_guest = VmState::of_vm(vm, Some(cx.inventory)).has_guest();
    let ending = has_guest.then(|| {
        vmi.map_or(Ending::Shutdown, |vmi| {
            vm::of_ending(plan, cx, vmi, Disruption::VmDeletion)
        })
    });
    let steps = ending.map_or_else(
        || "deleted".to_owned(),
        |ending| format!("{} and deleted", ending.participle()),
    );
    let fact = ImpactLine::new(ImpactLevel::Loss, format!("the VM is {steps}"));
    plan.impact
        .insert(first, fact.with_plural(format!("are {steps}")));
    let disks = vm.spec.claims();
    let pvcs = disks.filter_map(|name| cx.inventory.claims.find(vm.meta.namespace(), name));
    let staying: Vec<String> = pvcs
        .filter(|pvc| !cx.deletion.includes(&Kind::Claim.at(&pvc.meta.key)))
        .map(|pvc| pvc.meta.name().to_string())
        .collect();
    if !staying.is_empty() {
        plan.add_impact(
            ImpactLevel::Plain,
            singular_or_plural(
                &staying,
                "its disk in PVC {} stays",
                "its disks in the PVCs {} stay",
            ),
        );
    }
}
