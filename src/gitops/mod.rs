//! Finds the source of a live object in a local Git checkout, and turns edits into a patch. It never
//! changes the checkout.

mod checkout;
pub(crate) mod git;
mod patch;
mod remote;

pub(crate) use checkout::Checkout;
pub(crate) use git::GitError;
pub(crate) use patch::{FileChange, Location, Patch, PatchCheck};
pub(crate) use remote::{same_repository, without_credentials};
