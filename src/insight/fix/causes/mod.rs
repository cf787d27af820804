//! Fixes for the causes that a diagnosis finds.

mod cpu;
mod declared;
mod elsewhere;
mod failing;
mod home;
mod image;
mod limits;
mod memory;
pub(super) mod peak;
mod placement;
mod probes;
mod routes;
mod service;
pub(super) mod storage;
mod sync_options;

use super::{
    FixInput, NoFix, mounts,
    target::{Target, declared_object},
};
use crate::{
    domain::{ObjectRef, edit::Proposal},
    insight::diagnosis::{Cause, Diagnosis, Review},
    inventory::Inventory,
};

/// Returns the objects whose manifests [`for_cause`] may read.
pub(crate) fn objects_of_cause(
    inventory: &Inventory,
    diagnosis: &Diagnosis,
    cause: &Cause,
) -> Vec<ObjectRef> {
    let object = &cause.object;
    // A fix never changes a Secret, so its values are not fetched.
    if object.kind == "Secret" || object.is_guest() || inventory.has_of_proxmox(object) {
        return Vec::new();
    }
    let mut objects = vec![declared_object(inventory, object)];
    match &*cause.id {
        "oom-killed" => objects.extend(memory::limit_ranges(inventory, object)),
        "crd-annotation-too-long" => objects.extend(sync_options::application(diagnosis, cause)),
        _ => objects.extend(storage::stateful_set_of(inventory, object).map(|(set, _)| set)),
    }
    objects.dedup();
    objects
}

/// Proposes the edits that remove a cause. Edits that its runbook declares take precedence.
pub(crate) fn for_cause(
    input: &FixInput<'_>,
    diagnosis: &Diagnosis,
    cause: &Cause,
) -> Result<Proposal, NoFix> {
    let mut proposal = propose(input, diagnosis, cause)?;
    if proposal.object.kind == "StatefulSet" && cause.object.kind != "PersistentVolumeClaim" {
        let note = "A StatefulSet may wait for its failing pod to become ready: if the rollout does not start, delete that pod.";
        proposal.notes.push(note.into());
    }
    Ok(proposal)
}

fn propose(input: &FixInput<'_>, diagnosis: &Diagnosis, cause: &Cause) -> Result<Proposal, NoFix> {
    let review = Review::new(
        input.inventory,
        input.profile,
        input.runbooks,
        input.now,
        cause,
    );
    let declared = input.runbooks.edits(&cause.runbook);
    if !declared.is_empty() {
        return declared::propose(input, &review, cause, declared);
    }
    match &*cause.runbook {
        "oom-killed" | "sandbox-oom-killed" => memory::raise_limit(input, cause),
        "cpu-throttled" => cpu::raise_limit(input, cause),
        "liveness-probe-port" => probes::port(input, &review, cause, "liveness"),
        "readiness-probe-port" => probes::port(input, &review, cause, "readiness"),
        "startup-probe-port" => probes::port(input, &review, cause, "startup"),
        "liveness-probe-timeout" => probes::timeout(input, cause, "liveness"),
        "readiness-probe-timeout" => probes::timeout(input, cause, "readiness"),
        "liveness-probe-timing" => probes::delay_liveness(input, cause),
        "startup-probe-kill" => probes::extend_startup(input, cause),
        "service-selector-mismatch" => service::selector(input, &review, cause),
        "service-target-port-mismatch" => service::target_port(input, &review, cause),
        "backend-port-missing" => routes::backend_port(input, &review, cause),
        "permission-denied-home" => home::writable(input, cause),
        "node-selector-mismatch" => placement::prefer(input, cause),
        "disk-full" | "volume-filling-up" => storage::expand(input, cause),
        "storageclass-missing" | "no-default-storageclass" | "access-mode-unsupported" => {
            storage::class(input, cause)
        }
        "crd-annotation-too-long" => sync_options::server_side_apply(input, diagnosis, cause),
        "mount-propagation" if elsewhere::is_private_host_mount(cause) => {
            Err(elsewhere::explain(input, cause))
        }
        "mount-propagation" => {
            let target = Target::of(input, &cause.object)?;
            match mounts::parent(input, &target) {
                Err(NoFix::AlreadyApplied(_)) => mounts::propagation(&target),
                result => result,
            }
        }
        _ => {
            image::roll_back(input, cause).unwrap_or_else(|| Err(elsewhere::explain(input, cause)))
        }
    }
}
