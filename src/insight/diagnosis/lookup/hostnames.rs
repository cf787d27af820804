//! Finds host names in a text, and the Services that they refer to.

use std::{
    net::Ipv4Addr,
    sync::{Arc, LazyLock},
};

use regex::Regex;

use crate::{
    domain::Service,
    insight::diagnosis::{engine::context::Context, runbook::lazy_regex::LazyRegex},
};

/// Matches name resolution errors.
static RESOLUTION_ERROR: LazyLock<LazyRegex> = LazyLock::new(|| {
    let patterns = [
        r"\bENOTFOUND|EAI_AGAIN|no such host|server misbehaving|nodename nor servname|getaddrinfo failed",
        r"could not translate host name|name or service not known|name does not resolve|NXDOMAIN|bad address",
        r"temporary failure in name resolution|DNS (resolution|lookup|query)[^\n]{0,20}fail|non-existing domain",
        r"(can.?t|can ?not|unable to|failed to|could not|could ?n.t) (be )?(resolve|look ?up)|no resolvable",
        r"host not found in upstream|unknown ?host|UnknownHostException|unknown mysql server host",
    ];
    LazyRegex::new(format!("(?i){}", patterns.join("|")))
});
/// Matches resolution errors about things other than hosts, such as modules or placeholders.
static NON_HOST_RESOLUTION: LazyLock<LazyRegex> = LazyLock::new(|| {
    LazyRegex::new(r"(?i)resolve[^\n]{0,20} (placeholder|module|dependenc|propert|symbol|type|reference|plugin|import|variable|class|view|bean|method|path|package|conflict|expression|template|parameter)|look ?up (the |effective |local )*(user|group) id".into())
});
/// Matches anything that looks like a host name.
static HOSTS: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"[A-Za-z0-9](?:[A-Za-z0-9.-]*[A-Za-z0-9])?").ok());

/// Whether a text reports that a host name does not resolve.
pub(crate) fn is_unresolved(text: &str) -> bool {
    RESOLUTION_ERROR.is_match(text) && !NON_HOST_RESOLUTION.is_match(text)
}

/// Returns the host name that a line reports as unresolvable.
pub(crate) fn unresolved_name(text: &str) -> Option<String> {
    static NAME: LazyLock<Option<Regex>> = LazyLock::new(|| {
        Regex::new(r#"(?i)(?:(?:ENOTFOUND|EAI_AGAIN) |lookup |server host '|(?:can.?t|cannot) resolve ["']?|host name "|could not resolve host:? '?|bad address '?|unknown ?host:? |UnknownHostException: |upstream "|resolve (?:host )?["']?|address of ["']?|host ["'])([A-Za-z0-9][A-Za-z0-9._-]*)|([A-Za-z0-9][A-Za-z0-9.-]*)(?::\d+)?["']?[:,]? (?:Name or service not known|Temporary failure in name resolution|Name does not resolve|no such host)"#).ok()
    });
    // Fall back to a host name with a port.
    static HOST_AND_PORT: LazyLock<Option<Regex>> = LazyLock::new(|| {
        Regex::new(r#"(?:^|[\s('"/@\[])([A-Za-z][A-Za-z0-9-]*(?:\.[A-Za-z0-9-]+)*):\d{2,5}\b"#).ok()
    });
    let named = NAME.as_ref()?.captures(text);
    let found = named.or_else(|| HOST_AND_PORT.as_ref()?.captures(text))?;
    found
        .get(1)
        .or_else(|| found.get(2))
        .map(|name| name.as_str().trim_end_matches(['.', ':']).to_owned())
}

/// Whether a text names its destination: an IP address, or a host with a domain or a port.
pub(crate) fn names_destination(text: &str) -> bool {
    static HOST_AND_PORT: LazyLock<LazyRegex> = LazyLock::new(|| {
        let patterns = [
            r"\b\d{1,3}(?:\.\d{1,3}){3}\b",
            r"\b[a-z0-9-]+(?:\.[a-z0-9-]+){2,}:\d{2,5}\b",
            r#"(?:\b(?:to|reach|reaching|host|server at|dial tcp)[ =:]+|//|@)["'`\[(]?[a-z0-9-]+(?:(?:\.[a-z0-9-]+)+|:\d{2,5})\b"#,
        ];
        LazyRegex::new(format!("(?i){}", patterns.join("|")))
    });
    HOST_AND_PORT.is_match(text)
}

/// Returns the Service that a line names as a destination, ignoring ordinary words that equal a
/// Service name.
pub(crate) fn destination_service(
    cx: &Context<'_>,
    namespace: &str,
    text: &str,
) -> Option<Arc<Service>> {
    static HOST_AND_PORT: LazyLock<Option<Regex>> = LazyLock::new(|| {
        Regex::new(r#"(?i)(?:waiting for|connect(?:ing)? to|reach(?:ing)?|host[ =]|//|@)\s?["'`\[(]?([a-z0-9][\w.-]*)|\b([a-z0-9][\w.-]*)[:/]\d"#).ok()
    });
    let destinations = HOST_AND_PORT.as_ref()?.captures_iter(text);
    let mut names = destinations.filter_map(|found| found.get(1).or_else(|| found.get(2)));
    names.find_map(|name| service_in(cx, namespace, name.as_str()))
}

/// Whether a text contains a host name as a whole word.
pub(crate) fn contains_host(text: &str, name: &str) -> bool {
    let hosts = HOSTS.as_ref();
    hosts.is_some_and(|hosts| {
        hosts.find_iter(text).any(|word| {
            let word = word.as_str();
            word == name
                || word
                    .strip_prefix(name)
                    .is_some_and(|rest| rest.starts_with('.'))
        })
    })
}

/// Returns the first Service that a line names by IP address, by name, or by an Ingress or Route
/// host. A published host that does not resolve is ignored, because the request never reached the
/// Service.
pub(crate) fn service_in(cx: &Context<'_>, namespace: &str, text: &str) -> Option<Arc<Service>> {
    let services = &cx.inventory().services;
    let found: Vec<_> = HOSTS.as_ref()?.find_iter(text).collect();
    // The address in a failed lookup is that of the name server.
    let is_lookup = is_unresolved(text);
    let mut addresses = found
        .iter()
        .filter(|word| !is_lookup && word.as_str().parse::<Ipv4Addr>().is_ok());
    let by_address = addresses.find_map(|address| cx.service_at(address.as_str()));
    let by_name = || {
        found.iter().find_map(|word| {
            // A word of one or two letters only counts as a host in quotes or before a port.
            let quoted = text[..word.start()].ends_with(['"', '\'', '`']);
            let port = text[word.end()..]
                .strip_prefix(':')
                .is_some_and(|rest| rest.starts_with(|digit: char| digit.is_ascii_digit()));
            let parts: Vec<&str> = word.as_str().split('.').collect();
            match parts[..] {
                [name] => services
                    .find(namespace, name)
                    .filter(|_| port || quoted || name.len() > 2),
                // Either `service.namespace`, or `pod.service` for a headless Service.
                [name, ns] => services
                    .find(ns, name)
                    .or_else(|| services.find(namespace, ns)),
                [name, ns, "svc", ..] => services.find(ns, name),
                // A pod of a headless Service: `pod.service.namespace.svc`.
                [_, name, ns, "svc", ..] => services.find(ns, name),
                _ => None,
            }
        })
    };
    let by_host = || {
        let mut hosts = found.iter().filter(|_| !is_lookup);
        hosts.find_map(|word| service_for_host(cx, word.as_str()))
    };
    by_address.or_else(|| by_name().or_else(by_host).cloned())
}

/// Returns the Service behind the host of an Ingress or Route.
fn service_for_host<'a>(cx: &Context<'a>, host: &str) -> Option<&'a Arc<Service>> {
    if !host.contains('.') {
        return None;
    }
    let inventory = cx.case.inventory;
    let of_ingress = inventory.ingresses.iter().find_map(|ingress| {
        let rule = ingress
            .rules
            .iter()
            .find(|(rule_host, ..)| **rule_host == *host)?;
        inventory.services.find(ingress.meta.namespace(), &rule.2)
    });
    of_ingress.or_else(|| {
        let mut routes = inventory.custom("Route")?.iter();
        let route = routes.find(|route| route.text("spec.host") == Some(host))?;
        let service = route.text("spec.to.name")?;
        inventory.services.find(route.meta.namespace(), service)
    })
}

/// Whether a failed lookup got no response at all, as opposed to "no such host".
pub(crate) fn is_unanswered(text: &str) -> bool {
    ["timeout", "timed out", "misbehaving", "refused"]
        .iter()
        .any(|word| text.contains(word))
}
#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn destination_is_an_address_a_domain_or_a_port() {
        for (text, expected) in [
            ("error connecting to smtp.gmail.com:587", true),
            ("smtp.gmail.com:587: connection refused", true),
            (
                "connection to server at \"db.example.com\", port 5432 failed",
                true,
            ),
            ("dial tcp mail:25: connection refused", true),
            ("connect ECONNREFUSED 10.0.0.7:5432", true),
            ("java.net.ConnectException: Connection refused", false),
            ("main.go:42: could not connect to server", false),
            ("12:01:07 failed to connect. Retrying", false),
        ] {
            assert_eq!(names_destination(text), expected, "{text}");
        }
    }
}
