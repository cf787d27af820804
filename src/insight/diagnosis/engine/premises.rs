//! Checks the conditions of a runbook against the objects: for a match, a rule's finding or a step.

use crate::insight::diagnosis::{
    Facts, Hit,
    engine::{context::Context, facts::FactSource, findings::Finding, signal::Signal},
    runbook::{
        confirm::{Agreement, Confirmation},
        premise::{Premise, Unrefuted},
    },
};

impl Context<'_> {
    /// Checks whether the objects confirm a match. If they single out one volume, adds its names to
    /// the facts.
    pub(super) fn agreement(
        &self,
        signal: &Signal,
        hit: &Hit<'_>,
        wanted: &Confirmation,
    ) -> Agreement {
        let source = FactSource::of_signal(self, signal);
        let placeholder = |name: &str| {
            let own = hit.facts.get(name).or_else(|| signal.facts.get(name));
            own.cloned()
                .or_else(|| self.names(&signal.object).remove(name))
        };
        let mut unrefuted = Vec::new();
        for volume in source.volumes() {
            let value = |name: &str| source.value_or(&volume, name, &placeholder);
            if let Some(premise) = wanted.premise.check(&value) {
                let agreement = wanted.check(premise, &|fact| source.value(&volume, fact));
                unrefuted.extend(agreement.map(|agreement| (agreement, volume)));
            }
        }
        let is_only = unrefuted.len() == 1;
        let named = unrefuted.into_iter().map(|(agreement, volume)| {
            let of_volume = |facts: Facts| volume.into_iter().chain(facts).collect();
            match agreement {
                Agreement::Confirmed(facts) => Agreement::Confirmed(of_volume(facts)),
                Agreement::Open(facts) if is_only => Agreement::Open(of_volume(facts)),
                other => other,
            }
        });
        named.max().unwrap_or(Agreement::Contradicted)
    }

    /// Adds the finding of a rule, unless the premise of its runbook is false.
    pub(crate) fn add(&mut self, mut finding: Finding) {
        if let Some(runbook) = self.input.runbooks.get(&finding.runbook) {
            let Some(premise) = self.check_premise(&runbook.why.premise, &finding) else {
                return;
            };
            finding.facts.extend(premise.captured);
        }
        self.findings.add(finding);
    }

    /// Checks a premise for a finding. Returns `None` if it is false.
    pub(crate) fn check_premise(&self, premise: &Premise, finding: &Finding) -> Option<Unrefuted> {
        if premise.is_empty() {
            return premise.check(&|_| None);
        }
        let source = FactSource::of_finding(self, finding);
        let placeholder = |name: &str| finding.facts.get(name).cloned();
        let volumes = source.volumes().into_iter();
        volumes
            .filter_map(|volume| {
                premise.check(&|name| source.value_or(&volume, name, &placeholder))
            })
            .max_by_key(|result| result.is_known)
    }
}
