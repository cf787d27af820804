//! Tables: rows, filters, sorting and rendering. `kinds` has the columns of each resource.

pub(super) mod filter;
pub(super) mod kinds;
mod listing;
pub(super) mod ordering;
pub(super) mod render;
pub(super) mod screen;
mod spec;
pub(super) mod table_view;
mod widths;
