//! Maps PVCs to the containers that use them.

use super::{
    estate::Estate,
    load::{Load, tcp_port},
    software::{is_database_image, is_database_port},
};
use crate::domain::{Claim, Container, Key, Kind, Text, VolumeSource};

/// Keywords in a volume's name or mount path that indicate copies of a database rather than its
/// live data.
const COPIES: [&str; 5] = ["backup", "dump", "archive", "restore", "export"];

/// Whether a container is a database, judging by its image or the port that its probes check.
fn is_database(container: &Container) -> bool {
    let probes = [
        &container.liveness,
        &container.readiness,
        &container.startup,
    ];
    is_database_image(&container.image)
        || probes
            .into_iter()
            .flatten()
            .filter_map(|probe| tcp_port(container, probe))
            .any(is_database_port)
}

/// Returns the PVCs in which databases store their data, sorted by namespace and name.
pub(super) fn of_databases(of: &Estate<'_>) -> Vec<Key> {
    let mut found = Vec::new();
    for load in &of.loads {
        for container in load.spec.containers.iter().filter(|one| is_database(one)) {
            for mount in &container.mounts {
                let words = [&mount.volume, &mount.path].map(|text| text.to_lowercase());
                if !COPIES
                    .iter()
                    .any(|copy| words.iter().any(|word| word.contains(copy)))
                {
                    found.extend(behind(of, load, &mount.volume));
                }
            }
        }
    }
    found.sort();
    found.dedup();
    found
}

/// Returns the PVCs that back a workload's volume; several if a StatefulSet creates one for each
/// pod.
fn behind(of: &Estate<'_>, load: &Load<'_>, volume: &str) -> Vec<Key> {
    let namespace = &load.meta.key.namespace;
    let known = load.spec.volumes.iter().find(|one| *one.name == *volume);
    if let Some(VolumeSource::Claim { name, .. }) = known.map(|one| &one.source) {
        return vec![Key::new(namespace, name)];
    }
    if load.kind != Kind::StatefulSet {
        return Vec::new();
    }
    let stem = format!("{volume}-{}-", load.meta.key.name);
    let claims = of.inventory.claims.in_namespace(namespace);
    claims
        .map(|claim| &claim.meta.key)
        .filter(|key| key.name.strip_prefix(&*stem).is_some_and(is_number))
        .cloned()
        .collect()
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_digit())
}

/// Whether a PVC is or would be used: by a pod, by a VM (even a stopped one), or by a workload
/// whose pods are not known.
pub(super) fn is_used(of: &Estate<'_>, claim: &Claim) -> bool {
    let key = &claim.meta.key;
    let names = |name: &Text| *name == key.name;
    let machines = of.inventory.vms.in_namespace(&key.namespace);
    of.inventory.pods_of_claim(key).next().is_some()
        || machines
            .flat_map(|vm| {
                vm.spec
                    .disks
                    .iter()
                    .filter_map(|disk| disk.source.claim())
                    .chain(&vm.data_volumes)
            })
            .any(names)
        || of
            .loads_in(&key.namespace)
            .filter(|load| load.pods.is_empty() && load.replicas > 0)
            .any(|load| wants(load, &key.name))
}

/// Whether the pods of a workload mount a PVC.
pub(super) fn wants(load: &Load<'_>, claim: &str) -> bool {
    let is_own = || {
        let stem = format!("-{}-", load.meta.key.name);
        let parts = claim.rsplit_once(&*stem);
        load.kind == Kind::StatefulSet
            && parts.is_some_and(|(_, number)| {
                number
                    .parse::<i32>()
                    .is_ok_and(|number| number < load.replicas)
            })
    };
    load.spec.claims().any(|name| **name == *claim) || is_own()
}
