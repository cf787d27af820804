//! The branch that a change moves, and the sources that follow it.

use super::tree::Tree;
use crate::{gitops::application::AppSource, text::git_url::same_repository};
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

    /// The checkout may be a mirror, or have no remote. If no Application names it, it is taken for the
    /// repository whose paths it has.
    pub(super) fn adopt_url(&mut self, apps: &[&Value], tree: &Tree) {
        let sources = git_sources(apps);
        if !sources
            .iter()
            .any(|source| self.is_in(&source.repository()))
        {
            let local = sources
                .iter()
                .filter(|source| tree.has_directory(source.path()));
            self.urls
                .extend(most_frequent(local.map(AppSource::repository).collect()));
        }
    }

    /// Becomes the branch that most Applications follow, if none follows this one.
    pub(super) fn adopt_name(&mut self, apps: &[&Value]) {
        let mut sources = git_sources(apps);
        sources.retain(|source| self.is_in(&source.repository()));
        if !sources.is_empty() && !sources.iter().any(|source| self.has(source)) {
            let named = sources
                .iter()
                .map(|source| source.revision().trim_start_matches("refs/heads/"));
            self.name = most_frequent(named.filter(|name| *name != "HEAD").collect())
                .unwrap_or("HEAD")
                .into();
            self.is_default = true;
        }
    }
}

fn git_sources(apps: &[&Value]) -> Vec<AppSource> {
    apps.iter()
        .flat_map(|app| AppSource::all(app))
        .filter(|source| source.chart().is_none())
        .collect()
}

fn most_frequent<T: PartialEq + Clone>(all: Vec<T>) -> Option<T> {
    all.iter()
        .max_by_key(|one| all.iter().filter(|other| other == one).count())
        .cloned()
}
