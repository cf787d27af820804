//! Renders an ApplicationSet to the Applications that it generates.

use std::collections::BTreeSet;

use super::{
    app_diff::{BuildError, Built, UNEXPANDED, doubt},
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
        fate::APP_FINALIZER,
        json::{name, text},
        repo_path::parent,
    },
    gitops::source::{application::AppSource, rendering::Build},
    yaml,
};
use serde_json::{Value, json};

/// Whether a generated Application has the paths of its sources in place of its name.
pub(super) fn is_named_by_path(app: &Value) -> bool {
    app[UNEXPANDED]["name"] == true
}

/// Returns the Applications of a set. One that has neither a known name nor a known path has no name.
pub(super) fn generated(set: &Value, tree: &Tree) -> Vec<Value> {
    let mut files = listed_files(tree);
    let parsed: Vec<_> = parameter_files(set, &files)
        .into_iter()
        .map(|file| (file.to_owned(), yaml::readable_documents(&tree.read(file))))
        .collect();
    files.extend(parsed);
    let mut all: Vec<Value> = Vec::new();
    for Generated {
        mut manifest,
        unknown,
        inputs,
        ..
    } in generate(set, &[&files])
    {
        // Such an Application has no known name, and is not therefore absent.
        if !manifest["metadata"].is_object() {
            manifest = json!({"metadata": {}, "spec": manifest["spec"]});
        }
        manifest["apiVersion"] = "argoproj.io/v1alpha1".into();
        manifest["kind"] = "Application".into();
        manifest["metadata"]["namespace"] = namespace(set).into();
        if set["spec"]["syncPolicy"]["preserveResourcesOnDeletion"] != true {
            manifest["metadata"]["finalizers"] = json!([APP_FINALIZER]);
        }
        let open = FieldPath::leaves(&manifest["spec"])
            .into_iter()
            .find(|(_, value)| value.is_null());
        let open = open.map(|(path, _)| format!("the value of spec.{path}"));
        if let Some(reason) = unknown.or(open) {
            let lacks_name = name(&manifest).is_empty();
            manifest[UNEXPANDED] = json!({"reason": reason, "inputs": inputs, "name": lacks_name});
            if lacks_name {
                let paths = AppSource::directories(&manifest).join("+");
                let is_taken = all.iter().any(|other| name(other) == paths);
                manifest["metadata"]["name"] = if is_taken { "" } else { &paths }.into();
            }
        }
        all.push(manifest);
    }
    all
}

/// Returns the files from which a set takes parameters.
pub(super) fn inputs(set: &Value, tree: &Tree) -> Vec<String> {
    parameter_files(set, &listed_files(tree))
        .into_iter()
        .map(String::from)
        .collect()
}

fn listed_files(tree: &Tree) -> Documents {
    tree.files()
        .iter()
        .map(|file| (file.clone(), Vec::new()))
        .collect()
}

/// Whether it has a generator that may read the branch.
pub(super) fn reads(set: &Value, branch: &Branch) -> bool {
    git_generators(&set["spec"]).iter().any(|git| {
        let url = text(&git["repoURL"]);
        let revision = text(&git["revision"]);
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

pub(super) fn build(set: &Value, tree: &Tree, branch: &Branch) -> Built {
    if !git_generators(&set["spec"])
        .iter()
        .all(|git| branch.is_followed_by(text(&git["repoURL"]), text(&git["revision"])))
    {
        return Err(BuildError::Unknown(
            "a generator reads another branch".into(),
        ));
    }
    let mut build = Build::default();
    // A generator that was not run may have one for Git inside.
    let mut directories = BTreeSet::new();
    if !git_generators(&set["spec"]).is_empty() {
        directories.extend(tree.files().iter().map(|file| parent(file)));
    }
    for app in generated(set, tree) {
        if name(&app).is_empty() {
            let reason = doubt(&app).unwrap_or("its template");
            build.add_unrendered(
                format!("its Applications depend on {reason}"),
                (app.to_string(), &directories),
            );
        } else {
            build.objects.push(app);
        }
    }
    Ok(build)
}
