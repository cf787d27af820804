//! Reads a plain directory as Argo CD does.

use serde_json::Value;

use crate::{
    domain::json::text,
    gitops::{
        draft::{Draft, child},
        error::SourceError,
        traced::{Traced, read_objects},
    },
};

/// Argo CD does not read a file that contains this.
const SKIP_MARKER: &str = "+argocd:skip-file-rendering";

pub(in crate::gitops) fn is_manifest_file(file: &str) -> bool {
    [".yaml", ".yml", ".json"]
        .iter()
        .any(|end| file.ends_with(end))
}

pub(super) fn trace(draft: &Draft, dir: &str, options: &Value) -> Result<Vec<Traced>, SourceError> {
    let (include, exclude) = (text(&options["include"]), text(&options["exclude"]));
    let mut objects = Vec::new();
    for relative in list(draft, dir, "", options["recurse"] == true)? {
        let is_included = include.is_empty() || matches(include, &relative);
        if !is_manifest_file(&relative) || !is_included || matches(exclude, &relative) {
            continue;
        }
        let file = draft.resolve(dir, &relative)?;
        let contents = draft.read(&file)?;
        let is_manifest = ["apiVersion", "kind", "metadata"]
            .iter()
            .all(|key| contents.contains(key));
        if is_manifest && !contents.contains(SKIP_MARKER) {
            objects.extend(read_objects(draft, &file)?);
        }
    }
    Ok(objects)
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
        } else if recurse && draft.is_dir(&path) && !draft.on_disk(&path).is_symlink() {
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
