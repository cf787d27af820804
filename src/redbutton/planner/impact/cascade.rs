//! What goes with an object whose deletion was typed: a namespace, a workload, a machine.

use super::{ImpactContext, by_number, names, of_data, vm, workload::silence};
use crate::{
    domain::{App, HasMeta, Kind, Namespace, Object, Vm, Workload, WorkloadKind, counted},
    redbutton::{Fact, Plan, Tier, Unsaved, Weight},
};

/// Adds what goes with an object; `alone` leaves what it has made. Applications are told of with the rest of
/// Argo CD.
pub(super) fn of(plan: &mut Plan, cx: &ImpactContext<'_>, object: &Object, alone: bool) {
    match object {
        Object::Namespace(one) => of_namespace(plan, cx, one),
        Object::Workload(_) | Object::Vm(_) if alone => {
            let text = "what it has made stays, and nobody looks after it any more";
            plan.fact(Weight::Caution, text);
        }
        Object::Workload(one) => of_workload(plan, cx, one),
        Object::Vm(vm) => of_machine(plan, cx, vm),
        _ => {}
    }
}

/// Everything in it goes: what runs there by name, and each claim with its data.
fn of_namespace(plan: &mut Plan, cx: &ImpactContext<'_>, namespace: &Namespace) {
    let inventory = cx.inventory;
    let name = &*namespace.meta.key.name;
    plan.at_least(Tier::Catastrophe);
    plan.fact(Weight::Loss, "everything that lives in it goes too");
    let kinds = [
        WorkloadKind::Deployment,
        WorkloadKind::StatefulSet,
        WorkloadKind::DaemonSet,
    ];
    let workloads = kinds.into_iter().flat_map(|kind| {
        let there = inventory.workloads(kind).in_namespace(name);
        there.map(|one| one.meta.key.name.to_string())
    });
    let workloads: Vec<String> = workloads.collect();
    let machines = inventory.vms.in_namespace(name);
    let machines: Vec<String> = machines.map(|one| one.meta.key.name.to_string()).collect();
    for (all, word) in [(workloads, "workload"), (machines, "virtual machine")] {
        if !all.is_empty() {
            let text = format!("{}: {}", counted(all.len(), word), names(&all));
            plan.fact(Weight::Loss, text);
        }
    }
    let deploys = |app: &&App| app.resources.iter().any(|one| *one.namespace == *name);
    let apps = inventory.apps.iter().map(|app| &**app).filter(deploys);
    let apps: Vec<String> = apps.map(|app| app.meta().key.name.to_string()).collect();
    if !apps.is_empty() {
        let one = "Argo CD app {} deploys here: the claims that it puts back are EMPTY";
        let several = "Argo CD apps {} deploy here: the claims that they put back are EMPTY";
        plan.fact(Weight::Caution, by_number(&apps, one, several));
    }
    if !cx.needs(plan, Kind::Claim, "claims") {
        plan.require_override(Unsaved::Lost);
    }
    for claim in inventory.claims.in_namespace(name) {
        of_data(plan, cx, claim);
    }
}

fn of_workload(plan: &mut Plan, cx: &ImpactContext<'_>, workload: &Workload) {
    let pods = counted(workload.current, "pod");
    let text = format!("{pods} of it go, and nobody makes them anew");
    let fact = Fact::new(Weight::Loss, text);
    plan.impact
        .push(fact.of_several("lose their pods, and nobody makes them anew"));
    plan.impact.push(silence(cx, workload));
    if !workload.claim_templates.is_empty() {
        let text =
            "whether its claims go with it: their retention policy (whenDeleted) is not read";
        plan.fact(Weight::Unknown, text);
    }
}

/// The disks that a machine made for itself go with it.
fn of_machine(plan: &mut Plan, cx: &ImpactContext<'_>, vm: &Vm) {
    let text = "the machine is shut down, and nothing starts it again";
    let fact = Fact::new(Weight::Loss, text);
    plan.impact
        .push(fact.of_several("are shut down, and nothing starts them again"));
    if let Some(instance) = cx.inventory.vmis.get(&vm.meta.key) {
        vm::of_outage(plan, cx, instance);
    }
    for disk in &vm.data_volumes {
        match cx.inventory.claims.find(vm.meta.namespace(), disk) {
            Some(claim) => of_data(plan, cx, claim),
            None => plan.fact(Weight::Unknown, format!("what is on disk {disk}")),
        }
    }
}
