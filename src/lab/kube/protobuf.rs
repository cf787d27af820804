//! Protobuf support: content negotiation, and conversion to JSON of the few request bodies that
//! kubectl sends in protobuf.

mod decode;
mod encode;

use prost::Message;
use serde_json::{Value, json};

pub(super) use encode::{frame, list, message_name, object, status};

use super::kinds::ServedKind;

/// Media type of protobuf.
pub(super) const PROTOBUF: &str = "application/vnd.kubernetes.protobuf";

/// The encoding of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Encoding {
    /// JSON.
    Json,
    /// Protobuf.
    Protobuf,
}

/// Returns the first accepted media type that the kind supports, with its parameters. Custom
/// resources support protobuf only for metadata, and tables are always JSON.
pub(super) fn choose<'a>(kind: &ServedKind, accept: &'a str) -> Option<(Encoding, &'a str)> {
    if accept.trim().is_empty() {
        return Some((Encoding::Json, ""));
    }
    accept.split(',').map(str::trim).find_map(|clause| {
        let media = clause.split(';').next().unwrap_or_default().trim();
        let protobuf = clause.contains("as=PartialObjectMetadata")
            || (encode::has_protobuf(kind) && !clause.contains("as=Table"));
        match media {
            PROTOBUF if protobuf => Some((Encoding::Protobuf, clause)),
            "application/json" | "application/*" | "*/*" => Some((Encoding::Json, clause)),
            _ => None,
        }
    })
}

#[derive(Message)]
struct Envelope {
    #[prost(bytes = "vec", tag = "2")]
    raw: Vec<u8>,
}

#[derive(Message)]
struct Review {
    #[prost(message, optional, tag = "2")]
    spec: Option<ReviewSpec>,
}

#[derive(Message)]
struct ReviewSpec {
    #[prost(message, optional, tag = "1")]
    resource: Option<Attributes>,
}

#[derive(Message)]
struct Attributes {
    #[prost(string, tag = "1")]
    namespace: String,
    #[prost(string, tag = "2")]
    verb: String,
    #[prost(string, tag = "3")]
    group: String,
    #[prost(string, tag = "5")]
    resource: String,
}

#[derive(Message)]
struct Eviction {
    #[prost(message, optional, tag = "2")]
    options: Option<DeleteOptions>,
}

#[derive(Message)]
struct DeleteOptions {
    #[prost(message, optional, tag = "2")]
    preconditions: Option<Preconditions>,
    #[prost(string, repeated, tag = "5")]
    dry_run: Vec<String>,
}

#[derive(Message)]
struct Preconditions {
    #[prost(string, optional, tag = "1")]
    uid: Option<String>,
}

/// Returns the message inside a protobuf envelope.
fn unwrap_envelope(body: &[u8]) -> Option<Vec<u8>> {
    Some(Envelope::decode(body.strip_prefix(b"k8s\0")?).ok()?.raw)
}

/// Converts an object that was sent in protobuf to JSON.
pub(super) fn decode_object(kind: &ServedKind, body: &[u8]) -> Option<Value> {
    decode::object(kind, &unwrap_envelope(body)?)
}

/// Parses a request body into JSON. The body is an access review or eviction in protobuf, or JSON.
pub(super) fn body(path: &str, body: &[u8]) -> Option<Value> {
    let Some(raw) = unwrap_envelope(body) else {
        return if body.is_empty() {
            Some(json!({}))
        } else {
            serde_json::from_slice(body).ok()
        };
    };
    if path.ends_with("/selfsubjectaccessreviews") {
        let wanted = Review::decode(raw.as_slice()).ok()?.spec?.resource?;
        return Some(
            json!({"kind": "SelfSubjectAccessReview", "metadata": {}, "spec": {"resourceAttributes": {"namespace": wanted.namespace, "verb": wanted.verb, "group": wanted.group, "resource": wanted.resource}}}),
        );
    }
    if path.ends_with("/eviction") {
        let options = Eviction::decode(raw.as_slice()).ok()?.options?;
        return Some(
            json!({"deleteOptions": {"dryRun": options.dry_run, "preconditions": {"uid": options.preconditions.and_then(|preconditions| preconditions.uid)}}}),
        );
    }
    path.ends_with("/selfsubjectreviews").then(|| json!({}))
}
