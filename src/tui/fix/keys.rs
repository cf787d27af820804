//! The keys of the fix screen.

use super::{
    protocol::{FixJob, Problem},
    state::{Fix, Work},
    update::{reload, shown, start},
    value,
};
use crate::{
    domain::{CheckoutState, ObjectRef},
    gate::git::{GitChange, PreparedFix},
    gitops::ManifestFile,
    insight::repair::RepairStep,
    tui::{
        app::App, checkout, chrome::hints::Hint, diagnosis::repair, edit, keymap::action::Act,
        modal::argocd_forms::open_sync,
    },
};

/// Returns why a key has no effect on a fix, if it has none.
fn obstacle(fix: &Fix, act: Act) -> Option<&'static str> {
    if matches!(act, Act::Open | Act::Back | Act::Help) {
        return None;
    }
    if act == Act::FixFetch {
        return fix.lacks_chart.is_none().then_some("no chart is missing");
    }
    let is_for_commit = matches!(act, Act::FixPush | Act::FixRefresh | Act::FixSync);
    if fix.prepared.is_none() && !(is_for_commit && fix.followed.is_some()) {
        let opens_file = act == Act::FixEdit && file_to_edit(fix).is_some();
        return (!opens_file).then_some("there is no patch");
    }
    let changes_patch = matches!(
        act,
        Act::FixValue | Act::FixEdit | Act::FixMessage | Act::FixCommit
    );
    let is_for_app = matches!(act, Act::FixRefresh | Act::FixSync);
    let has_value = || {
        fix.prepared
            .as_ref()
            .is_some_and(|prepared| prepared.proposal.value().is_some())
    };
    Some(match act {
        Act::Copy => return None,
        _ if fix.busy.is_some() => "wait for the step in progress",
        _ if changes_patch && fix.is_committed() => "the fix is already committed",
        Act::FixValue if !has_value() => "this fix has no single value",
        Act::FixCommit | Act::FixPush if fix.is_blocked() => "the patch is blocked",
        Act::FixPush if fix.is_pushed() => "the fix is already pushed",
        _ if is_for_app && fix.application().is_none() => "no Argo CD app manages it",
        _ if is_for_app && !fix.is_pushed() => "push the fix first",
        _ if is_for_app && fix.is_synced() => "the fix is already synced",
        _ => return None,
    })
}

/// What Enter does on the fix screen.
pub(crate) enum NextStep {
    Repair(RepairStep, ObjectRef),
    /// Looks for a patch again, because the commit has not helped.
    AnotherFix,
}

impl NextStep {
    pub(crate) const fn label(&self) -> &'static str {
        match self {
            Self::Repair(step, _) => step.label(),
            Self::AnotherFix => "look for another fix",
        }
    }

    pub(super) fn describe(&self) -> String {
        match self {
            Self::Repair(step, _) => step.describe(),
            Self::AnotherFix => "Look for another fix".into(),
        }
    }
}

/// Returns the step that is left of the fix on the screen.
pub(crate) fn next_step(app: &App) -> Option<NextStep> {
    let (_, fix) = shown(app)?;
    next_step_of(app, fix)
}

pub(super) fn next_step_of(app: &App, fix: &Fix) -> Option<NextStep> {
    let progress = fix.progress.as_ref()?;
    let works = fix.is_synced() && (fix.is_recovering || fix.incident.is_none());
    if fix.busy.is_some() || fix.is_resolved || works || app.glass.seal().is_some() {
        return None;
    }
    match &progress.hold_up.step {
        Some(step) => Some(NextStep::Repair(step.clone(), progress.fix.app.clone())),
        None => fix.has_failed().then_some(NextStep::AnotherFix),
    }
}

pub(crate) fn take_next_step(app: &mut App) {
    match next_step(app) {
        Some(NextStep::Repair(RepairStep::Push, _)) => perform(app, Act::FixPush),
        Some(NextStep::Repair(step, application)) => repair::begin(app, step, &application),
        Some(NextStep::AnotherFix) => reload(app),
        None => {}
    }
}

/// Returns the file of the checkout that the editor opens. A proposed patch is edited in a copy instead.
fn file_to_edit(fix: &Fix) -> Option<ManifestFile> {
    match (&fix.problem, &fix.place) {
        (Problem::Edited(file, _), _) => Some((**file).clone()),
        (_, Some(place)) if fix.prepared.is_none() => Some(ManifestFile {
            object: fix.object(),
            app: None,
            location: Some((**place).clone()),
            explanation: Vec::new(),
        }),
        _ => None,
    }
}

/// Returns those of the screen's hints that apply, after that for the step that is left.
pub(crate) fn hints(app: &App, all: impl Iterator<Item = Hint>) -> Vec<Hint> {
    let next = next_step(app).map(|step| (Act::Open, step.label()));
    let is_committed = shown(app).is_some_and(|(_, fix)| fix.is_committed());
    let others = all.filter(|(act, _)| applies(app, *act) && (*act != Act::Open || next.is_none()));
    let others = others.map(|hint| match hint {
        (Act::FixPush, _) if is_committed => (Act::FixPush, "push"),
        other => other,
    });
    next.into_iter().chain(others).collect()
}

/// Whether the hint for a key is shown.
fn applies(app: &App, act: Act) -> bool {
    let Some((id, fix)) = shown(app) else {
        return false;
    };
    match act {
        Act::Note => app.has_progress_log && app.notes.offers(id),
        Act::FixCommit | Act::FixPush | Act::FixMessage if app.glass.seal().is_some() => false,
        // Without a fetch, nothing shows that the remote has the commit that is missed.
        Act::Pull => {
            let is_behind = app.inventory.checkouts.iter().any(CheckoutState::is_behind);
            let is_stuck = fix.error.is_some() && fix.options.is_empty() || fix.is_blocked();
            checkout::update::can_change(app)
                && fix.busy.is_none()
                && !fix.is_pushed()
                && (is_behind || is_stuck)
        }
        act => obstacle(fix, act).is_none(),
    }
}

/// Performs the action of a key.
pub(crate) fn perform(app: &mut App, act: Act) {
    let Some((id, fix)) = shown(app) else {
        return;
    };
    if let Some(reason) = obstacle(fix, act) {
        app.notify(reason);
        return;
    }
    if let Act::FixFetch = act
        && let Some(proposal) = fix.lacks_chart.clone()
    {
        let job = FixJob::Fetch(Box::new(app.inventory.clone()), proposal);
        start(app, id, Work::Preparing, job);
        return;
    }
    if let Act::FixEdit = act
        && let Some(file) = file_to_edit(fix)
    {
        return edit::update::open(app, file);
    }
    let application = fix.application().cloned();
    let push = if fix.is_committed() {
        GitChange::Push
    } else {
        GitChange::CommitAndPush
    };
    let patch = fix.prepared.clone().map(Box::new).zip(fix.proposal.clone());
    match (act, patch, application) {
        (Act::FixValue, Some((_, proposal)), _) => value::open(app, id, proposal),
        (Act::FixEdit, Some((prepared, _)), _) => {
            let job = FixJob::Edit(Box::new(app.inventory.clone()), prepared);
            start(app, id, Work::Editing, job);
        }
        (Act::FixMessage, Some((prepared, _)), _) => {
            start(app, id, Work::Editing, FixJob::EditMessage(prepared))
        }
        (Act::FixCommit, Some((prepared, _)), _) => plan(app, id, GitChange::Commit, prepared),
        (Act::FixPush, Some((prepared, _)), _) => plan(app, id, push, prepared),
        (Act::FixPush, None, Some(application)) => {
            repair::begin(app, RepairStep::Push, &application)
        }
        (Act::FixSync, _, Some(application)) => open_sync(app, vec![application], false),
        (Act::FixRefresh, _, Some(application)) => {
            repair::begin(app, RepairStep::Refresh(application.clone()), &application)
        }
        _ => {}
    }
}

/// Whether the fix on the screen waits for a choice, which the keys of the panes then make.
pub(crate) fn offers_choices(app: &App) -> bool {
    shown(app).is_some_and(|(_, fix)| fix.commit.is_none() && !fix.options.is_empty())
}

/// Requests the patch for the option with this number, counted from 1.
pub(crate) fn choose(app: &mut App, number: usize) {
    let Some((id, fix)) = shown(app).filter(|(_, fix)| fix.busy.is_none()) else {
        return;
    };
    if let Some(option) = number
        .checked_sub(1)
        .and_then(|index| fix.options.get(index))
    {
        let job = FixJob::Prepare(Box::new(app.inventory.clone()), Box::new(option.clone()));
        start(app, id, Work::Preparing, job);
    }
}

/// Requests the plan of a commit or a push.
fn plan(app: &mut App, id: u64, change: GitChange, prepared: Box<PreparedFix>) {
    if let Some(reason) = app.glass.seal() {
        return app.notify(reason.to_string());
    }
    let gate = checkout::update::gate(app);
    let inventory = Box::new(app.inventory.clone());
    let job = FixJob::Plan(gate, change, prepared, inventory, app.now);
    start(app, id, Work::Planning, job);
}
