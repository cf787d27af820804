//! Draws the keys of a Secret, or the value of one.

use std::ops::Range;

use ratatui::text::{Line, Span};
use secrecy::ExposeSecret;

use super::state::{RevealDialog, ShownValue, Stage};
use crate::{
    domain::counted,
    text::{clean, cut, fit, pad, wrap},
    tui::{app::App, masked_frame::as_typed},
};

/// Returns the key hints.
pub(crate) fn hints(dialog: &RevealDialog) -> &'static [(&'static str, &'static str)] {
    match dialog.stage {
        Stage::Choosing if dialog.key().is_some() => &[
            ("r", "reveal"),
            ("c", "copy"),
            ("↑↓", "choose"),
            ("esc", "close"),
        ],
        Stage::Showing(_) => &[("c", "copy"), ("↑↓", "scroll"), ("esc", "hide")],
        Stage::Listing | Stage::Reading(_) => &[("esc", "cancel")],
        Stage::Choosing | Stage::Failed(_) => &[("esc", "close")],
    }
}

/// Returns the title and the lines of the dialog. Only the layout of a value is modified.
pub(crate) fn lines(
    app: &App,
    dialog: &mut RevealDialog,
    room: usize,
    height: usize,
) -> (String, Vec<Line<'static>>) {
    let key = dialog.key().unwrap_or_default().to_owned();
    let paragraph = |text: &str| -> Vec<Line<'static>> {
        let rows = wrap(&clean(text), room.saturating_sub(2)).into_iter();
        rows.map(|row| Line::styled(format!(" {row}"), app.theme.text()))
            .collect()
    };
    let visible = height.saturating_sub(2).max(1);
    let lines = match &mut dialog.stage {
        Stage::Listing => paragraph("◌ reading its keys"),
        Stage::Reading(_) => paragraph(&format!("◌ reading {key}")),
        Stage::Failed(reason) => paragraph(&format!("Nothing was revealed: {reason}")),
        Stage::Showing(shown) => value_lines(app, &key, shown, room, visible),
        Stage::Choosing if key.is_empty() => paragraph("This Secret has no keys."),
        Stage::Choosing => key_lines(app, dialog, room, visible),
    };
    (dialog.object.short(), lines)
}

fn key_lines(app: &App, dialog: &RevealDialog, room: usize, visible: usize) -> Vec<Line<'static>> {
    let offset = (dialog.cursor + 1).saturating_sub(visible);
    let names = dialog.names().iter().enumerate().skip(offset).take(visible);
    let lines = names.map(|(at, name)| {
        let (mark, style) = if at == dialog.cursor {
            ('▶', app.theme.selected())
        } else {
            (' ', app.theme.text())
        };
        Line::styled(pad(&format!(" {mark} {name}"), room, false), style)
    });
    let keys = counted(dialog.names().len(), "key");
    let note = match app
        .glass
        .reason_for(&app.inventory.identity.context, app.now)
    {
        "" => format!(" {keys}. Reading one needs the glass and is recorded in the journal."),
        reason => format!(" {keys}. Reason for the journal (ctrl-r changes it): {reason}"),
    };
    let note = Line::styled(fit(&note, room), app.theme.dim());
    lines.chain([Line::default(), note]).collect()
}

fn value_lines(
    app: &App,
    key: &str,
    shown: &mut ShownValue,
    room: usize,
    visible: usize,
) -> Vec<Line<'static>> {
    let text = shown.value.text().expose_secret();
    let width = room.saturating_sub(2).max(1);
    if shown.width != width {
        (shown.rows, shown.width) = (rows(text, width), width);
    }
    let total = shown.rows.len();
    shown.offset = shown.offset.min(total.saturating_sub(visible));
    let end = total.min(shown.offset + visible);
    let mut facts = vec![key.to_owned(), counted(shown.value.bytes, "byte")];
    facts.extend(
        shown
            .value
            .is_base64
            .then(|| "not text, shown as base64".into()),
    );
    facts.extend(
        text.ends_with('\n')
            .then(|| "ends with a line break".into()),
    );
    facts.extend(text.ends_with(' ').then(|| "ends with a space".into()));
    facts.extend((total > visible).then(|| format!("rows {}-{end} of {total}", shown.offset + 1)));
    let heading = format!(" {}", facts.join(" · "));
    let mut lines = vec![
        Line::styled(fit(&heading, room), app.theme.dim()),
        Line::default(),
    ];
    lines.extend(shown.rows[shown.offset..end].iter().map(|row| {
        let row = format!(" {}", with_symbols(&text[row.clone()]));
        Line::from(Span::styled(row, as_typed(app.theme.text())))
    }));
    lines
}

/// Replaces tabs and carriage returns, which would look like spaces, with their symbols.
fn with_symbols(text: &str) -> String {
    text.replace('\t', "␉").replace('\r', "␍")
}

/// Splits a text into rows at its line breaks and at the width, keeping every space.
fn rows(text: &str, width: usize) -> Vec<Range<usize>> {
    // each byte keeps its place, and a symbol takes one cell
    let text = text.replace(['\t', '\r'], " ");
    let mut rows = Vec::new();
    let mut from = 0;
    for line in text.split_terminator('\n') {
        let end = from + line.len();
        loop {
            let to = from + cut(&text[from..end], width).len();
            rows.push(from..to);
            from = to;
            if to == end {
                break;
            }
        }
        from += 1;
    }
    rows
}
