//! Frames and keys of the console, without a terminal.

mod confirm;
mod diagnosis;
mod panes;
mod readme;
mod tables;
