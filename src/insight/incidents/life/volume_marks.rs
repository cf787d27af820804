//! The last sighting of each PV: its reclaim policy, its phase and its users.

use std::{cmp::Reverse, collections::BTreeMap};

use serde::{Deserialize, Serialize};

use super::{episode::lasting, summary::MAX_MARKS};
use crate::{
    domain::{Claim, Kind, Text, Time, Volume, distinct, seconds_between},
    insight::volumes::{
        keeping::{
            LeftAlone, RETAIN, bound_pvc, former_temporary_use, is_bound, is_kept, why_left_alone,
        },
        released::is_displaced,
        terminating::{is_being_deleted, mounted_by},
    },
    inventory::{Inventory, SavedVolume},
};

pub(super) const DELETE: &str = "Delete";
const MAX_USERS: usize = 3;
/// Seconds for which a console remembers a user that is gone. One deletion takes the pods before their PVC.
const USE_LINGERS_SECS: i64 = 60;
/// Seconds for which the mark of a PV outlasts it, so that no other console brings the PV back.
const GONE_SECS: i64 = 7 * 86_400;
/// A mark that is further in the future is that of a clock which was wrong.
const CLOCK_SLACK_SECS: i64 = 60;

/// By the name of the PV.
pub(super) type VolumeMarks = BTreeMap<Text, VolumeMark>;

/// The times of one look at the PVs.
#[derive(Clone, Copy)]
pub(crate) struct Look {
    /// The list is at least this recent. It says nothing of what another process has seen since.
    pub listed: Time,
    pub now: Time,
    /// Whether another look follows shortly.
    pub can_wait: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct VolumeMark {
    pub uid: Text,
    /// Its last PVC, as `NAMESPACE/NAME`.
    pub pvc: String,
    pub pvc_uid: Text,
    /// Whether an Argo CD Application had the PVC.
    pub is_managed: bool,
    pub seen: Time,
    /// Its reclaim policy. Releases that stored none had marks only for the PVs without Retain.
    pub policy: Text,
    pub phase: Text,
    /// When it was last seen with its PVC.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bound: Option<Time>,
    /// Some of the workloads, VMs and pods that used the PVC before its deletion began.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub users: Vec<String>,
    /// When those were last seen.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub used: Option<Time>,
    /// Whether it has turned out to be temporary or excluded.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_left_alone: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_displaced: bool,
    /// Whether the journal has its manifest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_journalled: bool,
    /// When the PV was found to be gone.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gone: Option<Time>,
    /// Since when the PV has been missing, while a console waits to judge that.
    #[serde(skip)]
    pub missed: Option<Time>,
}

fn is_left_alone(inventory: &Inventory, pv: &Volume, pvc: &Claim) -> bool {
    matches!(
        why_left_alone(pv, pvc, &inventory.keeping().exclusions),
        Some(LeftAlone::Temporary(_) | LeftAlone::Excluded(_))
    )
}

/// Whether a PV holds data that is meant to last.
fn has_lasting_data(inventory: &Inventory, pv: &Volume) -> bool {
    match bound_pvc(inventory, pv) {
        Some(pvc) => !is_left_alone(inventory, pv, pvc),
        None => {
            is_kept(pv) && pv.claim.is_some() && !is_bound(pv) && former_temporary_use(pv).is_none()
        }
    }
}

fn users_of(inventory: &Inventory, pvc: &Claim) -> Vec<String> {
    let pods = inventory.pods_of_claim(&pvc.meta.key);
    let pods = pods.filter(|pod| !pod.is_finished()).take(MAX_USERS);
    let mut users = Vec::from_iter(pods.map(|pod| lasting(inventory, &pod.reference())));
    if users.is_empty() {
        users = mounted_by(inventory, &pvc.meta.key);
    }
    let names = users
        .iter()
        .map(|user| format!("{} {}", user.kind, user.key.name));
    distinct(names).take(MAX_USERS).collect()
}

impl VolumeMark {
    /// Returns the time of the last news of the PV, unless that is from a wrong clock.
    fn dated(&self, now: Time) -> Option<Time> {
        Some(self.gone.unwrap_or(self.seen))
            .filter(|at| seconds_between(now, *at) <= CLOCK_SLACK_SECS)
    }

    /// Whether it knows more than a look does.
    pub(super) fn is_newer_than(&self, look: Look) -> bool {
        self.dated(look.now) > Some(look.listed)
    }

    /// Returns the last reclaim policy that this machine knows the PV to have had. The journal gets a
    /// manifest only from a PV with Retain.
    pub(super) fn last_policy(&self, inventory: &Inventory, saved: Option<&SavedVolume>) -> Text {
        match inventory.removed_volume(&self.uid) {
            Some(last) => last.reclaim.clone(),
            None if self.gone.is_none()
                && saved.is_some_and(|summary| summary.saved > self.seen) =>
            {
                RETAIN.into()
            }
            None if self.policy.is_empty() => DELETE.into(),
            None => self.policy.clone(),
        }
    }

    fn see(&mut self, inventory: &Inventory, pv: &Volume, look: Look) {
        (self.seen, self.gone) = (look.listed, None);
        (self.policy, self.phase) = (pv.reclaim.clone(), pv.phase.clone());
        self.is_displaced = is_displaced(pv);
        if let Some(pvc) = bound_pvc(inventory, pv) {
            self.see_pvc(inventory, pvc, look);
            self.is_left_alone = is_left_alone(inventory, pv, pvc);
        } else if self.pvc.is_empty()
            && let Some((key, uid)) = pv.claim.as_ref()
        {
            (self.pvc, self.pvc_uid) = (key.to_string(), uid.clone());
        }
    }

    fn see_pvc(&mut self, inventory: &Inventory, pvc: &Claim, look: Look) {
        let meta = &pvc.meta;
        (self.pvc, self.pvc_uid) = (meta.key.to_string(), meta.uid.clone());
        self.bound = Some(look.listed);
        self.is_managed = self.is_managed
            || !inventory
                .apps_managing(Kind::Claim.as_str(), meta)
                .is_empty();
        let users = users_of(inventory, pvc);
        let is_recent = |at| seconds_between(at, look.listed) < USE_LINGERS_SECS;
        let may_be_used = is_being_deleted(inventory, pvc)
            || look.can_wait && self.used.is_some_and(is_recent)
            || inventory
                .why_not_read(Kind::Pod, meta.namespace())
                .is_some();
        if !users.is_empty() || !may_be_used {
            self.used = (!users.is_empty()).then_some(look.listed);
            self.users = users;
        }
    }

    /// Whether it knows more than another process's mark of the same name.
    fn outdates(&self, other: &Self, now: Time) -> bool {
        if self.uid == other.uid && self.gone.is_some() && other.gone.is_some() {
            let gravity = |mark: &Self| (mark.policy != RETAIN, mark.seen);
            return gravity(self) > gravity(other);
        }
        let recency = |mark: &Self| (mark.dated(now), mark.gone.is_some());
        recency(self) > recency(other)
    }
}

/// Returns the manifests of the journal by the names of their PVs.
pub(super) fn saved_by_name(inventory: &Inventory) -> BTreeMap<&str, &SavedVolume> {
    let saved = inventory.keeping().saved.iter();
    saved.map(|saved| (&*saved.name, saved)).collect()
}

/// Records the PVs that exist. The mark of an earlier PV of the same name stays until its end is judged.
pub(super) fn see_all(marks: &mut VolumeMarks, inventory: &Inventory, look: Look) {
    let saved = saved_by_name(inventory);
    for pv in inventory.volumes.iter() {
        let name = pv.meta.name();
        match marks.get_mut(name) {
            Some(mark) if mark.uid == pv.meta.uid && mark.is_newer_than(look) => {}
            Some(mark) if mark.uid == pv.meta.uid => mark.see(inventory, pv, look),
            Some(mark) if mark.gone.is_none() => {}
            _ if saved.contains_key(&**name) || has_lasting_data(inventory, pv) => {
                let mut mark = VolumeMark {
                    uid: pv.meta.uid.clone(),
                    ..VolumeMark::default()
                };
                mark.see(inventory, pv, look);
                marks.insert(name.clone(), mark);
            }
            _ => {}
        }
    }
    if inventory.keeping().journal_error.is_none() {
        for (name, mark) in marks.iter_mut() {
            mark.is_journalled = saved.contains_key(&**name);
        }
    }
    trim(marks, look.now);
}

/// Adds what another process has seen.
pub(super) fn merge(own: &mut VolumeMarks, theirs: &VolumeMarks, now: Time) {
    for (name, mark) in theirs {
        if own.get(name).is_none_or(|known| mark.outdates(known, now)) {
            own.insert(name.clone(), mark.clone());
        }
    }
    trim(own, now);
}

/// Drops the marks that are no longer needed, and those that matter least if there are too many.
fn trim(marks: &mut VolumeMarks, now: Time) {
    let is_needed = |mark: &VolumeMark| mark.gone.is_none() || mark.is_journalled;
    marks.retain(|_, mark| {
        let is_recent = |at| seconds_between(at, now) < GONE_SECS;
        is_needed(mark) || mark.gone.is_some_and(is_recent)
    });
    if marks.len() > MAX_MARKS {
        let mut all = Vec::from_iter(std::mem::take(marks));
        all.sort_by_key(|(_, mark)| Reverse((is_needed(mark), mark.policy != RETAIN)));
        marks.extend(all.into_iter().take(MAX_MARKS));
    }
}
