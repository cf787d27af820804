//! Reads the cluster's Applications, has them rendered, and judges those that change.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use tokio::task::spawn_blocking;

use super::{CheckError, Checker};
use crate::{
    check::rules::{Changed, ObjectResult, Syncs, applications},
    domain::{Object, ObjectRef, fate::AppSync},
    gate::git::app_set_of,
    gitops::{
        Checkout, Checkouts,
        comparison::{AppDiff, AppScope, Presence, RepoDiff, Revisions},
        same_repository, without_credentials,
    },
    snapshot::manifests::whole::readable,
};

impl Checker {
    /// Argo CD may know the repository by another URL. Adds those of the Applications that it has compared
    /// with a commit of this checkout. Returns one of them if no Application names the remote itself.
    pub(super) fn add_aliases(&self, revisions: &mut Revisions) -> Option<String> {
        let mut sources = self.inventory.apps.iter().flat_map(|app| &app.sources);
        let is_named = sources.any(|source| revisions.branch.is_in(&source.repo));
        let own = revisions.branch.urls.len();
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
        if is_named {
            return None;
        }
        let alias = revisions.branch.urls.get(own);
        alias.map(|url| without_credentials(url))
    }

    /// Judges each new or changed Application by itself. One that an ApplicationSet generates is in no sync,
    /// and so gets its dry run here.
    pub(super) async fn examine_applications(
        &self,
        diff: &RepoDiff,
        syncs: &Syncs,
    ) -> Vec<ObjectResult> {
        let earlier = diff.apps.iter().map(|app| &app.old);
        let others: Vec<&Value> = earlier.filter(|old| !old.is_null()).collect();
        let mut results = Vec::new();
        for (index, (app, sync)) in diff.apps.iter().zip(&syncs.all).enumerate() {
            let is_deployed = matches!(app.presence, Presence::Live | Presence::Declared);
            if sync.app.is_null() || app.is_set() || !is_deployed || app.unexpanded().is_some() {
                continue;
            }
            let change = Changed {
                index,
                sync,
                before: &app.old,
                after: app.manifest(),
            };
            results.extend(applications::examine(
                change,
                &others,
                syncs,
                self.has_server(),
            ));
            let set = app.parent.filter(|parent| diff.apps[*parent].is_set());
            if let Some(set) = set
                && app.is_redefined()
                && !app.new.is_null()
            {
                results.extend(self.validate_generated(set, app, syncs).await);
            }
        }
        results
    }

    async fn validate_generated(
        &self,
        set: usize,
        app: &AppDiff,
        syncs: &Syncs,
    ) -> Vec<ObjectResult> {
        let as_written = |manifest: &Value| {
            let metadata = ["name", "namespace", "labels", "annotations"].into_iter();
            let metadata =
                metadata.filter_map(|key| Some((key, manifest["metadata"].get(key)?.clone())));
            json!({"apiVersion": app.new["apiVersion"], "kind": "Application", "metadata": Value::from_iter(metadata), "spec": manifest["spec"]})
        };
        let sync = AppSync {
            is_here: !self.has_cluster || app.presence == Presence::Live,
            is_exact: true,
            ..AppSync::default()
        };
        let before = if app.old.is_null() {
            Value::Null
        } else {
            as_written(&app.old)
        };
        let change = Changed {
            index: set,
            sync: &sync,
            before: &before,
            after: &as_written(&app.new),
        };
        self.validate(change, syncs).await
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
            argocd_version: self.oldest_version(),
            ..self.checkouts.clone()
        }
    }
}
