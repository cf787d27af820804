//! A fix that another program has requested.

use super::{
    protocol::Problem,
    state::Fix,
    update::{begin, of_cause, under_way},
};
use crate::{
    domain::ObjectRef,
    gate::requests::{RequestOutcome, RequestedFix, Ticket},
    tui::app::{App, Screen},
};

/// The reason why there is no fix to open.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NoFix {
    #[error("the console's last scan has no cause for {0}: expected the subject of an incident")]
    NoDiagnosis(String),
    #[error("field `cause`: expected one of {0}")]
    UnknownCause(String),
    #[error("this fix is already committed")]
    UnderWay,
}

/// Returns the fix that a request asks for.
pub(crate) fn find(app: &App, wanted: &RequestedFix, reason: &str) -> Result<Fix, NoFix> {
    let object = &wanted.object;
    let fix = if wanted.values.is_empty() {
        for_cause(app, object, wanted.cause.as_deref())?
    } else {
        let problem = Problem::Values(object.clone(), wanted.values.clone(), reason.into());
        let title = format!("requested values for {}", object.short());
        let incident = app
            .scans
            .found
            .as_ref()
            .and_then(|scan| scan.incident_of(object));
        Fix::new(title, problem, incident.cloned())
    };
    match under_way(app, &fix) {
        Some(_) => Err(NoFix::UnderWay),
        None => Ok(fix),
    }
}

/// Returns the fix for the cause with this ID, or for the likeliest cause.
fn for_cause(app: &App, object: &ObjectRef, cause: Option<&str>) -> Result<Fix, NoFix> {
    let no_diagnosis = || NoFix::NoDiagnosis(object.short());
    let scan = app.scans.found.as_ref();
    let diagnosis = scan.and_then(|scan| scan.diagnoses.get(object));
    let diagnosis = diagnosis.filter(|diagnosis| !diagnosis.causes.is_empty());
    let diagnosis = diagnosis.ok_or_else(no_diagnosis)?;
    let ids: Vec<&str> = diagnosis.causes.iter().map(|cause| &*cause.id).collect();
    let index = cause.map_or(Some(0), |cause| ids.iter().position(|id| *id == cause));
    let index = index.ok_or_else(|| NoFix::UnknownCause(ids.join(", ")))?;
    of_cause(app, diagnosis, index).ok_or_else(no_diagnosis)
}

/// Opens the screen of a fix, and returns its ID.
pub(crate) fn open(app: &mut App, wanted: &RequestedFix, reason: &str) -> Result<u64, NoFix> {
    let fix = find(app, wanted, reason)?;
    Ok(begin(app, fix))
}

fn is_fix(screen: &Screen, id: u64) -> bool {
    matches!(screen, Screen::Fix(open) if *open == id)
}

/// Closes the screen of a fix, and returns whether it was the one shown.
pub(crate) fn close(app: &mut App, id: u64) -> bool {
    let was_shown = app.stack.last().is_some_and(|screen| is_fix(screen, id));
    app.stack.retain(|screen| !is_fix(screen, id));
    was_shown
}

/// Returns the outcome once the fix is pushed, has no patch, or was left by the user. After a commit,
/// the client waits for the push until its time is up.
pub(crate) fn outcome(app: &App, id: u64, ticket: &Ticket) -> Option<RequestOutcome> {
    let Some(fix) = app.fixes.get(&id) else {
        let message = "the console no longer follows the fix: see the journal";
        return Some(RequestOutcome::Unknown(message.into()));
    };
    if let Some(push) = &fix.push {
        return Some(RequestOutcome::Done(format!(
            "{}. The cluster changes when the commit is synced",
            push.outcome
        )));
    }
    if fix.prepared.is_none()
        && let Some(error) = &fix.error
    {
        return Some(RequestOutcome::Refused(format!(
            "there is no patch: {error}"
        )));
    }
    let is_open = app.stack.iter().any(|screen| is_fix(screen, id));
    let has_time = !ticket.has_started() || !ticket.is_overdue();
    if fix.is_writing() || is_open && has_time {
        return None;
    }
    Some(match (&fix.commit, &fix.error) {
        (Some(commit), error) => RequestOutcome::Unfinished(format!(
            "{}. It was not pushed: {}",
            commit.outcome,
            error.as_deref().unwrap_or("the user closed the fix")
        )),
        (None, Some(error)) if ticket.has_started() => RequestOutcome::Failed(error.clone()),
        (None, _) => RequestOutcome::Refused("the user closed the fix without a commit".into()),
    })
}
