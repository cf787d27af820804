//! Decodes response bodies into domain objects, by kind and encoding.

pub(super) mod crd;
pub(super) mod manifest;
pub(super) mod single;
mod spec_cache;

use std::sync::Arc;

use bytes::Bytes;
use prost::Message;
use serde::de::DeserializeOwned;

use super::{
    translate::Translator,
    wire::{self, WireError},
};
use crate::domain::{AppVia, Kind, Object};
use crd::Json;

/// The encoding of a response body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BodyEncoding {
    /// `application/json`
    Json,
    /// `application/vnd.kubernetes.protobuf`, without the envelope.
    Protobuf,
}

/// One page of a list response.
#[derive(Debug, Default)]
pub(crate) struct Page {
    /// The objects.
    pub objects: Vec<Object>,
    /// The `resourceVersion` of the list.
    pub resource_version: String,
    /// Continue token for the next page. Empty on the last page.
    pub next: String,
    /// Number of objects on later pages, if the server reports it.
    pub remaining: Option<i64>,
}

/// Generates the decoders for a single object and for a list from one table of kinds.
macro_rules! builtin {
    ($( $kind:ident => $wire:ident, $translate:ident, $object:ident; )*) => {
        fn builtin_object(translator: &mut Translator, kind: Kind, encoding: BodyEncoding, body: &[u8]) -> Result<Option<Object>, WireError> {
            Ok(Some(match kind {
                $( Kind::$kind => Object::$object(Arc::new(translator.$translate(read::<wire::$wire>(encoding, body)?))), )*
                _ => return Ok(None),
            }))
        }

        fn builtin_list(translator: &mut Translator, kind: Kind, encoding: BodyEncoding, body: &[u8]) -> Result<Option<Page>, WireError> {
            Ok(Some(match kind {
                $( Kind::$kind => {
                    let list: wire::List<wire::$wire> = read(encoding, body)?;
                    page(list.metadata, list.items.into_iter().map(|item| Object::$object(Arc::new(translator.$translate(item)))).collect())
                } )*
                _ => return Ok(None),
            }))
        }
    };
}

builtin! {
    Node => Node, node, Node;
    Pod => Pod, pod, Pod;
    Claim => PersistentVolumeClaim, claim, Claim;
    Volume => PersistentVolume, volume, Volume;
    StorageClass => StorageClass, storage_class, StorageClass;
    CsiDriver => CSIDriver, csi_driver, CsiDriver;
    CsiNode => CSINode, csi_node, CsiNode;
    StorageCapacity => CSIStorageCapacity, storage_capacity, StorageCapacity;
    VolumeAttachment => VolumeAttachment, attachment, VolumeAttachment;
    Event => Event, event, Event;
    Namespace => Namespace, namespace, Namespace;
    Quota => ResourceQuota, quota, Quota;
    LimitRange => LimitRange, limit_range, LimitRange;
    Deployment => Deployment, deployment, Workload;
    ReplicaSet => ReplicaSet, replica_set, Workload;
    StatefulSet => StatefulSet, stateful_set, Workload;
    DaemonSet => DaemonSet, daemon_set, Workload;
    Revision => ControllerRevision, revision, Revision;
    Job => Job, job, Job;
    CronJob => CronJob, cron_job, CronJob;
    DisruptionBudget => PodDisruptionBudget, budget, DisruptionBudget;
    NetworkPolicy => NetworkPolicy, network_policy, NetworkPolicy;
    Service => Service, service, Service;
    EndpointSlice => EndpointSlice, endpoint_slice, EndpointSlice;
    Ingress => Ingress, ingress, Ingress;
    ConfigMap => Partial, config_object, ConfigMap;
    Secret => Partial, config_object, Secret;
}

fn read<T: Message + Default + DeserializeOwned>(
    form: BodyEncoding,
    body: &[u8],
) -> Result<T, WireError> {
    match form {
        BodyEncoding::Json => json(body),
        BodyEncoding::Protobuf => Ok(T::decode(body)?),
    }
}

/// Parses JSON. Validates UTF-8 once for the whole body, which is much faster than validating each
/// string.
fn json<T: DeserializeOwned>(body: &[u8]) -> Result<T, WireError> {
    Ok(serde_json::from_str(std::str::from_utf8(body)?)?)
}

/// Returns the page with this metadata and these objects.
pub(super) fn page(meta: Option<wire::ListMeta>, objects: Vec<Object>) -> Page {
    let meta = meta.unwrap_or_default();
    Page {
        objects,
        resource_version: meta.resource_version,
        next: meta.next,
        remaining: meta.remaining_item_count,
    }
}

/// Decodes one object.
pub(crate) fn object(
    translator: &mut Translator,
    kind: Kind,
    form: BodyEncoding,
    body: &[u8],
) -> Result<Object, WireError> {
    if kind == Kind::Pod && form == BodyEncoding::Protobuf {
        return Ok(Object::Pod(Arc::new(translator.protobuf_pod(body)?)));
    }
    match builtin_object(translator, kind, form, body)? {
        Some(object) => Ok(object),
        None => Ok(custom_object(translator, Some(kind), json(body)?)),
    }
}

/// Decodes a list.
pub(crate) fn list(
    translator: &mut Translator,
    kind: Kind,
    form: BodyEncoding,
    body: &[u8],
) -> Result<Page, WireError> {
    if let Some(page) = builtin_list(translator, kind, form, body)? {
        return Ok(page);
    }
    let list: CustomList<'_> = serde_json::from_slice(body)?;
    let items = list.items.into_iter();
    let objects = items.map(|item| object(translator, kind, form, item.get().as_bytes()));
    Ok(page(list.metadata, objects.collect::<Result<_, _>>()?))
}

/// Returns the object names in a list of any built-in kind.
pub(crate) fn names(form: BodyEncoding, body: Bytes) -> Result<Vec<String>, WireError> {
    let body = match form {
        BodyEncoding::Protobuf => wire::unwrap(body)?.raw,
        BodyEncoding::Json => body,
    };
    let list: wire::List<wire::Partial> = read(form, &body)?;
    let named = list.items.into_iter().filter_map(|item| item.metadata);
    Ok(named.map(|meta| meta.name).collect())
}

/// Decodes a standalone list response from an API server, in JSON or protobuf.
///
/// # Errors
/// Returns the reason if the body cannot be decoded.
pub fn read_list(kind: Kind, protobuf: bool, body: Bytes) -> Result<Vec<Object>, String> {
    let read = || {
        let (encoding, body) = if protobuf {
            (BodyEncoding::Protobuf, wire::unwrap(body)?.raw)
        } else {
            (BodyEncoding::Json, body)
        };
        list(&mut Translator::default(), kind, encoding, &body)
    };
    read()
        .map(|page| page.objects)
        .map_err(|err| err.to_string())
}

/// A list whose items are parsed one at a time, because a parsed item is ten times as large.
#[derive(serde::Deserialize)]
struct CustomList<'a> {
    #[serde(default)]
    metadata: Option<wire::ListMeta>,
    #[serde(borrow, default, deserialize_with = "wire::null")]
    items: Vec<&'a serde_json::value::RawValue>,
}

/// Decodes an object that is only served as JSON. In some responses, list items do not carry their
/// own kind.
pub(crate) fn custom_object(
    translator: &mut Translator,
    kind: Option<Kind>,
    value: serde_json::Value,
) -> Object {
    let json = Json(&value);
    match kind {
        Some(Kind::App) => Object::App(Arc::new(translator.app(json, AppVia::Kubernetes, ""))),
        Some(Kind::Vm) => Object::Vm(Arc::new(translator.vm(json))),
        Some(Kind::Vmi) => Object::Vmi(Arc::new(translator.vmi(json))),
        Some(Kind::Migration) => Object::Migration(Arc::new(translator.migration(json))),
        Some(Kind::DataVolume) => Object::DataVolume(Arc::new(translator.data_volume(json))),
        known => {
            let mut custom = translator.custom(value);
            if custom.kind.is_empty()
                && let Some(kind) = known
            {
                custom.kind = translator.text(kind.as_str());
            }
            Object::Custom(Arc::new(custom))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::recording;

    /// The recordings contain each list in JSON and in protobuf. Both must decode to the same
    /// objects.
    #[test]
    fn json_and_protobuf_of_a_real_server_decode_to_equal_objects() {
        let mut seen = 0;
        for kind in Kind::ALL
            .iter()
            .copied()
            .filter(|kind| kind.resource().builtin)
        {
            if matches!(kind, Kind::ConfigMap | Kind::Secret) {
                continue;
            }
            let name = kind.resource().plural;
            let mut translator = Translator::default();
            let from_json = list(
                &mut translator,
                kind,
                BodyEncoding::Json,
                &recording(&format!("{name}.json")),
            )
            .unwrap();
            let raw = wire::unwrap(recording(&format!("{name}.pb")).into())
                .unwrap()
                .raw;
            let from_protobuf = list(&mut translator, kind, BodyEncoding::Protobuf, &raw).unwrap();
            assert!(!from_json.objects.is_empty(), "{name}");
            assert_eq!(
                from_json.objects.len(),
                from_protobuf.objects.len(),
                "{name}"
            );
            for (json, protobuf) in from_json.objects.iter().zip(&from_protobuf.objects) {
                assert_eq!(json, protobuf, "{name}");
                assert!(
                    !json.meta().name().is_empty() && !json.meta().uid.is_empty(),
                    "{name}"
                );
                seen += 1;
            }
        }
        assert!(seen > 60, "{seen}");
    }

    #[test]
    fn secrets_are_read_as_names_only() {
        let raw = wire::unwrap(recording("secrets-partial-metadata.pb").into())
            .unwrap()
            .raw;
        let page = list(
            &mut Translator::default(),
            Kind::Secret,
            BodyEncoding::Protobuf,
            &raw,
        )
        .unwrap();
        assert!(
            page.objects
                .iter()
                .all(|object| matches!(object, Object::Secret(secret) if secret.keys.is_none()))
        );
        assert!(!page.objects.is_empty());
    }

    #[test]
    fn empty_list_may_have_null_items() {
        let body = Bytes::from_static(
            br#"{"kind":"ApplicationList","items":null,"metadata":{"resourceVersion":"7"}}"#,
        );
        let page = list(
            &mut Translator::default(),
            Kind::App,
            BodyEncoding::Json,
            &body,
        )
        .unwrap();
        assert_eq!(
            (page.objects.len(), page.resource_version.as_str()),
            (0, "7")
        );
    }
}
