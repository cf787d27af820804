//! A local Git repository: its checkout, its versions, and drafts of its files.

pub(super) mod checkout;
pub(super) mod checkouts;
pub(super) mod draft;
pub(crate) mod git;
pub(super) mod version;
