//! Finds the objects that a name, a host or an address stands for.

use std::{net::Ipv4Addr, sync::Arc};

use rustc_hash::FxHashSet;

use super::{Graph, config_of, group, listed};
use crate::{
    domain::{EnvValue, Object, ObjectRef, PodSpec, Service, Text, distinct},
    inventory::DetailKey,
};

/// Number of bytes of a text that are searched for names.
pub(crate) const SEARCHED_BYTES: usize = 16 << 10;

impl Graph<'_> {
    /// Returns the objects in any namespace that have this name, or are reached at this host or address.
    pub(crate) fn named(&self, name: &str) -> Vec<ObjectRef> {
        let index = self.indexes.names.get(self.inventory, (), || {
            group(self.inventory.objects_in(None).iter().flat_map(|object| {
                let mut names: Vec<&Text> = match object {
                    Object::Service(service) => addresses(service).collect(),
                    Object::Ingress(ingress) => {
                        ingress.rules.iter().map(|rule| &rule.host).collect()
                    }
                    Object::Pod(pod) if !pod.is_finished() => vec![&pod.ip],
                    _ => Vec::new(),
                };
                names.retain(|name| name.contains(['.', ':']));
                names.push(object.meta().name());
                distinct(names).map(move |name| (name.clone(), object.reference()))
            }))
        });
        listed(&index, name).to_vec()
    }

    /// Returns the Service with this cluster IP or load balancer address.
    pub(crate) fn service_at(&self, address: &str) -> Option<Arc<Service>> {
        let index = self.indexes.addresses.get(self.inventory, (), || {
            let services = self.inventory.services.iter();
            let pairs =
                services.flat_map(|one| addresses(one).map(move |at| (at.clone(), one.clone())));
            pairs.collect()
        });
        index.get(address).cloned()
    }

    /// Returns the Services that the words of a text lead to, for a pod in this namespace.
    pub(crate) fn services_in(&self, namespace: &str, text: &[u8]) -> Vec<ObjectRef> {
        let text = &text[..text.len().min(SEARCHED_BYTES)];
        let words = text.split(|byte| !(byte.is_ascii_alphanumeric() || b"-._".contains(byte)));
        let mut seen = FxHashSet::default();
        let words = words
            .filter(|word| seen.insert(*word))
            .filter_map(|word| str::from_utf8(word).ok());
        let services = words.filter_map(|host| self.service_of(namespace, host));
        services.map(|service| service.reference()).collect()
    }

    pub(super) fn service_of(&self, namespace: &str, host: &str) -> Option<Arc<Service>> {
        if let Ok(address) = host.parse::<Ipv4Addr>() {
            let is_local = address.is_loopback() || address.is_unspecified();
            return (!is_local).then(|| self.service_at(host)).flatten();
        }
        let find = |namespace, name| self.inventory.services.find(namespace, name).cloned();
        match host.trim_end_matches('.').split('.').collect::<Vec<_>>()[..] {
            [name] => find(namespace, name),
            [name, other, "svc", ..] | [_, name, other, "svc", ..] => find(other, name),
            // `SERVICE.NAMESPACE`, or `POD.SERVICE` of a StatefulSet.
            [first, second] => find(second, first).or_else(|| find(namespace, second)),
            _ => None,
        }
    }

    /// Returns the Services in a spec's variables and arguments, and in what was read of its
    /// ConfigMaps and Secrets.
    pub(super) fn called(&self, namespace: &str, spec: &PodSpec) -> Vec<ObjectRef> {
        let mut texts = Vec::new();
        for container in spec.all_containers() {
            texts.extend(container.command.iter().chain(&container.args));
            texts.extend(container.env.iter().filter_map(|env| match &env.value {
                EnvValue::Literal(value) => Some(value),
                _ => None,
            }));
        }
        for used in config_of(namespace, spec) {
            if let DetailKey::ConfigMap(key) = &used {
                let data = self.inventory.config_data(key).found().into_iter();
                texts.extend(data.flat_map(|data| data.values.values()));
            } else if let DetailKey::Secret(key) = &used {
                let data = self.inventory.secret_data(key).found().into_iter();
                let values = data.flat_map(|data| data.values.values().flatten());
                let addresses = values.filter_map(|value| value.address.as_ref());
                texts.extend(addresses.map(|(host, _)| host));
            }
        }
        let services = |text: &Text| self.services_in(namespace, text.as_bytes());
        texts.into_iter().flat_map(services).collect()
    }
}

fn addresses(service: &Service) -> impl Iterator<Item = &Text> {
    service.balancer.iter().chain([&service.cluster_ip])
}
