//! Lays the applications' manifests out as files, as a person would write them.

use serde_json::{Value, json};
use serde_saphyr::SerializeError;

use super::git::Files;
use crate::lab::{
    kube::kinds::of_kind,
    objects::text,
    world::{World, git_store::Item},
};

/// The application that deploys the others.
pub(super) const ROOT_APP: &str = "root";
/// Its directory.
pub(super) const ROOT_PATH: &str = "argocd/applications";

const README: &str = "# The lab's manifests

Argo CD deploys the branch `main`. `argocd/applications` has an Application for each directory in
`apps` and `infrastructure`. This repository belongs to redbutton's simulated lab.
";

/// The prefixes of the annotations that people write. Controllers add the others.
const WRITTEN_ANNOTATIONS: [&str; 4] = [
    "argocd.argoproj.io/sync-options",
    "cert-manager.io/",
    "redbutton/",
    "route.openshift.io/",
];

/// Returns the files of a commit in which each application has these resources.
pub(super) fn files(world: &World, apps: &[(&Value, &[Item])]) -> Result<Files, SerializeError> {
    let mut files = Files::from([("README.md".to_owned(), README.to_owned())]);
    for (app, items) in apps {
        let name = text(app, "/metadata/name");
        let path = text(app, "/spec/source/path");
        let is_kustomized = name != ROOT_APP;
        let base = path.strip_suffix("/overlays/prod");
        let dir = base.map_or_else(|| path.to_owned(), |app| format!("{app}/base"));
        let mut resources = Vec::new();
        for item in *items {
            let file = file_name(item);
            let manifest = written(world, item, !is_kustomized);
            let header = format!("# Deployed by the Argo CD application {name}.\n");
            let body = crate::yaml::to_string(&manifest)?;
            files.insert(format!("{dir}/{file}"), header + &body);
            resources.push(file);
        }
        if !is_kustomized {
            continue;
        }
        if base.is_some() {
            let listed = std::mem::replace(&mut resources, vec!["../../base".to_owned()]);
            let file = format!("{dir}/kustomization.yaml");
            files.insert(file, kustomization(None, &listed)?);
        }
        let namespace = Some(text(app, "/spec/destination/namespace"));
        let file = format!("{path}/kustomization.yaml");
        files.insert(file, kustomization(namespace, &resources)?);
    }
    Ok(files)
}

fn file_name(item: &Item) -> String {
    match item.key() {
        ("Application", _, name) => format!("{name}.yaml"),
        ("PersistentVolumeClaim", _, name) => format!("{name}-pvc.yaml"),
        (kind, _, name) => format!("{name}-{}.yaml", kind.to_lowercase()),
    }
}

fn kustomization(namespace: Option<&str>, resources: &[String]) -> Result<String, SerializeError> {
    let mut out = json!({"apiVersion": "kustomize.config.k8s.io/v1beta1", "kind": "Kustomization"});
    if let Some(namespace) = namespace {
        out["namespace"] = json!(namespace);
    }
    out["resources"] = json!(resources);
    crate::yaml::to_string(&out)
}

/// Returns a manifest with its fields in the usual order and without defaults.
fn written(world: &World, item: &Item, with_namespace: bool) -> Value {
    let (kind, namespace, name) = item.key();
    let version = of_kind(kind).map(|kind| kind.api_version());
    let mut out = json!({"apiVersion": version, "kind": kind, "metadata": {"name": name}});
    if with_namespace {
        out["metadata"]["namespace"] = json!(namespace);
    }
    if let Some(labels) = item.manifest["metadata"].get("labels") {
        out["metadata"]["labels"] = labels.clone();
    }
    let live = world.find(kind, namespace, name).unwrap_or_default();
    for (key, value) in live["metadata"]["annotations"]
        .as_object()
        .into_iter()
        .flatten()
    {
        if WRITTEN_ANNOTATIONS
            .iter()
            .any(|prefix| key.starts_with(prefix))
        {
            out["metadata"]["annotations"][key] = value.clone();
        }
    }
    out["spec"] = item.manifest["spec"].clone();
    tidy(&mut out["spec"]);
    out
}

fn tidy(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|key, value| !is_default(key, value));
            if let Some(replicas) = fields.shift_remove("replicas") {
                fields.shift_insert(0, "replicas".into(), replicas);
            }
            fields.values_mut().for_each(tidy);
        }
        Value::Array(items) => items.iter_mut().for_each(tidy),
        _ => {}
    }
}

fn is_default(key: &str, value: &Value) -> bool {
    match key {
        "imagePullPolicy" => value == "IfNotPresent",
        "restartPolicy" => value == "Always",
        "schedulerName" => value == "default-scheduler",
        "scheme" => value == "HTTP",
        "successThreshold" => value == 1,
        "terminationGracePeriodSeconds" => value == 30,
        "resources" | "securityContext" => *value == json!({}),
        "volumeMounts" | "volumes" => *value == json!([]),
        _ => false,
    }
}
