//! A multi-line text field that a key submits.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::text::{Line, Span};
use tui_textarea::{DataCursor, TextArea};

use super::{debounce::Debounce, entry};
use crate::tui::theme::Theme;

/// Maximum number of characters accepted from a paste.
const MAX_PASTE_CHARS: usize = 500;

/// The text, and the debounce state that distinguishes a deliberate Enter from one in a paste.
#[derive(Default)]
pub(crate) struct Draft {
    pub text: TextArea<'static>,
    pub debounce: Debounce,
}

/// What a key did to a [`Draft`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pressed {
    Submitted,
    /// The text or the cursor has changed.
    Edited,
    Ignored,
}

impl Draft {
    /// Handles a key. Ctrl-s and a deliberate Enter submit; an Enter within a paste is a new line.
    pub(crate) fn press(&mut self, key: KeyEvent) -> Pressed {
        let steady = self.debounce.is_steady();
        self.debounce.pressed();
        let is_control = key.modifiers.contains(KeyModifiers::CONTROL);
        match key.code {
            KeyCode::Char('s') if is_control => return Pressed::Submitted,
            KeyCode::Enter if key.modifiers.is_empty() && steady => return Pressed::Submitted,
            KeyCode::Char('u') if is_control => {
                self.text.delete_line_by_head();
            }
            // terminals send a line feed as ctrl-j
            KeyCode::Char('j') if key.modifiers == KeyModifiers::CONTROL => {
                self.text.insert_newline();
            }
            _ => {
                let cursor = self.text.cursor();
                if !self.text.input(key) && self.text.cursor() == cursor {
                    return Pressed::Ignored;
                }
            }
        }
        Pressed::Edited
    }

    /// Inserts pasted text. It never submits.
    pub(crate) fn paste(&mut self, text: &str) {
        self.debounce.pressed();
        let printable = text.chars().filter(|c| !c.is_control() || *c == '\n');
        let printable: String = printable.take(MAX_PASTE_CHARS).collect();
        self.text.insert_str(printable);
    }

    /// Renders the text and its cursor for `room` cells.
    pub(crate) fn lines(&self, theme: &Theme, room: usize) -> Vec<Line<'static>> {
        self.lines_after(theme, &Span::styled(" │ ", theme.text()), room)
    }

    /// Like [`Self::lines`], with a prompt before each line.
    pub(crate) fn lines_after(
        &self,
        theme: &Theme,
        prompt: &Span<'static>,
        room: usize,
    ) -> Vec<Line<'static>> {
        let DataCursor(row, column) = self.text.cursor();
        let style = theme.text();
        let lines = self.text.lines().iter().enumerate();
        let drawn = lines.flat_map(|(at, line)| {
            let typed = (line.as_str(), (at == row).then_some(column));
            entry(theme, prompt.clone(), typed, style, room)
        });
        drawn.collect()
    }

    /// Returns the whole text on one line.
    pub(crate) fn line(&self) -> String {
        self.text.lines().join(" ")
    }
}
