//! Finds host names in a text, and the Services that they refer to.

use std::{net::Ipv4Addr, sync::Arc};

use crate::{
    domain::Service,
    insight::diagnosis::{engine::context::Context, spec::addresses},
};

/// Returns the words of a text that could be hosts. Those of a path are none.
pub(crate) fn words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && !"-./".contains(c));
    let words = words.filter_map(|word| word.strip_prefix("//").unwrap_or(word).split('/').next());
    let words = words.map(|word| word.trim_matches(['-', '.']));
    words.filter(|word| !word.is_empty())
}

/// Whether a text contains a host name, alone or with a domain.
pub(crate) fn contains_host(text: &str, name: &str) -> bool {
    let mut rests = words(text).filter_map(|word| word.strip_prefix(name));
    rests.any(|rest| rest.is_empty() || rest.starts_with('.'))
}

/// Returns the first Service that a text names.
pub(crate) fn service_in(cx: &Context<'_>, namespace: &str, text: &str) -> Option<Arc<Service>> {
    words(text).find_map(|host| service(cx, namespace, host))
}

/// Returns the Service that has a host as its IP address or name, or behind an Ingress or Route.
pub(crate) fn service(cx: &Context<'_>, namespace: &str, host: &str) -> Option<Arc<Service>> {
    let inventory = cx.inventory();
    if host.parse::<Ipv4Addr>().is_ok() {
        return cx.service_at(host);
    }
    if let Some(key) = addresses::service_of(host, inventory, namespace) {
        return inventory.services.get(&key).cloned();
    }
    let of_ingress = inventory.ingresses.iter().find_map(|ingress| {
        let rule = ingress.rules.iter().find(|rule| *rule.host == *host)?;
        inventory
            .services
            .find(ingress.meta.namespace(), &rule.service)
    });
    let found = of_ingress.or_else(|| {
        let mut routes = inventory.custom("Route")?.iter();
        let route = routes.find(|route| route.text("spec.host") == Some(host))?;
        let service = route.text("spec.to.name")?;
        inventory.services.find(route.meta.namespace(), service)
    });
    found.cloned()
}
