//! Resolves the keys of k9s, whose meaning depends on the screen and on the selected object.

use crossterm::event::{KeyCode, KeyEvent};

use super::{
    action::{Act, KeyScope},
    k9s::{IN_LISTS, ON_NODES, SharedKey},
    parse::{of_event, parse},
};
use crate::tui::{
    app::{App, Screen},
    navigation::key_scope,
    resources::pods::has_pod_table,
    selection::current,
    table::id::TableId,
};

/// Returns the action that a key has here, given the one that it is bound to.
pub(in crate::tui) fn act_here(app: &App, key: KeyEvent, bound: Act) -> Act {
    let special = app
        .keys
        .shared_keys()
        .find(|shared| is_key(key, shared.key) && applies(app, shared));
    special.map_or_else(
        || on_screen(app.stack.last(), key, bound),
        |shared| shared.special,
    )
}

/// Returns the key that performs an action here, if there is one.
pub(in crate::tui) fn key_here(app: &App, act: Act) -> Option<&str> {
    let mut keys = app.keys.keys(act);
    let concerns = |shared: &SharedKey| [shared.usual, shared.special].contains(&act);
    match app
        .keys
        .shared_keys()
        .find(|shared| concerns(shared) && applies(app, shared))
    {
        Some(shared) if shared.special == act => Some(shared.key),
        Some(shared) => keys.find(|key| *key != shared.key),
        None => keys.next(),
    }
}

/// With the preset, says what to press in place of a key of k9s that would do nothing.
pub(in crate::tui) fn advice(app: &App, key: KeyEvent, bound: Option<Act>) -> Option<String> {
    if app.keys.k9s.is_none() || key_scope(app) != KeyScope::Lists {
        return None;
    }
    let is_on = |kind: &str| current(app).is_some_and(|object| &*object.kind == kind);
    if bound.is_some_and(|act| act != Act::Pods || !is_on("Pod")) {
        return None;
    }
    if is_key(key, "ctrl-r") {
        return Some("no need to refresh: the screen updates by itself".into());
    }
    let on_nodes = if is_on("Node") { ON_NODES } else { &[] };
    let mut all = on_nodes.iter().chain(IN_LISTS);
    let (_, acts, purpose) = all.find(|(names, ..)| names.iter().any(|name| is_key(key, name)))?;
    let keys: Option<Vec<&str>> = acts.iter().map(|act| key_here(app, *act)).collect();
    Some(format!("press {} {purpose}", keys?.join(" and then ")))
}

fn is_key(key: KeyEvent, name: &str) -> bool {
    of_event(key) == parse(name)
}

/// Whether a shared key has its special action on the selection.
fn applies(app: &App, shared: &SharedKey) -> bool {
    let Some(object) = current(app).filter(|object| shared.kinds.contains(&&*object.kind)) else {
        return false;
    };
    match (shared.special, app.stack.last()) {
        // an incident or an event is only about its object, and still opens
        (Act::Pods, Some(Screen::Table(table))) => {
            let is_own_row = table.view == TableId::Server
                || table
                    .view
                    .kind()
                    .is_some_and(|kind| kind.as_str() == &*object.kind);
            is_own_row && has_pod_table(&app.inventory, &object)
        }
        (Act::Pods, _) => false,
        _ => matches!(key_scope(app), KeyScope::Lists | KeyScope::Guide),
    }
}

/// Even without the preset, `l` opens the logs where nothing scrolls sideways, and
/// `s` a shell where nothing sorts.
fn on_screen(screen: Option<&Screen>, key: KeyEvent, bound: Act) -> Act {
    match (key.code, bound, screen) {
        (_, _, Some(Screen::Text(_) | Screen::Fix(_) | Screen::Assistant(_))) => bound,
        (KeyCode::Char('l'), Act::Right, None | Some(Screen::Guide(_))) => bound,
        (KeyCode::Char('l'), Act::Right, _) => Act::Logs,
        (KeyCode::Char('s'), Act::Sort, None | Some(Screen::Detail(_) | Screen::Guide(_))) => {
            Act::Shell
        }
        _ => bound,
    }
}
