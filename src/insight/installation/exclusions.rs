//! The Services that have no endpoints, because Argo CD excludes the Endpoints that Git has for them.

use std::sync::Arc;

use crate::{
    domain::{App, Condition, Kind, Service},
    inventory::Inventory,
};

/// Returns the condition with which an Application reports such a manifest, and its name.
fn warnings(app: &App) -> impl Iterator<Item = (&Condition, &str)> {
    let all = app.conditions.iter();
    all.filter(|condition| condition.kind == "ExcludedResourceWarning")
        .filter_map(|condition| {
            let resource = condition.message.strip_prefix("Resource ")?;
            let (kind, rest) = resource.split_once(' ')?;
            let name = rest.split(' ').next()?;
            ["/Endpoints", "discovery.k8s.io/EndpointSlice"]
                .contains(&kind)
                .then_some((condition, name))
        })
}

/// Returns the Services of an Application that are left without endpoints, each with the condition that says why.
pub(crate) fn starved_services<'i>(
    inventory: &'i Inventory,
    app: &'i App,
) -> Vec<(&'i Arc<Service>, &'i Condition)> {
    let mut found = Vec::new();
    if !app.deploys_beside_itself() {
        return found;
    }
    for (condition, name) in warnings(app) {
        // An EndpointSlice usually has a suffix after the name of its Service.
        let listed = app.resources.iter().filter(|resource| {
            resource.kind == Kind::Service.as_str() && name.starts_with(&*resource.name)
        });
        let services = listed.filter_map(|one| inventory.services.find(&one.namespace, &one.name));
        let starved = services.filter(|service| lacks_endpoints(inventory, service));
        found.extend(starved.map(|service| (service, condition)));
    }
    found.dedup_by_key(|(service, _)| &service.meta.key);
    found
}

fn lacks_endpoints(inventory: &Inventory, service: &Service) -> bool {
    let namespace = service.meta.namespace();
    let mut slices = inventory.endpoint_slices.in_namespace(namespace);
    service.selector.is_empty()
        && service.kind != "ExternalName"
        && inventory
            .why_not_read(Kind::EndpointSlice, namespace)
            .is_none()
        && !slices.any(|slice| {
            slice
                .meta
                .labels
                .is("kubernetes.io/service-name", service.meta.name())
                && !slice.endpoints.is_empty()
        })
}
