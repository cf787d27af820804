//! The URLs at which an Ingress or a Route is served.
//!
//! A URL is built only from a valid host and the literal start of a path, so it has no character
//! that a shell or an option parser would interpret, apart from a wildcard's `*`.

use std::net::IpAddr;

use serde_json::Value;

use crate::domain::{Custom, Ingress, IngressRule, Kind, Object, distinct_by, is_dns_label};

/// With this annotation, OpenShift serves an Ingress with TLS even if its spec has none.
const TERMINATION: &str = "route.openshift.io/termination";

/// A URL of an Ingress or a Route.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ServedUrl {
    pub url: String,
    /// Why it may not lead to the object's backend.
    pub caveat: Option<&'static str>,
}

/// Whether objects of this kind have URLs.
pub(crate) fn has_urls(kind: &str) -> bool {
    matches!(Kind::parse(kind), Some(Kind::Ingress | Kind::Route))
}

/// Whether a URL stands for many hosts, so that it cannot be opened.
pub(crate) fn is_wildcard(url: &str) -> bool {
    url.contains('*')
}

/// Returns the distinct URLs of an object, in the order of its spec.
pub(crate) fn urls_of(object: &Object) -> Vec<ServedUrl> {
    let all = match object {
        Object::Ingress(ingress) => of_ingress(ingress),
        Object::Custom(route) if has_urls(&route.kind) => of_route(route),
        _ => Vec::new(),
    };
    distinct_by(all, |served| served.url.clone()).collect()
}

fn of_ingress(ingress: &Ingress) -> Vec<ServedUrl> {
    let termination = ingress.meta.annotations.get(TERMINATION);
    let is_terminated = termination.is_some_and(|termination| {
        ["edge", "passthrough", "reencrypt"].contains(&termination.as_str())
    });
    let has_tls = |host: &str| {
        // an entry without hosts applies to all
        is_terminated
            || ingress
                .tls
                .iter()
                .any(|(names, _)| names.is_empty() || names.iter().any(|name| covers(name, host)))
    };
    let mut urls = Vec::new();
    for IngressRule { host, path, .. } in &ingress.rules {
        let hosts: Vec<&str> = if host.is_empty() {
            // a rule without a host answers every name that leads to the controller
            let named = ingress.tls.iter().flat_map(|(names, _)| names);
            let all = named.chain(&ingress.addresses);
            all.map(|name| name.as_str()).collect()
        } else {
            vec![host.as_str()]
        };
        let hosts = hosts.into_iter();
        urls.extend(hosts.filter_map(|host| served(has_tls(host), host, path)));
    }
    urls
}

/// Whether the name in a certificate covers a host. A wildcard stands for exactly one label.
pub(in crate::insight) fn covers(name: &str, host: &str) -> bool {
    let parents = name.strip_prefix("*.").zip(host.split_once('.'));
    name.eq_ignore_ascii_case(host)
        || parents.is_some_and(|(domain, (_, parent))| domain.eq_ignore_ascii_case(parent))
}

fn of_route(route: &Custom) -> Vec<ServedUrl> {
    let has_tls = route.at("spec.tls").is_some_and(Value::is_object);
    let path = route.text("spec.path").unwrap_or_default();
    let routers = route.list("status.ingress");
    let is_rejected = |router: &Value| {
        let mut conditions = router["conditions"].as_array().into_iter().flatten();
        conditions
            .any(|condition| condition["type"] == "Admitted" && condition["status"] == "False")
    };
    let url_at = |host: &str| {
        let mut url = served(has_tls, host, path)?;
        let mut own = routers
            .iter()
            .filter(|router| router["host"] == host)
            .peekable();
        if own.peek().is_some() && own.all(is_rejected) {
            url.caveat = Some("not admitted");
        }
        Some(url)
    };
    // each router names the host of a Route that has only a subdomain
    let assigned = routers.iter().filter_map(|router| router["host"].as_str());
    let hosts = route.text("spec.host").into_iter().chain(assigned);
    hosts.filter_map(url_at).collect()
}

/// Returns `None` if the host is neither a DNS name nor an address.
fn served(has_tls: bool, host: &str, path: &str) -> Option<ServedUrl> {
    let (host, port) = match host
        .split_once(':')
        .map(|(name, port)| (name, port.parse::<u16>()))
    {
        Some((name, Ok(port))) => (name, format!(":{port}")),
        _ => (host, String::new()),
    };
    let host = host.to_ascii_lowercase();
    let domain = host.strip_prefix("*.").unwrap_or(&host);
    let is_name = domain.split('.').all(is_dns_label);
    let host = match host.parse::<IpAddr>() {
        Ok(IpAddr::V6(address)) => format!("[{address}]"),
        _ if is_name => host,
        _ => return None,
    };
    let scheme = if has_tls { "https" } else { "http" };
    let url = format!("{scheme}://{host}{port}{}", literal_start(path));
    let caveat = is_wildcard(&url).then_some("wildcard");
    Some(ServedUrl { url, caveat })
}

/// Returns the part of a path before any pattern: `/api` of `/api(/|$)(.*)`, `/` of `/v[0-9]+`.
fn literal_start(path: &str) -> &str {
    if !path.starts_with('/') {
        return "/";
    }
    let is_literal = |c: char| c.is_ascii_alphanumeric() || "/-._~%".contains(c);
    let (start, rest) = path.split_at(path.find(|c: char| !is_literal(c)).unwrap_or(path.len()));
    match rest.chars().next() {
        None => start,
        Some('(' | '$' | '*') => start.trim_end_matches('.'),
        Some(_) => start.trim_end_matches(|c: char| c != '/'),
    }
}
