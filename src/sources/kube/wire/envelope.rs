//! Envelopes around objects: lists, protobuf's `Unknown` and watch frames.

use prost::Message;
use serde::Deserialize;

use super::*;

/// The four bytes before every protobuf body.
pub(crate) const MAGIC: &[u8; 4] = b"k8s\0";

/// A list of one kind.
#[derive(Clone, Message, Deserialize)]
#[prost(skip_debug)]
#[serde(default, bound = "T: Deserialize<'de>")]
pub(crate) struct List<T: Message + Default> {
    #[prost(message, optional, tag = "1")]
    pub metadata: Option<ListMeta>,
    #[serde(deserialize_with = "null")]
    #[prost(message, repeated, tag = "2")]
    pub items: Vec<T>,
}

/// `runtime.Unknown`.
#[derive(Clone, Message)]
#[prost(skip_debug)]
pub(crate) struct Unknown {
    #[prost(message, optional, tag = "1")]
    pub type_meta: Option<TypeMeta>,
    #[prost(bytes = "bytes", tag = "2")]
    pub raw: bytes::Bytes,
}

messages! {
    /// `runtime.TypeMeta`.
    struct TypeMeta {
        #[prost(string, tag = "1")]
        "apiVersion" => api_version: String,
        #[prost(string, tag = "2")]
        "kind" => kind: String,
    }

    /// An object for which only metadata was requested.
    struct Partial {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
    }
}

/// `metav1.WatchEvent` in protobuf.
#[derive(Clone, Message)]
#[prost(skip_debug)]
pub(crate) struct WatchEvent {
    #[prost(string, tag = "1")]
    pub kind: String,
    #[prost(message, optional, tag = "2")]
    pub object: Option<RawObject>,
}

/// The object of a watch event, still wrapped.
#[derive(Clone, PartialEq, Eq, Message)]
pub(crate) struct RawObject {
    #[prost(bytes = "bytes", tag = "1")]
    pub raw: bytes::Bytes,
}

/// An error while decoding a response body.
#[derive(Debug, thiserror::Error)]
pub(crate) enum WireError {
    /// The body is not in the Kubernetes protobuf format.
    #[error("the body lacks the Kubernetes protobuf prefix")]
    NoMagic,
    /// A watch frame or a list item declares this implausible length.
    #[error("an object of {0} bytes is too large")]
    FrameTooLarge(usize),
    /// The protobuf has fields that no list has.
    #[error("the body is not a list")]
    NotAList,
    /// The body ends before the list does.
    #[error("the list is truncated")]
    TruncatedList,
    /// Invalid protobuf.
    #[error("invalid protobuf: {0}")]
    Protobuf(#[from] prost::DecodeError),
    /// Invalid UTF-8.
    #[error("invalid UTF-8: {0}")]
    Text(#[from] std::str::Utf8Error),
    /// Invalid JSON.
    #[error("invalid JSON: {0}")]
    Json(#[from] serde_json::Error),
}

/// Decodes the envelope of a protobuf body.
pub(crate) fn unwrap(body: bytes::Bytes) -> Result<Unknown, WireError> {
    if body.get(..4) != Some(MAGIC) {
        return Err(WireError::NoMagic);
    }
    Ok(Unknown::decode(body.slice(4..))?)
}
