//! Selectors and replicas within a namespace. A scan asks for them for every object, so they have
//! typed indexes.

use std::{
    iter::once,
    sync::{Arc, OnceLock},
};

use rustc_hash::FxHashSet;

use super::{Graph, Lists, group, listed};
use crate::{
    domain::{
        CompactSort, EndpointSlice, Key, Kind, Labels, ObjectRef, Owner, Pod, Service, Text,
        Workload, WorkloadKind,
    },
    insight::diagnosis::addresses,
    inventory::Inventory,
};

type Label = (Text, Text);

/// Pods, workloads, Services and their links within a namespace.
#[derive(Debug)]
pub(crate) struct NamespaceIndex {
    /// By the labels that Services select.
    pods: Lists<Label, Arc<Pod>>,
    workloads: Lists<Label, Arc<Workload>>,
    /// Each Service, keyed by the least common label of its selector.
    services: Lists<Label, Arc<Service>>,
    replica_sets: Lists<Text, Arc<Workload>>,
    slices: Lists<Text, Arc<EndpointSlice>>,
    /// The workloads whose templates contain an address, keyed by the first DNS label of its host.
    clients: OnceLock<Lists<Text, Arc<Workload>>>,
    all_workloads: Vec<Arc<Workload>>,
    without_ready_pods: Vec<Arc<Service>>,
}

fn pairs(labels: &Labels) -> impl Iterator<Item = Label> {
    labels
        .iter()
        .map(|(key, value)| (key.clone(), value.clone()))
}

fn by_label<T>(labels: &Labels, object: &Arc<T>) -> impl Iterator<Item = (Label, Arc<T>)> {
    pairs(labels).map(move |label| (label, object.clone()))
}

/// Returns the objects that have the least common label of a selector.
fn rarest<'a, T>(index: &'a Lists<Label, T>, selector: &Labels) -> &'a [T] {
    let lists = pairs(selector).map(|label| listed(index, &label));
    lists.min_by_key(|list| list.len()).unwrap_or_default()
}

impl NamespaceIndex {
    fn new(inventory: &Inventory, namespace: &str) -> Self {
        let services = || inventory.services.in_namespace(namespace);
        let selectors = group(services().flat_map(|one| by_label(&one.selector, one)));
        let selected: FxHashSet<&Text> = selectors.keys().map(|(key, _)| key).collect();
        let pods = inventory.pods.in_namespace(namespace).flat_map(|pod| {
            let labels = pod
                .meta
                .labels
                .iter()
                .filter(|(key, _)| selected.contains(*key));
            labels.map(move |(key, value)| ((key.clone(), value.clone()), pod.clone()))
        });
        let tables = [&inventory.deployments, &inventory.stateful_sets];
        let tables = tables.into_iter().chain([&inventory.daemon_sets]);
        let workloads = tables.flat_map(|table| table.in_namespace(namespace));
        let all_workloads: Vec<_> = workloads.cloned().collect();
        let sets = inventory.replica_sets.in_namespace(namespace);
        let slices = inventory.endpoint_slices.in_namespace(namespace);
        let mut index = Self {
            pods: group(pods),
            workloads: group(
                all_workloads
                    .iter()
                    .flat_map(|w| by_label(&w.template_labels, w)),
            ),
            services: group(services().filter_map(|service| {
                let own = by_label(&service.selector, service);
                own.min_by_key(|(label, _)| listed(&selectors, label).len())
            })),
            replica_sets: group(sets.flat_map(|set| {
                set.meta
                    .owners
                    .iter()
                    .map(move |owner| (owner.name.clone(), set.clone()))
            })),
            slices: group(slices.filter_map(|slice| {
                let service = slice.meta.labels.get("kubernetes.io/service-name")?;
                Some((service.clone(), slice.clone()))
            })),
            clients: OnceLock::new(),
            all_workloads,
            without_ready_pods: Vec::new(),
        };
        let unserved = services().filter(|one| !index.pods(&one.selector).any(|p| p.is_ready()));
        let unserved = unserved.filter(|service| !service.selector.is_empty());
        index.without_ready_pods = unserved.cloned().collect();
        index
    }

    /// Returns the pods that match the selector of one of the namespace's Services, sorted by name.
    pub(crate) fn pods<'a>(&'a self, selector: &'a Labels) -> impl Iterator<Item = &'a Arc<Pod>> {
        let candidates = rarest(&self.pods, selector).iter();
        candidates.filter(|pod| pod.meta.labels.contains(selector))
    }

    /// Returns the workloads whose pods match a selector.
    pub(crate) fn workloads<'a>(
        &'a self,
        selector: &'a Labels,
    ) -> impl Iterator<Item = &'a Arc<Workload>> {
        let candidates = rarest(&self.workloads, selector).iter();
        candidates.filter(|workload| workload.template_labels.contains(selector))
    }

    /// Returns all Deployments, StatefulSets and DaemonSets.
    pub(crate) fn all_workloads(&self) -> &[Arc<Workload>] {
        &self.all_workloads
    }

    /// Returns the Services that select pods with these labels.
    pub(crate) fn services<'a>(
        &'a self,
        labels: &'a Labels,
    ) -> impl Iterator<Item = &'a Arc<Service>> {
        let candidates = pairs(labels).flat_map(|label| listed(&self.services, &label));
        candidates.filter(|service| labels.contains(&service.selector))
    }

    /// Returns the Services that have a selector and no ready pod.
    pub(crate) fn services_without_ready_pods(&self) -> &[Arc<Service>] {
        &self.without_ready_pods
    }

    /// Returns the ReplicaSets of a Deployment.
    pub(crate) fn replica_sets(&self, deployment: &str) -> &[Arc<Workload>] {
        listed(&self.replica_sets, deployment)
    }

    /// Returns the EndpointSlices of a Service.
    pub(crate) fn slices(&self, service: &str) -> &[Arc<EndpointSlice>] {
        listed(&self.slices, service)
    }

    /// Returns the workloads that cannot do without a Service, by their variables and arguments.
    pub(crate) fn clients(&self, service: &str) -> &[Arc<Workload>] {
        let clients = self.clients.get_or_init(|| {
            group(self.all_workloads.iter().flat_map(|workload| {
                let all = addresses::in_spec(&workload.template).into_iter();
                all.filter(|address| !address.is_optional())
                    .map(move |address| {
                        let name = address.host.split('.').next().unwrap_or_default();
                        (Text::from(name), workload.clone())
                    })
            }))
        });
        listed(clients, service)
    }
}

impl Graph<'_> {
    pub(crate) fn namespace(&self, name: &str) -> Arc<NamespaceIndex> {
        let build = || NamespaceIndex::new(self.inventory, name);
        self.indexes
            .namespaces
            .get(self.inventory, name.into(), build)
    }

    /// Returns the Services, NetworkPolicies and PDBs that select pods with these labels.
    pub(super) fn selecting(&self, namespace: &str, labels: &Labels) -> Vec<ObjectRef> {
        let index = self.namespace(namespace);
        let services = index.services(labels).map(|service| service.reference());
        services.chain(self.guarding(namespace, labels)).collect()
    }

    /// Returns the NetworkPolicies and PDBs that select pods with these labels.
    pub(super) fn guarding(&self, namespace: &str, labels: &Labels) -> Vec<ObjectRef> {
        let policies = self.inventory.network_policies.in_namespace(namespace);
        let policies = policies.filter(|policy| policy.pods.matches(labels));
        let budgets = self.inventory.budgets.in_namespace(namespace);
        let budgets = budgets.filter(|budget| budget.selector.matches(labels));
        policies
            .map(|policy| Kind::NetworkPolicy.at(&policy.meta.key))
            .chain(budgets.map(|budget| Kind::DisruptionBudget.at(&budget.meta.key)))
            .collect()
    }

    /// Returns the pods that a Service selects, sorted by name.
    pub(crate) fn pods_behind(&self, key: &Key) -> Vec<Arc<Pod>> {
        let index = self.namespace(&key.namespace);
        let service = self.inventory.services.get(key).into_iter();
        let pods = service.flat_map(|service| index.pods(&service.selector));
        pods.cloned().collect()
    }

    /// Returns the ReplicaSets of a Deployment.
    pub(crate) fn replica_sets(&self, workload: &Workload) -> Vec<Arc<Workload>> {
        if workload.kind != WorkloadKind::Deployment {
            return Vec::new();
        }
        let index = self.namespace(workload.meta.namespace());
        let named = index.replica_sets(workload.meta.name()).iter();
        let is_own = |owner: &Owner| owner.uid == workload.meta.uid || owner.uid.is_empty();
        let own = named.filter(|set| set.meta.owners.iter().any(is_own));
        own.cloned().collect()
    }

    /// Returns the pods of a workload, including those of its ReplicaSets, sorted by name.
    pub(crate) fn pods_of(&self, workload: &Workload) -> Vec<Arc<Pod>> {
        if self.inventory.is_described(&workload.reference()) {
            // The ReplicaSets that link it to its pods need not have been described.
            let pods = self.inventory.pods.in_namespace(workload.meta.namespace());
            let own = pods.filter(|pod| workload.selector.matches(&pod.meta.labels));
            return own.cloned().collect();
        }
        let sets = self.replica_sets(workload);
        let owners = once(workload).chain(sets.iter().map(|set| &**set));
        let pods = owners.flat_map(|owner| self.inventory.pods_owned_by(&owner.meta.uid));
        let mut pods: Vec<Arc<Pod>> = pods.cloned().collect();
        pods.compact_sort_by(|a, b| a.meta.key.cmp(&b.meta.key));
        pods
    }
}
