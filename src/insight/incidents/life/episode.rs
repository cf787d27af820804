//! One occurrence of an incident.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{bell::Urgency, snooze::Snooze};
use crate::{
    domain::{
        Conditions, Key, Kind, Object, ObjectRef, Time, declared::manifest::without_hash, distinct,
    },
    insight::{
        commits::{GitTrace, commit_remark},
        diagnosis::causes,
        health::crashes::Crash,
        incidents::types::{Incident, Severity, is_known_cause},
        repair::FixCommit,
        volumes::{
            keeping::is_kept,
            released::{former_pvc, predecessors},
            terminating::{is_at_risk, is_being_deleted},
        },
    },
    inventory::{Inventory, LastPvc},
    mask::Masked,
    text::fit,
};

const MAX_TEXT: usize = 300;
/// The cause of an episode about a PV that is gone, while nothing shows what became of its data.
pub(super) const PV_VANISHED: &str = "pv-vanished";
const DATA_AT_RISK: [&str; 11] = [
    causes::DB_DATA_CORRUPT,
    causes::FILESYSTEM_CORRUPT,
    causes::LVM_THIN_POOL_FULL,
    causes::NAMESPACE_DELETES_PVCS,
    causes::PVC_PROTECTION_IN_USE,
    causes::PVE_DISK_FAILING,
    causes::PVE_THIN_POOL_FULL,
    causes::PVE_ZFS_POOL_UNHEALTHY,
    causes::PV_LOST,
    causes::REBIND_UNFINISHED,
    causes::SEALING_KEY_GONE,
];

/// Whether waiting can lose data, so that the incident cannot be snoozed.
pub(crate) fn is_data_at_risk(cause: &str) -> bool {
    DATA_AT_RISK.contains(&cause)
}

pub(super) fn stored_text(text: &str) -> String {
    fit(&Masked::message(text), MAX_TEXT)
}

/// Returns the workload of a pod, the CronJob of a Job, the generator of a ConfigMap or Secret, or else the
/// object. Pods, Jobs and generated objects come and go.
pub(crate) fn lasting(inventory: &Inventory, object: &ObjectRef) -> ObjectRef {
    if matches!(&*object.kind, "ConfigMap" | "Secret")
        && let Some(generator) = without_hash(&object.key.name)
    {
        return ObjectRef::new(&object.kind, &object.key.namespace, generator);
    }
    let object = inventory.workload_of(object);
    let Some(Object::Job(job)) = inventory.object(&object) else {
        return object;
    };
    match job.meta.controller() {
        Some(owner) if owner.kind == "CronJob" => {
            ObjectRef::new(&owner.kind, job.meta.namespace(), &owner.name)
        }
        _ => object,
    }
}

/// How an episode has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Ending {
    /// Its object works, and has for longer than it ran before its last crash.
    Repaired,
    /// The volume that it put at risk is kept, or is bound again.
    Rescued,
    /// Its object was deleted, stopped or silenced.
    Removed,
    /// Data was deleted that nobody had given up.
    Lost,
}

impl Ending {
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::Repaired => "repaired",
            Self::Rescued => "rescued",
            Self::Removed => "removed",
            Self::Lost => "lost",
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Episode {
    /// The latest ID of its incident.
    pub id: String,
    /// The kind, the namespace and the name of its root and its subject. See [`lasting`].
    pub(super) objects: [[String; 3]; 2],
    /// The worst cause that it has had.
    pub cause: String,
    pub title: String,
    pub critical: bool,
    pub began: Time,
    /// When a console first saw it. For what only a comparison has shown, when it began.
    pub noticed: Time,
    /// Whether the user has yet to open it.
    pub new: bool,
    pub snooze: Option<Snooze>,
    pub ended: Option<Time>,
    /// The last change to its objects before it ended, if one was seen.
    pub ended_after: Option<String>,
    /// The ID of the commit that caused it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub broken_by: Option<String>,
    /// The ID of the commit that addressed it, and was synced before it was repaired.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repaired_by: Option<String>,
    /// Whether it has turned out to be a part of another incident.
    pub merged: bool,
    /// When it was last known to go on. If that is long before `ended`, it ended in between.
    pub seen: Time,
    /// The PVCs whose data it has put at risk, each with its PV. Once it has ended, only those whose data
    /// was deleted.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub volumes: BTreeMap<String, String>,
    /// The PVCs that have lost or are losing a kept volume, each with that PV.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub kept: BTreeMap<String, String>,
    /// The PVC whose volume was deleted, as it was last seen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) last_pvc: Option<LastPvc>,
    /// `None` while it is open, and if it has ended without evidence of how.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ending: Option<Ending>,
    /// What shows its ending.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub evidence: String,
    /// When the user acknowledged its loss.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub acknowledged: Option<Time>,
    /// The number of its crashes, failed Jobs or reboots that were counted.
    #[serde(default)]
    pub(super) count: u32,
    /// The seconds for which its containers must run to show that they no longer crash.
    #[serde(default)]
    pub(super) proof: i64,
    /// The nodes that went down, if it is about that.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<String>,
    /// Whether those nodes restarted for an update.
    #[serde(default)]
    pub(super) is_update: bool,
    #[serde(skip)]
    pub tracking: Tracking,
}

/// What one console knows of an episode, and does not store.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Tracking {
    /// Since when the scans have not found it.
    pub absent: Option<Time>,
    /// What it waits for to end, while it is absent.
    pub awaited: Option<String>,
    /// The last commit that was seen to address it.
    pub fix: Option<FixCommit>,
    /// When the commit that a scan blames was made or synced, whichever is earlier.
    pub(super) blamed_at: Option<Time>,
    /// The last cause that a scan knew.
    pub(super) cause: Option<String>,
    /// Whether the cause in its title is unknown, or only in an old log.
    pub(super) is_vague: bool,
    /// Whether its subject has just been created.
    pub(super) is_young: bool,
    pub(super) alerts: Vec<ObjectRef>,
    /// What it blocks, apart from pods and Jobs.
    pub(super) blocked: Vec<ObjectRef>,
    /// How urgent it is, and since when without a break.
    pub(super) urgent: Option<(Urgency, Time)>,
    /// The urgency that it has had for long enough to ring.
    pub(super) due: Option<Urgency>,
    /// The urgency that the user was told of.
    pub(super) announced: Option<Urgency>,
}

fn involved(incident: &Incident) -> impl Iterator<Item = &ObjectRef> {
    let own = [&incident.root, &incident.subject];
    own.into_iter().chain(incident.held_up())
}

fn pvcs(incident: &Incident) -> impl Iterator<Item = &Key> {
    let pvcs = involved(incident).filter(|object| object.kind == Kind::Claim.as_str());
    pvcs.map(|pvc| &pvc.key)
}

fn kept_volumes(incident: &Incident, inventory: &Inventory) -> BTreeMap<String, String> {
    let of_pvc = |key: &Key| {
        let pvc = inventory.claims.get(key);
        let leaving = pvc.filter(|pvc| is_being_deleted(inventory, pvc));
        let own = leaving.and_then(|pvc| inventory.volumes.find("", &pvc.volume));
        let former = || predecessors(inventory, key).first().copied();
        let pv = own.filter(|pv| is_kept(pv)).or_else(former)?;
        Some((key.to_string(), pv.meta.name().to_string()))
    };
    let of_pv = match inventory.object(&incident.root) {
        Some(Object::Volume(pv)) => {
            former_pvc(&pv).map(|pvc| (pvc.to_string(), pv.meta.name().to_string()))
        }
        _ => None,
    };
    pvcs(incident).filter_map(of_pvc).chain(of_pv).collect()
}

fn nodes_down(incident: &Incident, inventory: &Inventory) -> Vec<String> {
    if !matches!(
        &*incident.cause,
        causes::NODE_NOT_READY | causes::NODE_RETURNED
    ) {
        return Vec::new();
    }
    let nodes = involved(incident).filter(|object| object.kind == Kind::Node.as_str());
    let is_down = |object: &&ObjectRef| {
        let node = inventory.nodes.get(&object.key);
        **object == incident.root
            || node.is_some_and(|node| !node.conditions.as_slice().holds("Ready"))
    };
    distinct(nodes.filter(is_down).map(|node| node.key.name.to_string())).collect()
}

/// Returns how long the pods of an incident must run, by the latest of their crashes.
fn proof(incident: &Incident, inventory: &Inventory) -> i64 {
    let pods = involved(incident).filter(|object| object.kind == Kind::Pod.as_str());
    let pods = pods.filter_map(|pod| inventory.pods.get(&pod.key));
    let crashes = pods.filter_map(|pod| Crash::last_of(inventory, pod));
    let latest = crashes.max_by_key(|crash| crash.at);
    latest.map_or(0, Crash::proof_seconds)
}

fn parts(object: &ObjectRef) -> [String; 3] {
    [&object.kind, &object.key.namespace, &object.key.name].map(ToString::to_string)
}

impl Episode {
    pub(crate) fn of(incident: &Incident, inventory: &Inventory, now: Time) -> Self {
        let pvcs = pvcs(incident).filter_map(|pvc| inventory.claims.get(pvc));
        let at_risk = Vec::from_iter(pvcs.filter(|pvc| is_at_risk(inventory, pvc)));
        let volumes = at_risk.iter();
        let volumes = volumes.map(|pvc| (pvc.meta.key.to_string(), pvc.volume.to_string()));
        let blocked = incident.held_up();
        let blocked = blocked.filter(|object| !matches!(&*object.kind, "Pod" | "Job"));
        let urgency = Urgency::of(incident, &at_risk, inventory);
        let nodes = nodes_down(incident, inventory);
        let mut episode = Self {
            id: stored_text(&incident.id),
            objects: [&incident.root, &incident.subject]
                .map(|object| parts(&lasting(inventory, object))),
            cause: incident.cause.to_string(),
            title: stored_text(&incident.title),
            critical: incident.severity == Severity::Critical,
            began: incident.since.map_or(now, |since| since.min(now)),
            noticed: now,
            seen: now,
            volumes: volumes.collect(),
            kept: kept_volumes(incident, inventory),
            proof: if nodes.is_empty() && !incident.is_maintenance() {
                proof(incident, inventory)
            } else {
                0
            },
            nodes,
            tracking: Tracking {
                cause: incident.known_cause().map(str::to_owned),
                is_vague: incident.known_cause().is_none(),
                blocked: blocked.cloned().collect(),
                urgent: urgency.map(|urgency| (urgency, now)),
                ..Tracking::default()
            },
            ..Self::default()
        };
        if episode.is_maintenance() {
            episode.describe_maintenance(incident, inventory);
        }
        episode
    }

    /// Notes the commits that Git shows. The title leaves them out, because it may outlast them.
    pub(super) fn add_trace(&mut self, incident: &Incident, trace: &GitTrace) {
        self.tracking.fix.clone_from(&trace.fix);
        let Some(commit) = &trace.commit else { return };
        if let Some(title) = incident.title.strip_suffix(&commit_remark(&commit.id)) {
            self.title = stored_text(title);
            self.broken_by = Some(commit.id.clone());
            self.tracking.blamed_at = Some(commit.at.min(commit.deployed));
        }
    }

    /// Returns an episode that a comparison has shown, and that no scan finds.
    pub(super) fn unseen(object: &ObjectRef, cause: &str, title: &str, period: [Time; 2]) -> Self {
        let [began, seen] = period;
        Self {
            id: stored_text(&format!("{}:{cause}", object.short())),
            objects: [parts(object), parts(object)],
            cause: cause.into(),
            title: stored_text(title),
            began,
            noticed: began,
            new: true,
            seen,
            tracking: Tracking {
                absent: Some(seen),
                is_vague: true,
                ..Tracking::default()
            },
            ..Self::default()
        }
    }

    /// Returns its root and its subject.
    pub(crate) fn objects(&self) -> [ObjectRef; 2] {
        self.objects
            .each_ref()
            .map(|[kind, namespace, name]| ObjectRef::new(kind, namespace, name))
    }

    /// Whether an object is its root or its subject.
    pub(crate) fn is_about(&self, object: &ObjectRef) -> bool {
        let wanted = [&*object.kind, &*object.key.namespace, &*object.key.name];
        self.objects.iter().any(|own| *own == wanted)
    }

    /// Whether it is about an object, or blocks it.
    pub(super) fn involves(&self, object: &ObjectRef) -> bool {
        self.is_about(object) || self.tracking.blocked.contains(object)
    }

    /// Whether both have one cause at one object.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        (&self.objects[0], &self.cause) == (&other.objects[0], &other.cause)
    }

    /// Whether one may continue the other: reading a log can move an incident to its root cause. The
    /// absence of a node continues only that of the same node, and a maintenance only itself.
    pub(crate) fn is_related(&self, other: &Self) -> bool {
        if self.is_maintenance() || other.is_maintenance() {
            self.is_like(other)
        } else if self.nodes.is_empty() && other.nodes.is_empty() {
            self.objects.iter().any(|own| other.objects.contains(own))
        } else {
            self.nodes.iter().any(|own| other.nodes.contains(own))
        }
    }

    pub(super) fn is_vanishing(&self) -> bool {
        self.cause == PV_VANISHED
    }

    pub(super) fn has_volumes(&self) -> bool {
        !(self.volumes.is_empty() && self.kept.is_empty())
    }

    /// Orders the causes of one episode: data first, then what is known, then what is critical.
    fn gravity(&self) -> [bool; 4] {
        let is_known = !self.tracking.is_vague
            && is_known_cause(&self.cause)
            && self.cause != causes::CONTAINER_CRASHED;
        [
            !self.volumes.is_empty(),
            self.has_volumes(),
            is_known,
            self.critical,
        ]
    }

    /// Takes over what a later scan says. It keeps its start and its worst cause.
    pub(super) fn follow(&mut self, current: Self) {
        // The stages of a repair have symptoms of their own.
        let is_as_grave = current.gravity() >= self.gravity()
            && (self.tracking.fix.is_none() || current.has_volumes() || self.is_like(&current));
        let has_more_at_risk = current
            .volumes
            .keys()
            .any(|pvc| !self.volumes.contains_key(pvc));
        let own = &mut self.tracking;
        let found = current.tracking;
        if is_as_grave {
            self.title = current.title;
            self.cause = current.cause;
            self.objects = current.objects;
            own.is_vague = found.is_vague;
            own.blocked.clear();
        }
        // A commit that came after the first symptom is never its cause.
        if self.broken_by.is_none() && found.blamed_at.is_some_and(|at| at <= self.noticed) {
            self.broken_by = current.broken_by;
        }
        own.fix = found.fix.or(own.fix.take());
        own.absent = None;
        own.awaited = None;
        own.cause = found.cause.or(own.cause.take());
        own.alerts = distinct(own.alerts.drain(..).chain(found.alerts)).collect();
        own.blocked = distinct(own.blocked.drain(..).chain(found.blocked)).collect();
        if own.urgent.map(|(urgency, _)| urgency) != found.urgent.map(|(urgency, _)| urgency) {
            own.urgent = found.urgent;
        }
        if has_more_at_risk {
            own.announced = None;
        }
        self.id = current.id;
        self.seen = current.seen;
        self.critical |= current.critical;
        self.volumes.extend(current.volumes);
        for (pvc, pv) in current.kept {
            self.kept.entry(pvc).or_insert(pv);
        }
        self.nodes = distinct(self.nodes.drain(..).chain(current.nodes)).collect();
        if current.proof > 0 {
            self.proof = current.proof;
        }
    }

    /// Opens an episode again that has turned out to go on.
    pub(super) fn reopen(&mut self) {
        self.ended = None;
        self.ended_after = None;
        self.repaired_by = None;
        self.ending = None;
        self.evidence.clear();
    }

    /// Returns its title, with the number of its crashes or failed Jobs, and the commit that caused it.
    pub(crate) fn headline(&self) -> String {
        self.counted_title()
            + &self
                .broken_by
                .as_deref()
                .map(commit_remark)
                .unwrap_or_default()
    }

    pub(crate) fn counted_title(&self) -> String {
        let is_own_title = [" crashed", " failed", " restarted"]
            .iter()
            .any(|verb| self.title.ends_with(verb));
        let times = match self.count {
            _ if self.is_maintenance() => return self.title.clone(),
            0 => return self.title.clone(),
            1 => "once".to_owned(),
            count => format!("{count} times"),
        };
        match (is_own_title, self.proof) {
            (true, _) => format!("{} {times}", self.title),
            (false, 0) => format!("{} (failed {times})", self.title),
            (false, _) => format!("{} (crashed {times})", self.title),
        }
    }

    /// Returns the word for how it has ended.
    pub(crate) fn outcome(&self) -> &'static str {
        match self.ending {
            Some(Ending::Repaired) if self.is_maintenance() => "completed",
            Some(ending) => ending.as_str(),
            None if self.is_vanishing() => "unknown",
            None => "ended",
        }
    }
}
