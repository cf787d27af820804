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
        counted, join_truncated,
    },
    insight::backup::Backups,
    inventory::Inventory,
    redbutton::{Action, ImpactLevel, Plan},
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
    pub targets: &'a BTreeSet<&'a Key>,
    pub backups: &'a Backups<'a>,
    /// The objects that are deleted, with all their dependents.
    pub deletion: &'a Deletion<'a>,
    /// The PVCs that are deleted with the plan's targets.
    pub dependent_pvcs: &'a [(&'a Claim, Cause)],
}

impl ImpactContext<'_> {
    /// Adds a line if a kind was not read completely, and returns whether any of its objects are known.
    fn require_kind(&self, plan: &mut Plan, kind: Kind, label: &str) -> bool {
        let freshness = self.inventory.freshness(kind);
        if !freshness.is_complete() {
            let problem = match freshness {
                Freshness::Stale { .. } => "were last read before the connection was lost",
                Freshness::NotInstalled => return false,
                _ => "could not be read",
            };
            plan.add_impact(ImpactLevel::Unknown, format!("{label} {problem}"));
        }
        freshness.has_rows()
    }
}

/// Adds the impact on one target.
pub(super) fn of(plan: &mut Plan, cx: &ImpactContext<'_>, object: &Object) {
    match object {
        Object::Pod(pod) => pod::of_pod(plan, cx, pod),
        Object::Claim(pvc) if matches!(plan.verb, Action::Expand(_)) => {
            pvc::of_expansion(plan, cx, pvc);
        }
        Object::Claim(pvc) if plan.verb == Action::DeleteClaim => pvc::of_claim(plan, cx, pvc),
        Object::Volume(volume) if plan.verb == Action::DeleteVolume => {
            pvc::of_volume(plan, cx, volume);
        }
        Object::Node(node) => node::of_node(plan, cx, node),
        Object::Workload(workload) => workload::of_workload(plan, cx, workload),
        Object::CronJob(job) => workload::of_cron_job(plan, job),
        Object::Job(job) if plan.verb == Action::DeleteJob => {
            workload::of_job(plan, cx, job);
        }
        Object::Vm(vm) => vm::of_vm(plan, cx, &vm.meta, &vm.spec),
        Object::Vmi(vmi) => vm::of_vm(plan, cx, &vmi.meta, &vmi.spec),
        Object::App(app) => argocd::of(plan, cx, app),
        _ => {}
    }
    if let Action::Delete { alone } = plan.verb {
        cascade::of_object(plan, cx, object, alone);
    }
    if deletes_dependents(plan.verb, object) {
        cascade::of_target(plan, cx, &object.reference());
    }
    if !plan.verb.is_of_apps() || matches!(plan.verb, Action::AutoSync(_)) {
        gitops::of_git(plan, cx, object.kind(), object.meta());
    }
    if let Action::RemoveFinalizers(index) = plan.verb {
        of_finalizers(plan, cx, object, index);
    }
}

/// Whether an action deletes an object together with its dependents. Applications have their own impact.
pub(super) fn deletes_dependents(action: Action, object: &Object) -> bool {
    match Kind::parse(object.kind()) {
        Some(Kind::App) => false,
        // orphaning does not keep their contents
        Some(Kind::Namespace | Kind::Claim | Kind::Volume) => action.takes_away(),
        _ => {
            action.takes_away()
                && (action != Action::Delete { alone: true } || object.kind() == ownership::CRD)
        }
    }
}

/// Finalizers that only protect storage in use and clean nothing up.
const PROTECTION_FINALIZERS: [&str; 2] = [
    "kubernetes.io/pvc-protection",
    "kubernetes.io/pv-protection",
];

fn of_finalizers(plan: &mut Plan, cx: &ImpactContext<'_>, object: &Object, index: Option<usize>) {
    let mut kept: Vec<&str> = object
        .meta()
        .finalizers
        .iter()
        .map(|finalizer| &**finalizer)
        .collect();
    let removed = match index.filter(|nth| *nth < kept.len()) {
        Some(nth) => vec![kept.remove(nth)],
        None => std::mem::take(&mut kept),
    };
    let consequence = match kept.as_slice() {
        [] => "it is deleted immediately".into(),
        kept => format!("it waits only for {}", kept.join(", ")),
    };
    let (guards, cleaners): (Vec<&str>, Vec<&str>) = removed
        .into_iter()
        .partition(|finalizer| PROTECTION_FINALIZERS.contains(finalizer));
    if !cleaners.is_empty() {
        let text = format!(
            "what {} should have cleaned up is left behind; {consequence}",
            cleaners.join(", ")
        );
        plan.add_impact(ImpactLevel::Loss, text);
    }
    if !guards.is_empty() {
        match no_op::user(object, cx.inventory) {
            Some(user) => {
                plan.add_impact(ImpactLevel::Loss, format!("{consequence}, though {user}"))
            }
            None => plan.add_impact(
                ImpactLevel::Plain,
                format!("{consequence}: nothing is known to use it"),
            ),
        }
    }
    if let Object::Claim(pvc) = object {
        pvc::of_claim(plan, cx, pvc);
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
fn selecting_services<'a>(
    cx: &ImpactContext<'a>,
    namespace: &'a str,
    labels: &'a Labels,
) -> impl Iterator<Item = &'a Arc<Service>> {
    let services = cx.inventory.services.in_namespace(namespace);
    services.filter(|service| {
        service.selector.iter().next().is_some() && labels.contains(&service.selector)
    })
}

/// The names of those Services.
fn services(cx: &ImpactContext<'_>, namespace: &str, labels: &Labels) -> Vec<String> {
    let matching = selecting_services(cx, namespace, labels);
    matching
        .map(|service| service.meta.key.name.to_string())
        .collect()
}

/// The controller that recreates a pod.
fn controller_name(pod: &Pod) -> Option<String> {
    pod.meta
        .controller()
        .map(|owner| format!("{} {}", owner.kind, owner.name))
}

/// An object's short kind and name.
fn kind_and_name(kind: Kind, meta: &Meta) -> String {
    format!("{} {}", kind.short(), meta.key.name)
}

/// A list of names, shortened if it is long.
fn names(items: &[String]) -> String {
    const MAX_LISTED: usize = 8;
    join_truncated(items, MAX_LISTED)
}

/// The singular or plural sentence, with the names in place of its `{}`.
fn singular_or_plural(items: &[String], singular: &str, plural: &str) -> String {
    let sentence = if items.len() == 1 { singular } else { plural };
    sentence.replace("{}", &names(items))
}

/// An amount of CPU, to a tenth.
fn cores(cpu: Quantity) -> String {
    let milli = cpu.milli();
    if (1..100).contains(&milli) {
        return format!("{milli}m");
    }
    format!("{}.{}", milli / 1000, milli.abs() % 1000 / 100)
}
