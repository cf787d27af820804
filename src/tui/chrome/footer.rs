//! The footer: notices and key hints.

use ratatui::{
    Frame,
    layout::Rect,
    text::Line,
    widgets::{Clear, Paragraph},
};

use super::hints::{hints, key_label};
use crate::{
    text::{clean, wrap_within},
    tui::{
        app::App,
        keymap::habits::key_here,
        modal::key_hints,
        user_commands,
        widgets::key_hint::{Key, hint_line},
    },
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
        None => screen_keys(app),
    };
    frame.render_widget(hint_line(&app.theme, &next, usize::from(area.width)), area);
}

/// Returns the key hints of the screen, with the user's own commands near the front.
fn screen_keys(app: &App) -> Vec<Key<'_>> {
    let hints = hints(app).into_iter();
    // an action has no key if the user has given it to something else
    let keys =
        hints.filter_map(|(act, word)| Some((key_label(key_here(app, act)?), word.to_owned())));
    let mut keys: Vec<Key<'_>> = keys.collect();
    let rest = keys.split_off(keys.len().saturating_sub(1).min(2));
    keys.extend(user_commands::hints(app).into_iter().chain(rest));
    keys
}

/// Returns the number of lines above the key hints that a modal must leave free for the notice.
pub(crate) fn notice_height(app: &App, width: u16) -> u16 {
    u16::try_from(notice_lines(app, width).len()).unwrap_or_default()
}

/// Returns the notice, unless it has expired.
fn notice(app: &App) -> Option<String> {
    if let Some(waiting) = app.type_ahead.notice() {
        return Some(waiting);
    }
    let (text, at) = app.notice.as_ref()?;
    (app.now.duration_since(*at).as_secs() < NOTICE_SECONDS).then(|| text.clone())
}

/// Returns the notice wrapped to `width`.
fn notice_lines(app: &App, width: u16) -> Vec<Line<'static>> {
    let width = usize::from(width).saturating_sub(2);
    let lines = notice(app).map(|text| wrap_within(&app.localize(&clean(&text)), width, MAX_LINES));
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
