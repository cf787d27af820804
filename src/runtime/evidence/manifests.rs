//! Reads the manifests for the evidence, and masks them. A Secret is never requested: its manifest
//! is made from the names that the inventory has.

use std::{path::PathBuf, time::Duration};

use futures::{StreamExt, stream};
use serde_json::{Map, Value, json};
use tokio::{
    task::spawn_blocking,
    time::{Instant, timeout_at},
};

use crate::{
    domain::{ApiKind, Kind, Lookup, ObjectRef, VALUE_MASK, group_of},
    insight::evidence::Manifests,
    inventory::Inventory,
    mask::{mask_config_value, mask_values, sanitize},
    runtime::{
        context::Ctx,
        manifests::whole::{add_type, from_dump, read_live},
        snapshot::Snapshot,
    },
    sources::kube::without_secrets,
};

/// Maximum number of concurrent requests.
const CONCURRENT_READS: usize = 8;
/// Maximum time for one call.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Reads manifests. Every object gets an answer.
pub(super) async fn read(ctx: &Ctx, snapshot: &Snapshot, objects: Vec<ObjectRef>) -> Manifests {
    let inventory = &snapshot.inventory;
    let (mut manifests, mut wanted) = (Manifests::new(), Vec::new());
    for object in objects {
        match without_request(inventory, &object) {
            Some(answer) => drop(manifests.insert(object, answer)),
            None => wanted.push(object),
        }
    }
    manifests.extend(match ctx.globals.dump.clone() {
        Some(path) if !wanted.is_empty() => read_dump(path, wanted).await,
        _ => read_cluster(ctx, snapshot, wanted).await,
    });
    for (object, answer) in &mut manifests {
        if let Lookup::Found(manifest) = answer {
            add_type(object, manifest);
            mask(inventory, object, manifest);
        }
    }
    manifests
}

/// Answers for an object that is not requested from a server or a dump.
fn without_request(inventory: &Inventory, object: &ObjectRef) -> Option<Lookup<Value>> {
    // A name becomes a segment of a URL, and may come from a model.
    let is_segment =
        |name: &str| name != "." && name != ".." && !name.contains(['/', '?', '#', '%']);
    let key = &object.key;
    let is_name = !key.name.is_empty() && is_segment(&key.name) && is_segment(&key.namespace);
    if inventory.has_of_proxmox(object) {
        Some(of_proxmox(inventory, object).map_or(Lookup::Absent, Lookup::Found))
    } else if Kind::parse(&object.kind) == Some(Kind::Secret) {
        Some(
            inventory
                .look_up(Kind::Secret, &inventory.secrets, key)
                .map(|secret| {
                    let keys = secret.keys.iter().flatten();
                    let data: Map<_, _> = keys
                        .map(|key| (key.to_string(), VALUE_MASK.into()))
                        .collect();
                    json!({
                        "kind": "Secret",
                        "metadata": {
                            "name": key.name,
                            "namespace": key.namespace,
                            "creationTimestamp": secret.meta.created.time(),
                        },
                        "type": (!secret.kind.is_empty()).then_some(&secret.kind),
                        "data": secret.keys.is_some().then_some(data),
                    })
                }),
        )
    } else if !is_name && inventory.object(object).is_none() {
        Some(Lookup::NotRead("not a valid name".into()))
    } else {
        None
    }
}

/// Returns what Proxmox VE reports about a guest, a storage or a host.
fn of_proxmox(inventory: &Inventory, object: &ObjectRef) -> Option<Value> {
    let (state, name) = (
        inventory.proxmox.get(&object.key.namespace)?,
        &object.key.name,
    );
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
    Some(json!(node))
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
    let (deadline, reader) = (Instant::now() + TIMEOUT, snapshot.reader());
    let (reader, inventory) = (reader.as_ref(), &snapshot.inventory);
    let answers = stream::iter(objects).map(|object| async move {
        let answer = match timeout_at(deadline, read_live(ctx, reader, inventory, &object)).await {
            Ok(Ok(Some(manifest))) => Lookup::Found(manifest),
            Ok(Ok(None)) => Lookup::Absent,
            Ok(Err(err)) => Lookup::NotRead(err.to_string().into()),
            Err(_) => Lookup::NotRead("timed out".into()),
        };
        (object, answer)
    });
    answers.buffer_unordered(CONCURRENT_READS).collect().await
}

/// Masks a manifest as the YAML view does, and the files of a ConfigMap as the diagnosis does.
fn mask(inventory: &Inventory, object: &ObjectRef, manifest: &mut Value) {
    let kind = Kind::parse(&object.kind);
    if kind == Some(Kind::ConfigMap) {
        mask_values(manifest, &["binaryData"]);
        let data = manifest.get_mut("data").and_then(Value::as_object_mut);
        for (key, value) in data.into_iter().flatten() {
            if let Value::String(text) = value {
                *text = mask_config_value(key, text).into_owned();
            }
        }
    }
    if kind.is_some() || inventory.has_of_proxmox(object) {
        return sanitize(manifest);
    }
    // Helm values can contain anything under any name.
    if let Some(values) = manifest.pointer_mut("/spec/values") {
        *values = VALUE_MASK.into();
    }
    let version = manifest["apiVersion"].clone();
    let guessed = || ApiKind::guessed(&object.kind, group_of(version.as_str().unwrap_or_default()));
    without_secrets(
        &inventory.api_kind(&object.kind).unwrap_or_else(guessed),
        manifest,
    );
    if let Some(written) = manifest.get_mut("apiVersion") {
        *written = version;
    }
}
