//! What stands in front of the screen: the steps on the way to a change, one after the other.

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

/// After so long without a key the next one is pressed on purpose: a paste and a key that is held
/// down leave no such gap.
const QUIET: Duration = Duration::from_millis(500);
/// The same where a text is typed and Enter ends it: nobody types so fast, and a paste is faster.
const TYPED: Duration = Duration::from_millis(40);

/// What stands in front of the screen.
pub(super) enum Modal {
    /// What can be done.
    Menu(Box<Menu>),
    /// Why the glass is to be broken.
    Reason(Box<Reason>),
    /// What is to become of the open glass.
    Glass,
    /// How an application is to be synced.
    Sync(Box<SyncForm>),
    /// What an application is to go back to.
    Past(Box<PastList>),
    /// The dry run is under way.
    Waiting(Box<Plan>),
    /// The question.
    Ask(Box<Ask>),
    /// The question before a typed command runs.
    Command(Box<CommandAsk>),
    /// Changes whose outcome was never recorded.
    Unsettled(Box<Unsettled>),
    /// An entry for PROGRESS.md.
    Note(Box<Note>),
    /// What if more were deployed.
    WhatIf(Box<WhatIf>),
}

/// What was wanted when the glass was found closed.
pub(super) enum Then {
    /// A change.
    Change(Wish),
    /// A change that was asked about when the glass closed.
    Plan(Box<Plan>),
    /// A typed command.
    Command(String),
}

/// What is wanted.
pub(super) struct Wish {
    pub verb: Verb,
    pub objects: Vec<ObjectRef>,
    /// Resources of an application; none means all.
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

/// A key while a modal is open.
pub(super) fn key(app: &mut App, key: KeyEvent) -> Vec<Effect> {
    let Some(modal) = app.modal.take() else {
        return Vec::new();
    };
    // what was said was about the key before
    app.notice = None;
    match modal {
        Modal::Menu(menu) => action_menu::key(app, key, menu),
        Modal::Reason(reason) => break_glass::key(app, key, reason),
        Modal::Glass => break_glass::glass_key(app, key),
        Modal::Sync(form) => argocd_forms::sync_key(app, key, form),
        Modal::Past(list) => argocd_forms::past_key(app, key, list),
        Modal::Waiting(plan) => {
            if key.code == KeyCode::Esc {
                app.say("cancelled: nothing was done");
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

/// Something is wanted: first the plan, for what cannot be done needs no open glass, then the glass, then
/// the dry run.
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

/// Has a plan tried dry.
pub(super) fn try_dry(app: &mut App, plan: Plan) -> Vec<Effect> {
    app.modal = Some(Modal::Waiting(Box::new(plan.clone())));
    vec![Effect::Preflight(Box::new(plan))]
}

/// The preflight has ended. An outdated plan is made again and checked once more.
pub(super) fn preflighted(app: &mut App, plan: Plan, dry_run: DryRun) -> Vec<Effect> {
    match app.modal.take() {
        Some(Modal::Waiting(held)) if held.is_of_same(&plan) => {
            if let Some(revised) = plan.revised(&app.inventory, &app.profile, app.now) {
                let revised = app.rules.applied_to(revised);
                return try_dry(app, revised);
            }
            plan_dialog::open(app, plan, dry_run);
        }
        // a question nobody waits for any more is not asked
        other => app.modal = other,
    }
    Vec::new()
}

impl Modal {
    /// What is known of the keyboard where a key confirms something, and after how long without one it is
    /// quiet.
    const fn calm(&mut self) -> Option<(&mut Calm, Duration)> {
        match self {
            Self::Ask(ask) => Some((&mut ask.answer.calm, QUIET)),
            Self::Command(ask) => Some((&mut ask.answer.calm, QUIET)),
            Self::Reason(reason) => Some((&mut reason.draft.calm, TYPED)),
            Self::Note(note) => Some((&mut note.draft.calm, TYPED)),
            _ => None,
        }
    }

    /// After how long without a key it is to be told so; `None` where that does not matter.
    pub(super) fn quiet_after(&mut self) -> Option<Duration> {
        if let Self::WhatIf(form) = self {
            return form.waits().then_some(QUIET);
        }
        let (calm, moment) = self.calm()?;
        (!calm.is_steady()).then_some(moment)
    }
}

/// Text was pasted: it lands where text is written, and nothing that is pasted ever confirms anything.
pub(super) fn paste(app: &mut App, text: &str) {
    match &mut app.modal {
        Some(Modal::Reason(reason)) => reason.draft.paste(text),
        Some(Modal::Note(note)) => note.draft.paste(text),
        Some(Modal::WhatIf(_)) => what_if::paste(app, text),
        _ => app.say("paste is not taken here"),
    }
}

/// No key came for a moment.
pub(super) fn quiet(app: &mut App) {
    if let Some((calm, _)) = app.modal.as_mut().and_then(Modal::calm) {
        calm.quiet();
    }
    what_if::look_again(app);
}
