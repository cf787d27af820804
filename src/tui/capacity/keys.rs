//! The keys and clicks that have their own meaning on the capacity screen.

use crossterm::event::KeyEvent;

use crate::{
    domain::{Kind, ObjectRef},
    tui::{
        app::{App, Screen},
        channel::Job,
        fix::update::open_resize,
        keymap::action::{Act, KeyScope},
        navigation::{describe, open_pods_of, open_view},
        table::{id::TableId, update::set_namespace},
    },
};

/// Performs an action on the capacity screen. Returns whether it was handled.
pub(crate) fn perform(app: &mut App, act: Act) -> bool {
    let Some(Screen::Capacity(screen)) = app.stack.last_mut() else {
        return false;
    };
    if let (Act::Fix, Some(resize)) = (act, screen.resize().cloned()) {
        open_resize(app, &resize);
        return true;
    }
    match (act, screen.object()) {
        (Act::Back, _) if !screen.filter().is_empty() => screen.set_filter(""),
        (Act::Open, Some(object)) if screen.opens_pods() => open_pods(app, &object),
        (Act::Open, _) => describe(app),
        _ => return false,
    }
    true
}

/// Opens the pods of a namespace or of a node.
fn open_pods(app: &mut App, object: &ObjectRef) {
    if object.kind != Kind::Namespace.as_str() {
        return open_pods_of(app, object.clone());
    }
    set_namespace(app, Some(object.key.name.to_string()));
    open_view(app, TableId::Pods);
}

/// Returns the job that saves the report, if this is the key that saves a text. The screen has the
/// keys of a list, which lack it.
pub(crate) fn save_job(app: &App, key: KeyEvent) -> Option<Job> {
    let Some(Screen::Capacity(screen)) = app.stack.last() else {
        return None;
    };
    let report = screen.report()?;
    let act = app.keys.act(key, KeyScope::Lists);
    let act = act.or_else(|| app.keys.act(key, KeyScope::Texts));
    let saves = act == Some(Act::Save) && !app.has_overlay() && app.input.is_none();
    saves.then(|| Job::Save("capacity.txt".into(), report.text.clone()))
}

/// Selects the row on screen line `y`, or opens it if it is selected.
pub(crate) fn click(app: &mut App, y: u16) {
    let Some(Screen::Capacity(screen)) = app.stack.last_mut() else {
        return;
    };
    let mut rows = screen.drawn.iter();
    let Some(nth) = rows.position(|lines| lines.contains(&y.into())) else {
        return;
    };
    if screen.cursor == screen.offset + nth {
        perform(app, Act::Open);
    } else {
        screen.go_to(screen.offset + nth);
    }
}
