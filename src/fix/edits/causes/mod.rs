//! Fixes for the causes that a diagnosis finds.

mod cpu;
mod declared;
mod driver_tag;
mod elsewhere;
mod failing;
mod fuse;
mod home;
mod image;
mod limits;
mod managed_by;
mod memory;
pub(super) mod peak;
mod placement;
mod probes;
mod quota;
mod routes;
mod scc;
mod service;
mod settled;
pub(super) mod storage;
mod strategy;
mod sync_options;

use super::{
    FixInput, NoFix, mounts,
    no_fix::undecided,
    target::{Target, declared_object},
};
use crate::{
    domain::{LogBook, ObjectRef, edit::Proposal},
    insight::{
        diagnosis::{Cause, Conclusion, DiagnosisInput, Review, causes, is_shipped},
        incidents::life::is_recovering,
    },
    inventory::Inventory,
};

/// Returns the objects whose manifests [`for_cause`] may read.
pub(crate) fn objects_of_cause(
    inventory: &Inventory,
    diagnosis: &Conclusion,
    cause: &Cause,
) -> Vec<ObjectRef> {
    let object = &cause.object;
    if object.is_guest() || inventory.has_of_proxmox(object) {
        return Vec::new();
    }
    let mut objects = Vec::from_iter(settled::workload(
        inventory,
        cause,
        diagnosis.grounds_of(cause),
    ));
    // A fix never changes a Secret, so its values are not fetched.
    if object.kind == "Secret" {
        return objects;
    }
    objects.push(declared_object(inventory, object));
    match &*cause.id {
        causes::OOM_KILLED => objects.extend(memory::limit_ranges(inventory, object)),
        causes::QUOTA_FORBIDDEN => objects.extend(quota::objects(inventory, diagnosis, cause)),
        causes::ARGOCD_RBAC_FORBIDDEN => {
            objects.extend(managed_by::object(inventory, diagnosis, cause))
        }
        causes::CRD_ANNOTATION_TOO_LONG => {
            objects.extend(sync_options::application(diagnosis, cause))
        }
        _ => objects.extend(storage::stateful_set_of(inventory, object).map(|(set, _)| set)),
    }
    objects.dedup();
    objects
}

/// Proposes the edits that remove a cause. Edits that its runbook declares take precedence.
pub(crate) fn for_cause(
    input: &FixInput<'_>,
    diagnosis: &Conclusion,
    cause: &Cause,
) -> Result<Proposal, NoFix> {
    if is_recovering(input.inventory, input.profile, cause) {
        return Err(NoFix::Recovering);
    }
    let mut proposal = propose(input, diagnosis, cause)?;
    let is_claim_template = cause.object.kind == "PersistentVolumeClaim"
        || cause.fix.summary.contains("volumeClaimTemplates");
    if proposal.object.kind == "StatefulSet" && !is_claim_template {
        let note = "A StatefulSet may wait for its failing pod to become ready: if the rollout does not start, delete that pod.";
        proposal.notes.push(note.into());
    }
    if !diagnosis.fault {
        let subject = diagnosis.subject.short();
        let note = format!("This is only a possible fix: nothing shows that {subject} fails.");
        proposal.notes.push(note);
    }
    Ok(proposal)
}

fn propose(input: &FixInput<'_>, diagnosis: &Conclusion, cause: &Cause) -> Result<Proposal, NoFix> {
    if is_shipped(input.inventory, &cause.object) {
        let object = cause.object.short();
        return undecided(format!(
            "OpenShift manages {object} and reverts changes to it"
        ));
    }
    let diagnosis_input = DiagnosisInput {
        inventory: input.inventory,
        logs: &LogBook::new(),
        runbooks: input.runbooks,
        profile: input.profile,
        now: input.now,
    };
    let review = Review::new(diagnosis_input, diagnosis, cause);
    let declared = input.runbooks.edits(&cause.runbook);
    if !declared.is_empty() {
        return declared::propose(input, &review, cause, declared);
    }
    match &*cause.runbook {
        causes::OOM_KILLED
        | causes::HEAP_EXHAUSTED
        | causes::OUT_OF_MEMORY_REPORTED
        | causes::CHILD_OOM_KILLED
        | causes::SANDBOX_OOM_KILLED => memory::raise_limit(input, cause),
        causes::ROLLING_UPDATE_HOLDS_VOLUME => {
            strategy::recreate(input, cause, "ReadWriteOnce volume")
        }
        causes::HOST_PORT_CONFLICT if strategy::waits_for_predecessor(input.inventory, cause) => {
            strategy::recreate(input, cause, "host port")
        }
        causes::RWOP_IN_USE if strategy::waits_for_predecessor(input.inventory, cause) => {
            strategy::recreate(input, cause, "ReadWriteOncePod volume")
        }
        causes::SCC_FORBIDDEN => scc::admit(input, cause),
        causes::QUOTA_FORBIDDEN => quota::raise(input, diagnosis, cause)
            .unwrap_or_else(|| Err(elsewhere::explain(input, cause))),
        causes::CPU_THROTTLED => cpu::raise_limit(input, cause),
        causes::LIVENESS_PROBE_PORT => probes::port(input, &review, cause, "liveness"),
        causes::READINESS_PROBE_PORT => probes::port(input, &review, cause, "readiness"),
        causes::STARTUP_PROBE_PORT => probes::port(input, &review, cause, "startup"),
        causes::LIVENESS_PROBE_TIMEOUT => probes::timeout(input, cause, "liveness"),
        causes::READINESS_PROBE_TIMEOUT => probes::timeout(input, cause, "readiness"),
        causes::LIVENESS_PROBE_TIMING => probes::delay_liveness(input, cause),
        causes::STARTUP_PROBE_KILL => probes::extend_startup(input, cause),
        causes::SERVICE_SELECTOR_MISMATCH => service::selector(input, &review, cause),
        causes::SERVICE_TARGET_PORT_MISMATCH => service::target_port(input, &review, cause),
        causes::BACKEND_PORT_MISSING => routes::backend_port(input, &review, cause),
        causes::PERMISSION_DENIED_HOME => home::writable(input, cause),
        causes::NODE_SELECTOR_MISMATCH => placement::prefer(input, cause),
        causes::DISK_FULL | causes::VOLUME_FILLING_UP => storage::expand(input, cause),
        causes::STORAGECLASS_MISSING
        | causes::NO_DEFAULT_STORAGECLASS
        | causes::ACCESS_MODE_UNSUPPORTED => storage::class(input, cause),
        causes::CRD_ANNOTATION_TOO_LONG => sync_options::server_side_apply(input, diagnosis, cause),
        causes::ARGOCD_RBAC_FORBIDDEN => managed_by::label(input, diagnosis, cause)
            .unwrap_or_else(|| Err(elsewhere::explain(input, cause))),
        causes::PROVISIONER_API_VERSION_MISMATCH => driver_tag::propose(input, cause),
        causes::FUSE_MOUNT_LEFT_BEHIND => fuse::detach_at_start(input, cause),
        causes::DEAD_MOUNT_BLOCKS_DELETION => fuse::detach_on_stop(input, cause),
        causes::FUSE_MOUNT_POINT_MISSING => fuse::create_mount_point(input, cause),
        causes::FUSE_ALLOW_OTHER_MISSING => fuse::allow_other(input, cause),
        causes::FUSE_MOUNT_NOT_PROPAGATED => fuse::propagate(input, cause),
        causes::FUSE_MOUNT_NOT_SHARED => {
            match mounts::parent(input, &Target::of(input, &cause.object)?) {
                Err(NoFix::AlreadyApplied(_)) => Err(elsewhere::explain(input, cause)),
                result => result,
            }
        }
        _ => settled::propose(input, &review, cause)
            .or_else(|| image::roll_back(input, cause))
            .unwrap_or_else(|| Err(elsewhere::explain(input, cause))),
    }
}
