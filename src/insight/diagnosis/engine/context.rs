//! The state of one diagnosis: the objects examined, the findings and the checks.

use std::{cell::RefCell, collections::BTreeMap, sync::Arc};

use crate::{
    domain::{Claim, Event, HasMeta, Kind, LogKey, Meta, ObjectRef, seconds},
    insight::diagnosis::{
        Check, CheckResult, DiagnosisInput, Evidence, Facts, causes, confidence,
        engine::{
            findings::{Finding, Findings, Mark, Remark},
            inputs::Inputs,
            memo::Memo,
            placeholders,
            signal::Signal,
        },
        logs::echo::without_echoes,
        runbook::{confirm::Agreement, template::fill},
    },
    inventory::Inventory,
};

/// Maximum depth of a chain of objects. No real chain is longer: pod, Certificate, the ExternalSecret of
/// its issuer's token, store, Service, pod, its SealedSecret, controller.
const MAX_DEPTH: usize = 8;

/// The diagnosis of one subject.
pub(crate) struct Context<'a> {
    /// The input of the diagnosis.
    pub input: DiagnosisInput<'a>,
    /// Causes found so far.
    pub findings: Findings,
    /// Checks that were run.
    pub checks: Vec<Check>,
    /// The error that ended each of the examined containers.
    pub fatal_errors: Vec<Evidence>,
    /// Logs that the diagnosis needs but that were not fetched yet.
    pub wanted: Vec<LogKey>,
    /// Work that is shared with other diagnoses.
    pub memo: Arc<Memo>,
    /// The inputs that were read, for cache invalidation.
    pub inputs: RefCell<Inputs>,
    depth: usize,
    /// Each object whose examination has begun, and whether that has ended.
    seen: BTreeMap<ObjectRef, bool>,
}

impl<'a> Context<'a> {
    /// Creates a diagnosis that shares `memo` with others.
    pub(crate) fn new(input: DiagnosisInput<'a>, memo: &Arc<Memo>) -> Self {
        Self {
            input,
            findings: Findings::default(),
            checks: Vec::new(),
            fatal_errors: Vec::new(),
            wanted: Vec::new(),
            memo: memo.clone(),
            inputs: RefCell::default(),
            depth: 0,
            seen: BTreeMap::new(),
        }
    }

    /// Returns the inventory.
    pub(crate) const fn inventory(&self) -> &'a Inventory {
        self.input.inventory
    }

    /// Runs `examine` one level deeper, at most once per object. Returns whether it added findings.
    pub(crate) fn descend(&mut self, object: &ObjectRef, examine: impl FnOnce(&mut Self)) -> bool {
        if self.depth >= MAX_DEPTH || self.has_seen(object) {
            return false;
        }
        self.visit(object);
        let before = self.findings.mark();
        self.depth += 1;
        examine(self);
        self.depth -= 1;
        if let Some(has_ended) = self.seen.get_mut(object) {
            *has_ended = true;
        }
        self.findings.has_since(before)
    }

    /// Whether an object was examined already.
    pub(crate) fn has_seen(&self, object: &ObjectRef) -> bool {
        self.seen.contains_key(object)
    }

    /// Whether [`Self::descend`] has come back from an object, so that its findings are complete.
    pub(crate) fn has_examined(&self, object: &ObjectRef) -> bool {
        self.seen.get(object) == Some(&true)
    }

    /// Returns the objects that were examined.
    pub(crate) fn seen(&self) -> impl Iterator<Item = &ObjectRef> {
        self.seen.keys()
    }

    /// Returns the examined PVCs that are still pending.
    pub(crate) fn pending_claims(&self) -> impl Iterator<Item = &'a Claim> {
        let claims = &self.inventory().claims;
        let seen = self
            .seen()
            .filter(|object| *object.kind == *Kind::Claim.as_str());
        let seen = seen.filter_map(|object| claims.get(&object.key));
        seen.map(|claim| &**claim)
            .filter(|claim| &*claim.phase == "Pending")
    }

    /// Marks an object as examined.
    pub(crate) fn visit(&mut self, object: &ObjectRef) {
        self.seen.entry(object.clone()).or_default();
    }

    /// Matches a signal against the runbooks and keeps the matches that the objects do not
    /// contradict. Returns the number of resulting findings.
    pub(crate) fn match_runbooks(&mut self, signal: &Signal) -> usize {
        let full_text = without_echoes(&signal.text) + &*signal.rest;
        let mut count = 0;
        for (hit, conditions) in signal.proposals(self.input.runbooks) {
            let runbook = hit.runbook;
            if !runbook.applies.is_empty() && !runbook.applies.contains(&signal.object.kind) {
                continue;
            }
            let (confirmed, object_facts) = match self.agreement(signal, &hit, conditions) {
                Agreement::Contradicted => continue,
                Agreement::Open(facts) => (false, facts),
                Agreement::Confirmed(facts) => (true, facts),
            };
            let mut facts = self.names(&signal.object);
            facts.extend(object_facts);
            facts.extend(signal.facts.clone());
            facts.extend(hit.facts.clone());
            if let Some(address) = placeholders::address(&full_text) {
                let after = full_text
                    .split_once(&format!("{address}:"))
                    .map(|(_, rest)| rest);
                if let Some(port) = after
                    .and_then(|rest| rest.split(|c: char| !c.is_ascii_digit()).next())
                    .filter(|port| !port.is_empty())
                {
                    facts.insert("address_port".into(), port.into());
                }
                facts
                    .entry("address".into())
                    .or_insert_with(|| address.to_string());
            }
            if let Some(variable) = signal
                .log
                .as_ref()
                .and_then(|_| placeholders::variable(&full_text))
            {
                facts.entry("variable".into()).or_insert(variable);
            }
            let object =
                named_object(&runbook.object, &facts).unwrap_or_else(|| signal.object.clone());
            count += 1;
            self.findings.add(Finding {
                confirmed,
                evidence: vec![signal.evidence_of(&hit)],
                facts,
                ..self.finding(&runbook.id, &object, hit.confidence * signal.weight)
            });
        }
        count
    }

    /// Reports a finding. The names of its object fill the placeholders that it leaves open.
    pub(crate) fn report(&mut self, mut finding: Finding) {
        let own_facts = std::mem::replace(&mut finding.facts, self.names(&finding.object));
        finding.facts.extend(own_facts);
        self.add(self.placed(finding));
    }

    /// Returns an unconfirmed finding for a runbook, without evidence or placeholders.
    pub(crate) fn finding(&self, runbook: &str, object: &ObjectRef, confidence: f64) -> Finding {
        self.placed(Finding::new(runbook, object, confidence))
    }

    /// Gives a finding the current depth, and the cause that its runbook describes.
    fn placed(&self, mut finding: Finding) -> Finding {
        finding.depth = self.depth;
        if let Some(runbook) = self.input.runbooks.get(&finding.runbook) {
            finding.cause = runbook.cause.clone();
            finding.symptom = runbook.symptom;
        }
        finding
    }

    /// Remarks that evidence speaks for a cause that was found.
    pub(crate) fn support(&mut self, cause: &str, evidence: &[Evidence]) {
        let remark = Remark::Supported(evidence.to_vec());
        self.findings
            .remark(Mark::START, |found| found.cause == cause, remark);
    }

    /// Quotes a signal for the causes that were found and whose patterns it matches.
    pub(crate) fn support_matches(&mut self, signal: &Signal) {
        for (hit, _) in signal.proposals(self.input.runbooks) {
            self.support(&hit.runbook.cause, &[signal.evidence_of(&hit)]);
        }
    }

    /// Remarks that evidence speaks for everything that was found after a mark.
    pub(crate) fn support_since(&mut self, mark: Mark, evidence: Evidence) {
        self.findings
            .remark(mark, |_| true, Remark::Supported(vec![evidence]));
    }

    /// Remarks that the root causes after a mark that have this confidence explain the findings that
    /// `is_effect` accepts, whose evidence then speaks for them. Returns whether there are any.
    pub(crate) fn explain(
        &mut self,
        is_effect: impl Fn(&Finding) -> bool,
        since: Mark,
        at_least: f64,
    ) -> bool {
        self.explain_by(is_effect, |_| true, since, at_least)
    }

    /// Like [`Self::explain`], for only the root causes that `is_cause` accepts.
    pub(crate) fn explain_by(
        &mut self,
        is_effect: impl Fn(&Finding) -> bool,
        is_cause: impl Fn(&Finding) -> bool,
        since: Mark,
        at_least: f64,
    ) -> bool {
        let deeper = self.findings.root_causes(since, at_least).filter(|found| {
            is_cause(found) && !is_effect(found) && found.cause != causes::APP_ERROR_UNKNOWN
        });
        let ids: Vec<usize> = deeper.flat_map(|found| &found.ids).copied().collect();
        if ids.is_empty() {
            return false;
        }
        let effects = self.findings.iter().filter(|found| is_effect(found));
        let evidence = effects.flat_map(|found| &found.evidence);
        let remark = Remark::Supported(evidence.take(2).cloned().collect());
        self.findings
            .remark(since, |found| found.is_among(&ids), remark);
        self.findings
            .remark(Mark::START, is_effect, Remark::Explained(ids));
        true
    }

    /// Like [`Self::explain`], for the findings of one cause and the supported causes after a mark.
    pub(crate) fn demote_if_deeper(&mut self, shallow: &str, before: Mark) -> bool {
        self.explain(
            |found| found.cause == shallow,
            before,
            confidence::SUPPORTED,
        )
    }

    /// Remarks that a cause has at most this confidence, for example because it rests on data that
    /// could not be read.
    pub(crate) fn cap_confidence(&mut self, cause: &str, limit: f64) {
        self.findings.remark(
            Mark::START,
            |found| found.cause == cause,
            Remark::AtMost(limit),
        );
    }

    /// Like `cap_confidence`, but only for findings on one object.
    pub(crate) fn cap_confidence_at(&mut self, object: &ObjectRef, cause: &str, limit: f64) {
        let is_about = |found: &Finding| found.cause == cause && found.object == *object;
        self.findings
            .remark(Mark::START, is_about, Remark::AtMost(limit));
    }

    /// Whether a cause that is neither a symptom nor a note was found with at least this
    /// confidence.
    pub(crate) fn has_root_cause(&self, at_least: f64) -> bool {
        self.has_root_cause_since(Mark::START, at_least)
    }

    /// Like [`Self::has_root_cause`], for the findings after a mark.
    pub(crate) fn has_root_cause_since(&self, mark: Mark, at_least: f64) -> bool {
        self.findings.root_causes(mark, at_least).next().is_some()
    }

    /// Whether a cause is still at least possible.
    pub(crate) fn has_cause(&self, cause: &str) -> bool {
        self.findings.has_cause(cause)
    }

    /// Whether one of the causes is still at least possible.
    pub(crate) fn has_any_cause(&self, causes: &[&str]) -> bool {
        causes.iter().any(|cause| self.has_cause(cause))
    }

    /// Records a check with the values that were read for it. Without them it cannot pass, and is
    /// left out.
    pub(crate) fn check(
        &mut self,
        title: impl Into<String>,
        passed: bool,
        values: impl Into<String>,
    ) {
        let values = values.into();
        let result = match passed {
            true if values.is_empty() => return,
            true => CheckResult::Pass,
            false => CheckResult::Fail,
        };
        self.record_check(Check::new(title, result, values));
    }

    /// Records a check that could not be run.
    pub(crate) fn unknown(&mut self, title: impl Into<String>, reason: impl Into<String>) {
        self.record_check(Check::new(title, CheckResult::Unknown, reason));
    }

    /// Records a check that does not apply here.
    pub(crate) fn skip(&mut self, title: &str, reason: &str) {
        self.record_check(Check::new(title, CheckResult::Skipped, reason));
    }

    fn record_check(&mut self, check: Check) {
        if !self
            .checks
            .iter()
            .any(|existing| existing.title == check.title)
        {
            self.checks.push(check);
        }
    }

    /// Returns the placeholder values for an object.
    pub(crate) fn names(&self, object: &ObjectRef) -> Facts {
        placeholders::for_object(&self.input, object)
    }

    /// Returns the events about an object, oldest first.
    pub(crate) fn events<T: HasMeta>(
        &self,
        kind: &str,
        object: &T,
    ) -> Vec<&'a std::sync::Arc<Event>> {
        self.inventory().events_about(kind, object.meta())
    }

    /// Returns the selected events about an object as evidence, newest first.
    pub(crate) fn quote_events(
        &self,
        object: &ObjectRef,
        meta: &Meta,
        is_selected: impl Fn(&Event) -> bool,
    ) -> Vec<Evidence> {
        let events = self.inventory().events_about(&object.kind, meta);
        let selected = events.into_iter().rev().filter(|event| is_selected(event));
        selected
            .map(|event| Signal::event(event).evidence())
            .collect()
    }

    /// Returns the newest event of this reason about an object as evidence.
    pub(crate) fn last_event(
        &self,
        object: &ObjectRef,
        meta: &Meta,
        reason: &str,
    ) -> Option<Evidence> {
        let events = self.quote_events(object, meta, |event| event.reason == reason);
        events.into_iter().next()
    }

    /// Returns the two newest warnings about an object as evidence.
    pub(crate) fn warnings(&self, object: &ObjectRef, meta: &Meta) -> Vec<Evidence> {
        let mut warnings = self.quote_events(object, meta, |event| event.warning);
        warnings.truncate(2);
        warnings
    }

    /// Whether the deletion of an object began at least `seconds` ago.
    pub(crate) fn is_terminating_for(&self, meta: &Meta, seconds: i64) -> bool {
        meta.deleting
            .time()
            .is_some_and(|since| !self.is_newer_than(since, seconds))
    }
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

/// Like [`seconds`], but a diagnosis counts in minutes from the first whole one.
pub(crate) fn span(length: i64) -> String {
    match length {
        60..120 => "1m".into(),
        _ => seconds(length.max(0).unsigned_abs()),
    }
}
