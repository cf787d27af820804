//! A survey: every object that may be in trouble is diagnosed, and equal roots become one incident.

use std::collections::{BTreeMap, BTreeSet};

use super::{Consequence, Incident, Severity};
use crate::{
    domain::{Kind, LogKey, ObjectRef, Text, Time, WorkloadKind},
    insight::{
        Level,
        capacity::{Loss, losses},
        diagnosis::{Case, Diagnosis, Evidence, diagnose},
        troubles::{Trouble, troubles},
    },
    inventory::Inventory,
};

/// Kinds whose diagnosis knows what is on its way or waits as designed: no fault found is none.
const LOOKED_THROUGH: [&str; 4] = ["Application", "Certificate", "PersistentVolumeClaim", "Pod"];
/// The cause of a claim whose first pod finds no node.
const FOR_ITS_POD: &str = "wait-for-first-consumer-consumer-unschedulable";
/// Below this a cause is a guess, not a root that collects consequences.
const SURE: f64 = 0.5;

/// What a survey found.
#[derive(Clone, Debug, Default)]
pub struct Survey {
    /// Incidents, worst first.
    pub incidents: Vec<Incident>,
    /// The diagnosis of each object that was looked at.
    pub diagnoses: BTreeMap<ObjectRef, Diagnosis>,
    /// What the loss of each blade would mean, where that was tried.
    pub losses: Vec<Loss>,
    /// Objects that were asked about and are not known (any more).
    pub unknown: Vec<ObjectRef>,
}

impl Survey {
    /// Logs that would help.
    #[must_use]
    pub fn wanted(&self) -> Vec<LogKey> {
        let all: BTreeSet<&LogKey> = self
            .diagnoses
            .values()
            .flat_map(|one| &one.wanted)
            .collect();
        all.into_iter().cloned().collect()
    }

    /// The incident that an object is the root of, or else one that holds it up.
    #[must_use]
    pub fn incident_of(&self, object: &ObjectRef) -> Option<&Incident> {
        incident_of(&self.incidents, object)
    }
}

/// Of these incidents the one that an object is the root of, or else one that holds it up.
#[must_use]
pub fn incident_of<'a>(incidents: &'a [Incident], object: &ObjectRef) -> Option<&'a Incident> {
    let mut all = incidents.iter();
    let is_root = |one: &&Incident| one.subject == *object || one.root == *object;
    let holds = |one: &&Incident| {
        let mut held = one.holds_up.iter();
        held.any(|held| held.objects.contains(object))
    };
    all.clone().find(is_root).or_else(|| all.find(holds))
}

/// Surveys everything, and looks into these objects too: they make no incidents of their own.
#[must_use]
pub fn survey_with(case: &Case<'_>, also: &[ObjectRef]) -> Survey {
    let mut out = survey(case);
    for object in also {
        if out.diagnoses.contains_key(object) {
            continue;
        }
        match diagnose(case, object) {
            Some(found) => {
                out.diagnoses.insert(object.clone(), found);
            }
            None => out.unknown.push(object.clone()),
        }
    }
    out
}

/// Surveys everything.
#[must_use]
pub fn survey(case: &Case<'_>) -> Survey {
    let mut out = Survey::default();
    let suspects = suspects(case);
    let mut roots = Roots {
        unwell: suspects.iter().map(|one| one.object.clone()).collect(),
        incidents: BTreeMap::new(),
    };
    for one in suspects {
        let Some(found) = diagnose(case, &one.object) else {
            // nothing the rules speak of, as a guest or a storage of Proxmox: the trouble stands for itself
            roots.stand_alone(&one);
            continue;
        };
        if found.fault {
            roots.place(case.inventory, &one, &found);
        } else if !found.on_its_way
            && !one.what.is_empty()
            && !LOOKED_THROUGH.contains(&&*one.object.kind)
        {
            roots.stand_alone(&one);
        }
        out.diagnoses.insert(one.object, found);
    }
    out.incidents = roots.incidents.into_values().collect();
    out.losses = losses(case.inventory);
    absorb(&mut out.incidents);
    out.incidents.sort_by(|a, b| {
        (b.severity, b.blocked(), a.since)
            .cmp(&(a.severity, a.blocked(), b.since))
            .then_with(|| a.id.cmp(&b.id))
    });
    out
}

/// Everything that may be in trouble, and the controllers above it. Where only a diagnosis can tell, the
/// state is empty.
fn suspects(case: &Case<'_>) -> Vec<Trouble> {
    let inventory = case.inventory;
    let warning = |object: ObjectRef, what: String, since: Option<Time>| Trouble {
        level: Level::Warning,
        object,
        what,
        why: String::new(),
        since,
    };
    let mut out = troubles(inventory, case.profile, case.now);
    for kind in [
        WorkloadKind::Deployment,
        WorkloadKind::StatefulSet,
        WorkloadKind::DaemonSet,
    ] {
        let all = inventory.workloads(kind).iter();
        let short = all.filter(|one| one.ready < one.desired || one.is_refused());
        out.extend(short.map(|one| warning(one.reference(), one.ready_words(), None)));
    }
    out.extend(quiet(inventory).map(|object| warning(object, String::new(), None)));
    let volumes = inventory.data_volumes.iter();
    let unfinished = volumes.filter(|one| &*one.phase != "Succeeded");
    out.extend(unfinished.map(|one| {
        let object = one.reference();
        warning(object, one.phase.to_string(), one.meta.created.time())
    }));
    // the worst word about an object comes first
    let mut seen = BTreeSet::new();
    out.retain(|one| seen.insert(one.object.clone()));
    out
}

/// What can be stuck without a pod that shows it.
fn quiet(inventory: &Inventory) -> impl Iterator<Item = ObjectRef> {
    let idle = inventory
        .jobs
        .iter()
        .filter(|one| !one.suspended && one.active + one.succeeded + one.failed == 0);
    let growing = inventory
        .claims
        .iter()
        .filter(|one| !one.capacity.is_zero() && one.requested > one.capacity);
    let going = inventory
        .namespaces
        .iter()
        .filter(|one| one.meta.deleting.is_some());
    (inventory.vmis.iter().map(|one| one.reference()))
        .chain(
            inventory
                .cron_jobs
                .iter()
                .map(|one| Kind::CronJob.at(&one.meta.key)),
        )
        .chain(idle.map(|one| one.reference()))
        .chain(growing.map(|one| one.reference()))
        .chain(going.map(|one| one.reference()))
}

/// Incidents in the making.
struct Roots {
    /// All that may be in trouble.
    unwell: BTreeSet<ObjectRef>,
    /// By what has to be fixed, and the cause.
    incidents: BTreeMap<(ObjectRef, Text), Incident>,
}

impl Roots {
    /// Makes an incident of a trouble whose cause is not known.
    fn stand_alone(&mut self, trouble: &Trouble) {
        let object = &trouble.object;
        let cause = Text::from("trouble");
        let at = (object.clone(), cause.clone());
        self.incidents.entry(at).or_insert_with(|| Incident {
            id: format!("{}:{}", object.short(), trouble.what).into(),
            severity: severity(trouble),
            title: format!("{} {}", spoken(object), trouble.what),
            root: object.clone(),
            cause,
            confidence: 1.0,
            since: trouble.since,
            evidence: trouble.why.clone(),
            holds_up: Vec::new(),
            subject: object.clone(),
        });
    }

    /// Puts a trouble under the root that its diagnosis found.
    fn place(&mut self, inventory: &Inventory, trouble: &Trouble, found: &Diagnosis) {
        let object = &trouble.object;
        let Some(first) = found.first() else {
            return self.stand_alone(trouble);
        };
        // a claim that waits for its pod is held up by what holds up the pod
        let mut of_pod = found
            .causes
            .iter()
            .skip(1)
            .filter(|one| one.object == first.object || &*one.object.kind == "Node");
        let first = of_pod
            .next()
            .filter(|_| &*first.id == FOR_ITS_POD)
            .unwrap_or(first);
        // why may be a guess, but that it is the pod below which fails is none
        let root = if first.confidence >= SURE || self.unwell.contains(&first.object) {
            &first.object
        } else {
            object
        };
        // replicas that fail alike are one incident, which is not over when one of them is replaced
        let whole = inventory.workload_of(root);
        let at = (whole.clone(), first.id.clone());
        let incident = self.incidents.entry(at).or_insert_with(|| Incident {
            id: format!("{}:{}", whole.short(), first.id).into(),
            severity: severity(trouble),
            title: first.title.clone(),
            root: root.clone(),
            cause: first.id.clone(),
            confidence: first.confidence,
            since: trouble.since,
            evidence: first
                .evidence
                .first()
                .map_or_else(String::new, Evidence::alone),
            holds_up: Vec::new(),
            subject: object.clone(),
        });
        incident.severity = incident.severity.max(severity(trouble));
        incident.since = match (incident.since, trouble.since) {
            (Some(a), Some(b)) => Some(a.min(b)),
            (a, b) => a.or(b),
        };
        if first.confidence > incident.confidence {
            incident.confidence = first.confidence;
            incident.title.clone_from(&first.title);
            incident.subject = object.clone();
        }
        if *object != incident.root {
            hold_up(incident, object);
        }
    }
}

fn severity(trouble: &Trouble) -> Severity {
    if trouble.level == Level::Critical {
        Severity::Critical
    } else {
        Severity::Warning
    }
}

/// An object as one speaks of it, where its reference is no word of the field.
fn spoken(object: &ObjectRef) -> String {
    let (place, name) = (&object.key.namespace, &object.key.name);
    match &*object.kind {
        "Node" => format!("node {name}:"),
        "storage" => format!("storage {name} on {place}:"),
        "pve-node" => format!("host {name}:"),
        _ if object.is_guest() => format!("{} {name}", object.kind),
        _ => object.short(),
    }
}

fn hold_up(incident: &mut Incident, object: &ObjectRef) {
    let at = incident
        .holds_up
        .iter()
        .position(|held| held.kind == object.kind);
    match at {
        Some(at) => {
            let objects = &mut incident.holds_up[at].objects;
            if !objects.contains(object) {
                objects.push(object.clone());
            }
        }
        None => incident.holds_up.push(Consequence {
            kind: object.kind.clone(),
            objects: vec![object.clone()],
        }),
    }
}

/// An incident whose root is itself held up by another one belongs to that one.
fn absorb(incidents: &mut Vec<Incident>) {
    let mut at = 0;
    while at < incidents.len() {
        let root = incidents[at].root.clone();
        let above = incidents.iter().position(|other| {
            other.root != root
                && other
                    .holds_up
                    .iter()
                    .any(|held| held.objects.contains(&root))
                && other.confidence >= incidents[at].confidence
        });
        match above {
            Some(above) => {
                let gone = incidents.remove(at);
                let above = if above > at { above - 1 } else { above };
                for held in gone.holds_up {
                    for object in held.objects {
                        if incidents[above].root != object {
                            hold_up(&mut incidents[above], &object);
                        }
                    }
                }
                incidents[above].severity = incidents[above].severity.max(gone.severity);
            }
            None => at += 1,
        }
    }
}
