//! Finds what a pod called: in its error, or else in its settings.

use std::sync::Arc;

use crate::{
    domain::{Key, Kind, Pod, Service},
    insight::diagnosis::{
        confidence,
        engine::context::Context,
        logs::call::{FailedCall, Fault},
        lookup::{hostnames, listeners, settings::Setting},
        rules::resolve::{
            self,
            failure::{Failure, Lead},
        },
        spec::{addresses, endpoints::Endpoint, ports},
    },
};

/// What ties the targets of a call to the failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tie {
    /// The error names the target.
    Named,
    /// The error names none, and these are the addresses that the pod has.
    Inferred,
    /// There is no error.
    Declared,
}

/// An address, and what the objects say about it.
#[derive(Clone)]
pub(super) struct Target<'f> {
    pub at: Endpoint,
    pub setting: Option<&'f Setting>,
    /// The Service that cluster DNS would resolve the host to.
    pub key: Option<Key>,
    /// Whether that Service is known not to exist.
    pub is_absent: bool,
    pub service: Option<Arc<Service>>,
}

/// A failed call, with what may have been called.
pub(super) struct Call<'f> {
    pub failure: &'f Failure<'f>,
    pub fault: Fault,
    pub status: Option<u16>,
    pub targets: Vec<Target<'f>>,
    pub tie: Tie,
}

impl<'f> Target<'f> {
    pub(super) fn new(
        cx: &Context<'_>,
        pod: &Pod,
        at: Endpoint,
        setting: Option<&'f Setting>,
    ) -> Self {
        let inventory = cx.inventory();
        let namespace = pod.meta.namespace();
        let mut key = addresses::service_of(&at.host, inventory, namespace);
        if key.is_some() && is_local(cx, pod, &at) {
            key = None;
        }
        let look_up = |key| inventory.look_up(Kind::Service, &inventory.services, key);
        Self {
            is_absent: key.as_ref().is_some_and(|key| look_up(key).is_absent()),
            service: hostnames::service(cx, namespace, &at.host),
            key,
            at,
            setting,
        }
    }

    fn is_same(&self, other: &Self) -> bool {
        let services = self.service.as_ref().zip(other.service.as_ref());
        let is_same_host = self.at.host == other.at.host
            || self.at.is_loopback() && other.at.is_loopback()
            || services.is_some_and(|(a, b)| a.meta.key == b.meta.key);
        is_same_host && self.at.port.zip(other.at.port).is_none_or(|(a, b)| a == b)
    }
}

impl<'f> Call<'f> {
    pub(super) fn of(cx: &Context<'_>, failure: &'f Failure<'f>) -> Self {
        let error = FailedCall::parse(&failure.error);
        let mut targets = configured(cx, failure);
        let named = named(cx, failure, &error, &targets);
        let port = named.as_ref().and_then(|target| target.at.port);
        // An unknown private address may be that of a pod, or a Service's former one.
        let is_known = |target: &Target<'_>| {
            let is_private = target.at.ip().is_some_and(|ip| ip.is_private());
            target.service.is_some() || target.setting.is_some() || !is_private
        };
        let mut tie = Tie::Inferred;
        if let Some(target) = named.filter(is_known) {
            (targets, tie) = (vec![target], Tie::Named);
        } else {
            let has_port = |service: &Arc<Service>| ports::serves(service, port);
            targets.retain(|target| {
                let name = target.setting.and_then(Setting::variable);
                !addresses::is_optional(name.unwrap_or_default(), &target.at.host)
                    && (port.is_none() || target.service.as_ref().is_some_and(has_port))
            });
            if error.fault == Fault::Unreachable && (targets.is_empty() || hides_address(failure)) {
                targets.extend(only_unavailable(cx, failure.pod, port));
            }
        }
        Self {
            failure,
            fault: error.fault,
            status: error.status,
            targets,
            tie,
        }
    }

    /// Whether the error is known to come from a call. Any other may be the program's own.
    pub(super) fn is_certain(&self) -> bool {
        self.tie == Tie::Named || self.fault != Fault::Other || self.status.is_some()
    }

    /// Returns what was called, if there is no doubt about it.
    pub(super) fn target(&self) -> Option<&Target<'f>> {
        let first = self.targets.first()?;
        let is_only = self.targets.iter().all(|other| other.is_same(first));
        (is_only && (self.tie == Tie::Named || !hides_address(self.failure))).then_some(first)
    }

    pub(super) fn services(&self) -> impl Iterator<Item = &Arc<Service>> {
        self.targets
            .iter()
            .filter_map(|target| target.service.as_ref())
    }

    /// Returns the Service that was called, if the pod knows no other.
    pub(super) fn server(&self) -> Option<&Arc<Service>> {
        let first = self.services().next()?;
        let is_only = self.services().all(|other| Arc::ptr_eq(other, first));
        (is_only && (self.tie == Tie::Named || !hides_address(self.failure))).then_some(first)
    }

    /// Returns the confidence in a fault that keeps any call from reaching the target.
    pub(super) const fn confidence(&self) -> f64 {
        match self.tie {
            Tie::Named => confidence::CERTAIN,
            Tie::Inferred => confidence::STRONG,
            Tie::Declared => confidence::SUPPORTED,
        }
    }

    /// Reports a lead as the cause of the failure. Returns true.
    pub(super) fn conclude(&self, cx: &mut Context<'_>, mut lead: Lead) -> bool {
        if self.tie != Tie::Named {
            lead.confidence = lead.confidence.min(confidence::STRONG);
        }
        let failure = self.failure;
        let signal = (self.tie != Tie::Declared).then_some(failure.signal);
        resolve::conclude(cx, failure.pod, failure.container, lead, signal);
        true
    }
}

pub(super) fn selects(service: &Service, pod: &Pod) -> bool {
    !service.selector.is_empty() && pod.meta.labels.contains(&service.selector)
}

/// Whether a host is resolved without cluster DNS: the pod itself, one of its aliases, or a node.
pub(super) fn is_local(cx: &Context<'_>, pod: &Pod, at: &Endpoint) -> bool {
    at.is_loopback()
        || **pod.meta.name() == *at.host
        || pod
            .spec
            .host_aliases
            .iter()
            .any(|alias| **alias == *at.host)
        || cx.inventory().nodes.find("", &at.host).is_some()
}

/// Whether the pod may have an address in a setting that was not read.
fn hides_address(failure: &Failure<'_>) -> bool {
    let unread = failure
        .settings
        .iter()
        .filter(|setting| setting.text.is_none());
    let mut names = unread.filter_map(Setting::variable);
    let is_address = |name: &str| ["HOST", "URL", "URI"].iter().any(|end| name.ends_with(end));
    !failure.settings.unread.is_empty() || names.any(is_address)
}

/// Returns the addresses in a container's settings that it may connect to.
pub(super) fn configured<'f>(cx: &Context<'_>, failure: &'f Failure<'f>) -> Vec<Target<'f>> {
    let pod = failure.pod;
    let settings = failure.settings;
    let bare = settings.iter().filter_map(|setting| {
        let host = setting.variable().map(|_| setting.text().to_owned())?;
        cx.inventory().services.find(pod.meta.namespace(), &host)?;
        Some((Endpoint { host, port: None }, setting))
    });
    let mut all: Vec<Target<'f>> = Vec::new();
    for (at, setting) in settings.endpoints().into_iter().chain(bare) {
        let is_destination = match setting.variable() {
            Some(name) => addresses::is_destination(&name.to_uppercase()),
            None => !listeners::is_set_in(setting, &at) && (at.port.is_some() || !at.is_loopback()),
        };
        if is_destination && at.host != "0.0.0.0" {
            let target = Target::new(cx, pod, at, Some(setting));
            let is_own_name = target.at.port.is_none()
                && target
                    .service
                    .as_ref()
                    .is_some_and(|own| **own.meta.name() == *target.at.host && selects(own, pod));
            if !is_own_name && !all.iter().any(|other| other.is_same(&target)) {
                all.push(target);
            }
        }
    }
    all
}

/// Returns the address that an error names, with the setting that has it.
fn named<'f>(
    cx: &Context<'_>,
    failure: &'f Failure<'f>,
    error: &FailedCall,
    configured: &[Target<'f>],
) -> Option<Target<'f>> {
    let pod = failure.pod;
    let with_setting = |at: Endpoint| {
        let mut target = Target::new(cx, pod, at, None);
        let same = configured.iter().find(|other| other.is_same(&target));
        let by_word = if target.at.is_loopback() {
            None
        } else {
            failure.settings.containing(&target.at.host).next()
        };
        target.setting = same.and_then(|same| same.setting).or(by_word);
        target.at.port = target.at.port.or(same.and_then(|same| same.at.port));
        target
    };
    let addresses = error.named.iter().filter(|at| *at.host != *pod.ip);
    let addresses: Vec<_> = addresses.cloned().map(with_setting).collect();
    let is_set_up = |target: &&Target<'f>| {
        target.service.is_some() || configured.iter().any(|other| other.is_same(target))
    };
    // What follows in a proxy's error describes its own client.
    let text = if error.is_own_answer {
        None
    } else {
        failure.error.text.split(", client: ").next()
    };
    let words = hostnames::words(text.unwrap_or_default());
    let is_host = |word: &&str| {
        let service = cx.inventory().services.find(pod.meta.namespace(), word);
        let is_other = service.is_some_and(|service| word.len() > 2 && !selects(service, pod));
        configured.iter().any(|target| target.at.host == *word)
            || is_other && error.fault == Fault::Unreachable
    };
    let by_word = words.filter(is_host).map(|host| {
        let host = host.to_owned();
        with_setting(Endpoint { host, port: None })
    });
    // A word may be a Service's name by chance, and `code:500` only looks like an address.
    let has_domain = |target: &&Target<'f>| target.at.host.contains('.') || target.at.is_loopback();
    let sure = addresses
        .iter()
        .find(is_set_up)
        .or_else(|| addresses.iter().find(has_domain));
    let doubtful = if error.fault.is_lookup() {
        addresses.first()
    } else {
        None
    };
    sure.cloned()
        .into_iter()
        .chain(by_word)
        .chain(doubtful.cloned())
        .next()
}

/// Returns the only Service in a pod's namespace that has a port and has lost its pods.
fn only_unavailable<'f>(cx: &Context<'_>, pod: &Pod, port: Option<i32>) -> Option<Target<'f>> {
    let index = cx.index(pod.meta.namespace());
    // A Service that never had a workload is a leftover, not a dependency that went down.
    let mut down = index
        .services_without_ready_pods()
        .iter()
        .filter(|service| {
            let had_pods = index.pods(&service.selector).next().is_some()
                || index.workloads(&service.selector).next().is_some()
                || index.all_workloads().is_empty();
            had_pods && !selects(service, pod) && ports::serves(service, port)
        });
    let only = down.next()?;
    if down.next().is_some() {
        return None;
    }
    let host = only.meta.name().to_string();
    Some(Target::new(cx, pod, Endpoint { host, port }, None))
}
