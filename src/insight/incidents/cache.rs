//! Caches diagnoses from one scan to the next for as long as their inputs are unchanged.

use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::candidates;
use crate::{
    domain::{LogBook, ObjectRef, Text, Time},
    insight::{
        alerts::AlertIncidents,
        capacity::{Loss, scan_losses},
        diagnosis::{Diagnosis, DiagnosisInput, Inputs, Memo, Stamp, diagnose_sharing},
    },
};

/// Seconds to cache the node loss simulations while only pods change. They are costly because they
/// reschedule every pod.
const LOSSES_TTL_SECS: i64 = 60;
/// Bytes of a digested log that are kept as text.
const RETAINED_LOG_BYTES: usize = 2048;

/// State shared by consecutive scans of one inventory.
#[derive(Debug, Default)]
pub(crate) struct Cache {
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
    diagnosis: Option<Arc<Diagnosis>>,
    stamp: Stamp,
    /// Whether the current scan has used this entry.
    used: bool,
}

impl CachedDiagnosis {
    fn is_current(&self, case: &DiagnosisInput<'_>) -> bool {
        self.stamp.is_current(
            case,
            self.diagnosis
                .as_ref()
                .is_some_and(|diagnosis| diagnosis.fault),
        )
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

#[derive(Debug)]
struct CachedLosses {
    losses: Vec<Loss>,
    /// The inventory's change counters: for all facts, and for cluster-scoped ones.
    versions: (u64, u64),
    at: Time,
}

/// Whether a diagnosis has anything to report.
pub(super) fn is_notable(diagnosis: &Diagnosis) -> bool {
    diagnosis.fault
        || diagnosis.on_its_way
        || !diagnosis.causes.is_empty()
        || !diagnosis.wanted.is_empty()
}

impl Cache {
    /// Returns the diagnosis of an object, or `None` if the object is unknown.
    pub(super) fn diagnosis(
        &mut self,
        case: &DiagnosisInput<'_>,
        subject: &ObjectRef,
    ) -> Option<Arc<Diagnosis>> {
        if let Some(cached) = self
            .subjects
            .get_mut(subject)
            .filter(|cached| cached.used || cached.is_current(case))
        {
            cached.used = true;
            return cached.diagnosis.clone();
        }
        let (diagnosis, inputs) = self.compute(case, subject);
        self.store(case, subject, diagnosis, inputs)
    }

    /// Computes a diagnosis, bypassing the cache.
    pub(super) fn compute(
        &mut self,
        case: &DiagnosisInput<'_>,
        subject: &ObjectRef,
    ) -> (Option<Diagnosis>, Inputs) {
        self.computed += 1;
        diagnose_sharing(case, subject, &self.memo)
    }

    fn store(
        &mut self,
        case: &DiagnosisInput<'_>,
        subject: &ObjectRef,
        diagnosis: Option<Diagnosis>,
        inputs: Inputs,
    ) -> Option<Arc<Diagnosis>> {
        let diagnosis = diagnosis.map(Arc::new);
        let cached = CachedDiagnosis {
            diagnosis: diagnosis.clone(),
            stamp: inputs.stamp(case),
            used: true,
        };
        self.subjects.insert(subject.clone(), cached);
        diagnosis
    }

    /// Checks every object in the namespaces that changed. Returns the objects that need their own
    /// diagnosis.
    pub(super) fn sweep(&mut self, case: &DiagnosisInput<'_>) -> Vec<ObjectRef> {
        let mut notable = Vec::new();
        for namespace in candidates::namespaces(case.inventory) {
            let cached = self
                .sweeps
                .remove(&namespace)
                .filter(|sweep| sweep.stamp.is_current(case, false));
            let sweep = cached.unwrap_or_else(|| self.sweep_namespace(case, &namespace));
            notable.extend(sweep.notable.iter().cloned());
            self.sweeps.insert(namespace, sweep);
        }
        notable
    }

    fn sweep_namespace(&mut self, case: &DiagnosisInput<'_>, namespace: &str) -> Sweep {
        let (mut notable, mut other_inputs) = (Vec::new(), Inputs::default());
        other_inputs.add_namespace(namespace);
        for subject in candidates::subjects(case.inventory, namespace) {
            if self
                .subjects
                .get(&subject)
                .is_some_and(|cached| cached.used || cached.is_current(case))
            {
                notable.push(subject);
                continue;
            }
            let (diagnosis, inputs) = self.compute(case, &subject);
            if inputs.is_cluster_wide() || diagnosis.as_ref().is_some_and(is_notable) {
                self.store(case, &subject, diagnosis, inputs);
                notable.push(subject);
            } else {
                other_inputs.add(&inputs);
            }
        }
        Sweep {
            notable,
            stamp: other_inputs.stamp(case),
        }
    }

    /// Returns the simulated effect of losing each node.
    pub(super) fn losses(&mut self, case: &DiagnosisInput<'_>) -> Vec<Loss> {
        let versions = (case.inventory.facts(), case.inventory.shared_changes());
        let is_valid = |cached: &CachedLosses| {
            let recent =
                (0..LOSSES_TTL_SECS).contains(&case.now.duration_since(cached.at).as_secs());
            let is_large = case.inventory.pods.len() > 1000;
            cached.versions == versions || is_large && recent && cached.versions.1 == versions.1
        };
        let cached = self.losses.take().filter(is_valid);
        let cached = cached.unwrap_or_else(|| CachedLosses {
            losses: scan_losses(case.inventory),
            versions,
            at: case.now,
        });
        self.losses.insert(cached).losses.clone()
    }

    /// Digests the logs of containers that are not ready, and keeps only their last lines as text. Rules search
    /// the whole text only of the logs of running controllers.
    pub(crate) fn compact_logs(&self, case: &DiagnosisInput<'_>) -> LogBook {
        let mut logs = case.logs.clone();
        for (key, _) in case.logs.iter() {
            let pod = case.inventory.pods.find(&key.namespace, &key.pod);
            if key.previous
                || pod
                    .and_then(|pod| pod.status_of(&key.container))
                    .is_some_and(|status| !status.ready)
            {
                self.memo.digest(case, key);
                logs.shorten(key, RETAINED_LOG_BYTES);
            }
        }
        logs
    }

    /// Ends a scan and evicts the entries that it did not use.
    pub(super) fn finish(&mut self, case: &DiagnosisInput<'_>) {
        self.subjects
            .retain(|_, cached| std::mem::take(&mut cached.used));
        self.memo.next_scan(case.logs);
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::{
        domain::{Kind, Object, Profile},
        insight::{
            diagnosis::{Runbooks, bundled_runbooks},
            incidents::survey,
        },
        inventory::{Change, Update},
        sources::dump::{self, Dump},
    };

    fn lab() -> (Dump, Runbooks, Profile) {
        let read =
            dump::read(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/dump")).unwrap();
        (
            read,
            Runbooks::new(bundled_runbooks().unwrap()),
            Profile::default(),
        )
    }

    fn case<'a>((dump, runbooks, profile): &'a (Dump, Runbooks, Profile)) -> DiagnosisInput<'a> {
        DiagnosisInput {
            inventory: &dump.inventory,
            logs: &dump.logs,
            runbooks,
            profile,
            now: dump.now,
        }
    }

    #[test]
    fn nothing_is_diagnosed_again_until_its_inputs_change() {
        let (mut lab, mut cache) = (lab(), Cache::default());
        cache.scan(&case(&lab), &[]);
        let all = cache.computed;
        cache.scan(&case(&lab), &[]);
        assert_eq!(cache.computed, all);
        let pod = lab.0.inventory.pods.iter().next().unwrap().clone();
        lab.0
            .inventory
            .apply(Update::Changes(vec![Change::Put(Object::Pod(pod))]));
        cache.scan(&case(&lab), &[]);
        assert!(
            (all + 1..all * 3 / 2).contains(&cache.computed),
            "{} after {all}",
            cache.computed
        );
    }

    #[test]
    fn cached_scan_equals_a_fresh_one_after_random_deletions() {
        let (mut lab, mut cache) = (lab(), Cache::default());
        let mut random = fastrand::Rng::with_seed(19);
        let kinds = [
            Kind::Pod,
            Kind::Pod,
            Kind::Service,
            Kind::Deployment,
            Kind::Claim,
            Kind::Event,
            Kind::StorageClass,
        ];
        for _ in 0..40 {
            let kind = random.choice(kinds).unwrap();
            let key = random.choice(lab.0.inventory.keys_of(kind));
            let deletion = key.map(|key| Change::Gone(kind, key));
            lab.0
                .inventory
                .apply(Update::Changes(deletion.into_iter().collect()));
            assert_eq!(
                cache.scan(&case(&lab), &[]).incidents,
                survey(&case(&lab)).incidents
            );
        }
    }
}
