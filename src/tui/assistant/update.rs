//! Opens a question, applies its replies, and follows its incident.

use super::{
    protocol::{AssistantReply, AssistantRequest},
    state::{Learning, Question, Stage},
};
use crate::{
    domain::ObjectRef,
    insight::incidents::Incident,
    tui::{
        app::{App, Screen},
        channel::Job,
        incidents::tracker,
        keymap::action::Act,
        selection::current,
    },
};

/// Maximum number of questions that are kept. Each holds the objects and logs of its fault.
const MAX_QUESTIONS: usize = 8;

/// Shows the question about the selected incident or diagnosis, and asks it if there is none yet.
pub(super) fn open(app: &mut App) {
    let subject = match app.stack.last() {
        Some(Screen::Guide(guide)) => Some(guide.subject.clone()),
        _ => current(app),
    };
    let Some(subject) = subject else {
        return app.notify("select an incident or an object to ask about");
    };
    let incident = incident_of(app, &subject);
    let is_same = |known: &Question| match (&known.incident, &incident) {
        // a fault that has come back may have another cause
        (_, Some(_)) if known.is_resolved => false,
        (Some(old), Some(new)) if old.id == new.id => true,
        _ => known.subject == subject,
    };
    let known = app.questions.iter().rev().find(|(_, known)| is_same(known));
    match known.map(|(id, _)| *id) {
        Some(id) => app.stack.push(Screen::Assistant(id)),
        None => ask(app, subject),
    }
}

fn incident_of(app: &App, subject: &ObjectRef) -> Option<Incident> {
    app.scans.found.as_ref()?.incident_of(subject).cloned()
}

/// Starts a new question and shows it.
pub(super) fn ask(app: &mut App, subject: ObjectRef) {
    if app.questions.len() >= MAX_QUESTIONS {
        let mut ids = app.questions.keys().copied();
        if let Some(oldest) = ids.find(|id| !is_open(app, *id)) {
            close(app, oldest);
        }
    }
    let id = app.next_id();
    let question = Question::new(subject.clone(), incident_of(app, &subject), app.now);
    app.questions.insert(id, question);
    app.stack.push(Screen::Assistant(id));
    let inventory = Box::new(app.inventory.clone());
    request(app, id, AssistantRequest::Ask(inventory, subject, app.now));
}

/// Stops a question and forgets it.
pub(super) fn close(app: &mut App, id: u64) {
    app.questions.remove(&id);
    app.stack.retain(|screen| !shows(screen, id));
    request(app, id, AssistantRequest::Close);
}

pub(super) fn request(app: &mut App, id: u64, request: AssistantRequest) {
    app.outbox.push(Job::Assistant(id, request));
}

const fn shows(screen: &Screen, id: u64) -> bool {
    matches!(screen, Screen::Assistant(open) if *open == id)
}

fn is_open(app: &App, id: u64) -> bool {
    app.stack.iter().any(|screen| shows(screen, id))
}

/// Returns the question on the screen, with its ID.
pub(crate) fn shown(app: &App) -> Option<(u64, &Question)> {
    match app.stack.last()? {
        Screen::Assistant(id) => Some((*id, app.questions.get(id)?)),
        _ => None,
    }
}

/// Applies a reply. If its question is not on the screen, a notice tells the outcome.
pub(crate) fn on_reply(app: &mut App, id: u64, reply: AssistantReply) {
    let is_shown = shown(app).is_some_and(|(shown, _)| shown == id);
    if let AssistantReply::Saved(_, runbooks) = &reply {
        request(app, id, AssistantRequest::Adopt(runbooks.clone()));
    }
    app.has_assistant |= matches!(
        reply,
        AssistantReply::NeedsConsent(_) | AssistantReply::Progress(_)
    );
    let key = app.keys.key(Act::Ask).to_owned();
    let Some(question) = app.questions.get_mut(&id) else {
        return;
    };
    let subject = question.subject.short();
    let notice = match reply {
        AssistantReply::Progress(step) => {
            if let Stage::Running(current, _) = &mut question.stage {
                *current = step;
            }
            return;
        }
        AssistantReply::NotConfigured(setup) => {
            question.stage = Stage::NotConfigured(setup);
            "no model is set up".into()
        }
        AssistantReply::NeedsConsent(disclosure) => {
            question.stage = Stage::Consent(disclosure);
            format!("nothing was sent: {key} on {subject} shows what would be")
        }
        AssistantReply::Answered(suggestion) => {
            question.stage = Stage::Answered(suggestion);
            format!("the model has answered: {key} on {subject} shows its suggestion")
        }
        AssistantReply::Failed(reason) => {
            let notice = format!("no suggestion for {subject}: {reason}");
            question.stage = Stage::Failed(reason);
            notice
        }
        AssistantReply::Saved(saved, _) => {
            let notice = format!("draft runbook saved as {}", saved.file.display());
            question.learning = Learning::Saved(saved);
            notice
        }
        AssistantReply::NotSaved(reason) => {
            let notice = format!("no draft was saved: {reason}");
            question.learning = Learning::Failed(reason);
            notice
        }
    };
    question.offset = 0;
    if !is_shown {
        app.notify(notice);
    }
}

/// Follows the incidents of the questions, and forgets the closed screens that have no suggestion
/// and wait for none.
pub(crate) fn observe(app: &mut App) {
    let mut finished = Vec::new();
    for (id, mut question) in std::mem::take(&mut app.questions) {
        if !question.is_resolved {
            question.is_resolved =
                tracker::is_resolved(question.incident.as_ref(), app) == Some(true);
            if question.obstacle_to_learning().is_none()
                && let Some(incident) = &question.incident
            {
                let title = &incident.title;
                let key = app.keys.key(Act::Learn);
                let offer = "saves the model's suggestion as a draft runbook";
                app.notify(format!("● resolved: {title} · {key} {offer}"));
            }
        }
        let is_kept = question.is_running() || question.suggestion().is_some();
        if !is_kept && !is_open(app, id) {
            finished.push(id);
        }
        app.questions.insert(id, question);
    }
    for id in finished {
        close(app, id);
    }
}
