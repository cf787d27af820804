//! Reads how each Argo CD is set up. What cannot be read keeps the value that it last had.

use std::collections::BTreeSet;

use futures::future::join_all;
use serde_json::Value;

use super::manifests::whole::readable;
use crate::{
    context::{Ctx, backends::argo_settings},
    domain::{
        Key, ObjectRef,
        installation::{Installation, Installations, Project, Release},
        json::{items, name, text},
    },
    insight::installation::{self, home_of, settings_of},
    inventory::Inventory,
    sources::{
        argocd,
        kube::{KubeReader, Permission},
    },
    stores::installations::{load, save},
    text::git_url::without_credentials,
};

/// Selects the Secrets that register a cluster.
const CLUSTER_SECRETS: &str = "labelSelector=argocd.argoproj.io%2Fsecret-type%3Dcluster";
/// The end of the name of the Secret with which the operator registers Argo CD's own cluster.
const OWN_CLUSTER_SECRET: &str = "-default-cluster-config";

/// How much to read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extent {
    /// What the dialogs and the diagnosis need.
    Settings,
    /// Also what the check of a push needs.
    Everything,
}

/// Returns the namespaces of the instances that have an Application.
pub(crate) fn namespaces(inventory: &Inventory) -> BTreeSet<String> {
    let apps = inventory.apps.iter();
    apps.map(|app| home_of(app).into()).collect()
}

/// Reads each instance from the cluster or the dump, and stores the result.
pub(crate) async fn read(
    ctx: &Ctx,
    reader: Option<&KubeReader>,
    inventory: &Inventory,
    extent: Extent,
) -> Installations {
    let mut ctx = ctx.clone();
    // The kubeconfig's current context may have changed since the cluster was read.
    ctx.globals.context = reader.map(|reader| reader.context().into());
    let mut inventory = inventory.clone();
    if reader.is_some() {
        inventory.set_installations(load(&ctx));
    }
    let source = Source {
        ctx: &ctx,
        reader,
        inventory: &inventory,
    };
    let reads = namespaces(&inventory)
        .into_iter()
        .map(|namespace| source.instance(namespace, extent));
    let instances = join_all(reads.collect::<Vec<_>>()).await.into_iter();
    let all = instances.map(|one| (one.namespace.clone(), one)).collect();
    if reader.is_some() && !inventory.apps.is_empty() {
        save(&ctx, &all);
    }
    all
}

#[derive(Clone, Copy)]
struct Source<'a> {
    ctx: &'a Ctx,
    reader: Option<&'a KubeReader>,
    inventory: &'a Inventory,
}

impl Source<'_> {
    async fn instance(self, namespace: String, extent: Extent) -> Installation {
        let mut argocd = installation::of(self.inventory, &namespace);
        let config_maps = ["argocd-cm", "argocd-cmd-params-cm"]
            .map(|name| ObjectRef::new("ConfigMap", &namespace, name));
        let found = readable(self.ctx, self.reader, self.inventory, config_maps.to_vec()).await;
        let [settings, parameters] = config_maps.map(|object| found.get(&object));
        if let Some(settings) = settings {
            argocd.settings = settings_of(&settings["data"]);
            argocd.settings.diffs_on_server =
                parameters.is_some_and(|own| own["data"]["controller.diff.server.side"] == "true");
        }
        if extent == Extent::Settings {
            return argocd;
        }
        let (projects, has_other_clusters, is_cluster_admin, versions) = tokio::join!(
            self.projects(&namespace),
            self.has_other_clusters(&namespace),
            self.is_cluster_admin(&argocd),
            self.versions(&namespace),
        );
        // Argo CD creates the project `default`, so one without any runs in another cluster.
        if let Some(projects) = projects.filter(|all| !all.is_empty()) {
            let named = projects
                .iter()
                .filter_map(|manifest| Some((name(manifest).into(), project_of(manifest)?)));
            argocd.projects = named.collect();
            argocd.has_all_projects =
                self.reader.is_some() && argocd.projects.len() == projects.len();
            argocd.has_other_clusters = has_other_clusters;
        }
        argocd.is_cluster_admin = is_cluster_admin.or(argocd.is_cluster_admin);
        if let Some(versions) = versions {
            argocd.helm = Release::find(text(&versions["HelmVersion"]));
            argocd.kustomize = Release::find(text(&versions["KustomizeVersion"]));
        }
        argocd
    }

    async fn projects(self, namespace: &str) -> Option<Vec<Value>> {
        let Some(reader) = self.reader else {
            let mut objects = self.inventory.objects_of_kind("AppProject");
            objects.retain(|project| project.key.namespace == namespace);
            let found = readable(self.ctx, None, self.inventory, objects).await;
            return Some(found.into_values().collect());
        };
        let path = format!("/apis/argoproj.io/v1alpha1/namespaces/{namespace}/appprojects");
        list(reader, &path, "", false).await
    }

    /// The names of the clusters are inside their Secrets, of which only the metadata is read.
    async fn has_other_clusters(self, namespace: &str) -> Option<bool> {
        let path = format!("/api/v1/namespaces/{namespace}/secrets");
        let secrets = list(self.reader?, &path, CLUSTER_SECRETS, true).await?;
        Some(
            secrets
                .iter()
                .any(|one| !name(one).ends_with(OWN_CLUSTER_SECRET)),
        )
    }

    async fn is_cluster_admin(self, argocd: &Installation) -> Option<bool> {
        let account = Key::new(&argocd.namespace, argocd.controller.as_ref()?);
        let everything = Permission {
            verb: "*",
            group: "*",
            resource: "*",
            ..Permission::default()
        };
        self.reader?.account_may(&account, everything).await.ok()
    }

    /// Only an Argo CD account can ask for the versions of Helm and kustomize.
    async fn versions(self, namespace: &str) -> Option<Value> {
        self.reader?;
        let is_its_api = |name: &str| {
            let mut apps = self.inventory.apps.iter();
            apps.any(|app| app.instance == name && home_of(app) == namespace)
        };
        let config = self
            .ctx
            .config
            .argocd
            .iter()
            .find(|one| is_its_api(&one.name))?;
        let settings = argo_settings(self.ctx, config).await.ok()?;
        argocd::versions(&settings).await.ok()
    }
}

fn project_of(manifest: &Value) -> Option<Project> {
    let mut project = Project::of(manifest)?;
    for url in &mut project.source_repos {
        *url = without_credentials(url);
    }
    Some(project)
}

/// Returns the items at an API path, unless they cannot be read.
pub(crate) async fn list(
    reader: &KubeReader,
    path: &str,
    query: &str,
    metadata_only: bool,
) -> Option<Vec<Value>> {
    let mut all = Vec::new();
    let add = |page: &str| {
        let page: Value = serde_json::from_str(page).unwrap_or_default();
        all.extend_from_slice(items(&page["items"]));
    };
    reader
        .visit_pages(path, query, metadata_only, add)
        .await
        .ok()?;
    Some(all)
}
