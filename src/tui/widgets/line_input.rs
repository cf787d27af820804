//! A text input field.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::{
    text::{clean, row, width},
    tui::{masked_frame::as_typed, theme::Theme},
};

/// Renders a prompt and its input, wrapped to `cells` cells so that all of the input is visible.
/// `cursor` is the index of the character after the cursor; an index past the last character means
/// the end.
pub(in crate::tui) fn entry(
    theme: &Theme,
    head: Span<'static>,
    (text, cursor): (&str, Option<usize>),
    style: Style,
    cells: usize,
) -> Vec<Line<'static>> {
    let text = clean(text);
    let byte_offset = |nth: usize| text.char_indices().nth(nth).map(|(at, _)| at);
    let cursor = cursor.map(|nth| byte_offset(nth).unwrap_or(text.len()));
    let indent = " ".repeat(width(&head.content));
    let room = cells.saturating_sub(indent.len() + 1).max(1);
    let plain = |from: usize, to: usize| Span::styled(text[from..to].to_owned(), as_typed(style));
    let mut head = Some(head);
    let mut lines = Vec::new();
    let mut from = 0;
    loop {
        let to = from + row(&text[from..], room).len();
        let is_last = to == text.len();
        let mut spans = vec![head.take().unwrap_or_else(|| Span::raw(indent.clone()))];
        match cursor.filter(|at| (from..to).contains(at) || is_last && *at == to) {
            Some(at) => {
                let mark = Span::styled("▏", theme.accent());
                spans.extend([plain(from, at), mark, plain(at, to)]);
            }
            None => spans.push(plain(from, to)),
        }
        lines.push(Line::from(spans));
        if is_last {
            return lines;
        }
        from = to;
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    fn rows(text: &str, cursor: Option<usize>) -> Vec<String> {
        let theme =
            Theme::named("dark", Path::new("/nowhere"), crate::tui::Background::Dark).unwrap();
        let head = Span::raw(" :");
        let lines = entry(&theme, head, (text, cursor), Style::default(), 13);
        lines.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn long_input_is_fully_visible_with_its_cursor() {
        assert_eq!(rows("", Some(0)), [" :▏"]);
        let typed = "oc patch deploy/sonarr";
        let seen = rows(typed, Some(usize::MAX));
        assert!(seen.iter().all(|row| width(row) <= 13), "{seen:?}");
        let whole: String = seen.iter().map(|row| &row[2..]).collect();
        assert_eq!(whole, format!("{typed}▏"));
        assert_eq!(rows("abc", Some(1)), [" :a▏bc"]);
        assert_eq!(rows("abc", None), [" :abc"]);
    }
}
