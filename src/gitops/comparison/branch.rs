//! The branch that a change moves, and the sources that follow it.

use std::collections::BTreeMap;

use super::tree::Tree;
use crate::{
    domain::{declared::application_set::git_generators, json::text},
    gitops::{repository::checkout::Checkout, source::application::AppSource},
    text::git_url::same_repository,
};
use serde_json::Value;

/// A branch of a remote repository.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Branch {
    /// The URLs of the repository.
    pub urls: Vec<String>,
    pub name: String,
    /// Whether `HEAD` names it, or may.
    pub is_default: bool,
}

impl Branch {
    pub(crate) fn is_in(&self, repository: &str) -> bool {
        self.urls.iter().any(|url| same_repository(url, repository))
    }

    /// Whether a source with this repository and target revision follows the branch.
    pub(crate) fn is_followed_by(&self, repository: &str, revision: &str) -> bool {
        let is_named = match revision
            .trim_start_matches("refs/heads/")
            .trim_start_matches("refs/tags/")
        {
            "" | "HEAD" => self.is_default,
            name => name == self.name,
        };
        is_named && self.is_in(repository)
    }

    pub(super) fn has(&self, source: &AppSource) -> bool {
        source.chart().is_none() && self.is_followed_by(&source.repository(), source.revision())
    }

    /// Whether an Application reads the repository.
    pub(super) fn is_read_by(&self, apps: &[&Value]) -> bool {
        git_sources(apps)
            .iter()
            .any(|source| self.is_in(&source.repository()))
    }

    /// Whether an Application or a generator follows the branch.
    pub(super) fn has_follower(&self, apps: &[&Value]) -> bool {
        let mut generators = apps.iter().flat_map(|app| git_generators(&app["spec"]));
        git_sources(apps).iter().any(|source| self.has(source))
            || generators
                .any(|git| self.is_followed_by(text(&git["repoURL"]), text(&git["revision"])))
    }

    /// The checkout may be a mirror, or have no remote. If no Application names it, it is taken for the
    /// repository whose paths it has.
    pub(super) fn adopt_url(&mut self, apps: &[&Value], tree: &Tree) {
        let sources = git_sources(apps);
        let local = sources
            .iter()
            .filter(|source| tree.has_directory(source.path()));
        self.urls
            .extend(most_frequent(local.map(AppSource::repository).collect()));
    }

    /// Becomes the revision that most Applications follow. Returns whether there is one.
    pub(super) fn adopt_name(
        &mut self,
        apps: &[&Value],
        is_eligible: impl Fn(&str) -> bool,
    ) -> bool {
        let mut sources = git_sources(apps);
        sources.retain(|source| self.is_in(&source.repository()) && is_eligible(source.revision()));
        if sources.is_empty() {
            return false;
        }
        let named = sources
            .iter()
            .map(|source| source.revision().trim_start_matches("refs/heads/"));
        self.name = most_frequent(named.filter(|name| *name != "HEAD").collect())
            .unwrap_or("HEAD")
            .into();
        self.is_default = true;
        true
    }

    /// Returns the ranges of tags that Applications follow in the repository.
    pub(super) fn tag_ranges(&self, apps: &[&Value]) -> Vec<String> {
        let mut sources = git_sources(apps);
        sources.retain(|source| self.is_in(&source.repository()) && is_range(source.revision()));
        sources
            .iter()
            .map(|source| source.revision().into())
            .collect()
    }
}

pub(super) fn is_commit_id(revision: &str) -> bool {
    revision.len() >= 7 && revision.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn is_range(revision: &str) -> bool {
    revision.contains(['*', '^', '~', '<', '>', '=']) || revision.ends_with(".x")
}

/// Whether a revision can be a branch, as far as the checkout knows.
pub(super) fn may_be_branch(checkout: &Checkout, revision: &str) -> bool {
    let tag = format!("refs/tags/{}", revision.trim_start_matches("refs/tags/"));
    !is_commit_id(revision) && !is_range(revision) && checkout.commit(&tag).is_none()
}

fn git_sources(apps: &[&Value]) -> Vec<AppSource> {
    apps.iter()
        .flat_map(|app| AppSource::all(app))
        .filter(|source| source.chart().is_none())
        .collect()
}

fn most_frequent<T: Ord>(all: Vec<T>) -> Option<T> {
    let mut counts = BTreeMap::new();
    for value in all {
        *counts.entry(value).or_insert(0_usize) += 1;
    }
    let (commonest, _) = counts.into_iter().max_by_key(|(_, count)| *count)?;
    Some(commonest)
}
