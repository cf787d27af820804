//! Follows a request from its opening to its outcome.

use super::state::{PendingRequest, RequestDialog, Stage};
use crate::{
    gate::{
        DryRun, Outcome,
        requests::{RequestOutcome, ResolvedChange},
    },
    tui::{
        app::App,
        channel::{Event, Job},
        fix::requested,
        interactive::launch::Launch,
        modal::{
            confirm::command,
            delete,
            start::request_action,
            state::{ActionRequest, AfterReading, Modal},
        },
        pager::logs::LogFailure,
    },
};

/// Starts the steps that lead to the confirmation of a waiting request.
pub(super) fn open(app: &mut App, id: u64) {
    let mut requests = app.requests.all.iter_mut();
    let Some(request) = requests.find(|request| request.id == id) else {
        return;
    };
    request.stage = Stage::Open;
    match request.change.clone() {
        ResolvedChange::Deletion(object) => {
            delete::read_then(app, vec![object], AfterReading::Delete)
        }
        ResolvedChange::Operation(action, object) => {
            request_action(app, ActionRequest::new(action, vec![object]))
        }
        ResolvedChange::Command(classification) => {
            let line = classification.line.clone();
            app.interactive.launches = vec![Launch::new(classification, false)];
            command::ask(app, &line);
        }
        ResolvedChange::Fix(wanted) => {
            let reason = request.reason.clone();
            match requested::open(app, &wanted, &reason) {
                Ok(fix) => {
                    if let Some(request) = app.requests.at_mut(Stage::Open) {
                        request.stage = Stage::Fixing(fix);
                    }
                }
                Err(err) => app.notify(err.to_string()),
            }
        }
    }
}

/// Returns the journal's `who` for the change with this ID, which was just confirmed. `None` means
/// that its request has lapsed, and that the change must not be made.
pub(crate) fn claim(app: &mut App, id: u64) -> Option<String> {
    advance(app, Stage::Open, Stage::Running(id))
}

/// Like [`claim`], for a commit or a push of the fix with this ID.
pub(crate) fn claim_fix(app: &mut App, id: u64) -> Option<String> {
    advance(app, Stage::Fixing(id), Stage::Fixing(id))
}

fn advance(app: &mut App, from: Stage, to: Stage) -> Option<String> {
    let user = app.inventory.identity.user.to_string();
    let Some(request) = app.requests.at_mut(from) else {
        return Some(user);
    };
    if !request.ticket.start() {
        return None;
    }
    request.stage = to;
    let who = format!("{user} (requested by {})", request.client);
    Some(who.trim_start().into())
}

/// Ends the requests that an event decides. It is called before the event is applied.
pub(crate) fn observe(app: &mut App, event: &Event) {
    match event {
        Event::Outcome(id, Ok(outcome)) => {
            let running = app.requests.at(Stage::Running(*id));
            let is_command =
                running.is_some_and(|request| matches!(request.change, ResolvedChange::Command(_)));
            let outcome = match outcome {
                // a command can print anything, including the value of a Secret
                Outcome::Failed(_) if is_command => {
                    RequestOutcome::Failed("the command failed: the user sees its output".into())
                }
                other => other.clone().into(),
            };
            finish(app, Stage::Running(*id), outcome);
        }
        Event::Outcome(id, Err(reason)) | Event::LogEnd(id, Some(LogFailure { reason, .. })) => {
            finish(
                app,
                Stage::Running(*id),
                RequestOutcome::Failed(reason.clone()),
            );
        }
        // a command that the user typed earlier takes the place of the dialog
        Event::ToolFound(_) => {
            if let Some(request) = app.requests.at_mut(Stage::Open) {
                request.stage = Stage::Waiting;
                app.modal = None;
            }
        }
        Event::ContextSwitched(next) => {
            let reason = format!("the user switched the console to context {}", next.context);
            while let Some(request) = app.requests.take(|request| !request.ticket.has_started()) {
                request
                    .ticket
                    .finish(RequestOutcome::Refused(reason.clone()));
            }
        }
        _ => {}
    }
}

fn finish(app: &mut App, stage: Stage, outcome: RequestOutcome) {
    if let Some(request) = app.requests.take(|request| request.stage == stage) {
        request.ticket.finish(outcome);
    }
}

/// Ends the requests that have lapsed, or that the user has left. It is called after every event,
/// so that a later dialog is never taken for that of a request.
pub(crate) fn settle(app: &mut App) {
    for mut request in std::mem::take(&mut app.requests.all) {
        if request.ticket.has_lapsed() {
            on_lapse(app, &request);
            continue;
        }
        if let Stage::Open = request.stage
            && let Some(Modal::Confirm(dialog)) = &app.modal
            && let DryRun::Refused(reason) = &dialog.change.summary().dry_run
        {
            request.objection = Some(reason.clone());
        }
        match outcome(app, &request) {
            Some(outcome) => request.ticket.finish(outcome),
            None => app.requests.all.push(request),
        }
    }
}

/// Returns the outcome of a request if it has ended without an event.
fn outcome(app: &App, request: &PendingRequest) -> Option<RequestOutcome> {
    match request.stage {
        Stage::Waiting => None,
        Stage::Open if app.modal.as_ref().is_some_and(leads_to_change) => None,
        Stage::Open => {
            let notice = app.notice.as_ref().map(|(text, _)| text);
            let reason = request.objection.as_ref().or(notice);
            let reason = reason.map_or("cancelled", String::as_str);
            Some(RequestOutcome::Refused(format!(
                "the user opened it and did not confirm it ({reason})"
            )))
        }
        Stage::Running(id) => {
            let stops = |job: &Job| matches!(job, Job::StopLog(log) if *log == id);
            app.outbox.iter().any(stops).then(|| {
                let message = "the user stopped the command; changes made so far are not undone";
                RequestOutcome::Unfinished(message.into())
            })
        }
        Stage::Fixing(id) => requested::outcome(app, id, &request.ticket),
    }
}

/// Whether a dialog is one of the steps between the list and the change.
const fn leads_to_change(modal: &Modal) -> bool {
    matches!(
        modal,
        Modal::Reading(_)
            | Modal::Waiting(_)
            | Modal::Confirm(_)
            | Modal::PlanningPush(..)
            | Modal::Replanning(_)
            | Modal::Operation(_)
    )
}

/// Closes whatever could still confirm a request that has expired or was withdrawn.
fn on_lapse(app: &mut App, request: &PendingRequest) {
    let is_shown = match request.stage {
        Stage::Waiting | Stage::Running(_) => false,
        Stage::Open => true,
        Stage::Fixing(id) => requested::close(app, id),
    };
    if is_shown {
        let what = if request.ticket.is_overdue() {
            "has expired"
        } else {
            "was withdrawn"
        };
        let text = format!(
            "The request of {} {what}, so this change was not made.",
            request.client
        );
        app.close_overlays();
        app.modal = Some(Modal::Requests(RequestDialog::Lapsed(text)));
    }
}
