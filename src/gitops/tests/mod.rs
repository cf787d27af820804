//! Tests on temporary repositories.

mod checkout;
mod diff;
mod directory;
mod kustomize;
mod origin;
mod overrides;
pub(super) mod repo;
