//! Renews outdated results in turns, in a scan that has no time for all of them.

use std::collections::BTreeSet;

use super::Cache;
use crate::{
    domain::{ObjectRef, Text, Time},
    insight::{
        diagnosis::{DiagnosisInput, Recording},
        incidents::{candidates, pacing::Turn},
        symptoms::Symptom,
    },
};

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Outdated {
    Object(ObjectRef),
    Namespace(Text),
}

impl Cache {
    /// Renews the diagnoses whose logs have arrived, and then the oldest results.
    pub(in crate::insight::incidents) fn catch_up(
        &mut self,
        input: &DiagnosisInput<'_>,
        symptoms: &[Symptom],
    ) {
        let known = symptoms.iter().map(|symptom| &symptom.object).collect();
        let recording = Recording::new(input);
        for (turn, _, outdated) in self.outdated(input) {
            if !self.has_time(turn) {
                return;
            }
            match outdated {
                Outdated::Namespace(name) => {
                    self.store_sweep(&name, self.sweep_namespace(input, &name, &known))
                }
                Outdated::Object(subject) => {
                    // The turn of its namespace may have renewed it.
                    let cached = self.subjects.get(&subject).filter(|cached| !cached.used);
                    self.store(
                        cached.map(|cached| self.renewed(input, &recording, &subject, cached.keep)),
                    );
                }
            }
        }
    }

    /// Returns the outdated results, each after its turn and the time when it was computed.
    fn outdated(&self, input: &DiagnosisInput<'_>) -> BTreeSet<(Turn, Option<Time>, Outdated)> {
        let mut all = BTreeSet::new();
        for (subject, cached) in &self.subjects {
            if cached.is_current(input, &self.memo) {
                continue;
            }
            let awaits_logs = cached
                .diagnosis
                .iter()
                .any(|found| !found.wanted.is_empty());
            let turn = if awaits_logs && cached.stamp.has_new_logs(input) {
                Turn::Logs
            } else {
                Turn::Old
            };
            all.insert((
                turn,
                Some(cached.stamp.time()),
                Outdated::Object(subject.clone()),
            ));
        }
        for name in candidates::namespaces(input.inventory) {
            if !self.is_swept(input, &name) {
                let time = self.sweeps.get(&name).map(|sweep| sweep.stamp.time());
                all.insert((Turn::Old, time, Outdated::Namespace(name)));
            }
        }
        all
    }
}
