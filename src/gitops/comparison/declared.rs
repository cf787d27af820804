//! The Applications that a tree declares, for a comparison without a cluster.

use std::{collections::BTreeSet, path::Path};

use serde_json::{Value, json};

use super::{
    app_diff::{AppDiff, Presence},
    branch::Branch,
    render::TreeRenderer,
    sets,
    tree::Tree,
};
use crate::{
    domain::{
        declared::{
            Declared,
            manifest::{is_application, kind},
            repo_path::{is_within, join},
        },
        edit::{EditOp, FieldEdit},
        json::name,
    },
    gitops::{
        application::AppSource,
        checkouts::Checkouts,
        draft::{child, parent},
        kustomize::{self, Inputs},
    },
};

/// Limits charts that render ever new Applications.
const MAX_APPS: usize = 2000;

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

pub(super) fn directories(app: &Value) -> Vec<String> {
    AppSource::all(app)
        .iter()
        .filter(|source| !source.path().is_empty())
        .filter_map(|source| join("", source.path()))
        .collect()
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
        .flat_map(|(_, app)| directories(&app.new))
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
            || directories(&app.new)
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
    let generated = generated
        .into_iter()
        .filter(|one| kind(&one.manifest) == "Application")
        .map(|mut one| {
            let presence = if sets::doubt(&one).is_some() {
                Presence::Unlisted
            } else {
                app.presence
            };
            if name(&one.manifest).is_empty() {
                one.manifest["metadata"]["name"] = directories(&one.manifest).concat().into();
            }
            found(one.manifest, &app.file, presence)
        });
    let mut all: Vec<AppDiff> = generated.collect();
    all.push(app);
    all
}

/// Returns an Application that only renders a directory.
fn for_directory(dir: &str, branch: &Branch) -> AppDiff {
    let dir = if dir.is_empty() { "." } else { dir };
    let source =
        json!({"repoURL": branch.urls.first(), "targetRevision": branch.name, "path": dir});
    found(
        json!({"kind": "Application", "metadata": {"name": dir}, "spec": {"source": source}}),
        "",
        Presence::Directory,
    )
}

/// Adds the Applications that charts render. A chart that no Application names is rendered with its own values.
pub(super) fn add_from_charts(apps: &mut Vec<AppDiff>, renderer: &TreeRenderer<'_>) {
    let tree = renderer.tree;
    let templates = tree
        .files()
        .iter()
        .filter_map(|file| Some((file.split_once("templates/")?.0.trim_end_matches('/'), file)));
    let with_apps = templates.filter(|(chart, file)| {
        tree.files().contains(&child(chart, "Chart.yaml"))
            && tree.read(file).contains("kind: Application")
    });
    let charts: BTreeSet<&str> = with_apps.map(|(chart, _)| chart).collect();
    let (mut next, mut unnamed) = (0, charts.clone());
    while next < MAX_APPS {
        let (parent, presence) = match apps.get(next) {
            Some(app) => (app.new.clone(), app.presence),
            None => {
                let Some(chart) = unnamed.first() else { return };
                let mut root = for_directory(chart, renderer.branch).new;
                root["metadata"]["name"] = "root".into();
                (root, Presence::Unlisted)
            }
        };
        next = apps.len().min(next + 1);
        let Some(chart) = directories(&parent)
            .into_iter()
            .find(|dir| charts.contains(dir.as_str()))
        else {
            continue;
        };
        unnamed.remove(chart.as_str());
        for object in renderer
            .build(&parent)
            .unwrap_or_default()
            .objects
            .into_iter()
            .filter(is_application)
        {
            if !apps.iter().any(|known| {
                known.name() == name(&object)
                    && (presence == Presence::Unlisted || known.new["spec"] == object["spec"])
            }) {
                apps.extend(with_generated(
                    found(object, &child(&chart, "Chart.yaml"), presence),
                    tree,
                ));
            }
        }
    }
}

/// Returns each kustomization that can be built alone, with its inputs.
pub(super) fn kustomizations(tree: &Tree) -> Vec<(&str, Inputs)> {
    let draft = tree.draft();
    let files = tree
        .files()
        .iter()
        .filter(|file| kustomize::is_file(file) && !kustomize::is_component(&draft, file));
    files
        .map(|file| {
            (
                parent(file),
                Inputs::of(&draft, parent(file), None).unwrap_or_default(),
            )
        })
        .collect()
}

/// Adds the kustomizations that none of the `known` directories is.
pub(super) fn add_kustomizations(
    apps: &mut Vec<AppDiff>,
    known: &[String],
    renderer: &TreeRenderer<'_>,
) {
    let named: Vec<String> = apps.iter().flat_map(|app| directories(&app.new)).collect();
    let all = kustomizations(renderer.tree);
    let others = all
        .iter()
        .filter(|(dir, _)| !named.iter().chain(known).any(|named| named == dir));
    apps.extend(others.map(|(dir, _)| for_directory(dir, renderer.branch)));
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
        add_from_charts(&mut apps, &renderer);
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
            let dirs = directories(&app.new);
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
