//! Resolves the address of a failed connection: to the setting that has it, and to a Service, a
//! container of the pod or nothing.

use std::sync::Arc;

use super::failure::{Failure, Lead};
use crate::{
    domain::{Key, Kind, Service, Text},
    insight::diagnosis::{
        causes, confidence,
        engine::{context::Context, signal::field},
        logs::error_text::{Errno, has_word},
        lookup::{hostnames, listeners, settings::Setting, similar},
        spec::{
            addresses,
            endpoints::{self, Endpoint},
            ports,
        },
    },
};

/// Phrases of a timeout after the connection was made, in lower case.
const READ_TIMEOUT: [&str; 3] = [
    "while reading response",
    "read timed out",
    "read operation timed out",
];
/// Phrases of a TLS client whose server answers in plain text, in lower case.
const NOT_TLS: [&str; 4] = [
    "wrong version number",
    "wrong_version_number",
    "http response to https client",
    "does not look like a tls handshake",
];
/// Phrases of an HTTP client that is given no scheme, in lower case.
const NO_SCHEME: [&str; 5] = [
    "unknown url type",
    "protocol scheme",
    "no scheme",
    "no connection adapters",
    "unsupported protocol",
];

/// The usual ways to write the loopback address.
const LOOPBACK_HOSTS: [&str; 3] = ["localhost", "127.0.0.1", "[::1]"];

pub(super) fn resolve(cx: &Context<'_>, failure: &Failure<'_>) -> Option<Lead> {
    let text = &failure.error.text;
    if hostnames::is_unresolved(text) && !hostnames::is_unanswered(text) {
        return unresolved(cx, failure);
    }
    if failure.error.errno != Some(Errno::Unreachable) {
        return rejects_probe(failure).or_else(|| local_socket(cx, failure));
    }
    if failure.error.has(&READ_TIMEOUT) {
        return Some(slow_answer(failure));
    }
    let judge = |(endpoint, setting): &(Endpoint, Option<&Setting>)| {
        let lead = unreachable(cx, failure, endpoint, *setting)?;
        Some(lead.with("endpoint", endpoint))
    };
    if let Some(mut endpoint) = destination(failure) {
        let setting = setting_of(cx, failure, &endpoint);
        let configured = failure.settings.endpoints().into_iter();
        let mut configured =
            configured.filter(|(_, at)| setting.is_some_and(|s| s.source == at.source));
        let is_same = |(other, _): &(Endpoint, _)| is_same_host(cx, failure, other, &endpoint);
        let port = configured.find(is_same).and_then(|(other, _)| other.port);
        endpoint.port = endpoint.port.or(port);
        return judge(&(endpoint, setting));
    }
    only_lead(destinations(failure).iter().filter_map(judge))
}

/// The address is right, and the server takes longer than the client waits.
fn slow_answer(failure: &Failure<'_>) -> Lead {
    let timeouts = failure.settings.iter().filter_map(|setting| {
        let name = setting
            .variable()
            .unwrap_or(setting.text())
            .to_ascii_lowercase();
        name.contains("timeout")
            .then(|| (!name.contains("read"), setting))
    });
    let setting = timeouts
        .min_by_key(|(is_other, _)| *is_other)
        .map(|(_, setting)| setting);
    Lead::new(causes::ANSWER_TOO_SLOW, confidence::STRONG)
        .with_some("endpoint", destination(failure))
        .with_some("timeout", setting.map(|setting| setting.evidence().quote))
        .naming(setting)
}

/// Returns the address that a connection error names.
pub(super) fn destination(failure: &Failure<'_>) -> Option<Endpoint> {
    let is_connection = failure.error.errno == Some(Errno::Unreachable);
    let all = failure.error.endpoints().into_iter();
    let all = all.filter(|endpoint| is_connection && *endpoint.host != *failure.pod.ip);
    all.min_by_key(|endpoint| endpoint.port.is_none())
}

/// Returns the setting with an address that an error names. An error of HTTP or TLS that names none
/// is about the container's only address.
pub(super) fn mentioned<'f>(cx: &Context<'_>, failure: &'f Failure<'_>) -> Option<&'f Setting> {
    let named = failure.error.endpoints();
    let mut others = named.iter().filter(|at| *at.host != *failure.pod.ip);
    others
        .find_map(|at| setting_of(cx, failure, at))
        .or_else(|| {
            let is_remote = failure.error.errno == Some(Errno::Unreachable)
                || failure
                    .error
                    .has(&["http error", "returned error", "ssl", "tls", "status "]);
            match destinations(failure)[..] {
                [(_, setting)] if is_remote && named.is_empty() => setting,
                _ => None,
            }
        })
}

/// Returns the addresses in the settings that the container may connect to.
fn destinations<'f>(failure: &'f Failure<'_>) -> Vec<(Endpoint, Option<&'f Setting>)> {
    let mut all = failure.settings.endpoints();
    all.retain(|(endpoint, setting)| {
        let is_destination = match setting.variable() {
            Some(name) => addresses::is_destination(&name.to_uppercase()),
            None => !listeners::is_set_in(setting, endpoint),
        };
        is_destination && endpoint.host != "0.0.0.0"
    });
    all.dedup_by(|a, b| a.0 == b.0);
    all.into_iter()
        .map(|(endpoint, setting)| (endpoint, Some(setting)))
        .collect()
}

/// Returns the lead for an error that names no address, if just one configured address is wrong.
fn only_lead(mut leads: impl Iterator<Item = Lead>) -> Option<Lead> {
    let mut lead = leads.next().filter(|_| leads.next().is_none())?;
    lead.confidence = lead.confidence.min(confidence::STRONG);
    Some(lead)
}

fn service_key(cx: &Context<'_>, failure: &Failure<'_>, host: &str) -> Option<Key> {
    addresses::service_of(host, cx.inventory(), failure.pod.meta.namespace())
}

fn service_at(cx: &Context<'_>, failure: &Failure<'_>, at: &Endpoint) -> Option<Arc<Service>> {
    if at.ip().is_some() {
        return cx.service_at(&at.host);
    }
    let key = service_key(cx, failure, &at.host)?;
    cx.depends_on(&key.namespace);
    cx.inventory().services.get(&key).cloned()
}

fn is_same_host(cx: &Context<'_>, failure: &Failure<'_>, a: &Endpoint, b: &Endpoint) -> bool {
    let service = |at| service_at(cx, failure, at).map(|service| service.meta.key.clone());
    a.host == b.host
        || a.is_loopback() && b.is_loopback()
        || service(a).is_some_and(|key| Some(key) == service(b))
}

/// Returns the setting that has an address, by name or by IP address.
fn setting_of<'f>(
    cx: &Context<'_>,
    failure: &'f Failure<'_>,
    endpoint: &Endpoint,
) -> Option<&'f Setting> {
    let all = destinations(failure).into_iter();
    let all = all.filter(|(other, _)| {
        let may_be_port = other.port.zip(endpoint.port).is_none_or(|(a, b)| a == b);
        may_be_port && is_same_host(cx, failure, other, endpoint)
    });
    let exact = all.min_by_key(|(other, _)| other.port.is_none());
    let by_word = || failure.settings.containing(&endpoint.host).next();
    exact
        .and_then(|(_, setting)| setting)
        .or_else(|| by_word().filter(|_| !endpoint.is_loopback()))
}

/// Returns the setting with the port of an address: often one beside that with its host.
fn port_setting<'f>(
    failure: &'f Failure<'_>,
    host: Option<&'f Setting>,
    port: i32,
) -> Option<&'f Setting> {
    let port = port.to_string();
    let beside = host.and_then(|host| failure.settings.port_beside(host));
    let mut near = host.into_iter().chain(beside);
    let near = near.find(|setting| has_word(setting.text(), &port));
    near.or_else(|| failure.settings.containing(&port).next())
        .or(host)
}

fn unreachable(
    cx: &Context<'_>,
    failure: &Failure<'_>,
    endpoint: &Endpoint,
    setting: Option<&Setting>,
) -> Option<Lead> {
    if endpoint.is_loopback() {
        return loopback(cx, failure, endpoint, setting);
    }
    let Some(service) = service_at(cx, failure, endpoint) else {
        return stale_ip(cx, failure, endpoint, setting?);
    };
    let is_proxied = service.cluster_ip != "None" && service.kind != "ExternalName";
    let port = endpoint
        .port
        .filter(|port| is_proxied && !has_port(&service, *port))?;
    let served = ports::format_service_ports(&service);
    let lead = Lead::new(causes::ADDRESS_PORT_MISMATCH, confidence::CERTAIN)
        .changing(port_setting(failure, setting, port))
        .correcting(failure.settings.corrected_port(&service, port))
        .with("host", service.meta.name())
        .with("port", port)
        .with("ports", &served)
        .quoting([field(&service.reference(), "spec.ports[].port", served)]);
    Some(lead.checked(format!("Service {} has no port {port}", service.meta.key)))
}

fn has_port(service: &Service, port: i32) -> bool {
    service.ports.iter().any(|own| own.port == port)
}

/// Returns the only Service beside the pod's own that has a port.
fn service_with_port<'a>(
    cx: &Context<'a>,
    failure: &Failure<'a>,
    port: Option<i32>,
) -> Option<&'a Arc<Service>> {
    let meta = &failure.pod.meta;
    let mut all = cx
        .inventory()
        .services
        .in_namespace(meta.namespace())
        .filter(|service| {
            let is_own = !service.selector.is_empty() && meta.labels.contains(&service.selector);
            !is_own && port.is_none_or(|port| has_port(service, port))
        });
    let first = all.next()?;
    all.all(|other| other.selector == first.selector)
        .then_some(first)
}

/// Loopback reaches only the containers of the same pod.
fn loopback(
    cx: &Context<'_>,
    failure: &Failure<'_>,
    endpoint: &Endpoint,
    setting: Option<&Setting>,
) -> Option<Lead> {
    let (pod, mut siblings) = (failure.pod, Vec::new());
    for container in pod.spec.all_containers() {
        let heard = listeners::of(cx, pod, container).into_iter();
        let heard = heard.filter_map(|listener| Some((listener.port?, listener.evidence)));
        let mut served: Vec<_> = heard.collect();
        if served.is_empty() {
            let path = format!("spec.containers[{}].ports[].containerPort", container.name);
            let declared = |port: i32| (port, field(&pod.reference(), &path, port.to_string()));
            served.extend(ports::declared_or_probed(container).map(declared));
        }
        if pod.spec.host_network || served.iter().any(|(port, _)| Some(*port) == endpoint.port) {
            return None;
        }
        if container.name != failure.container.name {
            siblings.extend(
                served
                    .into_iter()
                    .map(|(port, shown)| (container, port, shown)),
            );
        }
    }
    let checked = format!("No container of the pod serves {endpoint}");
    if let Some(service) = service_with_port(cx, failure, endpoint.port)
        && (endpoint.port.is_some() || siblings.is_empty())
    {
        let confidence = setting.map_or(confidence::STRONG, |_| confidence::CERTAIN);
        let served = ports::format_service_ports(service);
        let lead = Lead::new(causes::LOOPBACK_FOR_SERVICE, confidence)
            .changing(setting)
            .correcting(setting.and_then(|setting| {
                let written = LOOPBACK_HOSTS
                    .iter()
                    .find(|host| has_word(setting.text(), host))?;
                setting.corrected(written, service.meta.name())
            }))
            .with("service", service.meta.name())
            .quoting([field(&service.reference(), "spec.ports[].port", served)]);
        return Some(lead.checked(checked));
    }
    let wrong = endpoint.port?;
    let with_port = port_setting(failure, setting, wrong);
    let corrections: Vec<_> = (siblings.iter())
        .filter_map(|(_, port, _)| with_port?.corrected(wrong, port))
        .collect();
    let (container, port, shown) = siblings.into_iter().next().filter(|_| setting.is_some())?;
    let lead = Lead::new(causes::LOOPBACK_WRONG_PORT, confidence::CONFIRMED)
        .changing(with_port)
        .correcting(corrections)
        .with("other", &container.name)
        .with("actual", port);
    Some(lead.quoting([shown]).checked(checked))
}

/// A database client that is given no host uses a Unix socket.
fn local_socket(cx: &Context<'_>, failure: &Failure<'_>) -> Option<Lead> {
    let error = &failure.error;
    let is_client = error.has(&["on socket", "through socket"]) && error.has(&["connect"]);
    if !is_client || failure.pod.spec.containers.len() > 1 || !failure.container.ports.is_empty() {
        return None;
    }
    let path = *error.paths().first()?;
    let service = service_with_port(
        cx,
        failure,
        path.rsplit('.').next().and_then(endpoints::port),
    )?;
    let lead = Lead::new(causes::LOOPBACK_FOR_SERVICE, confidence::STRONG);
    let unused = failure.settings.containing(service.meta.name());
    let unused = unused
        .filter_map(Setting::variable)
        .find(|name| name.contains("HOST"));
    let lead = lead
        .with("endpoint", path)
        .with("service", service.meta.name());
    Some(lead.with_some("unused", unused))
}

/// Reports a fixed IP address in the range of the cluster's Services or pods that none of them has.
fn stale_ip(
    cx: &Context<'_>,
    failure: &Failure<'_>,
    endpoint: &Endpoint,
    setting: &Setting,
) -> Option<Lead> {
    let ip = endpoint.ip()?;
    let service = service_with_port(cx, failure, endpoint.port)?;
    let is_near = |other: &Text| {
        let other = other.parse::<std::net::Ipv4Addr>();
        other.is_ok_and(|other| other.octets()[..2] == ip.octets()[..2])
    };
    let mut pods = cx
        .inventory()
        .pods
        .in_namespace(failure.pod.meta.namespace());
    if !is_near(&service.cluster_ip) && !is_near(&failure.pod.ip)
        || pods.any(|pod| pod.ip == endpoint.host)
    {
        return None;
    }
    let lead = Lead::new(causes::FIXED_IP_ADDRESS, confidence::STRONG)
        .changing(Some(setting))
        .correcting(setting.corrected(&endpoint.host, service.meta.name()))
        .with("service", service.meta.name());
    Some(lead.quoting([field(
        &service.reference(),
        "spec.clusterIP",
        &*service.cluster_ip,
    )]))
}

fn unresolved(cx: &Context<'_>, failure: &Failure<'_>) -> Option<Lead> {
    if let Some(setting) = malformed_host(failure) {
        let lead = Lead::new(causes::HOST_MALFORMED, confidence::CERTAIN);
        return Some(
            lead.with("host", setting.text().escape_debug())
                .changing(Some(setting))
                .correcting(
                    bare_host(setting.text())
                        .and_then(|host| setting.corrected(setting.text(), host)),
                ),
        );
    }
    let all = destinations(failure);
    let is_named = |(endpoint, _): &&(Endpoint, _)| has_word(&failure.error.text, &endpoint.host);
    let judge = |(endpoint, setting): &(Endpoint, Option<&Setting>)| {
        unknown_name(cx, failure, &endpoint.host, endpoint.port, (*setting)?)
    };
    if let Some(lead) = all.iter().filter(is_named).find_map(judge) {
        return Some(lead);
    }
    let named = hostnames::unresolved_name(&failure.error.text);
    let setting = named
        .as_ref()
        .and_then(|host| failure.settings.containing(host).next());
    match setting.zip(named.as_ref()) {
        Some((setting, host)) => unknown_name(cx, failure, host, None, setting),
        None if hostnames::names_destination(&failure.error.text) => None,
        None => only_lead(all.iter().filter_map(judge)),
    }
}

/// Finds a variable for a host that has more in it: a scheme, a port, quotes or a line break.
fn malformed_host<'f>(failure: &'f Failure<'_>) -> Option<&'f Setting> {
    failure.settings.iter().find(|setting| {
        let value = setting.text();
        setting
            .variable()
            .is_some_and(|name| name.ends_with("HOST"))
            && value.contains([':', '/', ' ', '"', '\'', '\n'])
            && (failure.error.text.contains(value.trim_end()) || failure.error.quoted().is_empty())
    })
}

/// Returns the host in a value that also has a scheme, a port, a path, quotes or white space.
fn bare_host(value: &str) -> Option<&str> {
    let value = value.trim().trim_matches(['"', '\'']);
    let rest = value.split_once("://").map_or(value, |(_, rest)| rest);
    let host = rest.split([':', '/']).next()?;
    (!value.contains('@') && endpoints::is_host(host)).then_some(host)
}

fn unknown_name(
    cx: &Context<'_>,
    failure: &Failure<'_>,
    host: &str,
    port: Option<i32>,
    setting: &Setting,
) -> Option<Lead> {
    let is_literal = endpoints::is_loopback(host) || host.parse::<std::net::Ipv4Addr>().is_ok();
    let services = &cx.inventory().services;
    let key = service_key(cx, failure, host);
    let found = key
        .as_ref()
        .map(|key| cx.inventory().look_up(Kind::Service, services, key));
    let has_wrong_domain = host.contains(".svc.") && !host.contains(".svc.cluster.local");
    let is_absent = found.as_ref().is_some_and(|found| found.is_absent());
    if is_literal || found.is_some_and(|found| found.found().is_some()) && !has_wrong_domain {
        return None;
    }
    let near = intended(cx, failure, host, port);
    let lead = match is_absent {
        true => Lead::new(causes::ADDRESS_UNKNOWN_SERVICE, confidence::CERTAIN)
            .checked(format!("Service {} does not exist", key?)),
        false => Lead::new(causes::ADDRESS_DOES_NOT_RESOLVE, confidence::STRONG),
    };
    let meant = near.as_ref().and_then(|near| near.split(',').next());
    let corrections = meant.map(|meant| setting.corrected_host(cx, host, port, meant));
    let hint = near.map_or_else(String::new, |near| format!("; did you mean {near}?"));
    Some(
        lead.changing(Some(setting))
            .correcting(corrections.unwrap_or_default())
            .with("host", host)
            .with("hint", hint),
    )
}

/// Returns the name that the pod would reach the meant Service by: one with a similar name, one
/// with the same name in another namespace, or the only one with the port.
fn intended(
    cx: &Context<'_>,
    failure: &Failure<'_>,
    host: &str,
    port: Option<i32>,
) -> Option<String> {
    let (name, services) = (host.split('.').next()?, &cx.inventory().services);
    let mut local = services.in_namespace(failure.pod.meta.namespace());
    let alike = local.find(|service| {
        let other = service.meta.name();
        similar::is_typo(name, other) || similar::extends(name, other)
    });
    let elsewhere = || {
        cx.depends_on_cluster();
        let named = services
            .iter()
            .filter(|service| service.meta.name() == name);
        let named: Vec<_> = named.take(2).collect();
        let [only] = named[..] else { return None };
        let namespace = only.meta.namespace();
        Some(format!("{name}.{namespace}, in namespace {namespace}"))
    };
    let by_port =
        || service_with_port(cx, failure, port).filter(|_| port.is_some() || !host.contains('.'));
    let local_name = |service: &Arc<Service>| match host.contains('.') {
        true => format!(
            "{}, in namespace {}",
            service.meta.name(),
            service.meta.namespace()
        ),
        false => service.meta.name().to_string(),
    };
    alike
        .map(local_name)
        .or_else(elsewhere)
        .or_else(|| Some(by_port()?.meta.name().to_string()))
}

/// Resolves an error about the scheme of a URL to the setting with that URL.
pub(super) fn wrong_scheme(_: &Context<'_>, failure: &Failure<'_>) -> Option<Lead> {
    let is_plain = failure.error.has(&NOT_TLS);
    if !is_plain && !failure.error.has(&NO_SCHEME) {
        return None;
    }
    let mut all = destinations(failure)
        .into_iter()
        .filter_map(|(endpoint, setting)| {
            let text = setting?.text();
            let fits = match is_plain {
                true => text.contains("https://"),
                false => {
                    setting?.variable().is_some()
                        && !text.contains("://")
                        && endpoint.port.is_some()
                }
            };
            fits.then_some((endpoint, setting))
        });
    let (endpoint, setting) = all.next().filter(|_| all.next().is_none())?;
    let runbook = match is_plain {
        true => causes::HTTPS_TO_PLAIN_PORT,
        false => causes::URL_WITHOUT_SCHEME,
    };
    let correction = setting.and_then(|setting| match is_plain {
        true => setting.corrected("https://", "http://"),
        false => setting.corrected(&endpoint.host, format!("http://{}", endpoint.host)),
    });
    let lead = Lead::new(runbook, confidence::STRONG).with("endpoint", endpoint);
    Some(lead.changing(setting).correcting(correction))
}

/// A request that names the pod's own IP address as its host comes from a probe.
fn rejects_probe(failure: &Failure<'_>) -> Option<Lead> {
    let (error, ip) = (&failure.error, &failure.pod.ip);
    let is_about_host = error.has(&[
        "host header",
        "http_host",
        "allowed_hosts",
        "trusted domain",
    ]);
    let (name, _) = ports::probes(failure.container)
        .find(|(_, probe)| matches!(probe.action, crate::domain::ProbeAction::Http(..)))?;
    let lead = Lead::new(causes::PROBE_HOST_REJECTED, confidence::CERTAIN)
        .with("ip", ip)
        .quoting([field(&failure.pod.reference(), "status.podIP", &**ip)]);
    let checked = format!("The {name} probe sends the pod's IP address as its host");
    (is_about_host && has_word(&error.text, ip)).then(|| lead.checked(checked))
}
