//! Finds the volumes whose data was deleted, and tells a loss from a removal.

use std::collections::BTreeMap;

use super::{
    bell::Urgency,
    episode::{Ending, Episode},
    log::IncidentLog,
    summary::{VolumeMark, is_live},
};
use crate::{
    domain::{Key, Kind, Lookup, Text, Time, seconds_between},
    insight::{diagnosis::causes, volumes::terminating::mounted_by},
    inventory::{Inventory, LostVolume},
};

/// Seconds for which a console waits for the journal, and for the PVC that a controller creates again.
pub(super) const PATIENCE_SECS: i64 = 3;

pub(super) fn key_of(pvc: &str) -> Key {
    let (namespace, name) = pvc.split_once('/').unwrap_or(("", pvc));
    Key::new(namespace, name)
}

/// Whether a PV is known to be gone, and its storage with it.
pub(super) fn is_deleted(inventory: &Inventory, pv: &str) -> bool {
    is_live(inventory, Kind::Volume)
        && inventory.volumes.find("", pv).is_none()
        && !was_kept(inventory, pv)
}

fn was_kept(inventory: &Inventory, pv: &str) -> bool {
    inventory
        .keeping()
        .saved
        .iter()
        .any(|saved| saved.name == pv)
}

/// Returns how the data of a volume has ended, and what shows that.
fn judge(inventory: &Inventory, mark: &VolumeMark, was_at_risk: bool) -> (Ending, &'static str) {
    let given_up = &inventory.keeping().given_up;
    let pvc = key_of(&mark.pvc);
    let is_namespace_gone = match inventory.look_up(
        Kind::Namespace,
        &inventory.namespaces,
        &Key::new("", &pvc.namespace),
    ) {
        Lookup::Found(namespace) => namespace.meta.deleting.is_some(),
        Lookup::Absent => true,
        Lookup::NotRead(_) => false,
    };
    let is_unread = |kind| inventory.why_not_read(kind, &pvc.namespace).is_some();
    if given_up.contains(&*mark.pvc_uid) || given_up.contains(&*mark.uid) {
        (Ending::Removed, "the deletion was confirmed")
    } else if inventory.claims.get(&pvc).is_some() {
        (Ending::Lost, "its PVC is on a new volume")
    } else if inventory.pods_of_claim(&pvc).next().is_some()
        || !mounted_by(inventory, &pvc).is_empty()
    {
        (Ending::Lost, "a workload still needs it")
    } else if is_namespace_gone {
        (Ending::Lost, "its namespace was deleted")
    } else if was_at_risk {
        (Ending::Lost, "it was deleted while in use")
    } else if mark.is_managed {
        (Ending::Lost, "Argo CD managed its PVC")
    } else if is_unread(Kind::Pod) || is_unread(Kind::Claim) {
        (Ending::Lost, "what needs it was not read")
    } else {
        (Ending::Removed, "no workload needs it")
    }
}

impl Episode {
    /// Whether it records that the data of a volume was deleted.
    pub(super) fn is_deletion(&self) -> bool {
        self.cause == causes::DATA_LOST
    }

    /// Whether data was lost, and the user has yet to acknowledge that.
    pub(crate) fn is_open_loss(&self) -> bool {
        self.ending == Some(Ending::Lost) && self.acknowledged.is_none()
    }

    /// Gives an ending to the record of a deletion that has none. Its user has been told of it.
    pub(crate) fn with_implied_ending(mut self) -> Self {
        if self.ending.is_none() && self.ended.is_some() && !self.volumes.is_empty() {
            let pvcs = Vec::from_iter(self.volumes.keys().map(String::as_str));
            self.evidence = format!("data deleted: {}", pvcs.join(", "));
            self.ending = Some(Ending::Lost);
            self.acknowledged = self.ended;
        }
        self
    }
}

impl IncidentLog {
    /// Returns the volumes whose loss the user has yet to acknowledge.
    pub(crate) fn lost_volumes(&self) -> Vec<LostVolume> {
        let losses = self
            .episodes
            .iter()
            .filter(|episode| episode.is_open_loss());
        let volumes = losses.flat_map(|loss| {
            loss.volumes.iter().map(|(pvc, pv)| LostVolume {
                pvc: key_of(pvc),
                pv: pv.clone(),
                seen: loss.seen,
                gone: loss.ended.unwrap_or(loss.seen),
            })
        });
        volumes.collect()
    }

    /// Acknowledges the losses of a PVC.
    pub(crate) fn acknowledge(&mut self, pvc: &Key, now: Time) {
        let pvc = pvc.to_string();
        for loss in &mut self.episodes {
            if loss.is_open_loss() && loss.volumes.contains_key(&pvc) {
                loss.acknowledged = Some(now);
            }
        }
    }

    /// Records the deletion of each volume that has been missing for some seconds, and forgets its mark.
    pub(super) fn note_deletions(
        &mut self,
        marks: &mut BTreeMap<Text, VolumeMark>,
        inventory: &Inventory,
        patience: i64,
        now: Time,
    ) {
        if !is_live(inventory, Kind::Volume) {
            return;
        }
        // A volume that is left alone has no mark, but may have an incident.
        for episode in self.open() {
            for (pvc, pv) in episode
                .volumes
                .iter()
                .filter(|(_, pv)| is_deleted(inventory, pv))
            {
                marks.entry(pv.into()).or_insert_with(|| VolumeMark {
                    pvc: pvc.clone(),
                    seen: episode.noticed,
                    ..VolumeMark::default()
                });
            }
        }
        marks.retain(|name, mark| {
            if inventory
                .volumes
                .find("", name)
                .is_some_and(|pv| pv.meta.uid == mark.uid)
            {
                mark.missed = None;
                return true;
            }
            let missed = *mark.missed.get_or_insert(now);
            let is_early = seconds_between(missed, now) < patience;
            if !is_early && !was_kept(inventory, name) {
                self.note_deletion(name, mark, inventory, missed);
            }
            is_early
        });
    }

    fn note_deletion(&mut self, pv: &str, mark: &VolumeMark, inventory: &Inventory, missed: Time) {
        let pvc = key_of(&mark.pvc);
        let successor = inventory.claims.get(&pvc).filter(|new| new.volume != pv);
        let replaced = successor.and_then(|new| new.meta.created.time());
        let gone = replaced
            .filter(|at| *at > mark.seen)
            .map_or(missed, |at| at.min(missed));
        let title = format!("the data of PVC {pvc} was deleted");
        let mut deletion = Episode::unseen(
            &Kind::Claim.at(&pvc),
            causes::DATA_LOST,
            &title,
            [gone, mark.seen],
        );
        deletion.id = format!("pv/{pv}:{}", causes::DATA_LOST);
        deletion.ended = Some(gone);
        deletion.volumes.insert(mark.pvc.clone(), pv.into());
        // It takes the place of the incident that warned of it.
        let mut was_at_risk = false;
        for warning in self
            .episodes
            .iter_mut()
            .filter(|known| known.ended.is_none())
        {
            if warning.volumes.get(&mark.pvc).is_some_and(|own| own == pv) {
                was_at_risk = true;
                deletion.began = deletion.began.min(warning.began);
                warning.volumes.remove(&mark.pvc);
                if !warning.has_volumes() {
                    warning.merged = true;
                    warning.ended = Some(missed.max(warning.seen));
                }
            }
        }
        let (ending, reason) = judge(inventory, mark, was_at_risk);
        deletion.ending = Some(ending);
        deletion.evidence = reason.into();
        deletion.critical = ending == Ending::Lost;
        deletion.tracking.urgent = Some((Urgency::DataAtRisk, missed));
        let is_known = |known: &Episode| known.id == deletion.id && known.ended >= Some(mark.seen);
        if !self.episodes.iter().any(is_known) {
            self.episodes.push(deletion);
        }
    }
}
