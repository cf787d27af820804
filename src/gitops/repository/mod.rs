//! A local Git repository: its checkout, its versions, and drafts of its files.

pub(crate) mod blobs;
pub(super) mod budget;
pub(super) mod checkout;
pub(super) mod checkouts;
pub(super) mod draft;
pub(crate) mod git;
pub(crate) mod sent;
mod state;
pub(super) mod version;
