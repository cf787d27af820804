//! The key that takes the next step for a volume: keeping it, bringing it back, restoring its data, or
//! starting the sync again that waited for it.

use crate::{
    domain::{Claim, Kind, Object, ObjectRef, Volume, distinct},
    gate::{
        SyncOptions,
        operation::{AppOperation, Operation, keep::cluster},
    },
    insight::{
        diagnosis::{Cause, causes},
        volumes::{
            guard,
            keeping::{BoundVolumes, bound_pvc, former_temporary_use, is_kept},
            released::{former_pvc, is_deleted_in_use, is_displaced, journal_only},
            terminating::{at_risk_in, is_at_risk, is_being_deleted},
            waiting::{Wait, prunes, unfinished_sync},
        },
    },
    inventory::Inventory,
    tui::{
        app::{App, Screen},
        modal::{argocd_forms, operation},
        selection::current,
    },
};

/// The runbooks whose first step is to keep a volume, or to bring back the PV in their evidence.
const RUNBOOKS: [&str; 10] = [
    causes::NAMESPACE_DELETES_PVCS,
    causes::PVC_MISSING_PV_DELETED,
    causes::PVC_MISSING_VOLUME_KEPT,
    causes::PVC_TERMINATING_DATA_AT_RISK,
    causes::PVC_TERMINATING_VOLUME_KEPT,
    causes::PV_LOST_IN_JOURNAL,
    causes::PV_TERMINATING_VOLUME_KEPT,
    causes::REBIND_UNFINISHED,
    causes::VOLUME_REPLACED,
    causes::VOLUME_REPLACED_PV_DELETED,
];

/// An operation that is the next step for a volume.
pub(in crate::tui) struct Rescue {
    operation: Operation,
    /// The PV, the PVC of one that is gone, or what waits for the guard.
    pub pv: ObjectRef,
    objects: Vec<ObjectRef>,
}

impl Rescue {
    pub(in crate::tui) fn of(app: &App, cause: &Cause) -> Option<Self> {
        if cause.id == causes::DATA_LOST {
            return Some(Self {
                operation: Operation::RESTORE,
                pv: cause.object.clone(),
                objects: vec![cause.object.clone()],
            });
        }
        if cause.runbook == causes::GUARD_SYNC_GIVEN_UP {
            return Self::of_sync(&app.inventory, &cause.object);
        }
        if cause.id == causes::WAITS_FOR_GUARD {
            return Self::of_wait(app, cause);
        }
        if !RUNBOOKS.contains(&cause.runbook.as_str()) {
            return None;
        }
        let inventory = &app.inventory;
        let evidence = cause.evidence.iter().map(|evidence| &evidence.object);
        let mut objects = [&cause.object].into_iter().chain(evidence);
        // the diagnosis may be a moment behind the PV
        objects.find_map(|object| Self::of_volume(inventory, volume_of(inventory, object)?))
    }

    /// Starts a sync again that the guard has refused.
    fn of_sync(inventory: &Inventory, object: &ObjectRef) -> Option<Self> {
        let application = inventory.apps.get(&object.key)?;
        let options = SyncOptions {
            prune: prunes(application, unfinished_sync(application)?),
            ..SyncOptions::default()
        };
        Some(Self {
            operation: Operation::App(AppOperation::Sync(options)),
            pv: object.clone(),
            objects: vec![object.clone()],
        })
    }

    /// Keeps all volumes for which a deletion waits.
    fn of_wait(app: &App, cause: &Cause) -> Option<Self> {
        let inventory = &app.inventory;
        let (operation, objects): (_, Vec<ObjectRef>) =
            match Wait::at(inventory, &cause.object, app.now) {
                Some(wait) if !wait.to_mark.is_empty() => {
                    (Operation::KEEP_VOLUMES, vec![cluster(inventory)])
                }
                Some(wait) => {
                    let pvcs = wait.to_keep.into_iter().map(Claim::reference);
                    (Operation::RETAIN_VOLUME, pvcs.collect())
                }
                // only the scan has read its owner, or a message is all there is
                None => {
                    let quoted = cause.evidence.iter().map(|evidence| &evidence.object);
                    let pvs = quoted.filter_map(|object| volume_of(inventory, object));
                    let pvs = pvs.filter(|pv| !is_kept(pv)).map(Volume::reference);
                    (Operation::RETAIN_VOLUME, distinct(pvs).collect())
                }
            };
        (!objects.is_empty()).then(|| Self {
            operation,
            pv: cause.object.clone(),
            objects,
        })
    }

    /// The step for a PVC or a PV by itself, which need not have an incident.
    fn of_object(app: &App, object: &ObjectRef) -> Option<Self> {
        let inventory = &app.inventory;
        if object.kind == guard::POLICY && object.key.name == guard::OF_PVCS {
            return (!guard::holds(inventory)).then(|| Self {
                operation: Operation::GUARD_VOLUMES,
                pv: object.clone(),
                objects: vec![cluster(inventory)],
            });
        }
        let pv = volume_of(inventory, object)?;
        if is_displaced(pv) || former_temporary_use(pv).is_some() {
            return None;
        }
        Self::of_volume(inventory, pv).or_else(|| {
            let bound = BoundVolumes::of(inventory);
            let is_exposed = bound.exposed().any(|pvc| pvc.volume == *pv.meta.name());
            is_exposed.then(|| Self {
                operation: Operation::KEEP_VOLUMES,
                pv: pv.reference(),
                objects: vec![cluster(inventory)],
            })
        })
    }

    fn of_volume(inventory: &Inventory, pv: &Volume) -> Option<Self> {
        let leaving = bound_pvc(inventory, pv).filter(|pvc| is_being_deleted(inventory, pvc));
        let (operation, objects) = match leaving {
            Some(pvc) if !is_kept(pv) => {
                (Operation::RETAIN_VOLUME, with_neighbours(inventory, pvc))
            }
            None if former_pvc(pv).is_none() && !is_deleted_in_use(inventory, pv) => return None,
            _ => (Operation::REBIND_VOLUME, vec![pv.reference()]),
        };
        Some(Self {
            operation,
            pv: pv.reference(),
            objects,
        })
    }

    /// The step for the cause on the screen, or for the selected incident or volume.
    pub(in crate::tui) fn selected(app: &App) -> Option<Self> {
        if let Some(Screen::Guide(guide)) = app.stack.last() {
            return match guide.current() {
                Some(cause) => Self::of(app, cause),
                None => Self::of_object(app, &guide.subject),
            };
        }
        let object = current(app)?;
        let diagnosis = app
            .scans
            .found
            .as_ref()
            .and_then(|scan| scan.diagnoses.get(&object));
        let cause = diagnosis.and_then(|diagnosis| diagnosis.causes.first());
        let is_at_risk = matches!(app.inventory.object(&object), Some(Object::Claim(pvc)) if is_at_risk(&app.inventory, &pvc));
        match cause {
            Some(cause) if !is_at_risk => Self::of(app, cause),
            _ => Self::of_object(app, &object),
        }
    }

    pub(in crate::tui) fn label(&self) -> &'static str {
        if self.operation == Operation::REBIND_VOLUME {
            "bring the PVC back"
        } else if self.operation == Operation::GUARD_VOLUMES {
            "install the guard"
        } else if matches!(self.operation, Operation::App(_)) {
            "sync again"
        } else if self.operation == Operation::RESTORE {
            "restore"
        } else if self.operation == Operation::RETAIN_VOLUME && self.objects.len() == 1 {
            "keep the volume"
        } else {
            "keep the volumes"
        }
    }

    pub(in crate::tui) fn begin(self, app: &mut App) {
        match self.operation {
            Operation::App(AppOperation::Sync(options)) => {
                argocd_forms::open_sync(app, self.objects, options.prune)
            }
            other => operation::begin(app, other, &self.objects),
        }
    }
}

/// Returns a PV, also one that only the journal has, or that of a PVC which is being deleted.
fn volume_of<'a>(inventory: &'a Inventory, object: &ObjectRef) -> Option<&'a Volume> {
    let pv = match Kind::parse(&object.kind)? {
        Kind::Volume => {
            let present = inventory.volumes.get(&object.key);
            present.or_else(|| journal_only(inventory).find(|pv| pv.meta.key == object.key))
        }
        Kind::Claim => {
            let pvc = inventory.claims.get(&object.key)?;
            if !is_being_deleted(inventory, pvc) {
                return None;
            }
            inventory.volumes.find("", &pvc.volume)
        }
        _ => None,
    };
    pv.map(|pv| &**pv)
}

/// Returns a PVC with the others of its namespace whose data is at risk, which may go at the same moment.
fn with_neighbours(inventory: &Inventory, pvc: &Claim) -> Vec<ObjectRef> {
    let others = at_risk_in(inventory, pvc.meta.namespace()).into_iter();
    let others = others.filter(|other| other.meta.key != pvc.meta.key);
    [pvc]
        .into_iter()
        .chain(others)
        .map(Claim::reference)
        .collect()
}
