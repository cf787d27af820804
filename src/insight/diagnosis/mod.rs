//! Traces a symptom, such as a pending PVC or a crashing pod, to the object that has to change,
//! with evidence.
//!
//! Rules are data where possible (`assets/runbooks/*.toml`, [`Runbooks`]), and code where they need
//! the object graph. Diagnosis is a pure function of the inventory, the logs and the time.
//!
//! The rules add findings, and `conclude` turns them into causes. Each layer imports only those before
//! it: `runbook`, `logs` and `spec`; `engine`; `lookup`; `compare`; `rules`; `conclude`; `reads`,
//! `preview`, `review`, `inside`, `trail` and `unknown_age`. Rules call each other recursively, as from a pod to its PVC to the
//! provisioner's pod.

pub(crate) mod cause_groups;
pub(crate) mod causes;
pub(crate) mod certainty;
pub(crate) mod compare;
mod conclude;
mod conclusion;
pub(crate) mod confidence;
mod engine;
mod input;
pub(crate) mod inside;
mod logs;
mod lookup;
pub(crate) mod preview;
mod reads;
mod review;
mod rules;
mod runbook;
pub(super) mod secret_path;
mod spec;
pub(crate) mod trail;
mod types;
mod unknown_age;
pub(super) mod vm_path;

use std::sync::Arc;

use crate::{
    domain::{Kind, Object, ObjectRef, Pod},
    inventory::Inventory,
};
use engine::context::Context;
use lookup::{pod_stage, summary};
use rules::{
    follow, lost_data, messages, openshift::cluster_version, pod, proxmox::guest, workload,
};

pub(crate) use conclude::ASK;
pub(crate) use conclusion::Conclusion;
pub(crate) use engine::{
    correction::{Correction, Place},
    inputs::{Inputs, Recording, Stamp, is_large, recompute_delay},
    memo::Memo,
    placeholders::kind_word,
};
pub use input::DiagnosisInput;
pub(crate) use logs::{
    catalog::Catalog as TemplateCatalog,
    error_text::has_word,
    excerpt::excerpt,
    gist::gist,
    line::{Role, level, role},
};
pub(crate) use lookup::{
    attempts::Attempt, guest_logs, log_tail::compacted, shares::Share, similar::is_typo,
};
pub(crate) use reads::{
    MAX_SAMPLED_PODS, Reads, add_unread, ready_logs, sampled_logs, unread_ready_workloads,
};
pub(crate) use review::{Grounds, Review};
pub(crate) use rules::argocd::drift::scalers;
pub(crate) use rules::openshift::{cluster_version::is_shipped, olm::same_unpack};
pub(crate) use rules::scheduling::message::unplaced;
pub(crate) use runbook::edit::DeclaredEdit;
pub(crate) use runbook::lazy_regex::LazyRegex;
pub use runbook::load::{RunbookError, bundled_runbooks, parse_runbooks};
pub(crate) use runbook::template::{Facts, fill};
pub(crate) use runbook::topics::Topics;
pub(crate) use runbook::{Hit, Pattern, Runbook};
pub use runbook::{LOG_TOPICS, Runbooks};
pub(crate) use spec::addresses;
pub(crate) use spec::ports::{is_auxiliary as is_auxiliary_port, target as target_port};
pub(crate) use types::reference as serialize_reference;
pub use types::{Cause, Check, CheckResult, Diagnosis, Evidence, Fix, LogContext, Origin, Via};
pub(crate) use unknown_age::awaited;

/// Looks up the subject. Falls back from a VM to its instance, and vice versa.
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

/// Runs `examine` on a cluster that contains only these objects.
#[cfg(test)]
fn with_objects<T>(objects: Vec<Object>, examine: impl FnOnce(&mut Context<'_>) -> T) -> T {
    use crate::{
        domain::{LogBook, Profile, Time},
        inventory::{ObjectChange, Update},
    };
    let mut inventory = Inventory::new();
    let changes = objects.into_iter().map(ObjectChange::Put).collect();
    inventory.apply(Update::Changes(changes));
    examine(&mut Context::new(
        DiagnosisInput {
            inventory: &inventory,
            logs: &LogBook::new(),
            runbooks: &Runbooks::new(Vec::new()),
            profile: &Profile::default(),
            now: Time::UNIX_EPOCH,
        },
        &Arc::default(),
    ))
}

/// The diagnoses that a caller has a use for. The others are dropped before they are described and
/// masked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Keep {
    All,
    /// Only those that have something to report.
    Notable,
}

impl Keep {
    pub(crate) fn accepts(self, diagnosis: &Diagnosis) -> bool {
        self == Self::All
            || diagnosis.fault
            || diagnosis.on_its_way
            || !diagnosis.causes.is_empty()
            || !diagnosis.wanted.is_empty()
    }
}

/// How much of a diagnosis is described.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Description {
    #[default]
    Full,
    /// Only the title and the own evidence of each cause, for a list of incidents.
    Brief,
}

/// Diagnoses one object. Returns `None` if the object is unknown.
pub fn diagnose(input: &DiagnosisInput<'_>, subject: &ObjectRef) -> Option<Diagnosis> {
    conclusion_of(input, subject, &Arc::default()).map(Conclusion::into_diagnosis)
}

/// Like [`diagnose`], but keeps what a fix needs.
pub(crate) fn conclusion_of(
    input: &DiagnosisInput<'_>,
    subject: &ObjectRef,
    memo: &Arc<Memo>,
) -> Option<Conclusion> {
    let (conclusion, _) = diagnose_sharing(input, subject, memo, Keep::All, Description::Full);
    conclusion
}

/// Diagnoses one object with the caches of other diagnoses of the same inventory. Also returns the
/// inputs that were read. Every diagnosis that is returned has been masked.
pub(crate) fn diagnose_sharing(
    input: &DiagnosisInput<'_>,
    subject: &ObjectRef,
    memo: &Arc<Memo>,
    keep: Keep,
    description: Description,
) -> (Option<Conclusion>, Inputs) {
    let mut cx = Context::new(*input, memo);
    let found = match find(input.inventory, subject) {
        Some(object) if input.inventory.is_unapplied() => {
            Some(unapplied(object.reference()).into())
        }
        Some(object) => Some(diagnose_object(&mut cx, &object, keep, description)),
        None if subject.is_guest() || input.inventory.has_of_proxmox(subject) => {
            guest::examine(&mut cx, subject)
                .map(|(state, fault)| concluded(&mut cx, subject, state, fault, description))
        }
        None if subject.kind == Kind::Claim.as_str()
            && lost_data::report(&mut cx, &subject.key) =>
        {
            Some(concluded(
                &mut cx,
                subject,
                "deleted".into(),
                true,
                description,
            ))
        }
        None => input.inventory.message_subject(subject).map(|subject| {
            let (state, fault) = messages::examine(&mut cx, subject);
            let mut found = concluded(&mut cx, &subject.object, state, fault, description);
            if !messages::is_addressable(subject) {
                found
                    .causes
                    .iter_mut()
                    .for_each(|cause| cause.fix.verify.clear());
            }
            found
        }),
    };
    let mut found = found.filter(|found| keep.accepts(found));
    if let Some(found) = &mut found {
        found.drop_repeated_checks();
        conclude::mask::mask(found);
    }
    (found, cx.inputs.into_inner())
}

/// Whether a pod is ready and does not keep restarting.
pub(crate) fn is_healthy(input: &DiagnosisInput<'_>, pod: &Pod, memo: &Arc<Memo>) -> bool {
    pod.is_ready()
        && pod_stage::stage(&Context::new(*input, memo), pod) == pod_stage::Stage::Healthy
}

/// Returns the diagnosis of a manifest, which has no state.
fn unapplied(subject: ObjectRef) -> Diagnosis {
    let reason = "it needs a cluster; `redbutton policy` checks manifests";
    Diagnosis {
        subject,
        state: "a manifest that was never applied".into(),
        fault: false,
        on_its_way: false,
        causes: Vec::new(),
        checks: vec![Check::new("state", CheckResult::Unknown, reason)],
        wanted: Vec::new(),
    }
}

fn diagnose_object(
    cx: &mut Context<'_>,
    object: &Object,
    keep: Keep,
    description: Description,
) -> Conclusion {
    let subject = object.reference();
    cx.visit(&subject);
    let mut fault = rules::examine_subject(cx, object);
    if fault {
        follow::subject(cx, object);
        fault = !cluster_version::leave_to_operator(cx, &subject);
    } else if let Object::Pod(pod) = object {
        pod::waits_for(cx, pod);
    }
    let is_starting =
        !fault && matches!(object, Object::Workload(own) if workload::is_starting(cx, own));
    let on_its_way = !fault && unknown_age::examine(cx, object, is_starting) || is_starting;
    let mut found = concluded(cx, &subject, String::new(), fault, description);
    found.on_its_way = on_its_way;
    if description == Description::Full && keep.accepts(&found) {
        found.state = summary::describe(&cx.input, object);
    }
    found
}

/// Returns the conclusion that the rules arrived at.
fn concluded(
    cx: &mut Context<'_>,
    subject: &ObjectRef,
    state: String,
    fault: bool,
    description: Description,
) -> Conclusion {
    let mut findings = conclude::settle(cx, fault);
    // Only the full evidence names the pods of a server that refuses, whose incident this one joins.
    let is_refused = findings
        .iter()
        .any(|found| found.cause == causes::DEPENDENCY_REFUSED);
    let (causes, grounds, checks) = if description == Description::Full || is_refused {
        let causes = conclude::describe(cx, subject, fault, &mut findings);
        let pairs = causes.iter().zip(findings);
        let grounds = pairs.map(|(cause, finding)| Grounds::new(cx, cause, finding));
        let grounds: Vec<Grounds> = grounds.collect();
        (causes, grounds, std::mem::take(&mut cx.checks))
    } else {
        let causes = findings.iter().map(|found| conclude::headline(cx, found));
        (causes.collect(), Vec::new(), Vec::new())
    };
    let mut wanted = std::mem::take(&mut cx.wanted);
    wanted.sort();
    wanted.dedup();
    let diagnosis = Diagnosis {
        subject: subject.clone(),
        state,
        fault,
        on_its_way: false,
        causes,
        checks,
        wanted,
    };
    Conclusion {
        diagnosis,
        grounds,
        is_brief: description == Description::Brief,
        trace: None,
        repair: None,
        untraced: None,
    }
}
