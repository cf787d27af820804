//! The months behind the lab's requests, and the peaks of its containers.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::history::{MIB, Series, matcher};
use crate::lab::{
    objects::{list, mebi, text},
    sim::schedule::container_requests,
    state::Lab,
    world::digest,
};

/// The namespaces that grow, and the share of their present requests that they gained in a week.
const GROWING: [(&str, f64); 4] = [
    ("media", 0.03),
    ("immich", 0.04),
    ("aap", 0.02),
    ("vms", 0.015),
];
/// A namespace that is new, and its age in days.
const NEW: (&str, f64) = ("paperless", 39.5);
const WEEKS: u64 = 13;
/// The containers whose memory peaks far from their request, with the peak in MiB.
const MEMORY_PEAKS: [(&str, f64); 2] = [("sabnzbd", 1010.0), ("paperless-ngx", 3850.0)];
/// The same for CPU, in cores.
const CPU_PEAKS: [(&str, f64); 1] = [("immich-postgres", 0.19)];

/// Returns the requests by `node` or by `namespace`. A pod that grows does so on one day of the week.
pub(super) fn requests(lab: &Lab, label: &str) -> Vec<Series> {
    let pods = lab.world.shared("Pod", |pod| {
        pod["spec"]["nodeName"].is_string()
            && !matches!(text(pod, "/status/phase"), "Succeeded" | "Failed")
    });
    let mut sums: BTreeMap<(&str, &str), Series> = BTreeMap::new();
    for pod in &pods {
        let namespace = text(pod, "/metadata/namespace");
        let name = match label {
            "node" => text(pod, "/spec/nodeName"),
            _ => namespace,
        };
        for container in list(pod, "/spec/containers") {
            let (millicores, mebibytes) = container_requests(container);
            let amounts = [
                ("cpu", millicores as f64 / 1000.0),
                ("memory", mebibytes as f64 * MIB),
            ];
            for (resource, amount) in amounts {
                let labels = || json!({label: name, "resource": resource});
                let sum = sums.entry((name, resource));
                let sum = sum.or_insert_with(|| Series::constant(labels(), 0.0));
                sum.present += amount;
                sum.steps
                    .extend(steps(namespace, text(container, "/name"), amount));
            }
        }
    }
    sums.into_values().collect()
}

/// Returns the days ago on which an amount has grown, each with that growth.
fn steps(namespace: &str, name: &str, amount: f64) -> Vec<(f64, f64)> {
    let (new, age) = NEW;
    if namespace == new {
        return vec![(age, amount)];
    }
    let Some((_, share)) = GROWING.iter().find(|(growing, _)| *growing == namespace) else {
        return Vec::new();
    };
    let days = (0..WEEKS).map(|week| (week * 7 + digest(name) % 7) as f64 + 0.5);
    days.map(|days| (days, amount * share)).collect()
}

/// Returns the size of the bound volumes of each StorageClass.
pub(super) fn provisioned(lab: &Lab) -> Vec<Series> {
    let volumes = lab.world.shared("PersistentVolume", |volume| {
        volume["status"]["phase"] == "Bound"
    });
    let mut sums: BTreeMap<&str, Series> = BTreeMap::new();
    for volume in &volumes {
        let class = text(volume, "/spec/storageClassName");
        let size = mebi(text(volume, "/spec/capacity/storage")) as f64 * MIB;
        let sum = sums.entry(class);
        let sum = sum.or_insert_with(|| Series::constant(json!({"storageclass": class}), 0.0));
        sum.present += size;
        let (new, age) = NEW;
        if text(volume, "/spec/claimRef/namespace") == new {
            sum.steps.push((age, size));
        }
    }
    sums.into_values().collect()
}

/// Returns the peak of each running container in the namespaces that the query selects.
pub(super) fn peaks(lab: &Lab, query: &str, is_cpu: bool) -> Vec<Series> {
    let namespaces = matcher(query, "namespace=~").unwrap_or_default();
    let pods = lab.world.shared("Pod", |pod| {
        let namespace = text(pod, "/metadata/namespace");
        pod["status"]["phase"] == "Running" && namespaces.split('|').any(|one| one == namespace)
    });
    let mut all = Vec::new();
    for pod in &pods {
        let namespace = text(pod, "/metadata/namespace");
        for container in list(pod, "/spec/containers") {
            let labels = json!({"namespace": namespace, "pod": pod["metadata"]["name"], "container": container["name"]});
            let mut series = Series::constant(labels, peak(container, is_cpu));
            let (new, age) = NEW;
            if namespace == new {
                let began = jiff::Timestamp::now().as_second() - (age * 86_400.0) as i64;
                series.period = began..=i64::MAX;
            }
            all.push(series);
        }
    }
    all
}

/// A container peaks at its request, or just below, unless it is listed.
fn peak(container: &Value, is_cpu: bool) -> f64 {
    let (millicores, mebibytes) = container_requests(container);
    let listed = |peaks: &[(&str, f64)]| {
        let found = peaks.iter().find(|(name, _)| container["name"] == *name);
        found.map(|(_, peak)| *peak)
    };
    if is_cpu {
        listed(&CPU_PEAKS).unwrap_or(millicores as f64 / 1000.0)
    } else {
        listed(&MEMORY_PEAKS)
            .unwrap_or(mebibytes as f64 * 0.99)
            .round()
            * MIB
    }
}
