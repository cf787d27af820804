//! The dialogs that confirm a change.

pub(crate) mod command;
pub(super) mod command_view;
pub(super) mod dialog;
pub(super) mod input;
pub(super) mod plan_dialog;
pub(super) mod plan_view;
