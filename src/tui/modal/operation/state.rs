//! State of the dialogs of a private action.

use crate::{
    domain::{AppResource, ObjectRef, Time},
    redbutton::{
        Action, DryRun,
        operation::{Offers, Operation, OperationPlan, backup::MissingBackups},
    },
    tui::modal::confirm::input::ConfirmInput,
};

/// The dialog of a private action, from the choice of a way to its result.
pub(crate) struct OperationDialog {
    pub(super) stage: Stage,
    /// The change to return to, if the action is a backup that it lacks.
    pub(super) detour: Option<Detour>,
}

pub(super) enum Stage {
    Choosing(Choice),
    /// The dry run with this ID is in progress.
    Checking(u64, OperationPlan),
    Confirming(Review),
    /// The backup with this ID is running.
    Running(u64),
    /// The backup ended at this time, and is not proven yet for this reason.
    Proving(Time, String),
    /// The backup failed or was not proven, for this reason.
    Failed(String),
}

/// The ways to choose from.
pub(super) struct Choice {
    pub operation: &'static Operation,
    pub objects: Vec<ObjectRef>,
    pub offers: Offers,
    pub cursor: usize,
}

/// A plan that waits for its confirmation.
pub(super) struct Review {
    pub plan: OperationPlan,
    pub dry_run: DryRun,
    pub shown: Time,
    pub answer: ConfirmInput,
}

/// A change that was left to make the backups that it lacks.
pub(super) struct Detour {
    pub change: LeftChange,
    pub missing: MissingBackups,
}

/// What is needed to plan a change again.
pub(super) enum LeftChange {
    Action(Action, Vec<ObjectRef>, Vec<AppResource>),
    Command(String),
}
