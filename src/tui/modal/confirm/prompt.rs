//! The question at the end of a confirmation dialog, and the keys that answer it.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use super::{ConfirmDialog, DialogState, Opener, Question, input::ConfirmInput};
use crate::{
    domain::counted,
    gate::GateError,
    text::{clean, fit, rows, width, wrap},
    tui::{
        app::App,
        masked_frame::as_typed,
        theme::Theme,
        widgets::{self, key_hint::Key},
    },
};

const QUESTION: &str = "Proceed?";

/// Renders the question. `unread` rows of the first view have not been on screen.
pub(super) fn lines(
    app: &App,
    dialog: &ConfirmDialog,
    room: usize,
    unread: usize,
) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let needs = dialog.change.needs();
    match dialog.question {
        Question::Reason => return reason(app, dialog, room),
        Question::NewReason => return reason_field(app, dialog, room),
        Question::Answer => {}
    }
    let (status, style) = status(app, dialog, unread);
    let status = |room| Span::styled(fit(&status, room), style);
    if dialog.change.is_refused() {
        return vec![status(room).into()];
    }
    let mut lines = Vec::new();
    if let Some((pattern, is_chosen)) = &dialog.approval {
        let mark = if *is_chosen { "[x]" } else { "[ ]" };
        let label = format!("{mark} allow `{}` from now on", clean(pattern));
        lines.push(Line::from(vec![
            Span::styled("a  ", theme.accent()),
            Span::styled(fit(&label, room.saturating_sub(3)), theme.text()),
        ]));
    }
    if dialog.needs_typed_text() {
        let typed = &*dialog.answer.typed;
        let style = match typed {
            _ if typed == needs.typed => theme.good(),
            _ if needs.typed.starts_with(typed) => theme.text(),
            _ => theme.broken(),
        };
        lines.extend(entry(
            theme,
            &needs.typed,
            (&dialog.answer, needs.typed_hint),
            style,
            room,
        ));
        lines.push(status(room).into());
    } else {
        let question = Span::styled(format!("{QUESTION} "), theme.accent());
        let left = room.saturating_sub(question.width());
        lines.push(Line::from(vec![question, status(left)]));
    }
    lines
}

/// Asks for the reason. This is where a new user first meets the glass.
fn reason(app: &App, dialog: &ConfirmDialog, room: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let next = if dialog.change.needs().confirmation {
        "You confirm this one next"
    } else {
        "This one then runs"
    };
    let effect = format!(
        "A reason unlocks such changes for {}. {next}.",
        counted(app.glass_minutes, "minute")
    );
    let effect = wrap(&effect, room)
        .into_iter()
        .map(|row| Line::styled(row, theme.warning()));
    effect.chain(reason_field(app, dialog, room)).collect()
}

fn reason_field(app: &App, dialog: &ConfirmDialog, room: usize) -> Vec<Line<'static>> {
    let prompt = Span::styled("Reason? ", app.theme.accent());
    dialog.reason.lines_after(&app.theme, &prompt, room)
}

/// Renders the text to type and the input field, side by side if they fit and stacked otherwise. An
/// empty field shows a hint.
fn entry(
    theme: &Theme,
    expected: &str,
    (answer, hint): (&ConfirmInput, &str),
    style: Style,
    room: usize,
) -> Vec<Line<'static>> {
    let question = format!("{QUESTION} Type \"{}\": ", clean(expected));
    let fits_inline = width(&question) + width(&clean(expected)) < room;
    let (lines, head) = if fits_inline {
        (Vec::new(), question)
    } else {
        (wrap(&question, room), " ".to_owned())
    };
    let left = room.saturating_sub(width(&head) + 1);
    // reserve the rows, so that the status below does not move while the user types
    let rows = rows(&clean(expected), left);
    let head = Span::styled(head, as_typed(theme.accent()));
    let typed = &*answer.typed;
    let mut typing = widgets::entry(
        theme,
        head,
        (typed, Some(answer.caret.position(typed))),
        style,
        room,
    );
    if typed.is_empty() && !hint.is_empty() {
        typing[0].push_span(Span::styled(fit(&format!(" {hint}"), left), theme.dim()));
    }
    typing.resize(typing.len().max(rows), Line::raw(""));
    let prompt = lines.into_iter();
    let prompt = prompt.map(|line| Line::from(Span::styled(line, as_typed(theme.accent()))));
    prompt.chain(typing).collect()
}

/// Says why the last key was ignored, and what to do next.
fn status(app: &App, dialog: &ConfirmDialog, unread: usize) -> (String, Style) {
    let theme = &app.theme;
    let answer = &dialog.answer;
    match dialog.state {
        DialogState::Outdated => (
            "press esc and start again to see the current impact".into(),
            theme.warning(),
        ),

        DialogState::Asking if !answer.debounce.accepts_keys() => (
            "wait a moment: keys typed ahead are ignored".into(),
            theme.dim(),
        ),
        DialogState::Asking => match (answer.ignored, next_step(app, dialog, unread)) {
            (Some(reason), (next, _)) => (format!("{reason} · {next}"), theme.warning()),
            (None, next) => next,
        },
    }
}

fn next_step(app: &App, dialog: &ConfirmDialog, unread: usize) -> (String, Style) {
    let theme = &app.theme;
    let answer = &dialog.answer;
    let text = match (dialog.objection(app), app.glass.seal()) {
        _ if dialog.change.is_refused() => {
            return (
                "the server would reject this: esc goes back".into(),
                theme.broken(),
            );
        }
        (Some(_), Some(read_only)) => return (read_only.to_string(), theme.broken()),
        _ if unread > 0 => format!("{} still to read: ↓ or page down", counted(unread, "line")),
        (Some(GateError::CoolDown(left)), _) => {
            format!("read this first: you can confirm in {left} s")
        }
        (Some(GateError::Typed(_)), _) => {
            return ("type it to confirm".into(), theme.dim());
        }
        (Some(err), _) => return (err.to_string(), theme.broken()),
        (None, _) if !answer.debounce.is_steady() => return ("wait a moment".into(), theme.dim()),
        (None, _) if dialog.needs_typed_text() && !answer.is_ended => {
            "press enter to confirm".into()
        }
        (None, _) => "press y to confirm".into(),
    };
    (text, theme.warning())
}

/// Returns the key hints.
pub(super) fn keys(dialog: &ConfirmDialog) -> Vec<Key<'static>> {
    if dialog.question == Question::NewReason {
        return vec![("enter", "use this reason".into()), ("esc", "back".into())];
    }
    let answer = match dialog.needs_typed_text() {
        _ if dialog.change.is_refused() => None,
        _ if dialog.asks_reason() => Some(("enter", "break the glass")),
        true => Some(("enter", "proceed")),
        // The question names the key.
        false => None,
    };
    let details = if dialog.shows_details {
        "hide details"
    } else {
        "details"
    };
    let goes_back = dialog.change.is_refused() || matches!(dialog.opener, Opener::Detour(_));
    let escape = if goes_back { "back" } else { "cancel" };
    let keys = answer
        .into_iter()
        .chain([("ctrl-o", details), ("esc", escape)]);
    keys.map(|(key, label)| (key, label.into())).collect()
}
