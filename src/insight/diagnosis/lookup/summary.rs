//! Summarizes the state of an object in one phrase.

use crate::{
    domain::{Conditions, Object, Time, counted},
    insight::{
        diagnosis::{DiagnosisInput, engine::context::span},
        health::status,
    },
};

/// Describes the state of an object, such as `Pending for 14m`.
pub(crate) fn describe(input: &DiagnosisInput<'_>, object: &Object) -> String {
    let since = |state: &str, at: Option<Time>| {
        // A dump's clock is its newest timestamp, so the age of that object is unknown.
        at.filter(|at| *at < input.now).map_or_else(
            || state.to_owned(),
            |at| {
                format!(
                    "{state} for {}",
                    span(input.now.duration_since(at).as_secs())
                )
            },
        )
    };
    let meta = object.meta();
    if let Some(at) = meta.deleting.time() {
        return since("Terminating", Some(at));
    }
    match object {
        // A PVC does not record when it was bound, so show its age.
        Object::Claim(claim) if &*claim.phase != "Pending" => meta.created.time().map_or_else(
            || claim.phase.to_string(),
            |at| {
                let old = span(input.now.duration_since(at).as_secs());
                format!("{}, {old} old", claim.phase)
            },
        ),
        Object::Claim(claim) => since(&claim.phase, meta.created.time()),
        Object::Pod(pod) => {
            let ready = pod
                .conditions
                .as_slice()
                .condition("Ready")
                .and_then(|condition| condition.since.time());
            let status = pod.status_word();
            let restarts = pod.restarts();
            let state = since(&status, ready.or(meta.created.time()));
            if restarts > 0 {
                format!("{state}, {}", counted(restarts, "restart"))
            } else {
                state
            }
        }
        Object::Workload(workload) => workload.ready_words(),
        Object::App(app) => format!("{} {}", app.sync.as_str(), app.true_health().as_str()),
        Object::Vm(vm) => vm.status.to_string(),
        Object::Vmi(vmi) => since(&vmi.phase, vmi.running_since),
        Object::DataVolume(volume) => format!("{} {}", volume.phase, volume.progress)
            .trim()
            .to_owned(),
        Object::Node(node) => {
            let ready = if node.conditions.as_slice().holds("Ready") {
                "Ready"
            } else {
                "NotReady"
            };
            if node.unschedulable {
                format!("{ready}, cordoned")
            } else {
                ready.into()
            }
        }
        Object::Job(job) => format!(
            "{} active, {} succeeded, {} failed",
            job.active, job.succeeded, job.failed
        ),
        Object::Custom(custom) => status::summary(custom),
        _ => since("exists", meta.created.time()),
    }
}
