//! The Gateway of an HTTPRoute, where the neighbours have those in place of Ingresses.
//! The new host is not compared with the Gateway's listeners.

use serde::Serialize;

use super::{
    Site, Syntax,
    conventions::{Names, has_backend},
    ingress::domains_of,
    neighbours::origin,
};
use crate::domain::{
    Declared,
    json::{items, text},
};

/// An entry of `parentRefs`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Parent<'a> {
    name: &'a str,
    namespace: Option<&'a str>,
    /// The listener.
    section: Option<&'a str>,
    port: Option<u64>,
}

/// The Gateways that most neighbours attach their routes to.
pub(super) struct Gateways<'a> {
    pub parents: Vec<Parent<'a>>,
    /// The domain of those routes, with the file that has it.
    pub domain: Option<(&'a str, &'a str)>,
}

/// Returns the Gateways of the neighbours, unless more of them have Ingresses or Routes. Those that
/// serve the domain of `host` come first.
pub(super) fn usual<'a>(
    site: Site<'a>,
    (namespace, name): (&str, &str),
    host: Option<&str>,
    notes: &mut Vec<String>,
) -> Option<Gateways<'a>> {
    let parents = |route: &'a Declared| parents_of(route, (namespace, name));
    let is_routed = site.usual(namespace, |object| match object.kind() {
        "Ingress" | "Route" => Some(false),
        _ => parents(object).map(|_| true),
    });
    let domain = host
        .and_then(|host| host.split_once('.'))
        .map(|(_, domain)| domain);
    let in_domain = |object: &Declared| domains_of(object).iter().any(|own| Some(*own) == domain);
    let found = site.usual(namespace, |route| {
        if in_domain(route) {
            parents(route)
        } else {
            None
        }
    });
    let found = found.or_else(|| site.usual(namespace, parents));
    if !is_routed.is_some_and(|usual| usual.value) {
        return None;
    }
    let found = found?;
    let names: Vec<&str> = found.value.iter().map(|parent| parent.name).collect();
    let what = format!("An HTTPRoute on Gateway {}", names.join(" and "));
    notes.push(origin(&what, found.file));
    notes.extend(
        found
            .value
            .iter()
            .filter_map(|parent| refusal(site, parent, namespace)),
    );
    let domain = site.usual(namespace, |route| {
        let is_alike = parents(route).is_some_and(|own| own == found.value);
        if is_alike {
            domains_of(route)
        } else {
            Vec::new()
        }
    });
    Some(Gateways {
        parents: found.value,
        domain: domain.map(|usual| (usual.value, usual.file)),
    })
}

/// Returns the Gateways of an application's route, as a route in the new namespace refers to them.
fn parents_of<'a>(route: &'a Declared, new: (&str, &str)) -> Option<Vec<Parent<'a>>> {
    if route.kind() != "HTTPRoute" || !has_backend(route) {
        return None;
    }
    let (namespace, _) = new;
    let names = Names::of(route, new);
    let references = route.items("/spec/parentRefs").iter();
    let references = references.filter(|one| matches!(text(&one["kind"]), "" | "Gateway"));
    let parents = references.filter_map(|reference| {
        let field = |key: &str| {
            reference[key]
                .as_str()
                .filter(|one| Syntax::Subdomain.accepts(one))
        };
        let beside = Some(route.namespace.as_str()).filter(|own| !["", namespace].contains(own));
        // A listener that is named after the neighbour serves only its host.
        let section = field("sectionName").filter(|section| !names.occur_in(section));
        Some(Parent {
            name: field("name")?,
            namespace: field("namespace").or(beside),
            section,
            port: reference["port"].as_u64(),
        })
    });
    Some(parents.collect::<Vec<_>>()).filter(|parents| !parents.is_empty())
}

/// Returns a note if the checkout has the Gateway, and it does not admit routes from every namespace.
fn refusal(site: Site<'_>, parent: &Parent<'_>, namespace: &str) -> Option<String> {
    let home = parent.namespace.filter(|home| *home != namespace)?;
    let mut gateways = site.declared("Gateway");
    let gateway = gateways.find(|one| one.name == parent.name && one.namespace == home)?;
    let listeners = items(&gateway.manifest["spec"]["listeners"]).iter();
    let mut listeners =
        listeners.filter(|one| parent.section.is_none_or(|name| one["name"] == name));
    let is_open = listeners.any(|one| one["allowedRoutes"]["namespaces"]["from"] == "All");
    (!is_open).then(|| {
        format!(
            "Gateway {} in {} admits routes only from some namespaces. Check that its allowedRoutes covers {namespace}.",
            parent.name, gateway.file
        )
    })
}
