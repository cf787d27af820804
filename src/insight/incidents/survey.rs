//! Scans the cluster: checks every object, diagnoses those that fail, and merges equal causes into
//! one incident.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    Incident,
    cache::{Cache, is_notable},
    roots::Roots,
};
use crate::{
    domain::{LogKey, ObjectRef, Time, WorkloadKind},
    insight::{
        Level,
        capacity::Loss,
        diagnosis::{Case, Diagnosis},
        troubles::{Trouble, troubles},
    },
};

/// Kinds whose rules recognize normal startup and waiting, so that a symptom without a diagnosed
/// fault is not an incident.
const FULLY_JUDGED: [&str; 4] = ["Application", "Certificate", "PersistentVolumeClaim", "Pod"];

/// The result of a scan.
#[derive(Clone, Debug, Default)]
pub struct Survey {
    /// Incidents, worst first.
    pub incidents: Vec<Incident>,
    /// The diagnosis of each object that has a symptom, a fault or a note, or that was explicitly
    /// requested.
    pub diagnoses: BTreeMap<ObjectRef, Diagnosis>,
    /// The simulated effect of losing each node, if the simulation was run.
    pub losses: Vec<Loss>,
    /// Explicitly requested objects that are not, or no longer, in the inventory.
    pub unknown: Vec<ObjectRef>,
}

impl Survey {
    /// Returns the logs worth fetching: one for each container of a failing workload, worst
    /// incident first.
    #[must_use]
    pub fn wanted(&self) -> Vec<LogKey> {
        let leading = self
            .incidents
            .iter()
            .filter_map(|one| self.diagnoses.get(&one.subject));
        let affected: BTreeSet<&ObjectRef> =
            self.incidents.iter().flat_map(Incident::held_up).collect();
        let others = self
            .diagnoses
            .values()
            .filter(|one| !affected.contains(&one.subject));
        let mut seen = BTreeSet::new();
        let all = leading.chain(others).flat_map(|one| {
            let mut containers = BTreeSet::new();
            // replicas fail the same way, and their names differ only after the last dash
            one.wanted.iter().filter(move |key| {
                let workload = key.pod.rsplit_once('-').map_or(&*key.pod, |(stem, _)| stem);
                containers.insert((&key.namespace, workload, &key.container, key.previous))
            })
        });
        all.filter(|key| seen.insert(*key)).cloned().collect()
    }

    /// Returns the incident whose root is `object`, or else one that affects it.
    #[must_use]
    pub fn incident_of(&self, object: &ObjectRef) -> Option<&Incident> {
        incident_of(&self.incidents, object)
    }
}

/// Returns the incident among `incidents` whose root is `object`, or else one that affects it.
#[must_use]
pub fn incident_of<'a>(incidents: &'a [Incident], object: &ObjectRef) -> Option<&'a Incident> {
    let mut all = incidents.iter();
    let is_root = |one: &&Incident| one.subject == *object || one.root == *object;
    all.clone()
        .find(is_root)
        .or_else(|| all.find(|one| one.held_up().any(|other| other == object)))
}

/// Scans the whole inventory.
#[must_use]
pub fn survey(case: &Case<'_>) -> Survey {
    survey_with(case, &[])
}

/// Scans the whole inventory and also diagnoses the objects in `also`, which create no incidents of
/// their own.
#[must_use]
pub fn survey_with(case: &Case<'_>, also: &[ObjectRef]) -> Survey {
    Cache::default().survey(case, also)
}

impl Cache {
    /// Runs a scan that diagnoses only what changed since the previous one.
    pub(crate) fn survey(&mut self, case: &Case<'_>, also: &[ObjectRef]) -> Survey {
        let mut examined: Vec<_> = symptoms(case)
            .into_iter()
            .map(|one| (self.diagnosis(case, &one.object), one))
            .collect();
        let known: BTreeSet<ObjectRef> =
            examined.iter().map(|(_, one)| one.object.clone()).collect();
        for object in self
            .sweep(case)
            .into_iter()
            .filter(|object| !known.contains(object))
        {
            if let Some(found) = self
                .diagnosis(case, &object)
                .filter(|found| is_notable(found))
            {
                examined.push((Some(found.clone()), silent_symptom(object, &found)));
            }
        }
        let mut out = Survey::default();
        let mut roots = Roots::new(case.inventory, examined.iter().map(|(_, one)| &one.object));
        for (found, symptom) in examined {
            match &found {
                Some(found) if found.fault => roots.place(&symptom, found),
                Some(found)
                    if found.on_its_way
                        || symptom.what.is_empty()
                        || FULLY_JUDGED.contains(&&*symptom.object.kind) => {}
                _ => roots.stand_alone(&symptom),
            }
            out.diagnoses
                .extend(found.map(|found| (symptom.object, (*found).clone())));
        }
        out.incidents = roots.finish();
        out.losses = self.losses(case);
        for object in also {
            match self.fresh(case, object).0 {
                Some(found) => drop(out.diagnoses.insert(object.clone(), found)),
                None => out.unknown.push(object.clone()),
            }
        }
        self.finish(case);
        out
    }
}

fn warning(object: ObjectRef, what: String, since: Option<Time>) -> Trouble {
    Trouble {
        level: Level::Warning,
        object,
        what,
        why: String::new(),
        since,
    }
}

/// Objects whose own state shows that something is wrong.
fn symptoms(case: &Case<'_>) -> Vec<Trouble> {
    let inventory = case.inventory;
    let mut all = troubles(inventory, case.profile, case.now);
    for kind in [
        WorkloadKind::Deployment,
        WorkloadKind::StatefulSet,
        WorkloadKind::DaemonSet,
    ] {
        let short = inventory
            .workloads(kind)
            .iter()
            .filter(|one| one.ready < one.desired || one.is_refused());
        all.extend(short.map(|one| warning(one.reference(), one.ready_words(), None)));
    }
    let unfinished = inventory
        .data_volumes
        .iter()
        .filter(|one| one.phase != "Succeeded");
    all.extend(unfinished.map(|one| {
        warning(
            one.reference(),
            one.phase.to_string(),
            one.meta.created.time(),
        )
    }));
    // the worst symptom of an object comes first
    let mut seen = BTreeSet::new();
    all.retain(|one| seen.insert(one.object.clone()));
    all
}

/// Builds the symptom of an object whose fault only its diagnosis reveals. It is critical if
/// traffic is lost.
fn silent_symptom(object: ObjectRef, found: &Diagnosis) -> Trouble {
    let confidence = found.first().map_or(0.0, |cause| cause.confidence);
    let carries_traffic = matches!(&*object.kind, "Service" | "Ingress" | "Gateway")
        || object.kind.ends_with("Route");
    let is_workload = matches!(&*object.kind, "Deployment" | "StatefulSet" | "DaemonSet");
    let is_critical = carries_traffic && confidence >= 0.7 || is_workload && confidence >= 0.9;
    Trouble {
        level: if is_critical {
            Level::Critical
        } else {
            Level::Warning
        },
        ..warning(object, String::new(), None)
    }
}
