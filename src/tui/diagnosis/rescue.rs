//! The key that takes the next step for a deleted PVC: keeping its volume, then bringing it back.

use crate::{
    domain::{Object, ObjectRef},
    insight::{
        diagnosis::{Cause, causes},
        volumes::{
            keeping::{bound_pvc, is_kept},
            terminating::{is_at_risk, mounted_with},
        },
    },
    redbutton::operation::Operation,
    tui::{
        app::{App, Screen},
        modal::operation,
        selection::current,
    },
};

/// An operation that is the first step of a cause.
pub(in crate::tui) struct Rescue {
    operation: Operation,
    pub pv: ObjectRef,
}

impl Rescue {
    pub(in crate::tui) fn of(app: &App, cause: &Cause) -> Option<Self> {
        let runbooks = [
            causes::PVC_TERMINATING_DATA_AT_RISK,
            causes::PVC_TERMINATING_VOLUME_KEPT,
            causes::REBIND_UNFINISHED,
        ];
        if !runbooks.contains(&cause.runbook.as_str()) {
            return None;
        }
        let inventory = &app.inventory;
        let mut objects = [&cause.object]
            .into_iter()
            .chain(cause.evidence.iter().map(|it| &it.object));
        let pv = objects.find_map(|object| match inventory.object(object)? {
            Object::Volume(pv) => Some(pv),
            Object::Claim(pvc) if pvc.meta.deleting.is_some() => {
                inventory.volumes.find("", &pvc.volume).cloned()
            }
            _ => None,
        })?;
        // the diagnosis may be a moment behind the PV
        let operation = if is_kept(&pv) {
            Operation::REBIND_VOLUME
        } else {
            Operation::RETAIN_VOLUME
        };
        Some(Self {
            operation,
            pv: pv.reference(),
        })
    }

    /// The step for the cause on the screen, or for that of the selected incident.
    pub(in crate::tui) fn selected(app: &App) -> Option<Self> {
        let cause = match app.stack.last() {
            Some(Screen::Guide(guide)) => guide.current()?,
            _ => app
                .scans
                .found
                .as_ref()?
                .diagnoses
                .get(&current(app)?)?
                .causes
                .first()?,
        };
        Self::of(app, cause)
    }

    pub(in crate::tui) fn label(&self) -> &'static str {
        if self.operation == Operation::RETAIN_VOLUME {
            "keep the volume"
        } else {
            "bring the PVC back"
        }
    }

    pub(in crate::tui) fn begin(self, app: &mut App) {
        let inventory = &app.inventory;
        let pvc = inventory
            .volumes
            .get(&self.pv.key)
            .and_then(|pv| bound_pvc(inventory, pv));
        let objects = match pvc.filter(|_| self.operation == Operation::RETAIN_VOLUME) {
            // the pod's other deleted PVCs would go at the same moment
            Some(pvc) => {
                let others = mounted_with(inventory, &pvc.meta.key);
                let others = others.iter().filter_map(|key| inventory.claims.get(key));
                let others = others
                    .filter(|it| is_at_risk(inventory, it))
                    .map(|it| it.reference());
                [pvc.reference()].into_iter().chain(others).collect()
            }
            None => vec![self.pv],
        };
        operation::begin(app, self.operation, &objects);
    }
}
