//! Opens a fix, and applies the replies to its jobs.

use super::{
    checkout, lookup,
    protocol::{FixJob, FixReply, FixRequest, FixResult, Problem},
    state::{Commit, Fix, Work},
    steps, watch,
};
use crate::{
    domain::{Kind, ObjectRef, edit::Proposal, short_revision},
    gate::{
        self, Authorized, Outcome,
        git::{GitChange, GitOutcome, GitPlan},
        operation::Operation,
    },
    gitops::{Location, ManifestFile},
    insight::{
        capacity::review::Resize, diagnosis::Conclusion, incidents::Incident, revisions::Undo,
        volumes::keeping::class::needs_fix,
    },
    tui::{
        app::{App, Screen},
        channel::Job,
        incidents::tracker,
        keymap::action::Act,
        modal::{
            confirm::{self, Opener},
            operation,
        },
        policy, requests,
        selection::current,
    },
};

/// Opens the fix for the selected finding, cause or incident. One that is under way is resumed.
pub(crate) fn open(app: &mut App) {
    if current(app)
        .is_some_and(|object| app.stack.is_empty() && app.incidents.recovering(&object).is_some())
    {
        return app.notify("it is recovering, so no fix is offered");
    }
    if let Some(object) = current(app) {
        tracker::on_opened(app, &object);
    }
    let Some(fix) = selected(app) else {
        let key = app.keys.key(Act::Diagnose);
        return app.notify(format!("no cause or finding to fix here: {key} diagnoses"));
    };
    resume_or_begin(app, fix);
}

/// Opens the fix for edits that a model suggests for an incident.
pub(crate) fn open_suggested(app: &mut App, proposal: Proposal, incident: Option<Incident>) {
    let title = format!("the model's edit of {}", proposal.object.short());
    let problem = Problem::Suggested(Box::new(proposal));
    resume_or_begin(app, Fix::new(title, problem, incident));
}

/// Opens the fix that returns a workload to an earlier revision.
pub(crate) fn open_undo(app: &mut App, undo: Undo) {
    let title = format!("undo the rollout of {}", undo.workload.short());
    let scan = app.scans.found.as_ref();
    let incident = scan.and_then(|scan| scan.incident_of(&undo.workload));
    let fix = Fix::new(title, Problem::Undo(undo), incident.cloned());
    resume_or_begin(app, fix);
}

/// Opens the fix that gives a container the request or the limit that its peak calls for.
pub(crate) fn open_resize(app: &mut App, resize: &Resize) {
    if let Some((values, reason)) = resize.new_values() {
        let title = format!("{}: {}", resize.workload.short(), resize.describe());
        let problem = Problem::Values(resize.workload.clone(), values, reason);
        resume_or_begin(app, Fix::new(title, problem, None));
    }
}

/// Shows the diff of a file that the user has edited, in place of the fix that led to the editor.
pub(crate) fn open_edited(app: &mut App, file: ManifestFile, location: Location) {
    let (title, incident) = match shown(app) {
        Some((_, fix)) => (fix.title.clone(), fix.incident.clone()),
        None => (
            format!("your edit of {}", file.object.short()),
            app.scans
                .found
                .as_ref()
                .and_then(|scan| scan.incident_of(&file.object))
                .cloned(),
        ),
    };
    app.stack.pop_if(|screen| matches!(screen, Screen::Fix(_)));
    begin(
        app,
        Fix::new(
            title,
            Problem::Edited(file.into(), location.into()),
            incident,
        ),
    );
}

fn resume_or_begin(app: &mut App, fix: Fix) {
    if let Some(id) = under_way(app, &fix) {
        return app.stack.push(Screen::Fix(id));
    }
    begin(app, fix);
}

/// Returns the ID of a fix for the same problem that is under way.
pub(super) fn under_way(app: &App, fix: &Fix) -> Option<u64> {
    let mut known = app.fixes.iter();
    let known =
        known.find(|(_, known)| known.is_under_way() && known.problem.is_same(&fix.problem));
    known.map(|(id, _)| *id)
}

/// Shows a new fix and requests its patch. Returns its ID.
pub(super) fn begin(app: &mut App, fix: Fix) -> u64 {
    let id = app.next_id();
    app.stack.push(Screen::Fix(id));
    propose(app, id, fix);
    id
}

fn selected(app: &App) -> Option<Fix> {
    if let Some(finding) = policy::selected(app) {
        let title = format!("{}: {}", finding.object.object().short(), finding.title);
        return Some(Fix::new(title, Problem::Finding(finding), None));
    }
    if let Some(class) = current(app).filter(|object| is_deleting_class(app, object)) {
        let title = format!("keep the new volumes of StorageClass {}", class.key.name);
        return Some(Fix::new(title, Problem::DeletingClass(class), None));
    }
    let scan = app.scans.found.as_ref()?;
    let (diagnosis, index) = match app.stack.last() {
        Some(Screen::Guide(guide)) => (guide.diagnosis.as_ref()?, guide.cause),
        _ => (&**scan.diagnoses.get(&current(app)?)?, 0),
    };
    of_cause(app, diagnosis, index)
}

/// Whether an object of a list is a StorageClass whose only fault is that it deletes its volumes, or that
/// every sync recreates it.
pub(crate) fn is_deleting_class(app: &App, object: &ObjectRef) -> bool {
    let class = app.inventory.classes.get(&object.key);
    let scan = app.scans.found.as_ref();
    object.kind == Kind::StorageClass.as_str()
        && !matches!(app.stack.last(), Some(Screen::Guide(_)))
        && scan.is_none_or(|scan| !scan.diagnoses.contains_key(object))
        && class.is_some_and(|class| needs_fix(&app.inventory, class))
}

/// Returns the fix for one cause of a diagnosis.
pub(super) fn of_cause(app: &App, diagnosis: &Conclusion, index: usize) -> Option<Fix> {
    let scan = app.scans.found.as_ref()?;
    let cause = diagnosis.causes.get(index)?;
    let find = |test: &dyn Fn(&Incident) -> bool| scan.incidents.iter().find(|one| test(one));
    let incident = find(&|one| one.root == cause.object && *one.cause == *cause.id)
        .or_else(|| find(&|one| one.subject == diagnosis.subject))
        .or_else(|| find(&|one| one.held_up().any(|object| *object == diagnosis.subject)));
    let problem = Problem::Cause(Box::new(diagnosis.clone()), index);
    Some(Fix::new(
        cause.title.to_string(),
        problem,
        incident.cloned(),
    ))
}

/// Returns the fix on the screen, with its ID.
pub(super) fn shown(app: &App) -> Option<(u64, &Fix)> {
    match app.stack.last()? {
        Screen::Fix(id) => Some((*id, app.fixes.get(id)?)),
        _ => None,
    }
}

/// Returns the diff on the screen.
pub(crate) fn shown_diff(app: &App) -> Option<String> {
    let (_, fix) = shown(app)?;
    fix.prepared.as_ref().map(|_| fix.diff.clone())
}

/// Requests a job for a fix.
pub(super) fn start(app: &mut App, id: u64, work: Work, job: FixJob) {
    if let Some(fix) = app.fixes.get_mut(&id) {
        (fix.busy, fix.error, fix.lacks_chart) = (Some(work), None, None);
        app.outbox.push(Job::Fix(FixRequest { id, job }));
    }
}

/// Requests a confirmed commit or push.
pub(crate) fn execute(app: &mut App, id: u64, confirmed: Authorized<GitPlan>) {
    let change = confirmed.work().change();
    let Some(who) = requests::claim_fix(app, id) else {
        return;
    };
    let identity = &app.inventory.identity;
    let job = FixJob::Execute(Box::new(confirmed), who);
    if let Some(fix) = app.fixes.get_mut(&id) {
        fix.reason = app.glass.reason_for(&identity.context, app.now).into();
    }
    let work = match change {
        GitChange::Push | GitChange::CommitAndPush => Work::Pushing,
        _ => Work::Committing,
    };
    start(app, id, work, job);
}

/// Applies the result of a job.
pub(crate) fn on_reply(app: &mut App, FixReply { id, result }: FixReply) {
    if let Ok(FixResult::Located(is_found)) = result {
        return lookup::on_reply(app, id, is_found);
    }
    let is_shown = shown(app).is_some_and(|(shown, _)| shown == id);
    // the user learns the outcome of a change even on another screen or context
    if let Ok(FixResult::Executed(outcome)) = &result
        && !is_shown
    {
        app.notify(match outcome {
            Ok(executed) => executed.outcome.describe(),
            Err(reason) => reason.clone(),
        });
    }
    let Some(fix) = app.fixes.get_mut(&id) else {
        return;
    };
    let work = fix.busy.take();
    match result {
        Err(reason) | Ok(FixResult::Executed(Err(reason))) => fix.error = Some(reason),
        Ok(FixResult::LacksChart(proposal, reason)) => {
            let key = app.keys.key(Act::FixFetch);
            fix.error = Some(format!(
                "{reason}\nPull the chart with helm into the cache? {key} does."
            ));
            fix.lacks_chart = Some(proposal);
        }
        Ok(FixResult::LacksCheckout(question)) => checkout::ask(app, id, *question),
        Ok(FixResult::Prepared(prepared)) => {
            if work == Some(Work::Preparing) {
                fix.proposal = Some(prepared.proposal.clone());
            }
            if prepared.is_edited {
                fix.options.clear();
            } else if let Some(second) = &prepared.proposal.alternative {
                fix.options = vec![prepared.proposal.clone(), (**second).clone()];
            }
            fix.diff = prepared.patch.diff();
            fix.prepared = Some(*prepared);
        }
        Ok(FixResult::Planned(plan)) if is_shown && app.modal.is_none() => {
            app.close_overlays();
            confirm::open(app, plan.any(gate::Work::Git), Opener::Fix(id))
        }
        Ok(FixResult::Open {
            reason,
            options,
            place,
        }) => {
            (fix.error, fix.options, fix.place) = (Some(reason), options, place);
        }
        Ok(FixResult::Planned(_) | FixResult::Located(_)) => {}
        Ok(FixResult::Committed(commit)) => {
            fix.followed = Some(*commit);
            observe(app);
        }
        Ok(FixResult::Executed(Ok(executed))) => on_executed(app, id, work, executed),
    }
}

/// Applies the outcome of a commit, a push, or both.
fn on_executed(
    app: &mut App,
    id: u64,
    work: Option<Work>,
    GitOutcome { outcome, commit }: GitOutcome,
) {
    app.checkout_watch.expire();
    let is_shown = shown(app).is_some_and(|(shown, _)| shown == id);
    let followed = app.fixes.get(&id).zip(commit.as_ref());
    let followed = followed.and_then(|(fix, commit)| watch::own_commit(fix, commit, app));
    let Some(fix) = app.fixes.get_mut(&id) else {
        return;
    };
    let done = match outcome {
        Outcome::Done(text) => Some(text),
        other => {
            fix.error = Some(other.describe());
            None
        }
    };
    let Some(commit) = commit else { return };
    let has_pushed = work == Some(Work::Pushing);
    if fix.commit.is_none() {
        let outcome = match &done {
            Some(text) if !has_pushed => text.clone(),
            _ => format!("committed {}", short_revision(&commit)),
        };
        fix.commit = Some(Commit {
            id: commit.clone(),
            outcome,
        });
        fix.followed = followed;
    }
    let mut class = None;
    if has_pushed && let Some((outcome, prepared)) = done.zip(fix.prepared.as_ref()) {
        fix.push = Some(Commit {
            id: commit,
            outcome,
        });
        let proposal = &prepared.proposal;
        app.notes.begin_task(id, &proposal.summary, &fix.reason);
        class = proposal.recreates_class().then(|| proposal.object.clone());
    }
    observe(app);
    if is_shown
        && app.modal.is_none()
        && let Some(class) = class
    {
        operation::begin(app, Operation::RECREATE_CLASS, &[class]);
    }
}

/// Looks for the patch of the fix on the screen again, unless it has made a commit or has the user's edits.
pub(crate) fn on_pulled(app: &mut App) {
    let is_edited = |fix: &Fix| {
        fix.prepared
            .as_ref()
            .is_some_and(|prepared| prepared.is_edited)
    };
    if shown(app)
        .is_some_and(|(_, fix)| fix.commit.is_none() && fix.busy.is_none() && !is_edited(fix))
    {
        reload(app);
    }
}

/// Starts the fix on the screen again, from the latest diagnosis.
pub(super) fn reload(app: &mut App) {
    let Some((id, fix)) = shown(app) else { return };
    let latest = || {
        let (Problem::Cause(_, 0), Some(incident)) = (&fix.problem, &fix.incident) else {
            return None;
        };
        let subject = &tracker::successor(incident, app)?.subject;
        of_cause(app, app.scans.found.as_ref()?.diagnoses.get(subject)?, 0)
    };
    let fresh = latest()
        .unwrap_or_else(|| Fix::new(fix.title.clone(), fix.problem.clone(), fix.incident.clone()));
    propose(app, id, fresh);
}

fn propose(app: &mut App, id: u64, fix: Fix) {
    let job = FixJob::Propose(
        Box::new(app.inventory.clone()),
        fix.problem.clone(),
        app.now,
    );
    app.fixes.insert(id, fix);
    start(app, id, Work::Preparing, job);
}

/// Follows the fixes, and discards those that are neither open nor have anything left to observe.
pub(crate) fn observe(app: &mut App) {
    for (id, mut fix) in std::mem::take(&mut app.fixes) {
        let was_synced = fix.is_synced();
        let was_resolved = fix.is_resolved;
        watch::observe(&mut fix, app);
        if let Some((incident, commit)) = fix.incident.as_ref().zip(fix.followed.as_ref()) {
            tracker::on_fix(app, incident, commit);
        }
        if fix.is_synced() && !was_synced && matches!(fix.problem, Problem::Finding(_)) {
            policy::recheck(app);
        }
        if let Some(result) = steps::result(&fix) {
            app.notes.update_fix(id, result);
        }
        if fix.is_resolved && !was_resolved && app.has_progress_log && app.notes.offers(id) {
            let key = app.keys.key(Act::Note);
            app.notify(format!(
                "● resolved: {} · {key} adds the fix to PROGRESS.md",
                fix.title
            ));
        }
        let mut screens = app.stack.iter();
        let is_open = screens.any(|screen| matches!(screen, Screen::Fix(open) if *open == id));
        if is_open || fix.is_writing() || fix.commit.is_some() && !fix.is_resolved {
            app.fixes.insert(id, fix);
        }
    }
}
