//! Finds and parses the manifests of a directory.

use std::{
    collections::{BTreeSet, VecDeque},
    fs,
    path::Path,
};

use serde_json::Value;

use crate::{
    domain::{
        Documents,
        application_set::parameter_files,
        repo_path::{file_name, inside, parent},
    },
    gitops::{
        cache::without_schemas,
        kustomize::is_file as is_kustomization,
        repository::{checkout::Checkout, draft::child, git, version::FileKind},
        source::target::kind,
    },
    yaml,
};

/// The most entries that are searched outside a checkout, where the directory may be a home.
const MAX_ENTRIES: usize = 20_000;
const MAX_FILE_BYTES: u64 = 8 << 20;
const EXTENSIONS: [&str; 3] = [".yaml", ".yml", ".json"];

/// The paths of the files in a directory.
pub(in crate::gitops) struct Listing {
    pub paths: BTreeSet<String>,
    /// Whether the directory has too many files to list them all.
    pub is_partial: bool,
}

impl Listing {
    /// Lists the files that Git does not ignore. Outside a checkout, it lists those that are not hidden.
    pub(in crate::gitops) fn of(root: &Path) -> Self {
        let tracked = root.join(".git").exists().then(|| tracked(root)).flatten();
        tracked.map_or_else(
            || walk(root),
            |paths| Self {
                paths,
                is_partial: false,
            },
        )
    }
}

/// The files of a directory, by their paths from it.
#[derive(Default)]
pub(in crate::gitops) struct Files {
    pub documents: Documents,
    pub unread: Vec<String>,
}

impl Files {
    /// Parses the wanted manifests outside Helm charts, and the files with the parameters of ApplicationSets.
    pub(in crate::gitops) fn parse(
        checkout: &Checkout,
        paths: &BTreeSet<String>,
        is_wanted: &dyn Fn(&str) -> bool,
    ) -> Self {
        let mut files = Self::default();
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
                if is_object && error.is_some() {
                    files.unread.push(path.clone());
                }
                let documents = documents.into_iter().flat_map(unlisted);
                files.documents.insert(path.clone(), documents.collect());
            }
        }
        read_parameters(checkout, &mut files);
        files
    }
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
            files
                .documents
                .insert(path, yaml::readable_documents(&text));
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
    let (text, ..) = encoding_rs::UTF_8.decode(&bytes);
    Some(text.into_owned())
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
fn walk(root: &Path) -> Listing {
    let mut paths = BTreeSet::new();
    let mut dirs = VecDeque::from([String::new()]);
    let mut seen = 0;
    while let Some(dir) = dirs.pop_front() {
        let entries = fs::read_dir(root.join(&dir)).into_iter().flatten();
        for entry in entries.flatten() {
            seen += 1;
            if seen > MAX_ENTRIES {
                return Listing {
                    paths,
                    is_partial: true,
                };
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
    Listing {
        paths,
        is_partial: false,
    }
}
