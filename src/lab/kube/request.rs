//! A request for a Kubernetes resource.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{kinds::ServedKind, protobuf::Encoding, response, role::Role, selector, table};

/// A parsed request.
pub(super) struct KubeRequest {
    /// The client's role.
    pub role: Role,
    /// The requested kind.
    pub kind: &'static ServedKind,
    /// Namespace; empty for all or none.
    pub namespace: String,
    /// Name; empty for a collection.
    pub name: String,
    /// Subresource; may be empty.
    pub sub: String,
    /// The query parameters.
    pub query: BTreeMap<String, String>,
    /// The media type chosen from the `Accept` header, with its parameters.
    pub accept: String,
    /// The response encoding, or `None` if the kind supports none of the accepted media types.
    pub form: Option<Encoding>,
}

impl KubeRequest {
    /// Returns a query parameter, or an empty string if it is absent.
    pub(super) fn param(&self, name: &str) -> &str {
        self.query.get(name).map_or("", String::as_str)
    }

    /// Returns whether a query parameter is `true` or `1`.
    pub(super) fn flag(&self, name: &str) -> bool {
        matches!(self.param(name), "true" | "1")
    }

    /// Returns whether the request filters by name, label selector or field selector.
    pub(super) fn has_filter(&self) -> bool {
        !(self.name.is_empty()
            && self.param("labelSelector").is_empty()
            && self.param("fieldSelector").is_empty())
    }

    /// Returns whether an object matches the request.
    pub(super) fn matches_object(&self, object: &Value) -> bool {
        let namespace = object["metadata"]["namespace"].as_str().unwrap_or_default();
        (self.namespace.is_empty() || namespace == self.namespace)
            && (self.name.is_empty() || object["metadata"]["name"] == self.name.as_str())
            && selector::labels(self.param("labelSelector"), object)
            && selector::fields(self.param("fieldSelector"), object)
    }

    /// Returns the object in the requested representation: whole, metadata only, or a one-row
    /// table.
    pub(super) fn represent(&self, object: &Value) -> Value {
        if self.accept.contains("as=Table") {
            table::single_row(
                self.kind,
                object,
                self.param("includeObject"),
                jiff::Timestamp::now().as_second(),
            )
        } else if self.accept.contains("as=PartialObjectMetadata") {
            response::metadata_only(object)
        } else {
            object.clone()
        }
    }
}
