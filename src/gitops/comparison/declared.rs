//! The Applications that a tree declares, for a comparison without a cluster.

use std::{collections::BTreeSet, path::Path};

use serde_json::{Value, json};

use super::{
    app_diff::{AppDiff, Presence},
    branch::Branch,
    render::{TreeRenderer, is_among},
    sets,
    tree::Tree,
};
use crate::{
    domain::{
        declared::{Declared, manifest::is_application, repo_path::is_within},
        edit::{EditOp, FieldEdit},
        json::name,
        repo_path::{file_name, parent},
    },
    gitops::{
        kustomize,
        repository::checkouts::Checkouts,
        source::{
            application::AppSource,
            defects::{Defect, defect_in},
        },
    },
};

/// Limits charts that render ever new Applications.
const MAX_APPS: usize = 2000;
/// If a checkout shows no Application, this many of its charts are rendered in search of some.
const MAX_GUESSES: usize = 10;

/// Returns the manifest of a declared object with the name and the namespace that it gets.
pub(super) fn placed(object: &Declared) -> Value {
    let mut manifest = object.manifest.clone();
    if let Some(metadata) = manifest
        .get_mut("metadata")
        .filter(|metadata| metadata.is_object())
    {
        metadata["name"] = object.name.as_str().into();
        metadata["namespace"] = object.namespace.as_str().into();
    }
    manifest
}

fn found(new: Value, file: &str, presence: Presence) -> AppDiff {
    AppDiff {
        new,
        file: file.into(),
        presence,
        ..AppDiff::default()
    }
}

/// Returns the Applications and ApplicationSets in the files, and what those generate. Each is `new`.
pub(super) fn in_files(tree: &Tree) -> Vec<AppDiff> {
    let mut all: Vec<(&Declared, AppDiff)> = Vec::new();
    for object in tree
        .applications()
        .iter()
        .filter(|object| is_application(&object.manifest))
    {
        all.extend(
            with_generated(
                found(placed(object), &object.path, Presence::Declared),
                tree,
            )
            .into_iter()
            .map(|app| (object, app)),
        );
    }
    let sources: BTreeSet<String> = all
        .iter()
        .flat_map(|(_, app)| AppSource::directories(&app.new))
        .collect();
    let listing: BTreeSet<&String> = all
        .iter()
        .filter_map(|(object, _)| object.trail.first())
        .filter(|dir| sources.contains(*dir))
        .collect();
    let mut apps: Vec<AppDiff> = Vec::new();
    for (object, mut app) in all {
        let is_listed = object
            .trail
            .first()
            .is_some_and(|dir| listing.contains(dir));
        let is_root = app.is_set()
            || object.kind() == "ApplicationSet"
            || AppSource::directories(&app.new)
                .iter()
                .any(|dir| listing.contains(dir));
        if !(listing.is_empty() || is_listed || is_root) {
            app.presence = Presence::Unlisted;
        }
        match apps
            .iter_mut()
            .find(|known| known.name() == app.name() && known.new["spec"] == app.new["spec"])
        {
            Some(known) if known.presence == Presence::Unlisted => *known = app,
            Some(_) => {}
            None => apps.push(app),
        }
    }
    apps
}

fn with_generated(app: AppDiff, tree: &Tree) -> Vec<AppDiff> {
    let generated = if app.is_set() {
        sets::generated(&app.new, tree)
    } else {
        Vec::new()
    };
    let named = generated
        .into_iter()
        .filter(|manifest| !name(manifest).is_empty());
    let mut all: Vec<AppDiff> = named
        .map(|manifest| found(manifest, &app.file, app.presence))
        .collect();
    all.push(app);
    all
}

/// Returns an Application that only renders a directory.
pub(super) fn for_directory(dir: &str, branch: &Branch) -> AppDiff {
    let dir = if dir.is_empty() { "." } else { dir };
    let source =
        json!({"repoURL": branch.urls.first(), "targetRevision": branch.name, "path": dir});
    found(
        json!({"kind": "Application", "metadata": {"name": dir}, "spec": {"source": source}}),
        "",
        Presence::Directory,
    )
}

/// Returns the directories that Helm renders: kustomizations with `helmCharts` first, then charts.
fn helm_directories(tree: &Tree) -> Vec<&str> {
    let with_charts = tree.search_kustomizations(&["helmCharts"]);
    let files = || tree.files().iter();
    let kustomizations = files().filter(|file| with_charts.contains(*file));
    let charts = files().filter(|file| file_name(file) == "Chart.yaml");
    kustomizations
        .chain(charts)
        .map(|file| parent(file))
        .collect()
}

/// Adds the Applications that Helm renders, for an Application or from a directory that none names.
pub(super) fn add_rendered(apps: &mut Vec<AppDiff>, renderer: &TreeRenderer<'_>) {
    let tree = renderer.tree;
    let helm_dirs = helm_directories(tree);
    let has_applications = |inputs: &[String]| {
        let marked = tree.application_files();
        inputs.iter().any(|file| {
            marked.contains(file)
                && !tree
                    .applications()
                    .iter()
                    .any(|object| object.path == *file)
        })
    };
    let has_other_roots = !apps.is_empty();
    let mut guesses = if has_other_roots { 0 } else { MAX_GUESSES };
    let mut unnamed = helm_dirs.iter();
    let mut read: BTreeSet<String> = BTreeSet::new();
    let mut next = 0;
    while next < MAX_APPS {
        let (root, presence) = match apps.get(next) {
            Some(app) => {
                next += 1;
                (app.new.clone(), app.presence)
            }
            None => {
                let Some(dir) = unnamed.find(|dir| !read.contains(**dir)) else {
                    return;
                };
                let mut root = for_directory(dir, renderer.branch).new;
                root["metadata"]["name"] = "root".into();
                // Beside other Applications, the values with which it is deployed are probably elsewhere.
                (
                    root,
                    if has_other_roots {
                        Presence::Unlisted
                    } else {
                        Presence::Declared
                    },
                )
            }
        };
        let sources = AppSource::all(&root);
        if helm_dirs.is_empty() && sources.iter().all(|source| source.chart().is_none()) {
            continue;
        }
        let inputs = renderer.inputs(&root);
        read.extend(inputs.iter().cloned());
        let uses_helm = sources.iter().any(|source| source.chart().is_some())
            || helm_dirs
                .iter()
                .any(|dir| inputs.iter().any(|path| path == dir));
        let has_inline = sources
            .iter()
            .any(|source| source.spec["helm"].to_string().contains("repoURL"));
        let is_guess = apps.is_empty() && guesses > 0;
        if !(uses_helm && (has_inline || has_applications(&inputs) || is_guess)) {
            continue;
        }
        guesses = guesses.saturating_sub(1);
        let file = inputs
            .iter()
            .find(|file| kustomize::is_file(file) || file_name(file) == "Chart.yaml")
            .cloned()
            .unwrap_or_default();
        let rendered = renderer.build_parts(&root).unwrap_or_default().objects;
        for object in rendered.into_iter().filter(is_application) {
            let is_known = apps.iter().any(|known| {
                known.name() == name(&object)
                    && (presence == Presence::Unlisted || known.new["spec"] == object["spec"])
            });
            if !is_known {
                let mut app = found(object, &file, presence);
                app.declared_in.clone_from(&inputs);
                apps.extend(with_generated(app, tree));
            }
        }
    }
}

/// Returns the files that look like an Application, and from which none could be read.
pub(super) fn mistyped(tree: &Tree) -> Vec<Defect> {
    let charts: Vec<String> = tree
        .files()
        .iter()
        .filter(|file| file_name(file) == "Chart.yaml")
        .map(|file| parent(file).into())
        .collect();
    let files = tree.application_files().iter().filter(|file| {
        !is_among(&charts, file)
            && !tree
                .applications()
                .iter()
                .any(|object| object.path == **file && is_application(&object.manifest))
    });
    files
        .filter_map(|file| defect_in(file, &tree.read(file)))
        .collect()
}

/// What the Applications of a directory take from it.
pub(crate) struct DeployedPaths {
    /// The directories of their sources.
    pub sources: BTreeSet<String>,
    /// The files that they read.
    pub files: BTreeSet<String>,
}

impl DeployedPaths {
    /// Returns `None` if no Application deploys from the directory, or if not all their paths are known.
    pub(crate) fn of(dir: &Path, checkouts: &Checkouts) -> Option<Self> {
        let tree = &Tree::at(dir);
        let branch = &Branch {
            urls: vec![dir.display().to_string()],
            name: "HEAD".into(),
            is_default: true,
        };
        // Whichever repository and branch a source names, its path may be meant for this directory.
        let localize = |app: &mut Value| {
            for source in AppSource::all(app)
                .iter()
                .filter(|source| source.chart().is_none())
            {
                for (key, value) in [
                    ("repoURL", &branch.urls[0]),
                    ("targetRevision", &branch.name),
                ] {
                    FieldEdit {
                        path: source.field.clone().keys(&[key]),
                        op: EditOp::Set(value.as_str().into()),
                    }
                    .apply(app)
                    .ok();
                }
            }
        };
        let renderer = TreeRenderer {
            tree,
            branch,
            checkouts,
            changed: &[],
        };
        let mut apps = in_files(tree);
        apps.iter_mut().for_each(|app| localize(&mut app.new));
        add_rendered(&mut apps, &renderer);
        let mut paths = Self {
            sources: BTreeSet::new(),
            files: BTreeSet::new(),
        };
        for app in &mut apps {
            localize(&mut app.new);
            let sources = AppSource::all(&app.new);
            if sources
                .iter()
                .any(|source| source.spec.get("path").is_some_and(Value::is_null))
            {
                return None;
            }
            let dirs = AppSource::directories(&app.new);
            if sources
                .iter()
                .any(|source| source.spec["plugin"].is_object())
            {
                paths.files.extend(
                    tree.files()
                        .iter()
                        .filter(|file| dirs.iter().any(|dir| is_within(dir, file)))
                        .cloned(),
                );
            }
            paths
                .sources
                .extend(dirs.into_iter().filter(|source| dir.join(source).is_dir()));
            paths.files.extend(renderer.inputs(&app.new));
            paths.files.insert(app.file.clone());
        }
        (!paths.sources.is_empty()).then_some(paths)
    }
}
