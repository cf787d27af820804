//! The result of a scan for incidents.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use rustc_hash::FxHashSet;

use super::{Incident, incident_of};
use crate::{
    domain::{LogKey, ObjectRef, Text, Time, distinct_by},
    insight::{
        capacity::LossOutcome,
        commits::GitTrace,
        diagnosis::{Conclusion, Runbooks},
    },
    inventory::Inventory,
};

/// The result of a scan. It shares its diagnoses with the cache, because copying them takes megabytes
/// on a large cluster.
#[derive(Clone, Debug, Default)]
pub struct Scan {
    /// Incidents, worst first.
    pub incidents: Vec<Incident>,
    /// The diagnosis of each object that has a symptom, a fault or a note, or that was explicitly
    /// requested. A pod may have the diagnosis of a replica that fails in the same way.
    pub diagnoses: BTreeMap<ObjectRef, Arc<Conclusion>>,
    /// The simulated effect of losing each node, if the simulation was run.
    pub losses: BTreeMap<Text, LossOutcome>,
    /// Explicitly requested objects that are not in the inventory.
    pub unknown: Vec<ObjectRef>,
    /// Whether some changes were left for a later scan.
    pub is_behind: bool,
    /// Whether its logs are still being fetched, so that its causes may change.
    pub is_early: bool,
    /// The time from its start until some of its evidence is to be read again.
    pub next_read: Option<std::time::Duration>,
    /// The number of objects with a symptom that wait for their first diagnosis.
    pub undiagnosed: usize,
}

impl Scan {
    /// Returns the logs worth fetching: one for each container of a failing workload, worst
    /// incident first.
    pub fn wanted(&self) -> Vec<LogKey> {
        let leading = self
            .incidents
            .iter()
            .filter_map(|incident| self.diagnoses.get(&incident.subject));
        let affected: FxHashSet<&ObjectRef> =
            self.incidents.iter().flat_map(Incident::held_up).collect();
        let others = self
            .diagnoses
            .values()
            .filter(|diagnosis| !affected.contains(&diagnosis.subject));
        let mut seen = FxHashSet::default();
        let all = leading.chain(others).flat_map(|diagnosis| {
            let mut containers = BTreeSet::new();
            // replicas fail the same way, and their names differ only after the last dash
            diagnosis.wanted.iter().filter(move |key| {
                let workload = key.pod.rsplit_once('-').map_or(&*key.pod, |(stem, _)| stem);
                containers.insert((&key.namespace, workload, &key.container, key.previous))
            })
        });
        all.filter(|key| seen.insert(*key)).cloned().collect()
    }

    /// Returns the diagnoses of the incidents, worst first. With a namespace, only of those that
    /// affect it.
    pub(crate) fn worst<'a>(
        &'a self,
        namespace: Option<&'a str>,
    ) -> impl Iterator<Item = &'a Arc<Conclusion>> {
        let affects = |incident: &Incident, namespace: &str| {
            let mut objects = incident
                .held_up()
                .chain([&incident.root, &incident.subject]);
            objects.any(|object| object.key.namespace == namespace)
        };
        let incidents = self.incidents.iter();
        let incidents =
            incidents.filter(move |incident| namespace.is_none_or(|only| affects(incident, only)));
        // A Proxmox VE host can have several incidents, and has one diagnosis.
        distinct_by(incidents, |incident| incident.subject.clone())
            .filter_map(|incident| self.diagnoses.get(&incident.subject))
    }

    /// Returns the diagnosis of an object, unless it is brief or that of a replica.
    pub(crate) fn own_diagnosis(&self, object: &ObjectRef) -> Option<&Conclusion> {
        let found: &Conclusion = self.diagnoses.get(object)?;
        let is_own = object.kind != "Pod" || found.subject == *object;
        (is_own && !found.is_brief).then_some(found)
    }

    /// Returns the subjects of the incidents that involve or name an object.
    pub(super) fn subjects_around(&self, object: &ObjectRef) -> Vec<ObjectRef> {
        let incidents = self.incidents_around(object);
        incidents.map(|incident| incident.subject.clone()).collect()
    }

    /// Makes a conclusion agree with the incidents. A cause that it takes over keeps its grounds.
    pub(super) fn reconcile_with_grounds(&self, conclusion: &mut Conclusion) {
        self.reconcile(conclusion);
        let subjects = self.subjects_around(&conclusion.subject);
        for other in subjects.iter().filter_map(|at| self.diagnoses.get(at)) {
            conclusion.adopt_grounds(other);
        }
    }

    /// Adds what Git shows to the diagnosis of a subject, and to its incident.
    pub(crate) fn add_trace(
        &mut self,
        subject: &ObjectRef,
        trace: &Arc<GitTrace>,
        inventory: &Inventory,
        runbooks: &Runbooks,
        now: Time,
    ) {
        let Some(found) = self
            .diagnoses
            .get_mut(subject)
            .filter(|found| found.trace.is_none())
        else {
            return;
        };
        let incident = self.incidents.iter_mut().find(|incident| {
            incident.subject == *subject
                && found
                    .first()
                    .is_some_and(|cause| cause.id == incident.cause)
        });
        Arc::make_mut(found).add_trace(trace.clone(), inventory, runbooks, now);
        if let Some((incident, cause)) = incident.zip(found.first()) {
            trace.add_to_incident(incident, cause);
        }
    }

    /// Returns the incident whose root is `object`, or else one that affects it.
    pub fn incident_of(&self, object: &ObjectRef) -> Option<&Incident> {
        incident_of(&self.incidents, object)
    }
}
