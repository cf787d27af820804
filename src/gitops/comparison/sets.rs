//! Renders an ApplicationSet to the Applications that it generates.

use super::{
    app_diff::{BuildError, Built},
    branch::Branch,
    tree::Tree,
};
use crate::{
    domain::{
        declared::{
            Documents,
            application_set::{Generated, generate, git_generators, parameter_files},
            manifest::namespace,
        },
        edit::FieldPath,
        json::{name, text},
    },
    gitops::rendering::Build,
    yaml,
};
use serde_json::{Value, json};

/// The finalizer with which an Application takes its objects with it.
pub(super) const FINALIZER: &str = "resources-finalizer.argocd.argoproj.io";

pub(super) fn generated(set: &Value, tree: &Tree) -> Vec<Generated> {
    let mut files: Documents = tree
        .files()
        .iter()
        .map(|file| (file.clone(), Vec::new()))
        .collect();
    let parsed: Vec<_> = parameter_files(set, &files)
        .into_iter()
        .map(|file| (file.to_owned(), yaml::documents(&tree.read(file)).0))
        .collect();
    files.extend(parsed);
    let mut all = generate(set, &[&files]);
    for Generated { manifest, .. } in all
        .iter_mut()
        .filter(|app| app.manifest["metadata"].is_object())
    {
        manifest["apiVersion"] = "argoproj.io/v1alpha1".into();
        manifest["kind"] = "Application".into();
        manifest["metadata"]["namespace"] = namespace(set).into();
        if set["spec"]["syncPolicy"]["preserveResourcesOnDeletion"] != true {
            manifest["metadata"]["finalizers"] = json!([FINALIZER]);
        }
    }
    all
}

/// Returns why a generated Application is not known in full.
pub(super) fn doubt(app: &Generated) -> Option<String> {
    let open = FieldPath::leaves(&app.manifest["spec"])
        .into_iter()
        .find(|(_, value)| value.is_null());
    app.unknown
        .clone()
        .or_else(|| open.map(|(path, _)| format!("the value of spec.{path}")))
}

/// Whether it has a generator that may read the branch.
pub(super) fn reads(set: &Value, branch: &Branch) -> bool {
    git_generators(&set["spec"]).iter().any(|git| {
        let (url, revision) = (text(&git["repoURL"]), text(&git["revision"]));
        url.contains("{{") || revision.contains("{{") || branch.is_followed_by(url, revision)
    })
}

/// Whether only the Git host or a plugin knows the repositories that it reads.
pub(super) fn is_opaque(set: &Value) -> bool {
    FieldPath::leaves(&set["spec"]["generators"])
        .iter()
        .any(|(path, _)| {
            path.key_names()
                .iter()
                .any(|key| ["scmProvider", "pullRequest", "plugin"].contains(key))
        })
}

pub(super) fn build(set: &Value, tree: &Tree, branch: &Branch, changed: &[String]) -> Built {
    if !git_generators(&set["spec"])
        .iter()
        .all(|git| branch.is_followed_by(text(&git["repoURL"]), text(&git["revision"])))
    {
        return Err(BuildError::Unknown(
            "a generator reads another branch".into(),
        ));
    }
    let mut build = Build::default();
    for app in generated(set, tree) {
        if let Some(doubt) = doubt(&app).or_else(|| {
            name(&app.manifest)
                .is_empty()
                .then(|| "its template".into())
        }) {
            let reason = format!("its Applications depend on {doubt}");
            if app
                .parameter_file
                .is_some_and(|file| changed.contains(&file))
            {
                return Err(BuildError::Unknown(reason));
            }
            build.approximation = Some(reason);
        }
        build.objects.push(app.manifest);
    }
    Ok(build)
}
