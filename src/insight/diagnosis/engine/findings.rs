//! The findings of one diagnosis. A rule adds findings and remarks on earlier ones, but cannot edit
//! them: `conclude` weighs the remarks once all rules have run.

use crate::{
    domain::{CompactIter, ObjectRef, Text},
    insight::diagnosis::{
        Evidence, Facts, confidence,
        engine::{comparison::Comparison, correction::Correction},
    },
};

/// A possible cause while it is being examined.
#[derive(Clone, Debug)]
pub(crate) struct Finding {
    /// The runbook that provides its text.
    pub runbook: Text,
    /// The cause id.
    pub cause: Text,
    /// The object to fix.
    pub object: ObjectRef,
    /// From 0 to 1.
    pub confidence: f64,
    /// Number of steps between the subject and the object on which it was found.
    pub depth: usize,
    /// Whether it is a symptom, which ranks below deeper causes.
    pub symptom: bool,
    /// Whether the objects confirm it, beyond a pattern match.
    pub confirmed: bool,
    /// Whether it is informational rather than a fault.
    pub is_note: bool,
    /// The evidence for it.
    pub evidence: Vec<Evidence>,
    /// Values for the runbook's placeholders.
    pub facts: Facts,
    /// The corrections that would each remove the cause.
    pub corrections: Vec<Correction>,
    /// Its position in [`Findings`], and those of the findings that it stands for.
    pub ids: Vec<usize>,
    /// The positions of the findings that it follows from.
    pub explained_by: Vec<usize>,
}

impl Finding {
    /// Starts a finding, whose text comes from the runbook. It is at most likely until values confirm it.
    pub(crate) fn new(runbook: &str, object: &ObjectRef, confidence: f64) -> Self {
        let runbook = Text::from(runbook);
        Self {
            cause: runbook.clone(),
            runbook,
            object: object.clone(),
            confidence,
            depth: 0,
            symptom: false,
            confirmed: false,
            is_note: false,
            evidence: Vec::new(),
            facts: Facts::new(),
            corrections: Vec::new(),
            ids: Vec::new(),
            explained_by: Vec::new(),
        }
    }

    /// Starts a note: a state that the objects do not show to be a fault.
    pub(crate) fn note(runbook: &str, object: &ObjectRef) -> Self {
        Self {
            is_note: true,
            ..Self::new(runbook, object, confidence::GUESS)
        }
    }

    /// Turns the finding into a note, unless it is a fault.
    pub(crate) fn noted_unless(mut self, is_fault: bool) -> Self {
        if !is_fault {
            self.is_note = true;
            self.confidence = confidence::GUESS;
        }
        self
    }

    /// Adds evidence.
    pub(crate) fn evidence(mut self, evidence: impl IntoIterator<Item = Evidence>) -> Self {
        self.evidence.extend(evidence);
        self
    }

    /// Sets the value of a placeholder in the runbook.
    pub(crate) fn fact(mut self, name: &str, value: &str) -> Self {
        if name == "container" {
            self.facts.insert(NAMED_CONTAINER.into(), value.into());
        }
        self.facts.insert(name.into(), value.into());
        self
    }

    /// Sets the values of several placeholders.
    pub(crate) fn facts(self, facts: &[(&str, &str)]) -> Self {
        facts
            .iter()
            .fold(self, |finding, (name, value)| finding.fact(name, value))
    }

    /// Confirms the finding if there are compared values, and quotes them after the evidence so far.
    pub(crate) fn confirmed_by(mut self, values: Option<Comparison>) -> Self {
        self.confirmed |= values.is_some();
        self.quote(values.iter().flat_map(Comparison::evidence).cloned());
        self
    }

    /// Whether it is, or stands for, one of the findings at these positions.
    pub(crate) fn is_among(&self, ids: &[usize]) -> bool {
        self.ids.iter().any(|id| ids.contains(id))
    }

    /// Whether it quotes an object.
    pub(crate) fn quotes(&self, object: &ObjectRef) -> bool {
        self.evidence.iter().any(|item| item.object == *object)
    }

    /// Adds the evidence that it does not quote yet.
    pub(crate) fn quote(&mut self, evidence: impl IntoIterator<Item = Evidence>) {
        for item in evidence {
            if !self.evidence.iter().any(|own| own.quote == item.quote) {
                self.evidence.push(item);
            }
        }
    }
}

/// A statement about a finding.
#[derive(Clone, Debug)]
pub(crate) enum Remark {
    /// This evidence speaks for it too.
    Supported(Vec<Evidence>),
    /// A placeholder has this value.
    Fact(&'static str, String),
    /// The evidence allows no more than this confidence.
    AtMost(f64),
    /// It follows from the findings at these positions. It is at most likely, and ranks below them.
    Explained(Vec<usize>),
    /// It only says that something fails, so it ranks below any cause.
    Symptom,
    /// A later finding says it more exactly, or it does not count here.
    Superseded,
}

#[derive(Debug)]
struct Entry {
    finding: Finding,
    remarks: Vec<Remark>,
}

impl Entry {
    fn is_superseded(&self) -> bool {
        self.remarks
            .iter()
            .any(|remark| matches!(remark, Remark::Superseded))
    }

    fn is_symptom(&self) -> bool {
        let mut remarks = self.remarks.iter();
        self.finding.symptom || remarks.any(|remark| matches!(remark, Remark::Symptom))
    }

    fn confidence(&self) -> f64 {
        let limits = self.remarks.iter().filter_map(|remark| match remark {
            Remark::AtMost(limit) => Some(*limit),
            Remark::Explained(_) => Some(confidence::LIKELY),
            _ => None,
        });
        limits.fold(self.finding.confidence, f64::min)
    }

    /// Returns the finding with its remarks taken into account.
    fn weighed(&self) -> Finding {
        let mut finding = Finding {
            confidence: self.confidence(),
            symptom: self.is_symptom(),
            ..self.finding.clone()
        };
        for remark in &self.remarks {
            match remark {
                Remark::Supported(evidence) => finding.quote(evidence.iter().cloned()),
                Remark::Fact(name, value) => {
                    _ = finding.facts.insert((*name).into(), value.clone())
                }
                Remark::Explained(ids) => finding.explained_by.extend(ids),
                _ => {}
            }
        }
        finding
    }
}

/// A position in [`Findings`], which tells later findings from earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Mark(usize);

impl Mark {
    /// The position before all findings.
    pub(crate) const START: Self = Self(0);
}

/// All findings, in the order in which they were added.
#[derive(Debug, Default)]
pub(crate) struct Findings(Vec<Entry>);

impl Findings {
    pub(crate) fn add(&mut self, mut finding: Finding) {
        finding.ids.push(self.0.len());
        let remarks = Vec::new();
        self.0.push(Entry { finding, remarks });
    }

    /// Returns the position after the latest finding.
    pub(crate) const fn mark(&self) -> Mark {
        Mark(self.0.len())
    }

    fn entries(&self, since: Mark) -> impl Iterator<Item = &Entry> + Clone {
        self.0[since.0..]
            .iter()
            .filter(|entry| !entry.is_superseded())
    }

    /// Returns the findings that are not superseded, as their rules reported them.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Finding> + Clone {
        self.since(Mark::START)
    }

    /// Like [`Self::iter`], for those added after a mark.
    pub(crate) fn since(&self, mark: Mark) -> impl Iterator<Item = &Finding> + Clone {
        CompactIter(self.entries(mark).map(|entry| &entry.finding))
    }

    pub(crate) fn has_since(&self, mark: Mark) -> bool {
        self.since(mark).next().is_some()
    }

    pub(crate) fn is_empty(&self) -> bool {
        !self.has_since(Mark::START)
    }

    /// Returns the findings after a mark that are neither symptoms nor notes, and that still have
    /// this confidence.
    pub(crate) fn root_causes(&self, since: Mark, at_least: f64) -> impl Iterator<Item = &Finding> {
        let is_root = move |entry: &&Entry| {
            !entry.is_symptom() && !entry.finding.is_note && entry.confidence() >= at_least
        };
        self.entries(since)
            .filter(is_root)
            .map(|entry| &entry.finding)
    }

    /// Whether a cause is still at least possible.
    pub(crate) fn has_cause(&self, cause: &str) -> bool {
        self.entries(Mark::START)
            .any(|entry| entry.finding.cause == cause && entry.confidence() >= confidence::POSSIBLE)
    }

    /// Makes a remark on the findings after a mark that `is_about` accepts.
    pub(crate) fn remark(
        &mut self,
        since: Mark,
        is_about: impl Fn(&Finding) -> bool,
        remark: Remark,
    ) {
        for entry in &mut self.0[since.0..] {
            if is_about(&entry.finding) {
                entry.remarks.push(remark.clone());
            }
        }
    }

    /// Supersedes findings, and returns them as the basis of more exact ones.
    pub(crate) fn supersede(
        &mut self,
        since: Mark,
        is_about: impl Fn(&Finding) -> bool,
    ) -> Vec<Finding> {
        let chosen = self.entries(since).filter(|entry| is_about(&entry.finding));
        let superseded = chosen.map(Entry::weighed).collect();
        self.remark(since, is_about, Remark::Superseded);
        superseded
    }

    /// Returns the findings that are not superseded, with their remarks taken into account.
    pub(crate) fn weighed(&self) -> Vec<Finding> {
        self.entries(Mark::START).map(Entry::weighed).collect()
    }
}

/// The fact with the container that a rule has named. The placeholder `container` has a default, which is a guess.
pub(crate) const NAMED_CONTAINER: &str = "named_container";

/// The fact that says what is left of a Secret that is no longer written. The title ends with it.
pub(crate) const REMAINS: &str = "remains";

/// Returns the name of the fact which says that the pods do not serve a port of their Service.
pub(crate) fn unserved_port(port: i32) -> String {
    format!("unserved_{port}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::diagnosis::{engine::signal::field, with_objects};

    #[test]
    fn remarks_apply_to_earlier_findings_and_leave_them_as_reported() {
        with_objects(Vec::new(), |cx| {
            let pod = ObjectRef::new("Pod", "a", "b");
            cx.report(Finding::new("one", &pod, confidence::STRONG));
            let mark = cx.findings.mark();
            cx.report(Finding::new("two", &pod, confidence::STRONG));
            cx.support("one", &[field(&pod, "status", "x")]);
            cx.findings
                .remark(mark, |_| true, Remark::AtMost(confidence::WEAK));
            cx.report(Finding::new("three", &pod, confidence::STRONG));
            assert!(
                cx.findings
                    .iter()
                    .all(|found| found.confidence == confidence::STRONG)
            );
            assert!(!cx.has_cause("two") && cx.has_cause("three"));
            let weighed = cx
                .findings
                .supersede(Mark::START, |found| found.cause != "three");
            assert_eq!(weighed[0].evidence.len(), 1);
            assert_eq!(weighed[1].confidence, confidence::WEAK);
            assert_eq!(cx.findings.weighed().len(), 1);
        });
    }
}
