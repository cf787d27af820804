//! Finds the Argo CD of each Application: its record, with what the checkout and the change add to it.

use std::{collections::BTreeMap, sync::Arc};

use serde_json::{Value, json};

use crate::check::Checker;
use crate::{
    domain::{
        Side,
        declared::manifest::{argocd_namespace, destination_cluster, group, kind, namespace},
        installation::{GITOPS_CONTROLLER, Installation, OPENSHIFT_GITOPS, Project, Release},
        json::name,
    },
    gitops::{
        Checkout,
        comparison::{Presence, RepoDiff, Revisions},
        same_repository, without_credentials,
    },
    insight::installation::{overlay_settings, version_for},
    snapshot::installations::{self, Extent},
    stores::installations::load,
};

/// The keys of `argocd-cm` that an ArgoCD of the operator has as fields.
const OPERATOR_FIELDS: [(&str, &str); 4] = [
    ("resourceExclusions", "resource.exclusions"),
    ("resourceInclusions", "resource.inclusions"),
    (
        "resourceTrackingMethod",
        "application.resourceTrackingMethod",
    ),
    (
        "applicationInstanceLabelKey",
        "application.instanceLabelKey",
    ),
];

/// A file without any of these has no setting that the check needs.
const SETTING_WORDS: [&str; 8] = [
    "resource.exclusions",
    "resource.inclusions",
    "resource.customizations",
    "resourceExclusions",
    "resourceInclusions",
    "resourceTrackingMethod",
    "nstanceLabelKey",
    GITOPS_CONTROLLER,
];

/// The Argo CD of each namespace that has an Application.
pub(in crate::check) struct Instances(BTreeMap<String, Arc<Installation>>);

impl Instances {
    pub(in crate::check) fn of(&self, app: &Value) -> Arc<Installation> {
        let own = self.0.get(argocd_namespace(app));
        // A new Application has no status yet, and may be outside the namespace of its Argo CD.
        let found = if self.0.len() == 1 {
            self.0.values().next()
        } else {
            own
        };
        found.cloned().unwrap_or_default()
    }
}

impl Checker {
    /// Takes the stored records of the instances that read this repository, in place of the cluster's.
    pub(in crate::check) fn recall_installations(&mut self, revisions: &Revisions) {
        let remotes = Checkout::at(&revisions.root).remotes().unwrap_or_default();
        let is_this = |url: &String| {
            revisions.branch.is_in(url) || remotes.iter().any(|(_, own)| same_repository(own, url))
        };
        let mut stored = load(&self.ctx);
        stored.retain(|_, argocd| argocd.repositories.iter().any(is_this));
        self.inventory.set_installations(stored);
    }

    /// Returns the version of the oldest Argo CD, if all are known.
    pub(in crate::check) fn oldest_version(&self) -> Option<Release> {
        let inventory = &self.inventory;
        if self.has_cluster {
            let apps = inventory.apps.iter();
            apps.map(|app| version_for(inventory, app)).min()?
        } else {
            let stored = inventory.installations().values();
            stored.map(|argocd| argocd.version).min()?
        }
    }

    /// Reads the instances, unless the change reaches no Application.
    pub(in crate::check) async fn instances(&self, diff: &RepoDiff) -> Instances {
        if diff.apps.iter().all(|app| app.builds.is_none()) {
            return Instances(BTreeMap::new());
        }
        let mut all = if self.has_cluster {
            let reader = self.reader.as_ref();
            let read =
                || installations::read(&self.ctx, reader, &self.inventory, Extent::Everything);
            self.installations.get_or_init(read).await.clone()
        } else {
            self.inventory.installations().clone()
        };
        if all.is_empty() {
            let deployed = diff
                .apps
                .iter()
                .filter(|app| app.presence != Presence::Directory);
            for namespace in deployed.map(|app| argocd_namespace(app.manifest())) {
                all.entry(namespace.into()).or_insert_with(|| Installation {
                    namespace: namespace.into(),
                    ..Installation::default()
                });
            }
        }
        let is_known = |argocd: &Installation| argocd.settings.is_whole;
        let declared = diff.documents_with(&SETTING_WORDS, all.values().all(is_known));
        for argocd in all.values_mut() {
            add_settings(argocd, &declared);
            add_projects(argocd, diff, self.has_cluster);
            if !self.has_cluster {
                let used = diff.apps.iter().map(|app| destination_cluster(&app.old));
                argocd.destinations.extend(used.map(without_credentials));
            }
        }
        Instances(
            all.into_iter()
                .map(|(home, one)| (home, one.into()))
                .collect(),
        )
    }
}

/// Adds the settings that some documents agree on. They differ if the checkout is for several clusters.
fn add_settings(argocd: &mut Installation, documents: &[Value]) {
    let mut values = BTreeMap::<&String, Vec<&Value>>::new();
    let own = documents
        .iter()
        .filter(|document| ["", &*argocd.namespace].contains(&namespace(document)));
    let all: Vec<Value> = own.map(settings_in).collect();
    for (key, value) in all.iter().filter_map(Value::as_object).flatten() {
        values.entry(key).or_default().push(value);
    }
    let agreed = values
        .into_iter()
        .filter(|(_, values)| values.iter().all(|value| *value == values[0]));
    let data = agreed.map(|(key, values)| (key.clone(), values[0].clone()));
    overlay_settings(&mut argocd.settings, &data.collect());

    let binds_controller = |document: &Value| {
        kind(document) == "ClusterRoleBinding"
            && document["subjects"].to_string().contains(GITOPS_CONTROLLER)
    };
    if argocd.namespace == OPENSHIFT_GITOPS && documents.iter().any(binds_controller) {
        argocd.is_cluster_admin.get_or_insert(true);
    }
}

/// Returns the keys of `argocd-cm` in that ConfigMap, in an ArgoCD of the operator, or in the values of the chart.
fn settings_in(document: &Value) -> Value {
    if kind(document) == "ConfigMap" && name(document) == "argocd-cm" {
        return document["data"].clone();
    }
    if kind(document) == "ArgoCD" {
        let spec = &document["spec"];
        let mut data = json!({});
        for (field, key) in OPERATOR_FIELDS {
            if spec[field].is_string() {
                data[key] = spec[field].clone();
            }
        }
        if spec["extraConfig"].is_object() {
            json_patch::merge(&mut data, &spec["extraConfig"]);
        }
        return data;
    }
    // In an umbrella chart, the values are one level down.
    let nested = document.as_object().into_iter().flatten();
    let mut values = [document].into_iter().chain(nested.map(|(_, value)| value));
    values
        .find_map(|values| values.pointer("/configs/cm").cloned())
        .unwrap_or_default()
}

/// Adds the AppProjects that the change brings or edits and, without a cluster, those of the checkout.
fn add_projects(argocd: &mut Installation, diff: &RepoDiff, has_cluster: bool) {
    let mut manifests = Vec::new();
    if !has_cluster {
        manifests.extend(diff.declared_projects());
    }
    let builds = diff.apps.iter().filter_map(|app| app.build(Side::After));
    let rendered = builds.flat_map(|build| &build.objects);
    manifests.extend(rendered.filter(|one| kind(one) == "AppProject").cloned());
    for manifest in &manifests {
        if group(manifest) == "argoproj.io"
            && ["", &*argocd.namespace].contains(&namespace(manifest))
            && let Some(project) = Project::of(manifest)
        {
            argocd.projects.insert(name(manifest).into(), project);
        }
    }
}
