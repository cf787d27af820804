//! The keys and input lines that narrow a log: its filter, its time range and its templates.

use super::{
    filter::Terms,
    logs::{
        range::{EXAMPLES, TimeRange},
        restart_log,
    },
    state::TextView,
};
use crate::tui::{
    app::{App, Screen},
    chrome::{command_bar, state::InputKind},
    keymap::action::Act,
};

/// What is typed for a log.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum LogInput {
    Filter,
    Range,
}

impl LogInput {
    pub(crate) const fn prompt(self) -> &'static str {
        match self {
            Self::Filter => " filter: ",
            Self::Range => " time range: ",
        }
    }
}

/// Returns the top screen if it is a log.
fn top_log(stack: &mut [Screen]) -> Option<&mut TextView> {
    match stack.last_mut()? {
        Screen::Text(view) if view.log.is_some() => Some(view),
        _ => None,
    }
}

/// Handles an action on a log. Returns `false` if it has its usual meaning.
pub(crate) fn perform(app: &mut App, act: Act) -> bool {
    let now = app.now;
    let log_time = app.local(app.log_time());
    let Some(view) = top_log(&mut app.stack) else {
        return false;
    };
    let is_list = view.shows_templates();
    match act {
        Act::LogFilter => begin_filter(app, ""),
        Act::Filter if is_list => begin_filter(app, ""),
        Act::TimeRange if view.pods().is_none() => {
            app.notify("only the logs of containers have times");
        }
        Act::TimeRange => {
            let range = view.log.as_ref().and_then(|log| log.range);
            let text = range.map(|range| range.text(&log_time));
            begin(app, LogInput::Range, text.unwrap_or_default());
        }
        Act::Templates | Act::Back if is_list => (view.templates, view.sideways) = (None, 0),
        Act::Templates => view.list_templates(now),
        Act::Open if is_list => view.open_template(),
        Act::Back if view.filter.template.is_some() => view.list_templates(now),
        Act::Back if view.filter.is_active() => apply(app, Terms::default()),
        Act::Wrap | Act::Raw | Act::Timestamps if is_list => {}
        Act::NextError | Act::PreviousError | Act::SearchNext | Act::SearchPrevious if is_list => {}
        _ => return false,
    }
    true
}

fn begin(app: &mut App, kind: LogInput, text: String) {
    command_bar::begin(app, InputKind::Log(kind));
    if let Some(input) = &mut app.input {
        input.text = text;
    }
}

/// Opens the filter of the log for editing, with `added` as the start of another term. Does nothing
/// on other screens.
pub(crate) fn begin_filter(app: &mut App, added: &str) {
    if let Some(view) = top_log(&mut app.stack) {
        view.filter.pending_error = None;
        let text = format!("{} {added}", view.filter.terms.text);
        begin(app, LogInput::Filter, text.trim().to_owned());
    }
}

fn apply(app: &mut App, terms: Terms) {
    if let Some(view) = top_log(&mut app.stack) {
        view.change_filter(|filter| (filter.terms, filter.pending_error) = (terms, None));
        if view.shows_templates() {
            view.list_templates(app.now);
        }
    }
}

/// Applies a filter while it is typed. An incomplete expression leaves the lines as they are.
pub(crate) fn on_edit(app: &mut App, kind: LogInput, text: &str) {
    if kind != LogInput::Filter {
        return;
    }
    let Some(view) = top_log(&mut app.stack) else {
        return;
    };
    match Terms::parse(text, view.pods().is_some()) {
        (terms, None) => apply(app, terms),
        (_, error) => view.filter.pending_error = error,
    }
}

/// Handles Enter. A time range that cannot be parsed stays open for editing.
pub(crate) fn finish(app: &mut App, kind: LogInput, text: String) {
    let now = app.local(app.log_time());
    let Some(view) = top_log(&mut app.stack) else {
        return;
    };
    if kind == LogInput::Filter {
        let (terms, error) = Terms::parse(&text, view.pods().is_some());
        apply(app, terms);
        if let Some(err) = error {
            app.notify(format!("{err}, so it is matched as plain text"));
        }
        return;
    }
    match (TimeRange::parse(&text, &now), &mut view.log) {
        (Ok(range), Some(log)) => {
            log.range = range;
            restart_log(app);
        }
        _ => {
            begin(app, kind, text);
        }
    }
}

/// Returns the note below the log that explains what is being typed.
pub(super) fn note(app: &App, view: &TextView) -> Option<String> {
    let input = app.input.as_ref()?;
    let now = app.local(app.log_time());
    Some(match input.kind {
        InputKind::Log(LogInput::Filter) => match &view.filter.pending_error {
            Some(err) => format!("◌ {err}"),
            None => r#"regular expressions; !healthz excludes; "plain text""#.into(),
        },
        InputKind::Log(LogInput::Range) => match TimeRange::parse(&input.text, &now) {
            Ok(Some(range)) => format!("enter reads the lines {}", range.label(&now)),
            Ok(None) => format!("{EXAMPLES}; nothing for the latest lines"),
            Err(err) => format!("◌ {err}"),
        },
        _ => return None,
    })
}
