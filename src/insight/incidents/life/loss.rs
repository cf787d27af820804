//! Finds the PVs that are gone, and tells from their last sighting what became of their data.

use super::{
    bell::Urgency,
    episode::{Ending, Episode, PV_VANISHED, stored_text},
    log::IncidentLog,
    summary::is_live,
    volume_marks::{self, DELETE, Look, VolumeMark, VolumeMarks, saved_by_name},
};
use crate::{
    domain::{Claim, Key, Kind, Lookup, Time, seconds_between},
    insight::{
        diagnosis::causes,
        volumes::{guard, keeping::RETAIN, released::with_same_storage, terminating::mounted_by},
    },
    inventory::{Inventory, LastPvc, LostVolume, SavedVolume, VolumePast},
};

/// Seconds for which a console waits for the journal, and for the PVC that a controller creates again.
const PATIENCE_SECS: i64 = 3;

pub(super) fn key_of(pvc: &str) -> Key {
    let (namespace, name) = pvc.split_once('/').unwrap_or(("", pvc));
    Key::new(namespace, name)
}

/// What became of the data of a PV that is gone.
enum Fate {
    Deleted,
    /// With what was last seen.
    Unknown(String),
    /// Another PV has taken its place.
    Continued,
}

/// Returns `None` while a later look can tell more.
fn fate(
    inventory: &Inventory,
    pv: &str,
    mark: &VolumeMark,
    saved: Option<&SavedVolume>,
) -> Option<Fate> {
    let claim = inventory.look_up(Kind::Claim, &inventory.claims, &key_of(&mark.pvc));
    let is_unread = matches!(claim, Lookup::NotRead(_));
    let holder = match claim {
        Lookup::Found(pvc) if pvc.volume == pv => Some(pvc),
        _ => None,
    };
    let holder = holder.filter(|pvc| mark.pvc_uid.is_empty() || pvc.meta.uid == mark.pvc_uid);
    let manifest = saved.and_then(|saved| saved.volume.as_ref());
    let has_successor = inventory.volumes.find("", pv).is_some()
        || manifest.is_some_and(|manifest| with_same_storage(inventory, manifest).is_some());
    let policy = &*mark.policy;
    let phase = &*mark.phase;
    let unknown = |reason: String| Some(Fate::Unknown(reason));
    match (phase, holder) {
        _ if has_successor && (policy != DELETE || holder.is_some()) => Some(Fate::Continued),
        ("Released", _) if policy == DELETE => Some(Fate::Deleted),
        // The PVCs may have been read before the deletion, and the PVs after it.
        (_, Some(pvc)) if pvc.phase != "Lost" => None,
        (_, Some(_)) => unknown("the object was removed while its PVC still had it".into()),
        _ if policy != DELETE => unknown(format!("it was last seen with {policy}")),
        ("Failed" | "Available", _) => unknown(format!("it was last seen {phase}")),
        _ if is_unread => None,
        _ => Some(Fate::Deleted),
    }
}

fn is_given_up(inventory: &Inventory, mark: &VolumeMark) -> bool {
    let given_up = &inventory.keeping().given_up;
    given_up.contains(&*mark.pvc_uid) || given_up.contains(&*mark.uid)
}

/// Returns how the deleted data of a volume has ended, and what shows that.
fn judge(inventory: &Inventory, mark: &VolumeMark, was_at_risk: bool) -> (Ending, String) {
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
    let is_replaced = |new: &Claim| new.meta.uid != mark.pvc_uid;
    let reason: String = if is_given_up(inventory, mark) {
        return (Ending::Removed, "the deletion was confirmed".into());
    } else if mark.is_displaced {
        return (Ending::Removed, "a rebind had displaced its volume".into());
    } else if inventory
        .claims
        .get(&pvc)
        .is_some_and(|claim| is_replaced(claim))
    {
        "its PVC is on a new volume".into()
    } else if inventory.pods_of_claim(&pvc).next().is_some()
        || !mounted_by(inventory, &pvc).is_empty()
    {
        "a workload still needs it".into()
    } else if is_namespace_gone {
        "its namespace was deleted".into()
    } else if was_at_risk {
        "it was deleted while in use".into()
    } else if !mark.users.is_empty() {
        format!("{} used it", mark.users.join(", "))
    } else if mark.is_managed {
        "Argo CD managed its PVC".into()
    } else if is_unread(Kind::Pod) || is_unread(Kind::Claim) {
        "what needs it was not read".into()
    } else {
        return (Ending::Removed, "no workload needs it".into());
    };
    // The guard lets a PVC go only once its volume is kept, which another machine may have done.
    if mark.phase != "Released" && !mark.is_left_alone && guard::holds(inventory) {
        let doubt = "the guard holds, so it may have been kept first: look in the storage";
        return (Ending::Lost, format!("{reason}; {doubt}"));
    }
    (Ending::Lost, reason)
}

/// Whether a PV that a look should have listed is not there.
fn is_missing(inventory: &Inventory, pv: &str, mark: &VolumeMark, look: Look) -> bool {
    let found = inventory.volumes.find("", pv);
    mark.gone.is_none()
        && !mark.is_newer_than(look)
        && found.is_none_or(|found| found.meta.uid != mark.uid)
}

impl Episode {
    /// Whether it records that a PV is gone.
    pub(super) fn is_deletion(&self) -> bool {
        self.cause == causes::DATA_LOST || self.is_vanishing()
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
                last_pvc: loss.last_pvc.clone(),
            })
        });
        volumes.collect()
    }

    /// Returns what else it knows of former volumes.
    pub(crate) fn volume_past(&self, inventory: &Inventory) -> VolumePast {
        let mut past = VolumePast::default();
        let summary = self
            .summary
            .as_ref()
            .filter(|summary| summary.is_of(inventory));
        for saved in &inventory.keeping().saved {
            let mark = summary.and_then(|summary| summary.volumes.get(&*saved.name));
            let policy = mark.map(|mark| mark.last_policy(inventory, Some(saved)));
            if let Some(policy) = policy.filter(|policy| *policy != RETAIN) {
                past.unkept.insert(saved.name.clone(), policy);
            }
        }
        for deletion in self.ended().filter(|episode| !episode.is_open_loss()) {
            for pvc in deletion.volumes.keys() {
                let latest = past.accepted.entry(key_of(pvc)).or_default();
                *latest = deletion.ended.unwrap_or_default().max(*latest);
            }
        }
        past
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

    /// Whether a look lacks a PV whose end is still to be judged.
    pub(crate) fn misses_volume(&self, inventory: &Inventory, look: Look) -> bool {
        let mut marks = self.summary.iter().flat_map(|summary| &summary.volumes);
        marks.any(|(pv, mark)| is_missing(inventory, pv, mark, look))
    }

    /// Records the PVs that exist, and the end of those that are gone. The rest of the summary stays as it
    /// is. Returns `false`, and does nothing, unless all PVs were listed.
    pub(crate) fn follow_volumes(&mut self, inventory: &Inventory, look: Look) -> bool {
        if !is_live(inventory, Kind::Volume) || inventory.why_not_read(Kind::Volume, "").is_some() {
            return false;
        }
        let mut summary = self.take_summary(inventory, look.listed);
        self.mark_volumes_at_risk(&mut summary.volumes, inventory);
        self.note_ends(&mut summary.volumes, inventory, look);
        volume_marks::see_all(&mut summary.volumes, inventory, look);
        self.summary = Some(summary.into());
        true
    }

    /// Has the end of each PV judged that an open incident warns of. One that is left alone has no mark,
    /// and the process that judged another may not have known the incident.
    fn mark_volumes_at_risk(&self, marks: &mut VolumeMarks, inventory: &Inventory) {
        for episode in self.open() {
            for (pvc, pv) in &episode.volumes {
                if inventory.volumes.find("", pv).is_none() {
                    let mark = marks.entry(pv.into()).or_insert_with(|| VolumeMark {
                        pvc: pvc.clone(),
                        seen: episode.noticed,
                        ..VolumeMark::default()
                    });
                    mark.gone = None;
                }
            }
        }
    }

    fn note_ends(&mut self, marks: &mut VolumeMarks, inventory: &Inventory, look: Look) {
        let manifests = saved_by_name(inventory);
        let before = self.episodes.len();
        for (pv, mark) in marks {
            let missed = mark.missed.take().unwrap_or(look.now);
            if !is_missing(inventory, pv, mark, look) {
                continue;
            }
            let saved = manifests.get(&**pv).copied();
            mark.policy = mark.last_policy(inventory, saved);
            if let Some(last) = inventory.removed_volume(&mark.uid) {
                mark.phase = last.phase.clone();
            }
            let Some(fate) = fate(inventory, pv, mark, saved) else {
                continue;
            };
            if look.can_wait && seconds_between(missed, look.now) < PATIENCE_SECS {
                mark.missed = Some(missed);
            } else {
                mark.seen = mark.seen.min(missed);
                mark.gone = Some(missed);
                self.note_end(inventory, pv, mark, fate, missed);
            }
        }
        if self.episodes.len() > before {
            self.forget_oldest(look.now);
        }
    }

    /// Takes a volume out of the incidents that warned of its loss. Returns when the first of them began.
    fn end_warnings(&mut self, pvc: &str, pv: &str, missed: Time) -> Option<Time> {
        let warns = |known: &&mut Episode| {
            known.ended.is_none() && known.volumes.get(pvc).is_some_and(|own| own == pv)
        };
        let starts = self.episodes.iter_mut().filter(warns).map(|warning| {
            warning.volumes.remove(pvc);
            if !warning.has_volumes() {
                warning.merged = true;
                warning.ended = Some(missed.max(warning.seen));
            }
            warning.began
        });
        starts.min()
    }

    fn note_end(
        &mut self,
        inventory: &Inventory,
        pv: &str,
        mark: &VolumeMark,
        fate: Fate,
        missed: Time,
    ) {
        let doubt = match fate {
            // Its incidents follow a PV of the same name.
            Fate::Continued if inventory.volumes.find("", pv).is_some() => return,
            Fate::Continued => {
                self.end_warnings(&mark.pvc, pv, missed);
                return;
            }
            Fate::Deleted => None,
            Fate::Unknown(reason) => Some(reason),
        };
        let warned = self.end_warnings(&mark.pvc, pv, missed);
        let is_freed = doubt.is_some() && is_given_up(inventory, mark);
        if warned.is_none() && (mark.is_left_alone || is_freed) || mark.pvc.is_empty() {
            return;
        }
        let pvc = key_of(&mark.pvc);
        let successor = inventory.claims.get(&pvc).filter(|new| new.volume != pv);
        let replaced = successor.and_then(|new| new.meta.created.time());
        let gone = replaced
            .filter(|at| *at > mark.seen)
            .map_or(missed, |at| at.min(missed));
        let episode = |cause, title: String| {
            Episode::unseen(&Kind::Claim.at(&pvc), cause, &title, [gone, mark.seen])
        };
        let mut end = match doubt {
            Some(reason) => Episode {
                evidence: stored_text(&format!("{reason}, so its data may still be there")),
                ..episode(PV_VANISHED, format!("PV {pv} of PVC {pvc} is gone"))
            },
            None => {
                let (ending, reason) = judge(inventory, mark, warned.is_some());
                let title = format!("the data of PVC {pvc} was deleted");
                let mut deletion = episode(causes::DATA_LOST, title);
                deletion.volumes.insert(mark.pvc.clone(), pv.into());
                deletion.last_pvc = Some(LastPvc {
                    uid: mark.pvc_uid.clone(),
                    seen: mark.bound.unwrap_or(mark.seen),
                });
                deletion.ending = Some(ending);
                deletion.evidence = stored_text(&reason);
                deletion.critical = ending == Ending::Lost;
                deletion.tracking.urgent = Some((Urgency::DataAtRisk, missed));
                deletion
            }
        };
        // Two processes may judge one end differently. With one ID, the worse account stands.
        end.id = format!("pv/{pv}:{}", causes::DATA_LOST);
        end.ended = Some(gone);
        end.began = warned.map_or(gone, |began| began.min(gone));
        let mut all = self.episodes.iter_mut();
        match all.find(|known| known.id == end.id && known.ended >= Some(mark.seen)) {
            Some(known) if known.is_vanishing() && end.is_open_loss() => *known = end,
            Some(_) => {}
            None => self.episodes.push(end),
        }
    }
}
