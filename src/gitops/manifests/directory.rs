//! Reads a plain directory as Argo CD does.

use serde_json::Value;

use crate::{
    domain::json::text,
    gitops::{
        error::SourceError,
        repository::draft::{Draft, child},
        source::{
            defects::{Defect, HEADER, defect_in},
            rendering::Build,
            target::{group, kind},
            traced::{Traced, read_objects},
        },
    },
    yaml,
};

/// Argo CD does not read a file that contains this.
const SKIP_MARKER: &str = "+argocd:skip-file-rendering";
const KUSTOMIZE_GROUP: &str = "kustomize.config.k8s.io";

pub(in crate::gitops) fn is_manifest_file(file: &str) -> bool {
    [".yaml", ".yml", ".json"]
        .iter()
        .any(|end| file.ends_with(end))
}

/// Returns the files that the options select.
pub(super) fn files(draft: &Draft, dir: &str, options: &Value) -> Result<Vec<String>, SourceError> {
    let include = text(&options["include"]);
    let exclude = text(&options["exclude"]);
    let is_selected = |file: &&String| {
        (is_manifest_file(file) || file.ends_with(".jsonnet"))
            && (include.is_empty() || matches(include, file))
            && !matches(exclude, file)
    };
    list(draft, dir, "", options["recurse"] == true)?
        .iter()
        .filter(is_selected)
        .map(|file| draft.resolve(dir, file))
        .collect()
}

fn has_header(contents: &str) -> bool {
    HEADER.iter().all(|key| contents.contains(key))
}

/// Whether a file parses, and each of its documents names its type. Argo CD then applies it, even without metadata.
fn has_only_objects(contents: &str) -> bool {
    let (documents, error) = yaml::documents(contents.trim_start_matches('\u{feff}'));
    let mut written = documents.iter().filter(|document| !document.is_null());
    error.is_none()
        && written.all(|document| document["apiVersion"].is_string() && !kind(document).is_empty())
}

pub(super) fn trace(draft: &Draft, dir: &str, options: &Value) -> Result<Vec<Traced>, SourceError> {
    let mut objects = Vec::new();
    for file in files(draft, dir, options)?
        .iter()
        .filter(|file| is_manifest_file(file))
    {
        let contents = draft.read(file)?;
        if has_header(&contents) && !contents.contains(SKIP_MARKER) {
            objects.extend(read_objects(draft, file)?);
        }
    }
    Ok(objects)
}

/// A defect fails the source if its file mentions `apiVersion`, `kind` and `metadata`, or holds only objects. Argo CD
/// skips any other file.
pub(super) fn build(draft: &Draft, files: &[String]) -> Result<Build, SourceError> {
    let mut build = Build::default();
    for file in files {
        let contents = draft.read(file)?;
        if !is_manifest_file(file) {
            build.add_unrendered(
                format!("{file} is Jsonnet, which is not rendered"),
                &contents,
            );
            continue;
        }
        if contents.contains(SKIP_MARKER) {
            continue;
        }
        if let Some(message) = fatal_defect(file, &contents) {
            return Err(SourceError::Defect(Defect {
                file: file.clone(),
                line: 1,
                message: message.into(),
            }));
        }
        match defect_in(file, &contents) {
            Some(defect) if has_header(&contents) || has_only_objects(&contents) => {
                return Err(SourceError::Defect(defect));
            }
            Some(defect) => build.ignored.push(defect),
            None if !has_header(&contents) => {}
            None => {
                // This reports a syntax error.
                draft.documents(file)?;
                let (documents, _) = yaml::manifests(contents.trim_start_matches('\u{feff}'));
                build.objects.extend(
                    documents
                        .into_iter()
                        .filter(|document| !kind(document).is_empty()),
                );
            }
        }
    }
    Ok(build)
}

/// Finds a file that is no manifest, and that Argo CD does not pass over.
fn fatal_defect(file: &str, contents: &str) -> Option<&'static str> {
    if file.ends_with(".json") {
        let parsed = serde_json::from_str::<Value>(contents.trim_start_matches('\u{feff}'));
        return (!parsed.is_ok_and(|value| value.is_object())).then_some(
            "expected one JSON object, as Argo CD reads every .json file in the directory",
        );
    }
    let is_kustomization = contents.contains(KUSTOMIZE_GROUP)
        && yaml::readable_documents(contents)
            .iter()
            .any(|document| group(document) == KUSTOMIZE_GROUP);
    is_kustomization.then_some("Argo CD reads the source as a plain directory, and so applies this kustomization as an object")
}

/// Lists the files under `relative`, from `root`. Links to directories are not followed.
fn list(
    draft: &Draft,
    root: &str,
    relative: &str,
    recurse: bool,
) -> Result<Vec<String>, SourceError> {
    let dir = draft.resolve(root, relative)?;
    let mut files = Vec::new();
    for name in draft.entries(&dir)? {
        let path = child(&dir, &name);
        if draft.is_file(&path) {
            files.push(child(relative, &name));
        } else if recurse && draft.is_dir(&path) && !draft.is_link(&path) {
            files.extend(list(draft, root, &child(relative, &name), recurse)?);
        }
    }
    Ok(files)
}

/// Matches a glob in which `*` also matches `/`, and `{a,b}` gives alternatives.
fn matches(pattern: &str, path: &str) -> bool {
    if let Some((head, tail)) = pattern.split_once('}')
        && let Some((head, choices)) = head.rsplit_once('{')
    {
        let mut choices = choices.split(',');
        return choices.any(|choice| matches(&format!("{head}{choice}{tail}"), path));
    }
    if pattern.contains("**") {
        return matches(&pattern.replace("**", "*"), path);
    }
    glob::Pattern::new(pattern).is_ok_and(|pattern| pattern.matches(path))
}
