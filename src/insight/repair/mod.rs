//! The stages of a repair: committed, pushed, synced, works. They follow from Git and the cluster alone,
//! so they hold after a restart, and for a fix that was made by hand.

mod step;
mod sync;
#[cfg(test)]
mod tests;
mod works;

pub(crate) use step::RepairStep;

use crate::{
    domain::{App, ObjectRef, Time, short_revision},
    insight::{
        StageStatus,
        diagnosis::{Cause, Via},
    },
    inventory::Inventory,
    mask::Masked,
};

/// A commit that is meant to end a failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FixCommit {
    pub id: String,
    pub at: Time,
    pub app: ObjectRef,
    pub is_pushed: bool,
    /// The commits that are known to have it, itself among them.
    pub contained_in: Vec<String>,
    /// The objects that have to work afterwards, as they are in Git.
    pub objects: Vec<ObjectRef>,
}

impl FixCommit {
    /// Whether a revision of Argo CD has it. An Application with several sources has one for each.
    pub(crate) fn is_in(&self, revisions: &str) -> bool {
        let mut revisions = revisions.split(',').map(str::trim);
        revisions.any(|revision| self.contained_in.iter().any(|id| id == revision))
    }

    /// Returns when the first sync with it ended, if that is on record.
    fn synced_at(&self, app: &App) -> Option<Time> {
        app.history
            .iter()
            .find(|sync| self.is_in(&sync.revision))?
            .at
    }

    /// Whether Argo CD has applied it, or has found nothing to apply.
    pub(crate) fn is_synced(&self, inventory: &Inventory) -> bool {
        let app = inventory.apps.get(&self.app.key);
        app.is_some_and(|app| sync::hold_up(self, app, inventory).is_none())
    }
}

/// The stages after the commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RepairStage {
    Push,
    Sync,
    Works,
}

/// Why a repair has not passed a stage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct HoldUp {
    pub has_failed: bool,
    /// A masked clause that begins with a name or in lower case.
    pub reason: String,
    pub step: Option<RepairStep>,
}

impl HoldUp {
    fn waits(reason: impl AsRef<str>) -> Self {
        Self {
            has_failed: false,
            reason: Masked::message(reason.as_ref()).into_string(),
            step: None,
        }
    }

    fn fails(reason: impl AsRef<str>) -> Self {
        Self {
            has_failed: true,
            ..Self::waits(reason)
        }
    }

    fn until(self, step: RepairStep) -> Self {
        Self {
            step: Some(step),
            ..self
        }
    }
}

/// The first stage that a repair has not passed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RepairProgress {
    pub fix: FixCommit,
    pub stage: RepairStage,
    pub hold_up: HoldUp,
}

impl RepairProgress {
    /// Follows the fix for a failure that has not ended.
    pub(crate) fn of(fix: FixCommit, inventory: &Inventory, now: Time) -> Self {
        let (stage, hold_up) = match inventory.apps.get(&fix.app.key) {
            _ if !fix.is_pushed => (
                RepairStage::Push,
                HoldUp::waits("it is only in the checkout").until(RepairStep::Push),
            ),
            None => (
                RepairStage::Sync,
                HoldUp::waits(format!("Argo CD app {} cannot be read", fix.app.key.name)),
            ),
            Some(app) => match sync::hold_up(&fix, app, inventory) {
                Some(hold_up) => (RepairStage::Sync, hold_up),
                None => {
                    let synced = fix.synced_at(app).unwrap_or(fix.at);
                    (
                        RepairStage::Works,
                        works::hold_up(&fix, app, inventory, [synced, now]),
                    )
                }
            },
        };
        Self {
            fix,
            stage,
            hold_up,
        }
    }

    /// Whether the commit may still end the failure. If not, it takes another.
    pub(crate) const fn is_under_way(&self) -> bool {
        !self.hold_up.has_failed || self.hold_up.step.is_some()
    }

    pub(crate) fn status_of(&self, stage: RepairStage) -> StageStatus {
        match stage.cmp(&self.stage) {
            std::cmp::Ordering::Less => StageStatus::Passed,
            std::cmp::Ordering::Equal if self.hold_up.has_failed => StageStatus::Stuck,
            std::cmp::Ordering::Equal => StageStatus::Waits,
            std::cmp::Ordering::Greater => StageStatus::Ahead,
        }
    }

    /// Returns all stages by their names.
    pub(crate) fn stages(&self) -> [(&'static str, StageStatus); 4] {
        [
            ("commit", StageStatus::Passed),
            ("push", self.status_of(RepairStage::Push)),
            ("sync", self.status_of(RepairStage::Sync)),
            ("works", self.status_of(RepairStage::Works)),
        ]
    }

    /// Says where it stands, as in `Commit ca0a7a2 may fix it, but it is only in the checkout`.
    pub(crate) fn sentence(&self) -> String {
        let commit = short_revision(&self.fix.id);
        format!("Commit {commit} may fix it, but {}", self.hold_up.reason)
    }

    /// Replaces the advice that has been followed with what is left to do.
    pub(crate) fn explain(&self, cause: &mut Cause) {
        let fix = &mut cause.fix;
        if !self.is_under_way() {
            return fix.steps.push(self.sentence());
        }
        fix.via = Via::Git;
        fix.steps = match &self.hold_up.step {
            Some(step) => {
                let command = step
                    .command()
                    .map(|command| format!("Break-glass: {command}"));
                [step.describe(), self.sentence()]
                    .into_iter()
                    .chain(command)
                    .collect()
            }
            None => vec![self.sentence()],
        };
        fix.summary.clone_from(&fix.steps[0]);
    }
}
