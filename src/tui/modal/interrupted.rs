//! The dialog for interrupted changes: the program was killed, or the computer lost power, after
//! the intent was recorded but before the outcome was. They are shown at startup and can be
//! rechecked.

use crossterm::event::{KeyCode, KeyEvent};
use ratatui::text::{Line, Span};

use super::state::{InterruptedChanges, Modal};
use crate::{
    gate::Settled,
    insight::volumes::released::{former_pvc, is_reserved},
    journal::Record,
    text::{clean, fit, wrap},
    tui::{app::App, channel::Job},
};

/// Handles a key in the dialog.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut list: Box<InterruptedChanges>) {
    match key.code {
        KeyCode::Esc => return,
        KeyCode::Char('r') if list.checking => app.notify("the recheck is still running"),
        KeyCode::Char('r') if list.all_recorded() => app.notify("every outcome is recorded"),
        KeyCode::Char('r') => {
            list.checking = true;
            app.outbox.push(Job::Recheck(list.intents.clone()));
        }
        _ => super::ignore_key(app),
    }
    app.modal = Some(Modal::Interrupted(list));
}

/// Stores the results of the recheck.
pub(crate) fn on_rechecked(app: &mut App, results: Vec<Settled>) {
    if let Some(Modal::Interrupted(list)) = &mut app.modal {
        list.checking = false;
        list.results = results;
    }
}

/// Renders the dialog within `width` and `height`.
pub(crate) fn lines(
    app: &App,
    list: &InterruptedChanges,
    width: usize,
    height: usize,
) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let mut out = vec![
        Line::styled(
            fit(
                " These changes were started, but their outcome was never recorded:",
                width,
            ),
            theme.warning(),
        ),
        Line::raw(""),
    ];
    let unresolved = list
        .results
        .iter()
        .filter(|result| !result.recorded)
        .count();
    let room = height.saturating_sub(out.len() + 3);
    let intents = list.intents.iter();
    let mut entries: Vec<Line<'static>> = intents
        .flat_map(|intent| change_lines(app, list, intent, width))
        .collect();
    let more = entries.len().saturating_sub(room);
    entries.truncate(room);
    out.extend(entries);
    if more > 0 {
        out.push(Line::styled(format!("   {more} more lines"), theme.dim()));
    }
    if unresolved > 0 {
        let message = format!(" {unresolved} could not be resolved and will be shown again");
        out.push(Line::raw(""));
        out.push(Line::styled(fit(&message, width), theme.warning()));
    }
    out
}

/// Renders a change, who started it, and the result of its recheck.
fn change_lines(
    app: &App,
    list: &InterruptedChanges,
    intent: &Record,
    width: usize,
) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let room = width.saturating_sub(4);
    let settled = list.results.iter().find(|result| result.id == intent.id);
    let mark = if settled.is_some() { " ● " } else { " ? " };
    let when = app.localize(&intent.moment());
    let details: Vec<&str> = [&when, &intent.who, &intent.reason]
        .into_iter()
        .map(String::as_str)
        .filter(|field| !field.is_empty())
        .collect();
    let mut lines = vec![
        Line::from(vec![
            Span::styled(mark, theme.warning()),
            Span::styled(fit(&intent.command, room), theme.text()),
        ]),
        Line::styled(
            format!("   {}", fit(&details.join(" · "), room)),
            theme.dim(),
        ),
    ];
    let rebind = unfinished_rebind(app, intent);
    let status = match settled {
        Some(settled) => settled.words.as_str(),
        None if list.checking => "◌ checking",
        None => match &rebind {
            Some(state) => state,
            None => return lines,
        },
    };
    let wrapped = wrap(&clean(status), room).into_iter();
    lines.extend(wrapped.map(|line| Line::styled(format!("   {line}"), theme.accent())));
    lines
}

/// Says how to go on, if the change has left a volume reserved for a PVC.
fn unfinished_rebind(app: &App, intent: &Record) -> Option<String> {
    let mut reserved = app.inventory.volumes.iter().filter(|pv| is_reserved(pv));
    let pv = reserved.find(|pv| {
        intent
            .objects
            .iter()
            .any(|object| object.ends_with(pv.meta.uid.as_str()))
    })?;
    let pvc = former_pvc(pv)?;
    Some(format!(
        "The rebind of PVC {pvc} has not finished, and its data is safe. Go on from its incident, or with `redbutton volumes rebind {pvc}`."
    ))
}
