//! Finds the path that a kustomization misses: the right one for an entry that names nothing, or a file that no
//! entry names.

use std::collections::BTreeMap;

use super::{
    file::{Kustomization, file_in},
    inputs::Inputs,
};
use crate::{
    domain::{
        ObjectRef,
        declared::manifest::object_of,
        edit::{EditOp, FieldEdit, FieldPath, PathEdit},
        json::text,
        repo_path::{file_name, parent, relative},
    },
    gitops::{
        repository::{
            draft::{Draft, child},
            git,
        },
        source::{place::Place, traced::read_objects},
    },
    text::similar::is_misspelling,
};

/// The number of commits that are searched for a file that was moved.
const MAX_COMMITS: &str = "-20";

/// Returns a correction for each entry that names nothing, or none if one of them has no plain correction.
pub(in crate::gitops) fn corrections(draft: &Draft, dir: &str) -> Option<Vec<PathEdit>> {
    let inputs = Inputs::of(draft, dir, None).ok()?;
    if inputs.missing.is_empty() {
        return None;
    }
    let moves = moves(draft);
    let missing = inputs.missing.iter();
    missing
        .map(|(place, entry)| correction(draft, &inputs, &moves, (place, entry)))
        .collect()
}

fn correction(
    draft: &Draft,
    inputs: &Inputs,
    moves: &BTreeMap<String, String>,
    (place, entry): (&Place, &str),
) -> Option<PathEdit> {
    let file = place.file.clone()?;
    let dir = parent(&file);
    let missing = draft.resolve(dir, entry).ok()?;
    let is_unused = |path: &String| {
        let exists = draft.is_file(path) || file_in(draft, path).is_some();
        exists && !inputs.files.contains(path) && !inputs.dirs.contains(path)
    };
    let meant = match moved_to(moves, &missing).filter(is_unused) {
        Some(path) => path,
        None => {
            let mut similar = alike(draft, dir, &missing);
            similar.retain(is_unused);
            <[String; 1]>::try_from(similar).ok()?[0].clone()
        }
    };
    let meant = relative(dir, &meant);
    let document = draft.documents(&file).ok()?.into_iter().next()?;
    // A generator's file may be given as `key=path`.
    let (inner, written) = FieldPath::leaves(place.path.get(&document)?)
        .into_iter()
        .find(|(_, value)| text(value).splitn(2, '=').last() == Some(entry))?;
    let value = format!("{}{meant}", text(written).strip_suffix(entry)?);
    Some(PathEdit {
        edit: FieldEdit {
            path: place.join(&inner.0).path,
            op: EditOp::Set(value.into()),
        },
        summary: format!("Correct the path {entry} to {meant} in {file}"),
        file,
    })
}

/// Returns the files that the last commits have moved, each with its new path.
fn moves(draft: &Draft) -> BTreeMap<String, String> {
    let arguments = [
        "log",
        MAX_COMMITS,
        "--no-show-signature",
        "--format=",
        "--find-renames",
        "--name-status",
        "-z",
    ];
    let log = git::run(draft.checkout.root(), &arguments).unwrap_or_default();
    let mut words = log.split_terminator('\0');
    let mut moves = BTreeMap::new();
    while let (Some(status), Some(path)) = (words.next(), words.next()) {
        if status.trim_start().starts_with('R')
            && let Some(new) = words.next()
        {
            moves.entry(path.into()).or_insert_with(|| new.into());
        }
    }
    moves
}

/// A directory has moved with its kustomization.
fn moved_to(moves: &BTreeMap<String, String>, path: &str) -> Option<String> {
    let of_directory = || {
        let mut all = moves.iter();
        let (_, new) = all.find(|(old, _)| parent(old) == path && super::file::is_file(old))?;
        Some(parent(new).into())
    };
    moves.get(path).cloned().or_else(of_directory)
}

/// Returns the paths with a similar name beside a missing one, and those with its name near the kustomization.
fn alike(draft: &Draft, dir: &str, missing: &str) -> Vec<String> {
    let stem = |name: &'_ str| {
        name.trim_end_matches(".yaml")
            .trim_end_matches(".yml")
            .to_owned()
    };
    let name = file_name(missing);
    let entries = |dir: &str| {
        let names = draft.entries(dir).unwrap_or_default();
        Vec::from_iter(names.iter().map(|name| child(dir, name)))
    };
    let mut found = entries(parent(missing));
    found.retain(|path| is_misspelling(&stem(name), &stem(file_name(path))));
    let mut near = entries(dir);
    near.retain(|path| draft.is_dir(path));
    near.push(dir.into());
    // A directory is often named with one `..` too many or too few.
    if !name.contains('.') {
        near.extend([parent(dir), parent(parent(dir))].map(String::from));
    }
    found.extend(near.iter().map(|dir| child(dir, name)));
    found.sort();
    found.dedup();
    found
}

/// Returns an entry for each file beside a kustomization that nothing lists, and that alone has a wanted object.
pub(in crate::gitops) fn additions(
    draft: &Draft,
    dir: &str,
    is_wanted: &dyn Fn(&ObjectRef) -> bool,
) -> Vec<PathEdit> {
    let inputs = Inputs::of(draft, dir, None).unwrap_or_default();
    let mut found: BTreeMap<ObjectRef, Vec<PathEdit>> = BTreeMap::new();
    for dir in &inputs.dirs {
        let Ok(kustomization) = Kustomization::load(draft, dir, None) else {
            continue;
        };
        for name in draft.entries(dir).unwrap_or_default() {
            let path = child(dir, &name);
            if inputs.files.contains(&path) || !name.ends_with(".yaml") && !name.ends_with(".yml") {
                continue;
            }
            let objects = read_objects(draft, &path).unwrap_or_default();
            let mut objects = objects.iter().map(|object| object_of(&object.value));
            if let Some(object) = objects.find(is_wanted) {
                found.entry(object).or_default().push(PathEdit {
                    file: kustomization.file.clone(),
                    summary: format!("Add {name} to the resources of {}", kustomization.file),
                    edit: FieldEdit {
                        path: FieldPath::of(&["resources"]),
                        op: EditOp::Append(name.into()),
                    },
                });
            }
        }
    }
    let plain = found.into_values().filter(|edits| edits.len() == 1);
    plain.flatten().collect()
}
