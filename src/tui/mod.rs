//! The terminal UI: a pure view of the state, an update function, and effects.

mod app;
mod chrome;
mod deprecated;
mod detail;
mod diagnosis;
mod keymap;
mod modal;
mod msg;
mod navigation;
mod overview;
mod pager;
mod policy;
mod selection;
mod table;
mod terminal;
mod theme;
mod update;
mod view;
mod widgets;

pub use crate::text::{bytes, clean, seconds, wrap};
pub use app::{App, StartMode};
pub use deprecated::*;
pub use keymap::{KeyError, Keymap};
pub(crate) use modal::note_queue::NOTED;
pub use msg::{ContextSwitch, Effect, Msg};
pub use terminal::event_loop::{RunOptions, TerminalError, ThemePair, run};
pub use theme::{Background, Theme, ThemeError};
pub use update::update;
pub use view::view;
