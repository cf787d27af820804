//! A diagnosis with the values that the fixes for its causes need.

use std::{
    fmt,
    ops::{Deref, DerefMut},
    sync::Arc,
};

use super::{Cause, Diagnosis, Runbooks, review::Grounds};
use crate::{
    domain::Time,
    insight::{StageStatus, commits::GitTrace, repair::RepairProgress, stuck_path},
    inventory::Inventory,
};

/// A masked [`Diagnosis`] with the unmasked grounds of its causes, which other programs do not get.
#[derive(Clone, PartialEq)]
pub struct Conclusion {
    pub(super) diagnosis: Diagnosis,
    pub(super) grounds: Vec<Grounds>,
    /// Whether it may lack all but the titles and the own evidence of its causes.
    pub is_brief: bool,
    /// What Git shows about its first cause, once that has been read.
    pub(crate) trace: Option<Arc<GitTrace>>,
    /// How far a commit has come that addresses that cause.
    pub(crate) repair: Option<Box<RepairProgress>>,
    /// The diagnosis as it was before its trace.
    pub(super) untraced: Option<Box<Diagnosis>>,
}

impl Conclusion {
    pub(crate) fn grounds_of(&self, cause: &Cause) -> Option<&Grounds> {
        self.grounds.iter().find(|grounds| grounds.is_of(cause))
    }

    /// Takes the grounds of the causes that were copied from another conclusion.
    pub(crate) fn adopt_grounds(&mut self, other: &Self) {
        let causes = self.causes.iter();
        let copied = causes.filter(|cause| self.grounds_of(cause).is_none());
        let grounds = copied.filter_map(|cause| other.grounds_of(cause));
        let grounds: Vec<Grounds> = grounds.cloned().collect();
        self.grounds.extend(grounds);
    }

    pub(crate) fn add_trace(
        &mut self,
        trace: Arc<GitTrace>,
        inventory: &Inventory,
        runbooks: &Runbooks,
        now: Time,
    ) {
        self.untraced = Some(self.diagnosis.clone().into());
        trace.add_to(&mut self.diagnosis, runbooks, now);
        if let Some((fix, cause)) = trace.fix.clone().zip(self.diagnosis.causes.first_mut()) {
            let repair = RepairProgress::of(fix, inventory, now);
            repair.explain(cause);
            self.repair = Some(repair.into());
        }
        self.trace = Some(trace);
    }

    /// Takes out what Git has shown, so that it can be read again.
    pub(crate) fn forget_trace(&mut self) {
        if let Some(untraced) = self.untraced.take() {
            (self.diagnosis, self.trace, self.repair) = (*untraced, None, None);
        }
    }

    /// Returns the stages to show: those of its repair, or else of what is stuck.
    pub(crate) fn stages(&self, inventory: &Inventory) -> Vec<(&'static str, StageStatus)> {
        match &self.repair {
            Some(repair) => repair.stages().into(),
            None => stuck_path(inventory, self),
        }
    }

    pub(crate) fn into_diagnosis(self) -> Diagnosis {
        self.diagnosis
    }
}

impl From<Diagnosis> for Conclusion {
    fn from(diagnosis: Diagnosis) -> Self {
        let grounds = Vec::new();
        Self {
            diagnosis,
            grounds,
            is_brief: false,
            trace: None,
            repair: None,
            untraced: None,
        }
    }
}

impl Deref for Conclusion {
    type Target = Diagnosis;

    fn deref(&self) -> &Diagnosis {
        &self.diagnosis
    }
}

impl DerefMut for Conclusion {
    fn deref_mut(&mut self) -> &mut Diagnosis {
        &mut self.diagnosis
    }
}

/// Leaves out the grounds, which are not masked.
impl fmt::Debug for Conclusion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.diagnosis.fmt(f)
    }
}
