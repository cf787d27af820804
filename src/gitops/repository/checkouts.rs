//! Chooses the local checkout of a repository.

use std::{path::PathBuf, sync::Arc};

use serde_json::Value;

use super::{checkout::Checkout, draft::Draft, git::GitError};
use crate::{
    domain::{edit::FieldPath, installation::Release, json::text},
    gitops::{
        cache::BuildCache,
        charts::{ChartCache, Workspace},
        error::SourceError,
        source::application::{AppSource, Plugin},
    },
    text::git_url::same_repository,
};

/// The checkouts that the user named, and what else is needed to render them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Checkouts {
    /// The directory given with `--repo`.
    pub explicit: Option<PathBuf>,
    /// The repository's URL and the directory. If the URL is empty, the checkout's remotes decide.
    pub configured: Vec<(String, PathBuf)>,
    /// The current directory. It counts only for a repository that is one of its remotes.
    pub current: Option<PathBuf>,
    /// A directory that stands for every repository. It need not be in Git.
    pub only: Option<Checkout>,
    /// The sources for which `only` does not stand, by their fields. Each has its files, or why it has none.
    pub other_sources: Vec<(FieldPath, Result<Checkout, String>)>,
    pub charts: ChartCache,
    pub builds: BuildCache,
    pub plugins: Vec<Plugin>,
    /// The APIs that a chart is told of, such as `apps/v1` and `apps/v1/Deployment`.
    pub api_versions: Arc<[String]>,
    /// The version of Kubernetes that a chart is told of, or `""`.
    pub kube_version: String,
    /// The version of Argo CD, which decides whether an Application prunes its children.
    pub argocd_version: Option<Release>,
}

impl Checkouts {
    /// Returns what the configuration declares about the plugin of a source.
    pub(in crate::gitops) fn plugin_of(&self, source: &AppSource) -> Option<&Plugin> {
        let plugin = &source.spec["plugin"];
        let mut declared = self.plugins.iter();
        declared.find(|known| plugin.is_object() && text(&plugin["name"]) == known.name)
    }

    /// Starts a draft that can use the chart cache.
    pub(in crate::gitops) fn draft(&self, checkout: Checkout, application: &Value) -> Draft {
        let mut draft = Draft::new(checkout, Some(application));
        draft.builds = self.builds.clone();
        draft.helm = Workspace::new(&self.charts);
        draft.helm.api_versions = self.api_versions.clone();
        draft.helm.kube_version.clone_from(&self.kube_version);
        draft
    }

    /// Returns the checkout of `source`, which is one of `sources`, and a note if it may be that of
    /// another repository or is not the configured one.
    pub(in crate::gitops) fn choose(
        &self,
        source: &AppSource,
        sources: &[AppSource],
    ) -> Result<(Checkout, Option<String>), SourceError> {
        if let Some((_, files)) = self
            .other_sources
            .iter()
            .find(|(field, _)| *field == source.field)
        {
            let checkout = files.clone().map_err(|reason| SourceError::Untraceable {
                what: source.describe(),
                reason,
            })?;
            return Ok((checkout, None));
        }
        if let Some(checkout) = &self.only {
            return Ok((checkout.clone(), None));
        }
        let repository = source.repository();
        if let Some(dir) = &self.explicit {
            let checkout = Checkout::open(dir)?;
            let remotes = checkout.remotes()?;
            let is_cloned = |source: &AppSource| {
                let mut urls = remotes.iter();
                urls.any(|(_, url)| same_repository(url, &source.repository()))
            };
            if is_cloned(source) {
                return Ok((checkout, None));
            }
            if !sources.iter().any(is_cloned) {
                let note = format!(
                    "No remote of {} is {repository}, which the Application follows.",
                    checkout.root().display()
                );
                return Ok((checkout, Some(note)));
            }
        }
        self.of_repository(repository)
    }

    /// Returns the configured checkout of a repository or else the current one, with a note if that stands in.
    pub(super) fn of_repository(
        &self,
        repository: String,
    ) -> Result<(Checkout, Option<String>), SourceError> {
        let mut configured = self.configured.iter();
        if let Some((_, dir)) = configured.find(|(url, _)| same_repository(url, &repository)) {
            return match Checkout::open(dir) {
                Err(source @ (GitError::NoDirectory(_) | GitError::NotACheckout(_))) => {
                    let Some(checkout) = self.current_clone_of(&repository) else {
                        return Err(SourceError::ConfiguredCheckout { repository, source });
                    };
                    let note = format!("The current directory's checkout is used: {source}.");
                    Ok((checkout, Some(note)))
                }
                opened => Ok((opened?, None)),
            };
        }
        let mut failure = None;
        for (_, dir) in self.configured.iter().filter(|(url, _)| url.is_empty()) {
            match Checkout::open(dir) {
                Ok(checkout) if checkout.remote_for(&repository)?.is_some() => {
                    return Ok((checkout, None));
                }
                Ok(_) => {}
                Err(err) => failure = Some(err),
            }
        }
        if let Some(checkout) = self.current_clone_of(&repository) {
            return Ok((checkout, None));
        }
        Err(match failure {
            Some(source @ (GitError::NoDirectory(_) | GitError::NotACheckout(_))) => {
                SourceError::ConfiguredCheckout { repository, source }
            }
            Some(err) => err.into(),
            None => SourceError::NoCheckout { repository },
        })
    }

    /// Returns the checkout of the current directory, if it is a clone of `repository`. Nobody
    /// named that directory, so its errors are not reported.
    fn current_clone_of(&self, repository: &str) -> Option<Checkout> {
        let checkout = Checkout::open(self.current.as_ref()?).ok()?;
        let is_clone = matches!(checkout.remote_for(repository), Ok(Some(_)));
        is_clone.then_some(checkout)
    }

    /// Returns the checkouts to search for an object that has no Application. One that cannot be
    /// opened is an error only if no other can.
    pub(in crate::gitops) fn searchable(&self) -> Result<Vec<Checkout>, GitError> {
        if let Some(dir) = &self.explicit {
            return Ok(vec![Checkout::open(dir)?]);
        }
        let mut checkouts = Vec::new();
        let mut failure = None;
        for (_, dir) in &self.configured {
            match Checkout::open(dir) {
                Ok(checkout) if checkouts.contains(&checkout) => {}
                Ok(checkout) => checkouts.push(checkout),
                Err(err) => failure = Some(err),
            }
        }
        match failure {
            Some(err) if checkouts.is_empty() => Err(err),
            _ => Ok(checkouts),
        }
    }
}
