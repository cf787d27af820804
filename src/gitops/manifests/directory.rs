//! Reads a plain directory as Argo CD does.

use serde_json::Value;

use crate::{
    domain::{installation::matches, json::text},
    gitops::{
        error::SourceError,
        repository::draft::{Draft, child, yaml_error},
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
    let (documents, error) = yaml::documents(contents);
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
        let contents = draft.decoded(file)?;
        if has_header(&contents) && !contents.contains(SKIP_MARKER) {
            objects.extend(read_objects(draft, file)?);
        }
    }
    Ok(objects)
}

/// Fails with the first of its files that does.
pub(super) fn build(draft: &Draft, files: &[String]) -> Result<Build, SourceError> {
    let mut build = Build::default();
    for file in files {
        let contents = draft.decoded(file)?;
        if !is_manifest_file(file) {
            build.add_unrendered(
                format!("{file} is Jsonnet, which is not rendered"),
                &contents,
            );
        } else if !contents.contains(SKIP_MARKER) {
            add_file(&mut build, file, &contents)?;
        }
    }
    Ok(build)
}

/// A defect fails the source if the file mentions `apiVersion`, `kind` and `metadata`, or holds only objects.
/// Argo CD skips any other file.
fn add_file(build: &mut Build, file: &str, contents: &str) -> Result<(), SourceError> {
    let at = |line, message: &str| Defect {
        file: file.into(),
        line,
        message: message.into(),
    };
    if let Some(message) = fatal_defect(file, contents) {
        return Err(SourceError::Defect(at(1, message)));
    }
    match defect_in(file, contents) {
        Some(defect) if has_header(contents) || has_only_objects(contents) => {
            Err(SourceError::Defect(defect))
        }
        Some(defect) => {
            let message = format!("Argo CD skips this file: {}", defect.message);
            build.ignored.push(at(defect.line, &message));
            Ok(())
        }
        None if !has_header(contents) => Ok(()),
        None => {
            let (documents, error) = yaml::manifests(contents);
            if let Some(err) = error {
                return Err(yaml_error(file)(yaml::edit::Error::Parse(err)));
            }
            let objects = documents.into_iter();
            build
                .objects
                .extend(objects.filter(|document| !kind(document).is_empty()));
            let skipped = "Argo CD skips what follows `...` up to the next `---`";
            let end = yaml::early_end(contents);
            build.ignored.extend(end.map(|line| at(line, skipped)));
            Ok(())
        }
    }
}

/// Finds a file that is no manifest, and that Argo CD does not pass over.
fn fatal_defect(file: &str, contents: &str) -> Option<&'static str> {
    if file.ends_with(".json") {
        let parsed = serde_json::from_str::<Value>(contents);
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
