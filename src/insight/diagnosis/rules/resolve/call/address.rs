//! Compares the address of a failed call with the objects: Services, StatefulSets and the pod's own
//! containers.

use std::{net::Ipv4Addr, sync::Arc};

use super::callee::{self, Call, Target, Tie};
use crate::{
    domain::{Kind, ProbeAction, Service, Text},
    insight::diagnosis::{
        causes, confidence,
        engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        logs::{call::Fault, error_text::has_word},
        lookup::{listeners, settings::Setting, similar},
        rules::{
            quota,
            resolve::failure::{Failure, Lead},
        },
        spec::{addresses, endpoints, ports},
    },
};

/// The usual ways to write the loopback address.
const LOOPBACK_HOSTS: [&str; 3] = ["localhost", "127.0.0.1", "[::1]"];

/// Explains an error by the form of an address, whatever is behind it.
pub(super) fn malformed(cx: &Context<'_>, call: &Call<'_>) -> Option<Lead> {
    match call.fault {
        Fault::Unresolved => more_than_host(call.failure),
        Fault::NotTls | Fault::NoScheme => wrong_scheme(call),
        _ => rejects_probe(call.failure).or_else(|| local_socket(cx, call.failure)),
    }
}

/// Checks that an address leads to a port of something.
pub(super) fn check(cx: &Context<'_>, call: &Call<'_>, target: &Target<'_>) -> Option<Lead> {
    let lead = match &target.service {
        _ if target.at.is_loopback() => loopback(cx, call.failure, target),
        Some(service) => wrong_port(call.failure, target, service),
        // A connection is refused only at a name that resolves.
        None if target.is_absent
            && (call.tie, call.fault) != (Tie::Inferred, Fault::Unreachable) =>
        {
            unknown_name(cx, call, target)
        }
        None => stale_ip(cx, call.failure, target),
    };
    Some(lead?.with("endpoint", &target.at))
}

/// The address is right, and the server takes longer than the client waits.
pub(super) fn slow(call: &Call<'_>) -> Lead {
    let timeouts = call.failure.settings.iter().filter_map(|setting| {
        let name = setting.variable().unwrap_or(setting.text()).to_lowercase();
        name.contains("timeout")
            .then(|| (!name.contains("read"), setting))
    });
    let setting = timeouts
        .min_by_key(|(is_other, _)| *is_other)
        .map(|(_, setting)| setting);
    Lead::new(causes::ANSWER_TOO_SLOW, confidence::STRONG)
        .with_some("endpoint", call.target().map(|target| &target.at))
        .with_some("timeout", setting.map(|setting| setting.evidence().quote))
        .naming(setting)
}

/// Returns the setting with the port of an address: often one beside that with its host.
fn port_setting<'f>(failure: &'f Failure<'_>, target: &Target<'f>) -> Option<&'f Setting> {
    let port = target.at.port?.to_string();
    let host = target.setting;
    let beside = host.and_then(|host| failure.settings.port_beside(host));
    let mut near = host.into_iter().chain(beside);
    let near = near.find(|setting| has_word(setting.text(), &port));
    near.or_else(|| failure.settings.containing(&port).next())
        .or(host)
}

fn wrong_port(failure: &Failure<'_>, target: &Target<'_>, service: &Service) -> Option<Lead> {
    // The port of a published host is that of the ingress controller.
    let is_direct = target.key.is_some() || target.at.ip().is_some();
    let port = target
        .at
        .port
        .filter(|port| is_direct && !ports::forwards(service, *port))?;
    let served = ports::format_service_ports(service);
    let lead = Lead::new(causes::ADDRESS_PORT_MISMATCH, confidence::CERTAIN)
        .changing(port_setting(failure, target))
        .correcting(failure.settings.corrected_port(service, port))
        .with("host", service.meta.name())
        .with("port", port)
        .with("ports", &served)
        .quoting([field(&service.reference(), "spec.ports[].port", served)]);
    Some(lead.checked(format!("Service {} has no port {port}", service.meta.key)))
}

/// Returns the only Service beside the pod's own that has a port.
fn service_with_port<'a>(
    cx: &Context<'a>,
    failure: &Failure<'_>,
    port: Option<i32>,
) -> Option<&'a Arc<Service>> {
    let pod = failure.pod;
    let services = &cx.inventory().services;
    let all = services.in_namespace(pod.meta.namespace());
    let mut all =
        all.filter(|service| !callee::selects(service, pod) && ports::serves(service, port));
    let first = all.next()?;
    let is_only = all.all(|other| other.selector == first.selector);
    if is_only {
        services.get(&first.meta.key)
    } else {
        None
    }
}

/// Loopback reaches only the containers of the same pod.
fn loopback(cx: &Context<'_>, failure: &Failure<'_>, target: &Target<'_>) -> Option<Lead> {
    let pod = failure.pod;
    let endpoint = &target.at;
    let setting = target.setting;
    let mut siblings = Vec::new();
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
            siblings.extend(served.into_iter().map(|served| (container, served)));
        }
    }
    let checked = format!("No container of the pod serves {endpoint}");
    if let Some(service) = service_with_port(cx, failure, endpoint.port)
        && (endpoint.port.is_some() || siblings.is_empty())
    {
        let confidence = setting.map_or(confidence::STRONG, |_| confidence::CERTAIN);
        let served = ports::format_service_ports(service);
        let mut hosts = LOOPBACK_HOSTS.iter();
        let lead = Lead::new(causes::LOOPBACK_FOR_SERVICE, confidence)
            .changing(setting)
            .correcting(hosts.find_map(|host| setting?.corrected(host, service.meta.name())))
            .with("service", service.meta.name())
            .quoting([field(&service.reference(), "spec.ports[].port", served)]);
        return Some(lead.checked(checked));
    }
    let wrong = endpoint.port?;
    let with_port = port_setting(failure, target);
    let corrections: Vec<_> = siblings
        .iter()
        .filter_map(|(_, (port, _))| with_port?.corrected(wrong, port))
        .collect();
    setting?;
    let (container, (port, shown)) = siblings.into_iter().next()?;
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
    let port = path.rsplit('.').next().and_then(endpoints::port);
    let service = service_with_port(cx, failure, port)?.meta.name();
    let unused = failure.settings.containing(service);
    let mut unused = unused.filter_map(Setting::variable);
    let lead = Lead::new(causes::LOOPBACK_FOR_SERVICE, confidence::STRONG)
        .with("endpoint", path)
        .with("service", service);
    Some(lead.with_some("unused", unused.find(|name| name.contains("HOST"))))
}

/// Reports a fixed IP address in the range of the cluster's Services or pods that none of them has.
fn stale_ip(cx: &Context<'_>, failure: &Failure<'_>, target: &Target<'_>) -> Option<Lead> {
    let ip = target.at.ip()?;
    let setting = target.setting?;
    let pod = failure.pod;
    let service = service_with_port(cx, failure, target.at.port)?;
    let is_near = |other: &Text| {
        let other = other.parse::<Ipv4Addr>();
        other.is_ok_and(|other| other.octets()[..2] == ip.octets()[..2])
    };
    let mut pods = cx.inventory().pods.in_namespace(pod.meta.namespace());
    if !is_near(&service.cluster_ip) && !is_near(&pod.ip)
        || pods.any(|other| other.ip == target.at.host)
    {
        return None;
    }
    let actual = field(&service.reference(), "spec.clusterIP", &*service.cluster_ip);
    let lead = Lead::new(causes::FIXED_IP_ADDRESS, confidence::STRONG)
        .changing(Some(setting))
        .correcting(setting.corrected(&target.at.host, service.meta.name()))
        .with("service", service.meta.name());
    Some(lead.quoting([actual]))
}

/// Finds a variable for a host that has more in it: a scheme, a port, quotes or a line break.
fn more_than_host(failure: &Failure<'_>) -> Option<Lead> {
    let setting = failure.settings.iter().find(|setting| {
        let value = setting.text();
        setting
            .variable()
            .is_some_and(|name| name.ends_with("HOST"))
            && value.contains([':', '/', ' ', '"', '\'', '\n'])
            && (failure.error.text.contains(value.trim_end()) || failure.error.quoted().is_empty())
    })?;
    let value = setting.text().trim().trim_matches(['"', '\'']);
    let rest = value.split_once("://").map_or(value, |(_, rest)| rest);
    let host = rest.split([':', '/']).next();
    let host = host.filter(|host| !value.contains('@') && endpoints::is_host(host));
    let lead = Lead::new(causes::HOST_MALFORMED, confidence::CERTAIN)
        .with("host", setting.text().escape_debug())
        .changing(Some(setting));
    Some(lead.correcting(host.and_then(|host| setting.corrected(setting.text(), host))))
}

/// Explains why a name has no DNS record. Returns `None` if it should have one.
pub(super) fn unknown_name(cx: &Context<'_>, call: &Call<'_>, target: &Target<'_>) -> Option<Lead> {
    let host = &*target.at.host;
    let setting = target.setting;
    if let Some(lead) = pod_name(cx, target) {
        return Some(lead);
    }
    let service = if target.key.is_some() {
        target.service.as_ref()
    } else {
        None
    };
    if let Some(alias) = service.filter(|service| !service.external_name.is_empty()) {
        let object = alias.reference();
        let name = &*alias.external_name;
        let lead = Lead::new(causes::SERVICE_NOT_FOUND, confidence::STRONG)
            .with("host", name)
            .with("setting", format!("spec.externalName of Service {host}"))
            .quoting([field(&object, "spec.externalName", name)]);
        return Some(lead.in_object(object));
    }
    let has_wrong_domain = host.contains(".svc.") && !host.contains(".svc.cluster.local");
    if target.at.is_loopback() || target.at.ip().is_some() || service.is_some() && !has_wrong_domain
    {
        return None;
    }
    let lead = match target.key.as_ref() {
        Some(key) if target.is_absent && setting.is_some() => {
            Lead::new(causes::ADDRESS_UNKNOWN_SERVICE, confidence::CERTAIN)
                .checked(format!("Service {key} does not exist"))
        }
        _ => Lead::new(causes::SERVICE_NOT_FOUND, confidence::STRONG),
    };
    let near = intended(cx, call, target);
    let meant = near.as_ref().and_then(|near| near.split(',').next());
    let corrections = setting
        .zip(meant)
        .map(|(setting, meant)| setting.corrected_host(cx, host, target.at.port, meant));
    let lead = lead
        .changing(setting)
        .correcting(corrections.unwrap_or_default())
        .with_some("hint", near.map(|near| format!("; did you mean {near}?")));
    Some(lead.with("host", host))
}

/// The pod of a StatefulSet has a DNS record only under the headless Service in its `serviceName`.
fn pod_name(cx: &Context<'_>, target: &Target<'_>) -> Option<Lead> {
    let host = &target.at.host;
    let key = target.key.as_ref()?;
    let inventory = cx.inventory();
    let pod = host.split('.').next().filter(|pod| *key.name != **pod)?;
    let set = addresses::stateful_set_of(pod, inventory, &key.namespace)?;
    let is_headless = |service: &&Arc<Service>| service.cluster_ip == "None";
    let governing = inventory.services.find(&key.namespace, &set.service);
    let declared = field(&set.reference(), "spec.serviceName", &*set.service);
    if governing.filter(is_headless).is_some() {
        let called = format!(".{}", key.name);
        let meant = format!(".{}", set.service);
        let lead = Lead::new(causes::SERVICE_NOT_FOUND, confidence::STRONG)
            .changing(target.setting)
            .correcting(
                target
                    .setting
                    .and_then(|setting| setting.corrected(&called, &meant)),
            )
            .with("host", host)
            .with("hint", format!("; did you mean {pod}{meant}?"));
        return (called != meant).then(|| lead.quoting([declared]));
    }
    let index = cx.index(&key.namespace);
    let headless = index.services(&set.template_labels).find(is_headless);
    let shown = governing
        .or(headless)
        .map(|service| field(&service.reference(), "spec.clusterIP", &*service.cluster_ip));
    let lead = Lead::new(causes::STATEFULSET_SERVICE_NAME, confidence::CERTAIN)
        .with("host", host)
        .with("set", set.meta.name())
        .with_some(
            "governing",
            Some(&set.service).filter(|name| !name.is_empty()),
        )
        .with_some("headless", headless.map(|service| service.meta.name()))
        .quoting([declared].into_iter().chain(shown));
    Some(lead.in_object(set.reference()))
}

/// Returns the name that the pod would reach the meant Service by: one with a similar name, one
/// with the same name in another namespace, or the only one with the port. Without an error, only
/// the first counts.
pub(super) fn intended(cx: &Context<'_>, call: &Call<'_>, target: &Target<'_>) -> Option<String> {
    let host = &target.at.host;
    let port = target.at.port;
    let pod = call.failure.pod;
    let name = host.split('.').next()?;
    let services = &cx.inventory().services;
    let has_error = call.tie != Tie::Declared;
    let used = addresses::in_spec(&pod.spec);
    let alike = services.in_namespace(pod.meta.namespace()).find(|service| {
        let other = service.meta.name();
        let is_free = ports::serves(service, port)
            && !callee::selects(service, pod)
            && used.iter().all(|address| *address.host != **other);
        let is_longer = (has_error || port.is_some()) && similar::extends(name, other);
        (has_error || is_free) && (similar::is_typo(name, other) || is_longer)
    });
    if let Some(Service { meta, .. }) = alike.map(|service| &**service) {
        return Some(if host.contains('.') {
            format!("{}, in namespace {}", meta.name(), meta.namespace())
        } else {
            meta.name().to_string()
        });
    }
    if !has_error {
        return None;
    }
    let named = services
        .iter()
        .filter(|service| service.meta.name() == name);
    if let [only] = named.take(2).collect::<Vec<_>>()[..] {
        let namespace = only.meta.namespace();
        return Some(format!("{name}.{namespace}, in namespace {namespace}"));
    }
    target.key.as_ref()?;
    let by_port = service_with_port(cx, call.failure, port)?;
    Some(by_port.meta.name().to_string())
}

/// If a workload has the name that was called, the address is right and its Service is missing.
/// Returns whether that is so, or a quota keeps the Service from being created.
pub(super) fn lacks_service(cx: &mut Context<'_>, call: &Call<'_>, target: &Target<'_>) -> bool {
    if !target.is_absent {
        return false;
    }
    let Some(key) = target.key.as_ref() else {
        return false;
    };
    let index = cx.index(&key.namespace);
    let mut workloads = index.all_workloads().iter();
    let Some(backend) = workloads.find(|workload| workload.meta.key == *key) else {
        return false;
    };
    let evidence = vec![call.failure.signal.evidence()];
    if quota::behind_missing(cx, Kind::Service, key, causes::SERVICE_NOT_FOUND, &evidence) {
        return true;
    }
    if backend.desired == 0 || index.services(&backend.template_labels).next().is_some() {
        return false;
    }
    let object = backend.reference();
    let services = &cx.inventory().services;
    let service = cx.look_up(Kind::Service, services, key);
    let values = Comparison::absent(call.failure.signal.evidence(), &service);
    let cause = causes::SERVICE_MISSING;
    let finding = Finding::new(cause, &object, confidence::CONFIRMED)
        .evidence(evidence)
        .confirmed_by(values);
    cx.report(finding);
    true
}

/// Resolves an error about the scheme of a URL to the setting with that URL.
fn wrong_scheme(call: &Call<'_>) -> Option<Lead> {
    let mut all = call.targets.iter().filter_map(|target| {
        let setting = target.setting?;
        let host = &target.at.host;
        let is_bare = setting.variable().is_some() && !setting.text().contains("://");
        let (runbook, correction) = match call.fault {
            Fault::NotTls => (
                causes::HTTPS_TO_PLAIN_PORT,
                setting.corrected("https://", "http://"),
            ),
            _ => (
                causes::URL_WITHOUT_SCHEME,
                if is_bare {
                    setting.corrected(host, format!("http://{host}"))
                } else {
                    None
                },
            ),
        };
        let lead = Lead::new(runbook, confidence::STRONG).with("endpoint", &target.at);
        Some(lead.changing(Some(setting)).correcting([correction?]))
    });
    let only = all.next()?;
    all.next().is_none().then_some(only)
}

/// A request that names the pod's own IP address as its host comes from a probe.
fn rejects_probe(failure: &Failure<'_>) -> Option<Lead> {
    const ABOUT_HOST: [&str; 4] = [
        "host header",
        "http_host",
        "allowed_hosts",
        "trusted domain",
    ];
    let error = &failure.error;
    let ip = &failure.pod.ip;
    let mut probes = ports::probes(failure.container);
    let (name, _) = probes.find(|(_, probe)| matches!(probe.action, ProbeAction::Http(..)))?;
    (error.has(&ABOUT_HOST) && has_word(&error.text, ip)).then(|| {
        Lead::new(causes::PROBE_HOST_REJECTED, confidence::CERTAIN)
            .with("ip", ip)
            .quoting([field(&failure.pod.reference(), "status.podIP", &**ip)])
            .checked(format!(
                "The {name} probe sends the pod's IP address as its host"
            ))
    })
}
