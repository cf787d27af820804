//! Decides whether a change is a deployment, and what it is compared with if it is none yet.

use std::{collections::BTreeSet, path::PathBuf};

use serde_json::Value;

use super::{
    branch::{Branch, may_be_branch},
    tree::{Tree, Version},
};
use crate::gitops::{repository::checkout::Checkout, source::application::AppSource};

/// Two versions of a checkout, and the branch that goes from one to the other.
#[derive(Clone, Debug)]
pub(crate) struct Revisions {
    pub root: PathBuf,
    pub base: Version,
    pub head: Version,
    pub branch: Branch,
    pub if_unfollowed: IfUnfollowed,
}

/// How a branch is judged that no Application follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IfUnfollowed {
    /// It changes nothing.
    Unchanged,
    /// As the branch that most follow, from the given base.
    Adopted,
    /// As merged into the branch that most follow.
    Merged,
}

/// What the change is for Argo CD.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Destination {
    /// Applications follow the branch, or none is known.
    #[default]
    Followed,
    /// None follows it. Some may follow these ranges of tags.
    Unfollowed { tag_ranges: Vec<String> },
    /// None follows this branch, and it is judged as merged.
    Merged { branch: String },
    /// They read this other remote of the checkout.
    Fork { remote: String },
}

impl Revisions {
    /// Finds the repository and the branch that the Applications follow. With `tree`, it may guess the former.
    pub(super) fn aim_at(&mut self, apps: &[&Value], tree: Option<&Tree>) -> Destination {
        let checkout = Checkout::at(&self.root);
        let mut destination = Destination::Followed;
        if !self.branch.is_read_by(apps) {
            let is_read = |(_, url): &(String, String)| {
                Branch {
                    urls: vec![url.clone()],
                    ..Branch::default()
                }
                .is_read_by(apps)
            };
            match (
                checkout
                    .remotes()
                    .unwrap_or_default()
                    .into_iter()
                    .find(is_read),
                tree,
            ) {
                (Some((remote, url)), _) => {
                    self.branch.urls = vec![url];
                    destination = Destination::Fork { remote };
                }
                (None, Some(tree)) => self.branch.adopt_url(apps, tree),
                (None, None) => {}
            }
        }
        if self.branch.is_read_by(apps) && !self.branch.has_follower(apps) {
            let pushed = self.branch.name.clone();
            let unfollowed = if self.adopt_followed(apps, &checkout) {
                Destination::Merged { branch: pushed }
            } else if self.branch.is_default && self.if_unfollowed != IfUnfollowed::Unchanged {
                // All are pinned, so an Application outside the checkout deploys their manifests.
                Destination::Followed
            } else {
                Destination::Unfollowed {
                    tag_ranges: self.branch.tag_ranges(apps),
                }
            };
            if destination == Destination::Followed {
                destination = unfollowed;
            }
        }
        if destination != Destination::Followed && self.if_unfollowed == IfUnfollowed::Merged {
            self.start_at_followed(&checkout);
        }
        destination
    }

    fn adopt_followed(&mut self, apps: &[&Value], checkout: &Checkout) -> bool {
        if self.if_unfollowed == IfUnfollowed::Unchanged {
            return false;
        }
        let sources = apps
            .iter()
            .flat_map(|app| AppSource::all(app))
            .filter(|source| self.branch.is_in(&source.repository()));
        let mut branches: BTreeSet<String> =
            sources.map(|source| source.revision().into()).collect();
        branches.retain(|revision| may_be_branch(checkout, revision));
        self.branch
            .adopt_name(apps, |revision| branches.contains(revision))
    }

    /// Compares with the commit at which the head has left the followed branch.
    fn start_at_followed(&mut self, checkout: &Checkout) {
        let head = match &self.head {
            Version::Commit(head) => head,
            Version::Empty | Version::WorkingTree(_) => "HEAD",
        };
        let remotes = checkout.remotes().unwrap_or_default();
        let mut own = remotes.iter().filter(|(_, url)| self.branch.is_in(url));
        let followed =
            own.find_map(|(remote, _)| checkout.remote_commit(remote, &self.branch.name));
        if let Some(base) = followed.and_then(|followed| checkout.merge_base(&followed, head)) {
            self.base = Version::Commit(base);
        }
    }
}
