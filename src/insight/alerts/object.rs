//! Finds the object that an alert is about.
//!
//! Prometheus adds `pod`, `service`, `namespace`, `instance` and `job` to every series to name the
//! scrape target, which is often an exporter and not the subject. These labels are tried last.

use super::{
    pod_name::{cron_job_of, existing, workload_of_pod},
    words::Words,
};
use crate::{
    domain::{Alert, Kind, ObjectRef},
    inventory::Inventory,
};

/// Labels that name an object of one kind, in order of precedence.
const KIND_LABELS: [(&str, Kind); 15] = [
    ("persistentvolumeclaim", Kind::Claim),
    ("persistentvolume", Kind::Volume),
    ("horizontalpodautoscaler", Kind::Autoscaler),
    ("hpa", Kind::Autoscaler),
    ("poddisruptionbudget", Kind::DisruptionBudget),
    ("resourcequota", Kind::Quota),
    ("job_name", Kind::Job),
    ("cronjob", Kind::CronJob),
    ("deployment", Kind::Deployment),
    ("statefulset", Kind::StatefulSet),
    ("daemonset", Kind::DaemonSet),
    ("replicaset", Kind::ReplicaSet),
    ("vmi", Kind::Vmi),
    ("ingress", Kind::Ingress),
    ("route", Kind::Route),
];

/// Words in the name of an alert that tell the kind of the object in its `name` label.
const NAME_HINTS: [(&str, Kind); 6] = [
    ("cert certificate*", Kind::Certificate),
    ("operator", Kind::ClusterOperator),
    ("vm vmi virtual kubevirt virt", Kind::Vmi),
    ("vm vmi virtual kubevirt virt", Kind::Vm),
    ("secret*", Kind::ExternalSecret),
    ("hpa", Kind::Autoscaler),
];

/// Parts of the names of pods and Services that report on other objects.
const EXPORTERS: [&str; 8] = [
    "exporter",
    "state-metrics",
    "kubelet",
    "pushgateway",
    "virt-handler",
    "kubevirt-prometheus-metrics",
    "cluster-version-operator",
    "machine-config-daemon",
];

/// Words in the name of an alert that is about a pod or a scrape target, whatever that runs.
const TARGET_WORDS: &str = "pod container target scrape exporter throttling";

/// Returns the object that an alert is about. A deleted pod or Job stands for its workload.
pub(super) fn object_of(inventory: &Inventory, alert: &Alert) -> Option<ObjectRef> {
    if let Some((kind, rest)) = alert.label("id").and_then(|id| id.split_once('/'))
        && matches!(kind, "lxc" | "qemu" | "node" | "storage")
    {
        return proxmox(inventory, kind, rest);
    }
    let lookup = Lookup {
        inventory,
        alert,
        words: Words::of(alert.name()),
        namespace: alert.subject_label("namespace").unwrap_or_default(),
    };
    if alert.label("device_class").is_some() {
        return lookup.lvm_pool();
    }
    if let Some(name) = alert.label("name")
        && lookup.is_about_app()
    {
        return lookup.application(name);
    }
    let labelled = lookup.by_kind_label().or_else(|| lookup.by_name_label());
    if labelled.is_some() {
        return labelled;
    }
    if lookup.is_about_node()
        && let Some(node) = lookup.node()
    {
        return Some(node);
    }
    let pod_or_service = lookup.pod().or_else(|| lookup.service());
    if pod_or_service.is_some() || lookup.names_a_workload() {
        return pod_or_service;
    }
    lookup.node()
}

/// Resolves an `id` of pve-exporter: `lxc/211`, `node/NODE` or `storage/NODE/STORAGE`. An id that
/// several installations have is ambiguous.
fn proxmox(inventory: &Inventory, kind: &str, rest: &str) -> Option<ObjectRef> {
    let kind = if kind == "node" { "pve-node" } else { kind };
    let (node, name) = rest.split_once('/').unwrap_or(("", rest));
    let installations = inventory
        .proxmox
        .iter()
        .filter(|(_, state)| node.is_empty() || state.nodes.iter().any(|host| host.name == node));
    let objects = installations.map(|(installation, _)| ObjectRef::new(kind, installation, name));
    only(objects.filter(|object| inventory.has_of_proxmox(object)))
}

fn only<T>(mut items: impl Iterator<Item = T>) -> Option<T> {
    let first = items.next()?;
    items.next().is_none().then_some(first)
}

fn is_exporter(name: &str) -> bool {
    EXPORTERS.iter().any(|part| name.contains(part))
}

/// Returns the host of an `instance` label: `node2`, `10.0.0.2:9100` or `[fd00::2]:9100`.
fn host(instance: &str) -> &str {
    match instance.strip_prefix('[') {
        Some(rest) => rest.split(']').next().unwrap_or(rest),
        None => instance.split(':').next().unwrap_or(instance),
    }
}

struct Lookup<'a> {
    inventory: &'a Inventory,
    alert: &'a Alert,
    /// The words of the alert's name.
    words: Words,
    /// The namespace of the subject; may be empty.
    namespace: &'a str,
}

impl Lookup<'_> {
    /// Returns a reference, unless the kind needs a namespace and the alert has none.
    fn reference(&self, kind: Kind, name: &str) -> Option<ObjectRef> {
        match (kind.resource().namespaced, self.namespace) {
            (true, "") => None,
            (true, namespace) => Some(ObjectRef::new(kind.as_str(), namespace, name)),
            (false, _) => Some(ObjectRef::new(kind.as_str(), "", name)),
        }
    }

    fn exists(&self, object: &ObjectRef) -> bool {
        self.inventory.object(object).is_some()
    }

    /// Returns the status of the node's volume groups, or else the LVMCluster. The pool is not on
    /// the node's own disk.
    fn lvm_pool(&self) -> Option<ObjectRef> {
        let all = |kind: Kind| {
            let table = self.inventory.custom(kind.as_str());
            table.into_iter().flat_map(|table| table.iter())
        };
        let node = self.alert.subject_label("node");
        let status = all(Kind::LvmNodeStatus).find(|one| node == Some(one.meta.name().as_str()));
        let found = status.or_else(|| only(all(Kind::LvmCluster)));
        found.map(|found| found.reference())
    }

    fn is_about_app(&self) -> bool {
        let labels = ["sync_status", "health_status", "dest_server"];
        self.words.any("argo*") || labels.iter().any(|name| self.alert.label(name).is_some())
    }

    /// Finds an Application. Many rules drop its namespace, or leave that of the controller.
    fn application(&self, name: &str) -> Option<ObjectRef> {
        let apps = self.inventory.apps.iter();
        let named: Vec<_> = apps.filter(|app| **app.meta.name() == *name).collect();
        let here = named
            .iter()
            .filter(|app| app.namespace_there() == self.namespace);
        let found = only(here).or_else(|| only(named.iter()));
        found.map(|app| app.reference())
    }

    fn by_kind_label(&self) -> Option<ObjectRef> {
        KIND_LABELS.iter().find_map(|(label, kind)| {
            let name = self.alert.subject_label(label)?;
            let object = self.reference(*kind, name)?;
            match kind {
                _ if self.exists(&object) => Some(object),
                Kind::Job => cron_job_of(self.inventory, self.namespace, name).or(Some(object)),
                // applications use these labels for their own purposes
                Kind::Route | Kind::Ingress => None,
                _ => Some(object),
            }
        })
    }

    /// Resolves `name` and `pool`, which many exporters use, each for another kind.
    fn by_name_label(&self) -> Option<ObjectRef> {
        let find = |kind: Kind, name: &str| {
            let object = self.reference(kind, name)?;
            self.exists(&object).then_some(object)
        };
        let Some(name) = self.alert.subject_label("name") else {
            if !self.words.any("mcc mcd mcp machine") {
                return None;
            }
            let pool = self.alert.label("pool")?;
            return find(Kind::MachineConfigPool, pool);
        };
        let kind = self.alert.label("kind");
        let kind = kind.or_else(|| self.alert.label("customresource_kind"));
        let labelled = kind.and_then(|kind| existing(self.inventory, kind, self.namespace, name));
        let mut hints = NAME_HINTS.iter().filter(|(words, _)| self.words.any(words));
        labelled.or_else(|| hints.find_map(|(_, kind)| find(*kind, name)))
    }

    fn is_about_node(&self) -> bool {
        self.words.any("node host kubelet mcd") && !self.words.any(TARGET_WORDS)
    }

    /// Whether the subject is in a namespace, although its object was not found. Then `node` only
    /// says where it runs.
    fn names_a_workload(&self) -> bool {
        self.alert.label("exported_namespace").is_some() || self.alert.label("name").is_some()
    }

    /// Finds the Kubernetes node or Proxmox VE host, by name, by address or by its node-exporter.
    fn node(&self) -> Option<ObjectRef> {
        let host = self.alert.label("instance").map(host);
        let named = self.alert.subject_label("node");
        let by_name_or_address = |wanted: &str| {
            let mut nodes = self.inventory.nodes.iter();
            let node = nodes.find(|node| **node.meta.name() == *wanted || *node.address == *wanted);
            let node = node.map(|node| node.reference());
            node.or_else(|| proxmox(self.inventory, "node", wanted))
        };
        let of_exporter = || {
            let name = self.alert.label("pod")?;
            if !name.contains("node-exporter") {
                return None;
            }
            let pod = self.inventory.pods.find(self.namespace, name)?;
            self.reference(Kind::Node, pod.node.as_deref()?)
        };
        match named {
            Some(name) => by_name_or_address(name),
            None => host.and_then(by_name_or_address).or_else(of_exporter),
        }
    }

    /// Returns the value of `pod` or `service`, unless it names the exporter that reported on
    /// something else.
    fn target_label(&self, label: &str) -> Option<&str> {
        if let Some(name) = self.alert.label(&format!("exported_{label}")) {
            return Some(name);
        }
        let reports_on_another = self.alert.label("exported_namespace").is_some();
        if reports_on_another {
            return None;
        }
        let name = self.alert.label(label)?;
        let is_subject = self.words.any(TARGET_WORDS) || !is_exporter(name);
        is_subject.then_some(name)
    }

    fn pod(&self) -> Option<ObjectRef> {
        let name = self.target_label("pod")?;
        let pod = self.reference(Kind::Pod, name)?;
        if self.exists(&pod) {
            return Some(pod);
        }
        workload_of_pod(self.inventory, self.namespace, name).or(Some(pod))
    }

    fn service(&self) -> Option<ObjectRef> {
        let service = self.reference(Kind::Service, self.target_label("service")?);
        service.filter(|service| self.exists(service))
    }
}
