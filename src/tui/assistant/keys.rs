//! The keys that ask and learn, and those of the assistant's screen.

use super::{
    protocol::AssistantRequest,
    state::{Learning, Offer, Question, Stage},
    update::{ask, close, open, request, shown},
};
use crate::{
    text::clean_whole,
    tui::{
        app::{App, Screen},
        chrome::{command_bar, state::InputKind},
        fix,
        keymap::action::Act,
    },
};

/// Whether the hint for a key is shown on the assistant's screen.
pub(crate) fn applies(app: &App, act: Act) -> bool {
    let Some((_, question)) = shown(app) else {
        return false;
    };
    let awaits_consent = matches!(question.stage, Stage::Consent(_));
    match act {
        Act::AskSend => awaits_consent,
        Act::AskCancel => awaits_consent || question.is_running(),
        Act::Ask => matches!(question.stage, Stage::Failed(_) | Stage::Answered(_)),
        Act::Learn => question.obstacle_to_learning().is_none(),
        Act::Fix => question.proposal().is_some(),
        Act::AskRun => matches!(question.selected(), Some(Offer::Command(_))),
        Act::Open => !question.choices().is_empty(),
        Act::NextPane => question.offers().len() > 1,
        _ => true,
    }
}

/// Performs the action of a key. Returns `false` if it has nothing to do with the assistant.
pub(crate) fn perform(app: &mut App, act: Act) -> bool {
    match (shown(app).map(|(id, _)| id), act) {
        (Some(id), Act::Learn) => learn(app, id),
        (Some(id), Act::Ask | Act::AskSend | Act::AskCancel) if applies(app, act) => {
            control(app, id, act);
        }
        (Some(_), Act::Ask | Act::AskSend | Act::AskCancel) => {}
        (Some(id), Act::Open | Act::Down | Act::Up) if applies(app, Act::Open) => {
            choose(app, id, act)
        }
        (Some(_), Act::Fix) => open_fix(app),
        (Some(_), Act::AskRun) => type_command(app),
        (Some(id), Act::NextPane | Act::PreviousPane) => {
            let Some(question) = app.questions.get_mut(&id) else {
                return false;
            };
            question.select(act == Act::NextPane);
        }
        (None, Act::Ask) => open(app),
        (None, Act::Learn) => learn_newest(app),
        _ => return false,
    }
    true
}

/// Moves among the models that can be set up, or takes the selected one.
fn choose(app: &mut App, id: u64, act: Act) {
    let Some(question) = app.questions.get_mut(&id) else {
        return;
    };
    if act != Act::Open {
        return question.select(act == Act::Down);
    }
    let chosen = std::mem::take(&mut question.selected);
    question.stage = Stage::Running("Collecting the evidence".into(), app.now);
    request(app, id, AssistantRequest::Choose(chosen));
}

/// Sends, cancels or repeats a question.
fn control(app: &mut App, id: u64, act: Act) {
    let Some(question) = app.questions.get_mut(&id) else {
        return;
    };
    match (act, &question.stage) {
        (Act::AskSend, _) => {
            question.stage = Stage::Running("Sending the question".into(), app.now);
            request(app, id, AssistantRequest::Consent);
        }
        (Act::AskCancel, Stage::Consent(_)) => {
            close(app, id);
            app.notify("cancelled: nothing was sent");
        }
        (Act::AskCancel, _) => {
            close(app, id);
            app.notify("cancelled: the diagnosis is as it was");
        }
        (_, Stage::Answered(_)) if question.is_resolved => {
            app.notify("the incident has closed: there is nothing to ask");
        }
        _ => {
            let subject = question.subject.clone();
            close(app, id);
            ask(app, subject);
        }
    }
}

/// Sends an edit of the suggestion to the fix screen.
fn open_fix(app: &mut App) {
    let Some((_, question)) = shown(app) else {
        return;
    };
    let proposal = question.proposal().cloned();
    let incident = question.incident.clone();
    match proposal {
        Some(proposal) => fix::update::open_suggested(app, proposal, incident),
        None => app.notify("there is no edit that can become a fix"),
    }
}

/// Puts the selected command into the command bar, from where it passes the gate as a typed one.
fn type_command(app: &mut App) {
    let Some(Offer::Command(command)) = shown(app).and_then(|(_, answer)| answer.selected()) else {
        return app.notify("no command is selected");
    };
    // with one `!` the line is a command, and never one of the bar's own words
    let line = format!("!{}", clean_whole(command.line.trim_start_matches('!')));
    command_bar::begin(app, InputKind::Command);
    if let Some(input) = &mut app.input {
        input.text = line;
    }
}

/// Saves the newest suggestion whose incident has closed, and shows it.
fn learn_newest(app: &mut App) {
    let newest = |test: fn(&Question) -> bool| {
        let mut questions = app.questions.iter().rev();
        questions.find_map(|(id, question)| test(question).then_some(*id))
    };
    if let Some(id) = newest(|question| question.obstacle_to_learning().is_none()) {
        app.stack.push(Screen::Assistant(id));
        return learn(app, id);
    }
    match newest(|question| question.suggestion().is_some()) {
        Some(id) => learn(app, id),
        None => {
            let key = app.keys.key(Act::Ask);
            app.notify(format!(
                "there is no suggestion to save: {key} asks for one"
            ));
        }
    }
}

fn learn(app: &mut App, id: u64) {
    let Some(question) = app.questions.get_mut(&id) else {
        return;
    };
    if let Some(reason) = question.obstacle_to_learning() {
        return app.notify(reason);
    }
    (question.learning, question.offset) = (Learning::Testing, 0);
    request(app, id, AssistantRequest::Learn);
}
