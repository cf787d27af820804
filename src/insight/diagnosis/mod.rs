//! From a stuck claim or a crashing pod to the thing that has to be fixed, with proof.
//!
//! Rules are data where they can be (`assets/runbooks/*.toml`, [`Runbooks`]) and code where they
//! need the graph of objects. Pure: the inventory, the logs and the time are arguments.

mod engine;
mod lookup;
mod passes;
mod rules;
mod runbook;
mod types;

use crate::{
    domain::{LogBook, Object, ObjectRef, Profile, Time},
    inventory::Inventory,
};
use engine::{context::Context, rank};
use lookup::{controller_logs, log_evidence, summary};
use passes::{class_capacity, counter_evidence, evidence_chain, upstream, webhook};
use rules::{fallback, pod, proxmox::guest, workload};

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

/// Diagnoses one object; `None` where nothing of that name is known.
#[must_use]
pub fn diagnose(case: &Case<'_>, subject: &ObjectRef) -> Option<Diagnosis> {
    let Some(object) = find(case.inventory, subject) else {
        return guest::diagnose(case, subject);
    };
    let subject = object.reference();
    let mut cx = Context::new(*case);
    cx.visit(&subject);
    let fault = rules::examine(&mut cx, &object);
    if fault {
        webhook::follow(&mut cx);
        upstream::follow(&mut cx, &subject.key.namespace);
        controller_logs::listen(&mut cx);
        fallback::subject(&mut cx, &object);
        class_capacity::examine(&mut cx);
        log_evidence::logs(&mut cx);
        counter_evidence::weigh(&mut cx);
    }
    if let Object::Pod(pod) = &object
        && !fault
    {
        pod::waits_for(&mut cx, pod);
    }
    let on_purpose = cx
        .findings
        .iter()
        .any(|found| ON_PURPOSE.contains(&&*found.cause));
    let findings = std::mem::take(&mut cx.findings);
    let mut causes = if fault || on_purpose {
        rank::causes(case, &subject, findings)
    } else {
        Vec::new()
    };
    if fault && let Some(first) = causes.first_mut() {
        evidence_chain::complete(&cx, &subject, first);
    }
    let on_its_way =
        !fault && matches!(&object, Object::Workload(one) if workload::is_on_its_way(&cx, one));
    let Context {
        checks, mut wanted, ..
    } = cx;
    wanted.sort();
    wanted.dedup();
    Some(Diagnosis {
        state: summary::words(case, &object),
        subject,
        fault,
        on_its_way,
        causes,
        checks,
        wanted,
    })
}

/// The object of a reference; a machine's name finds its instance and the other way round.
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

/// Looks into a cluster that has these objects alone.
#[cfg(test)]
fn among<T>(objects: Vec<Object>, cx: impl FnOnce(&mut Context<'_>) -> T) -> T {
    use crate::inventory::{Change, Update};
    let mut inventory = Inventory::new();
    let changes = objects.into_iter().map(Change::Put).collect();
    inventory.apply(Update::Changes(changes));
    cx(&mut Context::new(Case {
        inventory: &inventory,
        logs: &LogBook::new(),
        runbooks: &Runbooks::new(Vec::new()),
        profile: &Profile::default(),
        now: Time::UNIX_EPOCH,
    }))
}
