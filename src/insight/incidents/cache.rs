//! Caches diagnoses from one scan to the next for as long as their inputs are unchanged.

use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::sweep;
use crate::{
    domain::{LogBook, ObjectRef, Text, Time},
    insight::{
        capacity::{Loss, survey_losses},
        diagnosis::{Case, Diagnosis, Inputs, Memo, Stamp, diagnose_sharing},
    },
};

/// Seconds to cache the node loss simulations while only pods change. They are costly because they
/// reschedule every pod.
const LOSSES_KEPT: i64 = 60;
/// Bytes of a digested log that are kept as text.
const KEPT_AS_TEXT: usize = 2048;

/// State shared by consecutive scans of one inventory.
#[derive(Debug, Default)]
pub(crate) struct Cache {
    memo: Arc<Memo>,
    subjects: FxHashMap<ObjectRef, Kept>,
    sweeps: FxHashMap<Text, Sweep>,
    losses: Option<KeptLosses>,
    /// Number of diagnoses computed across all scans.
    pub(super) made: usize,
}

#[derive(Debug)]
struct Kept {
    diagnosis: Option<Arc<Diagnosis>>,
    stamp: Stamp,
    /// Whether the current scan has used this entry.
    used: bool,
}

impl Kept {
    fn is_current(&self, case: &Case<'_>) -> bool {
        self.stamp
            .is_current(case, self.diagnosis.as_ref().is_some_and(|one| one.fault))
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
struct KeptLosses {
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
        case: &Case<'_>,
        subject: &ObjectRef,
    ) -> Option<Arc<Diagnosis>> {
        if let Some(kept) = self
            .subjects
            .get_mut(subject)
            .filter(|kept| kept.used || kept.is_current(case))
        {
            kept.used = true;
            return kept.diagnosis.clone();
        }
        let (diagnosis, inputs) = self.fresh(case, subject);
        self.keep(case, subject, diagnosis, inputs)
    }

    /// Computes a diagnosis, bypassing the cache.
    pub(super) fn fresh(
        &mut self,
        case: &Case<'_>,
        subject: &ObjectRef,
    ) -> (Option<Diagnosis>, Inputs) {
        self.made += 1;
        diagnose_sharing(case, subject, &self.memo)
    }

    fn keep(
        &mut self,
        case: &Case<'_>,
        subject: &ObjectRef,
        diagnosis: Option<Diagnosis>,
        inputs: Inputs,
    ) -> Option<Arc<Diagnosis>> {
        let diagnosis = diagnosis.map(Arc::new);
        let kept = Kept {
            diagnosis: diagnosis.clone(),
            stamp: inputs.stamp(case),
            used: true,
        };
        self.subjects.insert(subject.clone(), kept);
        diagnosis
    }

    /// Checks every object in the namespaces that changed. Returns the objects that need their own
    /// diagnosis.
    pub(super) fn sweep(&mut self, case: &Case<'_>) -> Vec<ObjectRef> {
        let mut notable = Vec::new();
        for namespace in sweep::namespaces(case.inventory) {
            let kept = self
                .sweeps
                .remove(&namespace)
                .filter(|sweep| sweep.stamp.is_current(case, false));
            let sweep = kept.unwrap_or_else(|| self.sweep_namespace(case, &namespace));
            notable.extend(sweep.notable.iter().cloned());
            self.sweeps.insert(namespace, sweep);
        }
        notable
    }

    fn sweep_namespace(&mut self, case: &Case<'_>, namespace: &str) -> Sweep {
        let (mut notable, mut of_others) = (Vec::new(), Inputs::default());
        of_others.add_namespace(namespace);
        for subject in sweep::subjects(case.inventory, namespace) {
            if self
                .subjects
                .get(&subject)
                .is_some_and(|kept| kept.used || kept.is_current(case))
            {
                notable.push(subject);
                continue;
            }
            let (diagnosis, inputs) = self.fresh(case, &subject);
            if inputs.is_cluster_wide() || diagnosis.as_ref().is_some_and(is_notable) {
                self.keep(case, &subject, diagnosis, inputs);
                notable.push(subject);
            } else {
                of_others.add(&inputs);
            }
        }
        Sweep {
            notable,
            stamp: of_others.stamp(case),
        }
    }

    /// Returns the simulated effect of losing each node.
    pub(super) fn losses(&mut self, case: &Case<'_>) -> Vec<Loss> {
        let versions = (case.inventory.facts(), case.inventory.shared_changes());
        let holds = |kept: &KeptLosses| {
            let recent = (0..LOSSES_KEPT).contains(&case.now.duration_since(kept.at).as_secs());
            let is_large = case.inventory.pods.len() > 1000;
            kept.versions == versions || is_large && recent && kept.versions.1 == versions.1
        };
        let kept = self.losses.take().filter(holds);
        let kept = kept.unwrap_or_else(|| KeptLosses {
            losses: survey_losses(case.inventory),
            versions,
            at: case.now,
        });
        self.losses.insert(kept).losses.clone()
    }

    /// Digests the logs of containers that are not ready, and keeps only their last lines as text. Rules search
    /// the whole text only of the logs of running controllers.
    pub(crate) fn compact_logs(&self, case: &Case<'_>) -> LogBook {
        let mut logs = case.logs.clone();
        for (key, _) in case.logs.iter() {
            let pod = case.inventory.pods.find(&key.namespace, &key.pod);
            if key.previous
                || pod
                    .and_then(|pod| pod.status_of(&key.container))
                    .is_some_and(|one| !one.ready)
            {
                self.memo.digest(case, key);
                logs.shorten(key, KEPT_AS_TEXT);
            }
        }
        logs
    }

    /// Ends a scan and evicts the entries that it did not use.
    pub(super) fn finish(&mut self, case: &Case<'_>) {
        self.subjects
            .retain(|_, kept| std::mem::take(&mut kept.used));
        self.memo.next_survey(case.logs);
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
        let read = dump::read(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/dump")).unwrap();
        (
            read,
            Runbooks::new(bundled_runbooks().unwrap()),
            Profile::default(),
        )
    }

    fn case<'a>((dump, runbooks, profile): &'a (Dump, Runbooks, Profile)) -> Case<'a> {
        Case {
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
        cache.survey(&case(&lab), &[]);
        let all = cache.made;
        cache.survey(&case(&lab), &[]);
        assert_eq!(cache.made, all);
        let pod = lab.0.inventory.pods.iter().next().unwrap().clone();
        lab.0
            .inventory
            .apply(Update::Changes(vec![Change::Put(Object::Pod(pod))]));
        cache.survey(&case(&lab), &[]);
        assert!(
            (all + 1..all * 3 / 2).contains(&cache.made),
            "{} after {all}",
            cache.made
        );
    }

    #[test]
    fn a_survey_from_the_cache_equals_a_fresh_one_after_random_deletions() {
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
            let gone = key.map(|key| Change::Gone(kind, key));
            lab.0
                .inventory
                .apply(Update::Changes(gone.into_iter().collect()));
            assert_eq!(
                cache.survey(&case(&lab), &[]).incidents,
                survey(&case(&lab)).incidents
            );
        }
    }
}
