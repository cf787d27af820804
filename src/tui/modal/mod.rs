//! Modal dialogs, most of which are consecutive steps towards a change.

pub(super) mod action_menu;
pub(super) mod argocd_forms;
pub(super) mod break_glass;
pub(super) mod confirm;
pub(super) mod interrupted;
pub(super) mod key_hints;
pub(super) mod modal_view;
pub(super) mod note_queue;
pub(super) mod progress_note;
pub(super) mod what_if;

use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent};

use super::{app::App, msg::Effect, widgets::debounce::Debounce};
use crate::{
    domain::{AppResource, ObjectRef},
    redbutton::{Action, DryRun, Plan, Tier, plan, plan_part},
};
use action_menu::Menu;
use argocd_forms::{RollbackList, SyncForm};
use break_glass::ReasonDialog;
use confirm::{
    command::{self, CommandDialog},
    plan_dialog::{self, PlanDialog},
};
use interrupted::InterruptedChanges;
use progress_note::Note;
use what_if::WhatIf;

/// Idle time after which the next key press counts as deliberate. A paste or a held key leaves no
/// such gap.
const QUIET: Duration = Duration::from_millis(500);
/// The same for text fields that Enter submits. Nobody types this fast, and a paste is faster.
const TEXT_QUIET: Duration = Duration::from_millis(40);

/// The dialog that is open over the screen.
pub(super) enum Modal {
    /// The action menu.
    Menu(Box<Menu>),
    /// The prompt for a reason to break the glass.
    Reason(Box<ReasonDialog>),
    /// The choice to close or extend the open glass.
    Glass,
    /// The sync options of an application.
    Sync(Box<SyncForm>),
    /// The rollback targets of an application.
    Rollback(Box<RollbackList>),
    /// The dry run is in progress.
    Waiting(Box<Plan>),
    /// The confirmation of a plan.
    Confirm(Box<PlanDialog>),
    /// The confirmation of a typed command.
    Command(Box<CommandDialog>),
    /// Changes whose outcome was never recorded.
    Interrupted(Box<InterruptedChanges>),
    /// An entry for PROGRESS.md.
    Note(Box<Note>),
    /// The capacity simulation for additional workloads.
    WhatIf(Box<WhatIf>),
}

/// The action to resume once the glass is broken.
pub(super) enum PendingAction {
    /// A change.
    Change(ActionRequest),
    /// A plan that was awaiting confirmation when the glass closed.
    Plan(Box<Plan>),
    /// A typed command.
    Command(String),
}

/// An action that the user requested, and its targets.
pub(super) struct ActionRequest {
    pub verb: Action,
    pub objects: Vec<ObjectRef>,
    /// Selected resources of an application; empty means all.
    pub resources: Vec<AppResource>,
}

impl ActionRequest {
    pub(super) const fn new(action: Action, objects: Vec<ObjectRef>) -> Self {
        Self {
            verb: action,
            objects,
            resources: Vec::new(),
        }
    }
}

/// Handles a key while a modal is open.
pub(super) fn key(app: &mut App, key: KeyEvent) -> Vec<Effect> {
    let Some(modal) = app.modal.take() else {
        return Vec::new();
    };
    // the notice was about the previous key
    app.notice = None;
    match modal {
        Modal::Menu(menu) => action_menu::key(app, key, menu),
        Modal::Reason(reason) => break_glass::key(app, key, reason),
        Modal::Glass => break_glass::glass_key(app, key),
        Modal::Sync(form) => argocd_forms::sync_key(app, key, form),
        Modal::Rollback(list) => argocd_forms::rollback_key(app, key, list),
        Modal::Waiting(plan) => {
            if key.code == KeyCode::Esc {
                app.notify("cancelled: nothing was changed");
            } else {
                app.modal = Some(Modal::Waiting(plan));
            }
            Vec::new()
        }
        Modal::Confirm(ask) => plan_dialog::key(app, key, ask),
        Modal::Command(ask) => command::key(app, key, ask),
        Modal::Interrupted(list) => interrupted::key(app, key, list),
        Modal::Note(note) => progress_note::key(app, key, note),
        Modal::WhatIf(form) => what_if::key(app, key, form),
    }
}

/// Starts a requested action: plans it, asks to break the glass, then starts the dry run. Planning
/// comes first, so that nobody breaks the glass for an impossible action.
pub(super) fn request_action(app: &mut App, request: ActionRequest) -> Vec<Effect> {
    let context = app.inventory.identity.context.to_string();
    if let Some(reason) = app.glass.seal() {
        app.notify(reason.to_string());
        return Vec::new();
    }
    let (inventory, profile) = (&app.inventory, &app.profile);
    let (objects, resources) = (&request.objects, &request.resources);
    let planned = if resources.is_empty() {
        plan(inventory, profile, request.verb, objects, app.now)
    } else {
        plan_part(
            inventory,
            profile,
            request.verb,
            objects,
            resources,
            app.now,
        )
    };
    let plan = match planned {
        Ok(plan) => app.rules.applied_to(plan),
        Err(refusal) => {
            app.notify(refusal.to_string());
            return Vec::new();
        }
    };
    if app.rules.tier(request.verb) > Tier::Nudge && app.glass.open_for(&context, app.now).is_none()
    {
        break_glass::ask_reason(app, Some(PendingAction::Change(request)));
        return Vec::new();
    }
    start_dry_run(app, plan)
}

/// Starts the dry run of a plan.
pub(super) fn start_dry_run(app: &mut App, plan: Plan) -> Vec<Effect> {
    app.modal = Some(Modal::Waiting(Box::new(plan.clone())));
    vec![Effect::Preflight(Box::new(plan))]
}

/// Handles the end of the dry run. An outdated plan is rebuilt and checked again.
pub(super) fn preflighted(app: &mut App, plan: Plan, dry_run: DryRun) -> Vec<Effect> {
    match app.modal.take() {
        Some(Modal::Waiting(pending)) if pending.is_of_same(&plan) => {
            if let Some(revised) = plan.revised(&app.inventory, &app.profile, app.now) {
                let revised = app.rules.applied_to(revised);
                return start_dry_run(app, revised);
            }
            plan_dialog::open(app, plan, dry_run);
        }
        // the user is no longer waiting for this plan: do not open the dialog
        other => app.modal = other,
    }
    Vec::new()
}

impl Modal {
    /// For dialogs in which a key confirms something, returns the debounce state and the idle time
    /// that it needs.
    const fn debounce(&mut self) -> Option<(&mut Debounce, Duration)> {
        match self {
            Self::Confirm(ask) => Some((&mut ask.answer.debounce, QUIET)),
            Self::Command(ask) => Some((&mut ask.answer.debounce, QUIET)),
            Self::Reason(reason) => Some((&mut reason.draft.debounce, TEXT_QUIET)),
            Self::Note(note) => Some((&mut note.draft.debounce, TEXT_QUIET)),
            _ => None,
        }
    }

    /// Returns the idle time after which [`quiet`] must be called, or `None` if the dialog does not
    /// need it.
    pub(super) fn quiet_after(&mut self) -> Option<Duration> {
        if let Self::WhatIf(form) = self {
            return form.is_incomplete().then_some(QUIET);
        }
        let (debounce, idle) = self.debounce()?;
        (!debounce.is_steady()).then_some(idle)
    }
}

/// Handles pasted text. It goes into the text field, if there is one, and never confirms anything.
pub(super) fn paste(app: &mut App, text: &str) {
    match &mut app.modal {
        Some(Modal::Reason(reason)) => reason.draft.paste(text),
        Some(Modal::Note(note)) => note.draft.paste(text),
        Some(Modal::WhatIf(_)) => what_if::paste(app, text),
        _ => app.notify("cannot paste here"),
    }
}

/// Handles a pause in keyboard input.
pub(super) fn quiet(app: &mut App) {
    if let Some((debounce, _)) = app.modal.as_mut().and_then(Modal::debounce) {
        debounce.quiet();
    }
    what_if::refresh(app);
}
