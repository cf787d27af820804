//! Tables: rows, filters, sorting and rendering. The columns of each kind are in `tui::kinds`.

pub(super) mod added;
pub(super) mod data;
pub(super) mod filter;
pub(super) mod id;
mod marks;
mod preview;
mod render;
pub(super) mod rows;
pub(super) mod spec;
pub(super) mod state;
pub(super) mod update;
pub(super) mod view;
mod widths;
