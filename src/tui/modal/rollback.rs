//! The list of deployments that an Application can roll back to, with their commits' subjects and diffs.

use std::collections::BTreeMap;

use crossterm::event::{KeyCode, KeyEvent};
use ratatui::text::{Line, Span};

use super::{
    operation::{pause, state::LeftChange},
    start::request_action,
    state::{ActionRequest, Modal, RollbackList},
};
use crate::{
    domain::{BeforeAfter, Deployed, ObjectRef, short_revision},
    gate::{
        Refusal,
        operation::{AppOperation, Operation},
    },
    mask::Masked,
    text::{age, clean, fit},
    tui::{
        App, channel::Job, checkout::protocol::CheckoutJob, fix::diff,
        kinds::argocd::details::describe_deployment, widgets::rule,
    },
};

/// The lines by which the diff scrolls.
const PAGE: usize = 5;

impl RollbackList {
    /// Returns the diff of the selected entry: nothing without a checkout, and `None` inside while it is read.
    fn diff(&self) -> Option<&Option<Result<String, String>>> {
        self.diffs.get(&*self.history.get(self.cursor)?.revision)
    }

    fn diff_length(&self) -> usize {
        self.diff()
            .into_iter()
            .flatten()
            .flatten()
            .map(|diff| diff.lines().count())
            .sum()
    }
}

/// Opens the list of deployments that an application can roll back to.
pub(crate) fn open(app: &mut App, object: ObjectRef) {
    let application = app.inventory.apps.get(&object.key).cloned();
    let automated = application
        .as_ref()
        .is_some_and(|application| application.auto_sync.is_some());
    let mut history = application.map_or_else(Vec::new, |application| application.history.clone());
    history.reverse();
    // the newest entry is the current deployment
    let cursor = usize::from(history.len() > 1);
    let list = RollbackList {
        object,
        history,
        cursor,
        automated,
        diffs: BTreeMap::new(),
        offset: 0,
    };
    show(app, list.into());
}

/// Shows the list, and has the diff of its selected entry read.
fn show(app: &mut App, mut list: Box<RollbackList>) {
    if let Some((current, selected)) = list.history.first().zip(list.history.get(list.cursor))
        && current.revision != selected.revision
        && subject(app, selected).is_some()
        && list.diff().is_none()
    {
        let commits = BeforeAfter::new(current, selected).map(|sync| sync.revision.to_string());
        list.diffs.insert(commits.after.clone(), None);
        let job = CheckoutJob::Diff(app.inventory.clone().into(), list.object.clone(), commits);
        app.outbox.push(Job::Checkout(job));
    }
    app.modal = Some(Modal::Rollback(list));
}

pub(crate) fn on_diff(app: &mut App, commit: String, diff: Result<String, String>) {
    if let Some(Modal::Rollback(list)) = &mut app.modal {
        list.diffs.insert(commit, Some(diff));
    }
}

/// Handles a key in the rollback list.
pub(super) fn key(app: &mut App, key: KeyEvent, mut list: Box<RollbackList>) {
    let last = list.history.len().saturating_sub(1);
    let cursor = list.cursor;
    match key.code {
        KeyCode::Esc | KeyCode::Char('q') => return,
        KeyCode::Up | KeyCode::Char('k') => list.cursor = list.cursor.saturating_sub(1),
        KeyCode::Down | KeyCode::Char('j') => list.cursor = (list.cursor + 1).min(last),
        KeyCode::PageDown => {
            list.offset = (list.offset + PAGE).min(list.diff_length().saturating_sub(PAGE))
        }
        KeyCode::PageUp => list.offset = list.offset.saturating_sub(PAGE),
        KeyCode::Char('p') if list.automated => {
            let rollback = list.history.get(list.cursor).map(|entry| {
                LeftChange::Operation(
                    Operation::App(AppOperation::Rollback(entry.id)),
                    vec![list.object.clone()],
                    Vec::new(),
                    None,
                )
            });
            return pause::begin(app, list.object, rollback);
        }
        // refuse now, so that the user does not break the glass for nothing
        KeyCode::Enter if list.automated => {
            app.notify(Refusal::Automated(list.object.clone()).to_string());
        }
        KeyCode::Enter => {
            let Some(id) = list
                .history
                .get(list.cursor)
                .map(|deployment| deployment.id)
            else {
                return;
            };
            return request_action(
                app,
                ActionRequest::new(
                    Operation::App(AppOperation::Rollback(id)),
                    vec![list.object],
                ),
            );
        }
        _ => super::ignore_key(app),
    }
    if list.cursor != cursor {
        list.offset = 0;
    }
    show(app, list);
}

fn subject<'a>(app: &'a App, deployment: &Deployed) -> Option<&'a str> {
    let mut checkouts = app.inventory.checkouts.iter();
    checkouts.find_map(|checkout| checkout.subject_of(&deployment.revision))
}

/// Returns the title and the lines.
pub(super) fn lines(
    app: &App,
    list: &RollbackList,
    width: usize,
    height: usize,
) -> (String, Vec<Line<'static>>) {
    let theme = &app.theme;
    let height = height.saturating_sub(if list.automated { 2 } else { 0 });
    let room = if list.diff().is_some() {
        height / 3
    } else {
        height
    };
    let skip = list.cursor.saturating_sub(room.saturating_sub(1));
    let entries = list.history.iter().enumerate().skip(skip).take(room);
    let mut lines = Vec::from_iter(entries.map(|(nth, deployment)| {
        let (mark, style) = if list.cursor == nth {
            ("▶", theme.selected())
        } else {
            (" ", theme.text())
        };
        let note = if nth == 0 { "current, " } else { "" };
        let summary = match subject(app, deployment) {
            Some(subject) => format!(
                "{note}{} {}",
                short_revision(&deployment.revision),
                &*Masked::message(subject)
            ),
            None => format!("{note}{}", describe_deployment(deployment)),
        };
        let head = format!(
            " {mark} {:>4}  {:>5} ago  ",
            deployment.id,
            age(deployment.at, app.now)
        );
        Line::from(vec![
            Span::styled(head, style),
            Span::styled(fit(&clean(&summary), width.saturating_sub(22)), theme.dim()),
        ])
    }));
    if let Some(diff) = list.diff() {
        let note = |text: &str| {
            vec![Line::styled(
                fit(&format!(" {}", clean(text)), width),
                theme.dim(),
            )]
        };
        let all = match diff {
            None => note("◌ reading the commits"),
            Some(Ok(diff)) if diff.is_empty() => note("its files are the same"),
            Some(Ok(diff)) => diff::lines(theme, diff, width),
            Some(Err(reason)) => note(reason),
        };
        let room = height.saturating_sub(lines.len() + 1);
        let more = if all.len() > room {
            " · pgdn scrolls"
        } else {
            ""
        };
        lines.push(rule(
            theme,
            &format!("What the rollback changes{more}"),
            width,
        ));
        let skip = list.offset.min(all.len().saturating_sub(room));
        lines.extend(all.into_iter().skip(skip).take(room));
    }
    if list.automated {
        let warning = " auto-sync is on: p pauses it first";
        lines.extend([
            Line::raw(""),
            Line::styled(fit(warning, width), theme.warning()),
        ]);
    }
    (format!("roll back {}", list.object.short()), lines)
}
