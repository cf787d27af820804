//! State of the dialogs. Their key handling and rendering are in the sibling modules.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    confirm::ConfirmDialog,
    note_queue::Proposal,
    operation::state::{Detour, OperationDialog},
};
use crate::{
    domain::{AppResource, Deployed, ObjectRef, Text, edit},
    gate::{
        OperationPlan, Settled, SyncOptions, Tier,
        command::Classification,
        operation::{Operation, silence::SilenceDraft},
    },
    gitops::ManifestFile,
    insight::capacity::Answer,
    inventory::Supplement,
    journal::Record,
    tui::{
        fix::protocol::CheckoutQuestion,
        forwards::state::PortDialog,
        incidents::snooze::SnoozeDialog,
        requests::state::RequestDialog,
        reveal::state::RevealDialog,
        widgets::{Caret, text_area::Draft},
    },
};

/// The dialog that is open over the screen.
pub(crate) enum Modal {
    /// The action menu.
    Menu(Box<Menu>),
    /// Objects are read from the server before they are changed.
    Reading(Box<Reading>),
    /// The way to an object's file in Git, and what the editor did to it.
    Edit(Box<EditDialog>),
    /// The prompt for a reason to break the glass.
    Reason(Box<ReasonDialog>),
    /// The choice to close or extend the open glass.
    Glass,
    /// The sync options of an application.
    Sync(Box<SyncForm>),
    /// The rollback targets of an application.
    Rollback(Box<RollbackList>),
    /// The dry run is in progress.
    Waiting(Box<DryRunWait>),
    /// The plan of a typed push is awaited, under this ID.
    PlanningPush(u64, Box<Classification>),
    /// A change that is sent if its second plan agrees.
    Replanning(Box<ConfirmDialog>),
    /// The confirmation of any change.
    Confirm(Box<ConfirmDialog>),
    /// A guided operation, before or after its confirmation.
    Operation(Box<OperationDialog>),
    /// The value of a fix.
    Value(Box<ValueDialog>),
    /// The directory of the checkout that a fix needs.
    Checkout(Box<CheckoutDialog>),
    Snooze(Box<SnoozeDialog>),
    /// The keys of a Secret, or the value of one.
    Reveal(Box<RevealDialog>),
    /// The port to forward.
    Port(Box<PortDialog>),
    /// The list of port-forwards, with its cursor.
    Forwards(usize),
    /// The changes that other programs have requested.
    Requests(RequestDialog),
    /// Changes whose outcome was never recorded.
    Interrupted(Box<InterruptedChanges>),
    /// An entry for PROGRESS.md.
    Note(Box<Note>),
    /// The capacity simulation for additional workloads.
    WhatIf(Box<WhatIf>),
}

/// A plan whose dry run is in progress.
pub(crate) struct DryRunWait {
    /// The ID of the request.
    pub id: u64,
    pub plan: OperationPlan,
    /// The change that was left for this one.
    pub detour: Option<Detour>,
}

/// An action that the user requested, and its targets.
pub(crate) struct ActionRequest {
    pub operation: Operation,
    pub objects: Vec<ObjectRef>,
    /// Selected resources of an application; empty means all.
    pub resources: Vec<AppResource>,
    /// The name of a guest's snapshot.
    pub snapshot: Option<Text>,
    pub supplement: Supplement,
}

impl ActionRequest {
    pub(crate) fn new(operation: Operation, objects: Vec<ObjectRef>) -> Self {
        Self {
            operation,
            objects,
            resources: Vec::new(),
            snapshot: None,
            supplement: Supplement::default(),
        }
    }
}

/// The objects that are being read.
pub(crate) struct Reading {
    /// The ID of the request.
    pub(super) id: u64,
    pub(super) objects: Vec<ObjectRef>,
    pub(super) then: AfterReading,
}

/// The step that follows once objects are read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum AfterReading {
    Menu,
    Delete,
}

/// The state of an edit in Git.
pub(crate) struct EditDialog {
    /// The ID of its requests.
    pub id: u64,
    pub object: ObjectRef,
    /// `None` until the search has ended.
    pub file: Option<ManifestFile>,
    pub paragraphs: Vec<String>,
    /// The command that edits the live object, if it has no file here.
    pub second_choice: Option<String>,
}

/// The available actions and their target objects.
pub(crate) struct Menu {
    pub(super) objects: Vec<ObjectRef>,
    pub(super) supplement: Supplement,
    /// Sorted by risk, lowest first, then the deletion of the object, then the guided operations.
    pub(super) entries: Vec<MenuEntry>,
    /// Starts as `None` if the menu offers only destructive actions.
    pub(super) cursor: Option<usize>,
    /// Whether the rollback target is already selected.
    pub(super) exact: bool,
    /// Digits typed so far for the number in the selected entry.
    pub(super) digits: String,
    /// The silence for the alerts that were selected when the menu opened.
    pub(super) silence: Option<SilenceDraft>,
}

/// What a menu entry starts.
#[derive(Clone, Copy)]
pub(super) enum MenuAction {
    Operation(Operation),
    /// Opens the form for the menu's silence.
    Silence,
    /// Checks a playbook of the guest.
    Playbook,
}

/// One action in the menu.
pub(super) struct MenuEntry {
    pub(super) action: MenuAction,
    pub(super) label: String,
    /// Risk tier, as the confirmation dialog will show it. `None` if the action must be done
    /// elsewhere.
    pub(super) tier: Option<Tier>,
    /// The name of the guest's snapshot that it acts on.
    pub(super) snapshot: Option<Text>,
}

/// The dialog that asks why the glass is to be broken.
pub(crate) struct ReasonDialog {
    pub draft: Draft,
    /// The key of a Secret that is read afterwards.
    pub(super) pending: Option<Box<RevealDialog>>,
}

/// State of the sync form.
pub(crate) struct SyncForm {
    pub(super) objects: Vec<ObjectRef>,
    pub(super) options: SyncOptions,
    /// Resources of the application, out-of-sync ones first. Empty if several applications are
    /// selected.
    pub(super) resources: Vec<AppResource>,
    pub(super) marked: BTreeSet<usize>,
    pub(super) cursor: usize,
}

/// The list of past deployments to roll back to.
pub(crate) struct RollbackList {
    pub(super) object: ObjectRef,
    /// Newest first.
    pub(super) history: Vec<Deployed>,
    pub(super) cursor: usize,
    /// Whether automated sync is on, in which case a rollback would be refused.
    pub automated: bool,
    /// What a rollback to a commit changes, or why that is not known. `None` while it is read.
    pub(super) diffs: BTreeMap<String, Option<Result<String, String>>>,
    /// The lines by which the diff is scrolled.
    pub(super) offset: usize,
}

/// The dialog that changes the value of a fix.
pub(crate) struct ValueDialog {
    /// The ID of the fix.
    pub fix: u64,
    pub proposal: edit::Proposal,
    pub draft: Draft,
}

/// The dialog that asks for the checkout that a fix needs.
pub(crate) struct CheckoutDialog {
    /// The ID of the fix.
    pub fix: u64,
    pub question: CheckoutQuestion,
    pub draft: Draft,
}

/// The interrupted changes and the result of rechecking each.
pub(crate) struct InterruptedChanges {
    pub(super) intents: Vec<Record>,
    pub(super) results: Vec<Settled>,
    pub(super) checking: bool,
}

impl InterruptedChanges {
    pub(crate) const fn new(intents: Vec<Record>) -> Self {
        Self {
            intents,
            results: Vec::new(),
            checking: false,
        }
    }

    /// Whether the outcome of every change is now in the journal.
    pub(super) fn all_recorded(&self) -> bool {
        !self.results.is_empty() && self.results.iter().all(|result| result.recorded)
    }
}

/// The state of the dialog.
pub(crate) struct Note {
    /// The change whose entry is being edited.
    pub(super) id: u64,
    pub draft: Draft,
    /// The other changes, in the order in which Tab reaches them.
    pub(super) others: Vec<Proposal>,
}

/// The query and its result.
pub(crate) struct WhatIf {
    pub(super) text: String,
    /// Whether the text was picked rather than typed. The next letter then replaces it, and a space
    /// appends to it.
    pub(super) picked: bool,
    pub(super) caret: Caret,
    pub(super) answer: Result<Answer, String>,
    /// Inventory version from which the result was computed.
    pub(super) facts: u64,
    /// Whether the result includes the simulated loss of each node.
    pub(super) complete: bool,
}
