//! Scrollable text: logs, YAML and the journal.

mod entry;
pub(super) mod journal;
mod json;
mod layout;
pub(super) mod logs;
mod scroll;
mod search;
pub(super) mod state;
#[cfg(test)]
mod tests;
pub(super) mod update;
pub(super) mod view;
