//! The reasons why a checkout is not changed.

use std::{io, path::PathBuf};

use crate::{
    gate::{NotStarted, ReadOnly},
    gitops::{GitError, SourceError},
};

/// The reason why a fix is not written, committed or pushed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum GitChangeError {
    #[error("read-only: {0}")]
    ReadOnly(ReadOnly),
    #[error("the configuration raises git.write to {0}, which an editor cannot confirm")]
    RaisedTier(&'static str),
    #[error(transparent)]
    NotStarted(#[from] NotStarted),
    /// Holds the blockers of the patch.
    #[error("{}", .0.join("; "))]
    Blocked(Vec<String>),
    #[error("{0} has changed since the diff was made")]
    Changed(String),
    #[error("uncommitted changes in {}: commit or stash them first", .0.join(", "))]
    Dirty(Vec<String>),
    #[error("{0} is, or lies behind, a symbolic link")]
    Link(String),
    #[error("the files are as they were before the fix, so there is nothing to commit")]
    NothingToCommit,
    #[error("the edit was discarded: {0}")]
    Edit(#[from] SourceError),
    #[error("the checkout is on no branch (detached HEAD): switch to a branch first")]
    Detached,
    #[error("no remote of the checkout is {0}")]
    NoRemote(String),
    #[error("the Application follows {revision}, which is not a branch of {remote}")]
    NotABranch { revision: String, remote: String },
    #[error(
        "the checkout is on branch {current}, but the Application follows {followed}: merge it first"
    )]
    OtherBranch { current: String, followed: String },
    #[error("{0} has commits that the checkout lacks: pull first")]
    Behind(String),
    #[error("{0} and its upstream both have new commits: run `git pull --rebase`")]
    Diverged(String),
    #[error("branch {0} has no upstream: set one with `git branch --set-upstream-to`")]
    NoUpstream(String),
    #[error("the commit differs from the one that was checked, as when a hook changes files")]
    NotAsChecked,
    #[error("{0} already has every commit of the checkout")]
    NothingToPush(String),
    #[error("{0} has moved since the commits were listed")]
    RemoteMoved(String),
    #[error("{}: {source}", path.display())]
    File { path: PathBuf, source: io::Error },
    #[error("{0}; the files were restored")]
    Restored(#[source] Box<Self>),
    #[error("{cause}; the files could not be restored: {source}")]
    NotRestored { cause: Box<Self>, source: Box<Self> },
    #[error(transparent)]
    Git(#[from] GitError),
    #[error("interrupted: {0}")]
    Task(#[from] tokio::task::JoinError),
}
