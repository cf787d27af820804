//! The API resource through which an object of any kind is changed.

use crate::{
    domain::{ApiKind, Kind, ObjectRef, namespace_there},
    inventory::Inventory,
};

/// Kinds without a status subresource that controllers keep rewriting.
const REWRITTEN: [&str; 2] = ["Endpoints", "Lease"];

/// A kind as the server served it when the plan was made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::gate) struct ApiResource {
    pub kind: ApiKind,
    /// Whether an extension API server serves it, or may do so. Such a server is free to ignore the
    /// options of a deletion, so that a dry run would really delete.
    pub may_be_aggregated: bool,
    /// Whether the `resourceVersion` of its objects changes only when someone edits them.
    pub is_static: bool,
}

impl ApiResource {
    /// Looks up the resource of the kind with this name.
    pub(in crate::gate) fn of(inventory: &Inventory, name: &str) -> Option<Self> {
        let kind = inventory.api_kind(name)?;
        let service = format!("{}.{}", kind.version, kind.group);
        let service = inventory
            .custom("APIService")
            .and_then(|all| all.find("", &service));
        let may_be_aggregated = match service {
            Some(service) => service.text("spec.service.name").is_some(),
            None => name == Kind::Route.as_str() || inventory.is_operator_kind(name),
        };
        let is_static = match Kind::parse(name) {
            Some(known) => matches!(known, Kind::ConfigMap | Kind::Secret),
            None => !kind.has_status && !REWRITTEN.contains(&name),
        };
        Some(Self {
            may_be_aggregated,
            is_static,
            kind,
        })
    }

    /// The API path of an object.
    pub(in crate::gate) fn path(&self, object: &ObjectRef) -> String {
        self.kind
            .object_path(namespace_there(&object.key), &object.key.name)
    }
}
