//! The form for a sync: its options and its resources.

use std::collections::BTreeSet;

use crossterm::event::{KeyCode, KeyEvent};
use ratatui::{
    style::Style,
    text::{Line, Span},
};

use super::{
    start::request_action,
    state::{ActionRequest, Modal, SyncForm},
};
use crate::{
    domain::{App as Application, CompactSort, ObjectRef, SyncStatus},
    gate::{
        SyncOptions, Tier,
        operation::{AppOperation, Operation},
    },
    inventory::Supplement,
    text::{fit, pad},
    tui::app::App,
};

/// The sync options: key, name and description.
const OPTIONS: [(char, &str, &str); 4] = [
    (
        'd',
        "dry run",
        "change no resource; replaces the last operation",
    ),
    ('p', "prune", "delete what is no longer in Git"),
    ('f', "force", "delete and recreate what cannot be patched"),
    ('r', "replace", "replace objects instead of patching them"),
];
/// Number of lines in the form other than the resource list.
const FIXED_LINES: usize = 9;

/// Opens the sync form, with or without pruning chosen.
pub(crate) fn open_sync(app: &mut App, objects: Vec<ObjectRef>, prune: bool) {
    let mut resources = match objects.as_slice() {
        [object] => find_application(app, object)
            .map_or_else(Vec::new, |application| application.resources.clone()),
        _ => Vec::new(),
    };
    resources.retain(|resource| !resource.hook);
    resources.compact_sort_by_key(|resource| (resource.sync, !resource.prune));
    app.modal = Some(Modal::Sync(Box::new(SyncForm {
        objects,
        options: SyncOptions {
            prune,
            ..SyncOptions::default()
        },
        resources,
        marked: BTreeSet::new(),
        cursor: 0,
    })));
}

fn find_application(app: &App, object: &ObjectRef) -> Option<std::sync::Arc<Application>> {
    app.inventory.apps.get(&object.key).cloned()
}

impl SyncForm {
    fn toggle(&mut self, at: usize) {
        let options = &mut self.options;
        match at {
            0 => options.dry_run = !options.dry_run,
            1 => options.prune = !options.prune,
            2 => options.force = !options.force,
            3 => options.replace = !options.replace,
            index => {
                let nth = index - OPTIONS.len();
                if nth < self.resources.len() && !self.marked.remove(&nth) {
                    self.marked.insert(nth);
                }
            }
        }
    }

    const fn is_on(&self, at: usize) -> bool {
        match at {
            0 => self.options.dry_run,
            1 => self.options.prune,
            2 => self.options.force,
            _ => self.options.replace,
        }
    }

    /// Marks all out-of-sync resources, or clears the marks if exactly those are marked.
    fn toggle_out_of_sync(&mut self) {
        let out_of_sync: BTreeSet<usize> = self
            .resources
            .iter()
            .enumerate()
            .filter(|(_, resource)| resource.sync == SyncStatus::OutOfSync)
            .map(|(nth, _)| nth)
            .collect();
        self.marked = if self.marked == out_of_sync {
            BTreeSet::new()
        } else {
            out_of_sync
        };
    }

    fn into_request(self) -> ActionRequest {
        ActionRequest {
            supplement: Supplement::default(),
            snapshot: None,
            operation: Operation::App(AppOperation::Sync(self.options)),
            objects: self.objects,
            resources: self
                .resources
                .into_iter()
                .enumerate()
                .filter(|(nth, _)| self.marked.contains(nth))
                .map(|(_, resource)| resource)
                .collect(),
        }
    }
}

/// Handles a key in the sync form.
pub(super) fn sync_key(app: &mut App, key: KeyEvent, mut form: Box<SyncForm>) {
    let last = OPTIONS.len() + form.resources.len() - 1;
    match key.code {
        KeyCode::Esc | KeyCode::Char('q') => return,
        KeyCode::Enter => return request_action(app, form.into_request()),
        KeyCode::Up | KeyCode::Char('k') => form.cursor = form.cursor.saturating_sub(1),
        KeyCode::Down | KeyCode::Char('j') => form.cursor = (form.cursor + 1).min(last),
        KeyCode::PageDown => form.cursor = (form.cursor + 10).min(last),
        KeyCode::PageUp => form.cursor = form.cursor.saturating_sub(10),
        KeyCode::Char(' ' | 'm') => form.toggle(form.cursor),
        KeyCode::Char('a') => form.toggle_out_of_sync(),
        KeyCode::Char(letter) => {
            if let Some(at) = OPTIONS.iter().position(|(key, ..)| *key == letter) {
                form.toggle(at);
            } else {
                super::ignore_key(app);
            }
        }
        _ => super::ignore_key(app),
    }
    app.modal = Some(Modal::Sync(form));
}

/// Returns the title and lines of the sync form.
pub(super) fn sync_lines(
    app: &App,
    form: &SyncForm,
    width: usize,
    height: usize,
) -> (String, Vec<Line<'static>>) {
    let theme = &app.theme;
    let title = match form.objects.as_slice() {
        [object] => format!("sync {}", object.short()),
        many => format!("sync {} applications", many.len()),
    };
    let mut lines: Vec<Line<'static>> = OPTIONS
        .iter()
        .enumerate()
        .map(|(at, (key, name, description))| {
            let chosen = form.cursor == at;
            let style = if chosen {
                theme.selected()
            } else {
                theme.text()
            };
            let on = if form.is_on(at) { "x" } else { " " };
            let note = fit(description, width.saturating_sub(24));
            Line::from(vec![
                Span::styled(format!(" {} ", if chosen { "▶" } else { " " }), style),
                Span::styled(format!("{key} "), theme.accent()),
                Span::styled(format!("[{on}] {name:9}"), style),
                Span::styled(format!(" {note}"), theme.dim()),
            ])
        })
        .collect();
    lines.push(Line::raw(""));
    lines.push(Line::styled(resource_head(form), theme.accent()));
    lines.extend(resource_lines(
        app,
        form,
        width,
        height.saturating_sub(FIXED_LINES),
    ));
    lines.push(Line::raw(""));
    let tier = form.options.tier();
    let tier_style: Style = if tier >= Tier::Destroy {
        theme.broken()
    } else {
        theme.dim()
    };
    lines.push(Line::styled(
        format!(" tier: {}", tier.as_str()),
        tier_style,
    ));
    (title, lines)
}

fn resource_head(form: &SyncForm) -> String {
    let all = form.resources.len();
    let out_of_sync = form
        .resources
        .iter()
        .filter(|resource| resource.sync == SyncStatus::OutOfSync)
        .count();
    match (all, form.marked.len()) {
        (0, _) => " all resources of each application".to_owned(),
        (_, 0) => format!(" all {all} resources, {out_of_sync} out of sync"),
        (_, marked) => format!(" only the {marked} marked of {all} resources, without hooks"),
    }
}

/// Renders the resources around the cursor.
fn resource_lines(app: &App, form: &SyncForm, width: usize, room: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let at = form.cursor.checked_sub(OPTIONS.len());
    let skip = at
        .unwrap_or(0)
        .saturating_sub(room.saturating_sub(1))
        .min(form.resources.len().saturating_sub(room));
    form.resources
        .iter()
        .enumerate()
        .skip(skip)
        .take(room)
        .map(|(nth, resource)| {
            let chosen = at == Some(nth);
            let style = if chosen {
                theme.selected()
            } else {
                theme.text()
            };
            let on = if form.marked.contains(&nth) { "x" } else { " " };
            let (status, status_style) = match (resource.prune, resource.sync) {
                (true, _) if form.options.prune => ("deleted", theme.broken()),
                (true, _) => ("not in Git", theme.warning()),
                (_, SyncStatus::OutOfSync) => ("OutOfSync", theme.warning()),
                (_, SyncStatus::Unknown) => ("unknown", theme.warning()),
                _ => ("Synced", theme.dim()),
            };
            let name = format!("{} {}/{}", resource.kind, resource.namespace, resource.name);
            Line::from(vec![
                Span::styled(
                    format!(" {} [{on}] ", if chosen { "▶" } else { " " }),
                    style,
                ),
                Span::styled(pad(&name, width.saturating_sub(20), false), style),
                Span::styled(format!(" {status}"), status_style),
            ])
        })
        .collect()
}
