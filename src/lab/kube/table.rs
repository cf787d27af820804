//! Tables, as `kubectl get` prints them.

use std::borrow::Cow;

use serde_json::{Value, json};

use super::{kinds::ServedKind, response::metadata_only};
use crate::lab::objects::{field, list, text};

/// The source of a cell's value.
#[derive(Clone, Copy)]
enum Cell {
    /// A string field.
    Text(&'static str),
    /// A string field that may be missing.
    Maybe(&'static str),
    /// An integer field.
    Count(&'static str),
    /// The time since a timestamp field.
    Since(&'static str),
    /// A value computed from the object and the current time.
    Computed(fn(&Value, i64) -> String),
}

/// Title, priority (0 is always shown) and cell.
type Column = (&'static str, i64, Cell);

use Cell::{Computed, Count, Maybe, Since, Text};

const NAME: Column = ("Name", 0, Text("/metadata/name"));
const AGE: Column = ("Age", 0, Since("/metadata/creationTimestamp"));
const NONE: Cell = Computed(|_, _| "<none>".into());

const PODS: &[Column] = &[
    NAME,
    ("Ready", 0, Computed(ready_containers)),
    ("Status", 0, Computed(pod_status)),
    ("Restarts", 0, Computed(restarts)),
    AGE,
    ("IP", 1, Maybe("/status/podIP")),
    ("Node", 1, Maybe("/spec/nodeName")),
    ("Nominated Node", 1, NONE),
    ("Readiness Gates", 1, NONE),
];
const NODES: &[Column] = &[
    NAME,
    ("Status", 0, Computed(node_status)),
    ("Roles", 0, Computed(roles)),
    AGE,
    ("Version", 0, Text("/status/nodeInfo/kubeletVersion")),
    ("Internal-IP", 1, Computed(internal_address)),
    ("External-IP", 1, NONE),
    ("OS-Image", 1, Text("/status/nodeInfo/osImage")),
    ("Kernel-Version", 1, Text("/status/nodeInfo/kernelVersion")),
    (
        "Container-Runtime",
        1,
        Text("/status/nodeInfo/containerRuntimeVersion"),
    ),
];
const NAMESPACES: &[Column] = &[NAME, ("Status", 0, Text("/status/phase")), AGE];
const PVCS: &[Column] = &[
    NAME,
    ("Status", 0, Text("/status/phase")),
    ("Volume", 0, Text("/spec/volumeName")),
    ("Capacity", 0, Text("/status/capacity/storage")),
    ("Access Modes", 0, Computed(modes)),
    ("StorageClass", 0, Text("/spec/storageClassName")),
    AGE,
    ("VolumeMode", 1, Text("/spec/volumeMode")),
];
const PVS: &[Column] = &[
    NAME,
    ("Capacity", 0, Text("/spec/capacity/storage")),
    ("Access Modes", 0, Computed(modes)),
    (
        "Reclaim Policy",
        0,
        Text("/spec/persistentVolumeReclaimPolicy"),
    ),
    ("Status", 0, Text("/status/phase")),
    ("Claim", 0, Computed(claim_of)),
    ("StorageClass", 0, Text("/spec/storageClassName")),
    AGE,
    ("VolumeMode", 1, Text("/spec/volumeMode")),
];
const STORAGE_CLASSES: &[Column] = &[
    ("Name", 0, Computed(class_name)),
    ("Provisioner", 0, Text("/provisioner")),
    ("ReclaimPolicy", 0, Text("/reclaimPolicy")),
    ("VolumeBindingMode", 0, Text("/volumeBindingMode")),
    (
        "AllowVolumeExpansion",
        0,
        Computed(|class, _| (class["allowVolumeExpansion"] == true).to_string()),
    ),
    AGE,
];
const EVENTS: &[Column] = &[
    ("Last Seen", 0, Since("/lastTimestamp")),
    ("Type", 0, Text("/type")),
    ("Reason", 0, Text("/reason")),
    ("Object", 0, Computed(involved_object)),
    ("Message", 0, Text("/message")),
];
const DEPLOYMENTS: &[Column] = &[
    NAME,
    ("Ready", 0, Computed(ready_replicas)),
    ("Up-to-date", 0, Count("/status/updatedReplicas")),
    ("Available", 0, Count("/status/availableReplicas")),
    AGE,
    ("Images", 1, Text("/spec/template/spec/containers/0/image")),
];
const STATEFUL_SETS: &[Column] = &[NAME, ("Ready", 0, Computed(ready_replicas)), AGE];
const REPLICA_SETS: &[Column] = &[
    NAME,
    ("Desired", 0, Count("/spec/replicas")),
    ("Current", 0, Count("/status/replicas")),
    ("Ready", 0, Count("/status/readyReplicas")),
    AGE,
];
const DAEMON_SETS: &[Column] = &[
    NAME,
    ("Desired", 0, Count("/status/desiredNumberScheduled")),
    ("Current", 0, Count("/status/currentNumberScheduled")),
    ("Ready", 0, Count("/status/numberReady")),
    ("Up-to-date", 0, Count("/status/updatedNumberScheduled")),
    ("Available", 0, Count("/status/numberAvailable")),
    AGE,
];
const SERVICES: &[Column] = &[
    NAME,
    ("Type", 0, Text("/spec/type")),
    ("Cluster-IP", 0, Maybe("/spec/clusterIP")),
    ("Port(s)", 0, Computed(ports)),
    AGE,
];
const APPLICATIONS: &[Column] = &[
    NAME,
    ("Sync Status", 0, Text("/status/sync/status")),
    ("Health Status", 0, Text("/status/health/status")),
    ("Revision", 10, Text("/status/sync/revision")),
    ("Project", 10, Text("/spec/project")),
];
const VMS: &[Column] = &[
    NAME,
    AGE,
    ("Status", 0, Text("/status/printableStatus")),
    (
        "Ready",
        0,
        Computed(|machine, _| condition(machine, "Ready")),
    ),
];
const VMIS: &[Column] = &[
    NAME,
    AGE,
    ("Phase", 0, Text("/status/phase")),
    ("IP", 0, Text("/status/interfaces/0/ipAddress")),
    ("NodeName", 0, Text("/status/nodeName")),
    (
        "Ready",
        0,
        Computed(|machine, _| condition(machine, "Ready")),
    ),
    (
        "Live-Migratable",
        1,
        Computed(|machine, _| condition(machine, "LiveMigratable")),
    ),
];
const OPERATORS: &[Column] = &[
    NAME,
    ("Version", 0, Text("/status/versions/0/version")),
    (
        "Available",
        0,
        Computed(|operator, _| condition(operator, "Available")),
    ),
    (
        "Progressing",
        0,
        Computed(|operator, _| condition(operator, "Progressing")),
    ),
    (
        "Degraded",
        0,
        Computed(|operator, _| condition(operator, "Degraded")),
    ),
];

const CONFIG_MAPS: &[Column] = &[NAME, ("Data", 0, Computed(data_count)), AGE];
const SECRETS: &[Column] = &[
    NAME,
    ("Type", 0, Text("/type")),
    ("Data", 0, Computed(data_count)),
    AGE,
];
const CRDS: &[Column] = &[NAME, ("Created At", 0, Text("/metadata/creationTimestamp"))];
const PROJECTS: &[Column] = &[NAME, ("Status", 0, Text("/status/phase"))];
const ROUTES: &[Column] = &[
    NAME,
    ("Host/Port", 0, Text("/spec/host")),
    ("Services", 0, Text("/spec/to/name")),
    ("Termination", 0, Text("/spec/tls/termination")),
];
const LEASES: &[Column] = &[NAME, ("Holder", 0, Text("/spec/holderIdentity")), AGE];

fn data_count(object: &Value, _: i64) -> String {
    object["data"]
        .as_object()
        .map_or(0, serde_json::Map::len)
        .to_string()
}

fn columns(kind: &ServedKind) -> &'static [Column] {
    match kind.plural {
        "pods" => PODS,
        "nodes" => NODES,
        "namespaces" => NAMESPACES,
        "persistentvolumeclaims" => PVCS,
        "persistentvolumes" => PVS,
        "storageclasses" => STORAGE_CLASSES,
        "events" => EVENTS,
        "deployments" => DEPLOYMENTS,
        "statefulsets" => STATEFUL_SETS,
        "replicasets" => REPLICA_SETS,
        "daemonsets" => DAEMON_SETS,
        "services" => SERVICES,
        "applications" => APPLICATIONS,
        "virtualmachines" => VMS,
        "virtualmachineinstances" => VMIS,
        "clusteroperators" => OPERATORS,
        "configmaps" => CONFIG_MAPS,
        "secrets" => SECRETS,
        "customresourcedefinitions" => CRDS,
        "projects" => PROJECTS,
        "routes" => ROUTES,
        "leases" => LEASES,
        _ => &[NAME, AGE],
    }
}

/// Returns a table with one object. `include` is `Metadata` (the default), `Object` or `None`.
pub(super) fn single_row(kind: &ServedKind, object: &Value, include: &str, now: i64) -> Value {
    let meta = json!({"resourceVersion": ""});
    let text = encode(
        kind,
        std::iter::once(Cow::Borrowed(object)),
        include,
        &meta,
        now,
    );
    serde_json::from_slice(&text).unwrap_or_default()
}

/// Serializes a table of objects directly. Building a JSON tree of ten thousand rows first would
/// take longer than the response itself.
pub(super) fn encode<'v>(
    kind: &ServedKind,
    objects: impl Iterator<Item = Cow<'v, Value>>,
    include: &str,
    meta: &Value,
    now: i64,
) -> Vec<u8> {
    let columns = columns(kind);
    let definitions: Vec<Value> = columns
        .iter()
        .map(|(name, priority, cell)| {
            let form = if matches!(cell, Count(_)) { "integer" } else { "string" };
            json!({"name": name, "type": form, "format": if *name == "Name" { "name" } else { "" }, "description": "", "priority": priority})
        })
        .collect();
    let head = json!({"kind": "Table", "apiVersion": "meta.k8s.io/v1", "metadata": meta, "columnDefinitions": definitions});
    let mut out = head.to_string().into_bytes();
    out.pop();
    out.extend(b",\"rows\":[");
    for (nth, object) in objects.enumerate() {
        if nth > 0 {
            out.push(b',');
        }
        write_row(&mut out, columns, &object, include, now);
    }
    out.extend(b"]}");
    out
}

fn write_row(out: &mut Vec<u8>, columns: &[Column], object: &Value, include: &str, now: i64) {
    out.extend(b"{\"cells\":[");
    for (nth, (_, _, cell)) in columns.iter().enumerate() {
        if nth > 0 {
            out.push(b',');
        }
        match cell {
            Text(path) => write(out, text(object, path)),
            Maybe(path) => match text(object, path) {
                "" => write(out, "<none>"),
                value => write(out, value),
            },
            Count(path) => write(
                out,
                &field(object, path).and_then(Value::as_i64).unwrap_or(0),
            ),
            Since(path) => write(out, &age(text(object, path), now)),
            Computed(compute) => write(out, &compute(object, now)),
        }
    }
    out.push(b']');
    match include {
        "Object" => {
            out.extend(b",\"object\":");
            write(out, object);
        }
        "None" => {}
        _ => {
            out.extend(b",\"object\":");
            write(out, &metadata_only(object));
        }
    }
    out.push(b'}');
}

fn write(out: &mut Vec<u8>, value: &(impl serde::Serialize + ?Sized)) {
    // Writing to memory cannot fail.
    serde_json::to_writer(out, value).ok();
}

fn condition(object: &Value, kind: &str) -> String {
    let found = list(object, "/status/conditions")
        .iter()
        .find(|condition| condition["type"] == kind);
    found.map_or_else(String::new, |condition| {
        text(condition, "/status").to_owned()
    })
}

fn modes(object: &Value, _: i64) -> String {
    let short = |mode: &str| match mode {
        "ReadWriteMany" => "RWX",
        "ReadOnlyMany" => "ROX",
        "ReadWriteOncePod" => "RWOP",
        _ => "RWO",
    };
    list(object, "/spec/accessModes")
        .iter()
        .filter_map(Value::as_str)
        .map(short)
        .collect::<Vec<_>>()
        .join(",")
}

fn node_status(node: &Value, _: i64) -> String {
    let mut status = if condition(node, "Ready") == "True" {
        "Ready".to_owned()
    } else {
        "NotReady".to_owned()
    };
    if node["spec"]["unschedulable"] == true {
        status.push_str(",SchedulingDisabled");
    }
    status
}

fn roles(node: &Value, _: i64) -> String {
    let labels = node["metadata"]["labels"].as_object();
    let roles: Vec<&str> = labels
        .into_iter()
        .flatten()
        .filter_map(|(key, _)| key.strip_prefix("node-role.kubernetes.io/"))
        .collect();
    if roles.is_empty() {
        "<none>".into()
    } else {
        roles.join(",")
    }
}

fn internal_address(node: &Value, _: i64) -> String {
    let found = list(node, "/status/addresses")
        .iter()
        .find(|address| address["type"] == "InternalIP");
    found.map_or_else(String::new, |address| text(address, "/address").to_owned())
}

fn claim_of(volume: &Value, _: i64) -> String {
    let claim = &volume["spec"]["claimRef"];
    if claim.is_null() {
        return String::new();
    }
    format!("{}/{}", text(claim, "/namespace"), text(claim, "/name"))
}

fn class_name(class: &Value, _: i64) -> String {
    let name = text(class, "/metadata/name");
    let annotations = &class["metadata"]["annotations"];
    if annotations["storageclass.kubernetes.io/is-default-class"] == "true" {
        format!("{name} (default)")
    } else {
        name.to_owned()
    }
}

fn involved_object(event: &Value, _: i64) -> String {
    let involved = &event["involvedObject"];
    format!(
        "{}/{}",
        text(involved, "/kind").to_lowercase(),
        text(involved, "/name")
    )
}

fn ready_replicas(workload: &Value, _: i64) -> String {
    let count = |path: &str| workload.pointer(path).and_then(Value::as_i64).unwrap_or(0);
    format!(
        "{}/{}",
        count("/status/readyReplicas"),
        count("/spec/replicas")
    )
}

fn ports(service: &Value, _: i64) -> String {
    list(service, "/spec/ports")
        .iter()
        .map(|port| format!("{}/{}", port["port"], text(port, "/protocol")))
        .collect::<Vec<_>>()
        .join(",")
}

fn ready_containers(pod: &Value, _: i64) -> String {
    let statuses = list(pod, "/status/containerStatuses");
    let ready = statuses
        .iter()
        .filter(|status| status["ready"] == true)
        .count();
    format!("{ready}/{}", list(pod, "/spec/containers").len())
}

/// Returns the restart count of all containers and the time since the last restart.
fn restarts(pod: &Value, now: i64) -> String {
    let statuses = list(pod, "/status/containerStatuses");
    let count: i64 = statuses
        .iter()
        .filter_map(|status| status["restartCount"].as_i64())
        .sum();
    let last = statuses
        .iter()
        .map(|status| text(status, "/lastState/terminated/finishedAt"))
        .max()
        .filter(|last| count > 0 && !last.is_empty());
    match last {
        Some(last) => format!("{count} ({} ago)", age(last, now)),
        None => count.to_string(),
    }
}

fn pod_status(pod: &Value, _: i64) -> String {
    if !pod["metadata"]["deletionTimestamp"].is_null() {
        return "Terminating".into();
    }
    let of_container = list(pod, "/status/containerStatuses")
        .iter()
        .rev()
        .find_map(|status| {
            let state = &status["state"];
            state["waiting"]["reason"]
                .as_str()
                .or_else(|| state["terminated"]["reason"].as_str())
        });
    let own = match text(pod, "/status/reason") {
        "" => text(pod, "/status/phase"),
        reason => reason,
    };
    of_container.unwrap_or(own).to_owned()
}

/// Formats an age as kubectl prints it.
pub(super) fn age(since: &str, now: i64) -> String {
    let Ok(since) = since.parse::<jiff::Timestamp>() else {
        return "<unknown>".into();
    };
    let seconds = (now - since.as_second()).max(0);
    let minutes = seconds / 60;
    let hours = seconds / 3600;
    let days = seconds / 86_400;
    // Show two units while the smaller one is still significant.
    let two = |big: i64, unit: &str, small: i64, less: &str| match small {
        0 => format!("{big}{unit}"),
        small => format!("{big}{unit}{small}{less}"),
    };
    match seconds {
        0..120 => format!("{seconds}s"),
        120..600 => two(minutes, "m", seconds % 60, "s"),
        600..10_800 => format!("{minutes}m"),
        10_800..28_800 => two(hours, "h", minutes % 60, "m"),
        28_800..172_800 => format!("{hours}h"),
        172_800..691_200 => two(days, "d", hours % 24, "h"),
        _ => format!("{days}d"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn column_path_can_index_an_array() {
        let kind =
            crate::lab::kube::kinds::served("config.openshift.io", "clusteroperators").unwrap();
        let operator = json!({"metadata": {"name": "dns"}, "status": {"versions": [{"name": "operator", "version": "4.20.6"}]}});
        let table = single_row(kind, &operator, "None", 0);
        assert_eq!(table["rows"][0]["cells"][1], "4.20.6", "{table}");
    }
}
