//! Input handling for the confirmation dialog. It accepts only deliberate key presses, and
//! dangerous changes also need a text typed in full.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::style::Style;

use super::dialog::Scroll;
use crate::{
    domain::counted,
    redbutton::GateError,
    tui::{modal::UNBOUND_KEY, theme::Theme, widgets::debounce::Debounce},
};

/// Maximum length of the typed text, in bytes.
const MAX_TYPED_BYTES: usize = 300;

/// The user's input in a confirmation dialog.
#[derive(Default)]
pub(crate) struct ConfirmInput {
    /// The typed confirmation text.
    pub typed: String,
    /// Whether Proceed has the focus instead of Cancel.
    pub proceed: bool,
    /// Tracks whether key presses are accepted yet.
    pub debounce: Debounce,
    pub scroll: Scroll,
    /// The last key, if it did not do what the user may have expected.
    ignored_key: Option<IgnoredKey>,
}

/// A key that did not confirm the change.
#[derive(Clone, Copy, PartialEq, Eq)]
enum IgnoredKey {
    Enter,
    /// `y`, while a safety check blocked the change.
    Yes,
    /// A key from before the dialog accepted any.
    TypedAhead,
    /// `y` or Enter without a pause before it, as in a paste.
    TooFast,
    /// `y`, before the impact and the command have been on screen.
    Unread,
    /// Text, while Proceed has the focus.
    OnProceed,
    Unbound,
}

impl IgnoredKey {
    /// The reason that is shown before the next step, unless it replaces the whole status line.
    const fn reason(self) -> Option<&'static str> {
        match self {
            Self::Enter | Self::Yes => None,
            Self::TypedAhead => Some("keys typed ahead were ignored"),
            Self::TooFast => Some("ignored: pressed too fast"),
            Self::Unread => Some("not confirmed"),
            Self::OnProceed => Some("ignored: Proceed has the focus"),
            Self::Unbound => Some(UNBOUND_KEY),
        }
    }
}

/// The result of a key press.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum KeyOutcome {
    /// The dialog stays open.
    Pending,
    Cancel,
    Confirm,
}

impl ConfirmInput {
    /// Whether `y` would confirm now.
    const fn is_ready(&self, needs_text: bool) -> bool {
        self.debounce.is_steady() && (self.proceed || !needs_text)
    }

    /// Records that a safety check rejected `y`.
    pub(in crate::tui::modal) fn refused(&mut self) {
        self.ignored_key = Some(IgnoredKey::Yes);
    }

    /// Records that the dialog itself used the last key.
    pub(super) fn accepted(&mut self) {
        self.ignored_key = None;
    }

    /// Handles a key.
    pub(crate) fn press(&mut self, key: KeyEvent, needs_text: bool) -> KeyOutcome {
        if key.code == KeyCode::Esc {
            return KeyOutcome::Cancel;
        }
        let ready = self.is_ready(needs_text);
        let deliberate = self.debounce.is_steady();
        self.debounce.pressed();
        if !self.debounce.accepts_keys() {
            self.ignored_key = Some(IgnoredKey::TypedAhead);
            return KeyOutcome::Pending;
        }
        let chord_modifiers = KeyModifiers::CONTROL | KeyModifiers::ALT;
        let plain = !key.modifiers.intersects(chord_modifiers);
        self.ignored_key = None;
        match key.code {
            KeyCode::Down => self.scroll.by(1),
            KeyCode::Up => self.scroll.by(-1),
            KeyCode::PageDown => self.scroll.by(self.scroll.page()),
            KeyCode::PageUp => self.scroll.by(-self.scroll.page()),
            KeyCode::End => self.scroll.by(isize::MAX),
            KeyCode::Home => self.scroll.by(isize::MIN),
            KeyCode::Tab | KeyCode::Right | KeyCode::Left | KeyCode::BackTab => {
                self.proceed = !self.proceed;
            }
            // Enter can only cancel, and not during a paste: the rest of the paste would reach the
            // screen behind as keys
            KeyCode::Enter if !self.proceed && !deliberate => {
                self.ignored_key = Some(IgnoredKey::TooFast);
            }
            KeyCode::Enter if !self.proceed => return KeyOutcome::Cancel,
            KeyCode::Enter => self.ignored_key = Some(IgnoredKey::Enter),
            KeyCode::Backspace if !self.proceed => {
                self.typed.pop();
            }
            KeyCode::Char('u') if key.modifiers == KeyModifiers::CONTROL => self.typed.clear(),
            KeyCode::Char('y') if plain && ready && self.scroll.unread() > 0 => {
                self.ignored_key = Some(IgnoredKey::Unread);
            }
            KeyCode::Char('y') if plain && ready => return KeyOutcome::Confirm,
            KeyCode::Char(c)
                if plain && needs_text && !self.proceed && self.typed.len() < MAX_TYPED_BYTES =>
            {
                self.typed.push(c);
            }
            KeyCode::Char('y') if plain => self.ignored_key = Some(IgnoredKey::TooFast),
            KeyCode::Char(_) | KeyCode::Backspace if plain && needs_text && self.proceed => {
                self.ignored_key = Some(IgnoredKey::OnProceed);
            }
            _ => self.ignored_key = Some(IgnoredKey::Unbound),
        }
        KeyOutcome::Pending
    }

    /// Returns the status line: why the last key was ignored, and what to do next.
    pub(crate) fn status_line(
        &self,
        theme: &Theme,
        needs_text: bool,
        unread: usize,
        gate_error: Option<GateError>,
    ) -> (String, Style) {
        let (next, style) = self.next_step(theme, needs_text, unread, gate_error);
        match self.ignored_key.and_then(IgnoredKey::reason) {
            Some(reason) if self.debounce.accepts_keys() => {
                (format!("{reason} · {next}"), theme.warning())
            }
            _ => (next, style),
        }
    }

    /// Returns what to do next, or why the change cannot proceed.
    fn next_step(
        &self,
        theme: &Theme,
        needs_text: bool,
        unread: usize,
        gate_error: Option<GateError>,
    ) -> (String, Style) {
        let (error_style, prompt_style, dim_style) = (theme.broken(), theme.warning(), theme.dim());
        let (message, style) = match gate_error {
            _ if !self.debounce.accepts_keys() => {
                ("wait a moment: keys typed ahead are ignored", dim_style)
            }
            _ if self.ignored_key == Some(IgnoredKey::Enter) => {
                ("Enter does not confirm: press y", error_style)
            }
            Some(err) if self.ignored_key == Some(IgnoredKey::Yes) => {
                return (err.to_string(), error_style);
            }
            None | Some(GateError::CoolDown(_) | GateError::Typed(_)) if unread > 0 => {
                let lines = counted(unread, "line");
                return (
                    format!("{lines} still to read: ↓ or page down"),
                    prompt_style,
                );
            }
            Some(GateError::CoolDown(left)) => {
                return (
                    format!("cooldown, {left} s: review the change"),
                    prompt_style,
                );
            }
            Some(GateError::DryRun(_)) => {
                ("the server would reject this: esc goes back", error_style)
            }
            Some(err @ GateError::Glass) => return (err.to_string(), error_style),
            Some(GateError::Typed(_)) if self.proceed => (
                "type the text above first: tab goes back to it",
                prompt_style,
            ),
            Some(GateError::Typed(_)) => ("type the text above, tab to Proceed, then y", dim_style),
            None if self.is_ready(needs_text) => ("press y to confirm", prompt_style),
            None if self.proceed || !needs_text => ("wait a moment, then y", dim_style),
            None => ("tab to Proceed, then y", dim_style),
        };
        (message.to_owned(), style)
    }
}
