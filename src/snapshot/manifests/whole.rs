//! Reads whole manifests, of which the inventory keeps only some fields. They are not masked.

use std::{collections::BTreeMap, path::Path};

use futures::{StreamExt, stream};
use serde_json::Value;
use tokio::task::spawn_blocking;

use crate::{
    context::{
        Ctx,
        backends::{CredentialsError, argo_settings},
    },
    domain::{ApiKind, AppVia, Kind, ObjectRef, namespace_there},
    inventory::Inventory,
    sources::{
        argocd::{self, ArgoError},
        dump,
        kube::{KubeReader, ReaderError},
    },
};

/// The reason why a manifest cannot be read from a server.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReadFailure {
    #[error(transparent)]
    Kube(#[from] ReaderError),
    #[error(transparent)]
    Argo(#[from] ArgoError),
    #[error(transparent)]
    Credentials(#[from] CredentialsError),
}

/// Reads an Application from the Argo CD instance that reports it, which may be in another
/// cluster, and any other object from the API server.
pub(crate) async fn read_live(
    ctx: &Ctx,
    reader: Option<&KubeReader>,
    inventory: &Inventory,
    object: &ObjectRef,
) -> Result<Option<Value>, ReadFailure> {
    let app = inventory.apps.get(&object.key);
    let app = app.filter(|app| app.via == AppVia::Api && app.reference() == *object);
    let mut instances = ctx.config.argocd.iter();
    let instance = app.and_then(|app| instances.find(|config| config.name == *app.instance));
    match (app.zip(instance), reader) {
        (Some((app, config)), _) => {
            let settings = argo_settings(ctx, config).await?;
            Ok(Some(argocd::manifest(&settings, app).await?))
        }
        (None, Some(reader)) => Ok(reader.find_json(object).await?),
        (None, None) => Ok(None),
    }
}

/// Reads the manifests in one pass over a dump.
pub(crate) fn from_dump(
    path: &Path,
    objects: &[ObjectRef],
) -> Result<BTreeMap<ObjectRef, Value>, dump::DumpError> {
    let kinds: Vec<&str> = objects
        .iter()
        .map(kind_and_group)
        .map(|(kind, _)| kind)
        .collect();
    let mut manifests = BTreeMap::new();
    dump::manifests(path, &kinds, &mut |kind, text| {
        let may_be = |object: &&ObjectRef| {
            let (own, _) = kind_and_group(object);
            own == kind && text.contains(&*object.key.name)
        };
        for object in objects.iter().filter(may_be) {
            let manifest = serde_json::from_str(text).ok();
            let manifest = manifest.filter(|manifest| is_manifest_of(object, manifest));
            manifests.extend(manifest.map(|manifest| (object.clone(), manifest)));
        }
    })?;
    Ok(manifests)
}

/// Returns the kind as manifests write it, and its API group if the reference determines it.
fn kind_and_group(object: &ObjectRef) -> (&str, Option<&str>) {
    match (object.kind.split_once('.'), Kind::parse(&object.kind)) {
        (Some((kind, group)), _) => (kind, Some(group)),
        (None, known) => (&object.kind, known.map(|kind| kind.resource().group)),
    }
}

fn is_manifest_of(object: &ObjectRef, manifest: &Value) -> bool {
    let metadata = &manifest["metadata"];
    let api_version = manifest["apiVersion"].as_str();
    let group = api_version.map(|version| version.split_once('/').map_or("", |(group, _)| group));
    let (_, wanted_group) = kind_and_group(object);
    metadata["name"] == *object.key.name
        && metadata["namespace"].as_str().unwrap_or_default() == namespace_there(&object.key)
        && group
            .zip(wanted_group)
            .is_none_or(|(found, wanted)| found == wanted)
}

/// Adds `kind` and `apiVersion`, which list items and the Argo CD API leave out.
pub(crate) fn add_type(object: &ObjectRef, manifest: &mut Value) {
    let Some(fields) = manifest.as_object_mut() else {
        return;
    };
    let (kind, _) = kind_and_group(object);
    fields.entry("kind").or_insert(kind.into());
    if let Some(kind) = Kind::parse(&object.kind) {
        fields
            .entry("apiVersion")
            .or_insert(ApiKind::of(kind).api_version().into());
    }
}

/// Reads the manifests that exist and can be read. The caller says which ones are missing.
pub(crate) async fn readable(
    ctx: &Ctx,
    reader: Option<&KubeReader>,
    inventory: &Inventory,
    objects: Vec<ObjectRef>,
) -> BTreeMap<ObjectRef, Value> {
    const CONCURRENT_READS: usize = 8;
    let mut manifests: BTreeMap<ObjectRef, Value> = match ctx.globals.dump.clone() {
        Some(path) if !objects.is_empty() => {
            spawn_blocking(move || from_dump(&path, &objects).unwrap_or_default())
                .await
                .unwrap_or_default()
        }
        _ => {
            let reads = stream::iter(objects).map(|object: ObjectRef| async move {
                let manifest = read_live(ctx, reader, inventory, &object).await.ok()??;
                Some((object, manifest))
            });
            reads
                .buffer_unordered(CONCURRENT_READS)
                .collect::<Vec<_>>()
                .await
                .into_iter()
                .flatten()
                .collect()
        }
    };
    for (object, manifest) in &mut manifests {
        add_type(object, manifest);
    }
    manifests
}
