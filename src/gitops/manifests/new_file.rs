//! Adds a file of manifests to a source: beside that of an object, or in the source's own directory.

use serde_json::Value;

use crate::{
    domain::{
        edit::{EditOp, FieldEdit, FieldPath},
        json::name,
        repo_path::parent,
    },
    gitops::{
        error::SourceError,
        repository::draft::{Draft, child, line_end},
        source::{
            place::Place,
            target::{kind, namespace},
            traced::Traced,
        },
    },
    yaml,
};

pub(super) fn add(
    draft: &mut Draft,
    beside: &Traced,
    manifest: &Value,
) -> Result<Place, SourceError> {
    let manifest = as_declared(beside, manifest)?;
    let sibling = beside.manifest.file.as_deref().unwrap_or_default();
    let extension = if sibling.ends_with(".yml") {
        "yml"
    } else {
        "yaml"
    };
    let stem = format!("{}-{}", kind(&manifest), name(&manifest)).to_lowercase();
    let stem = stem.replace(|c: char| !c.is_ascii_alphanumeric() && c != '.', "-");
    let file_name = format!("{stem}.{extension}");
    let contents = yaml::to_string(&manifest).map_err(|err| SourceError::Invalid {
        file: file_name.clone(),
        problem: err.to_string(),
    })?;
    let contents = contents.replace('\n', line_end(&draft.read(sibling)?));
    // The entry of a kustomization can be a link to a file elsewhere.
    match &beside.listed {
        Some((list, entry)) => {
            let dir = parent(list.file.as_deref().unwrap_or_default());
            let entry = child(parent(entry), &file_name);
            create(draft, (dir, &entry), Some(list), contents)
        }
        None => create(draft, (parent(sibling), &file_name), None, contents),
    }
}

/// Creates a file at a path from a directory, and appends that path to the list of a kustomization.
pub(super) fn create(
    draft: &mut Draft,
    (dir, path): (&str, &str),
    list: Option<&Place>,
    contents: String,
) -> Result<Place, SourceError> {
    let file = draft.resolve(dir, path)?;
    if draft.has("", &file) {
        let problem = "the new manifest would go here, but the file exists".into();
        return Err(SourceError::Invalid { file, problem });
    }
    draft.store(&file, contents)?;
    if let Some(list) = list {
        draft.write(list, EditOp::Append(path.into()))?;
    }
    Ok(Place::document(&file, 0))
}

/// Leaves out the name prefix, suffix and namespace that the sibling gets from elsewhere.
fn as_declared(beside: &Traced, manifest: &Value) -> Result<Value, SourceError> {
    let mut declared = manifest.clone();
    let mut change = |key, op| {
        let path = FieldPath::of(&["metadata", key]);
        FieldEdit { path, op }.apply(&mut declared)
    };
    if let Some((prefix, suffix)) = name(&beside.value).rsplit_once(name(&beside.declared)) {
        let plain = name(manifest)
            .strip_prefix(prefix)
            .unwrap_or(name(manifest));
        change(
            "name",
            EditOp::Set(plain.strip_suffix(suffix).unwrap_or(plain).into()),
        )?;
    }
    let is_namespaced = !namespace(manifest).is_empty();
    match (namespace(&beside.declared), namespace(&beside.value)) {
        _ if !is_namespaced || kind(&beside.value) == "Namespace" => {}
        (_, rendered) if !rendered.is_empty() && rendered != namespace(manifest) => {}
        ("", _) => change("namespace", EditOp::Remove)?,
        (own, _) => change("namespace", EditOp::Set(own.into()))?,
    }
    Ok(declared)
}
