//! Reads the manifests for the evidence, and masks them. A Secret is requested only if values may be
//! read, and only its keys and its extract are kept.

use std::{collections::BTreeMap, path::PathBuf};

use futures::{StreamExt, stream};
use serde_json::{Map, Value, json};
use tokio::task::spawn_blocking;

use super::extract;
use crate::{
    assistant::evidence::{Extract, Manifests},
    context::Ctx,
    domain::{ApiKind, Kind, Lookup, ObjectRef, StoredHost, Text, VALUE_MASK, group_of},
    inventory::Inventory,
    mask::{mask_values, sanitize, without_secrets},
    snapshot::{
        Snapshot,
        fetcher::Deadline,
        manifests::whole::{add_type, from_dump, read_live},
    },
};

/// Maximum number of concurrent requests.
const CONCURRENT_READS: usize = 8;

/// The masked manifests, and the extract of each that a server or a dump gave.
pub(super) type Answers = (Manifests, BTreeMap<ObjectRef, Extract>);

/// Reads manifests. Every object gets an answer. Secrets are requested only `with_secrets`.
pub(super) async fn read(
    ctx: &Ctx,
    snapshot: &Snapshot,
    objects: Vec<ObjectRef>,
    with_secrets: bool,
) -> Answers {
    let inventory = &snapshot.inventory;
    let mut manifests = Manifests::new();
    let mut wanted = Vec::new();
    for object in objects {
        match without_request(inventory, &object, with_secrets) {
            Some(answer) => drop(manifests.insert(object, answer)),
            None => wanted.push(object),
        }
    }
    let answers = match ctx.globals.dump.clone() {
        Some(path) if !wanted.is_empty() => read_dump(path, wanted).await,
        _ => read_cluster(ctx, snapshot, wanted).await,
    };
    let mut extracts = BTreeMap::new();
    for (object, answer) in answers {
        let answer = match answer {
            Lookup::Found(manifest) => {
                let mut extract = extract::of(&manifest, snapshot.now);
                extract.applied = extract
                    .applied
                    .map(|applied| masked(inventory, &object, applied));
                extracts.insert(object.clone(), extract);
                Lookup::Found(manifest)
            }
            Lookup::NotRead(reason) => match known(inventory, &object) {
                Lookup::NotRead(_) => Lookup::NotRead(reason),
                answer => answer,
            },
            Lookup::Absent => Lookup::Absent,
        };
        manifests.insert(object, answer);
    }
    for (object, answer) in &mut manifests {
        if let Lookup::Found(manifest) = answer {
            *manifest = masked(inventory, object, manifest.take());
        }
    }
    (manifests, extracts)
}

/// Answers for an object that is not requested from a server or a dump.
fn without_request(
    inventory: &Inventory,
    object: &ObjectRef,
    with_secrets: bool,
) -> Option<Lookup<Value>> {
    // A name becomes a segment of a URL, and may come from a model.
    let is_segment =
        |name: &str| name != "." && name != ".." && !name.contains(['/', '?', '#', '%']);
    let key = &object.key;
    let is_name = !key.name.is_empty() && is_segment(&key.name) && is_segment(&key.namespace);
    if inventory.has_of_proxmox(object) {
        Some(of_proxmox(inventory, object).map_or(Lookup::Absent, Lookup::Found))
    } else if Kind::parse(&object.kind) == Some(Kind::Secret) && !with_secrets {
        Some(match known(inventory, object) {
            Lookup::NotRead(_) if !inventory.is_dump() => {
                Lookup::NotRead("only `evidence` with --read-secrets requests it".into())
            }
            answer => answer,
        })
    } else if !is_name && inventory.object(object).is_none() {
        Some(Lookup::NotRead("not a valid name".into()))
    } else {
        None
    }
}

/// Makes the manifest of a ConfigMap or Secret from what the inventory has. A capture has no other.
fn known(inventory: &Inventory, object: &ObjectRef) -> Lookup<Value> {
    let key = &object.key;
    let mut manifest = json!({"metadata": {"name": key.name, "namespace": key.namespace}});
    let blank = |key: &Text| (key.to_string(), Value::from(VALUE_MASK));
    let data = match (Kind::parse(&object.kind), inventory.secrets.get(key)) {
        (Some(Kind::ConfigMap), _) => inventory.config_data(key).map(|data| json!(data.values)),
        (Some(Kind::Secret), Some(secret)) => {
            manifest["metadata"]["creationTimestamp"] = json!(secret.meta.created.time());
            manifest["type"] = json!((!secret.kind.is_empty()).then_some(&secret.kind));
            let keys = secret
                .keys
                .as_ref()
                .map(|keys| keys.iter().map(blank).collect());
            Lookup::Found(keys.unwrap_or_default())
        }
        (Some(Kind::Secret), None) => inventory
            .secret_data(key)
            .map(|data| data.values.keys().map(blank).collect()),
        _ => Lookup::NotRead("not collected".into()),
    };
    data.map(|data| {
        manifest["data"] = data;
        manifest
    })
}

/// Returns what Proxmox VE reports about a guest, a storage or a host.
fn of_proxmox(inventory: &Inventory, object: &ObjectRef) -> Option<Value> {
    let state = inventory.proxmox.get(&object.key.namespace)?;
    let name = &object.key.name;
    if let Some(guest) = inventory.guest(object) {
        let config = guest.config.iter();
        let config = config.map(|(key, value)| (key.to_string(), value.as_str().into()));
        let mut manifest = json!(guest);
        manifest["config"] = Value::Object(config.collect());
        return Some(manifest);
    }
    if object.kind == "storage" {
        let on_nodes = state
            .storages
            .iter()
            .filter(|storage| storage.name == *name);
        return Some(json!({"nodes": on_nodes.collect::<Vec<_>>()}));
    }
    let node = state.nodes.iter().find(|node| node.name == *name)?;
    let mut manifest = json!(node);
    manifest["details"] = json!(StoredHost::from(node));
    Some(manifest)
}

async fn read_dump(path: PathBuf, objects: Vec<ObjectRef>) -> Manifests {
    let wanted = objects.clone();
    let read = spawn_blocking(move || from_dump(&path, &wanted)).await;
    let (mut found, reason) = match read {
        Ok(Ok(found)) => (found, "the dump has no manifest of it".to_owned()),
        Ok(Err(err)) => (Default::default(), err.to_string()),
        Err(err) => (Default::default(), err.to_string()),
    };
    let answer = |object: ObjectRef| {
        let manifest = found.remove(&object);
        let unread = || Lookup::NotRead(reason.as_str().into());
        (object, manifest.map_or_else(unread, Lookup::Found))
    };
    objects.into_iter().map(answer).collect()
}

async fn read_cluster(ctx: &Ctx, snapshot: &Snapshot, objects: Vec<ObjectRef>) -> Manifests {
    let deadline = &Deadline::new(ctx.request_timeout());
    let reader = snapshot.reader();
    let reader = reader.as_ref();
    let inventory = &snapshot.inventory;
    let answers = stream::iter(objects).map(|object| async move {
        let answer = match deadline
            .before(read_live(ctx, reader, inventory, &object))
            .await
        {
            Some(Ok(manifest)) => {
                deadline.extend();
                manifest.map_or(Lookup::Absent, Lookup::Found)
            }
            Some(Err(err)) => Lookup::NotRead(err.to_string().into()),
            None => Lookup::NotRead("timed out".into()),
        };
        (object, answer)
    });
    let answers = answers
        .buffer_unordered(CONCURRENT_READS)
        .collect::<Manifests>();
    snapshot.wait_line().during("manifests", answers).await
}

/// Masks a manifest as the YAML view does, and the files of a ConfigMap as the diagnosis does.
fn masked(inventory: &Inventory, object: &ObjectRef, mut manifest: Value) -> Value {
    add_type(object, &mut manifest);
    match Kind::parse(&object.kind) {
        Some(Kind::Secret) => return names_of_secret(&manifest),
        // The kind decides how a manifest is masked, and anyone can write an applied configuration.
        Some(kind) if manifest.is_object() => manifest["kind"] = kind.as_str().into(),
        _ if inventory.has_of_proxmox(object) => {}
        _ => return masked_custom(inventory, object, manifest),
    }
    mask_values(&mut manifest, &["binaryData"]);
    sanitize(&mut manifest);
    manifest
}

/// Returns the type and the keys of a Secret. Tools copy values into its annotations.
fn names_of_secret(secret: &Value) -> Value {
    let metadata = ["name", "namespace", "creationTimestamp"]
        .map(|field| (field, secret["metadata"][field].clone()));
    let parts = ["data", "stringData"]
        .into_iter()
        .filter_map(|part| secret[part].as_object());
    let keys = parts
        .flat_map(Map::keys)
        .map(|key| (key.clone(), Value::from(VALUE_MASK)));
    let is_known = secret["data"].is_object() || secret["stringData"].is_object();
    json!({
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": Value::from_iter(metadata),
        "type": secret["type"],
        "data": is_known.then(|| keys.collect::<Value>()),
    })
}

fn masked_custom(inventory: &Inventory, object: &ObjectRef, mut manifest: Value) -> Value {
    // Helm values can contain anything under any name.
    if let Some(values) = manifest.pointer_mut("/spec/values") {
        *values = VALUE_MASK.into();
    }
    let version = manifest["apiVersion"].clone();
    let guessed = || ApiKind::guessed(&object.kind, group_of(version.as_str().unwrap_or_default()));
    without_secrets(
        &inventory.api_kind(&object.kind).unwrap_or_else(guessed),
        &mut manifest,
    );
    if let Some(written) = manifest.get_mut("apiVersion") {
        *written = version;
    }
    manifest
}
