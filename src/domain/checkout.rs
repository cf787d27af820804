//! The state of the user's clone of a repository that Argo CD deploys from.

use std::{collections::BTreeMap, path::PathBuf};

use super::{Text, Time};

/// A checkout, compared with its upstream branch as of the last fetch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct CheckoutState {
    pub root: PathBuf,
    /// The URL that the Applications have.
    pub repository: String,
    /// The revision that most of them follow.
    pub followed: String,
    /// `None` for a detached HEAD.
    pub branch: Option<String>,
    /// The IDs of its commit and of the upstream's. Either may be empty.
    pub head: String,
    pub upstream: String,
    pub ahead: usize,
    pub behind: usize,
    /// The number of tracked files with uncommitted changes.
    pub modified: usize,
    /// Whether Argo CD is at a commit that has not been fetched.
    pub is_unfetched: bool,
    /// The last commits of the branch, newest first.
    pub log: Vec<CheckoutCommit>,
    /// The subjects of the commits that Argo CD has synced, by their IDs.
    pub subjects: BTreeMap<Text, String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CheckoutCommit {
    pub id: String,
    pub subject: String,
    pub at: Time,
    pub is_pushed: bool,
}

impl CheckoutState {
    /// Whether the remote is known to have commits that it lacks.
    pub(crate) const fn is_behind(&self) -> bool {
        self.behind > 0 || self.is_unfetched
    }

    pub(crate) fn subject_of(&self, id: &str) -> Option<&str> {
        let logged = || Some(&self.log.iter().find(|commit| commit.id == id)?.subject);
        self.subjects.get(id).or_else(logged).map(String::as_str)
    }
}
