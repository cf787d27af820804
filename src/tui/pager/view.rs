//! Draws the pager. Logs are coloured by severity and YAML by key.

use std::ops::Range;

use ratatui::{
    Frame,
    layout::Rect,
    style::{Modifier, Style},
    text::{Line, Span},
    widgets::{Paragraph, Wrap},
};

use super::{
    journal::is_journal,
    state::{LogState, TextView},
};
use crate::{
    domain::ContainerState,
    insight::capacity::Level,
    text::{clean, cut, row},
    tui::{
        app::App,
        keymap::action::Act,
        table::filter::literal_marks,
        theme::Theme,
        widgets::{marked, match_style, on_border, panel},
    },
};

/// Draws a full-screen text view.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, view: &mut TextView) {
    let inner = panel(
        frame,
        area,
        &app.theme,
        &view.title,
        &state(app, view),
        true,
    );
    view.width = usize::from(inner.width);
    if view.lines.is_empty() {
        let text = match (&view.end, view.waiting) {
            (Some(reason), _) => format!("? {}", clean(reason)),
            (None, true) => "◌ Waiting.".into(),
            (None, false) => "Empty.".into(),
        };
        frame.render_widget(
            Paragraph::new(Line::styled(text, app.theme.dim())).wrap(Wrap { trim: true }),
            inner,
        );
        return;
    }
    let (y, drawn) = draw_lines(frame, inner, app, view);
    draw_remaining(frame, inner, app, view, view.lines.len() - drawn);
    if let Some(reason) = view.end.as_ref().filter(|_| y < inner.bottom()) {
        let text = format!("[{}]", clean(reason));
        frame.render_widget(
            Line::styled(text, app.theme.dim()),
            Rect {
                y,
                height: 1,
                ..inner
            },
        );
    }
}

/// Draws the lines from the scroll offset. Returns the row after the last one drawn, and the number
/// of text lines on or above the screen.
fn draw_lines(frame: &mut Frame<'_>, inner: Rect, app: &App, view: &TextView) -> (u16, usize) {
    let mut y = inner.y;
    for (at, line) in view.lines.iter().enumerate().skip(view.offset) {
        let hit = view.hit() == Some(at);
        for line in lines(&app.theme, view, line, usize::from(inner.width)) {
            if y >= inner.bottom() {
                return (y, at);
            }
            let row_area = Rect {
                y,
                height: 1,
                ..inner
            };
            frame.render_widget(line, row_area);
            if hit {
                frame.buffer_mut().set_style(row_area, app.theme.selected());
            }
            y += 1;
        }
    }
    (y, view.lines.len())
}

/// Shows on the bottom border how many lines follow, so that a user who scrolled up does not
/// mistake the screen for the end.
fn draw_remaining(
    frame: &mut Frame<'_>,
    inner: Rect,
    app: &App,
    view: &TextView,
    remaining: usize,
) {
    if remaining == 0 {
        return;
    }
    let word = match (remaining, &view.log) {
        (1, Some(_)) => "newer line",
        (_, Some(_)) => "newer lines",
        (1, None) => "line",
        (_, None) => "lines",
    };
    let key = app.keys.key(Act::Bottom);
    let hint = format!(" {remaining} {word} below · {key} to the end ");
    let style = match &view.log {
        Some(log) if log.follow => app.theme.warning(),
        _ => app.theme.dim(),
    };
    on_border(frame, inner, &hint, style);
}

/// Whether the log can still grow, which it cannot if its container is not running.
fn can_grow(app: &App, view: &TextView, log: &LogState) -> bool {
    let pod = match &*view.about.kind {
        "Pod" => app.inventory.pods.get(&view.about.key),
        _ => None,
    };
    let name = log.containers.get(log.container);
    let status = pod.and_then(|pod| {
        let mut all = pod.all_statuses();
        all.find(|status| name.is_some_and(|name| *status.name == **name))
    });
    status.is_none_or(|status| matches!(status.state, ContainerState::Running(_)))
}

/// Returns the status text to the right of the title.
fn state(app: &App, view: &TextView) -> String {
    let mut parts = Vec::new();
    parts.extend(view.hits());
    if view.dropped > 0 {
        parts.push(format!("{} lines dropped", view.dropped));
    }
    if let Some(log) = &view.log {
        let finished = log.ended && log.follow || !can_grow(app, view, log);
        parts.push(
            if finished || view.end.is_some() || !view.waiting && log.previous {
                "ended".into()
            } else if log.follow && !log.previous {
                "following".into()
            } else {
                "not following".into()
            },
        );
        if log.containers.len() > 1 {
            parts.push(format!(
                "container {} of {}",
                log.container + 1,
                log.containers.len()
            ));
        }
    }
    if view.wrap {
        parts.push("wrapped".into());
    }
    let total = view.lines.len();
    parts.push(format!("{}/{total}", (view.offset + 1).min(total)));
    parts.join(" · ")
}

/// Renders one line of the text, as several rows if it is wrapped.
fn lines(theme: &Theme, view: &TextView, line: &str, width: usize) -> Vec<Line<'static>> {
    let text = clean(line);
    let parts = match &view.log {
        Some(_) => log_parts(theme, &text),
        None if is_journal(&view.about) => vec![(0..text.len(), theme.text())],
        None => yaml_parts(theme, &text),
    };
    let marks = literal_marks(&text, view.search_term());
    let mut drawn = Vec::new();
    let mut from = text
        .char_indices()
        .nth(view.sideways)
        .map_or(text.len(), |(at, _)| at);
    loop {
        let shown = if view.wrap { row } else { cut };
        let to = from + shown(&text[from..], width).len();
        drawn.push(Line::from(piece(theme, &text, from..to, &parts, &marks)));
        from = to;
        if !view.wrap || from >= text.len() {
            return drawn;
        }
    }
}

/// Styles one range of a text according to its parts and search marks.
fn piece(
    theme: &Theme,
    text: &str,
    piece: Range<usize>,
    parts: &[(Range<usize>, Style)],
    marks: &[Range<usize>],
) -> Vec<Span<'static>> {
    let mut spans = Vec::new();
    for (part, style) in parts {
        let (start, end) = (part.start.max(piece.start), part.end.min(piece.end));
        let Some(inside) = text.get(start..end).filter(|inside| !inside.is_empty()) else {
            continue;
        };
        let marks: Vec<Range<usize>> = marks
            .iter()
            .map(|mark| mark.start.max(start)..mark.end.min(end))
            .filter(|mark| mark.start < mark.end)
            .map(|mark| mark.start - start..mark.end - start)
            .collect();
        spans.extend(marked(inside, &marks, *style, match_style(theme)));
    }
    spans
}

/// Styles a log line: the timestamp dim, and the rest by its severity.
fn log_parts(theme: &Theme, text: &str) -> Vec<(Range<usize>, Style)> {
    let time = text.find(' ').filter(|end| is_time(&text[..*end]));
    let time = time.unwrap_or(0);
    let style = match severity(&text[time..]) {
        Some(Level::Critical) => theme.broken().remove_modifier(Modifier::BOLD),
        Some(Level::Warning) => theme.warning(),
        _ => theme.text(),
    };
    vec![(0..time, theme.dim()), (time..text.len(), style)]
}

/// Whether a word looks like `2025-11-25T14:00:42.123Z`, the timestamp that the API server prefixes
/// to lines.
fn is_time(word: &str) -> bool {
    let bytes = word.as_bytes();
    bytes.len() >= 20 && bytes[4] == b'-' && bytes[10] == b'T' && bytes[13] == b':'
}

/// Detects the severity of a log line from a level keyword or from klog's first letter.
fn severity(text: &str) -> Option<Level> {
    let words = text
        .split(|c: char| !c.is_ascii_alphanumeric())
        .filter(|word| !word.is_empty());
    // the level, if any, is near the start of the line
    for word in words.take(12) {
        let klog = word.len() == 5 && word.bytes().skip(1).all(|byte| byte.is_ascii_digit());
        match (word.bytes().next(), klog) {
            (Some(b'E' | b'F'), true) => return Some(Level::Critical),
            (Some(b'W'), true) => return Some(Level::Warning),
            (Some(b'I'), true) => return None,
            _ => {}
        }
        match word.to_ascii_lowercase().as_str() {
            "error" | "err" | "fatal" | "panic" | "critical" => return Some(Level::Critical),
            "warn" | "warning" => return Some(Level::Warning),
            "info" | "debug" | "trace" | "notice" => return None,
            _ => {}
        }
    }
    None
}

/// Styles a YAML line: keys in the accent colour, comments and punctuation dim.
fn yaml_parts(theme: &Theme, text: &str) -> Vec<(Range<usize>, Style)> {
    let mut at = text.len() - text.trim_start_matches(' ').len();
    if text[at..].starts_with('#') {
        return vec![(0..text.len(), theme.dim())];
    }
    while text[at..].starts_with("- ") {
        at += 2;
    }
    let mut parts = vec![(0..at, theme.dim())];
    if let Some(key) = key_of(&text[at..]) {
        let accent = theme.accent().remove_modifier(Modifier::BOLD);
        parts.push((at..at + key, accent));
        parts.push((at + key..at + key + 1, theme.dim()));
        at += key + 1;
    }
    parts.push((at..text.len(), theme.text()));
    parts
}

/// Returns the length of the key that a YAML line starts with.
fn key_of(text: &str) -> Option<usize> {
    let end = match text.find(": ") {
        Some(end) => end,
        None => text.len().checked_sub(1).filter(|_| text.ends_with(':'))?,
    };
    let quoted = text.starts_with(['"', '\'']);
    (quoted || !text[..end].contains(' ')).then_some(end)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn severity_is_detected_from_a_log_line() {
        assert_eq!(
            severity("E1125 14:00:01 driver.go:12] refused"),
            Some(Level::Critical)
        );
        assert_eq!(severity("I1125 14:00:01 retry after error"), None);
        assert_eq!(severity("level=warn msg=\"slow\""), Some(Level::Warning));
        assert_eq!(severity("{\"level\":\"error\"}"), Some(Level::Critical));
        assert_eq!(severity("GET /errors 200"), None);
    }

    #[test]
    fn keys_of_yaml_are_found() {
        assert_eq!(key_of("name: plex"), Some(4));
        assert_eq!(key_of("spec:"), Some(4));
        assert_eq!(key_of("just some text: here"), None);
        assert_eq!(key_of("\"a b\": 1"), Some(5));
        assert_eq!(key_of("plain"), None);
        assert_eq!(key_of(""), None);
    }

    #[test]
    fn yaml_parts_cover_the_whole_line() {
        let theme = Theme::named(
            "dark",
            std::path::Path::new("none"),
            crate::tui::Background::Dark,
        )
        .unwrap();
        for line in ["  - name: x", "# note", "", "a: b: c", "- - :", "ключ: ö"] {
            let parts = yaml_parts(&theme, line);
            let whole: String = parts.iter().map(|(part, _)| &line[part.clone()]).collect();
            assert_eq!(whole, line);
        }
    }
}
