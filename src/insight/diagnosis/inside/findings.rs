//! Collects what the checks mean, and applies it to a diagnosis.

use super::Inspection;
use crate::{
    domain::{CompactSort, ObjectRef},
    insight::diagnosis::{
        Cause, Check, CheckResult, Diagnosis, Evidence, Origin,
        conclude::{self, mask},
        confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::{Finding, Findings},
        },
        logs::error_text::has_word,
    },
};

/// The checks of an inspection, and their bearing on causes.
#[derive(Clone, Debug, Default)]
pub(crate) struct InsideResults {
    checks: Vec<Check>,
    bearings: Vec<Bearing>,
    proposals: Vec<Proposal>,
}

/// A result that speaks for or against the causes that it is about.
#[derive(Clone, Debug)]
pub(super) struct Bearing {
    pub evidence: Evidence,
    pub stance: Stance,
    /// Ids of runbooks or causes.
    pub causes: &'static [&'static str],
    pub about: About,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stance {
    Refutes,
    Supports,
    Confirms,
}

/// Limits a result to the causes that concern the same thing.
#[derive(Clone, Debug)]
pub(super) enum About {
    /// Those that are to be fixed at this object.
    Object(ObjectRef),
    /// Those whose title or evidence has this host or path.
    Name(String),
}

/// A cause that the checks found.
#[derive(Clone, Debug)]
struct Proposal {
    cause: Cause,
    /// It is left out if this bears on a cause of the diagnosis, which then goes deeper.
    unless: Option<Bearing>,
}

impl Bearing {
    fn concerns(&self, cause: &Cause) -> bool {
        let is_listed = |id: &str| self.causes.contains(&id);
        (is_listed(&cause.id) || is_listed(&cause.runbook))
            && match &self.about {
                About::Object(object) => cause.object == *object,
                About::Name(name) => {
                    let quotes = cause.evidence.iter().map(|evidence| &evidence.quote);
                    let mut texts = quotes.chain([&cause.title]);
                    texts.any(|text| has_word(text, name))
                }
            }
    }

    fn apply(&self, cause: &mut Cause) {
        let evidence = Evidence {
            supports: self.stance != Stance::Refutes,
            ..self.evidence.clone()
        };
        cause.evidence.insert(0, evidence);
        cause.confidence = match self.stance {
            Stance::Refutes => cause.confidence.min(confidence::GUESS),
            Stance::Supports => cause.confidence,
            Stance::Confirms => cause.confidence.max(confidence::CERTAIN),
        };
    }
}

impl InsideResults {
    /// Returns the findings of an inspection that could not be run.
    pub(crate) fn not_run(reason: &str) -> Self {
        let title = "inside: the container is inspected";
        Self {
            checks: vec![Check::new(title, CheckResult::Unknown, reason)],
            ..Self::default()
        }
    }

    /// Counts the checks with a result.
    pub(crate) fn count(&self, result: CheckResult) -> usize {
        let checks = self.checks.iter();
        checks.filter(|check| check.result == result).count()
    }

    /// Adds the checks and the evidence to a diagnosis, and ranks its causes again.
    pub(crate) fn apply(&self, diagnosis: &mut Diagnosis) {
        diagnosis.checks.splice(0..0, self.checks.iter().cloned());
        let causes = &mut diagnosis.causes;
        let is_explained = |bearing: &Bearing| causes.iter().any(|cause| bearing.concerns(cause));
        let mut found: Vec<Cause> = self
            .proposals
            .iter()
            .filter(|proposal| !proposal.unless.as_ref().is_some_and(is_explained))
            .map(|proposal| proposal.cause.clone())
            // A program that works may log an error that it does not mind.
            .filter(|cause| {
                diagnosis.fault || cause.evidence.iter().all(|evidence| evidence.log.is_none())
            })
            .collect();
        for bearing in &self.bearings {
            let concerned = causes.iter_mut().filter(|cause| bearing.concerns(cause));
            concerned.for_each(|cause| bearing.apply(cause));
        }
        if !found.is_empty() && !diagnosis.fault {
            // Without a fault they are notes, which must not become causes.
            causes.clear();
            (diagnosis.fault, diagnosis.on_its_way) = (true, false);
        }
        for new in &mut found {
            let is_same = |old: &Cause| old.id == new.id && old.object == new.object;
            if let Some(at) = causes.iter().position(is_same) {
                absorb(new, causes.remove(at));
            }
        }
        causes.splice(0..0, found);
        causes.compact_sort_by(|a, b| b.confidence.total_cmp(&a.confidence));
        mask::mask(diagnosis);
    }
}

/// Keeps what was known about a cause that the checks have found again.
fn absorb(new: &mut Cause, old: Cause) {
    if old.runbook == new.runbook {
        new.confidence = new.confidence.max(confidence::CERTAIN);
    }
    new.evidence.extend(old.evidence);
    new.evidence = conclude::distinct(std::mem::take(&mut new.evidence));
    new.seen = old.seen;
}

/// [`InsideResults`] while they are being collected.
pub(super) struct Assessment<'a> {
    cx: Context<'a>,
    pub inspection: &'a Inspection,
    findings: InsideResults,
}

impl<'a> Assessment<'a> {
    pub(super) fn new(cx: Context<'a>, inspection: &'a Inspection) -> Self {
        Self {
            cx,
            inspection,
            findings: InsideResults::default(),
        }
    }

    /// Returns the workload of the inspected pod.
    pub(super) fn workload(&self) -> ObjectRef {
        let pod = self.inspection.pod.reference();
        self.cx.inventory().workload_of(&pod)
    }

    pub(super) fn check(&mut self, title: &str, result: CheckResult, detail: impl Into<String>) {
        let check = Check::new(format!("inside: {title}"), result, detail);
        self.findings.checks.push(check);
    }

    /// Returns a result as evidence.
    pub(super) fn evidence(&self, quote: impl Into<String>) -> Evidence {
        let pod = &self.inspection.pod;
        let container = &self.inspection.container;
        Evidence {
            from: Origin::Probe,
            reference: format!("inside {} {container}", pod.meta.key),
            quote: quote.into(),
            supports: true,
            context: None,
            telling: None,
            object: pod.reference(),
            log: None,
        }
    }

    pub(super) fn add(&mut self, bearing: Bearing) {
        self.findings.bearings.push(bearing);
    }

    /// Proposes the cause of a runbook.
    pub(super) fn propose(&mut self, found: Found<'_>) {
        let workload = self.workload().short();
        let mut facts = vec![
            ("container", &*self.inspection.container),
            ("inspected", &*workload),
        ];
        facts.extend_from_slice(found.facts);
        let cx = &mut self.cx;
        let object = &found.object;
        let values = Comparison::between(found.measured, found.needed);
        cx.findings = Findings::default();
        cx.report(
            Finding::new(found.runbook, object, found.level)
                .facts(&facts)
                .confirmed_by(values),
        );
        for mut finding in conclude::settle(cx, true) {
            let cause = conclude::cause(cx, object, &mut finding);
            let proposals = &mut self.findings.proposals;
            let mut known = proposals.iter().map(|proposal| &proposal.cause);
            if !known.any(|known| known.id == cause.id && known.object == cause.object) {
                let unless = found.unless.clone();
                proposals.push(Proposal { cause, unless });
            }
        }
    }

    pub(super) fn finish(self) -> InsideResults {
        self.findings
    }
}

/// A cause to propose.
pub(super) struct Found<'f> {
    pub runbook: &'static str,
    pub object: ObjectRef,
    /// Its confidence.
    pub level: f64,
    /// What the checks found.
    pub measured: Evidence,
    /// The error or the field that it is compared with.
    pub needed: Evidence,
    /// Values for the runbook's placeholders.
    pub facts: &'f [(&'f str, &'f str)],
    /// A result that, if it bears on a known cause, makes this one redundant.
    pub unless: Option<Bearing>,
}
