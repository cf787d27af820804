//! Lists the objects and the Applications that a checkout declares, without running kustomize or Helm.

mod files;
mod placement;

pub(super) use self::{
    files::{Files, Listing, unlisted},
    placement::place,
};
