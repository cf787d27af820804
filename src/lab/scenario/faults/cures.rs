//! Ends a fault when a changed manifest removes its cause, and brings it back with the cause.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde_json::Value;

use super::catalog::{FAULTS, Fault};
use crate::lab::{
    argocd::controller,
    objects::{list, mebi, text},
    world::World,
};

/// The memory that the worker needs, in MiB.
const WORKER_MEMORY: i64 = 360;
/// The size of Prometheus's data, in MiB.
const PROMETHEUS_DATA: i64 = 50 * 1024;

/// The faults that a change has ended.
#[derive(Debug, Default)]
pub(crate) struct Cures(BTreeSet<&'static str>);

impl Cures {
    /// Compares each fault with the objects as they are.
    pub(crate) fn tick(&mut self, world: &World, now: Timestamp) {
        for fault in FAULTS {
            let Some(object) = world.find(fault.kind, fault.namespace, fault.object) else {
                continue;
            };
            let key = (fault.namespace.to_owned(), fault.object.to_owned());
            if !is_cured(world, fault, &object) {
                if self.0.remove(fault.name) {
                    world.set_fault(fault.kind, key, Some(fault.name));
                }
            } else if world.fault(&object).is_some() {
                self.0.insert(fault.name);
                world.set_fault(fault.kind, key, None);
                // A failed sync is tried again with the changed options.
                if fault.kind == "Application" {
                    controller::sync_head(world, &object, now);
                }
            }
        }
    }
}

fn is_cured(world: &World, fault: &Fault, object: &Value) -> bool {
    let container = &object["spec"]["template"]["spec"]["containers"][0];
    let related = |kind, name| world.find(kind, fault.namespace, name).unwrap_or_default();
    match fault.name {
        "oom" => {
            let limit = container["resources"]["limits"]["memory"].as_str();
            limit.is_none_or(|limit| mebi(limit) >= WORKER_MEMORY)
        }
        "home-denied" => {
            let mut env = container["env"].as_array().into_iter().flatten();
            env.any(|entry| entry["name"] == "HOME" && !matches!(text(entry, "/value"), "" | "/"))
        }
        "image-rate-limit" => !text(container, "/image").starts_with("docker.io/"),
        "csi-api-mismatch" => list(object, "/spec/template/spec/containers")
            .iter()
            .any(|container| text(container, "/image").contains("democratic-csi:next")),
        "prometheus-disk-full" => {
            let pvc = related("PersistentVolumeClaim", "prometheus-data");
            mebi(text(&pvc, "/status/capacity/storage")) > PROMETHEUS_DATA
        }
        "db-refused" => {
            let database = related("StatefulSet", "keycloak-db");
            database["spec"]["replicas"].as_i64() > Some(0)
        }
        "crd-too-long" => {
            let options = object["spec"]["syncPolicy"]["syncOptions"].as_array();
            options.is_some_and(|all| all.iter().any(|option| option == "ServerSideApply=true"))
        }
        _ => false,
    }
}
