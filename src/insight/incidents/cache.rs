//! Caches diagnoses from one scan to the next for as long as their inputs are unchanged.

use std::{collections::BTreeSet, sync::Arc};

use rustc_hash::FxHashMap;

use super::{candidates, pacing::Pacer, replicas};
use crate::{
    domain::{LogBook, LogSize, ObjectRef, Text, Time},
    insight::{
        alerts::AlertIncidents,
        capacity::{Loss, scan_losses},
        diagnosis::{
            Conclusion, Description, DiagnosisInput, Inputs, Keep, Memo, Recording, Stamp,
            diagnose_sharing, recompute_delay,
        },
        symptoms::Symptom,
    },
    par_map::par_map,
};

/// Bytes of a digested log that are kept as text.
const RETAINED_LOG_BYTES: usize = 2048;

/// State shared by consecutive scans of one inventory.
#[derive(Debug, Default)]
pub(crate) struct Cache {
    is_parallel: bool,
    description: Description,
    /// Whether replicas that fail in the same way get one diagnosis.
    pub(super) shares_replicas: bool,
    pacer: Option<Pacer>,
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
    keep: Keep,
    stamp: Stamp,
    /// Whether the current scan has used this entry.
    used: bool,
}

impl CachedDiagnosis {
    /// Whether it holds all that `keep` asks for.
    fn answers(&self, keep: Keep) -> bool {
        self.diagnosis.is_some() || self.keep == Keep::All || keep == Keep::Notable
    }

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

/// A sweep with the diagnoses that it adds to the cache.
struct NewSweep {
    sweep: Sweep,
    diagnoses: Vec<(ObjectRef, CachedDiagnosis)>,
    computed: usize,
}

#[derive(Debug)]
struct CachedLosses {
    losses: Vec<Loss>,
    /// The inventory's change counters: for all facts, and for cluster-scoped ones.
    versions: (u64, u64),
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

    /// Creates a cache for scans that follow each other within seconds. In a large cluster, a
    /// change that brings no new symptom may wait for a later scan.
    pub(crate) fn paced() -> Self {
        Self {
            pacer: Some(Pacer::default()),
            shares_replicas: true,
            ..Self::default()
        }
    }

    /// Starts a scan: chooses the outdated namespaces that wait for a later one.
    pub(super) fn pace(
        &mut self,
        case: &DiagnosisInput<'_>,
        symptoms: &[Symptom],
        on_screen: &[ObjectRef],
    ) {
        if let Some(pacer) = &mut self.pacer {
            let sweeps = self.sweeps.iter();
            let outdated = sweeps.filter(|(_, sweep)| !sweep.stamp.is_current(case, false));
            let outdated = outdated.map(|(namespace, _)| namespace.clone()).collect();
            pacer.plan(case, outdated, symptoms, on_screen);
        }
    }

    fn defers(&self, namespace: &Text) -> bool {
        let pacer = self.pacer.as_ref();
        pacer.is_some_and(|pacer| pacer.defers(namespace))
    }

    /// Whether the last scan left changes for a later one.
    pub(super) fn is_behind(&self) -> bool {
        self.pacer.as_ref().is_some_and(Pacer::is_behind)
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

    fn has_current(&self, case: &DiagnosisInput<'_>, subject: &ObjectRef, keep: Keep) -> bool {
        let cached = self
            .subjects
            .get(subject)
            .filter(|cached| cached.answers(keep));
        cached.is_some_and(|cached| {
            cached.used || self.defers(&subject.key.namespace) || cached.is_current(case)
        })
    }

    fn diagnose(
        &self,
        case: &DiagnosisInput<'_>,
        subject: &ObjectRef,
        keep: Keep,
    ) -> (Option<Conclusion>, Inputs) {
        diagnose_sharing(case, subject, &self.memo, keep, self.description)
    }

    /// Returns the cache entry for a new diagnosis.
    fn entry(
        &self,
        case: &DiagnosisInput<'_>,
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
            keep,
            stamp: inputs.stamp(case, &subject.key.namespace),
            used: true,
        }
    }

    /// Returns the diagnosis of each object, or `None` if the object is unknown or `keep` does not
    /// accept it.
    pub(super) fn diagnoses(
        &mut self,
        case: &DiagnosisInput<'_>,
        subjects: &[&ObjectRef],
        keep: Keep,
    ) -> Vec<Option<Arc<Conclusion>>> {
        let all = subjects.iter().copied();
        let outdated = all.filter(|subject| !self.has_current(case, subject, keep));
        let recording = Recording::new(case);
        let computed = self.map(outdated.collect(), |subject| {
            let found = recording.run(|case| self.diagnose(case, subject, keep));
            (subject.clone(), self.entry(case, subject, keep, found))
        });
        self.computed += computed.len();
        self.subjects.extend(computed);
        let take = |subject: &&ObjectRef| {
            let cached = self.subjects.get_mut(*subject)?;
            cached.used = true;
            cached.diagnosis.clone().filter(|found| keep.accepts(found))
        };
        subjects.iter().map(take).collect()
    }

    /// Computes a full diagnosis, bypassing the cache.
    pub(super) fn compute(
        &mut self,
        case: &DiagnosisInput<'_>,
        subject: &ObjectRef,
    ) -> Option<Conclusion> {
        self.computed += 1;
        // Recorded, so that it shares the indexes of the other diagnoses.
        let diagnose = |case: &DiagnosisInput<'_>| {
            diagnose_sharing(case, subject, &self.memo, Keep::All, Description::Full)
        };
        Recording::new(case).run(diagnose).0
    }

    /// Checks every object in the namespaces that changed. Returns the objects that need their own
    /// diagnosis, except for those that are `known` to have a symptom.
    pub(super) fn sweep(
        &mut self,
        case: &DiagnosisInput<'_>,
        known: &BTreeSet<&ObjectRef>,
    ) -> Vec<ObjectRef> {
        let namespaces = candidates::namespaces(case.inventory);
        let outdated = namespaces.iter().filter(|namespace| {
            let cached = self.sweeps.get(*namespace);
            !self.defers(namespace)
                && !cached.is_some_and(|sweep| sweep.stamp.is_current(case, false))
        });
        let swept = self.map(outdated.collect(), |namespace| {
            (
                namespace.clone(),
                self.sweep_namespace(case, namespace, known),
            )
        });
        for (namespace, swept) in swept {
            self.computed += swept.computed;
            self.subjects.extend(swept.diagnoses);
            self.sweeps.insert(namespace, swept.sweep);
        }
        let sweeps = namespaces.iter().filter_map(|name| self.sweeps.get(name));
        let notable = sweeps.flat_map(|sweep| &sweep.notable);
        notable
            .filter(|object| !known.contains(object))
            .cloned()
            .collect()
    }

    fn sweep_namespace(
        &self,
        case: &DiagnosisInput<'_>,
        namespace: &Text,
        known: &BTreeSet<&ObjectRef>,
    ) -> NewSweep {
        let (mut notable, mut other_inputs) = (Vec::new(), Inputs::default());
        let (mut diagnoses, mut computed) = (Vec::new(), 0);
        let recording = Recording::new(case);
        for subject in candidates::subjects(case.inventory, namespace) {
            if replicas::is_left_to_workload(case, &subject, &self.memo) {
                continue;
            }
            if known.contains(&subject) || self.has_current(case, &subject, Keep::Notable) {
                notable.push(subject);
                continue;
            }
            computed += 1;
            let (diagnosis, inputs) =
                recording.run(|case| self.diagnose(case, &subject, Keep::Notable));
            if inputs.is_cluster_wide() || diagnosis.is_some() {
                let cached = self.entry(case, &subject, Keep::Notable, (diagnosis, inputs));
                diagnoses.push((subject.clone(), cached));
                notable.push(subject);
            } else {
                other_inputs.add(&inputs);
            }
        }
        let stamp = other_inputs.stamp(case, namespace);
        NewSweep {
            sweep: Sweep { notable, stamp },
            diagnoses,
            computed,
        }
    }

    /// Digests all logs at once. Otherwise the first diagnosis that searches them would, while the
    /// other threads wait.
    pub(crate) fn digest_logs(&self, case: &DiagnosisInput<'_>) {
        let keys = case.logs.iter().map(|(key, _)| key);
        self.map(keys.collect(), |key| self.memo.digest(case, key));
    }

    /// Returns the simulated effect of losing each node. It is costly, because it reschedules every
    /// pod.
    pub(super) fn losses(&mut self, case: &DiagnosisInput<'_>) -> Vec<Loss> {
        let versions = (case.inventory.facts(), case.inventory.shared_changes());
        let is_valid = |cached: &CachedLosses| {
            let age = case.now.duration_since(cached.at).as_secs();
            let is_recent = (0..recompute_delay(case.inventory)).contains(&age);
            cached.versions == versions || is_recent && cached.versions.1 == versions.1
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
    /// the text only of the logs of running controllers, of which the recent part is kept.
    pub(crate) fn compact_logs(&self, case: &DiagnosisInput<'_>) -> LogBook {
        let mut logs = case.logs.clone();
        for (key, text) in case.logs.iter() {
            let pod = case.inventory.pods.find(&key.namespace, &key.pod);
            if key.previous
                || pod
                    .and_then(|pod| pod.status_of(&key.container))
                    .is_some_and(|status| !status.ready)
            {
                self.memo.digest(case, key);
                logs.shorten(key, RETAINED_LOG_BYTES);
            } else if text.len() > LogSize::Recent.bytes() {
                self.memo.digest(case, key);
                logs.shorten(key, LogSize::Recent.bytes());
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

    use jiff::SignedDuration;

    use super::*;
    use crate::{
        domain::{Key, Kind, Object, Pod, Profile},
        insight::{
            diagnosis::{Runbooks, bundled_runbooks, conclusion_of},
            incidents::survey,
        },
        inventory::{ObjectChange, Update},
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
            .apply(Update::Changes(vec![ObjectChange::Put(Object::Pod(pod))]));
        cache.scan(&case(&lab), &[]);
        assert!(
            (all + 1..all * 3 / 2).contains(&cache.computed),
            "{} after {all}",
            cache.computed
        );
    }

    #[test]
    fn an_unchanged_diagnosis_is_stored_once() {
        let (mut lab, mut cache) = (lab(), Cache::default());
        let before = cache.scan(&case(&lab), &[]);
        let subject = before.diagnoses.keys().find(|object| object.kind == "Pod");
        let (subject, computed) = (subject.unwrap(), cache.computed);
        let pod = lab.0.inventory.object(subject).unwrap();
        lab.0
            .inventory
            .apply(Update::Changes(vec![ObjectChange::Put(pod)]));
        let after = cache.scan(&case(&lab), &[]);
        assert!(cache.computed > computed);
        assert!(Arc::ptr_eq(
            &before.diagnoses[subject],
            &after.diagnoses[subject]
        ));
    }

    #[test]
    fn a_starting_pod_is_diagnosed_again_when_a_grace_period_ends() {
        let (mut lab, mut cache) = (lab(), Cache::default());
        let start = lab.0.now;
        let mut pod = Pod {
            node: Some("node1".into()),
            phase: "Pending".into(),
            ..Pod::default()
        };
        pod.meta.key = Key::new("quiet", "starting");
        pod.meta.created = Some(start).into();
        let subject = pod.reference();
        lab.0.inventory.put(Object::Pod(pod.into()));
        let mut diagnose_after = |seconds| {
            lab.0.now = start + SignedDuration::from_secs(seconds);
            let found = cache
                .diagnoses(&case(&lab), &[&subject], Keep::All)
                .remove(0);
            cache.finish(&case(&lab));
            (found.unwrap().fault, cache.computed)
        };
        assert_eq!(diagnose_after(0), (false, 1));
        assert_eq!(diagnose_after(89), (false, 1));
        assert_eq!(diagnose_after(90), (false, 2));
        // no result is kept for more than five minutes
        assert_eq!(diagnose_after(389), (false, 2));
        assert_eq!(diagnose_after(390), (false, 3));
        assert_eq!(diagnose_after(600), (false, 3));
        assert_eq!(diagnose_after(601), (true, 4));
        // the description of the fault states its age
        assert_eq!(diagnose_after(750), (true, 4));
        assert_eq!(diagnose_after(751), (true, 5));
    }

    #[test]
    fn a_healthy_diagnosis_is_kept_only_when_it_is_asked_for() {
        let (lab, mut cache) = (lab(), Cache::default());
        let case = case(&lab);
        cache.scan(&case, &[]);
        let mut dropped = cache
            .subjects
            .iter()
            .filter(|(_, cached)| cached.keep == Keep::Notable && cached.diagnosis.is_none());
        let subject = dropped.next().unwrap().0.clone();
        assert_eq!(cache.diagnoses(&case, &[&subject], Keep::Notable), [None]);
        let whole = conclusion_of(&case, &subject, &Arc::default()).unwrap();
        assert!(!whole.fault && !whole.state.is_empty());
        assert_eq!(
            cache.diagnoses(&case, &[&subject], Keep::All),
            [Some(whole.into())]
        );
        assert_eq!(cache.diagnoses(&case, &[&subject], Keep::Notable), [None]);
    }

    #[test]
    fn a_parallel_scan_equals_a_sequential_one() {
        let lab = lab();
        let parallel = Cache::parallel().scan(&case(&lab), &[]);
        let sequential = Cache::default().scan(&case(&lab), &[]);
        assert!(!sequential.incidents.is_empty());
        assert_eq!(parallel.incidents, sequential.incidents);
        assert_eq!(parallel.diagnoses, sequential.diagnoses);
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
            let deletion = key.map(|key| ObjectChange::Gone(kind, key));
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
