//! Output formats and text tables.

pub(super) mod format;
pub(super) mod table;
