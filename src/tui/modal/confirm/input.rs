//! How a question before a change is answered: by keys pressed on purpose, and where much is lost, by
//! words typed in full.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::style::Style;

use crate::{
    redbutton::Shut,
    tui::{theme::Theme, widgets::debounce::Calm},
};

/// Most bytes of what is typed.
const LONGEST: usize = 300;

/// What was answered so far.
#[derive(Default)]
pub(crate) struct Answer {
    /// What was typed.
    pub typed: String,
    /// Proceed has the focus (else Cancel).
    pub proceed: bool,
    /// Whether keys count by now.
    pub calm: Calm,
    /// Lines that are scrolled away.
    pub offset: usize,
    /// What the last key was, where it did not do what one may have thought.
    vain: Option<Vain>,
}

/// A key that confirms nothing.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Vain {
    Enter,
    /// `y`, while the gate was shut.
    Yes,
}

/// What a key came to.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Said {
    /// It is still open.
    Nothing,
    Cancel,
    Confirm,
}

/// What a question asks for.
#[derive(Clone, Copy)]
pub(crate) struct Asks {
    /// Words have to be typed.
    pub words: bool,
    /// It is harmless: `y` is enough.
    pub mild: bool,
}

impl Answer {
    /// Whether `y` would be taken as the answer.
    pub(super) const fn is_ready(&self, mild: bool) -> bool {
        self.calm.is_steady() && (self.proceed || mild)
    }

    /// The gate stayed shut at `y`.
    pub(super) fn refused(&mut self) {
        self.vain = Some(Vain::Yes);
    }

    /// Takes in a key.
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
            // Enter only ever cancels, and not amid a paste, whose rest would be keys for the screen behind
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

    /// What to do next, or why nothing can be done, as it is now.
    pub(crate) fn state(&self, theme: &Theme, mild: bool, shut: Option<Shut>) -> (String, Style) {
        let (loud, next, quiet) = (theme.broken(), theme.warning(), theme.dim());
        let (words, style) = match shut {
            _ if !self.calm.counts() => ("one moment: keys typed before do not count", quiet),
            _ if self.vain == Some(Vain::Enter) => ("Enter does not confirm: press y", loud),
            Some(why) if self.vain == Some(Vain::Yes) => return (why.to_string(), loud),
            Some(Shut::CoolDown(left)) => {
                return (format!("cools down, {left} s: read it again"), next);
            }
            Some(Shut::DryRun(_)) => ("the server would refuse it: esc goes back", loud),
            Some(why @ Shut::Glass) => return (why.to_string(), loud),
            Some(Shut::Typed(_)) if self.proceed => {
                ("the words above come first: tab goes back to them", next)
            }
            Some(Shut::Typed(_)) => ("type the words above, tab to Proceed, then y", quiet),
            None if self.is_ready(mild) => ("press y to do it", next),
            None if self.proceed || mild => ("one moment, then y", quiet),
            None => ("tab to Proceed, then y", quiet),
        };
        (words.to_owned(), style)
    }
}
