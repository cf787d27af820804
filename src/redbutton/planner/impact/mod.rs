//! Works out the impact of a change from the inventory.

mod argocd;
mod autoscaler;
mod backup;
mod cascade;
mod gitops;
mod node;
pub(in crate::redbutton) mod ownership;
mod placement;
mod pod;
pub(super) mod proxmox;
mod pvc;
mod terminating_pvc;
mod vm;
mod workload;

use super::no_op;
use crate::{
    domain::{
        Claim, Freshness, Key, Kind, Labels, Meta, Object, Pod, Profile, Quantity, Service,
        counted, told,
    },
    insight::backup::Backups,
    inventory::Inventory,
    redbutton::{Plan, Verb, Weight},
};
use ownership::{Cause, Deletion};
use pvc::of_data;

use std::{collections::BTreeSet, sync::Arc};

/// The inputs from which the impact is computed.
#[derive(Clone, Copy)]
pub(super) struct ImpactContext<'a> {
    pub inventory: &'a Inventory,
    pub profile: &'a Profile,
    /// All targets of the plan.
    pub taken: &'a BTreeSet<&'a Key>,
    pub backups: &'a Backups<'a>,
    /// The objects that are deleted, with all their dependents.
    pub deletion: &'a Deletion<'a>,
    /// The PVCs that are deleted with the plan's targets.
    pub dependent_pvcs: &'a [(&'a Claim, Cause)],
}

impl ImpactContext<'_> {
    /// Adds a line if a kind was not read completely, and returns whether any of its objects are known.
    fn needs(&self, plan: &mut Plan, kind: Kind, what: &str) -> bool {
        let known = self.inventory.freshness(kind);
        if !known.is_complete() {
            let why = match known {
                Freshness::Stale { .. } => "were last read before the connection was lost",
                Freshness::NotInstalled => return false,
                _ => "could not be read",
            };
            plan.fact(Weight::Unknown, format!("{what} {why}"));
        }
        known.has_rows()
    }
}

/// Adds the impact on one target.
pub(super) fn of(plan: &mut Plan, cx: &ImpactContext<'_>, object: &Object) {
    match object {
        Object::Pod(pod) => pod::of_pod(plan, cx, pod),
        Object::Claim(one) if matches!(plan.verb, Verb::Expand(_)) => {
            pvc::of_expansion(plan, cx, one);
        }
        Object::Claim(one) if plan.verb == Verb::DeleteClaim => pvc::of_claim(plan, cx, one),
        Object::Volume(volume) if plan.verb == Verb::DeleteVolume => {
            pvc::of_volume(plan, cx, volume);
        }
        Object::Node(node) => node::of_node(plan, cx, node),
        Object::Workload(one) => workload::of_workload(plan, cx, one),
        Object::CronJob(job) => workload::of_cron_job(plan, job),
        Object::Job(job) if plan.verb == Verb::DeleteJob => {
            workload::of_job(plan, cx, job);
        }
        Object::Vm(vm) => vm::of_machine(plan, cx, &vm.meta, &vm.spec),
        Object::Vmi(vmi) => vm::of_machine(plan, cx, &vmi.meta, &vmi.spec),
        Object::App(app) => argocd::of(plan, cx, app),
        _ => {}
    }
    if let Verb::Delete { alone } = plan.verb {
        cascade::of_object(plan, cx, object, alone);
    }
    if deletes_dependents(plan.verb, object) {
        cascade::of_target(plan, cx, &object.reference());
    }
    if !plan.verb.is_of_apps() || matches!(plan.verb, Verb::AutoSync(_)) {
        gitops::of_git(plan, cx, object.kind(), object.meta());
    }
    if let Verb::RemoveFinalizers(which) = plan.verb {
        of_finalizers(plan, cx, object, which);
    }
}

/// Whether an action deletes an object together with its dependents. Applications have their own impact.
pub(super) fn deletes_dependents(verb: Verb, object: &Object) -> bool {
    match Kind::parse(object.kind()) {
        Some(Kind::App) => false,
        // orphaning does not keep their contents
        Some(Kind::Namespace | Kind::Claim | Kind::Volume) => verb.takes_away(),
        _ => {
            verb.takes_away()
                && (verb != Verb::Delete { alone: true } || object.kind() == ownership::CRD)
        }
    }
}

/// Finalizers that only protect storage in use and clean nothing up.
const GUARDS: [&str; 2] = [
    "kubernetes.io/pvc-protection",
    "kubernetes.io/pv-protection",
];

fn of_finalizers(plan: &mut Plan, cx: &ImpactContext<'_>, object: &Object, which: Option<usize>) {
    let mut kept: Vec<&str> = object.meta().finalizers.iter().map(|one| &**one).collect();
    let taken = match which.filter(|nth| *nth < kept.len()) {
        Some(nth) => vec![kept.remove(nth)],
        None => std::mem::take(&mut kept),
    };
    let goes = match kept.as_slice() {
        [] => "it is deleted immediately".into(),
        kept => format!("it waits only for {}", kept.join(", ")),
    };
    let (guards, cleaners): (Vec<&str>, Vec<&str>) =
        taken.into_iter().partition(|one| GUARDS.contains(one));
    if !cleaners.is_empty() {
        let text = format!(
            "what {} should have cleaned up is left behind; {goes}",
            cleaners.join(", ")
        );
        plan.fact(Weight::Loss, text);
    }
    if !guards.is_empty() {
        match no_op::user(object, cx.inventory) {
            Some(user) => plan.fact(Weight::Loss, format!("{goes}, though {user}")),
            None => plan.fact(Weight::Plain, format!("{goes}: nothing is known to use it")),
        }
    }
    if let Object::Claim(one) = object {
        pvc::of_claim(plan, cx, one);
    }
    if let Object::Volume(volume) = object {
        pvc::of_volume(plan, cx, volume);
    }
}

/// The PDBs that select pods with these labels.
fn budgets<'a>(
    cx: &ImpactContext<'a>,
    namespace: &'a str,
    labels: &'a Labels,
) -> impl Iterator<Item = &'a Arc<crate::domain::DisruptionBudget>> {
    cx.inventory
        .budgets
        .in_namespace(namespace)
        .filter(|budget| budget.selector.matches(labels))
}

/// The Services that select pods with these labels.
fn senders<'a>(
    cx: &ImpactContext<'a>,
    namespace: &'a str,
    labels: &'a Labels,
) -> impl Iterator<Item = &'a Arc<Service>> {
    let services = cx.inventory.services.in_namespace(namespace);
    services.filter(|one| one.selector.iter().next().is_some() && labels.contains(&one.selector))
}

/// The names of those Services.
fn services(cx: &ImpactContext<'_>, namespace: &str, labels: &Labels) -> Vec<String> {
    let all = senders(cx, namespace, labels);
    all.map(|one| one.meta.key.name.to_string()).collect()
}

/// The controller that recreates a pod.
fn maker(pod: &Pod) -> Option<String> {
    pod.meta
        .controller()
        .map(|owner| format!("{} {}", owner.kind, owner.name))
}

/// An object's short kind and name.
fn said(kind: Kind, meta: &Meta) -> String {
    format!("{} {}", kind.short(), meta.key.name)
}

/// A list of names, shortened if it is long.
fn names(all: &[String]) -> String {
    const MOST: usize = 8;
    told(all, MOST)
}

/// The singular or plural sentence, with the names in place of its `{}`.
fn by_number(all: &[String], one: &str, several: &str) -> String {
    let sentence = if all.len() == 1 { one } else { several };
    sentence.replace("{}", &names(all))
}

/// An amount of CPU, to a tenth.
fn cores(cpu: Quantity) -> String {
    let milli = cpu.milli();
    if (1..100).contains(&milli) {
        return format!("{milli}m");
    }
    format!("{}.{}", milli / 1000, milli.abs() % 1000 / 100)
}
