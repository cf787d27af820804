//! Reads objects of kinds that the inventory does not watch, for a deletion or an edit.

pub(crate) mod manifest_file;
mod owners;
pub(crate) mod supplement;
