//! Compares the address that a server listens on with the one that it is called at.

use super::failure::{Failure, Lead};
use crate::{
    domain::{Container, Pod},
    insight::diagnosis::{
        causes, confidence,
        engine::{context::Context, signal::field},
        logs::error_text::Errno,
        lookup::listeners,
        spec::ports,
    },
};

const ANY_ADDRESS: &str = "0.0.0.0";

/// Reports a container that serves a port on loopback alone. `was_refused` is whether a probe or a
/// client failed to connect; without that, its settings must name both the address and the port.
pub(crate) fn loopback_only(
    cx: &mut Context<'_>,
    pod: &Pod,
    container: &Container,
    port: i32,
    was_refused: bool,
) -> bool {
    let all = listeners::of(cx, pod, container);
    let local = listeners::loopback_only(&all, port);
    let setting = local.iter().find_map(|listener| listener.setting.as_ref());
    let names_port = local.iter().any(|listener| listener.port == Some(port));
    let is_shown = was_refused || setting.is_some() && names_port;
    let Some(host) = local.iter().find_map(|listener| listener.loopback.as_ref()) else {
        return false;
    };
    if !is_shown || pod.spec.host_network {
        return false;
    }
    let confidence = if was_refused {
        confidence::CERTAIN
    } else {
        confidence::STRONG
    };
    let logged = local
        .iter()
        .filter(|listener| listener.setting.is_none())
        .take(1);
    let lead = Lead::new(causes::LISTENS_ON_LOOPBACK, confidence)
        .quoting(logged.map(|listener| listener.evidence.clone()))
        .changing(setting)
        .correcting(local.iter().find_map(|listener| {
            let setting = listener.setting.as_ref()?;
            let host = listener.loopback.as_ref()?;
            setting.corrected(
                host,
                if host.contains(':') {
                    "::"
                } else {
                    ANY_ADDRESS
                },
            )
        }))
        .with("host", host)
        .with("port", port)
        .checked(format!(
            "{} does not listen on the pod's address",
            container.name
        ));
    super::conclude(cx, pod, container, lead, None);
    true
}

/// Resolves a port that is taken, or an address that the pod does not have.
pub(super) fn cannot_bind(cx: &Context<'_>, failure: &Failure<'_>) -> Option<Lead> {
    let named = failure.error.endpoints();
    match failure.error.errno? {
        Errno::AddressInUse => taken(cx, failure, named.iter().find_map(|at| at.port)),
        Errno::AddressNotAvailable => {
            let configured = failure.settings.endpoints().into_iter().map(|(at, _)| at);
            let mut all = named.into_iter().chain(configured);
            let foreign = all.find(|at| {
                let is_own = at.is_loopback() || at.host == "0.0.0.0" || failure.pod.ip == at.host;
                at.ip().is_some() && !is_own
            })?;
            let setting = failure.settings.containing(&foreign.host).next()?;
            let lead = Lead::new(causes::BINDS_FOREIGN_ADDRESS, confidence::CONFIRMED)
                .changing(Some(setting))
                .correcting(setting.corrected(&foreign.host, ANY_ADDRESS))
                .quoting([field(
                    &failure.pod.reference(),
                    "status.podIP",
                    &*failure.pod.ip,
                )]);
            let is_bind = failure.error.has(&["bind", "listen"]) || failure.signal.exit.is_some();
            is_bind.then(|| lead.with("host", &foreign.host))
        }
        _ => None,
    }
}

/// Finds the other container of the pod that has the port.
fn taken(cx: &Context<'_>, failure: &Failure<'_>, port: Option<i32>) -> Option<Lead> {
    let served = |container: &Container| -> Vec<i32> {
        let heard = listeners::of(cx, failure.pod, container).into_iter();
        let heard = heard.filter_map(|listener| listener.port);
        heard.chain(ports::declared_or_probed(container)).collect()
    };
    let others = failure.pod.spec.containers.iter();
    let mut others = others.filter(|other| other.name != failure.container.name);
    let own = served(failure.container);
    others.find_map(|other| {
        let wanted = if port.is_some() {
            port.as_slice()
        } else {
            own.as_slice()
        };
        let theirs = served(other);
        let shared = wanted
            .iter()
            .copied()
            .find(|port| theirs.contains(port) || ports::is_configured(other, *port));
        let shared = shared.or_else(|| {
            let mut theirs = theirs.iter().copied();
            theirs.find(|port| ports::is_configured(failure.container, *port))
        })?;
        let path = format!("spec.containers[{}]", other.name);
        let lead = Lead::new(causes::PORT_TAKEN_IN_POD, confidence::CERTAIN)
            .with("port", shared)
            .with("other", &other.name)
            .quoting([field(
                &failure.pod.reference(),
                &path,
                format!("port {shared}"),
            )]);
        Some(lead.naming(failure.settings.containing(&shared.to_string()).next()))
    })
}
