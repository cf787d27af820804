//! The objects that a pod spec names.

use super::Relation::{self, Mounts, RefersTo};
use crate::{
    domain::{
        EnvFrom, EnvValue, Key, Object, ObjectRef, PodSpec, ProjectedSource, VolumeSource, distinct,
    },
    inventory::DetailKey,
};

const CONFIG_MAP: &str = "ConfigMap";
const SECRET: &str = "Secret";
/// The certificates that the platform mounts into every pod.
pub(super) const PLATFORM_CONFIG_MAPS: [&str; 2] = ["kube-root-ca.crt", "openshift-service-ca.crt"];

/// How a pod depends on an object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Need {
    Optional,
    ImagePull,
    Required,
}

/// Returns the spec of a pod, or the pod template of another object.
pub(crate) fn spec_of(object: &Object) -> Option<&PodSpec> {
    match object {
        Object::Pod(pod) => Some(&pod.spec),
        Object::Workload(workload) => Some(&workload.template),
        Object::Job(job) => Some(&job.template),
        Object::CronJob(job) => Some(&job.template),
        _ => None,
    }
}

/// Returns the relation, kind, name and need of each object that a spec names.
pub(super) fn uses(spec: &PodSpec) -> Vec<(Relation, &'static str, &str, Need)> {
    let mut named = Vec::new();
    let mut mounted = Vec::new();
    for container in spec.all_containers() {
        named.extend(container.env.iter().filter_map(|env| match &env.value {
            EnvValue::ConfigMap(name, _, optional) => Some((RefersTo, CONFIG_MAP, name, *optional)),
            EnvValue::Secret(name, _, optional) => Some((RefersTo, SECRET, name, *optional)),
            _ => None,
        }));
        named.extend(container.env_from.iter().map(|source| match source {
            EnvFrom::ConfigMap(name, optional) => (RefersTo, CONFIG_MAP, name, *optional),
            EnvFrom::Secret(name, optional) => (RefersTo, SECRET, name, *optional),
        }));
    }
    for volume in &spec.volumes {
        match &volume.source {
            VolumeSource::ConfigMap(from) => mounted.push((CONFIG_MAP, from)),
            VolumeSource::Secret(from) => mounted.push((SECRET, from)),
            VolumeSource::Projected(all) => mounted.extend(all.iter().map(|one| match one {
                ProjectedSource::ConfigMap(from) => (CONFIG_MAP, from),
                ProjectedSource::Secret(from) => (SECRET, from),
            })),
            VolumeSource::Csi(_, Some(secret)) => named.push((RefersTo, SECRET, secret, false)),
            _ => {}
        }
    }
    named.extend(
        mounted
            .iter()
            .map(|(kind, from)| (Mounts, *kind, &from.name, from.optional)),
    );
    named.extend(
        spec.claims()
            .map(|name| (Mounts, "PersistentVolumeClaim", name, false)),
    );
    named.push((RefersTo, "PriorityClass", &spec.priority_class, false));
    named.push((RefersTo, "RuntimeClass", &spec.runtime_class, false));
    let named = named.into_iter().map(|(by, kind, name, optional)| {
        if optional {
            (by, kind, name.as_str(), Need::Optional)
        } else {
            (by, kind, name.as_str(), Need::Required)
        }
    });
    let pulls = spec.pull_secrets.iter();
    let pulls = pulls.map(|name| (RefersTo, SECRET, name.as_str(), Need::ImagePull));
    let account = spec.service_account_name();
    let account = (RefersTo, "ServiceAccount", account, Need::Required);
    named.chain(pulls).chain([account]).collect()
}

/// Returns the strongest dependency of a spec on an object.
pub(crate) fn need(spec: &PodSpec, object: &ObjectRef) -> Option<Need> {
    let all = uses(spec).into_iter();
    let own = all.filter(|(_, kind, name, _)| object.kind == *kind && object.key.name == *name);
    own.map(|(.., need)| need).max()
}

/// Returns the ConfigMaps and Secrets that configure the containers of a spec.
pub(crate) fn config_of(namespace: &str, spec: &PodSpec) -> Vec<DetailKey> {
    let key = |name| Key::new(namespace, name);
    let config = uses(spec)
        .into_iter()
        .filter_map(|(_, kind, name, need)| match kind {
            CONFIG_MAP if !PLATFORM_CONFIG_MAPS.contains(&name) => {
                Some(DetailKey::ConfigMap(key(name)))
            }
            SECRET if need != Need::ImagePull => Some(DetailKey::Secret(key(name))),
            _ => None,
        });
    distinct(config).collect()
}

/// Returns the objects without which a pod cannot start, apart from those that Kubernetes provides.
pub(crate) fn required_by(namespace: &str, spec: &PodSpec) -> Vec<ObjectRef> {
    let required = uses(spec)
        .into_iter()
        .filter_map(|(_, kind, name, need)| match (kind, name) {
            _ if need != Need::Required || name.is_empty() => None,
            ("ServiceAccount", "default") => None,
            (CONFIG_MAP, _) if PLATFORM_CONFIG_MAPS.contains(&name) => None,
            ("PriorityClass", _) if name.starts_with("system-") => None,
            ("PriorityClass" | "RuntimeClass", _) => Some(ObjectRef::new(kind, "", name)),
            _ => Some(ObjectRef::new(kind, namespace, name)),
        });
    distinct(required).collect()
}
