//! The dialog for interrupted changes: the program was killed, or the computer lost power, after
//! the intent was recorded but before the outcome was. They are shown at startup and can be
//! rechecked.

use crossterm::event::{KeyCode, KeyEvent};
use ratatui::text::{Line, Span};

use super::Modal;
use crate::{
    journal::Record,
    redbutton::Settled,
    tui::{
        app::App,
        msg::Effect,
        text::{clean, fit, wrap},
        theme::Theme,
    },
};

/// The interrupted changes and the result of rechecking each.
pub(crate) struct Unsettled {
    intents: Vec<Record>,
    settled: Vec<Settled>,
    looking: bool,
}

impl Unsettled {
    /// Whether the outcome of every change is now in the journal.
    pub(super) fn is_settled(&self) -> bool {
        !self.settled.is_empty() && self.settled.iter().all(|one| one.recorded)
    }
}

/// Opens the dialog if there are interrupted changes.
pub(crate) fn open(app: &mut App, intents: Vec<Record>) {
    if !intents.is_empty() {
        app.modal = Some(Modal::Unsettled(Box::new(Unsettled {
            intents,
            settled: Vec::new(),
            looking: false,
        })));
    }
}

/// Handles a key in the dialog.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut list: Box<Unsettled>) -> Vec<Effect> {
    match key.code {
        KeyCode::Esc => return Vec::new(),
        KeyCode::Char('r') if !list.looking && !list.is_settled() => {
            list.looking = true;
            let effect = Effect::Settle(list.intents.clone());
            app.modal = Some(Modal::Unsettled(list));
            return vec![effect];
        }
        _ => app.modal = Some(Modal::Unsettled(list)),
    }
    Vec::new()
}

/// Stores the results of the recheck.
pub(crate) fn settled(app: &mut App, found: Vec<Settled>) {
    if let Some(Modal::Unsettled(list)) = &mut app.modal {
        list.looking = false;
        list.settled = found;
    }
}

/// Renders the dialog within `width` and `height`.
pub(crate) fn lines(
    app: &App,
    list: &Unsettled,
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
    let kept = list.settled.iter().filter(|one| !one.recorded).count();
    let room = height.saturating_sub(out.len() + 3);
    let intents = list.intents.iter();
    let mut told: Vec<Line<'static>> = intents
        .flat_map(|intent| one(theme, list, intent, width))
        .collect();
    let more = told.len().saturating_sub(room);
    told.truncate(room);
    out.extend(told);
    if more > 0 {
        out.push(Line::styled(format!("   {more} more lines"), theme.dim()));
    }
    if kept > 0 {
        let words = format!(" {kept} could not be resolved and will be shown again");
        out.push(Line::raw(""));
        out.push(Line::styled(fit(&words, width), theme.warning()));
    }
    out
}

/// Renders a change, who started it, and the result of its recheck.
fn one(theme: &Theme, list: &Unsettled, intent: &Record, width: usize) -> Vec<Line<'static>> {
    let room = width.saturating_sub(4);
    let settled = list.settled.iter().find(|one| one.id == intent.id);
    let mark = if settled.is_some() { " ● " } else { " ? " };
    let when = intent.moment();
    let who: Vec<&str> = [&when, &intent.who, &intent.reason]
        .into_iter()
        .map(String::as_str)
        .filter(|word| !word.is_empty())
        .collect();
    let mut lines = vec![
        Line::from(vec![
            Span::styled(mark, theme.warning()),
            Span::styled(fit(&intent.command, room), theme.text()),
        ]),
        Line::styled(format!("   {}", fit(&who.join(" · "), room)), theme.dim()),
    ];
    let words = match settled {
        Some(settled) => settled.words.as_str(),
        None if list.looking => "◌ checking",
        None => return lines,
    };
    let words = wrap(&clean(words), room).into_iter();
    lines.extend(words.map(|line| Line::styled(format!("   {line}"), theme.accent())));
    lines
}
