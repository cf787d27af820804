//! The keys of the fix screen.

use super::{
    protocol::{FixJob, Problem},
    state::{Fix, Rollout, Work},
    update::{shown, start},
    value,
};
use crate::{
    gate::{
        git::{GitChange, GitGate, PreparedFix},
        operation::{AppOperation, Operation},
    },
    gitops::ManifestFile,
    tui::{
        app::App,
        edit,
        keymap::action::Act,
        modal::{argocd_forms::open_sync, start::request_action, state::ActionRequest},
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
    let Some(prepared) = &fix.prepared else {
        let opens_file = act == Act::FixEdit && file_to_edit(fix).is_some();
        return (!opens_file).then_some("there is no patch");
    };
    let changes_patch = matches!(act, Act::FixValue | Act::FixEdit | Act::FixCommit);
    let is_for_app = matches!(act, Act::FixRefresh | Act::FixSync);
    Some(match act {
        Act::Copy => return None,
        _ if fix.busy.is_some() => "wait for the step in progress",
        _ if changes_patch && fix.commit.is_some() => "the fix is already committed",
        Act::FixValue if prepared.proposal.value().is_none() => "this fix has no single value",
        Act::FixCommit if fix.is_blocked() => "the patch is blocked",
        Act::FixPush if fix.commit.is_none() => "commit the fix first",
        Act::FixPush if fix.push.is_some() => "the fix is already pushed",
        _ if is_for_app && prepared.app.is_none() => "no Argo CD app manages it",
        Act::FixRefresh | Act::FixSync if fix.push.is_none() => "push the fix first",
        _ if is_for_app && fix.rollout == Rollout::Synced => "the fix is already synced",
        _ => return None,
    })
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

/// Whether the hint for a key is shown.
pub(crate) fn applies(app: &App, act: Act) -> bool {
    let Some((id, fix)) = shown(app) else {
        return false;
    };
    match act {
        Act::Note => app.has_progress_log && app.notes.offers(id),
        Act::FixCommit if app.glass.seal().is_some() => false,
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
    let (Some(prepared), Some(proposal)) =
        (fix.prepared.clone().map(Box::new), fix.proposal.clone())
    else {
        return;
    };
    let applications = Vec::from_iter(prepared.app.clone());
    match act {
        Act::FixValue => value::open(app, id, proposal),
        Act::FixEdit => start(
            app,
            id,
            Work::Editing,
            FixJob::Edit(Box::new(app.inventory.clone()), prepared),
        ),
        Act::FixCommit => plan(app, id, GitChange::Commit, prepared),
        Act::FixPush => plan(app, id, GitChange::Push, prepared),
        Act::FixSync => open_sync(app, applications, false),
        Act::FixRefresh => {
            request_action(
                app,
                ActionRequest::new(Operation::App(AppOperation::Refresh), applications),
            );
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
    let gate = GitGate {
        context: app.inventory.identity.context.to_string(),
        read_only: None,
        rules: app.rules.clone(),
    };
    let inventory = Box::new(app.inventory.clone());
    let job = FixJob::Plan(gate, change, prepared, inventory, app.now);
    start(app, id, Work::Planning, job);
}
