//! Reads the cluster's Applications, and has them rendered.

use std::collections::BTreeSet;

use tokio::task::spawn_blocking;

use super::{CheckError, Checker};
use crate::{
    domain::{Object, ObjectRef},
    gate::git::app_set_of,
    gitops::{
        Checkout, Checkouts,
        comparison::{AppScope, RepoDiff, Revisions},
        same_repository,
    },
    snapshot::manifests::whole::readable,
};

impl Checker {
    /// Argo CD may know the repository by another URL. Adds those of the Applications that it has compared
    /// with a commit of this checkout.
    pub(super) fn add_aliases(&self, revisions: &mut Revisions) {
        let compared = self.inventory.apps.iter().flat_map(|app| {
            app.sources
                .iter()
                .map(|source| &*source.repo)
                .zip(app.revision.split(',').map(str::trim))
        });
        let checkout = Checkout::at(&revisions.root);
        let remotes = checkout.remotes().unwrap_or_default();
        for (url, commit) in compared.collect::<BTreeSet<_>>() {
            // A fork has the commits too.
            let is_other_remote = remotes.iter().any(|(_, other)| same_repository(other, url));
            if !revisions.branch.is_in(url)
                && !is_other_remote
                && commit.len() >= 40
                && checkout.has_commit(commit)
            {
                revisions.branch.urls.push(url.into());
            }
        }
    }

    /// Renders what a change reaches. Also returns the Applications and sets that may follow the branch and were not read.
    pub(crate) async fn compare(
        &self,
        revisions: Revisions,
        scope: AppScope,
    ) -> Result<(RepoDiff, Vec<ObjectRef>), CheckError> {
        let inventory = &self.inventory;
        let sets = inventory
            .apps
            .iter()
            .filter_map(|app| app_set_of(app))
            .chain(inventory.objects_of_kind("ApplicationSet"));
        let mut wanted: Vec<ObjectRef> = inventory
            .apps
            .iter()
            .map(|app| app.reference())
            .chain(BTreeSet::from_iter(sets))
            .collect();
        let live = readable(&self.ctx, self.reader.as_ref(), inventory, wanted.clone()).await;
        let follows = |object: &ObjectRef| match inventory.object(object) {
            Some(Object::App(app)) => app.sources.iter().any(|source| {
                revisions
                    .branch
                    .is_followed_by(&source.repo, &source.revision)
            }),
            _ => true,
        };
        wanted.retain(|object| !live.contains_key(object) && follows(object));
        let checkouts = self.checkouts();
        let task = spawn_blocking(move || {
            let diff = RepoDiff::new(revisions, scope, live.into_values().collect(), checkouts);
            Ok((diff.map_err(Box::new)?, wanted))
        });
        task.await?
    }

    /// Returns the checkouts, with the version and the APIs that Argo CD tells a chart of.
    pub(crate) fn checkouts(&self) -> Checkouts {
        let served = self
            .inventory
            .discovered_kinds()
            .filter(|(resource, _)| !resource.version.is_empty());
        let versions = served.flat_map(|(resource, _)| {
            [
                format!("{}/{}", resource.api_version(), resource.kind),
                resource.api_version(),
            ]
        });
        let mut release = self.inventory.identity.kubernetes.split(['+', '-']);
        Checkouts {
            api_versions: versions.collect(),
            kube_version: release
                .next()
                .unwrap_or_default()
                .trim_start_matches('v')
                .into(),
            ..self.checkouts.clone()
        }
    }
}
