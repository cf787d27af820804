//! CSI driver lookup. Workloads are identified by their pod specs, because their names are
//! unreliable.

use std::{collections::BTreeSet, sync::Arc};

use crate::{
    domain::{EnvValue, Key, Pod, PodSpec, Text, VolumeSource, Workload, WorkloadKind},
    insight::diagnosis::{engine::context::Context, lookup::workloads::pods_of},
};

/// The environment variable that gives a non-CSI provisioner its name.
pub(crate) const PROVISIONER_NAME: &str = "PROVISIONER_NAME";

/// Name segments that do not identify a driver.
const COMMON: [&str; 9] = [
    "io", "com", "org", "csi", "k8s", "storage", "sh", "cluster", "local",
];

/// Whether a pod spec runs a CSI driver or provisioner, judging by container names and arguments.
pub(crate) fn is_driver(spec: &PodSpec) -> bool {
    let configures = |word: &str| {
        word.contains("csi.sock")
            || ["--csi", "--drivername", "--driver-name="]
                .iter()
                .any(|flag| word.starts_with(flag))
    };
    provisions(spec)
        || spec.containers.iter().any(|one| {
            one.name.split('-').any(|word| word == "csi")
                || one.name.contains("driver-registrar")
                || one.image.contains("node-driver-registrar")
                || one
                    .args
                    .iter()
                    .chain(&one.command)
                    .any(|word| configures(word))
        })
}

/// Whether a pod spec has a provisioner container.
fn provisions(spec: &PodSpec) -> bool {
    spec.containers.iter().any(|one| {
        one.name.contains("provisioner")
            || one.image.contains("provisioner")
            || (one.image.contains("topolvm") && one.name.contains("controller"))
    })
}

/// Whether a pod spec mentions a driver in an argument, variable or path.
pub(crate) fn mentions(spec: &PodSpec, driver: &str) -> bool {
    let in_containers = spec.all_containers().any(|one| {
        let words = one.args.iter().chain(&one.command);
        let configures = one.env.iter().any(|variable| match &variable.value {
            // Compare the whole name: `local/nfs` does not serve `nfs`.
            EnvValue::Literal(text) if &*variable.name == PROVISIONER_NAME => **text == *driver,
            EnvValue::Literal(text) => text.contains(driver),
            _ => false,
        });
        configures
            || words.into_iter().any(|text| text.contains(driver))
            || one.mounts.iter().any(|mount| mount.path.contains(driver))
    });
    in_containers
        || spec.volumes.iter().any(|volume| matches!(&volume.source, VolumeSource::HostPath(path, _) if path.contains(driver)))
}

/// The distinctive part of a driver name: `topolvm` of `topolvm.io`, `truenas-nfs` of
/// `org.democratic-csi.truenas-nfs`.
pub(crate) fn stem(driver: &str) -> &str {
    driver
        .split(['.', '/'])
        .filter(|part| !COMMON.contains(part))
        .max_by_key(|part| part.len())
        .map_or(driver, strip_affixes)
}

/// Strips generic affixes: `seaweedfs` of `seaweedfs-csi-driver`.
fn strip_affixes(name: &str) -> &str {
    let name = name.strip_prefix("csi-").unwrap_or(name);
    let common = [
        "-csi-driver",
        "-csi-plugin",
        "-csi",
        "-driver",
        "-provisioner",
    ];
    let shorter = common.iter().find_map(|end| name.strip_suffix(end));
    shorter.filter(|rest| rest.len() > 2).unwrap_or(name)
}

/// Whether `name` contains `word` as a whole word.
pub(crate) fn bears(name: &str, word: &str) -> bool {
    let edge = |c: Option<char>| c.is_none_or(|c| !c.is_ascii_alphanumeric());
    name.match_indices(word).any(|(at, found)| {
        edge(name[..at].chars().next_back()) && edge(name[at + found.len()..].chars().next())
    })
}

/// LVMS provisions `TopoLVM` volumes in its operator.
fn is_lvms(spec: &PodSpec, driver: &str) -> bool {
    driver.contains("topolvm")
        && spec
            .containers
            .iter()
            .any(|one| one.image.contains("/lvms"))
}

/// Returns the workloads that most likely provision a driver's volumes.
pub(crate) fn makers(cx: &Context<'_>, driver: &str) -> Vec<Arc<Workload>> {
    cx.memo
        .provisioners(driver, || search_provisioners(cx, driver))
}

fn search_provisioners(cx: &Context<'_>, driver: &str) -> Vec<Arc<Workload>> {
    let inventory = cx.inventory();
    let stem = stem(driver);
    let mut found: Vec<(u8, Arc<Workload>)> = [
        WorkloadKind::Deployment,
        WorkloadKind::StatefulSet,
        WorkloadKind::DaemonSet,
    ]
    .into_iter()
    .flat_map(|kind| inventory.workloads(kind).iter())
    .filter_map(|one| {
        let key = &one.meta.key;
        let named = key.name.contains(stem) || key.namespace.contains(stem);
        // `nas` is a part of `truenas` too
        let bears = bears(&key.name, stem) || bears(&key.namespace, stem);
        let mentioned = mentions(&one.template, driver) || is_lvms(&one.template, driver);
        let makes = provisions(&one.template);
        let daemon = one.kind == WorkloadKind::DaemonSet;
        let score = match (mentioned, named, makes, daemon) {
            (true, _, true, _) => 6,
            (_, true, true, _) if bears => 5,
            (true, _, false, false) => 4,
            (_, true, true, _) => 3,
            (_, true, false, false) if key.name.contains("controller") => 2,
            _ => return None,
        };
        (mentioned || !belongs_to_other_driver(cx, &one.meta.key, &one.template, driver))
            .then(|| (score, one.clone()))
    })
    .collect();
    if found.is_empty() {
        return only_stopped_provisioner(cx, driver).into_iter().collect();
    }
    found.sort_by(|a, b| b.0.cmp(&a.0).then_with(|| a.1.meta.key.cmp(&b.1.meta.key)));
    let best = found.first().map_or(0, |(score, _)| *score);
    found
        .into_iter()
        .filter(|(score, _)| *score == best)
        .map(|(_, one)| one)
        .collect()
}

/// Whether a workload or pod belongs to another registered driver. One vendor's drivers have
/// similar names, so only the differing parts count.
fn belongs_to_other_driver(cx: &Context<'_>, key: &Key, spec: &PodSpec, driver: &str) -> bool {
    let is_called_as = |this: &str, and_not: &str| {
        let words = this.split(['.', '/']).map(strip_affixes);
        let mut own = words.filter(|word| !COMMON.contains(word) && !bears(and_not, word));
        own.any(|word| bears(&key.name, word) || bears(&key.namespace, word))
    };
    let registered = cx
        .inventory()
        .csi_drivers
        .iter()
        .map(|one| &**one.meta.name());
    registered.filter(|other| *other != driver).any(|other| {
        (mentions(spec, other) || is_called_as(other, driver)) && !is_called_as(driver, other)
    })
}

/// Returns the only provisioner that is down and belongs to no other registered driver.
fn only_stopped_provisioner(cx: &Context<'_>, driver: &str) -> Option<Arc<Workload>> {
    let mut stopped = cx.inventory().deployments.iter().filter(|one| {
        one.ready == 0
            && provisions(&one.template)
            && !belongs_to_other_driver(cx, &one.meta.key, &one.template, driver)
    });
    let first = stopped.next().cloned();
    first.filter(|_| stopped.next().is_none())
}

/// Returns the pods of a driver on the nodes that a message names.
pub(crate) fn plugin_on(cx: &Context<'_>, driver: &str, message: &str) -> Vec<Arc<Pod>> {
    let sets = cx.inventory().daemon_sets.iter();
    let stem = stem(driver);
    let of_driver = sets.filter(|one| {
        let key = &one.meta.key;
        mentions(&one.template, driver) || bears(&key.name, stem) || bears(&key.namespace, stem)
    });
    let pods = of_driver.flat_map(|one| pods_of(cx, one));
    pods.filter(|one| one.node.as_deref().is_some_and(|node| bears(message, node)))
        .collect()
}

/// Maximum number of related pods to examine.
const MAX_RELATED: usize = 24;

/// Returns the pods related to a driver: those in its provisioners' dedicated namespaces or, if no
/// provisioner is known, those named after it.
pub(crate) fn kin(cx: &Context<'_>, driver: &str, makers: &[Arc<Workload>]) -> Vec<Arc<Pod>> {
    let shared = |namespace: &str| matches!(namespace, "default" | "kube-system");
    let pods = &cx.inventory().pods;
    // One vendor's drivers share a namespace, but fail independently.
    let is_own = |one: &&Arc<Pod>| {
        !is_driver(&one.spec)
            || mentions(&one.spec, driver)
            || !belongs_to_other_driver(cx, &one.meta.key, &one.spec, driver)
    };
    let namespaces: BTreeSet<&Text> = makers.iter().map(|one| &one.meta.key.namespace).collect();
    if !namespaces.is_empty() {
        let own = namespaces.into_iter().filter(|one| !shared(one));
        let neighbours = own.flat_map(|one| pods.in_namespace(one));
        return neighbours
            .filter(is_own)
            .take(MAX_RELATED)
            .cloned()
            .collect();
    }
    let stem = stem(driver);
    pods.iter()
        .filter(|one| bears(&one.meta.key.namespace, stem) || bears(&one.meta.key.name, stem))
        .filter(is_own)
        .take(MAX_RELATED)
        .cloned()
        .collect()
}
