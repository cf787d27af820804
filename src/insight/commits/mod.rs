//! Ties a cause to Git: to the manifest that a sync fails on, and to the commit that changed or removed
//! what fails. `crate::fix` reads the history; the decisions are made here.

mod blame;
mod explain;
mod later;
mod references;
mod removal;
#[cfg(test)]
mod tests;
mod worked;

pub(crate) use blame::{Failure, Link, Strength, differences, involved, words};
pub(crate) use explain::{
    BlamedCommit, EarlierCommit, GeneratedKey, GitTrace, SyncDefect, commit_remark,
};
pub(crate) use later::onset;
pub(crate) use references::references;
pub(crate) use worked::{failing_since, serving_revision};
