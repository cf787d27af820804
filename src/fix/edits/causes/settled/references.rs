//! Corrects the name of an object or a key in a reference.

use serde_json::Value;

use super::{Case, Remedy, keys_of, nth};
use crate::{
    domain::{CompactSort, Key, ObjectRef, edit::FieldPath, json::text},
    fix::edits::{NoFix, target::set},
    insight::{diagnosis::is_typo, volumes::terminating::mounted_by},
};

/// The key of a mapping, and the field in it that has a name.
type Field = (&'static str, &'static str);

/// Lists whose items are merged by name.
const NAMED_LISTS: [&str; 4] = ["containers", "initContainers", "env", "volumes"];
/// More keys than this are not offered as choices.
const MAX_CHOICES: usize = 6;

pub(super) fn secret(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let fields = [
        ("secretKeyRef", "name"),
        ("secretRef", "name"),
        ("secret", "secretName"),
        ("secret", "name"),
    ];
    Some(rename(case, "Secret", case.fact("secret")?, &fields))
}

pub(super) fn config_map(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let fields = [
        ("configMapKeyRef", "name"),
        ("configMapRef", "name"),
        ("configMap", "name"),
    ];
    Some(rename(case, "ConfigMap", case.fact("configmap")?, &fields))
}

pub(super) fn service_account(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let fields = [("spec", "serviceAccountName")];
    Some(rename(
        case,
        "ServiceAccount",
        case.fact("account")?,
        &fields,
    ))
}

pub(super) fn claim(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let fields = [("persistentVolumeClaim", "claimName")];
    Some(rename(
        case,
        "PersistentVolumeClaim",
        case.fact("claim")?,
        &fields,
    ))
}

pub(super) fn backend(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let fields = [
        ("service", "name"),
        ("to", "name"),
        ("alternateBackends", "name"),
        ("backendRefs", "name"),
    ];
    let is_local = case.fact("service_ns")? == &*case.target.object.key.namespace;
    if !is_local {
        return None;
    }
    let missing = case.fact("service")?;
    Some(rename(case, "Service", missing, &fields))
}

pub(super) fn scale_target(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let scaled = &case.target.manifest["spec"]["scaleTargetRef"];
    let kind = scaled["kind"].as_str()?;
    let name = scaled["name"].as_str()?;
    Some(rename(case, kind, name, &[("scaleTargetRef", "name")]))
}

/// Points every reference to a missing object at one with almost that name. Only a typo is settled.
fn rename(case: &Case<'_>, kind: &str, missing: &str, fields: &[Field]) -> Vec<Remedy> {
    let paths: Vec<FieldPath> = references(case, fields, missing)
        .into_iter()
        .map(|found| found.path)
        .collect();
    let mut names = names_of(case, kind);
    if paths.is_empty() || names.iter().any(|name| name == missing) {
        return Vec::new();
    }
    let has_typo = names.iter().any(|name| is_typo(missing, name));
    names.retain(|name| {
        if has_typo {
            is_typo(missing, name)
        } else {
            case.fact("near") == Some(name.as_str())
        }
    });
    // The PVC of another workload has that workload's data.
    names.retain(|name| {
        let mut users = mounted_by(
            case.inventory,
            &Key::new(&case.target.object.key.namespace, name),
        )
        .into_iter();
        kind != "PersistentVolumeClaim" || users.all(|user| user == case.target.object)
    });
    let change = |name: String| {
        let key = Key::new(&case.target.object.key.namespace, &name);
        let is_taken =
            kind == "PersistentVolumeClaim" && case.inventory.pods_of_claim(&key).next().is_some();
        let edits = paths.iter().map(|path| set(path.clone(), &*name)).collect();
        let summary = format!("Point {} at {kind} {name}", case.target.name());
        Remedy::new(summary, edits)
            .noting(format!(
                "If {kind} {missing} is meant to exist, add it instead."
            ))
            .open_if(!has_typo || is_taken)
    };
    names.into_iter().map(change).collect()
}

/// Returns the names of the known objects of a kind in the target's namespace.
fn names_of(case: &Case<'_>, kind: &str) -> Vec<String> {
    let namespace = &case.target.object.key.namespace;
    let listed = case
        .inventory
        .list_of(kind, namespace)
        .found()
        .unwrap_or_default();
    let mut objects: Vec<ObjectRef> = case.inventory.objects_of_kind(kind);
    objects.extend(listed.into_iter().map(|object| object.reference()));
    let local = objects
        .iter()
        .filter(|object| object.key.namespace == *namespace);
    let mut names: Vec<String> = local.map(|object| object.key.name.to_string()).collect();
    names.compact_sort();
    names.dedup();
    names
}

/// Points a variable at the key with almost the missing name, or else offers the keys.
pub(super) fn key(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let missing = case.fact("key")?;
    let all = references(
        case,
        &[("secretKeyRef", "key"), ("configMapKeyRef", "key")],
        missing,
    );
    let (broken, mut keys) = all.iter().find_map(|found| {
        let keys = keys_of(case, found.parent == "secretKeyRef", &found.mapping["name"])?;
        keys.iter()
            .all(|key| key != missing)
            .then_some((found, keys))
    })?;
    let is_near = |key: &String| is_typo(missing, key) || case.fact("near") == Some(key.as_str());
    let has_near = keys.iter().any(is_near);
    keys.retain(|key| !has_near || is_near(key));
    let holder = text(&broken.mapping["name"]);
    let change = |key: &String| {
        let same = all
            .iter()
            .filter(|found| found.parent == broken.parent && found.mapping["name"] == holder);
        let edits = same.map(|found| set(found.path.clone(), &**key)).collect();
        let summary = format!(
            "Change the key that {} reads from {holder} to {key}",
            case.target.name()
        );
        Remedy::new(summary, edits).open_if(!has_near)
    };
    (keys.len() <= MAX_CHOICES).then(|| keys.iter().map(change).collect())
}

/// Says how to get a fix for a key that is missing from a Secret whose keys were not read.
pub(super) fn unread_keys(case: &Case<'_>) -> Option<NoFix> {
    let missing = case.fact("key")?;
    let all = references(case, &[("secretKeyRef", "key")], missing);
    let mut names = all.iter().map(|found| &found.mapping["name"]);
    let secret = text(names.find(|name| keys_of(case, true, name).is_none())?);
    Some(NoFix::Undecided(format!(
        "the keys of Secret {secret} were not read: look for one like {missing} with --read-secrets, or add that key to the Secret"
    )))
}

/// Offers to read a refused password from the server's Secret key. Changing the value of the
/// client's own key may be right too.
pub(super) fn password(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let container = case.container()?;
    let variable = case.fact("variable")?;
    let secret = case.fact("server_secret")?;
    let key = case.fact("server_key")?;
    let item = container.field(&["env"]).item("name", variable);
    let reference = item.keys(&["valueFrom", "secretKeyRef"]);
    let own = case.target.at(&reference).get("name").map(text)?;
    let edits = vec![
        set(reference.clone().keys(&["name"]), secret),
        set(reference.keys(&["key"]), key),
    ];
    let label = case.target.label(container.name);
    let summary = format!("Read {variable} of {label} from key {key} of Secret {secret}");
    let note = format!(
        "If the client is meant to have a password of its own, correct the value in Secret {own} instead."
    );
    Some(vec![Remedy::new(summary, edits).noting(note).open_if(true)])
}

/// A field that has a name.
struct Reference<'m> {
    path: FieldPath,
    /// The mapping that has the field, and the key of that mapping.
    mapping: &'m Value,
    parent: &'m str,
}

/// Returns those of the fields in the target's spec that have a name.
fn references<'m>(case: &Case<'m>, fields: &[Field], name: &str) -> Vec<Reference<'m>> {
    let mut found = Vec::new();
    let mut open = vec![(
        FieldPath::of(&["spec"]),
        "spec",
        &case.target.manifest["spec"],
    )];
    while let Some((path, parent, value)) = open.pop() {
        for (index, item) in value.as_array().into_iter().flatten().enumerate() {
            let path = match item["name"].as_str() {
                Some(name) if NAMED_LISTS.contains(&parent) => path.clone().item("name", name),
                _ => nth(path.clone(), index),
            };
            open.push((path, parent, item));
        }
        for (key, child) in value.as_object().into_iter().flatten() {
            let path = path.clone().keys(&[key]);
            let is_field = |&(mapping, field): &Field| mapping == parent && field == key;
            if *child == name && fields.iter().any(is_field) {
                found.push(Reference {
                    path,
                    mapping: value,
                    parent,
                })
            } else {
                open.push((path, key.as_str(), child))
            }
        }
    }
    found
}
