//! Compares what Argo CD deploys from two versions of a repository.
//!
//! It starts with the Applications of the cluster or of the checkout, and renders those that read a
//! changed file. An Application or ApplicationSet that renders others passes its changes on to them.

mod app_diff;
mod branch;
mod children;
mod declared;
mod destination;
mod hidden_errors;
mod history;
mod locate;
mod overrides;
mod render;
mod revisions;
mod running;
mod scratch;
mod sets;
mod settings;
mod tree;
mod unclaimed;
mod walk;

pub(crate) use self::{
    app_diff::{AppDiff, BuildError, Built, Presence},
    branch::Branch,
    declared::DeployedPaths,
    destination::{Destination, IfUnfollowed, Revisions},
    history::{AppHistory, LoggedCommit},
    tree::Version,
    walk::{AppScope, RepoDiff},
};
