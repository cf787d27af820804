//! A plan together with the volumes that it affects.

use std::ops::{Deref, DerefMut};

use super::data_effect::{DeletedPvc, KeepingUse};
use crate::redbutton::{Action, DataAtRisk, Plan};

/// What the planner returns. The released [`Plan`] cannot gain fields, so this type extends it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ChangePlan {
    pub plan: Plan,
    volumes: Vec<DeletedPvc>,
    /// The PVCs that it deletes or may delete, and that take neither typed text nor a confirmation.
    spared: Vec<DeletedPvc>,
    pub(in crate::redbutton) keeping: KeepingUse,
    /// How certain the deletions are that the planner is adding.
    pub(in crate::redbutton) certainty: Certainty,
}

/// How well it is known that a change deletes a PVC, best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::redbutton) enum Certainty {
    Known,
    /// The change is planned, but this depends on manifests that were not read.
    Possible,
    /// The effect of a command cannot be computed.
    WithinReach,
}

impl ChangePlan {
    pub(in crate::redbutton) fn new(action: Action, context: String) -> Self {
        Plan::new(action, context).into()
    }

    /// Replaces the released part, as a preflight or the configured rules do.
    pub(crate) fn map(self, change: impl FnOnce(Plan) -> Plan) -> Self {
        Self {
            plan: change(self.plan),
            ..self
        }
    }

    /// See [`Plan::finish`].
    pub(in crate::redbutton) fn finish(self, scope: String) -> Self {
        self.map(|plan| plan.finish(scope))
    }

    /// Records a PVC that it deletes, or may delete.
    pub(in crate::redbutton) fn add_volume(&mut self, volume: DeletedPvc) {
        self.volumes.push(volume);
    }

    /// Records a PVC that is temporary, or kept and only within reach.
    pub(in crate::redbutton) fn add_spared(&mut self, volume: DeletedPvc) {
        if self.spared.iter().all(|known| known.pvc != volume.pvc) {
            self.spared.push(volume);
        }
    }

    pub(in crate::redbutton) fn spared_pvcs(&self) -> impl Iterator<Item = &DeletedPvc> {
        self.spared.iter()
    }

    /// Adds the impact lines and the volumes of a change that this one causes.
    pub(in crate::redbutton) fn include(&mut self, caused: Self) {
        self.plan.impact.extend(caused.plan.impact);
        self.volumes.extend(caused.volumes);
        self.spared.extend(caused.spared);
        self.keeping.is_relied_on |= caused.keeping.is_relied_on;
        self.keeping.would_help |= caused.keeping.would_help;
    }

    /// The PVCs that it deletes.
    pub(crate) fn deleted_pvcs(&self) -> impl Iterator<Item = &DeletedPvc> {
        self.volumes.iter()
    }

    /// Whether it deletes a PVC, or may delete one that was not read.
    pub(crate) fn deletes_data(&self) -> bool {
        self.unsaved > DataAtRisk::Nothing || !self.volumes.is_empty()
    }
}

impl From<Plan> for ChangePlan {
    fn from(plan: Plan) -> Self {
        Self {
            plan,
            volumes: Vec::new(),
            spared: Vec::new(),
            keeping: KeepingUse::default(),
            certainty: Certainty::Known,
        }
    }
}

impl Deref for ChangePlan {
    type Target = Plan;

    fn deref(&self) -> &Plan {
        &self.plan
    }
}

impl DerefMut for ChangePlan {
    fn deref_mut(&mut self) -> &mut Plan {
        &mut self.plan
    }
}
