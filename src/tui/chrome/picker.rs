//! A list to choose from, filtered by typing: namespaces, contexts, columns, containers.

use std::{cmp::Reverse, collections::BTreeMap};

use crossterm::event::{KeyCode, KeyEvent};
use ratatui::{
    Frame,
    layout::Rect,
    text::{Line, Span},
    widgets::Clear,
};

use super::state::{Choice, Picker, PickerKind};
use crate::{
    domain::{ContainerState, Freshness, Kind, Text, counted, is_dns_label},
    insight::addresses::urls::ServedUrl,
    text::{clean, fit_end, fit_name, pad, width},
    tui::{
        app::{App, Screen},
        channel::Job,
        detail::Detail,
        diagnosis::affected,
        interactive,
        kinds::state_at,
        masked_frame::as_typed,
        memory, modal,
        pager::logs::restart_log,
        resources::namespace,
        selection::current,
        table::{
            added::{AddedColumns, OWNER},
            filter::literal_marks,
            update::{change_columns, set_namespace},
        },
        urls::{self, UrlAction},
        widgets::{centred, marked, match_style, panel},
    },
};

/// The note of the choice that stands for the typed text.
const AS_TYPED: &str = "as typed";
/// The choice of the owner's column. The key of a label has no space.
const THE_OWNER: &str = "the owner";

/// Returns the namespaces with their number of pods.
fn namespaces_with_pods(app: &App) -> BTreeMap<Text, usize> {
    let inventory = &app.inventory;
    let named = inventory.namespaces.keys().map(|key| key.name.clone());
    let mut found: BTreeMap<Text, usize> = named.map(|name| (name, 0)).collect();
    for key in inventory.pods.keys() {
        *found.entry(key.namespace.clone()).or_default() += 1;
    }
    // a user who cannot list namespaces or pods still sees the namespaces of PVCs and applications
    for key in inventory.claims.keys().chain(inventory.apps.keys()) {
        found.entry(key.namespace.clone()).or_default();
    }
    if let Freshness::Partial(watched, _) = inventory.freshness(Kind::Pod) {
        for name in watched {
            found.entry(name.clone()).or_default();
        }
    }
    found
}

/// Returns the names of all known namespaces.
pub(crate) fn namespace_names(app: &App) -> Vec<String> {
    let names = namespaces_with_pods(app);
    names.keys().map(|name| name.to_string()).collect()
}

/// Opens the picker for the namespace that tables are limited to.
pub(crate) fn namespaces(app: &mut App) {
    let all = Choice::none("all namespaces", counted(app.inventory.pods.len(), "pod"));
    let found = namespaces_with_pods(app);
    let each = found.iter().map(|(name, pods)| {
        if *pods == 0 && app.inventory.why_not_read(Kind::Pod, name).is_some() {
            Choice::new(name, "not read")
        } else {
            Choice::new(name, counted(*pods, "pod"))
        }
    });
    let choices = std::iter::once(all).chain(each).collect();
    // preselect "all" if a namespace is set, otherwise the namespace of the selected row
    let row = current(app).map(|object| object.key.namespace.to_string());
    let preselected = row.filter(|name| app.namespace.is_none() && !name.is_empty());
    app.picker = Some(Picker::new(
        "Namespace",
        PickerKind::Namespace,
        choices,
        preselected.as_deref(),
    ));
}

/// Limits tables to a typed namespace.
pub(super) fn go_to_namespace(app: &mut App, name: &str) {
    match namespace::check(app, name) {
        Ok(()) => set_namespace(app, Some(name.to_owned())),
        Err(err) => app.notify(err.to_string()),
    }
}

/// Offers the typed text as the last namespace, for a user who cannot list them.
fn offer_typed_namespace(picker: &mut Picker) {
    picker.choices.retain(|choice| choice.note != AS_TYPED);
    let is_listed = |choice: &Choice| choice.value.as_ref() == Some(&picker.text);
    if is_dns_label(&picker.text) && !picker.choices.iter().any(is_listed) {
        picker.choices.push(Choice::new(&picker.text, AS_TYPED));
    }
}

/// Opens the picker for a kubeconfig context.
pub(crate) fn contexts(app: &mut App) {
    if app.contexts.is_empty() {
        return app.notify("no kubeconfig contexts are available");
    }
    let active = app.inventory.identity.context.to_string();
    let note = |name: &String| if *name == active { "in use" } else { "" };
    let names = app.contexts.iter();
    let choices = names.map(|name| Choice::new(name, note(name))).collect();
    app.picker = Some(Picker::new(
        "Context",
        PickerKind::Context,
        choices,
        Some(&active),
    ));
}

/// Requests a switch to another context, which takes a moment.
pub(crate) fn go_to_context(app: &mut App, name: String) {
    app.pending_table = None;
    app.notify(format!("switching to context {name}"));
    app.type_ahead.on_switch_requested();
    app.outbox.push(Job::SwitchContext(name));
}

/// Opens the picker for a table's sort column.
pub(crate) fn columns(app: &mut App) {
    let Some(Screen::Table(table)) = app.stack.last() else {
        return;
    };
    let order = |name: &str| match (table.sort.as_deref() == Some(name), table.reverse) {
        (true, true) => "↓, again: ↑",
        (true, false) => "↑, again: ↓",
        _ => "",
    };
    let default_order = Choice::none("default order", "");
    let each = table
        .columns()
        .into_iter()
        .map(|column| Choice::new(&column.name, order(&column.name)));
    let choices = std::iter::once(default_order).chain(each).collect();
    app.picker = Some(Picker::new(
        "Sort by",
        PickerKind::Column,
        choices,
        table.sort.as_deref(),
    ));
}

/// Opens the picker for a column to add or to remove: the owner, or a label of the shown rows.
pub(crate) fn added_columns(app: &mut App) {
    let table = match app.stack.last() {
        Some(Screen::Table(table)) if table.view.has_labels() => table,
        _ => return app.notify("only a table of Kubernetes objects has labels"),
    };
    let added = table.added();
    let removal = |value: &str| Choice::new(value, "shown: remove it");
    let mut choices = Vec::from_iter(added.labels.iter().map(|key| removal(key)));
    if added.owner {
        choices.push(removal(THE_OWNER));
    } else if table.columns().iter().any(|column| column.name == OWNER) {
        choices.push(Choice::new(THE_OWNER, ""));
    }
    let mut others = Vec::from_iter(table.label_keys());
    others.retain(|(key, _)| !added.labels.iter().any(|shown| shown == key));
    others.sort_by_key(|(_, rows)| Reverse(*rows));
    let others = others.into_iter();
    choices.extend(others.map(|(key, rows)| Choice::new(key, counted(rows, "row"))));
    if *added != AddedColumns::default() {
        choices.push(Choice::none("no added columns", ""));
    }
    let Some(first) = choices.first().map(|choice| choice.value.clone()) else {
        return app.notify("these rows have no labels");
    };
    let kind = PickerKind::AddedColumn;
    let title = "Add or remove a column";
    app.picker = Some(Picker::new(title, kind, choices, first.as_deref()));
}

/// Opens the picker for the objects that the diagnosis screen's incident blocks.
pub(crate) fn blocked(app: &mut App) {
    let objects = affected::blocked_objects(app);
    if objects.is_empty() {
        return app.notify("this incident blocks nothing");
    }
    let choices = objects.into_iter().map(|object| {
        let (state, _) = state_at(&app.inventory, object).unwrap_or_default();
        Choice::new(&object.short(), state)
    });
    let choices = choices.collect();
    app.picker = Some(Picker::new("Blocks", PickerKind::Blocked, choices, None));
}

/// Opens the picker for the container whose log is shown.
pub(crate) fn containers(app: &mut App) {
    let Some(Screen::Text(view)) = app.stack.last() else {
        return;
    };
    let Some(log) = &view.log else { return };
    let pod = view.pods().and_then(|pods| pods.only_pod());
    let note = |name: &str| {
        let Some(pod) = pod else {
            return String::new();
        };
        let status = pod.status_of(name);
        let state = match status.map(|status| &status.state) {
            Some(ContainerState::Running(_)) => "running".to_owned(),
            Some(ContainerState::Waiting { reason, .. }) => format!("waiting: {reason}"),
            Some(ContainerState::Terminated(end)) => end.word(),
            _ => String::new(),
        };
        let init = pod.spec.init_containers.iter();
        let init = init
            .map(|container| &*container.name)
            .any(|container| container == name);
        let restarts = status.map_or(0, |status| status.restarts);
        let restarts = if restarts > 0 {
            format!(", {restarts} restarts")
        } else {
            String::new()
        };
        format!("{}{state}{restarts}", if init { "init, " } else { "" })
    };
    let names = log.containers.iter();
    let each = names.map(|name| Choice::new(name, note(name)));
    let choices = each.chain([Choice::none("all containers", "")]).collect();
    let active = log.container.as_deref();
    app.picker = Some(Picker::new(
        "Container",
        PickerKind::Container,
        choices,
        active,
    ));
}

/// Opens the picker for the container of a shell or a debug session, from names and states.
pub(crate) fn containers_to_enter<'a>(
    app: &mut App,
    title: &'static str,
    containers: impl Iterator<Item = (&'a str, String)>,
    preselected: Option<&str>,
) {
    let choices = containers.map(|(name, state)| Choice::new(name, state));
    let kind = PickerKind::ContainerToEnter;
    app.picker = Some(Picker::new(title, kind, choices.collect(), preselected));
}

/// Opens the picker for a URL of an Ingress or a Route.
pub(crate) fn urls(app: &mut App, action: UrlAction, all: &[ServedUrl]) {
    let title = match action {
        UrlAction::Open => "Open",
        UrlAction::Copy => "Copy",
    };
    let choice = |served: &ServedUrl| Choice::new(&served.url, served.caveat.unwrap_or_default());
    let choices = all.iter().map(choice).collect();
    app.picker = Some(Picker::new(title, PickerKind::Url(action), choices, None));
}

/// Opens the picker for the playbook of a guest, from labels and notes.
pub(crate) fn playbooks(app: &mut App, playbooks: impl Iterator<Item = (String, String)>) {
    let choices = playbooks
        .enumerate()
        .map(|(position, (label, note))| Choice {
            value: Some(position.to_string()),
            label,
            note,
        });
    let title = "Playbook to check";
    let kind = PickerKind::Playbook;
    app.picker = Some(Picker::new(title, kind, choices.collect(), None));
}

/// Handles a key while a picker is open.
pub(crate) fn key(app: &mut App, key: KeyEvent) {
    // the notice was about the previous key
    app.notice = None;
    let are_all_known = namespace::are_all_known(app);
    let Some(picker) = &mut app.picker else {
        return;
    };
    let last = picker.shown().len().saturating_sub(1);

    match key.code {
        KeyCode::Esc => app.picker = None,
        KeyCode::Enter => return choose(app),
        KeyCode::Up | KeyCode::BackTab => picker.cursor = picker.cursor.saturating_sub(1),
        KeyCode::Down | KeyCode::Tab => picker.cursor = (picker.cursor + 1).min(last),
        KeyCode::PageUp => picker.cursor = picker.cursor.saturating_sub(10),
        KeyCode::PageDown => picker.cursor = (picker.cursor + 10).min(last),
        KeyCode::Home => picker.cursor = 0,
        KeyCode::End => picker.cursor = last,
        _ if picker.caret.edit(&mut picker.text, key) => picker.cursor = 0,
        _ => modal::ignore_key(app),
    }
    if let Some(picker) = &mut app.picker
        && matches!(picker.kind, PickerKind::Namespace)
        && !are_all_known
    {
        offer_typed_namespace(picker);
    }
}

fn choose(app: &mut App) {
    let Some(picker) = app.picker.take() else {
        return;
    };
    let Some(chosen) = picker
        .shown()
        .get(picker.cursor)
        .map(|choice| choice.value.clone())
    else {
        return;
    };
    match (picker.kind, chosen) {
        (PickerKind::Namespace, namespace) => set_namespace(app, namespace),
        (PickerKind::Context, Some(name)) => go_to_context(app, name),
        (PickerKind::ContainerToEnter, name) => {
            interactive::container_chosen(app, &name.unwrap_or_default());
        }
        (PickerKind::Playbook, position) => {
            interactive::playbook::chosen(app, position.and_then(|position| position.parse().ok()));
        }
        (PickerKind::Column, chosen) => {
            if let Some(Screen::Table(table)) = app.stack.last_mut() {
                table.sort_by(chosen.as_deref());
            }
            memory::note_order(app);
        }
        (PickerKind::AddedColumn, chosen) => change_columns(app, |added| match chosen.as_deref() {
            None => *added = AddedColumns::default(),
            Some(THE_OWNER) => added.owner = !added.owner,
            Some(key) => added.toggle_label(key),
        }),
        (PickerKind::Container, container) => {
            if let Some(Screen::Text(view)) = app.stack.last_mut()
                && let Some(log) = &mut view.log
            {
                log.container = container;
                restart_log(app);
            }
        }
        (PickerKind::Blocked, Some(name)) => {
            let mut blocked = affected::blocked_objects(app).into_iter();
            let chosen = blocked.find(|object| object.short() == name).cloned();
            let detail = chosen.map(|object| Screen::Detail(Box::new(Detail::new(object))));
            app.stack.extend(detail);
        }
        (PickerKind::Url(action), Some(url)) => urls::perform(app, action, url),
        (PickerKind::Context | PickerKind::Blocked | PickerKind::Url(_), None) => {}
    }
}

/// Draws the picker over the screen.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let Some(picker) = &app.picker else { return };
    let shown = picker.shown();
    let widest = |of: &dyn Fn(&Choice) -> usize| picker.choices.iter().map(of).max().unwrap_or(0);
    let notes = widest(&|choice| width(&choice.note)).min(24);
    let labels = widest(&|choice| width(&clean(&choice.label))).clamp(20, 60);
    let wide = u16::try_from(labels + notes + 6).unwrap_or(u16::MAX);
    let high = u16::try_from(picker.choices.len() + 3).unwrap_or(u16::MAX);
    let rect = centred(area, wide, high.min(area.height * 3 / 4));
    // place the picker a little above the middle
    let y = area.y + (area.height - rect.height) / 3;
    let rect = Rect { y, ..rect };
    frame.render_widget(Clear, rect);
    let count = format!("{} of {}", shown.len(), picker.choices.len());
    let inner = panel(frame, rect, &app.theme, picker.title, &count, true);
    let room = usize::from(inner.width).saturating_sub(3);
    let (before, after) = picker.caret.split(&picker.text);
    let typed = Line::from(vec![
        Span::styled(" /", app.theme.accent()),
        Span::styled(fit_end(before, room), as_typed(app.theme.text())),
        Span::styled("▏", app.theme.accent()),
        Span::styled(after, as_typed(app.theme.text())),
    ]);
    frame.render_widget(typed, Rect { height: 1, ..inner });
    let visible = usize::from(inner.height.saturating_sub(1)).max(1);
    let offset = (picker.cursor + 1).saturating_sub(visible);
    let needle = picker.text.to_lowercase();
    let labels = usize::from(inner.width).saturating_sub(notes + 4);
    for (at, choice) in shown.iter().enumerate().skip(offset).take(visible) {
        let label = pad(&fit_name(&choice.label, labels), labels, false);
        let marks = literal_marks(&label, &needle);
        let mut spans = vec![Span::raw(" ")];
        spans.extend(marked(
            &label,
            &marks,
            app.theme.text(),
            match_style(&app.theme),
        ));
        let note = pad(&choice.note, notes, true);
        spans.push(Span::styled(format!("  {note}"), app.theme.dim()));
        let y = inner.y + 1 + u16::try_from(at - offset).unwrap_or_default();
        let row = Rect {
            y,
            height: 1,
            ..inner
        };
        let row = row.intersection(inner);
        frame.render_widget(Line::from(spans), row);
        if at == picker.cursor {
            frame.buffer_mut().set_style(row, app.theme.selected());
        }
    }
}
