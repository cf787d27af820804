//! From a stuck claim or a crashing pod to the thing that has to be fixed, with proof.
//!
//! Rules are data where they can be (`assets/runbooks/*.toml`, [`Runbooks`]) and code where they
//! need the graph of objects. Pure: the inventory, the logs and the time are arguments.

mod against;
mod app;
mod argo_cd;
mod attach;
mod back_end;
mod certificate;
mod claim;
mod claim_static;
mod class;
mod clauses;
mod consumers;
mod containers;
mod corroborate;
mod crowded;
mod custom;
mod data_volume;
mod dependency;
mod drift;
mod drivers;
mod expression;
mod fellows;
mod fit;
mod follow;
mod growth;
mod guest;
mod hosts;
mod inquiry;
mod last_words;
mod load;
mod lvms;
mod machine;
mod migration;
mod names;
mod namespace;
mod node;
mod object;
mod overheard;
mod permissions;
mod platform;
mod pod;
mod probes;
mod provisioner;
mod pve_host;
mod rank;
mod references;
mod refusers;
mod relayed;
mod restored;
mod runbook;
mod scheduling;
mod served;
mod sieve;
mod sign;
mod source;
mod stage;
mod state;
mod supply;
mod sync;
mod trail;
mod turns;
mod types;
mod unexplained;
mod upkeep;
mod webhook;
mod workload;

use crate::{
    domain::{LogBook, Object, ObjectRef, Profile, Time},
    inventory::Inventory,
};

use inquiry::{Inquiry, span};
use sign::Finding;

pub use clauses::unplaced;
pub use expression::{Late, Topics};
pub use load::{RunbookError, bundled_runbooks, parse_runbooks};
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
    let mut look = Inquiry::new(*case);
    look.visit(&subject);
    let fault = object::examine(&mut look, &object);
    if fault {
        webhook::follow(&mut look);
        follow::follow(&mut look, &subject.key.namespace);
        overheard::listen(&mut look);
        unexplained::subject(&mut look, &object);
        supply::examine(&mut look);
        corroborate::logs(&mut look);
        against::weigh(&mut look);
    }
    if let Object::Pod(pod) = &object
        && !fault
    {
        pod::waits_for(&mut look, pod);
    }
    let on_purpose = look
        .findings
        .iter()
        .any(|found| ON_PURPOSE.contains(&&*found.cause));
    let findings = std::mem::take(&mut look.findings);
    let mut causes = if fault || on_purpose {
        rank::causes(case, &subject, findings)
    } else {
        Vec::new()
    };
    if fault && let Some(first) = causes.first_mut() {
        trail::complete(&look, &subject, first);
    }
    let on_its_way =
        !fault && matches!(&object, Object::Workload(one) if workload::is_on_its_way(&look, one));
    let Inquiry {
        checks, mut wanted, ..
    } = look;
    wanted.sort();
    wanted.dedup();
    Some(Diagnosis {
        state: state::words(case, &object),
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
fn among<T>(objects: Vec<Object>, look: impl FnOnce(&mut Inquiry<'_>) -> T) -> T {
    use crate::inventory::{Change, Update};
    let mut inventory = Inventory::new();
    let changes = objects.into_iter().map(Change::Put).collect();
    inventory.apply(Update::Changes(changes));
    look(&mut Inquiry::new(Case {
        inventory: &inventory,
        logs: &LogBook::new(),
        runbooks: &Runbooks::new(Vec::new()),
        profile: &Profile::default(),
        now: Time::UNIX_EPOCH,
    }))
}
