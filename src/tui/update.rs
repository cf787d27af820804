//! The update function. It does no I/O: external work is returned as effects.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::{
    app::{App, Derived, PANES, Screen},
    chrome::{
        command_bar::{self, InputKind},
        help, picker,
    },
    detail::{DetailLine, argocd::standing},
    diagnosis::scan::{self, Surveys, diagnose, survey, surveyed},
    keymap::{Act, Place},
    modal::{
        self, action_menu, break_glass, confirm::command, interrupted, progress_note, what_if,
    },
    msg::{Effect, Fresh, Msg},
    navigation::{self, current},
    pager::{documents, logs::logs},
    policy,
    table::{kinds::View, ordering},
};
use crate::{
    domain::{AppDetails, ObjectRef},
    inventory::Inventory,
};

/// Applies a message to the state and returns the resulting effects.
pub fn update(app: &mut App, msg: Msg) -> Vec<Effect> {
    let tick = matches!(msg, Msg::Tick(_));
    let shown = documents::logs_shown(app);
    let was_asked = app.modal.is_some();
    let mut effects = step(app, msg);
    if app.modal.is_some() && !was_asked {
        // a dialog that opens by itself takes the keyboard, so nothing may cover it
        app.uncover();
    }
    if !shown.is_empty() {
        let still = documents::logs_shown(app);
        let gone = shown.into_iter().filter(|id| !still.contains(id));
        effects.extend(gone.map(Effect::StopLog));
    }
    effects.extend(ask_for_details(app, tick));
    effects.extend(policy::ask(app, tick));
    effects
}

/// Requests the details that only the Argo CD API has, when an application is opened or has
/// changed. In a table, requests them only for the row that the cursor is on at a tick.
fn ask_for_details(app: &mut App, tick: bool) -> Option<Effect> {
    let detail = match app.stack.last_mut()? {
        Screen::Detail(detail) => detail,
        Screen::Table(table) if tick => table.side.as_mut()?,
        _ => return None,
    };
    if &*detail.object.kind != "Application" {
        return None;
    }
    let known = app.inventory.apps.get(&detail.object.key)?;
    let now = standing(known);
    if !app.inventory.can_ask_about(known) || !detail.details.are_wanted(&now) {
        return None;
    }
    detail.details.wait(now);
    Some(Effect::FetchAppDetails {
        object: detail.object.clone(),
        instance: known.instance.clone(),
        project: known.project.clone(),
    })
}

/// Handles Argo CD's response with the details of an application.
fn details_came(app: &mut App, object: &ObjectRef, answer: &Result<Box<AppDetails>, String>) {
    for screen in &mut app.stack {
        let detail = match screen {
            Screen::Detail(detail) => Some(detail),
            Screen::Table(table) => table.side.as_mut(),
            _ => None,
        };
        if let Some(detail) = detail.filter(|detail| detail.object == *object) {
            detail.details.answer(answer.clone());
        }
    }
}

fn step(app: &mut App, msg: Msg) -> Vec<Effect> {
    match msg {
        Msg::Key(key) => return on_key(app, key),
        Msg::Paste(text) => paste(app, &text),
        Msg::Scroll(_) | Msg::Click(..) if app.is_covered() => {}
        Msg::Scroll(lines) => navigation::go(app, isize::from(lines)),
        Msg::Click(x, y) => return navigation::click(app, x, y),
        Msg::Resize => {}
        Msg::Quiet => modal::quiet(app),
        Msg::Tick(now) => {
            app.now = now;
            app.tray.sweep(now);
            what_if::look_again(app);
            return survey(app);
        }
        Msg::Surveyed(found, took) => surveyed(app, *found, took),
        Msg::Judged(judgement, of) => policy::judged(app, *judgement, of.as_deref()),
        Msg::Preflighted(plan, dry_run) => return modal::preflighted(app, *plan, dry_run),
        Msg::Progress(id, words) => app.tray.progress(id, words),
        Msg::Outcome(id, outcome) => {
            app.notes.finish(id, &outcome);
            app.tray.ended(id, outcome, app.now);
            return vec![Effect::ReadDeeds];
        }
        Msg::Update(update) => app.inventory.apply(*update),
        Msg::Yaml(object, result) => documents::yaml_came(app, &object, result),
        Msg::AppDetails(object, answer) => details_came(app, &object, &answer),
        Msg::LogPart(id, part) => documents::of_log(app, id, |view, page| view.add(&part, page)),
        Msg::LogEnd(id, why) => documents::of_log(app, id, |view, page| view.finish(why, page)),
        Msg::Deeds(deeds) => app.take_deeds(deeds),
        Msg::Settled(found) => interrupted::settled(app, found),
        Msg::ToolFound(line) => return command::ask(app, &line),
        Msg::Notice(text) => {
            app.notes.on_notice(&text);
            app.say(text);
        }
        Msg::Fresh(next) => return fresh(app, *next),
    }
    Vec::new()
}

/// Opens the action menu for the marked rows, or for the object under the cursor.
fn change(app: &mut App) {
    if let Some(Screen::Detail(detail)) = app.stack.last()
        && let Some(DetailLine::Past(id, ..)) = detail
            .lines(&app.inventory, &app.profile, app.now)
            .get(detail.cursor)
    {
        let (id, object) = (*id, detail.object.clone());
        return action_menu::open_past(app, object, id);
    }
    let marked: Vec<ObjectRef> = match app.stack.last() {
        Some(Screen::Table(table)) => table.marked.iter().cloned().collect(),
        _ => Vec::new(),
    };
    let objects = if marked.is_empty() {
        current(app).into_iter().collect()
    } else {
        marked
    };
    action_menu::open(app, objects);
}

/// Resets the state for another context. Pending responses for the previous context are no longer
/// delivered.
fn fresh(app: &mut App, next: Fresh) -> Vec<Effect> {
    app.inventory = Inventory::new();
    app.profile = next.profile;
    app.glass = next.glass;
    app.registry = next.registry;
    // a running command was started in the previous context and continues there
    app.stack.retain(command::is_running);
    app.namespace = None;
    app.derived = Derived::default();
    app.surveys = Surveys::default();
    app.deeds.clear();
    app.modal = None;
    app.uncover();
    app.say(format!("context {}", next.context));
    interrupted::open(app, next.unsettled);
    vec![Effect::Arrived]
}

fn paste(app: &mut App, text: &str) {
    if app.modal.is_some() {
        modal::paste(app, text);
    } else {
        command_bar::paste(app, text);
    }
}

fn on_key(app: &mut App, key: KeyEvent) -> Vec<Effect> {
    if key.code == KeyCode::Char('c') && key.modifiers.contains(KeyModifiers::CONTROL) {
        return vec![Effect::Quit];
    }
    if app.modal.is_some() {
        return modal::key(app, key);
    }
    if app.picker.is_some() {
        return picker::key(app, key);
    }
    if app.input.is_some() {
        return command_bar::key(app, key);
    }
    let Some(act) = app.keys.act(key, place(app)) else {
        return Vec::new();
    };
    if let Some(from) = app.help {
        app.help = help::turned(from, act, app.page);
        return if act == Act::Quit {
            quit(app)
        } else {
            Vec::new()
        };
    }
    app.notice = None;
    perform(app, act)
}

/// Returns the key scope of the current screen. Some keys act differently in a text view than in a
/// list.
pub(super) fn place(app: &App) -> Place {
    match app.stack.last() {
        Some(Screen::Text(_)) => Place::Texts,
        Some(Screen::Guide(_)) => Place::Guide,
        _ => Place::Lists,
    }
}

fn perform(app: &mut App, act: Act) -> Vec<Effect> {
    let page = isize::try_from(app.page.max(2) - 1).unwrap_or(20);
    match act {
        Act::Quit => return quit(app),
        Act::Help => app.help = Some(0),
        Act::Back => navigation::back(app),
        Act::Up => navigation::go(app, -1),
        Act::Down => navigation::go(app, 1),
        Act::PageUp => navigation::go(app, -page),
        Act::PageDown => navigation::go(app, page),
        Act::Top => navigation::go(app, isize::MIN),
        Act::Bottom => navigation::go(app, isize::MAX),
        Act::NextPane => navigation::turn(app, 1),
        Act::PreviousPane => navigation::turn(app, PANES.len() - 1),
        Act::Pane(number) => navigation::zoom(app, usize::from(number) - 1),
        Act::Left | Act::Right => navigation::sideways(app, act == Act::Right),
        Act::Open => return navigation::open(app),
        Act::Diagnose => return diagnose(app),
        Act::Timeline => return scan::timeline_of(app),
        Act::WhatIf => what_if::open(app),
        Act::Policy => navigation::open_view(app, View::Findings),
        Act::Change => change(app),
        Act::Glass => break_glass::glass(app),
        Act::Note => progress_note::open(app),
        Act::Halt => return app.tray.halt().into_iter().collect(),
        Act::Filter => command_bar::begin_filter(app),
        Act::Command => command_bar::begin(app, InputKind::Command),
        Act::Namespace => picker::namespaces(app),
        Act::Order if matches!(app.stack.last(), Some(Screen::Guide(_))) => picker::held_up(app),
        Act::Order => picker::columns(app),
        Act::Sort | Act::Reverse => ordering::sort(app, act == Act::Reverse),
        Act::Mark => ordering::mark(app),
        Act::Side => app.side = !app.side,
        Act::Yaml => return documents::yaml(app),
        Act::Logs => return logs(app),
        Act::Copy => return documents::copy(app),
        Act::Container if matches!(app.stack.last(), Some(Screen::Guide(_))) => {
            return documents::copy(app);
        }
        Act::Save => return documents::save(app),
        act => return documents::act(app, act),
    }
    Vec::new()
}

/// Quits, unless work is in progress whose outcome would be missed. Only ctrl-c quits then.
pub(super) fn quit(app: &mut App) -> Vec<Effect> {
    match app.tray.going() {
        0 if app.stack.iter().any(command::is_running) => {
            app.say("a command is still running: press esc on its screen to stop it");
        }
        0 => return vec![Effect::Quit],
        1 => app.say("a change is in progress: wait for it to finish, or quit with ctrl-c"),
        more => app.say(format!(
            "{more} changes are in progress: wait for them to finish, or quit with ctrl-c"
        )),
    }
    Vec::new()
}
