//! A plan together with the volumes that it affects.

use std::ops::{Deref, DerefMut};

use super::data_effect::DeletedPvc;
use crate::redbutton::{Action, DataAtRisk, Plan};

/// What the planner returns. The released [`Plan`] cannot gain fields, so this type extends it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ChangePlan {
    pub plan: Plan,
    volumes: Vec<DeletedPvc>,
}

impl ChangePlan {
    pub(in crate::redbutton) fn new(action: Action, context: String) -> Self {
        Plan::new(action, context).into()
    }

    /// Replaces the released part, as a preflight or the configured rules do.
    pub(crate) fn map(self, change: impl FnOnce(Plan) -> Plan) -> Self {
        Self {
            plan: change(self.plan),
            volumes: self.volumes,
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

    /// Adds the impact lines and the volumes of a change that this one causes.
    pub(in crate::redbutton) fn include(&mut self, caused: Self) {
        self.plan.impact.extend(caused.plan.impact);
        self.volumes.extend(caused.volumes);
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
