//! Scrollable text: logs, YAML and the journal.

pub(super) mod documents;
pub(super) mod journal;
pub(super) mod log_view;
pub(super) mod logs;
pub(super) mod text_view;
