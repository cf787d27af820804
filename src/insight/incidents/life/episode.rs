//! One occurrence of an incident.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{
    domain::{Key, Kind, Lookup, ObjectRef, Time, distinct, join_truncated},
    insight::{
        diagnosis::causes,
        incidents::types::{Incident, Severity},
        volumes::{
            keeping::{is_bound, is_kept},
            terminating::is_at_risk,
        },
    },
    inventory::Inventory,
    mask::Masked,
    text::fit,
};

const MAX_TEXT: usize = 300;
const MAX_NAMES: usize = 8;
const DATA_AT_RISK: [&str; 10] = [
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
];

/// Whether waiting can lose data, so that the incident cannot be snoozed.
pub(crate) fn is_data_at_risk(cause: &str) -> bool {
    DATA_AT_RISK.contains(&cause)
}

pub(super) fn stored_text(text: &str) -> String {
    fit(&Masked::message(text), MAX_TEXT)
}

fn volumes_at_risk(incident: &Incident, inventory: &Inventory) -> BTreeMap<String, String> {
    let objects = [&incident.root, &incident.subject]
        .into_iter()
        .chain(incident.held_up());
    let pvcs = objects.filter(|object| object.kind == Kind::Claim.as_str());
    pvcs.filter_map(|pvc| inventory.claims.get(&pvc.key))
        .filter(|pvc| is_at_risk(inventory, pvc))
        .map(|pvc| (pvc.meta.key.to_string(), pvc.volume.to_string()))
        .collect()
}

/// The user's decision to accept an incident as it was.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Snooze {
    pub reason: String,
    /// It also ends when the incident gets worse.
    pub until: Option<Time>,
    /// When it was set or ended. Of two consoles, the later one decides.
    pub(super) at: Time,
    cause: String,
    critical: bool,
    blocks: usize,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Episode {
    /// The latest ID of its incident.
    pub id: String,
    /// The kind, the namespace and the name of its root and its subject. A pod stands as its workload.
    pub(super) objects: [[String; 3]; 2],
    pub cause: String,
    pub title: String,
    pub critical: bool,
    pub began: Time,
    /// When a console first saw it.
    pub noticed: Time,
    /// Whether the user has yet to open it.
    pub new: bool,
    pub snooze: Option<Snooze>,
    pub ended: Option<Time>,
    /// The last change to its objects before it ended, if one was seen.
    pub ended_after: Option<String>,
    /// Whether it has turned out to be a part of another incident.
    pub merged: bool,
    /// When a console last saw it. If that is long before `ended`, it ended in between.
    pub seen: Time,
    /// The PVCs whose data it has put at risk, each with its PV. Once it has ended, only those whose data
    /// was deleted.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) volumes: BTreeMap<String, String>,
    /// Since when the scans have not found it.
    #[serde(skip)]
    pub absent: Option<Time>,
    /// Whether its cause is unknown, or only in an old log. That does not replace what was known.
    #[serde(skip)]
    pub(super) is_vague: bool,
    #[serde(skip)]
    pub(super) alerts: Vec<ObjectRef>,
    /// What it blocks, apart from pods, which come and go.
    #[serde(skip)]
    pub(super) blocked: Vec<ObjectRef>,
}

impl Episode {
    pub(crate) fn of(incident: &Incident, inventory: &Inventory, now: Time) -> Self {
        let objects =
            [&incident.root, &incident.subject].map(|object| inventory.workload_of(object));
        Self {
            id: stored_text(&incident.id),
            objects: objects
                .map(|it| [it.kind, it.key.namespace, it.key.name].map(|part| part.to_string())),
            cause: incident.cause.to_string(),
            title: stored_text(&incident.title),
            critical: incident.severity == Severity::Critical,
            began: incident.since.map_or(now, |since| since.min(now)),
            noticed: now,
            seen: now,
            volumes: volumes_at_risk(incident, inventory),
            is_vague: incident.known_cause().is_none(),
            blocked: incident
                .held_up()
                .filter(|it| it.kind != "Pod" && it.kind != "Job")
                .cloned()
                .collect(),
            ..Self::default()
        }
    }

    /// Returns its root and its subject.
    pub(crate) fn objects(&self) -> [ObjectRef; 2] {
        self.objects
            .each_ref()
            .map(|[kind, namespace, name]| ObjectRef::new(kind, namespace, name))
    }

    /// Whether both have one cause at one object.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        (&self.objects[0], &self.cause) == (&other.objects[0], &other.cause)
    }

    /// Whether one may continue the other: reading a log can move an incident to its root cause.
    pub(crate) fn is_related(&self, other: &Self) -> bool {
        self.objects.iter().any(|own| other.objects.contains(own))
    }

    /// Takes over what a later scan says.
    pub(super) fn follow(&mut self, mut current: Self) {
        if current.is_vague && !self.is_vague {
            current.blocked = distinct(self.blocked.drain(..).chain(current.blocked)).collect();
            (
                current.title,
                current.cause,
                current.objects,
                current.is_vague,
            ) = (
                self.title.clone(),
                self.cause.clone(),
                self.objects.clone(),
                false,
            );
        }
        current.volumes.append(&mut self.volumes);
        let alerts = distinct(self.alerts.drain(..).chain(current.alerts.clone())).collect();
        *self = Self {
            began: self.began,
            noticed: self.noticed,
            new: self.new,
            snooze: self.snooze.take(),
            alerts,
            ..current
        };
    }

    /// Forgets the volumes that have outlived it. One that was not read is not known to be deleted.
    pub(super) fn settle_volumes(&mut self, inventory: &Inventory) {
        self.volumes.retain(|_, name| {
            match inventory.look_up(Kind::Volume, &inventory.volumes, &Key::new("", name)) {
                Lookup::Found(pv) => !is_kept(pv) && !is_bound(pv),
                Lookup::Absent => inventory
                    .keeping()
                    .saved
                    .iter()
                    .all(|saved| saved.name != *name),
                Lookup::NotRead(_) => false,
            }
        });
    }

    /// Names the PVCs whose data was deleted, if it has ended that way.
    pub(crate) fn loss(&self) -> Option<String> {
        let pvcs = Vec::from_iter(self.volumes.keys());
        (self.ended.is_some() && !pvcs.is_empty())
            .then(|| format!("data deleted: {}", join_truncated(&pvcs, MAX_NAMES)))
    }

    pub(crate) fn snoozed(&self, now: Time) -> Option<&Snooze> {
        self.snooze
            .as_ref()
            .filter(|it| self.ended.is_none() && it.until.is_none_or(|until| now < until))
    }

    /// Snoozes it or, with `until` at `now`, ends that.
    pub(crate) fn set_snooze(&mut self, reason: &str, until: Option<Time>, now: Time) {
        self.snooze = Some(Snooze {
            reason: stored_text(reason),
            until,
            at: now,
            cause: self.cause.clone(),
            critical: self.critical,
            blocks: self.blocked.len(),
        });
        self.new = false;
    }

    pub(super) fn is_worse_than(&self, accepted: &Snooze) -> bool {
        self.critical && !accepted.critical
            || self.blocked.len() > accepted.blocks
            || is_data_at_risk(&self.cause)
            || self.cause != accepted.cause && !self.is_vague
    }
}
