//! Finds what `kubectl apply`, `replace`, `patch` and `edit` can reach. They delete nothing themselves,
//! but some fields make a controller delete a PVC.

use std::{fs, io::ErrorKind, path::Path};

use serde_json::Value;

use super::{
    extent::{has_flag, namespace},
    resources::Scope,
    unplanned::is_stateless,
};
use crate::{
    domain::{Kind, ObjectRef, group_of},
    inventory::Inventory,
    redbutton::{
        command::catalog::invocation::Call,
        planner::impact::{
            ownership::{CRD, EVERY_NAME},
            reach::{APP_SET, Extent},
        },
    },
    yaml,
};

/// Larger files are not read.
const MAX_FILE_BYTES: u64 = 4 << 20;

/// What a line shows of the input of a command.
#[derive(Clone, Copy)]
pub(super) struct Input<'a> {
    /// Its standard input, if the line contains it.
    pub stdin: Option<&'a str>,
    /// Whether it runs here and alone, so that it reads its files as they are now.
    pub reads_local_files: bool,
    /// Whether a shell may fill in parts of its arguments and input.
    pub is_expanded: bool,
}

/// The fields that a command sets.
enum Fields {
    Any,
    /// Those of a patch, as JSON.
    Patch(String),
    /// Those of a manifest, as JSON. The fields that it lacks may be removed.
    Manifest(String),
}

impl Fields {
    fn may_set(&self, field: &str) -> bool {
        match self {
            Self::Any => true,
            Self::Patch(json) | Self::Manifest(json) => json.contains(field),
        }
    }

    fn may_change(&self, field: &str) -> bool {
        matches!(self, Self::Manifest(_)) || self.may_set(field)
    }
}

/// Returns the extents that a call can reach, each with the names of its objects.
pub(super) fn reached(
    call: &Call,
    input: Input<'_>,
    inventory: &Inventory,
) -> Vec<(Extent, Vec<String>)> {
    let namespace = namespace(call);
    let scope = Scope {
        namespace: namespace.as_deref(),
        all_namespaces: has_flag(call, &["-A", "--all-namespaces"]),
        selector: None,
        selects_many: true,
    };
    let changes = match call.verb.as_str() {
        "apply" | "replace" => of_manifests(call, input, &scope, inventory),
        "edit" => of_objects(call, input, &scope, inventory, || Fields::Any),
        "patch" => of_objects(call, input, &scope, inventory, || patch(call, input)),
        _ => return Vec::new(),
    };
    let Some(changes) = changes else {
        return vec![(Extent::Anything, Vec::new())];
    };
    let mut found = Vec::new();
    for (object, fields) in &changes {
        let name = Some(object.key.name.to_string()).filter(|name| name != EVERY_NAME);
        let extents = extents(object, fields).into_iter();
        found.extend(extents.map(|extent| (extent, Vec::from_iter(name.clone()))));
    }
    found
}

/// The rules: which fields of which kinds lead to a deletion.
fn extents(object: &ObjectRef, fields: &Fields) -> Vec<Extent> {
    let dependents = || Extent::Dependents(object.clone());
    let of_kind = match Kind::parse(&object.kind) {
        Some(Kind::App) => {
            let may_start_sync = fields.may_set("automated") || fields.may_set("operation");
            (may_start_sync || fields.may_change("spec")).then_some(Extent::Apps { may_start_sync })
        }
        Some(Kind::StatefulSet) => {
            let may_set_policy = fields.may_set("whenScaled") && fields.may_set("\"Delete\"");
            (may_set_policy || fields.may_change("replicas") || fields.may_set("ordinals"))
                .then_some(Extent::StatefulSets { may_set_policy })
        }
        Some(Kind::Volume) => {
            (fields.may_set("Delete") || fields.may_set("Recycle")).then_some(Extent::ReclaimPolicy)
        }
        Some(Kind::Vm) => fields.may_change("dataVolumeTemplates").then(dependents),
        // Velero deletes a Backup when it expires
        Some(Kind::Backup) => fields.may_set("expiration").then_some(Extent::Backups),
        Some(_) => None,
        None if &*object.kind == APP_SET => fields.may_change("spec").then_some(Extent::AppSets),
        None if &*object.kind == CRD => None,
        // an operator may delete whatever its resource owns
        None => fields.may_set("spec").then(dependents),
    };
    // the garbage collector deletes an object whose owner does not exist
    let may_be_collected = match fields {
        Fields::Any => !is_stateless(&object.kind),
        known => known.may_set("ownerReferences"),
    };
    let collected = may_be_collected.then(dependents);
    of_kind.into_iter().chain(collected).collect()
}

/// The objects of `edit` or `patch`, which are named in the arguments or in files.
fn of_objects(
    call: &Call,
    input: Input<'_>,
    scope: &Scope<'_>,
    inventory: &Inventory,
    fields: impl Fn() -> Fields,
) -> Option<Vec<(ObjectRef, Fields)>> {
    let words = call.words.get(1..)?;
    let objects = if words.is_empty() {
        let manifests = of_manifests(call, input, scope, inventory)?.into_iter();
        manifests.map(|(object, _)| object).collect()
    } else if words.first().is_some_and(|kind| is_variable(kind)) {
        return None;
    } else {
        scope.objects(words, inventory)?
    };
    let changes = objects.into_iter().map(|object| (object, fields()));
    Some(changes.collect())
}

fn is_variable(text: &str) -> bool {
    text.contains(['$', '`'])
}

fn patch(call: &Call, input: Input<'_>) -> Fields {
    let inline = call.values("-p", "--patch").map(|text| parse(text, input));
    let files = call
        .values("--patch-file", "--patch-file")
        .map(|file| read(file, input));
    let patches: Option<Vec<Vec<Value>>> = inline.chain(files).collect();
    let patches = patches.unwrap_or_default().concat();
    // a shell may have split or unquoted the patch
    let is_patch = |patch: &Value| patch.is_object() || patch.is_array();
    if patches.is_empty() || !patches.iter().all(is_patch) {
        return Fields::Any;
    }
    Fields::Patch(Value::Array(patches).to_string())
}

/// The existing objects in the files of a call. Returns `None` if a file cannot be read here.
fn of_manifests(
    call: &Call,
    input: Input<'_>,
    scope: &Scope<'_>,
    inventory: &Inventory,
) -> Option<Vec<(ObjectRef, Fields)>> {
    let files: Vec<&str> = call.values("-f", "--filename").collect();
    if files.is_empty() || call.values("-k", "--kustomize").next().is_some() {
        return None;
    }
    let mut manifests = Vec::new();
    for file in files.into_iter().flat_map(|list| list.split(',')) {
        manifests.extend(read(file, input)?);
    }
    let mut changes = Vec::new();
    while let Some(manifest) = manifests.pop() {
        if let Some(items) = manifest["items"].as_array() {
            manifests.extend(items.iter().cloned());
            continue;
        }
        let (meta, group) = (&manifest["metadata"], manifest["apiVersion"].as_str());
        let kind = inventory.kind_in_group(&manifest["kind"].as_str()?.into(), group_of(group?));
        let scope = Scope {
            namespace: meta["namespace"].as_str().or(scope.namespace),
            ..*scope
        };
        let object = scope.object(&kind, meta["name"].as_str()?, inventory);
        // Argo CD's API may list an Application under another key
        let is_new = Kind::parse(&kind).is_some()
            && inventory.is_listed(&kind)
            && inventory.object(&object).is_none()
            && !inventory
                .apps
                .iter()
                .any(|app| app.meta.key.name == object.key.name);
        if !is_new {
            changes.push((object, Fields::Manifest(manifest.to_string())));
        }
    }
    Some(changes)
}

/// The documents of a file, of the files in a directory, or of the standard input.
fn read(file: &str, input: Input<'_>) -> Option<Vec<Value>> {
    if matches!(file, "-" | "/dev/stdin") {
        return parse(input.stdin?, input);
    }
    if !input.reads_local_files || file.contains("://") || file.contains(['*', '?', '[']) {
        return None;
    }
    read_path(Path::new(file), input)
}

fn read_path(path: &Path, input: Input<'_>) -> Option<Vec<Value>> {
    let metadata = match fs::metadata(path) {
        // kubectl applies nothing of it
        Err(err) if err.kind() == ErrorKind::NotFound => return Some(Vec::new()),
        other => other.ok()?,
    };
    if metadata.is_file() && metadata.len() <= MAX_FILE_BYTES {
        return parse(&fs::read_to_string(path).ok()?, input);
    }
    let mut documents = Vec::new();
    for entry in fs::read_dir(path).ok()? {
        let path = entry.ok()?.path();
        let extension = path.extension().and_then(|extension| extension.to_str());
        if path.is_dir() {
            // `--recursive` would read it
            return None;
        } else if matches!(extension, Some("json" | "yaml" | "yml")) {
            documents.extend(read_path(&path, input)?);
        }
    }
    Some(documents)
}

fn parse(text: &str, input: Input<'_>) -> Option<Vec<Value>> {
    if input.is_expanded && is_variable(text) {
        return None;
    }
    if let Ok(json) = serde_json::from_str(text) {
        return Some(vec![json]);
    }
    let (documents, error) = yaml::documents(text);
    error.is_none().then_some(documents)
}
