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

/// Maximum depth of a chain of objects. No real chain is longer: pod, PVC, provisioner, its pod,
/// its Secret.
const DEEPEST: usize = 6;
/// An event that is this many seconds older than a newer one with the same reason is superseded.
/// This exceeds the longest backoff between retries.
const OVER: i64 = 1200;
/// The confidence of a note.
const NOTE: f64 = 0.25;

/// The diagnosis of one subject.
pub(crate) struct Context<'a> {
    /// The input of the diagnosis.
    pub case: Case<'a>,
    /// Causes found so far.
    pub findings: Vec<Finding>,
    /// Checks that were run.
    pub checks: Vec<Check>,
    /// Logs that the diagnosis needs but that were not fetched yet.
    pub wanted: Vec<LogKey>,
    /// Work that is shared with other diagnoses.
    pub memo: Arc<Memo>,
    /// The inputs that were read, for cache invalidation.
    pub inputs: RefCell<Inputs>,
    depth: usize,
    seen: BTreeSet<ObjectRef>,
}

impl<'a> Context<'a> {
    /// Creates a diagnosis that shares `memo` with others.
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

    /// Returns the inventory.
    pub const fn inventory(&self) -> &'a Inventory {
        self.case.inventory
    }

    /// Runs `examine` one level deeper, at most once per object. Returns whether it added findings.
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

    /// Returns the objects that were examined.
    pub fn seen(&self) -> impl Iterator<Item = &ObjectRef> {
        self.seen.iter()
    }

    /// Returns the examined PVCs that are still pending.
    pub fn pending_claims(&self) -> impl Iterator<Item = &'a Claim> {
        let claims = &self.inventory().claims;
        let seen = self.seen().filter(|one| *one.kind == *Kind::Claim.as_str());
        let seen = seen.filter_map(|one| claims.get(&one.key));
        seen.map(|one| &**one)
            .filter(|one| &*one.phase == "Pending")
    }

    /// Marks an object as examined.
    pub fn visit(&mut self, object: &ObjectRef) {
        self.seen.insert(object.clone());
    }

    /// Matches a signal against the runbooks and keeps the matches that the objects do not
    /// contradict. Returns the number of resulting findings.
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

    /// Reports a cause, or only records a note if the objects do not show that it is a fault.
    /// Returns `fault`.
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

    /// Reports a cause found in the object graph. The runbook of the same name provides its text.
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

    /// Adds a finding, merging it into an existing one with the same cause and object.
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

    /// Returns whether a root cause was found after the first `before` findings. If so, lowers the
    /// confidence of the `shallow` cause and adds its evidence to the deeper causes.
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

    /// Limits the confidence of a cause, for example because it rests on data that could not be
    /// read.
    pub fn cap_confidence(&mut self, cause: &str, most: f64) {
        for found in self.findings.iter_mut().filter(|one| *one.cause == *cause) {
            found.confidence = found.confidence.min(most);
        }
    }

    /// Like `cap_confidence`, but only for findings on one object.
    pub fn cap_confidence_at(&mut self, object: &ObjectRef, cause: &str, most: f64) {
        let there = self.findings.iter_mut().filter(|one| one.object == *object);
        for found in there.filter(|one| *one.cause == *cause) {
            found.confidence = found.confidence.min(most);
        }
    }

    /// Whether a cause that is neither a symptom nor a note was found with at least this
    /// confidence.
    pub fn knows(&self, least: f64) -> bool {
        self.findings
            .iter()
            .any(|found| !found.symptom && !found.is_note && found.confidence >= least)
    }

    /// Whether a cause whose id starts with `cause` was found with a confidence of at least 0.5.
    pub fn blames(&self, cause: &str) -> bool {
        self.findings
            .iter()
            .any(|found| found.cause.starts_with(cause) && found.confidence >= 0.5)
    }

    /// Records a check.
    pub fn check(&mut self, title: impl Into<String>, good: bool, detail: impl Into<String>) {
        let result = if good {
            CheckResult::Pass
        } else {
            CheckResult::Fail
        };
        self.note(Check::new(title, result, detail));
    }

    /// Records a check that could not be run.
    pub fn unknown(&mut self, title: impl Into<String>, why: impl Into<String>) {
        self.note(Check::new(title, CheckResult::Unknown, why));
    }

    /// Records a check that does not apply here.
    pub fn skip(&mut self, title: &str, why: &str) {
        self.note(Check::new(title, CheckResult::Skipped, why));
    }

    fn note(&mut self, check: Check) {
        if !self.checks.iter().any(|held| held.title == check.title) {
            self.checks.push(check);
        }
    }

    /// Whether objects of a kind could be read. If not, records an unknown check: objects that were
    /// never read must not be reported as missing.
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

    /// Returns the placeholder values for an object.
    pub fn names(&self, object: &ObjectRef) -> Facts {
        placeholders::of(&self.case, object)
    }

    /// Returns the events about an object, oldest first.
    pub fn events<T: HasMeta>(&self, kind: &str, object: &T) -> Vec<&'a std::sync::Arc<Event>> {
        self.inventory().events_about(kind, object.meta())
    }

    /// Matches the selected events about an object against the runbooks, newest first. Skips an
    /// event that is much older than a matched event with the same reason.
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

/// Pairs of a failure reason and the success reason that resolves it.
const ENDED_BY: [(&str, &str); 6] = [
    ("FailedAttachVolume", "SuccessfulAttachVolume"),
    ("ProvisioningFailed", "ProvisioningSucceeded"),
    ("VolumeResizeFailed", "VolumeResizeSuccessful"),
    ("FileSystemResizeFailed", "FileSystemResizeSuccessful"),
    ("FailedScheduling", "Scheduled"),
    ("FailedCreatePodSandBox", "Started"),
];

/// Whether a later success event resolved a failure event. If the failure names a volume, the
/// success must name it too.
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

/// Fills the placeholders of a `Kind/namespace/name` template. Returns `None` if one is unknown.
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

/// Formats a duration in its short form: `14m`, `3h`, `2d`.
pub(crate) fn span(seconds: i64) -> String {
    match seconds {
        ..60 => format!("{}s", seconds.max(0)),
        60..7200 => format!("{}m", seconds / 60),
        7200..172_800 => format!("{}h", seconds / 3600),
        _ => format!("{}d", seconds / 86_400),
    }
}
