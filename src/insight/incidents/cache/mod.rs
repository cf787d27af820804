//! Caches diagnoses from one scan to the next for as long as their inputs are unchanged.

mod catch_up;
#[cfg(test)]
mod tests;

use std::{collections::BTreeMap, sync::Arc};

use rustc_hash::{FxHashMap, FxHashSet};

use super::{
    Scan, candidates,
    pacing::{Slice, Turn},
    replicas,
};
use crate::{
    domain::{Kind, LogBook, ObjectRef, Text, Time},
    insight::{
        Level,
        alerts::AlertIncidents,
        capacity::{LossOutcome, scan_losses},
        diagnosis::{
            Conclusion, Description, DiagnosisInput, Inputs, Keep, Memo, Recording, Stamp,
            compacted, diagnose_sharing, recompute_delay,
        },
        symptoms::Symptom,
    },
    par_map::par_map,
};

/// State shared by consecutive scans of one inventory.
#[derive(Default)]
pub(crate) struct Cache {
    is_parallel: bool,
    pub(super) description: Description,
    /// Whether replicas that fail in the same way get one diagnosis.
    pub(super) shares_replicas: bool,
    /// The time for the diagnoses of this scan, if it is limited.
    pub(super) slice: Option<Slice>,
    /// The level of each symptom in the last scan.
    levels: FxHashMap<ObjectRef, Level>,
    memo: Arc<Memo>,
    subjects: FxHashMap<ObjectRef, CachedDiagnosis>,
    sweeps: FxHashMap<Text, Sweep>,
    losses: Option<CachedLosses>,
    pub(super) alerts: AlertIncidents,
    /// Number of diagnoses computed across all scans.
    pub(super) computed: usize,
}

#[derive(Debug)]
struct CachedDiagnosis {
    /// `None` if the object is unknown, or if `keep` does not accept its diagnosis.
    diagnosis: Option<Arc<Conclusion>>,
    /// The full form of a brief diagnosis, once it has been shown.
    full: Option<Arc<Conclusion>>,
    keep: Keep,
    stamp: Stamp,
    /// Whether the current scan has used this entry.
    used: bool,
}

impl CachedDiagnosis {
    /// Whether it holds all that is asked for.
    fn answers(&self, keep: Keep, description: Description) -> bool {
        match &self.diagnosis {
            Some(found) => !found.is_brief || description == Description::Brief,
            None => self.keep == Keep::All || keep == Keep::Notable,
        }
    }

    fn is_fault(&self) -> bool {
        self.diagnosis.as_ref().is_some_and(|found| found.fault)
    }

    fn is_current(&self, input: &DiagnosisInput<'_>, memo: &Memo) -> bool {
        self.used || self.stamp.is_current(input, memo, self.is_fault())
    }
}

/// The cached result of checking one namespace.
#[derive(Debug)]
struct Sweep {
    /// Objects that are cached individually, because they have findings or depend on the whole
    /// cluster.
    notable: Vec<ObjectRef>,
    /// The inputs of all other objects.
    stamp: Stamp,
}

/// A sweep with the diagnoses that it adds to the cache.
struct NewSweep {
    sweep: Sweep,
    diagnoses: Vec<(ObjectRef, CachedDiagnosis)>,
    computed: usize,
}

#[derive(Debug)]
struct CachedLosses {
    losses: BTreeMap<Text, LossOutcome>,
    /// The inventory's change counter for what scheduling may read.
    changes: u64,
    /// The inventory's change counter for cluster-scoped objects.
    shared_changes: u64,
    at: Time,
}

impl Cache {
    /// Creates a cache whose scans use all cores. The console's scans leave them to the UI.
    pub(crate) fn parallel() -> Self {
        Self {
            is_parallel: true,
            ..Self::default()
        }
    }

    /// Creates a parallel cache for a list of incidents, whose diagnoses are not shown.
    pub(crate) fn brief(memo: Arc<Memo>) -> Self {
        Self {
            description: Description::Brief,
            shares_replicas: true,
            memo,
            ..Self::parallel()
        }
    }

    /// Creates a cache for the console, whose scans follow each other within seconds.
    pub(crate) fn continuous() -> Self {
        Self {
            shares_replicas: true,
            ..Self::default()
        }
    }

    /// Starts a scan: drops the diagnoses that disagree with a symptom that has come or gone.
    pub(super) fn follow_symptoms(&mut self, symptoms: &[Symptom]) {
        let levels = symptoms
            .iter()
            .map(|symptom| (symptom.object.clone(), symptom.level));
        let before = std::mem::replace(&mut self.levels, levels.collect());
        self.subjects.retain(|subject, cached| {
            let level = self.levels.get(subject);
            level == before.get(subject) || cached.is_fault() == level.is_some()
        });
    }

    fn has_time(&self, turn: Turn) -> bool {
        self.slice.as_ref().is_none_or(|slice| slice.allows(turn))
    }

    /// Whether an object has been diagnosed, however long ago.
    pub(super) fn knows(&self, subject: &ObjectRef) -> bool {
        self.cached(subject, Keep::All).is_some()
    }

    fn map<Job: Send, Done: Send>(
        &self,
        jobs: Vec<Job>,
        work: impl Fn(Job) -> Done + Sync,
    ) -> Vec<Done> {
        if self.is_parallel {
            par_map(&mut (), jobs, |(), job| work(job))
        } else {
            jobs.into_iter().map(work).collect()
        }
    }

    fn cached(&self, subject: &ObjectRef, keep: Keep) -> Option<&CachedDiagnosis> {
        let cached = self.subjects.get(subject);
        cached.filter(|cached| cached.answers(keep, self.description))
    }

    fn has_current(&self, input: &DiagnosisInput<'_>, subject: &ObjectRef, keep: Keep) -> bool {
        self.cached(subject, keep)
            .is_some_and(|cached| cached.is_current(input, &self.memo))
    }

    fn diagnose(
        &self,
        input: &DiagnosisInput<'_>,
        subject: &ObjectRef,
        keep: Keep,
    ) -> (Option<Conclusion>, Inputs) {
        self.memo.graph.trim();
        diagnose_sharing(input, subject, &self.memo, keep, self.description)
    }

    /// Returns the cache entry for a new diagnosis.
    fn entry(
        &self,
        input: &DiagnosisInput<'_>,
        subject: &ObjectRef,
        keep: Keep,
        (diagnosis, inputs): (Option<Conclusion>, Inputs),
    ) -> CachedDiagnosis {
        let previous = self.subjects.get(subject);
        let previous = previous.and_then(|cached| cached.diagnosis.as_ref());
        let diagnosis = diagnosis.as_ref().map(|new| match previous {
            // The console still shows the previous one, so a copy would double the memory.
            Some(previous) if **previous == *new => previous.clone(),
            // A clone has no spare capacity.
            _ => Arc::new(new.clone()),
        });
        CachedDiagnosis {
            diagnosis,
            full: None,
            keep,
            stamp: inputs.stamp(input, &self.memo, &subject.key.namespace),
            used: true,
        }
    }

    /// Returns the diagnosis of each object, or `None` if the object is unknown, `keep` does not
    /// accept it, or no time is left for it.
    pub(super) fn diagnoses(
        &mut self,
        input: &DiagnosisInput<'_>,
        subjects: &[&ObjectRef],
        keep: Keep,
    ) -> Vec<Option<Arc<Conclusion>>> {
        // With a slice, the outdated ones have had their turn.
        let is_due = |subject: &&ObjectRef| match self.slice {
            Some(_) => self.cached(subject, keep).is_none(),
            None => !self.has_current(input, subject, keep),
        };
        let recording = Recording::new(input);
        let computed = self.map(
            subjects.iter().copied().filter(is_due).collect(),
            |subject| {
                self.has_time(Turn::New)
                    .then(|| self.renewed(input, &recording, subject, keep))
            },
        );
        self.store(computed.into_iter().flatten());
        let take = |subject: &&ObjectRef| {
            let cached = self.subjects.get_mut(*subject)?;
            cached.used = true;
            cached.diagnosis.clone().filter(|found| keep.accepts(found))
        };
        subjects.iter().map(take).collect()
    }

    fn renewed(
        &self,
        input: &DiagnosisInput<'_>,
        recording: &Recording<'_>,
        subject: &ObjectRef,
        keep: Keep,
    ) -> (ObjectRef, CachedDiagnosis) {
        let found = recording.run(|input| self.diagnose(input, subject, keep));
        (subject.clone(), self.entry(input, subject, keep, found))
    }

    fn store(&mut self, entries: impl IntoIterator<Item = (ObjectRef, CachedDiagnosis)>) {
        for (subject, entry) in entries {
            self.computed += 1;
            self.subjects.insert(subject, entry);
        }
    }

    /// Replaces the brief diagnoses of objects that are shown with full ones.
    pub(crate) fn describe(
        &mut self,
        input: &DiagnosisInput<'_>,
        scan: &mut Scan,
        shown: &[ObjectRef],
    ) {
        for object in shown {
            let Some(found) = scan
                .diagnoses
                .get_mut(object)
                .filter(|found| found.is_brief)
            else {
                continue;
            };
            let subject = found.subject.clone();
            let full = self
                .subjects
                .get(&subject)
                .and_then(|cached| cached.full.clone());
            let full = full.or_else(|| self.compute(input, &subject).map(Arc::new));
            if let Some(cached) = self.subjects.get_mut(&subject) {
                cached.full.clone_from(&full);
            }
            if let Some(full) = full {
                *found = full;
            }
        }
        self.memo.next_scan(input.logs);
    }

    /// Returns the full diagnosis of an object between two scans.
    pub(crate) fn full(
        &mut self,
        input: &DiagnosisInput<'_>,
        subject: &ObjectRef,
    ) -> Option<Conclusion> {
        let found = self.compute(input, subject);
        self.memo.next_scan(input.logs);
        found
    }

    /// Computes a full diagnosis, bypassing the cache.
    pub(super) fn compute(
        &mut self,
        input: &DiagnosisInput<'_>,
        subject: &ObjectRef,
    ) -> Option<Conclusion> {
        self.computed += 1;
        // Recorded, so that it shares the indexes of the other diagnoses.
        let diagnose = |input: &DiagnosisInput<'_>| {
            diagnose_sharing(input, subject, &self.memo, Keep::All, Description::Full)
        };
        let (conclusion, _) = Recording::new(input).run(diagnose);
        conclusion
    }

    /// Checks every object in the namespaces that changed. Returns the objects that need their own
    /// diagnosis, except for those that are `known` to have a symptom.
    pub(super) fn sweep(
        &mut self,
        input: &DiagnosisInput<'_>,
        known: &FxHashSet<&ObjectRef>,
    ) -> Vec<ObjectRef> {
        let namespaces = candidates::namespaces(input.inventory);
        if self.sweeps.len() > namespaces.len() {
            self.sweeps.retain(|name, _| namespaces.contains(name));
        }
        let is_due = |namespace: &&Text| self.slice.is_none() && !self.is_swept(input, namespace);
        let swept = self.map(namespaces.iter().filter(is_due).collect(), |namespace| {
            (namespace, self.sweep_namespace(input, namespace, known))
        });
        for (namespace, swept) in swept {
            self.store_sweep(namespace, swept);
        }
        let sweeps = namespaces.iter().filter_map(|name| self.sweeps.get(name));
        let notable = sweeps.flat_map(|sweep| &sweep.notable);
        notable
            .filter(|object| !known.contains(object))
            .cloned()
            .collect()
    }

    fn is_swept(&self, input: &DiagnosisInput<'_>, namespace: &Text) -> bool {
        let sweep = self.sweeps.get(namespace);
        sweep.is_some_and(|sweep| sweep.stamp.is_current(input, &self.memo, false))
    }

    fn store_sweep(&mut self, namespace: &Text, swept: NewSweep) {
        self.computed += swept.computed;
        self.subjects.extend(swept.diagnoses);
        self.sweeps.insert(namespace.clone(), swept.sweep);
    }

    fn sweep_namespace(
        &self,
        input: &DiagnosisInput<'_>,
        namespace: &Text,
        known: &FxHashSet<&ObjectRef>,
    ) -> NewSweep {
        let mut notable = Vec::new();
        let mut other_inputs = Inputs::default();
        let mut diagnoses = Vec::new();
        let mut computed = 0;
        let recording = Recording::new(input);
        for subject in candidates::subjects(input.inventory, namespace) {
            let (is_left, inputs) = recording.run(|input| {
                (
                    replicas::is_left_to_workload(input, &subject, &self.memo),
                    Inputs::default(),
                )
            });
            if is_left {
                other_inputs.add(&inputs);
                continue;
            }
            if known.contains(&subject) || self.has_current(input, &subject, Keep::Notable) {
                notable.push(subject);
                continue;
            }
            computed += 1;
            let (diagnosis, inputs) =
                recording.run(|input| self.diagnose(input, &subject, Keep::Notable));
            if inputs.is_cluster_wide() || diagnosis.is_some() {
                let cached = self.entry(input, &subject, Keep::Notable, (diagnosis, inputs));
                diagnoses.push((subject.clone(), cached));
                notable.push(subject);
            } else {
                other_inputs.add(&inputs);
            }
        }
        let stamp = other_inputs.stamp(input, &self.memo, namespace);
        NewSweep {
            sweep: Sweep { notable, stamp },
            diagnoses,
            computed,
        }
    }

    /// Digests all logs at once. Otherwise the first diagnosis that searches them would, while the
    /// other threads wait.
    pub(crate) fn digest_logs(&self, input: &DiagnosisInput<'_>) {
        let keys = input.logs.iter().map(|(key, _)| key);
        self.map(keys.collect(), |key| self.memo.digest(input, key));
    }

    /// Returns the simulated effect of losing each node. It is costly, because it reschedules every
    /// pod.
    pub(super) fn losses(&mut self, input: &DiagnosisInput<'_>) -> BTreeMap<Text, LossOutcome> {
        let may_matter = |kind| !matches!(kind, Some(Kind::Event | Kind::App));
        let changes = input.inventory.changes_of(may_matter);
        let shared_changes = input.inventory.shared_changes();
        let is_valid = |cached: &CachedLosses| {
            let age = input.now.duration_since(cached.at).as_secs();
            let is_recent = (0..recompute_delay(input.inventory)).contains(&age);
            cached.shared_changes == shared_changes && (is_recent || cached.changes == changes)
        };
        let cached = self.losses.take().filter(is_valid);
        let cached = cached.unwrap_or_else(|| CachedLosses {
            losses: scan_losses(input.inventory),
            changes,
            shared_changes,
            at: input.now,
        });
        self.losses.insert(cached).losses.clone()
    }

    /// Digests the new logs. Returns all logs with only the lines that are still needed.
    pub(crate) fn compact_logs(&self, input: &DiagnosisInput<'_>) -> LogBook {
        let parts = self.map(input.logs.uncompacted().collect(), |(key, text)| {
            (key, compacted(input, &self.memo, key, text))
        });
        let mut logs = input.logs.clone();
        for (key, (part, meaning)) in parts {
            logs.compact(key, part, meaning);
        }
        logs
    }

    /// Ends a scan and evicts the entries that it did not use.
    pub(super) fn finish(&mut self, input: &DiagnosisInput<'_>) {
        self.subjects
            .retain(|_, cached| std::mem::take(&mut cached.used));
        self.memo.next_scan(input.logs);
    }
}
