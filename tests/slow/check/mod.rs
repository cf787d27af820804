//! `redbutton check` and its hook, without a cluster. `real::argocd::check` has them judged by Argo CD.

mod account;
mod applications;
mod compat;
mod hook;
mod installation;
mod leaks;
mod losses;
mod objects;
mod reading;
mod references;
mod secrets;
pub mod shop;
mod sources;
mod volumes;
