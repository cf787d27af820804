//! The state of one diagnosis: the objects examined, the findings and the checks.

use std::{cell::RefCell, collections::BTreeSet, sync::Arc};

use crate::{
    domain::{Claim, Event, Freshness, HasMeta, Kind, LogKey, Meta, ObjectRef, Text, Time},
    insight::diagnosis::{
        Case, Check, CheckResult, Evidence, Facts,
        engine::{
            facts,
            inputs::Inputs,
            memo::Memo,
            placeholders,
            signal::{Finding, Signal},
        },
        runbook::{confirm::Agreement, fill},
    },
    inventory::Inventory,
};

/// Deeper than this no chain of real objects goes: pod, PVC, provisioner, its own pod, its secret.
const DEEPEST: usize = 6;
/// An event this much older than a newer one of its reason is over, seconds: longer than the
/// longest back-off between two tries.
const OVER: i64 = 1200;
/// The confidence of a note.
const NOTE: f64 = 0.25;

/// The diagnosis of one subject.
pub(crate) struct Context<'a> {
    /// What it is made from.
    pub case: Case<'a>,
    /// Causes found so far.
    pub findings: Vec<Finding>,
    /// Checks that were run.
    pub checks: Vec<Check>,
    /// Logs that would help.
    pub wanted: Vec<LogKey>,
    /// Work that is shared with other diagnoses.
    pub memo: Arc<Memo>,
    /// What was read.
    pub inputs: RefCell<Inputs>,
    depth: usize,
    seen: BTreeSet<ObjectRef>,
}

impl<'a> Context<'a> {
    /// A diagnosis that shares work with others.
    pub fn new(case: Case<'a>, memo: &Arc<Memo>) -> Self {
        Self {
            case,
            findings: Vec::new(),
            checks: Vec::new(),
            wanted: Vec::new(),
            memo: memo.clone(),
            inputs: RefCell::default(),
            depth: 0,
            seen: BTreeSet::new(),
        }
    }

    /// What is known.
    pub const fn inventory(&self) -> &'a Inventory {
        self.case.inventory
    }

    /// Goes one object deeper, once for each object. Returns whether anything new was found there.
    pub fn descend(&mut self, object: &ObjectRef, cx: impl FnOnce(&mut Self)) -> bool {
        if self.depth >= DEEPEST || !self.seen.insert(object.clone()) {
            return false;
        }
        self.depends_on(&object.key.namespace);
        let before = self.findings.len();
        self.depth += 1;
        cx(self);
        self.depth -= 1;
        self.findings.len() > before
    }

    /// Whether an object was examined already.
    pub fn has_seen(&self, object: &ObjectRef) -> bool {
        self.seen.contains(object)
    }

    /// What was examined.
    pub fn seen(&self) -> impl Iterator<Item = &ObjectRef> {
        self.seen.iter()
    }

    /// The PVCs that were examined and wait for a volume.
    pub fn pending_claims(&self) -> impl Iterator<Item = &'a Claim> {
        let claims = &self.inventory().claims;
        let seen = self.seen().filter(|one| *one.kind == *Kind::Claim.as_str());
        let seen = seen.filter_map(|one| claims.get(&one.key));
        seen.map(|one| &**one)
            .filter(|one| &*one.phase == "Pending")
    }

    /// Marks an object as looked at.
    pub fn visit(&mut self, object: &ObjectRef) {
        self.seen.insert(object.clone());
    }

    /// Matches a signal against the runbooks, and keeps what the objects do not contradict. Returns how many
    /// findings that gave.
    pub fn match_runbooks(&mut self, signal: &Signal) -> usize {
        let runbooks = self.case.runbooks;
        let whole = format!("{}{}", signal.text, signal.rest);
        let mut proposals: Vec<_> = runbooks
            .proposals(&signal.topic, &signal.text, signal.exit)
            .collect();
        if proposals.is_empty() && !signal.rest.is_empty() {
            proposals.extend(runbooks.proposals(&signal.topic, &whole, signal.exit));
        }
        let mut count = 0;
        for (hit, conditions) in proposals {
            let runbook = hit.runbook;
            if !runbook.applies.is_empty() && !runbook.applies.contains(&signal.object.kind) {
                continue;
            }
            let (confirmed, of_objects) =
                match facts::agreement(self.inventory(), signal, conditions) {
                    Agreement::Contradicted => continue,
                    Agreement::Open(facts) => (false, facts),
                    Agreement::Confirmed(facts) => (true, facts),
                };
            let mut facts = self.names(&signal.object);
            facts.extend(of_objects);
            facts.extend(signal.facts.clone());
            facts.extend(hit.facts.clone());
            if let Some(address) = placeholders::address(&signal.text) {
                facts
                    .entry("address".into())
                    .or_insert_with(|| address.to_string());
            }
            if let Some(variable) = signal
                .log
                .as_ref()
                .and_then(|_| placeholders::variable(&whole))
            {
                facts.entry("variable".into()).or_insert(variable);
            }
            let object =
                named_object(&runbook.object, &facts).unwrap_or_else(|| signal.object.clone());
            count += 1;
            self.add(Finding {
                runbook: runbook.id.clone(),
                cause: runbook.cause.clone(),
                object,
                confidence: hit.confidence * signal.weight,
                depth: self.depth,
                symptom: runbook.symptom,
                confirmed,
                is_note: false,
                evidence: vec![signal.evidence_of(&hit)],
                facts,
            });
        }
        count
    }

    /// Reports a cause, or only notes it where the objects cannot tell whether it is a fault. Returns `fault`.
    pub fn report_or_note(
        &mut self,
        fault: bool,
        cause: &str,
        object: &ObjectRef,
        confidence: f64,
        evidence: Vec<Evidence>,
        facts: &[(&str, &str)],
    ) -> bool {
        let before = self.findings.len();
        self.report(
            cause,
            object,
            if fault { confidence } else { NOTE },
            evidence,
            facts,
        );
        for found in &mut self.findings[before..] {
            found.is_note = !fault;
        }
        fault
    }

    /// A cause that the graph shows, worded by the runbook of the same name.
    pub fn report(
        &mut self,
        cause: &str,
        object: &ObjectRef,
        confidence: f64,
        evidence: Vec<Evidence>,
        facts: &[(&str, &str)],
    ) {
        let mut names = self.names(object);
        for (name, value) in facts {
            names.insert((*name).into(), (*value).into());
        }
        let symptom = self
            .case
            .runbooks
            .get(cause)
            .is_some_and(|runbook| runbook.symptom);
        self.add(Finding {
            runbook: cause.into(),
            cause: self
                .case
                .runbooks
                .get(cause)
                .map_or_else(|| Text::from(cause), |runbook| runbook.cause.clone()),
            object: object.clone(),
            confidence,
            depth: self.depth,
            symptom,
            confirmed: true,
            is_note: false,
            evidence,
            facts: names,
        });
    }

    /// Adds a finding to one of the same cause and object, where there is one.
    pub fn add(&mut self, finding: Finding) {
        let same = self
            .findings
            .iter_mut()
            .find(|held| held.cause == finding.cause && held.object == finding.object);
        let Some(held) = same else {
            self.findings.push(finding);
            return;
        };
        for evidence in finding.evidence {
            let known = held
                .evidence
                .iter()
                .any(|one| one.quote == evidence.quote && one.from == evidence.from);
            if !known && held.evidence.len() < 8 {
                held.evidence.push(evidence);
            }
        }
        let is_surer = finding.confidence > held.confidence;
        for (name, value) in finding.facts {
            if is_surer || !held.facts.contains_key(&name) {
                held.facts.insert(name, value);
            }
        }
        if is_surer {
            held.confidence = finding.confidence;
            held.runbook = finding.runbook;
        }
        held.symptom &= finding.symptom;
        held.confirmed |= finding.confirmed;
        held.is_note &= finding.is_note;
    }

    /// Adds evidence to every finding of a cause.
    pub fn support(&mut self, cause: &str, evidence: &[Evidence]) {
        for finding in self
            .findings
            .iter_mut()
            .filter(|held| *held.cause == *cause)
        {
            for one in evidence {
                if !finding.evidence.iter().any(|held| held.quote == one.quote) {
                    finding.evidence.push(one.clone());
                }
            }
        }
    }

    /// Whether a real cause was found since there were `before` findings. Then the shallower cause
    /// counts less, and its evidence leads to the deeper ones.
    pub fn demote_if_deeper(&mut self, shallow: &str, before: usize) -> bool {
        let deeper: Vec<Text> = self.findings[before.min(self.findings.len())..]
            .iter()
            .filter(|found| !found.symptom && found.confidence >= 0.7 && *found.cause != *shallow)
            .map(|found| found.cause.clone())
            .collect();
        if deeper.is_empty() {
            return false;
        }
        let mut proof = Vec::new();
        for found in self
            .findings
            .iter_mut()
            .filter(|found| *found.cause == *shallow)
        {
            found.confidence = found.confidence.min(0.6);
            if proof.is_empty() {
                proof.extend(found.evidence.iter().take(2).cloned());
            }
        }
        for cause in deeper {
            self.support(&cause, &proof);
        }
        true
    }

    /// A cause that rests on what could not be seen is no surer than this.
    pub fn cap_confidence(&mut self, cause: &str, most: f64) {
        for found in self.findings.iter_mut().filter(|one| *one.cause == *cause) {
            found.confidence = found.confidence.min(most);
        }
    }

    /// The same of a cause that was found at one object.
    pub fn cap_confidence_at(&mut self, object: &ObjectRef, cause: &str, most: f64) {
        let there = self.findings.iter_mut().filter(|one| one.object == *object);
        for found in there.filter(|one| *one.cause == *cause) {
            found.confidence = found.confidence.min(most);
        }
    }

    /// Whether something that is no mere symptom was found with at least this confidence.
    pub fn knows(&self, least: f64) -> bool {
        self.findings
            .iter()
            .any(|found| !found.symptom && !found.is_note && found.confidence >= least)
    }

    /// Whether a cause of this name, or of this beginning, was found with some confidence.
    pub fn blames(&self, cause: &str) -> bool {
        self.findings
            .iter()
            .any(|found| found.cause.starts_with(cause) && found.confidence >= 0.5)
    }

    /// Notes a check.
    pub fn check(&mut self, title: impl Into<String>, good: bool, detail: impl Into<String>) {
        let result = if good {
            CheckResult::Pass
        } else {
            CheckResult::Fail
        };
        self.note(Check::new(title, result, detail));
    }

    /// Notes a check that could not be run.
    pub fn unknown(&mut self, title: impl Into<String>, why: impl Into<String>) {
        self.note(Check::new(title, CheckResult::Unknown, why));
    }

    /// Notes a check that would say nothing here.
    pub fn skip(&mut self, title: &str, why: &str) {
        self.note(Check::new(title, CheckResult::Skipped, why));
    }

    fn note(&mut self, check: Check) {
        if !self.checks.iter().any(|held| held.title == check.title) {
            self.checks.push(check);
        }
    }

    /// Whether objects of a kind could be read at all; notes a check where not. What was never
    /// read must not be called missing.
    pub fn readable(&mut self, kind: Kind) -> bool {
        match self.inventory().freshness(kind) {
            Freshness::Live(_) | Freshness::Stale { .. } | Freshness::Partial(..) => true,
            Freshness::Forbidden(denial) => {
                self.unknown(
                    format!("{} were not checked", kind.plural_group()),
                    format!("forbidden: cannot {} {}", denial.verb, denial.resource),
                );
                false
            }
            _ => {
                self.unknown(
                    format!("{} were not checked", kind.plural_group()),
                    "they could not be read".to_owned(),
                );
                false
            }
        }
    }

    /// Names that placeholders may use for an object.
    pub fn names(&self, object: &ObjectRef) -> Facts {
        placeholders::of(&self.case, object)
    }

    /// Events about an object, oldest first.
    pub fn events<T: HasMeta>(&self, kind: &str, object: &T) -> Vec<&'a std::sync::Arc<Event>> {
        self.inventory().events_about(kind, object.meta())
    }

    /// Reads the warnings about an object that are chosen, the newest first. What was said under the
    /// same reason well before a newer word that tells a cause is over.
    pub fn read_events(
        &mut self,
        kind: &str,
        meta: &Meta,
        chosen: impl Fn(&Event) -> bool,
    ) -> usize {
        let mut hits = 0;
        let mut told: Vec<(Text, Option<Time>)> = Vec::new();
        let events = self.inventory().events_about(kind, meta);
        for event in events.iter().copied().rev() {
            let over = told.iter().any(|(reason, newer)| {
                *reason == event.reason
                    && newer
                        .zip(event.last)
                        .is_some_and(|(newer, last)| newer.duration_since(last).as_secs() > OVER)
            });
            if over || is_ended(event, &events) || !chosen(event) {
                continue;
            }
            let hit = self.match_runbooks(&Signal::event(event));
            if hit > 0 {
                told.push((event.reason.clone(), event.last));
            }
            hits += hit;
        }
        hits
    }
}

/// Reasons of failures, and of the success that ends them.
const ENDED_BY: [(&str, &str); 6] = [
    ("FailedAttachVolume", "SuccessfulAttachVolume"),
    ("ProvisioningFailed", "ProvisioningSucceeded"),
    ("VolumeResizeFailed", "VolumeResizeSuccessful"),
    ("FileSystemResizeFailed", "FileSystemResizeSuccessful"),
    ("FailedScheduling", "Scheduled"),
    ("FailedCreatePodSandBox", "Started"),
];

/// Whether a later success, of the same volume where one is named, took back what an event says.
pub(crate) fn is_ended(event: &Event, events: &[&std::sync::Arc<Event>]) -> bool {
    let Some((_, success)) = ENDED_BY.iter().find(|(bad, _)| *event.reason == **bad) else {
        return false;
    };
    let volume = event
        .message
        .split_once("volume \"")
        .and_then(|(_, rest)| rest.split('"').next());
    events.iter().any(|later| {
        *later.reason == **success
            && later.last.zip(event.last).is_some_and(|(a, b)| a >= b)
            && volume.is_none_or(|volume| later.message.contains(volume))
    })
}

/// `Kind/namespace/name` with its placeholders filled; `None` where one is not known.
fn named_object(template: &str, facts: &Facts) -> Option<ObjectRef> {
    if template.is_empty() {
        return None;
    }
    let filled = fill(template, facts);
    let parts: Vec<&str> = filled.splitn(3, '/').collect();
    match parts[..] {
        [kind, namespace, name] if !filled.contains('<') && !name.is_empty() => {
            Some(ObjectRef::new(kind, namespace, name))
        }
        _ => None,
    }
}

/// A time span as people say it: `14m`, `3h`, `2d`.
pub(crate) fn span(seconds: i64) -> String {
    match seconds {
        ..60 => format!("{}s", seconds.max(0)),
        60..7200 => format!("{}m", seconds / 60),
        7200..172_800 => format!("{}h", seconds / 3600),
        _ => format!("{}d", seconds / 86_400),
    }
}
