//! Draws the pager. Logs are coloured by severity and YAML by key.

use std::ops::Range;

use ratatui::{
    Frame,
    layout::{Constraint, Layout, Rect},
    style::{Modifier, Style},
    text::{Line, Span},
    widgets::{Paragraph, Wrap},
};

use super::{
    entry::{Entry, Tone},
    input,
    journal::is_journal,
    json::Styled,
    state::TextView,
};
use crate::{
    domain::Kind,
    text::{clean, cut, fit, row},
    tui::{
        app::App,
        keymap::action::Act,
        resources::namespace,
        theme::Theme,
        widgets::{fresh_message, marked, match_style, on_border, panel},
    },
};

/// Maximum number of rows below a log that say what is missing from it.
const MAX_NOTES: usize = 4;

/// Draws a full-screen text view.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, view: &mut TextView) {
    let mut notes = view.pods().map(|pods| pods.notes()).unwrap_or_default();
    let max_notes = MAX_NOTES.min(app.page / 3).max(2);
    if !view.lines.is_empty() && notes.len() > max_notes {
        let more = notes.split_off(max_notes - 1).len();
        notes.push(format!("? and {more} more problems"));
    }
    let has_problems = !notes.is_empty();
    notes.extend(input::note(app, view));
    view.width = usize::from(area.width.saturating_sub(2));
    // a page leaves the last row free
    view.reserved_rows = notes.len().saturating_sub(1);
    view.settle(app.page);
    let inner = panel(frame, area, &app.theme, &view.title, &state(view), true);
    draw_limits(frame, inner, app, view);
    if view.lines.is_empty() {
        if !has_problems || !view.hidden.is_empty() {
            notes.insert(0, empty_text(app, view));
        }
        let line = |note: &String| Line::styled(clean(note).into_owned(), app.theme.dim());
        let lines: Vec<Line<'_>> = notes.iter().map(line).collect();
        return frame.render_widget(Paragraph::new(lines).wrap(Wrap { trim: true }), inner);
    }
    let note_rows = u16::try_from(notes.len()).unwrap_or_default();
    let [body, below] =
        Layout::vertical([Constraint::Fill(1), Constraint::Length(note_rows)]).areas(inner);
    for (note, row) in notes.iter().zip(below.rows()) {
        frame.render_widget(
            Line::styled(fit(note, view.width), app.theme.warning()),
            row,
        );
    }
    if let Some(list) = &mut view.templates {
        return list.draw(frame, body, app, view.sideways);
    }
    let (y, drawn) = draw_lines(frame, body, app, view);
    draw_remaining(frame, inner, app, view, view.lines.len() - drawn);
    if y < body.bottom()
        && let Some(reason) = view.end.as_ref()
    {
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

/// Shows on the bottom border what the log is limited to.
fn draw_limits(frame: &mut Frame<'_>, inner: Rect, app: &App, view: &TextView) {
    let filter = &view.filter;
    let range = view.log.as_ref().and_then(|log| log.range);
    let terms = Some(&filter.terms.text).filter(|text| !text.is_empty());
    let limits = [
        range.map(|range| range.label(&app.local(app.log_time()))),
        terms.map(|text| format!("filter {text}")),
        filter
            .template
            .as_ref()
            .map(|template| format!("pattern {}", template.pattern)),
    ];
    let limits: Vec<String> = limits.into_iter().flatten().collect();
    if !limits.is_empty() {
        let label = fit(&limits.join(" · "), view.width.saturating_sub(3));
        let border = Rect {
            y: inner.bottom(),
            height: 1,
            ..inner
        };
        let label = Span::styled(format!(" {label} "), app.theme.accent());
        frame.render_widget(label, border);
    }
}

/// Returns the text of a view without lines.
fn empty_text(app: &App, view: &TextView) -> String {
    if !view.hidden.is_empty() {
        return "No line matches the filter.".into();
    }
    let has_range = view.log.as_ref().is_some_and(|log| log.range.is_some());
    if view.pods().is_some_and(|pods| pods.has_no_pods()) {
        return fresh_message(&namespace::freshness(app, Kind::Pod), "pods", app.now);
    }
    match (&view.end, view.waiting) {
        (Some(reason), _) => format!("? {reason}"),
        (None, true) => "◌ Waiting.".into(),
        (None, false) if has_range => "No lines in this time range.".into(),
        (None, false) => "Empty.".into(),
    }
}

/// Draws the lines from the scroll offset. Returns the row after the last one drawn, and the number
/// of text lines on or above the screen.
fn draw_lines(frame: &mut Frame<'_>, inner: Rect, app: &App, view: &TextView) -> (u16, usize) {
    let mut y = inner.y;
    let mut hidden = view.hidden_rows;
    for (at, line) in view.lines.iter().enumerate().skip(view.offset) {
        let texts = view.styled(line);
        let marks: Vec<_> = texts.iter().map(|text| marks(view, &text.text)).collect();
        let rows = texts.iter().zip(&marks).flat_map(|(text, marks)| {
            row_ranges(view, &text.text).map(move |range| (text, marks, range))
        });
        for (nth, (text, marks, range)) in rows.enumerate().skip(std::mem::take(&mut hidden)) {
            if y >= inner.bottom() {
                return (y, at);
            }
            let row_area = Rect {
                y,
                height: 1,
                ..inner
            };
            let mut spans = margin(app, view, line, nth == 0);
            spans.extend(row_spans(&app.theme, view, text, range, marks));
            frame.render_widget(Line::from(spans), row_area);
            if view.current == Some(at) {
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
    let hint = format!(" {remaining} {word} below: press {key} for the last ");
    let style = match &view.log {
        Some(log) if log.follow => app.theme.warning(),
        _ => app.theme.dim(),
    };
    on_border(frame, inner, &hint, style);
}

/// Returns the status text to the right of the title.
fn state(view: &TextView) -> String {
    let mut parts = Vec::new();
    parts.extend(view.hidden_label());
    if let Some(list) = &view.templates {
        parts.insert(0, list.label());
        return parts.join(" · ");
    }
    parts.extend(view.match_label());
    if let Some(log) = &view.log {
        parts.extend(view.pods().and_then(|pods| pods.count_label()));
        parts.extend(view.error_label());
        if view.dropped > 0 {
            parts.push(format!("{} lines dropped", view.dropped));
        }
        let is_following = view.pods().map_or(!log.ended, |pods| pods.is_following());
        parts.push(match (is_following, log.follow || log.previous) {
            (true, _) => "following".into(),
            (false, true) => "ended".into(),
            (false, false) => "not following".into(),
        });
        let mut names = log.containers.iter();
        let shown = names.position(|name| Some(name) == log.container.as_ref());
        if log.containers.len() > 1
            && let Some(at) = shown
        {
            parts.push(format!("container {} of {}", at + 1, log.containers.len()));
        }
        parts.extend(log.raw.then(|| "raw".into()));
    }
    if view.wrap {
        parts.push("wrapped".into());
    }
    let total = view.lines.len();
    parts.push(format!("{}/{total}", (view.offset + 1).min(total)));
    parts.join(" · ")
}

/// Returns the part of a text that each of its rows shows: several if it is wrapped.
fn row_ranges<'a>(view: &'a TextView, text: &'a str) -> impl Iterator<Item = Range<usize>> + 'a {
    let shown: fn(&str, usize) -> &str = if view.wrap { row } else { cut };
    let width = view.text_width();
    let range_at = move |from: usize| from..from + shown(&text[from..], width).len();
    let first = text.char_indices().nth(view.sideways);
    let first = range_at(first.map_or(text.len(), |(at, _)| at));
    std::iter::successors(Some(first), move |last| {
        (view.wrap && last.end < text.len()).then(|| range_at(last.end))
    })
}

fn margin(app: &App, view: &TextView, line: &Entry, is_first_row: bool) -> Vec<Span<'static>> {
    let theme = &app.theme;
    let parts = view.margin(line, is_first_row, &app.zone).into_iter();
    let span = |(text, tone): (String, Tone)| match text.trim() {
        mark if !mark.is_empty() && mark == view.search_term() && tone == Tone::Marker => {
            Span::styled(text, match_style(theme))
        }
        _ => Span::styled(text, style_of(theme, tone)),
    };
    parts.map(span).collect()
}

/// Returns the parts of a text that match the search or, without one, the filter.
fn marks(view: &TextView, text: &str) -> Vec<Range<usize>> {
    match &view.search.pattern {
        Some(pattern) => pattern.marks(text).collect(),
        None => view
            .filter
            .terms
            .required()
            .flat_map(|pattern| pattern.marks(text))
            .collect(),
    }
}

fn row_spans(
    theme: &Theme,
    view: &TextView,
    styled: &Styled,
    range: Range<usize>,
    marks: &[Range<usize>],
) -> Vec<Span<'static>> {
    let text = &styled.text;
    let parts = if view.log.is_none() && !is_journal(&view.about) {
        yaml_parts(theme, text)
    } else {
        let parts = styled.parts.iter();
        parts
            .map(|(part, tone)| (part.clone(), style_of(theme, *tone)))
            .collect()
    };
    piece(theme, text, range, &parts, marks)
}

pub(super) fn style_of(theme: &Theme, tone: Tone) -> Style {
    match tone {
        Tone::Text => theme.text(),
        Tone::Dim => theme.dim(),
        Tone::Warning => theme.warning(),
        Tone::Error => theme.broken().remove_modifier(Modifier::BOLD),
        Tone::Marker => theme.accent().remove_modifier(Modifier::BOLD),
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
        let start = part.start.max(piece.start);
        let end = part.end.min(piece.end);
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
        None => text.strip_suffix(':')?.len(),
    };
    let quoted = text.starts_with(['"', '\'']);
    (quoted || !text[..end].contains(' ')).then_some(end)
}

#[cfg(test)]
mod tests {
    use super::*;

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
