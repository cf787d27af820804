//! Finds and parses the manifests of a directory.

use std::{
    collections::{BTreeSet, VecDeque},
    fs,
    path::Path,
};

use serde_json::Value;

use crate::{
    domain::{Documents, application_set::parameter_files, repo_path::inside},
    gitops::{
        cache::without_schemas,
        kustomize::is_file as is_kustomization,
        repository::{
            checkout::Checkout,
            draft::{child, file_name, parent},
            git,
            version::FileKind,
        },
        source::target::kind,
    },
    yaml,
};

/// The most entries that are searched outside a checkout, where the directory may be a home.
const MAX_ENTRIES: usize = 20_000;
const MAX_FILE_BYTES: u64 = 8 << 20;
const EXTENSIONS: [&str; 3] = [".yaml", ".yml", ".json"];

/// The files of a directory, by their paths from it.
#[derive(Default)]
pub(super) struct Files {
    pub documents: Documents,
    pub unread: Vec<String>,
    pub is_partial: bool,
}

/// Lists the files that Git does not ignore, and parses the manifests outside Helm charts.
pub(super) fn read(root: &Path, is_checkout: bool) -> Files {
    let mut is_partial = false;
    let paths = is_checkout.then(|| tracked(root)).flatten();
    let paths = paths.unwrap_or_else(|| walk(root, &mut is_partial));
    Files {
        is_partial,
        ..parse(&Checkout::at(root), &paths, &|_| true)
    }
}

/// Parses the wanted manifests among some paths, and the files with the parameters of ApplicationSets.
pub(super) fn parse(
    checkout: &Checkout,
    paths: &BTreeSet<String>,
    is_wanted: &dyn Fn(&str) -> bool,
) -> Files {
    let mut files = Files::default();
    let charts = paths.iter().filter(|path| file_name(path) == "Chart.yaml");
    let of_charts: Vec<String> = charts
        .flat_map(|path| ["crds", "templates"].map(|dir| child(parent(path), dir)))
        .collect();
    for path in paths {
        files.documents.insert(path.clone(), Vec::new());
        let is_manifest =
            EXTENSIONS.iter().any(|end| path.ends_with(end)) || is_kustomization(path);
        if !is_manifest
            || !is_wanted(path)
            || of_charts.iter().any(|dir| inside(dir, path).is_some())
        {
            continue;
        }
        let Some(text) = contents(checkout, path, &mut files.unread) else {
            continue;
        };
        let is_object = text.contains("apiVersion") || is_kustomization(path);
        let may_be_json_patch = text.contains("op:") || text.contains("\"op\"");
        // The values of a chart can decide the names of its objects.
        let renames_release = text.contains("nameOverride:");
        if is_object || may_be_json_patch || renames_release {
            let (documents, error) = yaml::documents(&without_schemas(&text).unwrap_or(text));
            let error = error.filter(|_| is_object);
            files.unread.extend(error.map(|_| path.clone()));
            let documents = documents.into_iter().flat_map(unlisted);
            files.documents.insert(path.clone(), documents.collect());
        }
    }
    read_parameters(checkout, &mut files);
    files
}

/// Parses the files that ApplicationSets take parameters from.
fn read_parameters(checkout: &Checkout, files: &mut Files) {
    let sets = files.documents.values().flatten();
    let sets = sets.filter(|manifest| kind(manifest) == "ApplicationSet");
    let paths = sets.flat_map(|set| parameter_files(set, &files.documents));
    let paths: BTreeSet<String> = paths.map(str::to_owned).collect();
    for path in paths {
        if files.documents.get(&path).is_some_and(Vec::is_empty)
            && !files.unread.contains(&path)
            && let Some(text) = contents(checkout, &path, &mut files.unread)
        {
            files.documents.insert(path, yaml::documents(&text).0);
        }
    }
}

/// Returns the text of a regular file, or adds the file to `unread`.
fn contents(checkout: &Checkout, path: &str, unread: &mut Vec<String>) -> Option<String> {
    // A symbolic link can lead out of the checkout.
    if checkout.kind(path) != Some(FileKind::File) {
        return None;
    }
    let on_disk = checkout.root().join(path).metadata();
    let is_large = on_disk.is_ok_and(|metadata| metadata.len() > MAX_FILE_BYTES);
    let bytes = (!is_large).then(|| checkout.contents(path).ok());
    let Some(bytes) = bytes.flatten() else {
        unread.push(path.to_owned());
        return None;
    };
    Some(String::from_utf8_lossy(&bytes).into_owned())
}

/// Returns the items of a List, or else the document.
pub(in crate::gitops) fn unlisted(mut document: Value) -> Vec<Value> {
    let is_list = kind(&document).ends_with("List");
    match document.get_mut("items") {
        Some(Value::Array(items)) if is_list => std::mem::take(items),
        _ => vec![document],
    }
}

/// Returns the files that Git tracks or would track.
fn tracked(root: &Path) -> Option<BTreeSet<String>> {
    let listing = git::run(root, &["ls-files", "-z", "-co", "--exclude-standard"]).ok()?;
    Some(listing.split_terminator('\0').map(str::to_owned).collect())
}

/// Returns the files that are not hidden, the nearest first until the limit.
fn walk(root: &Path, is_partial: &mut bool) -> BTreeSet<String> {
    let mut paths = BTreeSet::new();
    let mut dirs = VecDeque::from([String::new()]);
    let mut seen = 0;
    while let Some(dir) = dirs.pop_front() {
        let entries = fs::read_dir(root.join(&dir)).into_iter().flatten();
        for entry in entries.flatten() {
            seen += 1;
            if seen > MAX_ENTRIES {
                *is_partial = true;
                return paths;
            }
            let name = entry.file_name().into_string().ok();
            let Some(name) = name.filter(|name| !name.starts_with('.')) else {
                continue;
            };
            if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                dirs.push_back(child(&dir, &name));
            } else {
                paths.insert(child(&dir, &name));
            }
        }
    }
    paths
}

/// Lists the files of a directory that stands for a repository.
pub(in crate::gitops) fn list(root: &Path) -> BTreeSet<String> {
    let listed = root.join(".git").exists().then(|| tracked(root)).flatten();
    listed.unwrap_or_else(|| walk(root, &mut false))
}
