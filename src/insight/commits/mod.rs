//! Ties a cause to Git: to the manifest that a sync fails on, and to the commit that changed or removed
//! what fails. `runtime::fix` reads the history; the decisions are made here.

mod blame;
mod explain;
mod references;
#[cfg(test)]
mod tests;

pub(crate) use blame::{Failure, Link, Strength, differences, involved};
pub(crate) use explain::{BlamedCommit, GitTrace, SyncDefect};
pub(crate) use references::references;
