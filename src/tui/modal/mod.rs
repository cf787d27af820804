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

use super::{app::App, msg::Effect, widgets::debounce::Calm};
use crate::{
    domain::{AppResource, ObjectRef},
    redbutton::{DryRun, Plan, Tier, Verb, plan, plan_part},
};
use action_menu::Menu;
use argocd_forms::{PastList, SyncForm};
use break_glass::Reason;
use confirm::{
    command::{self, CommandAsk},
    plan_dialog::{self, Ask},
};
use interrupted::Unsettled;
use progress_note::Note;
use what_if::WhatIf;

/// Idle time after which the next key press counts as deliberate. A paste or a held key leaves no
/// such gap.
const QUIET: Duration = Duration::from_millis(500);
/// The same for text fields that Enter submits. Nobody types this fast, and a paste is faster.
const TYPED: Duration = Duration::from_millis(40);

/// The dialog that is open over the screen.
pub(super) enum Modal {
    /// The action menu.
    Menu(Box<Menu>),
    /// The prompt for a reason to break the glass.
    Reason(Box<Reason>),
    /// The choice to close or extend the open glass.
    Glass,
    /// The sync options of an application.
    Sync(Box<SyncForm>),
    /// The rollback targets of an application.
    Past(Box<PastList>),
    /// The dry run is in progress.
    Waiting(Box<Plan>),
    /// The confirmation of a plan.
    Ask(Box<Ask>),
    /// The confirmation of a typed command.
    Command(Box<CommandAsk>),
    /// Changes whose outcome was never recorded.
    Unsettled(Box<Unsettled>),
    /// An entry for PROGRESS.md.
    Note(Box<Note>),
    /// The capacity simulation for additional workloads.
    WhatIf(Box<WhatIf>),
}

/// The action to resume once the glass is broken.
pub(super) enum Then {
    /// A change.
    Change(Wish),
    /// A plan that was awaiting confirmation when the glass closed.
    Plan(Box<Plan>),
    /// A typed command.
    Command(String),
}

/// An action that the user requested, and its targets.
pub(super) struct Wish {
    pub verb: Verb,
    pub objects: Vec<ObjectRef>,
    /// Selected resources of an application; empty means all.
    pub resources: Vec<AppResource>,
}

impl Wish {
    pub(super) const fn of(verb: Verb, objects: Vec<ObjectRef>) -> Self {
        Self {
            verb,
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
        Modal::Past(list) => argocd_forms::past_key(app, key, list),
        Modal::Waiting(plan) => {
            if key.code == KeyCode::Esc {
                app.say("cancelled: nothing was changed");
            } else {
                app.modal = Some(Modal::Waiting(plan));
            }
            Vec::new()
        }
        Modal::Ask(ask) => plan_dialog::key(app, key, ask),
        Modal::Command(ask) => command::key(app, key, ask),
        Modal::Unsettled(list) => interrupted::key(app, key, list),
        Modal::Note(note) => progress_note::key(app, key, note),
        Modal::WhatIf(form) => what_if::key(app, key, form),
    }
}

/// Starts a requested action: plans it, asks to break the glass, then starts the dry run. Planning
/// comes first, so that nobody breaks the glass for an impossible action.
pub(super) fn want(app: &mut App, wish: Wish) -> Vec<Effect> {
    let context = app.inventory.identity.context.to_string();
    if let Some(why) = app.glass.seal() {
        app.say(why.to_string());
        return Vec::new();
    }
    let (inventory, profile) = (&app.inventory, &app.profile);
    let (objects, resources) = (&wish.objects, &wish.resources);
    let planned = if resources.is_empty() {
        plan(inventory, profile, wish.verb, objects, app.now)
    } else {
        plan_part(inventory, profile, wish.verb, objects, resources, app.now)
    };
    let plan = match planned {
        Ok(plan) => app.rules.applied_to(plan),
        Err(why) => {
            app.say(why.to_string());
            return Vec::new();
        }
    };
    if app.rules.tier(wish.verb) > Tier::Nudge && app.glass.open_for(&context, app.now).is_none() {
        break_glass::ask(app, Some(Then::Change(wish)));
        return Vec::new();
    }
    try_dry(app, plan)
}

/// Starts the dry run of a plan.
pub(super) fn try_dry(app: &mut App, plan: Plan) -> Vec<Effect> {
    app.modal = Some(Modal::Waiting(Box::new(plan.clone())));
    vec![Effect::Preflight(Box::new(plan))]
}

/// Handles the end of the dry run. An outdated plan is rebuilt and checked again.
pub(super) fn preflighted(app: &mut App, plan: Plan, dry_run: DryRun) -> Vec<Effect> {
    match app.modal.take() {
        Some(Modal::Waiting(held)) if held.is_of_same(&plan) => {
            if let Some(revised) = plan.revised(&app.inventory, &app.profile, app.now) {
                let revised = app.rules.applied_to(revised);
                return try_dry(app, revised);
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
    const fn calm(&mut self) -> Option<(&mut Calm, Duration)> {
        match self {
            Self::Ask(ask) => Some((&mut ask.answer.calm, QUIET)),
            Self::Command(ask) => Some((&mut ask.answer.calm, QUIET)),
            Self::Reason(reason) => Some((&mut reason.draft.calm, TYPED)),
            Self::Note(note) => Some((&mut note.draft.calm, TYPED)),
            _ => None,
        }
    }

    /// Returns the idle time after which [`quiet`] must be called, or `None` if the dialog does not
    /// need it.
    pub(super) fn quiet_after(&mut self) -> Option<Duration> {
        if let Self::WhatIf(form) = self {
            return form.waits().then_some(QUIET);
        }
        let (calm, moment) = self.calm()?;
        (!calm.is_steady()).then_some(moment)
    }
}

/// Handles pasted text. It goes into the text field, if there is one, and never confirms anything.
pub(super) fn paste(app: &mut App, text: &str) {
    match &mut app.modal {
        Some(Modal::Reason(reason)) => reason.draft.paste(text),
        Some(Modal::Note(note)) => note.draft.paste(text),
        Some(Modal::WhatIf(_)) => what_if::paste(app, text),
        _ => app.say("cannot paste here"),
    }
}

/// Handles a pause in keyboard input.
pub(super) fn quiet(app: &mut App) {
    if let Some((calm, _)) = app.modal.as_mut().and_then(Modal::calm) {
        calm.quiet();
    }
    what_if::look_again(app);
}
