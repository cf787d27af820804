//! A text input field.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::{
    text::{clean, row, width},
    tui::{masked_frame::as_typed, theme::Theme},
};
use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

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

/// The cursor in a line, as the number of characters after it. It starts at the end of any text.
#[derive(Clone, Copy, Default)]
pub(crate) struct Caret(usize);

impl Caret {
    /// Returns the number of characters before it.
    pub(crate) fn position(self, text: &str) -> usize {
        text.chars().count().saturating_sub(self.0)
    }

    pub(crate) fn split(self, text: &str) -> (&str, &str) {
        text.split_at(
            text.char_indices()
                .nth(self.position(text))
                .map_or(text.len(), |(at, _)| at),
        )
    }

    /// Applies a character or one of a shell's editing keys. Returns false for any other key.
    pub(crate) fn edit(&mut self, text: &mut String, key: KeyEvent) -> bool {
        use KeyCode::{Backspace, Char, Delete, End, Home, Left, Right};
        let (before, after) = self.split(text);
        let at = before.len();
        let end = text.len();
        let left = at - before.chars().next_back().map_or(0, char::len_utf8);
        let right = at + after.chars().next().map_or(0, char::len_utf8);
        let word = before.trim_end().trim_end_matches(|c| c != ' ').len();
        let word_end = end - after.trim_start().trim_start_matches(|c| c != ' ').len();
        let control = key.modifiers.contains(KeyModifiers::CONTROL);
        let alt = key.modifiers.contains(KeyModifiers::ALT);
        // What is deleted. An empty range only moves the cursor.
        let range = match (key.code, control, alt) {
            (Char(letter), false, false) => {
                text.insert(at, letter);
                return true;
            }
            (Left, true, _) | (Left | Char('b'), _, true) => word..word,
            (Right, true, _) | (Right | Char('f'), _, true) => word_end..word_end,
            (Left, ..) | (Char('b'), true, _) => left..left,
            (Right, ..) | (Char('f'), true, _) => right..right,
            (Home, ..) | (Char('a'), true, _) => 0..0,
            (End, ..) | (Char('e'), true, _) => end..end,
            (Backspace, _, true) | (Char('w'), true, _) => word..at,
            (Backspace, ..) | (Char('h'), true, _) => left..at,
            (Delete, ..) | (Char('d'), true, _) => at..right,
            (Char('d'), _, true) => at..word_end,
            (Char('u'), true, _) => 0..at,
            (Char('k'), true, _) => at..end,
            _ => return false,
        };
        self.0 = text[range.end..].chars().count();
        text.drain(range);
        true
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
    fn a_line_is_edited_as_in_a_shell() {
        // A capital letter stands for that letter with ctrl.
        for (keys, expected) in [
            ("medaBi", "media"),
            ("äöAxEy", "xäöy"),
            ("get pods Wx", "get x"),
            ("abcBBK", "a"),
            ("abcBUD", ""),
            ("AHBFa", "a"),
        ] {
            let mut text = String::new();
            let mut caret = Caret::default();
            for key in keys.chars() {
                let modifiers = if key.is_ascii_uppercase() {
                    KeyModifiers::CONTROL
                } else {
                    KeyModifiers::NONE
                };
                assert!(caret.edit(
                    &mut text,
                    KeyEvent::new(KeyCode::Char(key.to_ascii_lowercase()), modifiers)
                ));
            }
            assert_eq!(text, expected);
        }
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
