//! Groups failing objects by their root cause: one cause is one incident.

use std::collections::{BTreeMap, BTreeSet};

use super::{Consequence, Incident, Severity};
use crate::{
    domain::{ObjectRef, Text},
    insight::{
        Level,
        diagnosis::{Diagnosis, Evidence},
        troubles::Trouble,
    },
    inventory::Inventory,
};

/// The cause of a PVC whose first pod cannot be scheduled.
const FOR_ITS_POD: &str = "wait-for-first-consumer-consumer-unschedulable";
/// Below this confidence a cause is a guess, and collects no other objects.
const SURE: f64 = 0.5;
/// From this confidence on an incident is listed before those whose cause is a guess.
const LIKELY: f64 = 0.6;

/// Incidents in the making.
pub(super) struct Roots<'a> {
    inventory: &'a Inventory,
    /// The objects that fail, and their workloads.
    failing: BTreeSet<ObjectRef>,
    /// By the object to change and the cause.
    groups: BTreeMap<(ObjectRef, Text), Group>,
}

struct Group {
    incident: Incident,
    /// The objects that it affects, in the order in which they were found; may repeat.
    affected: Vec<ObjectRef>,
}

impl<'a> Roots<'a> {
    pub(super) fn new<'s>(
        inventory: &'a Inventory,
        failing: impl Iterator<Item = &'s ObjectRef>,
    ) -> Self {
        let failing = failing.flat_map(|object| [inventory.workload_of(object), object.clone()]);
        Self {
            inventory,
            failing: failing.collect(),
            groups: BTreeMap::new(),
        }
    }

    /// Makes an incident of a symptom whose cause is not known.
    pub(super) fn stand_alone(&mut self, symptom: &Trouble) {
        let (object, cause) = (&symptom.object, Text::from("trouble"));
        let incident = Incident {
            id: format!("{}:{}", object.short(), symptom.what).into(),
            severity: severity(symptom),
            title: format!("{} {}", label(object), symptom.what),
            root: object.clone(),
            cause: cause.clone(),
            confidence: 1.0,
            since: symptom.since,
            evidence: symptom.why.clone(),
            holds_up: Vec::new(),
            subject: object.clone(),
        };
        self.groups.entry((object.clone(), cause)).or_insert(Group {
            incident,
            affected: Vec::new(),
        });
    }

    /// Puts a symptom under the root that its diagnosis found.
    pub(super) fn place(&mut self, symptom: &Trouble, found: &Diagnosis) {
        let object = &symptom.object;
        let Some(first) = found.first() else {
            return self.stand_alone(symptom);
        };
        // a PVC that waits for its pod is blocked by whatever blocks the pod
        let mut of_pod = found.causes[1..]
            .iter()
            .filter(|one| one.object == first.object || one.object.kind == "Node");
        let first = of_pod
            .next()
            .filter(|_| first.id == FOR_ITS_POD)
            .unwrap_or(first);
        // why a pod fails may be a guess, but not that it is the one that fails
        let is_root = first.confidence >= SURE || self.failing.contains(&first.object);
        let root = if is_root { &first.object } else { object };
        // replicas that fail alike are one incident, which is not over when one of them is replaced
        let whole = self.inventory.workload_of(root);
        let evidence = || {
            first
                .evidence
                .first()
                .map_or_else(String::new, Evidence::alone)
        };
        let group = self
            .groups
            .entry((whole.clone(), first.id.clone()))
            .or_insert_with(|| Group {
                incident: Incident {
                    id: format!("{}:{}", whole.short(), first.id).into(),
                    severity: severity(symptom),
                    title: first.title.clone(),
                    root: root.clone(),
                    cause: first.id.clone(),
                    confidence: first.confidence,
                    since: symptom.since,
                    evidence: evidence(),
                    holds_up: Vec::new(),
                    subject: object.clone(),
                },
                affected: Vec::new(),
            });
        let incident = &mut group.incident;
        incident.severity = incident.severity.max(severity(symptom));
        incident.since = incident.since.into_iter().chain(symptom.since).min();
        // an application's diagnosis lists the failures of all its resources, also those of other incidents
        let merit =
            |subject: &ObjectRef, confidence: f64| (subject.kind != "Application", confidence);
        if merit(object, first.confidence) > merit(&incident.subject, incident.confidence) {
            incident.confidence = first.confidence;
            incident.title.clone_from(&first.title);
            incident.evidence = evidence();
            incident.subject = object.clone();
        }
        group.affected.push(object.clone());
        // several cordoned nodes that keep one pod out are one incident
        if root.kind == "Node" && object.kind == "Pod" && first.id == "node-cordoned" {
            let nodes = first.evidence.iter().map(|one| &one.object);
            group
                .affected
                .extend(nodes.filter(|one| one.kind == "Node").cloned());
        }
    }

    /// The incidents, the worst first.
    pub(super) fn finish(self) -> Vec<Incident> {
        let mut groups: Vec<Group> = self.groups.into_values().collect();
        // the surest cause of an object takes in the others, so it has to come first
        groups.sort_by(|a, b| rank(&b.incident).total_cmp(&rank(&a.incident)));
        let mut merged: Vec<Group> = Vec::new();
        let mut explained: BTreeMap<ObjectRef, usize> = BTreeMap::new();
        let mut of_namespace: BTreeMap<Text, usize> = BTreeMap::new();
        for group in groups {
            let incident = &group.incident;
            let is_other = |at: &usize| {
                let other = &merged[*at].incident;
                if other.root == incident.root {
                    is_workload(&incident.root) && rank(incident) < LIKELY
                } else {
                    other.confidence >= incident.confidence
                }
            };
            let at = match explained.get(&incident.root).copied().filter(is_other) {
                Some(at) => {
                    let above = &mut merged[at];
                    above.incident.severity = above.incident.severity.max(incident.severity);
                    above.affected.extend(group.affected.iter().cloned());
                    at
                }
                // errors in the log of a ready pod most often come from what else fails beside it
                None if incident.cause == "recurring-error"
                    && of_namespace.contains_key(&incident.root.key.namespace) =>
                {
                    continue;
                }
                None => {
                    merged.push(Group {
                        incident: incident.clone(),
                        affected: group.affected.clone(),
                    });
                    merged.len() - 1
                }
            };
            if incident.cause != "recurring-error" {
                of_namespace
                    .entry(incident.root.key.namespace.clone())
                    .or_insert(at);
            }
            let own = is_workload(&incident.root).then(|| incident.root.clone());
            for object in group.affected.into_iter().chain(own) {
                explained.entry(object).or_insert(at);
            }
        }
        let mut incidents: Vec<Incident> = merged.into_iter().map(Group::finish).collect();
        incidents.sort_by_cached_key(|one| {
            let weight = (one.severity, one.confidence >= LIKELY, one.blocked());
            (
                std::cmp::Reverse(weight),
                std::cmp::Reverse(one.confidence.to_bits()),
                one.since,
                one.id.clone(),
            )
        });
        incidents
    }
}

impl Group {
    fn finish(self) -> Incident {
        let mut incident = self.incident;
        let mut seen = BTreeSet::from([incident.root.clone()]);
        for object in self
            .affected
            .into_iter()
            .filter(|object| seen.insert(object.clone()))
        {
            match incident
                .holds_up
                .iter_mut()
                .find(|same| same.kind == object.kind)
            {
                Some(same) => same.objects.push(object),
                None => incident.holds_up.push(Consequence {
                    kind: object.kind.clone(),
                    objects: vec![object],
                }),
            }
        }
        incident
    }
}

/// The confidence in an incident's cause; none where it has none.
fn rank(incident: &Incident) -> f64 {
    incident.known_cause().map_or(0.0, |_| incident.confidence)
}

fn is_workload(object: &ObjectRef) -> bool {
    matches!(
        &*object.kind,
        "Deployment" | "StatefulSet" | "DaemonSet" | "Job" | "CronJob"
    )
}

fn severity(symptom: &Trouble) -> Severity {
    if symptom.level == Level::Critical {
        Severity::Critical
    } else {
        Severity::Warning
    }
}

/// The name of an object at the start of a title.
fn label(object: &ObjectRef) -> String {
    let (place, name) = (&object.key.namespace, &object.key.name);
    match &*object.kind {
        "Node" => format!("node {name}:"),
        "storage" => format!("storage {name} on {place}:"),
        "pve-node" => format!("host {name}:"),
        _ if object.is_guest() => format!("{} {name}", object.kind),
        _ => object.short(),
    }
}
