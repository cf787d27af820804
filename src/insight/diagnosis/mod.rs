//! From a pending PVC or a crashing pod to the object that has to change, with evidence.
//!
//! Rules are data where they can be (`assets/runbooks/*.toml`, [`Runbooks`]) and code where they need the
//! graph of objects. Pure: the inventory, the logs and the time are arguments.

mod engine;
mod logs;
mod lookup;
mod passes;
mod rules;
mod runbook;
mod types;

use std::sync::Arc;

use crate::{
    domain::{LogBook, Object, ObjectRef, Profile, Time},
    inventory::Inventory,
};
use engine::{context::Context, rank};
use lookup::{controller_logs, log_evidence, summary};
use passes::{class_capacity, counter_evidence, evidence_chain, outdated, upstream, webhook};
use rules::{fallback, pod, proxmox::guest, quota, workload};

pub(crate) use engine::{
    inputs::{Inputs, Stamp},
    memo::Memo,
};
pub use rules::scheduling::message::unplaced;
pub use runbook::lazy_regex::{Late, Topics};
pub use runbook::load::{RunbookError, bundled_runbooks, parse_runbooks};
pub use runbook::{Facts, Hit, LOG_TOPICS, Pattern, Runbook, Runbooks, fill, fill_title};
pub use types::{Cause, Check, CheckResult, Diagnosis, Evidence, Fix, Origin, Via};

/// Causes that are named though nothing may be wrong: they are as somebody wanted them.
const ON_PURPOSE: [&str; 3] = ["wait-for-first-consumer", "unbound-pvc", "node-cordoned"];

/// What a diagnosis is made from.
#[derive(Clone, Copy, Debug)]
pub struct Case<'a> {
    /// What is known.
    pub inventory: &'a Inventory,
    /// Logs at hand.
    pub logs: &'a LogBook,
    /// Runbooks.
    pub runbooks: &'a Runbooks,
    /// What the lab is like.
    pub profile: &'a Profile,
    /// The time.
    pub now: Time,
}

/// The object of a reference; a VM's name finds its instance and the other way round.
fn find(inventory: &Inventory, subject: &ObjectRef) -> Option<Object> {
    inventory.object(subject).or_else(|| {
        let other = match &*subject.kind {
            "VirtualMachineInstance" => "VirtualMachine",
            "VirtualMachine" => "VirtualMachineInstance",
            _ => return None,
        };
        inventory.object(&ObjectRef::at(other, &subject.key))
    })
}

/// Examines a cluster that has these objects alone.
#[cfg(test)]
fn among<T>(objects: Vec<Object>, cx: impl FnOnce(&mut Context<'_>) -> T) -> T {
    use crate::inventory::{Change, Update};
    let mut inventory = Inventory::new();
    let changes = objects.into_iter().map(Change::Put).collect();
    inventory.apply(Update::Changes(changes));
    cx(&mut Context::new(
        Case {
            inventory: &inventory,
            logs: &LogBook::new(),
            runbooks: &Runbooks::new(Vec::new()),
            profile: &Profile::default(),
            now: Time::UNIX_EPOCH,
        },
        &Arc::default(),
    ))
}

/// Kinds whose rules read only their own namespace, or say so where they read more.
const NAMESPACE_LOCAL: [&str; 10] = [
    "Pod",
    "Deployment",
    "ReplicaSet",
    "StatefulSet",
    "DaemonSet",
    "Job",
    "CronJob",
    "Service",
    "Ingress",
    "Route",
];

/// Diagnoses one object; `None` where nothing of that name is known.
#[must_use]
pub fn diagnose(case: &Case<'_>, subject: &ObjectRef) -> Option<Diagnosis> {
    diagnose_sharing(case, subject, &Arc::default()).0
}

/// The same, sharing work with other diagnoses of the same inventory. Also returns what it read.
pub(crate) fn diagnose_sharing(
    case: &Case<'_>,
    subject: &ObjectRef,
    memo: &Arc<Memo>,
) -> (Option<Diagnosis>, Inputs) {
    let mut cx = Context::new(*case, memo);
    cx.depends_on(&subject.key.namespace);
    let diagnosis = match find(case.inventory, subject) {
        Some(object) => Some(of_object(&mut cx, &object)),
        None if subject.is_guest() || case.inventory.has_of_proxmox(subject) => {
            cx.depends_on_cluster();
            guest::diagnose(case, subject)
        }
        None => None,
    };
    (diagnosis, cx.inputs.into_inner())
}

fn of_object(cx: &mut Context<'_>, object: &Object) -> Diagnosis {
    let subject = object.reference();
    cx.visit(&subject);
    let fault = rules::examine_subject(cx, object);
    if fault {
        outdated::examine(cx);
        quota::behind_findings(cx);
        webhook::follow(cx);
        upstream::follow(cx, &subject.key.namespace);
        upstream::storage_cluster(cx);
        controller_logs::listen(cx);
        upstream::driver(cx);
        fallback::subject(cx, object);
        class_capacity::examine(cx);
        log_evidence::logs(cx);
        counter_evidence::weigh(cx);
    } else if let Object::Pod(pod) = object {
        pod::waits_for(cx, pod);
    }
    let is_typed = |one: &ObjectRef| !matches!(cx.inventory().object(one), Some(Object::Custom(_)));
    if cx
        .seen()
        .any(|one| !NAMESPACE_LOCAL.contains(&&*one.kind) && is_typed(one))
    {
        cx.depends_on_cluster();
    }
    let mut findings = std::mem::take(&mut cx.findings);
    if !fault
        && !findings
            .iter()
            .any(|found| ON_PURPOSE.contains(&&*found.cause))
    {
        findings.retain(|found| found.is_note);
    }
    let mut causes = rank::causes(&cx.case, &subject, findings);
    if fault && let Some(first) = causes.first_mut() {
        evidence_chain::complete(cx, &subject, first);
    }
    let mut wanted = std::mem::take(&mut cx.wanted);
    wanted.sort();
    wanted.dedup();
    Diagnosis {
        state: summary::words(&cx.case, object),
        on_its_way: !fault
            && matches!(object, Object::Workload(one) if workload::is_on_its_way(cx, one)),
        subject,
        fault,
        causes,
        checks: std::mem::take(&mut cx.checks),
        wanted,
    }
}
