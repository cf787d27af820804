//! The status text and level of objects, shared by tables, panes and detail views.

use super::{
    argocd::{app_level, health_label},
    nodes,
    other::other_level,
    pods::pod_level,
    storage::{claim_level, claim_status, volume_level},
    vms::VmStatus,
    workloads::{job_state, workload_level},
};
use crate::{
    domain::{Object, ObjectRef},
    insight::{capacity::Level, health::status::summary},
    inventory::Inventory,
};

/// Returns the status of the referenced object, if it is in the inventory.
pub(crate) fn state_at(inventory: &Inventory, object: &ObjectRef) -> Option<(String, Level)> {
    let found = inventory.object(object)?;
    Some(state_of(inventory, &found))
}

/// Returns the one-line status of an object. The text may be empty.
fn state_of(inventory: &Inventory, object: &Object) -> (String, Level) {
    match object {
        Object::Pod(pod) => {
            let word = pod.status_word();
            let level = pod_level(pod, &word);
            (word, level)
        }
        Object::Claim(claim) => (claim_status(claim).into(), claim_level(inventory, claim)),
        Object::Volume(volume) => (
            format!("{} {}", volume.phase, volume.reclaim),
            volume_level(volume),
        ),
        Object::Workload(workload) => (
            format!("{}/{} ready", workload.ready, workload.desired),
            workload_level(workload),
        ),
        Object::App(app) => (
            format!("{} {}", app.sync.as_str(), health_label(app)),
            app_level(app),
        ),
        Object::Vmi(vmi) => (vmi.phase.to_string(), other_level(object)),
        Object::Vm(vm) => {
            let status = VmStatus::of(inventory, &[], vm);
            (status.word.into(), status.row_level)
        }
        Object::DataVolume(volume) => (
            format!("{} {}", volume.phase, volume.progress),
            other_level(object),
        ),
        Object::Node(node) => {
            let (word, level) = nodes::state(node);
            (word.into(), level)
        }
        Object::Job(job) => {
            let (word, level) = job_state(job);
            (word.into(), level)
        }
        Object::Custom(custom) => (summary(custom), other_level(object)),
        _ => (String::new(), Level::Ok),
    }
}
