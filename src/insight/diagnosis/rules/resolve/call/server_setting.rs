//! Finds what a server is set up with that fails its clients: a limit, or its certificate.

use std::sync::Arc;

use super::{
    callee::{Call, Tie},
    server,
};
use crate::{
    domain::{Key, Kind, ObjectRef, Pod},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        logs::call::{Fault, Limit},
        lookup::{
            mounts,
            settings::{Setting, Settings},
            similar,
        },
        rules::{
            self,
            network::service,
            resolve::{self, failure::Lead},
        },
    },
};

/// Returns the runbook of a limit, and parts of the names of the settings that set it.
const fn describe(limit: Limit) -> (&'static str, &'static [&'static str]) {
    let rejects = causes::SERVER_LIMIT_REJECTS;
    match limit {
        Limit::Connections => (
            causes::DB_CONNECTIONS_EXHAUSTED,
            &["maxconn", "maxclients", "workerconnections"],
        ),
        Limit::Memory => (causes::REDIS_MAXMEMORY, &["maxmemory"]),
        Limit::Disk => (causes::DISK_FULL, &[]),
        Limit::Size => (
            rejects,
            &["maxbody", "bodysize", "sizelimit", "maxupload", "packet"],
        ),
        Limit::Rate => (rejects, &["limitreq", "limitconn", "ratelimit", "reqrate"]),
        Limit::Access => (rejects, &["deny"]),
    }
}

/// Attributes an error about a limit to the server that has it, which may be the pod itself.
pub(super) fn limit(cx: &mut Context<'_>, call: &Call<'_>, limit: Limit) -> bool {
    let (runbook, names) = describe(limit);
    let pod = call.failure.pod;
    let signal = call.failure.signal;
    let sets_it = |setting: &&Setting| {
        let text = similar::letters(setting.variable().unwrap_or(setting.text()));
        names.iter().any(|name| text.contains(name))
    };
    let servers = call
        .services()
        .flat_map(|service| server::ready_pods(cx, call, service));
    let servers: Vec<Arc<Pod>> = servers.collect();
    let is_same = |text: &str| Fault::of_text(text) == call.fault;
    let logged = servers.iter().find_map(|pod| logging(cx, pod, is_same));
    let (shown, line) = logged.or_else(|| witness(cx, call, is_same)).unzip();
    let mut own = call.failure.settings.iter();
    let may_have_it =
        own.any(|setting| sets_it(&setting)) || limit == Limit::Disk && pod.claims().count() > 0;
    let is_own = may_have_it && call.tie != Tie::Named && call.status.is_none();
    let only = if call.server().is_some() {
        servers.first()
    } else {
        None
    };
    let assumed = is_own.then_some(pod).or(only.map(|pod| &**pod));
    let Some(server) = shown.as_deref().or(assumed) else {
        return false;
    };
    let is_other = server.meta.key != pod.meta.key;
    let mut containers = server.spec.containers.iter();
    let found = containers.find_map(|container| {
        let settings = Settings::of(cx, server, container);
        let setting = settings.iter().find(sets_it)?.clone();
        Some((container, setting))
    });
    let (container, setting) = found.unzip();
    if setting.is_none() {
        let is_answered = is_other && server::answered(cx, call);
        if is_answered || !is_other || runbook == causes::SERVER_LIMIT_REJECTS {
            return is_answered;
        }
    }
    let Some(container) = container.or(server.spec.containers.first()) else {
        return false;
    };
    let lead = Lead::new(runbook, confidence::STRONG)
        .quoting(line.into_iter().chain([signal.evidence()]))
        .with_some(
            "value",
            setting.as_ref().map(|setting| setting.evidence().quote),
        )
        .changing(setting.as_ref());
    let before = cx.findings.mark();
    resolve::conclude(cx, server, container, lead, None);
    !is_other || server::explain(cx, call, &[], before)
}

fn logging(
    cx: &Context<'_>,
    pod: &Arc<Pod>,
    is_same: impl Fn(&str) -> bool,
) -> Option<(Arc<Pod>, Evidence)> {
    Some((pod.clone(), server::line_with(cx, pod, is_same)?))
}

/// Finds the server of a client whose address is not known, as when it is in a Secret: a pod whose
/// own probe runs into the limit, or whose own disk is full.
fn witness(
    cx: &Context<'_>,
    call: &Call<'_>,
    is_same: impl Fn(&str) -> bool,
) -> Option<(Arc<Pod>, Evidence)> {
    let inventory = cx.inventory();
    let namespace = call.failure.pod.meta.namespace();
    if call.tie == Tie::Named {
        return None;
    }
    if call.fault == Fault::Limit(Limit::Disk) {
        let logs = cx.input.logs.in_namespace(namespace);
        let is_full = |text: &str| text.contains("No space left") && !is_same(text);
        let mut pods = logs.filter_map(|key| inventory.pods.find(namespace, &key.pod));
        return pods.find_map(|pod| logging(cx, pod, is_full));
    }
    let mut events = inventory.events.in_namespace(namespace);
    let event = events.find(|event| event.reason == "Unhealthy" && is_same(&event.message))?;
    let pod = inventory.pods.get(&event.subject().key)?;
    Some((pod.clone(), Signal::event(event).evidence()))
}

/// Follows a rejected certificate to the Secret that the server has it from. Only an expired one is
/// sure to be the server's fault: the client may lack the CA, or use another name.
pub(super) fn certificate(cx: &mut Context<'_>, call: &Call<'_>) -> bool {
    let Some((secret, source)) = served_secret(cx, call) else {
        return false;
    };
    if call.fault != Fault::CertificateExpired {
        for cause in [causes::TLS_UNTRUSTED_CA, causes::TLS_NAME_MISMATCH] {
            cx.support(cause, std::slice::from_ref(&source));
        }
        return false;
    }
    let before = cx.findings.mark();
    for writer in cx.graph().writers_of(&secret.key) {
        rules::resource(cx, &writer.reference());
    }
    let lead = Lead::new(causes::SERVER_CERTIFICATE_EXPIRED, confidence::STRONG)
        .with("secret", &secret.key.name)
        .with(
            "server",
            cx.inventory().workload_of(&source.object).key.name,
        )
        .quoting([source]);
    server::explain(cx, call, &[], before) || call.conclude(cx, lead.in_object(secret.clone()))
}

/// Returns the Secret with the certificate of the server, and the field that refers to it.
fn served_secret(cx: &Context<'_>, call: &Call<'_>) -> Option<(ObjectRef, Evidence)> {
    let host = &call.target()?.at.host;
    let service = call.server()?;
    let namespace = service.meta.namespace();
    let secret = |name: &str| Kind::Secret.at(&Key::new(namespace, name));
    let mut ingresses = cx.inventory().ingresses.in_namespace(namespace);
    let published = ingresses.find_map(|ingress| {
        let mut blocks = ingress.tls.iter();
        let (_, name) = blocks.find(|(hosts, _)| hosts.iter().any(|own| **own == **host))?;
        let object = Kind::Ingress.at(&ingress.meta.key);
        Some((
            secret(name),
            field(&object, "spec.tls[].secretName", &**name),
        ))
    });
    published.or_else(|| {
        let pod = service::live_pods(cx, service).into_iter().next()?;
        let containers = pod.spec.containers.iter();
        let mounted = containers.flat_map(|container| mounts::all(&pod, container));
        let mut secrets = mounted.filter_map(|mounted| {
            let mut sources = mounts::references(mounted.source).into_iter();
            let (_, source) = sources.find(|(kind, _)| *kind == Kind::Secret)?;
            let text = format!("{} {}", source.name, mounted.mount.path);
            let is_certificate = ["tls", "ssl", "cert"]
                .iter()
                .any(|word| text.contains(word));
            is_certificate.then(|| (secret(&source.name), mounted.evidence()))
        });
        let (first, evidence) = secrets.next()?;
        secrets
            .all(|(other, _)| other == first)
            .then_some((first, evidence))
    })
}
