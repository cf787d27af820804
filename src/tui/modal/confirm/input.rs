//! The answer in a confirmation dialog. It accepts only deliberate key presses, and dangerous changes
//! also need a text typed in full.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use crate::tui::{
    modal::UNBOUND_KEY,
    widgets::{Caret, debounce::Debounce},
};

/// Maximum length of the typed text, in bytes.
const MAX_TYPED_BYTES: usize = 300;

/// The user's input in a confirmation dialog.
#[derive(Default)]
pub(super) struct ConfirmInput {
    /// The typed confirmation text.
    pub typed: String,
    pub caret: Caret,
    /// Whether Tab has ended the text, so that `y` confirms it as Enter does.
    pub is_ended: bool,
    /// Tracks whether key presses are accepted yet.
    pub debounce: Debounce,
    /// Why the last key did not do what the user may have expected.
    pub ignored: Option<&'static str>,
}

/// The result of a key press.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum KeyOutcome {
    Pending,
    /// A deliberate Enter, where there is no text for it to confirm.
    Enter,
    Confirm,
}

impl ConfirmInput {
    /// Whether Enter would follow a text directly.
    pub(super) const fn is_typing(&self) -> bool {
        self.debounce.accepts_keys() && !self.typed.is_empty() && !self.is_ended
    }

    /// Records that a safety check rejected the answer.
    pub(super) const fn refused(&mut self) {
        self.ignored = Some("not confirmed");
    }

    /// Records that the dialog itself used the last key.
    pub(super) const fn accepted(&mut self) {
        self.ignored = None;
    }

    /// Handles a key. Left and right move the cursor only while the text is not `is_complete`.
    pub(super) fn press(
        &mut self,
        key: KeyEvent,
        needs_text: bool,
        is_complete: bool,
    ) -> KeyOutcome {
        let is_deliberate = self.debounce.is_steady();
        self.debounce.pressed();
        if !self.debounce.accepts_keys() {
            self.ignored = Some("keys typed ahead were ignored");
            return KeyOutcome::Pending;
        }
        let is_plain = !key
            .modifiers
            .intersects(KeyModifiers::CONTROL | KeyModifiers::ALT);
        let is_answer = match key.code {
            KeyCode::Char('y') => is_plain && (self.is_ended || !needs_text),
            code => is_plain && code == KeyCode::Enter,
        };
        self.is_ended &= is_answer;
        self.ignored = None;
        match key.code {
            // a paste or a held key leaves no pause
            _ if is_answer && !is_deliberate => self.ignored = Some("ignored: pressed too fast"),
            KeyCode::Enter if is_answer && !needs_text => {
                self.ignored = Some("enter does not confirm");
                return KeyOutcome::Enter;
            }
            _ if is_answer => return KeyOutcome::Confirm,
            KeyCode::Tab | KeyCode::BackTab => self.is_ended = true,
            KeyCode::Right | KeyCode::Left if is_complete || !needs_text => self.is_ended = true,
            KeyCode::Char(_) if is_plain && self.typed.len() >= MAX_TYPED_BYTES => {
                self.ignored = Some("the text is too long")
            }
            _ if needs_text && self.caret.edit(&mut self.typed, key) => {}
            _ => self.ignored = Some(UNBOUND_KEY),
        }
        KeyOutcome::Pending
    }
}
