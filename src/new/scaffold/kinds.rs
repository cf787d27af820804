//! The resource and the scope of a generated object.

use serde_json::Value;

use super::Site;
use crate::domain::{ApiKind, group_of, json::text};

/// The built-in kinds without a namespace whose names do not start with `Cluster`.
const CLUSTER_SCOPED: [&str; 20] = [
    "APIService",
    "CSIDriver",
    "ConsolePlugin",
    "CustomResourceDefinition",
    "FlowSchema",
    "GatewayClass",
    "IngressClass",
    "MutatingAdmissionPolicy",
    "MutatingAdmissionPolicyBinding",
    "MutatingWebhookConfiguration",
    "Namespace",
    "PersistentVolume",
    "PriorityClass",
    "PriorityLevelConfiguration",
    "RuntimeClass",
    "SecurityContextConstraints",
    "StorageClass",
    "ValidatingAdmissionPolicy",
    "ValidatingAdmissionPolicyBinding",
    "ValidatingWebhookConfiguration",
];

/// Describes the kind of an object: from a CRD among `objects` or in the checkout, otherwise from the
/// cluster, otherwise from its name.
pub(super) fn of(site: Site<'_>, objects: &[Value], object: &Value) -> ApiKind {
    let kind = text(&object["kind"]);
    let group = group_of(text(&object["apiVersion"]));
    let mut found = ApiKind::guessed(kind, group);
    let declared = site.checkout.iter().map(|object| &object.manifest);
    let mut specs = objects.iter().chain(declared).map(|object| &object["spec"]);
    if let Some(spec) = specs.find(|spec| spec["group"] == group && spec["names"]["kind"] == kind) {
        text(&spec["names"]["plural"]).clone_into(&mut found.plural);
        found.namespaced = spec["scope"] != "Cluster";
        return found;
    }
    let mut discovered = site.inventory.discovered_kinds().map(|(known, _)| known);
    let served = discovered.find(|known| known.kind == kind && known.group == group);
    // A dump has no discovery.
    if !site.inventory.is_dump()
        && let Some(served) = served
    {
        return served;
    }
    if ["Endpoints", "SecurityContextConstraints"].contains(&kind) {
        found.plural = kind.to_lowercase();
    }
    found.namespaced = !CLUSTER_SCOPED.contains(&kind) && !kind.starts_with("Cluster");
    found
}
