//! Frames and keys of the console, without a terminal.

mod confirm;
mod diagnosis;
mod overview;
mod panes;
mod readme;
mod tables;
