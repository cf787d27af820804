//! Key and message handling for the pager.

use super::{
    journal::is_journal,
    logs::{is_task, restart_log},
    state::TextView,
};
use crate::{
    domain::ObjectRef,
    text::fit,
    tui::{
        app::{App, Screen},
        chrome::picker,
        detail::line::DetailLine,
        fix,
        keymap::action::Act,
        modal::confirm::command::is_output,
        msg::Effect,
        policy,
        resources::names::is_api_kind,
        selection::current,
    },
};

pub(crate) fn yaml(app: &mut App) -> Vec<Effect> {
    let Some(object) = current(app).filter(|object| is_api_kind(app, &object.kind)) else {
        app.notify("this item has no YAML");
        return Vec::new();
    };
    app.stack.push(Screen::Text(Box::new(TextView::new(
        format!("YAML · {object}"),
        object.clone(),
    ))));
    vec![Effect::FetchYaml(object)]
}

/// Returns the first text view that matches `predicate`. Other screens may have been opened on top
/// of it.
fn find_text_view(app: &mut App, predicate: impl Fn(&TextView) -> bool) -> Option<&mut TextView> {
    app.stack.iter_mut().find_map(|screen| match screen {
        Screen::Text(view) if predicate(view) => Some(&mut **view),
        _ => None,
    })
}

/// Handles a fetched document: the YAML of an object or the text of the journal.
pub(crate) fn on_document(app: &mut App, object: &ObjectRef, result: Result<String, String>) {
    let is_target = |view: &TextView| view.waiting && view.log.is_none() && view.about == *object;
    match (find_text_view(app, is_target), result) {
        (Some(view), Ok(text)) => view.set(&text),
        (Some(view), Err(err)) => {
            view.waiting = false;
            view.end = Some(err);
        }
        (None, _) => {}
    }
}

/// Applies `change` to the view of the log with this id, when a chunk or the end of the log
/// arrives.
pub(crate) fn update_log(app: &mut App, id: u64, change: impl FnOnce(&mut TextView, usize)) {
    let page = app.page;
    let is_target = |view: &TextView| view.log.as_ref().is_some_and(|log| log.id == id);
    if let Some(view) = find_text_view(app, is_target) {
        change(view, page);
    }
}

/// Returns the ids of the logs and commands that have an open screen.
pub(crate) fn logs_shown(app: &App) -> Vec<u64> {
    let logs = app.stack.iter().filter_map(|screen| match screen {
        Screen::Text(view) => view.log.as_ref(),
        _ => None,
    });
    logs.map(|log| log.id).collect()
}

/// Handles the actions that apply only to text views.
pub(crate) fn act(app: &mut App, act: Act) -> Vec<Effect> {
    let page = app.page;
    let Some(Screen::Text(view)) = app.stack.last_mut() else {
        return Vec::new();
    };
    match act {
        Act::Wrap => {
            view.wrap = !view.wrap;
            view.sideways = 0;
        }
        Act::SearchNext | Act::SearchPrevious => {
            if view.search_term().is_empty() {
                app.notify("no search term yet");
            } else if !view.find(act == Act::SearchNext, page) {
                app.notify("no match");
            }
        }
        act => return log_act(app, act),
    }
    Vec::new()
}

/// Handles the actions that change which log is read, and reloads the log.
fn log_act(app: &mut App, act: Act) -> Vec<Effect> {
    let Some(Screen::Text(view)) = app.stack.last_mut() else {
        return Vec::new();
    };
    // a task has one log, which is always followed; a command must not be rerun for its output
    let is_fixed = is_task(&view.about) || is_output(&view.about);
    let Some(log) = view.log.as_mut().filter(|_| !is_fixed) else {
        return Vec::new();
    };
    match act {
        Act::Previous => log.previous = !log.previous,
        Act::Follow => log.follow = !log.follow,
        Act::Timestamps => log.timestamps = !log.timestamps,
        Act::Container if log.containers.len() < 2 => return Vec::new(),
        // with exactly two containers, switch to the other one without a picker
        Act::Container if log.containers.len() > 2 => {
            picker::containers(app);
            return Vec::new();
        }
        Act::Container => log.container = (log.container + 1) % log.containers.len(),
        _ => return Vec::new(),
    }
    restart_log(app)
}

pub(crate) fn copy(app: &mut App) -> Vec<Effect> {
    if let Some(patch) = fix::update::shown_diff(app).or_else(|| policy::patch(app)) {
        app.notify("copied the patch");
        return vec![Effect::Copy(patch)];
    }
    let text = match app.stack.last_mut() {
        Some(Screen::Text(view)) => view.lines.get(view.hit().unwrap_or(view.offset)).cloned(),
        Some(Screen::Guide(guide)) => guide.next_command(),
        Some(Screen::Detail(detail)) => {
            let lines = detail.lines(&app.inventory, &app.profile, app.now);
            let value = lines.get(detail.cursor).and_then(DetailLine::copied);
            value.or_else(|| Some(detail.object.key.to_string()))
        }
        _ => current(app).map(|object| object.key.to_string()),
    };
    let Some(text) = text else { return Vec::new() };
    app.notify(format!("copied {}", fit(&text, 60)));
    vec![Effect::Copy(text)]
}

pub(crate) fn save(app: &mut App) -> Vec<Effect> {
    let Some(Screen::Text(view)) = app.stack.last() else {
        return Vec::new();
    };
    let kind = match &view.log {
        Some(_) => "log",
        None if is_journal(&view.about) => "txt",
        None => "yaml",
    };
    let safe: String = view
        .about
        .key
        .to_string()
        .chars()
        .map(|c| {
            if c.is_ascii_alphanumeric() || c == '-' {
                c
            } else {
                '-'
            }
        })
        .collect();
    vec![Effect::Save(format!("{safe}.{kind}"), view.full_text())]
}
