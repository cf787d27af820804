//! Input handling for the confirmation dialogs. They accept only deliberate key presses, and
//! dangerous changes also need a text typed in full.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::style::Style;

use crate::{
    redbutton::Shut,
    tui::{theme::Theme, widgets::debounce::Calm},
};

/// Maximum length of the typed text, in bytes.
const LONGEST: usize = 300;

/// The user's input in a confirmation dialog.
#[derive(Default)]
pub(crate) struct Answer {
    /// The typed confirmation text.
    pub typed: String,
    /// Whether Proceed has the focus instead of Cancel.
    pub proceed: bool,
    /// Tracks whether key presses are accepted yet.
    pub calm: Calm,
    /// Scroll offset, in lines.
    pub offset: usize,
    /// The last key, if it did not do what the user may have expected.
    vain: Option<Vain>,
}

/// A key that did not confirm the change.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Vain {
    Enter,
    /// `y`, while a safety check blocked the change.
    Yes,
}

/// The result of a key press.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Said {
    /// The dialog stays open.
    Nothing,
    Cancel,
    Confirm,
}

/// The input that a dialog requires.
#[derive(Clone, Copy)]
pub(crate) struct Asks {
    /// Whether a confirmation text must be typed.
    pub words: bool,
    /// Whether the change is harmless, so that `y` is enough.
    pub mild: bool,
}

impl Answer {
    /// Whether `y` would confirm now.
    pub(super) const fn is_ready(&self, mild: bool) -> bool {
        self.calm.is_steady() && (self.proceed || mild)
    }

    /// Records that a safety check rejected `y`.
    pub(super) fn refused(&mut self) {
        self.vain = Some(Vain::Yes);
    }

    /// Handles a key.
    pub(crate) fn press(&mut self, key: KeyEvent, asks: Asks) -> Said {
        if key.code == KeyCode::Esc {
            return Said::Cancel;
        }
        let ready = self.is_ready(asks.mild);
        let on_purpose = self.calm.is_steady();
        self.calm.pressed();
        if !self.calm.counts() {
            return Said::Nothing;
        }
        let held = KeyModifiers::CONTROL | KeyModifiers::ALT;
        let plain = !key.modifiers.intersects(held);
        self.vain = None;
        match key.code {
            KeyCode::Down => self.offset = self.offset.saturating_add(1),
            KeyCode::Up => self.offset = self.offset.saturating_sub(1),
            KeyCode::PageDown => self.offset = self.offset.saturating_add(5),
            KeyCode::PageUp => self.offset = self.offset.saturating_sub(5),
            KeyCode::End => self.offset = usize::MAX,
            KeyCode::Home => self.offset = 0,
            KeyCode::Tab | KeyCode::Right | KeyCode::Left | KeyCode::BackTab => {
                self.proceed = !self.proceed;
            }
            // Enter can only cancel, and not during a paste: the rest of the paste would reach the
            // screen behind as keys
            KeyCode::Enter if !self.proceed && !on_purpose => {}
            KeyCode::Enter if !self.proceed => return Said::Cancel,
            KeyCode::Enter => self.vain = Some(Vain::Enter),
            KeyCode::Backspace if !self.proceed => {
                self.typed.pop();
            }
            KeyCode::Char('u') if key.modifiers == KeyModifiers::CONTROL => self.typed.clear(),
            KeyCode::Char('y') if plain && ready => return Said::Confirm,
            KeyCode::Char(c)
                if plain && asks.words && !self.proceed && self.typed.len() < LONGEST =>
            {
                self.typed.push(c);
            }
            _ => {}
        }
        Said::Nothing
    }

    /// Returns the status line: what to do next, or why the change cannot proceed.
    pub(crate) fn state(&self, theme: &Theme, mild: bool, shut: Option<Shut>) -> (String, Style) {
        let (loud, next, quiet) = (theme.broken(), theme.warning(), theme.dim());
        let (words, style) = match shut {
            _ if !self.calm.counts() => ("wait a moment: keys typed ahead are ignored", quiet),
            _ if self.vain == Some(Vain::Enter) => ("Enter does not confirm: press y", loud),
            Some(why) if self.vain == Some(Vain::Yes) => return (why.to_string(), loud),
            Some(Shut::CoolDown(left)) => {
                return (format!("cooldown, {left} s: review the change"), next);
            }
            Some(Shut::DryRun(_)) => ("the server would reject this: esc goes back", loud),
            Some(why @ Shut::Glass) => return (why.to_string(), loud),
            Some(Shut::Typed(_)) if self.proceed => {
                ("type the text above first: tab goes back to it", next)
            }
            Some(Shut::Typed(_)) => ("type the text above, tab to Proceed, then y", quiet),
            None if self.is_ready(mild) => ("press y to confirm", next),
            None if self.proceed || mild => ("wait a moment, then y", quiet),
            None => ("tab to Proceed, then y", quiet),
        };
        (words.to_owned(), style)
    }
}
