//! Alerts on a small cluster.

mod joins;
mod objects;

use crate::{
    domain::{
        Alert, App, Custom, Guest, Key, Labels, Meta, Node, Object, ObjectRef, Owner, Pod, PveNode,
        PveState, PveStorage, Service, Time, Workload, WorkloadKind,
    },
    insight::incidents::{Consequence, Incident, Severity},
    inventory::{FiringAlerts, Inventory, MonitoringUpdate, ObjectChange, Update},
};

/// Parses an alert from its name and its labels, as in `TargetDown job=web`.
pub(crate) fn alert(text: &str) -> Alert {
    let (name, labels) = text.split_once(' ').unwrap_or((text, ""));
    let labels = labels.split_whitespace();
    let labels = labels.map(|pair| pair.split_once('=').unwrap());
    Alert {
        labels: [("alertname", name)]
            .into_iter()
            .chain(labels)
            .map(|(key, value)| (key.into(), value.into()))
            .collect(),
        since: Some(Time::UNIX_EPOCH),
        ..Alert::default()
    }
}

/// Sets the alerts of an inventory, as read from Alertmanager.
pub(crate) fn fire(inventory: &mut Inventory, alerts: Vec<Alert>) {
    inventory.apply_monitoring(MonitoringUpdate::Alerts(FiringAlerts {
        alerts,
        silences_checked: true,
    }));
}

/// Parses `Kind/namespace/name`.
fn reference(text: &str) -> ObjectRef {
    let parts: Vec<&str> = text.split('/').collect();
    ObjectRef::new(parts[0], parts[1], parts[2])
}

/// Returns a warning with this cause, root and blocked objects.
pub(crate) fn incident(cause: &str, root: &str, blocked: &[&str]) -> Incident {
    let blocked = blocked.iter().map(|text| reference(text));
    Incident {
        id: format!("{root}:{cause}").into(),
        severity: Severity::Warning,
        title: format!("{root} has {cause}"),
        root: reference(root),
        cause: cause.into(),
        confidence: 0.9,
        since: None,
        evidence: String::new(),
        holds_up: blocked
            .map(|object| Consequence {
                kind: object.kind.clone(),
                objects: vec![object],
            })
            .collect(),
        subject: reference(root),
    }
}

/// Returns metadata for `namespace/name`, with a controller `Kind/name` unless that is empty.
fn meta(key: &str, controller: &str) -> Meta {
    let (namespace, name) = key.split_once('/').unwrap();
    let owner = controller.split_once('/').map(|(kind, name)| Owner {
        kind: kind.into(),
        name: name.into(),
        controller: true,
        ..Owner::default()
    });
    Meta {
        key: Key::new(namespace, name),
        labels: Labels::new(vec![("app".into(), name[..3].into())]),
        owners: owner.into_iter().collect(),
        ..Meta::default()
    }
}

/// Returns a cluster with two nodes, a few workloads and exporters, and a Proxmox VE host.
pub(crate) fn cluster() -> Inventory {
    let node = |name: &str, address: &str| {
        let node = Node {
            meta: meta(&format!("/{name}"), ""),
            address: address.into(),
            ..Node::default()
        };
        Object::Node(node.into())
    };
    let pod = |key: &str, controller: &str| {
        let pod = Pod {
            meta: meta(key, controller),
            node: Some("node2".into()),
            ..Pod::default()
        };
        Object::Pod(pod.into())
    };
    let workload = |kind: WorkloadKind, key: &str, controller: &str| {
        let workload = Workload {
            meta: meta(key, controller),
            kind,
            ..Workload::default()
        };
        Object::Workload(workload.into())
    };
    let custom = |kind: &str, key: &str| {
        let custom = Custom {
            meta: meta(key, ""),
            kind: kind.into(),
            ..Custom::default()
        };
        Object::Custom(custom.into())
    };
    let service = Service {
        meta: meta("shop/web", ""),
        selector: meta("shop/web", "").labels,
        ..Service::default()
    };
    let app = App {
        meta: meta("argocd/shop", ""),
        ..App::default()
    };
    let vmi = crate::domain::Vmi {
        meta: meta("vms/win", ""),
        ..Default::default()
    };
    let cron_job = crate::domain::CronJob {
        meta: meta("shop/export", ""),
        ..Default::default()
    };
    let objects = [
        node("node2", "10.0.0.2"),
        node("node3", "fd00::3"),
        workload(WorkloadKind::Deployment, "shop/web", ""),
        workload(
            WorkloadKind::ReplicaSet,
            "shop/web-7d4b9c",
            "Deployment/web",
        ),
        workload(WorkloadKind::StatefulSet, "shop/postgres", ""),
        workload(WorkloadKind::DaemonSet, "mon/node-exporter", ""),
        pod("shop/web-7d4b9c-bbbbb", "ReplicaSet/web-7d4b9c"),
        pod("shop/web-7d4b9c-ccccc", "ReplicaSet/web-7d4b9c"),
        pod("shop/postgres-0", "StatefulSet/postgres"),
        pod("mon/node-exporter-bbbbb", "DaemonSet/node-exporter"),
        pod("mon/kube-state-metrics-0", ""),
        custom("Certificate", "shop/web-tls"),
        custom("ClusterOperator", "/ingress"),
        custom("MachineConfigPool", "/worker"),
        custom("LVMCluster", "storage/lvmcluster"),
        custom("HelmRelease", "shop/cache"),
        Object::Service(service.into()),
        Object::App(app.into()),
        Object::Vmi(vmi.into()),
        Object::CronJob(cron_job.into()),
    ];
    let mut inventory = Inventory::new();
    inventory.apply(Update::Changes(objects.map(ObjectChange::Put).into()));
    let state = PveState {
        nodes: vec![PveNode {
            name: "prox1".into(),
            ..PveNode::default()
        }],
        guests: vec![Guest {
            id: 211,
            ..Guest::default()
        }],
        storages: vec![PveStorage {
            name: "local".into(),
            ..PveStorage::default()
        }],
        ..PveState::default()
    };
    std::sync::Arc::make_mut(&mut inventory.proxmox).insert("pve".into(), state.into());
    inventory
}
