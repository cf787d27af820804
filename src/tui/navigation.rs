//! Navigation: the cursor, panes, opening and closing screens, the mouse, and quitting.

use super::{
    app::{App, PANES, Screen},
    capacity,
    channel::Job,
    detail::{Detail, shown_lines},
    diagnosis::scan::diagnose,
    incidents::history,
    keymap::action::KeyScope,
    memory,
    modal::confirm::command,
    overview,
    pager::{
        journal,
        logs::{is_task, task_log},
    },
    resources::{open::list_objects_of_crd, pods::has_pod_table},
    selection::current,
    table::{
        id::TableId,
        state::TableScreen,
        update::{set_filter, set_namespace},
    },
};
use crate::domain::ObjectRef;

/// Clears the filter or closes the current screen. On the overview, which cannot be closed,
/// dismisses the outcomes of finished changes.
pub(super) fn back(app: &mut App) {
    if let Some(Screen::Table(table)) = app.stack.last_mut()
        && !table.filter.text.is_empty()
    {
        set_filter(app, "");
        return;
    }
    if app.stack.pop().is_none() {
        app.tray.dismiss();
    }
}

pub(super) fn move_cursor(app: &mut App, by: isize) {
    let page = app.page;
    let lines = shown_lines(app).len();
    match app.stack.last_mut() {
        None => {
            let last = overview::objects(app, app.pane).len().saturating_sub(1);
            app.cursors[app.pane] = app.cursors[app.pane].saturating_add_signed(by).min(last);
        }
        Some(Screen::Table(table)) => table.move_by(by),
        Some(Screen::Capacity(screen)) => screen.move_by(by),
        Some(Screen::Detail(detail)) => {
            detail.cursor = detail
                .cursor
                .saturating_add_signed(by)
                .min(lines.saturating_sub(1))
        }
        Some(Screen::Text(view)) => view.scroll(by, page),
        Some(Screen::Guide(guide)) if by.unsigned_abs() > 1 => {
            guide.offset = guide.offset.saturating_add_signed(by / 2);
        }
        Some(Screen::Guide(guide)) => guide.move_selection(by),
        Some(Screen::Assistant(id)) => {
            if let Some(question) = app.questions.get_mut(id) {
                question.offset = question.offset.saturating_add_signed(by);
            }
        }
        Some(Screen::Fix(id)) => {
            if let Some(fix) = app.fixes.get_mut(id) {
                fix.offset = fix.offset.saturating_add_signed(by);
            }
        }
    }
}

pub(super) fn cycle_pane(app: &mut App, by: usize) {
    let lines = shown_lines(app);
    match app.stack.last_mut() {
        Some(Screen::Detail(detail)) => detail.go_to_link(&lines, by == 1),
        None => {
            let shown = super::overview::shown_panes(app);
            let mut following = (1..=PANES.len()).map(|step| (app.pane + step * by) % PANES.len());
            app.pane = following
                .find(|number| shown.contains(number))
                .unwrap_or(app.pane);
        }
        Some(Screen::Guide(guide)) => guide.toggle_pane(),
        Some(Screen::Table(table)) => {
            let other = match table.view {
                TableId::Incidents => TableId::Symptoms,
                TableId::Symptoms => TableId::Incidents,
                _ => return,
            };
            app.stack.pop();
            open_view(app, other);
        }
        _ => {}
    }
}

/// Shows the table of a pane full screen. Pressing the key again switches between the incidents and
/// the symptoms that they were derived from.
pub(super) fn zoom(app: &mut App, pane: usize) {
    let is_open =
        |view| matches!(app.stack.last(), Some(Screen::Table(table)) if table.view == view);
    let view = match PANES[pane] {
        TableId::Incidents if is_open(TableId::Incidents) => TableId::Symptoms,
        view => view,
    };
    if super::overview::shown_panes(app).contains(&pane) {
        app.pane = pane;
    }
    close_screens(app);
    match view {
        TableId::Nodes => capacity::refresh::open(app),
        view => open_view(app, view),
    }
}

/// Returns to the overview. The screens of running commands stay: closing one would stop its
/// command.
pub(super) fn close_screens(app: &mut App) {
    app.stack.retain(command::is_running);
}

pub(super) fn open_view(app: &mut App, view: TableId) {
    let mut table = TableScreen::new(view);
    memory::apply_columns(&app.added_columns, &mut table);
    memory::apply_order(&app.sort_orders, &mut table);
    app.stack.push(Screen::Table(Box::new(table)));
}

/// Opens the table of the selected object's pods.
pub(super) fn open_pods(app: &mut App) {
    match current(app).filter(|object| has_pod_table(&app.inventory, object)) {
        Some(object) => open_pods_of(app, object),
        None => app.notify("to list pods, select a workload, a node, or a Service with a selector"),
    }
}

pub(super) fn open_pods_of(app: &mut App, object: ObjectRef) {
    open_view(app, TableId::Pods);
    if let Some(Screen::Table(table)) = app.stack.last_mut() {
        table.scope = vec![object];
    }
}

pub(super) fn sideways(app: &mut App, right: bool) {
    match app.stack.last_mut() {
        // wrapped lines never need horizontal scrolling
        Some(Screen::Text(view)) if view.wrap => {}
        Some(Screen::Text(view)) => {
            view.sideways = if right {
                view.sideways + 8
            } else {
                view.sideways.saturating_sub(8)
            }
        }
        None => cycle_pane(app, if right { 1 } else { PANES.len() - 1 }),
        Some(Screen::Guide(guide)) => {
            guide.offset = if right {
                guide.offset.saturating_add(3)
            } else {
                guide.offset.saturating_sub(3)
            }
        }
        _ => {}
    }
}

/// Opens the item under the cursor: the diagnosis of an incident, the log of a task, or the journal
/// record of an action.
pub(super) fn open(app: &mut App) {
    let is_incident = match app.stack.last() {
        None => PANES[app.pane] == TableId::Incidents && app.scans.found.is_some(),
        Some(Screen::Table(table)) => table.view == TableId::Incidents,
        _ => false,
    };
    if is_incident {
        return diagnose(app);
    }
    if journal::open_selected(app)
        || history::open_selected(app)
        || super::policy::groups::open_selected(app)
    {
        return;
    }
    if let Some(action) = journal::selected_action(app) {
        return journal::open(app, Some(action));
    }
    match current(app).filter(is_task) {
        Some(_) if matches!(app.stack.last(), Some(Screen::Text(_))) => {}
        Some(task) => task_log(app, task),
        None => {
            open_object(app);
        }
    }
}

/// Opens the selected object, the contents of a namespace or a CRD, or the table of a pane that has
/// no objects.
fn open_object(app: &mut App) {
    if list_objects_of_crd(app) {
        return;
    }
    let Some(object) = current(app) else {
        if app.stack.is_empty() {
            zoom(app, app.pane);
        }
        return;
    };
    match app.stack.last() {
        Some(Screen::Table(table)) if table.view == TableId::Namespaces => {
            app.stack.pop();
            set_namespace(app, Some(object.key.name.to_string()));
            open_view(app, TableId::Pods);
        }
        _ => describe(app),
    }
}

/// Opens the details of the selected object, unless they are open.
pub(super) fn describe(app: &mut App) {
    let Some(object) = current(app) else { return };
    let detail = match app.stack.last() {
        Some(Screen::Detail(detail)) if detail.object == object && detail.shows_object() => None,
        Some(Screen::Text(_)) => None,
        Some(Screen::Table(table)) => table.detail(),
        _ => Some(Detail::new(object)),
    };
    app.stack
        .extend(detail.map(|detail| Screen::Detail(Box::new(detail))));
}

/// Handles a click on the overview.
fn click_pane(app: &mut App, x: u16, y: u16) {
    let mut panes = app.panes.iter();
    let Some(clicked) = panes.find(|place| place.area.contains((x, y).into())) else {
        return;
    };
    let number = clicked.number;
    let object = clicked.object_at(y);
    let selected = app.pane == number && object == Some(app.cursors[number]);
    app.pane = number;
    if selected {
        return open(app);
    }
    if let Some(object) = object {
        app.cursors[number] = object;
    }
}

/// Selects the clicked pane or row. A click on the selected row opens it, and a click on a column
/// header sorts by that column.
pub(super) fn click(app: &mut App, x: u16, y: u16) {
    let table = match app.stack.last_mut() {
        Some(Screen::Table(table)) => table,
        Some(Screen::Capacity(_)) => return capacity::keys::click(app, y),
        Some(_) => return,
        None => return click_pane(app, x, y),
    };
    let rows = table.drawn.rows;
    if y + 1 == rows.y {
        let heads = &table.drawn.heads;
        let head = heads.iter().find(|(from, to, _)| (*from..*to).contains(&x));
        if let Some(name) = head.map(|(.., name)| name.clone()) {
            table.sort_by(Some(&name));
            memory::note_order(app);
        }
    } else if rows.contains((x, y).into()) {
        let at = table.offset + usize::from(y - rows.y);
        if at == table.cursor {
            return open(app);
        }
        if at < table.len() {
            table.go_to(at);
        }
    }
}

/// Returns the key scope of the current screen. Some keys act differently in a text view than in a
/// list.
pub(super) fn key_scope(app: &App) -> KeyScope {
    match app.stack.last() {
        Some(Screen::Text(_)) => KeyScope::Texts,
        Some(Screen::Guide(_)) => KeyScope::Guide,
        Some(Screen::Fix(_)) => KeyScope::Fix,
        Some(Screen::Assistant(_)) => KeyScope::Assistant,
        _ => KeyScope::Lists,
    }
}

fn running_changes(app: &App) -> usize {
    let writes = app.fixes.values().filter(|fix| fix.is_writing()).count();
    app.tray.running_count() + writes + usize::from(app.checkout_watch.is_busy())
}

/// Suspends the console, unless that would leave a change half done.
pub(super) fn suspend(app: &mut App) {
    if running_changes(app) == 0 {
        app.wants_suspend = true;
    } else {
        app.notify("not suspended: a change is in progress, and would stop halfway");
    }
}

/// Quits, unless work is in progress whose outcome would be missed. Only ctrl-c quits then.
pub(super) fn quit(app: &mut App) {
    match running_changes(app) {
        0 if app.stack.iter().any(command::is_running) => {
            app.notify("a command is still running: press esc on its screen to stop it");
        }
        0 => app.outbox.push(Job::Quit),
        1 => app.notify("a change is in progress: wait for it to finish, or quit with ctrl-c"),
        count => app.notify(format!(
            "{count} changes are in progress: wait for them to finish, or quit with ctrl-c"
        )),
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::{
        domain::{Profile, Time},
        tui::{Background, Keymap, StartMode, Theme},
    };

    #[test]
    fn the_console_is_not_suspended_during_a_change() {
        let theme = Theme::named("dark", Path::new("none"), Background::Dark).unwrap();
        let keys = Keymap::new(&Default::default()).unwrap();
        let now = Time::UNIX_EPOCH;
        let mut app = App::new(Profile::default(), theme, keys, StartMode::Live, now);
        app.tray.begin_titled(1, "drain".into(), now);
        suspend(&mut app);
        assert!(!app.wants_suspend && app.notice.is_some());
        app.tray.remove(1);
        suspend(&mut app);
        assert!(app.wants_suspend);
    }
}
