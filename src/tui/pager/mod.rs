//! Scrollable text: logs, YAML and the journal.

pub(super) mod journal;
pub(super) mod logs;
pub(super) mod state;
pub(super) mod update;
pub(super) mod view;
