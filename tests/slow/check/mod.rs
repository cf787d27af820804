//! `redbutton check` and its hook, without a cluster. `real::argocd::check` has them judged by Argo CD.

mod applications;
mod hook;
mod objects;
pub mod shop;
