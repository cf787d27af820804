//! Generates an application's manifests from the files of a commit, as Argo CD's repo server does.
//! The lab needs no kustomize binary, so it supports only a part of a kustomization.

use serde::Deserialize;
use serde_json::{Value, json};

use super::git::Files;
use crate::lab::{kube::patch, objects::text};

/// Maximum depth of nested kustomizations, which ends a cycle.
const MAX_DEPTH: usize = 8;

/// The reason why manifests cannot be generated.
#[derive(Debug, thiserror::Error)]
pub(super) enum RenderError {
    #[error("{0}: no such file or directory")]
    Missing(String),
    #[error("{0}: {1}")]
    Yaml(String, #[source] crate::yaml::ReadError),
    #[error("{0}: the lab supports only namespace, resources and strategic merge patches: {1}")]
    Unsupported(String, #[source] Box<crate::yaml::Error>),
    #[error("{0}: a patch matches no resource")]
    NoTarget(String),
    #[error("{0}: cycle detected")]
    Cycle(String),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Kustomization {
    #[serde(rename = "apiVersion")]
    _version: Option<String>,
    #[serde(rename = "kind")]
    _kind: Option<String>,
    namespace: Option<String>,
    #[serde(default)]
    resources: Vec<String>,
    #[serde(default)]
    patches: Vec<PatchEntry>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PatchEntry {
    path: Option<String>,
    #[serde(default)]
    patch: String,
}

/// Returns the manifests of a directory: its kustomization's output, or else its YAML files.
pub(super) fn render(files: &Files, dir: &str) -> Result<Vec<Value>, RenderError> {
    if files.contains_key(&join(dir, "kustomization.yaml")) {
        return kustomize(files, dir, 0);
    }
    let own: Vec<&String> = files
        .keys()
        .filter(|file| {
            file.rsplit_once('/')
                .is_some_and(|(parent, _)| parent == dir)
        })
        .collect();
    if own.is_empty() {
        return Err(RenderError::Missing(dir.into()));
    }
    let mut manifests = Vec::new();
    for file in own {
        if matches!(file.rsplit('.').next(), Some("yaml" | "yml")) {
            manifests.extend(parse(file, read(files, file)?)?);
        }
    }
    Ok(manifests)
}

fn kustomize(files: &Files, dir: &str, depth: usize) -> Result<Vec<Value>, RenderError> {
    let file = join(dir, "kustomization.yaml");
    if depth > MAX_DEPTH {
        return Err(RenderError::Cycle(file));
    }
    let body = files.get(&file);
    let body = body.ok_or_else(|| RenderError::Missing(dir.into()))?;
    let kustomization: Kustomization = crate::yaml::from_str(body)
        .map_err(|err| RenderError::Unsupported(file.clone(), err.into()))?;
    let mut manifests = Vec::new();
    for resource in &kustomization.resources {
        let path = join(dir, resource);
        manifests.extend(match files.get(&path) {
            Some(body) => parse(&path, body)?,
            None => kustomize(files, &path, depth + 1)?,
        });
    }
    for entry in &kustomization.patches {
        let changes = match entry.path.as_ref().map(|path| join(dir, path)) {
            Some(path) => parse(&path, read(files, &path)?)?,
            None => parse(&file, &entry.patch)?,
        };
        for change in changes {
            let target = manifests.iter_mut().find(|manifest| {
                let same = |field: &&str| text(manifest, field) == text(&change, field);
                ["/kind", "/metadata/name"].iter().all(same)
            });
            let target = target.ok_or_else(|| RenderError::NoTarget(file.clone()))?;
            patch::strategic(target, &change);
        }
    }
    if let Some(namespace) = &kustomization.namespace {
        for manifest in &mut manifests {
            patch::merge(manifest, &json!({"metadata": {"namespace": namespace}}));
        }
    }
    Ok(manifests)
}

fn read<'f>(files: &'f Files, file: &str) -> Result<&'f String, RenderError> {
    let body = files.get(file);
    body.ok_or_else(|| RenderError::Missing(file.into()))
}

fn parse(file: &str, body: &str) -> Result<Vec<Value>, RenderError> {
    match crate::yaml::documents(body) {
        (documents, None) => Ok(documents),
        (_, Some(err)) => Err(RenderError::Yaml(file.into(), err)),
    }
}

/// Resolves a path that is relative to `dir`.
fn join(dir: &str, relative: &str) -> String {
    let mut parts = Vec::new();
    for part in dir.split('/').chain(relative.split('/')) {
        match part {
            "" | "." => {}
            ".." => drop(parts.pop()),
            name => parts.push(name),
        }
    }
    parts.join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn overlay(kustomization: &str) -> Result<Vec<Value>, RenderError> {
        let files = [
            ("base/kustomization.yaml", "resources: [web.yaml]"),
            ("base/web.yaml", "{kind: Deployment, metadata: {name: web}}"),
            ("prod/kustomization.yaml", kustomization),
        ];
        let files = files.map(|(path, body)| (path.to_owned(), body.to_owned()));
        render(&files.into(), "prod")
    }

    #[test]
    fn an_overlay_sets_the_namespace_and_patches_its_base() {
        let patch = "{kind: Deployment, metadata: {name: web}, spec: {replicas: 2}}";
        let rendered = overlay(&format!(
            "{{namespace: shop, resources: [../base], patches: [{{patch: '{patch}'}}]}}"
        ));
        let expected = json!({"kind": "Deployment", "metadata": {"name": "web", "namespace": "shop"}, "spec": {"replicas": 2}});
        assert_eq!(rendered.unwrap(), [expected]);
    }

    #[test]
    fn what_cannot_be_rendered_is_an_error() {
        for (kustomization, expected) in [
            ("resources: [gone.yaml]", "prod/gone.yaml: no such file"),
            ("resources: [.]", "cycle detected"),
            ("namePrefix: a-", "the lab supports only"),
            ("patches: [{patch: 'kind: Pod'}]", "matches no resource"),
        ] {
            let message = overlay(kustomization).unwrap_err().to_string();
            assert!(message.contains(expected), "{message}");
        }
    }
}
