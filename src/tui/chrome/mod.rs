//! The header, the footer and the other parts that surround every screen.

pub(super) mod command_bar;
pub(super) mod empty_state;
pub(super) mod footer;
pub(super) mod header;
pub(super) mod help;
pub(super) mod hints;
mod paste;
pub(super) mod picker;
pub(super) mod state;
pub(super) mod tray;
pub(super) mod tray_view;
