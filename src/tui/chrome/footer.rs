//! The footer: notices and key hints.

use ratatui::{
    Frame,
    layout::Rect,
    text::{Line, Span},
    widgets::{Clear, Paragraph},
};

use super::hints::hints;
use crate::tui::{
    app::App,
    modal::key_hints,
    text::{clean, width, wrap_within},
    theme::Theme,
};

/// Maximum number of lines for a notice.
const MAX_LINES: usize = 6;
/// Seconds that a notice stays visible.
const NOTICE_SECONDS: i64 = 8;

/// Draws the key hints, or a notice in their place. An overlay keeps its key hints, and the notice
/// is drawn above them.
pub(crate) fn footer(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let lines = notice_lines(app, area.width);
    let overlay_keys = key_hints::dialog_hints(app);
    if !lines.is_empty() {
        let above = u16::from(overlay_keys.is_some());
        let last = Rect {
            y: area.y.saturating_sub(above),
            ..area
        };
        draw_upwards(frame, last, app, lines);
    }
    let next = match overlay_keys {
        Some(keys) => keys,
        None if notice(app).is_some() => return,
        None => hints(app)
            .into_iter()
            .map(|(act, word)| (app.keys.key(act), word.to_owned()))
            .collect(),
    };
    frame.render_widget(keys(&app.theme, &next, usize::from(area.width)), area);
}

/// Returns the number of lines above the key hints that a modal must leave free for the notice.
pub(crate) fn notice_height(app: &App, width: u16) -> u16 {
    u16::try_from(notice_lines(app, width).len()).unwrap_or_default()
}

/// Returns the notice, unless it has expired.
fn notice(app: &App) -> Option<&str> {
    let (text, at) = app.notice.as_ref()?;
    (app.now.duration_since(*at).as_secs() < NOTICE_SECONDS).then_some(text)
}

/// Returns the notice wrapped to `width`.
fn notice_lines(app: &App, width: u16) -> Vec<Line<'static>> {
    let width = usize::from(width).saturating_sub(2);
    let lines = notice(app).map(|text| wrap_within(&clean(text), width, MAX_LINES));
    let lines = lines.into_iter().flatten();
    lines
        .map(|line| Line::styled(format!(" {line}"), app.theme.warning()))
        .collect()
}

/// Draws lines so that the last one is on the row `last`. Returns the area that they cover.
pub(super) fn draw_upwards(
    frame: &mut Frame<'_>,
    last: Rect,
    app: &App,
    mut lines: Vec<Line<'static>>,
) -> Rect {
    let height = u16::try_from(lines.len())
        .unwrap_or(u16::MAX)
        .min(last.y + 1);
    let area = Rect {
        y: last.y + 1 - height,
        height,
        ..last
    };
    lines.drain(..lines.len() - usize::from(height));
    frame.render_widget(Clear, area);
    frame.render_widget(Paragraph::new(lines).style(app.theme.text()), area);
    area
}

/// A key and its description.
pub(crate) type Key<'a> = (&'a str, String);

/// Renders as many key hints as fit. The last one, which exits or opens the help, is always shown.
fn keys(theme: &Theme, hints: &[Key<'_>], room: usize) -> Line<'static> {
    let Some((last, others)) = hints.split_last() else {
        return Line::default();
    };
    // in `1-6 zoom` the label continues the key, so there is no gap
    let gap = |word: &str| if word.starts_with('-') { "" } else { " " };
    let cells = |(key, word): &Key<'_>| width(key) + gap(word).len() + width(word);
    let mut left = room.saturating_sub(1 + cells(last));
    let fitting = others.iter().take_while(|hint| {
        let rest = left.checked_sub(cells(hint) + 3);
        left = rest.unwrap_or_default();
        rest.is_some()
    });
    let mut spans = vec![Span::raw(" ")];
    for (key, word) in fitting.chain([last]) {
        spans.push(Span::styled((*key).to_owned(), theme.accent()));
        spans.push(Span::styled(format!("{}{word}   ", gap(word)), theme.dim()));
    }
    Line::from(spans)
}
