//! State of the dialogs of a guided operation.

use super::silence::SilenceForm;
use crate::{
    domain::{AppResource, ObjectRef, Text, Time},
    gate::{
        KeepOffer, OperationPlan, Work,
        operation::{Offers, Operation, Rollback, backup::MissingBackups},
    },
};

/// The dialog of a guided operation, from the choice of a way to its result.
pub(crate) struct OperationDialog {
    pub(super) stage: Stage,
    /// The change to return to, if the action is a backup that it lacks.
    pub(super) detour: Option<Detour>,
}

pub(super) enum Stage {
    Choosing(Choice),
    Drafting(SilenceForm),

    /// The backup with this ID is running.
    Running(u64),
    /// The backup ended at this time, and is not proven yet for this reason.
    Proving(Time, String),
    /// The backup failed or was not proven, for this reason.
    Failed(String),
}

/// The ways to choose from.
pub(super) struct Choice {
    pub operation: Operation,
    pub objects: Vec<ObjectRef>,
    pub offers: Offers,
    /// An index into [`Self::entries`].
    pub cursor: usize,
}

/// An entry in the list of ways.
#[derive(Clone, Copy)]
pub(super) struct Entry<'a> {
    pub plan: &'a OperationPlan,
    /// The rollback, if the entry makes it in Git instead of running the plan.
    pub in_git: Option<&'a Rollback>,
}

impl Choice {
    /// Returns the ways through Git, and then the plans.
    pub(super) fn entries(&self) -> impl Iterator<Item = Entry<'_>> {
        let plans = self.offers.plans.iter();
        let in_git = plans.clone().filter_map(|plan| {
            let in_git = plan.rollback().filter(|rollback| rollback.app.is_some());
            in_git.is_some().then_some(Entry { plan, in_git })
        });
        in_git.chain(plans.map(|plan| Entry { plan, in_git: None }))
    }

    pub(super) fn selected(&self) -> Option<Entry<'_>> {
        self.entries().nth(self.cursor)
    }
}

impl Entry<'_> {
    /// Its text in the list, which no other entry has.
    pub(super) fn label(&self) -> String {
        let way = &self.plan.way;
        match self
            .plan
            .rollback()
            .and_then(|rollback| rollback.app.as_ref())
        {
            None => way.into(),
            Some(_) if self.in_git.is_some() => format!("in Git: {way}"),
            Some(app) if app.self_heals => format!("by hand: {way} (self-heal will revert it)"),
            Some(_) => format!("by hand: {way} (the next sync will revert it)"),
        }
    }
}

/// A change that was left for another, which protects it.
pub(crate) struct Detour {
    pub(in crate::tui::modal) change: LeftChange,
    pub(super) awaited: Awaited,
}

/// What the inventory must show before a change is planned again.
pub(super) enum Awaited {
    Backups(MissingBackups),
    Kept(KeepOffer),
    /// That auto-sync of this Application is paused.
    Pause(ObjectRef),
    /// That the guests of these VMIs run.
    Unpaused(Vec<ObjectRef>),
}

/// What is needed to plan a change again.
pub(in crate::tui::modal) enum LeftChange {
    /// With the selected resources of an application, and the name of a guest's snapshot.
    Operation(Operation, Vec<ObjectRef>, Vec<AppResource>, Option<Text>),
    Command(String),
}

impl LeftChange {
    /// A push is planned again from its fix, which stays open.
    pub(in crate::tui::modal) fn of(work: Work) -> Option<Self> {
        match work {
            Work::Operation(plan) => {
                let objects = plan.targets.iter().map(|target| target.object.clone());
                Some(Self::Operation(
                    plan.operation,
                    objects.collect(),
                    plan.apps.resources.clone(),
                    plan.snapshot_name().cloned(),
                ))
            }
            Work::Command(command) => Some(Self::Command(command.classification.line)),

            Work::Git(_) => None,
        }
    }
}
