//! Widgets shared by several screens.

pub(super) mod bar;
mod chart;
pub(super) mod debounce;
mod freshness;
mod highlight;
pub(super) mod key_hint;
mod line_input;
pub(super) mod panel;
mod row;
mod sparkline;
pub(super) mod text_area;

pub(super) use bar::{bar, meter};
pub(super) use chart::chart;
pub(super) use freshness::{fresh_mark, fresh_message};
pub(super) use highlight::{marked, match_style};
pub(super) use line_input::{Caret, entry};
pub(super) use panel::{centred, more_lines, on_border, panel, rule, title_room};
pub(super) use row::{draw_row, runs};
pub(super) use sparkline::{peak, sparkline};
