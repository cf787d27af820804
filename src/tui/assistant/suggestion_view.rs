//! Renders a suggestion, with the result of its check beside each claim.

use ratatui::{
    style::{Modifier, Style},
    text::Line,
};

use super::{
    state::{Learning, Offer, Question},
    view::{Content, plain, verbatim},
};
use crate::{
    assistant::suggestion::{EditStatus, ObjectStatus, Quote, Risk, Suggestion},
    tui::{
        app::App, fix::view::section, keymap::action::Act, modal::confirm::dialog::MarkedLine,
        theme::Theme, widgets::rule,
    },
};

pub(super) fn content(
    app: &App,
    question: &Question,
    suggestion: &Suggestion,
    room: usize,
) -> Content {
    let theme = &app.theme;
    let mut content = Content {
        lines: draft(app, question, room),
        ..Content::default()
    };
    for (head, lines) in claims(theme, suggestion) {
        content.lines.extend(section(app, head, lines, room));
    }
    for (head, items) in [
        ("Steps", steps(theme, question, suggestion)),
        ("Edits", edits(theme, question, suggestion)),
    ] {
        for (nth, item) in items.into_iter().enumerate() {
            if item.is_selected {
                content.selected.get_or_insert(content.lines.len());
            }
            let head = if nth == 0 { head } else { "" };
            content.lines.extend(section(app, head, item.lines, room));
        }
    }
    let notes = suggestion.notes.iter().map(|note| plain(note, theme.dim()));
    let model = vec![plain(&suggestion.model, theme.dim())];
    for (head, lines) in [("Notes", notes.collect()), ("Model", model)] {
        content.lines.extend(section(app, head, lines, room));
    }
    content
}

/// A step or an edit.
struct Item {
    lines: Vec<MarkedLine>,
    is_selected: bool,
}

fn marked(sign: &'static str, style: Style, text: impl Into<String>) -> MarkedLine {
    (Some((sign, style)), text.into(), style)
}

fn claims(theme: &Theme, suggestion: &Suggestion) -> [(&'static str, Vec<MarkedLine>); 5] {
    let bold = theme.text().add_modifier(Modifier::BOLD);
    let warnings = suggestion.warnings().into_iter();
    let warnings = warnings.map(|text| marked("▲", theme.warning(), text));
    let why = Some(&suggestion.explanation).filter(|text| !text.is_empty());
    let why = why.map(|text| plain(text, theme.text()));
    let object = &suggestion.object;
    let (sign, style) = match object.status {
        ObjectStatus::Exists => ("●", theme.text()),
        ObjectStatus::Absent => ("✖", theme.broken()),
        ObjectStatus::NotChecked { .. } => ("?", theme.warning()),
    };
    let object = format!("{} ({})", object.name, object.status.label());
    let quotes = suggestion.quotes.iter().flat_map(|one| quote(theme, one));
    [
        ("Warning", warnings.collect()),
        ("Cause", vec![plain(&suggestion.cause, bold)]),
        ("Why", why.into_iter().collect()),
        ("Object", vec![marked(sign, style, object)]),
        ("Quotes", quotes.collect()),
    ]
}

/// Renders the result of a quote's check before its text, which could imitate any result.
fn quote(theme: &Theme, quote: &Quote) -> [MarkedLine; 2] {
    let status = format!("{} ({})", quote.status.label(), quote.id);
    let (status, style) = if quote.is_found() {
        (marked("●", theme.good(), status), theme.text())
    } else {
        (marked("✖", theme.broken(), status), theme.dim())
    };
    [status, marked(" ", style, &quote.text)]
}

pub(super) fn selectable(theme: &Theme, is_selected: bool, text: impl Into<String>) -> MarkedLine {
    if is_selected {
        marked("▸", theme.selected(), text)
    } else {
        marked(" ", theme.text(), text)
    }
}

fn steps(theme: &Theme, question: &Question, suggestion: &Suggestion) -> Vec<Item> {
    let mut items = Vec::new();
    for (number, step) in (1..).zip(&suggestion.steps) {
        let mut lines = vec![plain(format!("{number}. {}", step.text), theme.text())];
        let offer = step.command.as_ref().map(Offer::Command);
        let is_selected = offer.is_some() && offer == question.selected();
        if let Some(command) = &step.command {
            let style = match command.risk {
                Risk::ReadOnly => theme.dim(),
                Risk::Change => theme.warning(),
                Risk::Destructive => theme.broken(),
            };
            lines.push(selectable(
                theme,
                is_selected,
                format!("$ {}", command.line),
            ));
            lines.push(marked(" ", style, command.label()));
        }
        items.push(Item { lines, is_selected });
    }
    items
}

fn edits(theme: &Theme, question: &Question, suggestion: &Suggestion) -> Vec<Item> {
    let mut items = Vec::new();
    for edit in &suggestion.edits {
        let offer = edit.proposal.as_ref().map(Offer::Edit);
        let is_selected = offer.is_some() && offer == question.selected();
        let (sign, style) = match &edit.status {
            EditStatus::Passed { not_run, .. } if not_run.is_empty() => ("●", theme.good()),
            EditStatus::Passed { .. } | EditStatus::NotChecked { .. } => ("?", theme.warning()),
            EditStatus::Rejected { .. } => ("✖", theme.broken()),
        };
        let change = format!("{}: {}", edit.object, edit.changes.join("; "));
        let lines = vec![
            selectable(theme, is_selected, change),
            marked(sign, style, edit.status.label()),
        ];
        items.push(Item { lines, is_selected });
    }
    items
}

/// Renders the state of the draft runbook, once there can be one.
fn draft(app: &App, question: &Question, room: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let lines = match &question.learning {
        Learning::NotStarted if !question.is_resolved => Vec::new(),
        Learning::NotStarted => {
            let key = app.keys.key(Act::Learn);
            let text = format!(
                "The incident has closed. If the model was right, {key} saves this as a draft runbook."
            );
            vec![marked("●", theme.good(), text)]
        }
        Learning::Testing => vec![marked("◌", theme.accent(), "testing the draft")],
        Learning::Failed(reason) => {
            vec![marked("✖", theme.broken(), format!("not saved: {reason}"))]
        }
        Learning::Saved(saved) => {
            let file = format!("saved as {}", saved.file.display());
            let test = match &saved.draft.outranked_by {
                None => marked(
                    "●",
                    theme.good(),
                    "tested: it is the first cause in that evidence",
                ),
                Some(other) => {
                    let text =
                        format!("tested: it matches that evidence, but ranks below: {other}");
                    marked("▲", theme.warning(), text)
                }
            };
            let lines = vec![marked("●", theme.good(), file), test];
            return [
                section(app, "Runbook", lines, room),
                verbatim(&saved.draft.text, theme.dim(), room),
                vec![rule(theme, "Suggestion", room)],
            ]
            .concat();
        }
    };
    section(app, "Runbook", lines, room)
}
