//! Reads the cluster's Applications, has them rendered, and turns the result into syncs.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use tokio::task::spawn_blocking;

use super::{CheckError, Checker};
use crate::{
    domain::{
        Object, ObjectRef,
        declared::manifest::{destination_cluster, kind, object_of, sync_option},
        json::{items, text},
    },
    gitops::{
        Checkouts,
        comparison::{AppDiff, AppScope, Presence, RepoDiff, Revisions},
        git,
    },
    insight::push::{AppSync, Syncs},
    redbutton::git::app_set_of,
    runtime::manifests::whole::readable,
};

/// Kinds without a namespace that neither their name nor, without a cluster, discovery gives away.
const CLUSTER_SCOPED: [&str; 6] = [
    "APIService",
    "CSIDriver",
    "CustomResourceDefinition",
    "MutatingWebhookConfiguration",
    "SecurityContextConstraints",
    "ValidatingWebhookConfiguration",
];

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
        for (url, commit) in compared.collect::<BTreeSet<_>>() {
            if !revisions.branch.is_in(url)
                && commit.len() >= 40
                && commit.bytes().all(|byte| byte.is_ascii_hexdigit())
                && git::run(&revisions.root, &["cat-file", "-e", commit]).is_ok()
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
        with_backlog: bool,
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
            let mut diff = RepoDiff::new(revisions, scope, live.into_values().collect(), checkouts)
                .map_err(Box::new)?;
            if with_backlog {
                diff.add_backlog();
            }
            Ok((diff, wanted))
        });
        task.await?
    }

    /// Returns the checkouts, with the APIs that Argo CD tells a chart of.
    pub(crate) fn checkouts(&self) -> Checkouts {
        let served = self
            .inventory
            .discovered_kinds()
            .filter(|(it, _)| !it.version.is_empty());
        let versions = served.flat_map(|(it, _)| {
            [
                format!("{}/{}", it.api_version(), it.kind),
                it.api_version(),
            ]
        });
        Checkouts {
            api_versions: versions.collect(),
            ..self.checkouts.clone()
        }
    }

    /// Returns one sync for each Application, in their order. That of one which was not rendered is empty.
    pub(crate) fn syncs_of(&self, diff: &RepoDiff) -> Syncs {
        let others = if self.has_cluster {
            Vec::new()
        } else {
            diff.other_objects()
        };
        let others = others
            .into_iter()
            .filter(|(app, _)| destination_cluster(&app.new).is_empty());
        let is_partial = |app: &AppDiff| {
            app.builds.as_ref().is_some_and(|[_, after]| {
                !after
                    .as_ref()
                    .is_ok_and(|build| build.approximation.is_none())
            })
        };
        Syncs {
            all: diff
                .apps
                .iter()
                .map(|app| self.sync_of(app).unwrap_or_default())
                .collect(),
            others: others
                .map(|(app, object)| (app.name().into(), self.scoped(object)))
                .collect(),
            is_partial: diff.apps.iter().any(is_partial),
        }
    }

    fn sync_of(&self, app: &AppDiff) -> Option<AppSync> {
        let [before, Ok(build)] = app.builds.as_ref().filter(|_| !app.is_set())? else {
            return None;
        };
        let by_name = |objects: Vec<Value>| {
            BTreeMap::from_iter(
                objects
                    .into_iter()
                    .map(|object| self.scoped(object))
                    .map(|object| (object_of(&object), object)),
            )
        };
        let after = by_name(build.objects.clone());
        let mut before = match before {
            Ok(before) => by_name(before.objects.clone()),
            Err(_) => by_name(listed(&app.old))
                .into_iter()
                .filter(|(object, _)| !after.contains_key(object))
                .collect(),
        };
        let is_left_behind = |object: &Value| {
            app.new.is_null()
                && (!app.cascades
                    || kind(object) == "CustomResourceDefinition"
                    || sync_option(&app.old, object, "Delete") == "false")
        };
        before.retain(|object, manifest| {
            after.contains_key(object) || app.shows_removals() && !is_left_behind(manifest)
        });
        let is_deployed = matches!(app.presence, Presence::Live | Presence::Declared);
        Some(AppSync {
            app: app.manifest().clone(),
            before,
            after,
            prunes: is_deployed && app.auto_prune() == Some(true),
            is_here: destination_cluster(app.manifest()).is_empty()
                && if self.has_cluster {
                    app.presence == Presence::Live
                } else {
                    app.presence != Presence::Directory
                },
            is_exact: is_deployed && build.approximation.is_none(),
            is_live: false,
        })
    }

    /// Removes the namespace from an object that cannot have one.
    fn scoped(&self, mut object: Value) -> Value {
        let name = object_of(&object).kind;
        let by_name = || {
            CLUSTER_SCOPED.contains(&&*name)
                || name.ends_with("Class")
                || name
                    .strip_prefix("Cluster")
                    .is_some_and(|rest| rest.starts_with(char::is_uppercase))
        };
        if self
            .inventory
            .api_kind(&name)
            .map_or_else(by_name, |known| !known.namespaced)
            && let Some(metadata) = object["metadata"].as_object_mut()
        {
            metadata.shift_remove("namespace");
        }
        object
    }
}

/// Returns the objects that Argo CD lists for an Application, with nothing but their names.
fn listed(app: &Value) -> Vec<Value> {
    let resources = items(&app["status"]["resources"])
        .iter()
        .filter(|resource| resource["hook"] != true && resource["requiresPruning"] != true);
    resources.map(|it| json!({"apiVersion": format!("{}/{}", text(&it["group"]), text(&it["version"])), "kind": it["kind"], "metadata": {"name": it["name"], "namespace": it["namespace"]}})).collect()
}
