//! The title of a plan: what it does, and to which objects.

use crate::{
    domain::{GuestKind, Kind, counted},
    gate::{
        OperationPlan, Target,
        operation::{
            Operation, StorageOperation, WorkloadOperation, kubernetes::storage::format_gib,
        },
    },
    text::capitalized,
};

pub(super) fn title(plan: &OperationPlan) -> String {
    let subject = match plan.targets.as_slice() {
        // its way names the copy, which may hold more than this PVC
        [target] if plan.operation == Operation::RESTORE && kind(target) == "PVC" => {
            return format!("Restore {}", plan.way);
        }
        [target] => name(target),
        [first, others @ ..]
            if others.iter().all(|other| kind(other) == kind(first))
                && !kind(first).ends_with(['s', 'y']) =>
        {
            counted(plan.targets.len(), kind(first))
        }
        all => counted(all.len(), "object"),
    };
    let value = match (plan.operation, plan.snapshot_name()) {
        (Operation::Workload(WorkloadOperation::Scale(replicas)), _) => replicas.to_string(),
        (Operation::Storage(StorageOperation::ExpandPvc(gib)), _) => format_gib(gib.into()),
        (Operation::Guest(_), Some(name)) => format!("snapshot {name}"),
        (Operation::Guest(_), None) => "a snapshot".into(),
        _ => plan.way.clone(),
    };
    let title = plan.operation.spec().title.replace("{}", &subject);
    capitalized(&title.replace("{value}", &value))
}

fn name(target: &Target) -> String {
    let object = &target.object;
    let kind = kind(target);
    let name = &object.key.name;
    match Kind::parse(&object.kind) {
        _ if object.is_guest() => format!("{kind} {}", target.title),
        _ if target.title != object.short() => target.title.clone(),
        Some(Kind::App) => format!("{kind} {name}"),
        // a provisioner names a PV after the UID of its PVC
        Some(Kind::Volume) if name.starts_with("pvc-") && !name.ends_with(&target.called) => {
            format!("the PV of {}", target.called)
        }
        _ => format!("{kind} {}", object.key),
    }
}

fn kind(target: &Target) -> &str {
    let object = &target.object;
    match Kind::parse(&object.kind) {
        _ if &*object.kind == GuestKind::Lxc.as_str() => "container",
        _ if object.is_guest() => "VM",
        Some(Kind::App) => "Argo CD app",
        Some(Kind::Claim) => "PVC",
        Some(Kind::Volume) => "PV",
        Some(Kind::Vm) => "VM",
        Some(Kind::Vmi) => "VMI",
        Some(Kind::Pod) => "pod",
        Some(Kind::Node) => "node",
        Some(Kind::Namespace) => "namespace",
        _ => &object.kind,
    }
}
