//! Compares what Argo CD deploys from two versions of a repository.
//!
//! It starts with the Applications of the cluster or of the checkout, and renders those that read a
//! changed file. An Application or ApplicationSet that renders others passes its changes on to them.

mod app_diff;
mod branch;
mod declared;
mod locate;
mod render;
mod sets;
mod tree;
mod walk;

pub(crate) use self::{
    app_diff::{AppDiff, BuildError, Built, Presence},
    branch::Branch,
    declared::DeployedPaths,
    tree::Version,
    walk::{AppScope, RepoDiff, Revisions},
};
