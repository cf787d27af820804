//! Storage drivers, found by what workloads run and say of themselves: names are no rule.

use std::{collections::BTreeSet, sync::Arc};

use crate::{
    domain::{EnvValue, Key, Pod, PodSpec, Text, VolumeSource, Workload, WorkloadKind},
    insight::diagnosis::{engine::context::Context, lookup::workloads::pods_of},
};

/// The variable by which provisioners without a CSI driver are told what to answer to.
pub(crate) const PROVISIONER_NAME: &str = "PROVISIONER_NAME";

/// Parts that the name of any driver may have.
const COMMON: [&str; 9] = [
    "io", "com", "org", "csi", "k8s", "storage", "sh", "cluster", "local",
];

/// Whether a template runs a CSI driver or a provisioner: by the name of a container, or by what it
/// is told of its driver and socket.
pub(crate) fn is_driver(spec: &PodSpec) -> bool {
    let told = |word: &str| {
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
                || one.args.iter().chain(&one.command).any(|word| told(word))
        })
}

/// Whether a template has the container that makes volumes.
fn provisions(spec: &PodSpec) -> bool {
    spec.containers.iter().any(|one| {
        one.name.contains("provisioner")
            || one.image.contains("provisioner")
            || (one.image.contains("topolvm") && one.name.contains("controller"))
    })
}

/// Whether a template has to do with a driver: an argument, a variable, a path or a name says so.
pub(crate) fn mentions(spec: &PodSpec, driver: &str) -> bool {
    let in_containers = spec.all_containers().any(|one| {
        let words = one.args.iter().chain(&one.command);
        let told = one.env.iter().any(|variable| match &variable.value {
            // a whole name: `local/nfs` does not answer for `nfs`
            EnvValue::Literal(text) if &*variable.name == PROVISIONER_NAME => **text == *driver,
            EnvValue::Literal(text) => text.contains(driver),
            _ => false,
        });
        told || words.into_iter().any(|text| text.contains(driver))
            || one.mounts.iter().any(|mount| mount.path.contains(driver))
    });
    in_containers
        || spec.volumes.iter().any(|volume| matches!(&volume.source, VolumeSource::HostPath(path, _) if path.contains(driver)))
}

/// The word of a driver that names of workloads share: `topolvm` of `topolvm.io`, `truenas-nfs` of
/// `org.democratic-csi.truenas-nfs`.
pub(crate) fn stem(driver: &str) -> &str {
    driver
        .split(['.', '/'])
        .filter(|part| !COMMON.contains(part))
        .max_by_key(|part| part.len())
        .map_or(driver, own_word)
}

/// A name without what any driver may be called: `seaweedfs` of `seaweedfs-csi-driver`.
fn own_word(name: &str) -> &str {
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

/// Whether a name has a word as a whole, between its dashes and dots.
pub(crate) fn bears(name: &str, word: &str) -> bool {
    let edge = |c: Option<char>| c.is_none_or(|c| !c.is_ascii_alphanumeric());
    name.match_indices(word).any(|(at, found)| {
        edge(name[..at].chars().next_back()) && edge(name[at + found.len()..].chars().next())
    })
}

/// LVMS makes the volumes of `TopoLVM` in its operator.
fn is_lvms(spec: &PodSpec, driver: &str) -> bool {
    driver.contains("topolvm")
        && spec
            .containers
            .iter()
            .any(|one| one.image.contains("/lvms"))
}

/// Workloads that make the volumes of a driver, the surest first.
pub(crate) fn makers(cx: &Context<'_>, driver: &str) -> Vec<Arc<Workload>> {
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
        let said = mentions(&one.template, driver) || is_lvms(&one.template, driver);
        let makes = provisions(&one.template);
        let daemon = one.kind == WorkloadKind::DaemonSet;
        let sure = match (said, named, makes, daemon) {
            (true, _, true, _) => 6,
            (_, true, true, _) if bears => 5,
            (true, _, false, false) => 4,
            (_, true, true, _) => 3,
            (_, true, false, false) if key.name.contains("controller") => 2,
            _ => return None,
        };
        (said || !is_of_another(cx, &one.meta.key, &one.template, driver))
            .then(|| (sure, one.clone()))
    })
    .collect();
    if found.is_empty() {
        return nameless(cx, driver).into_iter().collect();
    }
    found.sort_by(|a, b| b.0.cmp(&a.0).then_with(|| a.1.meta.key.cmp(&b.1.meta.key)));
    let best = found.first().map_or(0, |(sure, _)| *sure);
    found
        .into_iter()
        .filter(|(sure, _)| *sure == best)
        .map(|(_, one)| one)
        .collect()
}

/// Whether a workload or a pod works for another driver that is registered. Drivers of one maker share most of their
/// names: what tells them apart counts.
fn is_of_another(cx: &Context<'_>, key: &Key, spec: &PodSpec, driver: &str) -> bool {
    let is_called_as = |this: &str, and_not: &str| {
        let words = this.split(['.', '/']).map(own_word);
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

/// The one provisioner that does not run and that has to do with no other driver that is registered.
fn nameless(cx: &Context<'_>, driver: &str) -> Option<Arc<Workload>> {
    let mut silent = cx.inventory().deployments.iter().filter(|one| {
        one.ready == 0
            && provisions(&one.template)
            && !is_of_another(cx, &one.meta.key, &one.template, driver)
    });
    let first = silent.next().cloned();
    first.filter(|_| silent.next().is_none())
}

/// Pods of a driver on the nodes that a message names.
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

/// Pods that are looked at where nobody names a culprit.
const MOST_KIN: usize = 24;

/// Pods that work for a driver: those beside its makers, if they have a namespace of their own, else
/// those whose namespace or name has the driver's word.
pub(crate) fn kin(cx: &Context<'_>, driver: &str, makers: &[Arc<Workload>]) -> Vec<Arc<Pod>> {
    let shared = |namespace: &str| matches!(namespace, "default" | "kube-system");
    let pods = &cx.inventory().pods;
    // drivers of one maker share a namespace, and the trouble of one is not the other's
    let is_own = |one: &&Arc<Pod>| {
        !is_driver(&one.spec)
            || mentions(&one.spec, driver)
            || !is_of_another(cx, &one.meta.key, &one.spec, driver)
    };
    let homes: BTreeSet<&Text> = makers.iter().map(|one| &one.meta.key.namespace).collect();
    if !homes.is_empty() {
        let own = homes.into_iter().filter(|one| !shared(one));
        let beside = own.flat_map(|one| pods.in_namespace(one));
        return beside.filter(is_own).take(MOST_KIN).cloned().collect();
    }
    let stem = stem(driver);
    pods.iter()
        .filter(|one| bears(&one.meta.key.namespace, stem) || bears(&one.meta.key.name, stem))
        .filter(is_own)
        .take(MOST_KIN)
        .cloned()
        .collect()
}
