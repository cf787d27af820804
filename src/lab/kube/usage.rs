//! metrics.k8s.io and kubelet summaries, computed from simulated usage.

use std::collections::BTreeMap;

use axum::{http::StatusCode, response::Response};
use serde_json::{Value, json};

use super::{kinds::served, response, role::Role};
use crate::lab::{
    objects,
    scenario::workloads,
    sim::schedule,
    state::Lab,
    world::{StoredObject, World, digest},
};

/// The millicores and MiB that a node uses without any pod.
const SYSTEM_USE: (u64, u64) = (600, 2048);

/// A mounted PVC, with its sizes in bytes.
pub(crate) struct Volume {
    pub namespace: String,
    pub name: String,
    pub used: u64,
    pub capacity: u64,
}

/// Returns the percentage of a PVC that is used, and the size to which it refers. The seed lab
/// defines both for its own PVCs, so that an expansion adds free space. For others the percentage is
/// derived from the name.
fn fill(namespace: &str, name: &str, capacity: u64) -> (u64, u64) {
    let known = workloads::claims()
        .into_iter()
        .find(|store| store.namespace == namespace && store.name == name);
    match known {
        Some(store) => (
            store.fill.into(),
            size(store.size).unwrap_or(capacity).min(capacity),
        ),
        None => (10 + digest(name) % 50, capacity),
    }
}

/// Returns a container's current CPU use in millicores and memory use in MiB. Each is a share of
/// the request that is fixed per workload and fluctuates slightly.
pub(crate) fn used(pod: &Value, container: &Value) -> (u64, u64) {
    let (cpu, memory) = schedule::container_requests(container);
    let name = container["name"].as_str().unwrap_or_default();
    let app = pod["metadata"]["labels"]["app"].as_str().unwrap_or(name);
    let app_hash = digest(app);
    let minute = jiff::Timestamp::now().as_second().unsigned_abs() / 15;
    let wave = 94 + digest(&format!("{app}{name}{minute}")) % 13;
    let share = |amount: i64, percent: u64| amount.max(0).unsigned_abs() * percent * wave / 10_000;
    (
        share(cpu, 12 + app_hash % 75),
        share(memory, 45 + app_hash % 48),
    )
}

/// Returns the main containers and the sidecars of a pod.
fn lasting_containers(pod: &Value) -> impl Iterator<Item = &Value> {
    let [main, init] = ["containers", "initContainers"]
        .map(|field| pod["spec"][field].as_array().into_iter().flatten());
    main.chain(init.filter(|container| container["restartPolicy"] == "Always"))
}

/// Returns the CPU and memory use of all containers of a pod.
fn used_by(pod: &Value) -> (u64, u64) {
    lasting_containers(pod)
        .map(|container| used(pod, container))
        .fold((0, 0), |(all_cpu, all_memory), (cpu, memory)| {
            (all_cpu + cpu, all_memory + memory)
        })
}

fn stamp() -> String {
    objects::stamp(jiff::Timestamp::now())
}

/// Serves `nodes` and `pods` of metrics.k8s.io.
pub(crate) fn metrics(lab: &Lab, role: Role, path: &[&str]) -> Response {
    let (plural, namespace) = match path {
        ["nodes", ..] => ("nodes", ""),
        ["pods", ..] => ("pods", ""),
        ["namespaces", namespace, "pods", ..] => ("pods", *namespace),
        _ => return response::no_path(),
    };
    let Some(kind) = served("", plural) else {
        return response::no_path();
    };
    if !role.may("list", plural, namespace) {
        return response::forbidden(role.user(), "list", kind, namespace, "");
    }
    let items: Vec<Value> = if plural == "nodes" {
        let used = used_by_node(lab);
        lab.world.scan(kind, |nodes| {
            nodes
                .map(StoredObject::value)
                .filter(|node| path.get(1).is_none_or(|name| node["metadata"]["name"] == *name))
                .map(|node| {
                    let name = &node["metadata"]["name"];
                    let (cpu, memory) = used.get(name.as_str().unwrap_or_default()).copied().unwrap_or(SYSTEM_USE);
                    json!({"metadata": {"name": name}, "timestamp": stamp(), "window": "15s", "usage": {"cpu": format!("{cpu}m"), "memory": format!("{}Ki", memory * 1024)}})
                })
                .collect()
        })
    } else {
        lab.world.scan_in(kind, namespace, None, |pods| {
            pods.map(StoredObject::value)
                .filter(|pod| is_running(pod))
                .map(|pod| pod_metrics(&pod))
                .collect()
        })
    };
    let kind = if plural == "nodes" {
        "NodeMetricsList"
    } else {
        "PodMetricsList"
    };
    response::json_response(
        StatusCode::OK,
        &json!({"kind": kind, "apiVersion": "metrics.k8s.io/v1beta1", "metadata": {}, "items": items}),
    )
}

fn is_running(pod: &Value) -> bool {
    pod["status"]["phase"] == "Running"
}

/// Returns the CPU and memory use of each node that runs pods.
pub(crate) fn used_by_node(lab: &Lab) -> BTreeMap<String, (u64, u64)> {
    let mut used: BTreeMap<String, (u64, u64)> = BTreeMap::new();
    if let Some(kind) = served("", "pods") {
        lab.world.scan(kind, |pods| {
            for pod in pods.map(StoredObject::value).filter(|pod| is_running(pod)) {
                let node = pod["spec"]["nodeName"].as_str().unwrap_or_default();
                let (all_cpu, all_memory) = used.entry(node.to_owned()).or_insert(SYSTEM_USE);
                let (cpu, memory) = used_by(&pod);
                *all_cpu += cpu;
                *all_memory += memory;
            }
        });
    }
    used
}

fn pod_metrics(pod: &Value) -> Value {
    let used: Vec<Value> = lasting_containers(pod)
        .map(|container| {
            let (cpu, memory) = used(pod, container);
            json!({"name": container["name"], "usage": {"cpu": format!("{cpu}m"), "memory": format!("{}Ki", memory * 1024)}})
        })
        .collect();
    json!({"metadata": {"name": pod["metadata"]["name"], "namespace": pod["metadata"]["namespace"]}, "timestamp": stamp(), "window": "15s", "containers": used})
}

/// Serves the kubelet's stats summary for a node.
pub(crate) fn summary(lab: &Lab, role: Role, node: &str) -> Response {
    let Some(kind) = served("", "nodes") else {
        return response::no_path();
    };
    if !role.may("get", "nodes", "") {
        return response::forbidden(role.user(), "get", kind, "", node);
    }
    if lab.world.get(kind, "", node).is_none() {
        return response::not_found(kind, node);
    }
    let pods: Vec<Value> = lab
        .world
        .on_node(node)
        .iter()
        .filter(|pod| is_running(pod))
        .map(|pod| json!({"podRef": {"name": pod["metadata"]["name"], "namespace": pod["metadata"]["namespace"], "uid": pod["metadata"]["uid"]}, "containers": [], "volume": volumes(pod, &lab.world)}))
        .collect();
    let disk = 480_u64 << 30;
    let used = disk / 100 * (31 + digest(node) % 20);
    let fs = json!({"time": stamp(), "availableBytes": disk - used, "capacityBytes": disk, "usedBytes": used, "inodes": 30_000_000, "inodesFree": 29_000_000});
    response::json_response(
        StatusCode::OK,
        &json!({"node": {"nodeName": node, "startTime": stamp(), "fs": fs, "runtime": {"imageFs": fs}}, "pods": pods}),
    )
}

fn volumes(pod: &Value, world: &World) -> Vec<Value> {
    mounted_by(pod, world)
        .map(|(name, volume)| json!({"time": stamp(), "name": name, "capacityBytes": volume.capacity, "usedBytes": volume.used, "availableBytes": volume.capacity - volume.used, "inodes": 1_000_000, "inodesFree": 900_000, "inodesUsed": 100_000, "pvcRef": {"name": volume.name, "namespace": volume.namespace}}))
        .collect()
}

/// Returns each PVC that a running pod mounts, once.
pub(crate) fn mounted_volumes(world: &World) -> Vec<Volume> {
    let pods = world.matching("Pod", |pod| {
        is_running(pod) && pod["spec"]["volumes"].is_array()
    });
    let mounted = pods.iter().flat_map(|pod| mounted_by(pod, world));
    let by_key: BTreeMap<_, _> = mounted
        .map(|(_, volume)| ((volume.namespace.clone(), volume.name.clone()), volume))
        .collect();
    by_key.into_values().collect()
}

/// Returns the PVCs of a pod, each with the name of its volume.
fn mounted_by<'a>(pod: &'a Value, world: &'a World) -> impl Iterator<Item = (&'a Value, Volume)> {
    let volumes = pod["spec"]["volumes"].as_array().into_iter().flatten();
    volumes.filter_map(move |volume| {
        let name = volume["persistentVolumeClaim"]["claimName"].as_str()?;
        let namespace = pod["metadata"]["namespace"].as_str().unwrap_or_default();
        let claim = world.find("PersistentVolumeClaim", namespace, name)?;
        let capacity = size(claim["status"]["capacity"]["storage"].as_str()?)?;
        // If the pod is ready, its volume cannot be full any more.
        let runs = pod["status"]["containerStatuses"]
            .as_array()
            .is_some_and(|all| all.iter().all(|status| status["ready"] == true));
        let (configured, original) = fill(namespace, name, capacity);
        let share = if runs && configured == 100 && capacity == original {
            62
        } else {
            configured
        };
        let mounted = Volume {
            namespace: namespace.into(),
            name: name.into(),
            used: original / 100 * share,
            capacity,
        };
        Some((&volume["name"], mounted))
    })
}

fn size(text: &str) -> Option<u64> {
    let digits: String = text.chars().take_while(char::is_ascii_digit).collect();
    let unit = match &text[digits.len()..] {
        "Ti" => 1_u64 << 40,
        "Gi" => 1 << 30,
        "Mi" => 1 << 20,
        _ => 1,
    };
    Some(digits.parse::<u64>().ok()? * unit)
}
