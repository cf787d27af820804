//! The terminal UI: a pure view of the state, an update function, and effects.

mod app;
mod chrome;
mod detail;
mod diagnosis;
mod keymap;
mod modal;
mod msg;
mod navigation;
mod overview;
mod pager;
mod policy;
mod table;
mod terminal;
mod text;
mod theme;
mod update;
mod view;
mod widgets;

pub use app::{App, Opening};
pub use keymap::{KeyError, Keymap};
pub(crate) use modal::note_queue::NOTED;
pub use msg::{Effect, Fresh, Msg};
pub use terminal::event_loop::{Grounds, RunOptions, TerminalError, run};
pub use text::{bytes, clean, seconds, wrap};
pub use theme::{Ground, Theme, ThemeError};
pub use update::update;
pub use view::view;
