//! Indexes over the objects of one namespace, so that no rule scans it once for each of its objects.

use std::sync::{Arc, OnceLock};

use rustc_hash::{FxHashMap, FxHashSet};

use crate::{
    domain::{EndpointSlice, Labels, Pod, Service, Text, Workload, WorkloadKind},
    insight::diagnosis::spec::addresses,
    inventory::Inventory,
};

/// The workload kinds that users create directly.
const KINDS: [WorkloadKind; 3] = [
    WorkloadKind::Deployment,
    WorkloadKind::StatefulSet,
    WorkloadKind::DaemonSet,
];

type Label = (Text, Text);

/// Pods, workloads, Services and their links within a namespace.
#[derive(Debug, Default)]
pub(crate) struct NamespaceIndex {
    pods: FxHashMap<Label, Vec<Arc<Pod>>>,
    workloads: FxHashMap<Label, Vec<Arc<Workload>>>,
    /// Each Service, keyed by the least common label of its selector.
    services: FxHashMap<Label, Vec<Arc<Service>>>,
    replica_sets: FxHashMap<Text, Vec<Arc<Workload>>>,
    slices: FxHashMap<Text, Vec<Arc<EndpointSlice>>>,
    /// The workloads whose templates contain an address, keyed by the first DNS label of its host.
    clients: OnceLock<FxHashMap<String, Vec<Arc<Workload>>>>,
    all_workloads: Vec<Arc<Workload>>,
    /// Services that have a selector and select no ready pod.
    without_ready_pods: OnceLock<Vec<Arc<Service>>>,
    all_services: Vec<Arc<Service>>,
}

fn add<T>(index: &mut FxHashMap<Label, Vec<Arc<T>>>, labels: &Labels, object: &Arc<T>) {
    for (key, value) in labels.iter() {
        index
            .entry((key.clone(), value.clone()))
            .or_default()
            .push(object.clone());
    }
}

fn with_label<'a, T>(index: &'a FxHashMap<Label, Vec<T>>, (key, value): (&Text, &Text)) -> &'a [T] {
    index
        .get(&(key.clone(), value.clone()))
        .map_or(&[], Vec::as_slice)
}

/// Returns the objects that have the least common label of a selector.
fn rarest<'a, T>(index: &'a FxHashMap<Label, Vec<T>>, selector: &Labels) -> &'a [T] {
    let lists = selector.iter().map(|pair| with_label(index, pair));
    lists.min_by_key(|list| list.len()).unwrap_or_default()
}

impl NamespaceIndex {
    pub(crate) fn new(inventory: &Inventory, namespace: &str) -> Self {
        let mut index = Self::default();
        let (mut selected, mut pairs) =
            (FxHashSet::default(), FxHashMap::<Label, usize>::default());
        for service in inventory.services.in_namespace(namespace) {
            index.all_services.push(service.clone());
            for (key, value) in service.selector.iter() {
                selected.insert(key.clone());
                *pairs.entry((key.clone(), value.clone())).or_default() += 1;
            }
        }
        for service in &index.all_services {
            let own = service
                .selector
                .iter()
                .map(|(key, value)| (key.clone(), value.clone()));
            if let Some(pair) = own.min_by_key(|pair| pairs.get(pair).copied()) {
                index
                    .services
                    .entry(pair)
                    .or_default()
                    .push(service.clone());
            }
        }
        for pod in inventory.pods.in_namespace(namespace) {
            for (key, value) in pod
                .meta
                .labels
                .iter()
                .filter(|(key, _)| selected.contains(*key))
            {
                index
                    .pods
                    .entry((key.clone(), value.clone()))
                    .or_default()
                    .push(pod.clone());
            }
        }
        for kind in KINDS {
            for workload in inventory.workloads(kind).in_namespace(namespace) {
                add(&mut index.workloads, &workload.template_labels, workload);
                index.all_workloads.push(workload.clone());
            }
        }
        for set in inventory.replica_sets.in_namespace(namespace) {
            for owner in &set.meta.owners {
                index
                    .replica_sets
                    .entry(owner.name.clone())
                    .or_default()
                    .push(set.clone());
            }
        }
        for slice in inventory.endpoint_slices.in_namespace(namespace) {
            if let Some(service) = slice.meta.labels.get("kubernetes.io/service-name") {
                index
                    .slices
                    .entry(service.clone())
                    .or_default()
                    .push(slice.clone());
            }
        }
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
        let candidates = labels
            .iter()
            .flat_map(|pair| with_label(&self.services, pair));
        candidates.filter(|service| labels.contains(&service.selector))
    }

    /// Returns the Services that have a selector and no ready pod.
    pub(crate) fn services_without_ready_pods(&self) -> &[Arc<Service>] {
        self.without_ready_pods.get_or_init(|| {
            let has_no_ready_pods = |service: &&Arc<Service>| {
                let mut pods = self.pods(&service.selector);
                !service.selector.is_empty() && !pods.any(|pod| pod.is_ready())
            };
            self.all_services
                .iter()
                .filter(has_no_ready_pods)
                .cloned()
                .collect()
        })
    }

    /// Returns the ReplicaSets of a Deployment.
    pub(crate) fn replica_sets(&self, deployment: &str) -> &[Arc<Workload>] {
        self.replica_sets.get(deployment).map_or(&[], Vec::as_slice)
    }

    /// Returns the EndpointSlices of a Service.
    pub(crate) fn slices(&self, service: &str) -> &[Arc<EndpointSlice>] {
        self.slices.get(service).map_or(&[], Vec::as_slice)
    }

    /// Returns the workloads whose environment or arguments contain the address of a Service.
    pub(crate) fn clients(&self, service: &str) -> &[Arc<Workload>] {
        let clients = self.clients.get_or_init(|| {
            let mut clients: FxHashMap<String, Vec<Arc<Workload>>> = FxHashMap::default();
            for workload in &self.all_workloads {
                let required = addresses::in_spec(&workload.template)
                    .into_iter()
                    .filter(|address| !address.is_optional());
                for address in required {
                    let name = address.host.split('.').next().unwrap_or_default();
                    clients
                        .entry(name.to_owned())
                        .or_default()
                        .push(workload.clone());
                }
            }
            clients
        });
        clients.get(service).map_or(&[], Vec::as_slice)
    }
}
