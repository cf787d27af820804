//! Scans the cluster: checks every object, diagnoses those that fail, and merges equal causes into
//! one incident.

use std::{collections::BTreeSet, sync::Arc};

use rustc_hash::{FxHashMap, FxHashSet};

use super::{Incident, Scan, Slice, cache::Cache, grouping::IncidentBuilder, replicas};
use crate::{
    domain::{Object, ObjectRef, Time, WorkloadKind},
    insight::{
        Level,
        diagnosis::{
            Conclusion, Description, Diagnosis, DiagnosisInput, Keep, cause_groups, causes,
            confidence, is_large, is_shipped, secret_path,
        },
        health::{
            crashes::first_crash,
            pve_health::{HostFault, is_failed_backup},
        },
        symptoms::{Symptom, symptoms},
    },
};

/// Kinds whose rules recognize normal startup and waiting, so that a symptom without a diagnosed
/// fault is not an incident.
const FULLY_COVERED_KINDS: [&str; 5] = [
    "Application",
    "Certificate",
    "PersistentVolumeClaim",
    "Pod",
    "VirtualMachine",
];

/// A symptom with the diagnosis of its object.
type Examined = (Option<Arc<Conclusion>>, Symptom);

/// Returns the incident among `incidents` whose root is `object`, or else one that affects it. An
/// alert that stands alone comes last.
pub fn incident_of<'a>(incidents: &'a [Incident], object: &ObjectRef) -> Option<&'a Incident> {
    let mut all = incidents.iter().filter(|incident| !incident.is_alert());
    let is_root = |incident: &&Incident| incident.subject == *object || incident.root == *object;
    all.clone()
        .find(is_root)
        .or_else(|| all.find(|incident| incident.held_up().any(|other| other == object)))
        .or_else(|| incidents.iter().find(is_root))
}

/// Scans the whole inventory.
pub fn survey(input: &DiagnosisInput<'_>) -> Scan {
    survey_with(input, &[])
}

/// Scans the whole inventory and also diagnoses the objects in `also`, which create no incidents of
/// their own.
pub fn survey_with(input: &DiagnosisInput<'_>, also: &[ObjectRef]) -> Scan {
    Cache::default().scan(input, also)
}

impl Cache {
    /// Runs a scan that diagnoses only what changed since the previous one.
    pub(crate) fn scan(&mut self, input: &DiagnosisInput<'_>, also: &[ObjectRef]) -> Scan {
        Scan {
            losses: self.losses(input),
            ..self.scan_without_losses(input, also)
        }
    }

    /// Like [`Self::scan`], but leaves what does not fit into `slice` for later scans. The diagnoses of a
    /// large cluster are brief.
    pub(crate) fn scan_within(
        &mut self,
        input: &DiagnosisInput<'_>,
        also: &[ObjectRef],
        slice: Option<Slice>,
    ) -> Scan {
        self.description = if is_large(input.inventory) {
            Description::Brief
        } else {
            Description::Full
        };
        self.slice = slice;
        let mut scan = self.scan(input, also);
        scan.is_behind = self.slice.take().is_some_and(|slice| slice.has_refused());
        scan
    }

    /// Like [`Self::scan`], but does not simulate the loss of nodes.
    pub(crate) fn scan_without_losses(
        &mut self,
        input: &DiagnosisInput<'_>,
        also: &[ObjectRef],
    ) -> Scan {
        let symptoms = symptom_subjects(input);
        self.follow_symptoms(&symptoms);
        if self.slice.is_some() {
            self.catch_up(input, &symptoms);
        }
        let mut examined = self.examine_symptoms(input, symptoms);
        let revealed = self.examine_others(input, &examined);
        examined.extend(revealed);
        self.group(input, examined, also)
    }

    /// Scans only the objects that have a symptom. That shows most of what there is to read.
    pub(crate) fn scan_symptoms(&mut self, input: &DiagnosisInput<'_>) -> Scan {
        let symptoms = symptom_subjects(input);
        self.follow_symptoms(&symptoms);
        let examined = self.examine_symptoms(input, symptoms);
        self.group(input, examined, &[])
    }

    /// Scans the cluster, and makes a conclusion agree with the incidents.
    pub(crate) fn reconcile(&mut self, input: &DiagnosisInput<'_>, conclusion: &mut Conclusion) {
        let mut scan = self.scan_without_losses(input, &[]);
        // The causes that it may take over are shown, so they need their description.
        for subject in scan.subjects_around(&conclusion.subject) {
            let full = if subject == conclusion.subject {
                Some(conclusion.clone())
            } else {
                self.compute(input, &subject)
            };
            scan.diagnoses
                .extend(full.map(|full| (subject, Arc::new(full))));
        }
        scan.reconcile_with_grounds(conclusion);
    }

    /// Groups diagnoses into incidents, and ends the scan.
    fn group(
        &mut self,
        input: &DiagnosisInput<'_>,
        examined: Vec<Examined>,
        also: &[ObjectRef],
    ) -> Scan {
        let mut out = Scan::default();
        let mut builder = IncidentBuilder::new(
            input.inventory,
            examined.iter().map(|(_, symptom)| &symptom.object),
        );
        builder.begin_maintenances(input.now);
        for (found, mut symptom) in examined {
            let diagnosis = found.as_deref().map(|found| &**found);
            let is_expected = builder.add_if_expected(&symptom, diagnosis);
            match &found {
                _ if is_expected => {}
                None if !self.knows(&symptom.object) => {
                    out.undiagnosed += 1;
                    // A warning often turns out to be a normal start.
                    if symptom.level == Level::Critical {
                        symptom.what.push_str(" (not diagnosed yet)");
                        builder.add_unexplained(&symptom);
                    }
                }
                Some(found) if found.fault => builder.add(&symptom, found),
                Some(found)
                    if found.on_its_way
                        || symptom.what.is_empty()
                        || !found.causes.is_empty()
                            && is_shipped(input.inventory, &symptom.object)
                        || FULLY_COVERED_KINDS.contains(&&*symptom.object.kind) => {}
                _ => builder.add_unexplained(&symptom),
            }
            out.diagnoses
                .extend(found.map(|found| (symptom.object, found)));
        }
        out.incidents = builder.finish();
        self.alerts.add_to(&mut out.incidents, input.inventory);
        for object in also {
            match self.compute(input, object) {
                Some(mut found) => {
                    out.reconcile_with_grounds(&mut found);
                    out.diagnoses.insert(object.clone(), Arc::new(found));
                }
                None => out.unknown.push(object.clone()),
            }
        }
        self.finish(input);
        out
    }

    /// Diagnoses the objects that have a symptom.
    fn examine_symptoms(
        &mut self,
        input: &DiagnosisInput<'_>,
        mut symptoms: Vec<Symptom>,
    ) -> Vec<Examined> {
        let groups = if self.shares_replicas {
            replicas::alike(input, &mut symptoms, |pod| self.knows(pod))
        } else {
            Vec::new()
        };
        let mut subjects: Vec<_> = symptoms.iter().map(|symptom| &symptom.object).collect();
        let replicas: BTreeSet<&usize> = groups.iter().flat_map(|group| &group.others).collect();
        let own = (0..subjects.len()).filter(|at| !replicas.contains(at));
        let own: Vec<_> = own.map(|at| subjects[at]).collect();
        let found: FxHashMap<_, _> = own
            .iter()
            .zip(self.diagnoses(input, &own, Keep::All))
            .collect();
        for group in &groups {
            let example = subjects[group.example];
            if found[&example]
                .as_ref()
                .is_some_and(|found| replicas::holds_for_all(input.inventory, found))
            {
                for &other in &group.others {
                    subjects[other] = example;
                }
            }
        }
        let found = self.diagnoses(input, &subjects, Keep::All);
        found.into_iter().zip(symptoms).collect()
    }

    /// Checks all other objects, and returns those whose diagnosis has something to report.
    fn examine_others(&mut self, input: &DiagnosisInput<'_>, known: &[Examined]) -> Vec<Examined> {
        let known: FxHashSet<_> = known.iter().map(|(_, symptom)| &symptom.object).collect();
        let others = self.sweep(input, &known);
        let found = self.diagnoses(input, &Vec::from_iter(&others), Keep::Notable);
        let revealed = found.into_iter().zip(others).filter_map(|(found, object)| {
            let found = found?;
            let mut symptom = symptom_from_diagnosis(object, &found);
            // A pod that is ready between two crashes shows no symptom.
            if let Some(Object::Pod(pod)) = input.inventory.object(&symptom.object) {
                symptom.since = first_crash(input.inventory, &pod);
            }
            Some((Some(found), symptom))
        });
        revealed.collect()
    }
}

fn warning(object: ObjectRef, summary: String, since: Option<Time>) -> Symptom {
    Symptom {
        level: Level::Warning,
        object,
        what: summary,
        why: String::new(),
        since,
    }
}

/// Objects whose own state shows that something is wrong.
fn symptom_subjects(input: &DiagnosisInput<'_>) -> Vec<Symptom> {
    let inventory = input.inventory;
    if inventory.is_unapplied() {
        return Vec::new();
    }
    let mut all = symptoms(inventory, input.profile, input.now);
    for kind in [
        WorkloadKind::Deployment,
        WorkloadKind::StatefulSet,
        WorkloadKind::DaemonSet,
    ] {
        let degraded = inventory
            .workloads(kind)
            .iter()
            .filter(|workload| workload.ready < workload.desired || workload.is_refused());
        all.extend(
            degraded.map(|workload| warning(workload.reference(), workload.ready_words(), None)),
        );
    }
    let unfinished = inventory
        .data_volumes
        .iter()
        .filter(|volume| volume.phase != "Succeeded");
    all.extend(unfinished.map(|volume| {
        warning(
            volume.reference(),
            volume.phase.to_string(),
            volume.meta.created.time(),
        )
    }));
    let subjects = inventory.message_subjects();
    all.extend(subjects.map(|subject| warning(subject.object.clone(), String::new(), None)));
    // The worst symptom of an object comes first. A failed backup is kept in addition.
    let mut seen = BTreeSet::new();
    all.retain(|symptom| {
        let host_fault = HostFault::of(symptom);
        let is_backup = is_failed_backup(symptom);
        seen.insert((symptom.object.clone(), host_fault, is_backup))
    });
    all
}

/// Builds the symptom of an object whose fault only its diagnosis reveals. It is critical if
/// traffic is lost, or a guest is down.
fn symptom_from_diagnosis(object: ObjectRef, diagnosis: &Diagnosis) -> Symptom {
    let confidence = diagnosis.first().map_or(0.0, |cause| cause.confidence);
    let carries_traffic = matches!(&*object.kind, "Service" | "Ingress" | "Gateway")
        || object.kind.ends_with("Route");
    let is_workload = matches!(&*object.kind, "Deployment" | "StatefulSet" | "DaemonSet");
    let is_down = carries_traffic && confidence >= confidence::SUPPORTED
        || is_workload && confidence >= confidence::CONFIRMED;
    // It may work with the old Secret. The writer's own symptom says how urgent that is.
    let is_user_of_writer = (is_workload || object.kind == "Ingress")
        && diagnosis
            .first()
            .is_some_and(|cause| secret_path::writer_behind(&object, cause).is_some());
    let is_deleted = diagnosis
        .first()
        .is_some_and(|cause| cause.id == causes::WAITS_FOR_GUARD);
    let is_guest_down = diagnosis
        .first()
        .is_some_and(|cause| cause_groups::GUEST_IS_DOWN.contains(&&*cause.id));
    let is_critical = is_down && !is_user_of_writer && !is_deleted || is_guest_down;
    Symptom {
        level: if is_critical {
            Level::Critical
        } else {
            Level::Warning
        },
        ..warning(object, String::new(), None)
    }
}
