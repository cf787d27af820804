//! The keys of k9s, on the screens where their own action has no effect.

use crossterm::event::{KeyCode, KeyEvent};

use super::action::Act;
use crate::tui::app::Screen;

/// Returns the action of a key on a screen: `l` opens the logs where nothing scrolls sideways, and
/// `s` a shell where nothing sorts.
pub(in crate::tui) fn on_screen(screen: Option<&Screen>, key: KeyEvent, bound: Act) -> Act {
    match (key.code, bound, screen) {
        (_, _, Some(Screen::Text(_) | Screen::Fix(_) | Screen::Assistant(_))) => bound,
        (KeyCode::Char('l'), Act::Right, None | Some(Screen::Guide(_))) => bound,
        (KeyCode::Char('l'), Act::Right, _) => Act::Logs,
        (KeyCode::Char('s'), Act::Sort, None | Some(Screen::Detail(_) | Screen::Guide(_))) => {
            Act::Shell
        }
        _ => bound,
    }
}
