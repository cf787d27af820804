//! The dialogs that confirm a change.

pub(crate) mod command;
pub(super) mod command_view;
pub(crate) mod dialog;
pub(crate) mod git;
pub(super) mod input;
pub(crate) mod plan_dialog;
pub(super) mod plan_view;
