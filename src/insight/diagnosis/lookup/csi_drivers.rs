//! CSI driver lookup. Workloads are identified by their pod specs, because their names are
//! unreliable.

use std::{collections::BTreeSet, sync::Arc};

use crate::{
    domain::{
        Backend, CompactSort, EnvValue, Key, Pod, PodSpec, Text, Volume, VolumeSource, Workload,
        WorkloadKind,
    },
    insight::diagnosis::{
        Evidence,
        engine::{context::Context, signal::field},
        logs::error_text::has_word,
        lookup::{mounts, words::contains_word, workloads::pods_of},
    },
};

/// The environment variable that gives a non-CSI provisioner its name.
pub(crate) const PROVISIONER_NAME: &str = "PROVISIONER_NAME";

/// Name segments that do not identify a driver.
const COMMON: [&str; 9] = [
    "io", "com", "org", "csi", "k8s", "storage", "sh", "cluster", "local",
];

/// Whether a pod spec runs a CSI driver or provisioner, judging by container names and arguments.
pub(crate) fn is_driver(spec: &PodSpec) -> bool {
    let configures = |arg: &str| {
        arg.contains("csi.sock")
            || ["--csi", "--drivername", "--driver-name="]
                .iter()
                .any(|flag| arg.starts_with(flag))
    };
    provisions(spec)
        || spec.containers.iter().any(|container| {
            container.name.split('-').any(|segment| segment == "csi")
                // The node plugin of LVMS
                || container.name == "vg-manager"
                || container.name.contains("driver-registrar")
                || container.image.contains("node-driver-registrar")
                || container
                    .args
                    .iter()
                    .chain(&container.command)
                    .any(|arg| configures(arg))
        })
}

/// Whether a pod spec has a provisioner container.
fn provisions(spec: &PodSpec) -> bool {
    spec.containers.iter().any(|container| {
        container.name.contains("provisioner")
            || container.image.contains("provisioner")
            || (container.image.contains("topolvm") && container.name.contains("controller"))
    })
}

/// Whether a pod spec mentions a driver in an argument, variable or path.
pub(crate) fn mentions(spec: &PodSpec, driver: &str) -> bool {
    let in_containers = spec.all_containers().any(|container| {
        let args = container.args.iter().chain(&container.command);
        let configures = container.env.iter().any(|variable| match &variable.value {
            // Compare the whole name: `local/nfs` does not serve `nfs`.
            EnvValue::Literal(text) if &*variable.name == PROVISIONER_NAME => **text == *driver,
            EnvValue::Literal(text) => has_word(text, driver),
            _ => false,
        });
        configures
            || args.into_iter().any(|text| has_word(text, driver))
            || container
                .mounts
                .iter()
                .any(|mount| has_word(&mount.path, driver))
    });
    in_containers
        || spec.volumes.iter().any(|volume| matches!(&volume.source, VolumeSource::HostPath(path, _) if has_word(path, driver)))
}

/// Returns the CSI driver of a PV.
pub(crate) fn driver_of(volume: &Volume) -> Option<&str> {
    match &volume.backend {
        Backend::Csi { driver, .. } => Some(driver),
        _ => None,
    }
}

/// Returns the name that a driver's arguments give it.
pub(crate) fn declared_name(spec: &PodSpec) -> Option<&str> {
    let mut words = spec
        .containers
        .iter()
        .flat_map(|container| container.command.iter().chain(&container.args));
    words.find_map(|word| {
        let (flag, name) = word.split_once('=')?;
        let is_name = matches!(flag, "--csi-name" | "--drivername" | "--driver-name");
        (is_name && !name.contains('$')).then_some(name)
    })
}

/// Names the Secret or ConfigMap with the configuration file that a driver's arguments refer to.
pub(crate) fn configuration(spec: &PodSpec) -> Option<String> {
    spec.containers.iter().find_map(|container| {
        let mut flags = container
            .args
            .iter()
            .filter_map(|word| word.split_once('='));
        let (_, file) =
            flags.find(|(flag, _)| flag.contains("config") && !flag.contains("kube"))?;
        let mount = container
            .mounts
            .iter()
            .find(|mount| mounts::is_under(file, &mount.path))?;
        let volume = spec
            .volumes
            .iter()
            .find(|volume| volume.name == mount.volume)?;
        let (kind, source) = mounts::references(&volume.source).into_iter().next()?;
        Some(format!("{} {}", kind.as_str(), source.name))
    })
}

/// Returns the names of a workload's containers as evidence.
pub(crate) fn containers(workload: &Workload) -> Evidence {
    let all = workload.template.containers.iter();
    let names: Vec<&str> = all.map(|container| &*container.name).collect();
    field(
        &workload.reference(),
        "spec.template.spec.containers[].name",
        names.join(", "),
    )
}

/// Whether a workload is known to be a part of another driver.
pub(crate) fn serves_another(cx: &Context<'_>, workload: &Workload, driver: &str) -> bool {
    belongs_to_other_driver(cx, &workload.meta.key, &workload.template, driver)
}

/// Whether a pod spec is a driver's node plugin, given that a DaemonSet runs it.
pub(crate) fn is_node_plugin(cx: &Context<'_>, key: &Key, spec: &PodSpec, driver: &str) -> bool {
    let stem = stem(driver);
    (is_driver(spec) || contains_word(&key.name, "csi"))
        && (mentions(spec, driver) || key.name.contains(stem) || key.namespace.contains(stem))
        && !belongs_to_other_driver(cx, key, spec, driver)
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

/// LVMS provisions `TopoLVM` volumes in its operator.
fn is_lvms(spec: &PodSpec, driver: &str) -> bool {
    driver.contains("topolvm")
        && spec
            .containers
            .iter()
            .any(|container| container.image.contains("/lvms"))
}

/// Returns the workloads that most likely provision a driver's volumes.
pub(crate) fn provisioners(cx: &Context<'_>, driver: &str) -> Vec<Arc<Workload>> {
    let search = || search_provisioners(cx, driver);
    cx.memo
        .provisioners
        .get(cx.inventory(), driver.to_owned(), search)
        .to_vec()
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
    .filter_map(|workload| {
        let key = &workload.meta.key;
        let named = key.name.contains(stem) || key.namespace.contains(stem);
        // `nas` is a part of `truenas` too
        let whole_word = contains_word(&key.name, stem) || contains_word(&key.namespace, stem);
        let mentioned = mentions(&workload.template, driver) || is_lvms(&workload.template, driver);
        let is_provisioner = provisions(&workload.template);
        let daemon = workload.kind == WorkloadKind::DaemonSet;
        let score = match (mentioned, named, is_provisioner, daemon) {
            (true, _, true, _) => 6,
            (_, true, true, _) if whole_word => 5,
            (true, _, false, false) => 4,
            (_, true, true, _) => 3,
            (_, true, false, false) if key.name.contains("controller") => 2,
            _ => return None,
        };
        (is_lvms(&workload.template, driver) || !serves_another(cx, workload, driver))
            .then(|| (score, workload.clone()))
    })
    .collect();
    if found.is_empty() {
        return only_stopped_provisioner(cx, driver).into_iter().collect();
    }
    found.compact_sort_by(|(a_score, a), (b_score, b)| {
        b_score
            .cmp(a_score)
            .then_with(|| a.meta.key.cmp(&b.meta.key))
    });
    let best = found.first().map_or(0, |(score, _)| *score);
    found
        .into_iter()
        .filter(|(score, _)| *score == best)
        .map(|(_, workload)| workload)
        .collect()
}

/// Whether a workload or pod belongs to another registered driver. One vendor's drivers have
/// similar names, so only the differing parts count.
fn belongs_to_other_driver(cx: &Context<'_>, key: &Key, spec: &PodSpec, driver: &str) -> bool {
    if let Some(name) = declared_name(spec) {
        return name != driver;
    }
    if mentions(spec, driver) {
        return false;
    }
    let is_named_after = |this: &str, other_driver: &str| {
        let words = this.split(['.', '/']).map(strip_affixes);
        let mut own =
            words.filter(|word| !COMMON.contains(word) && !contains_word(other_driver, word));
        own.any(|word| contains_word(&key.name, word) || contains_word(&key.namespace, word))
    };
    let registered = cx
        .inventory()
        .csi_drivers
        .iter()
        .map(|csi_driver| &**csi_driver.meta.name());
    registered.filter(|other| *other != driver).any(|other| {
        (mentions(spec, other) || is_named_after(other, driver)) && !is_named_after(driver, other)
    })
}

/// Returns the only provisioner that is down and belongs to no other registered driver.
fn only_stopped_provisioner(cx: &Context<'_>, driver: &str) -> Option<Arc<Workload>> {
    let mut stopped = cx.inventory().deployments.iter().filter(|deployment| {
        deployment.ready == 0
            && provisions(&deployment.template)
            && !belongs_to_other_driver(cx, &deployment.meta.key, &deployment.template, driver)
    });
    let first = stopped.next().cloned()?;
    stopped.next().is_none().then_some(first)
}

/// Returns the pods of a driver on the nodes that a message names.
pub(crate) fn node_plugin_pods(cx: &Context<'_>, driver: &str, message: &str) -> Vec<Arc<Pod>> {
    let sets = cx.inventory().daemon_sets.iter();
    let stem = stem(driver);
    let of_driver = sets.filter(|set| {
        let key = &set.meta.key;
        mentions(&set.template, driver)
            || contains_word(&key.name, stem)
            || contains_word(&key.namespace, stem)
    });
    let pods = of_driver
        .filter(|set| !serves_another(cx, set, driver))
        .flat_map(|set| pods_of(cx, set));
    pods.filter(|pod| {
        pod.node
            .as_deref()
            .is_some_and(|node| contains_word(message, node))
    })
    .collect()
}

/// Maximum number of related pods to examine.
const MAX_RELATED: usize = 24;

/// Returns the pods related to a driver: those in its provisioners' dedicated namespaces or, if no
/// provisioner is known, those named after it.
pub(crate) fn related_pods(
    cx: &Context<'_>,
    driver: &str,
    provisioners: &[Arc<Workload>],
) -> Vec<Arc<Pod>> {
    let shared = |namespace: &str| matches!(namespace, "default" | "kube-system");
    let pods = &cx.inventory().pods;
    // One vendor's drivers share a namespace, but fail independently.
    let is_own = |pod: &&Arc<Pod>| {
        !is_driver(&pod.spec) || !belongs_to_other_driver(cx, &pod.meta.key, &pod.spec, driver)
    };
    let namespaces: BTreeSet<&Text> = provisioners
        .iter()
        .map(|workload| &workload.meta.key.namespace)
        .collect();
    if !namespaces.is_empty() {
        let dedicated = namespaces
            .into_iter()
            .filter(|namespace| !shared(namespace));
        let neighbours = dedicated.flat_map(|namespace| pods.in_namespace(namespace));
        return neighbours
            .filter(is_own)
            .take(MAX_RELATED)
            .cloned()
            .collect();
    }
    let stem = stem(driver);
    pods.iter()
        .filter(|pod| {
            contains_word(&pod.meta.key.namespace, stem) || contains_word(&pod.meta.key.name, stem)
        })
        .filter(is_own)
        .take(MAX_RELATED)
        .cloned()
        .collect()
}
