//! The differences between the revision of a pod and the last good one, or the newest.

use std::sync::Arc;

use super::{difference::Difference, pod_spec};
use crate::{
    domain::{Object, ObjectRef, Owner, Pod, PodSpec, Revision, Time, WorkloadKind},
    insight::{
        diagnosis::{engine::context::Context, lookup::workloads},
        health::crashes::ran_well,
    },
    inventory::Inventory,
};

/// The label that links a pod of a StatefulSet or DaemonSet to its ControllerRevision.
pub(crate) const REVISION_HASH: &str = "controller-revision-hash";
/// Seconds for which a finished rollout is a suspect. A revision that has lasted longer has
/// probably worked.
const RECENT: i64 = 86_400;
/// Maximum number of a controller's pods to look at.
pub(super) const MAX_REPLICAS: usize = 32;

/// A rollout that may have caused a failure.
pub(crate) struct Rollout {
    /// The ReplicaSet or ControllerRevision of the failing pod.
    pub object: ObjectRef,
    /// Its revision number.
    pub number: i64,
    /// The number of the revision that it is compared with.
    pub baseline: i64,
    /// Whether that revision still has a ready pod. If not, it is merely the previous one.
    pub baseline_is_ready: bool,
    pub differences: Vec<Difference>,
}

/// A ReplicaSet or a ControllerRevision.
struct Version {
    object: ObjectRef,
    number: i64,
    created: Option<Time>,
    template: Arc<PodSpec>,
    has_ready_pod: bool,
    /// Whether the failing pod belongs to it.
    is_own: bool,
}

/// Compares the revision of a pod with the newest earlier one that has a ready pod, or else with the
/// one that it recently replaced. `None` if there is none, if another replica works, or if this one has.
pub(crate) fn suspect(cx: &Context<'_>, pod: &Pod) -> Option<Rollout> {
    let owner = pod.meta.controller()?;
    let versions = match &*owner.kind {
        "ReplicaSet" => replica_sets(cx, pod, owner)?,
        "StatefulSet" | "DaemonSet" => controller_revisions(cx.inventory(), pod, owner),
        _ => return None,
    };
    let own = versions.iter().find(|version| version.is_own)?;
    if own.has_ready_pod && !pod.is_ready() {
        return None;
    }
    let earlier = versions.iter().filter(|other| other.number < own.number);
    let baseline = earlier.max_by_key(|other| (other.has_ready_pod, other.number))?;
    let is_recent = || own.created.is_some_and(|at| cx.is_newer_than(at, RECENT));
    (baseline.has_ready_pod || is_recent() && !ran_well(pod)).then(|| Rollout {
        object: own.object.clone(),
        number: own.number,
        baseline: baseline.number,
        baseline_is_ready: baseline.has_ready_pod,
        differences: pod_spec::differences(&baseline.template, &own.template),
    })
}

/// Returns the changes that a pod lacks because its controller does not replace it. They are empty if
/// its revision was not read.
pub(crate) fn withheld(inventory: &Inventory, pod: &Pod) -> Option<Vec<Difference>> {
    let owner = pod.meta.controller()?;
    let hash = pod.meta.labels.get(REVISION_HASH)?;
    let controller = inventory.owner_reference(owner, pod.meta.namespace());
    let Object::Workload(workload) = inventory.object(&controller)? else {
        return None;
    };
    let changes =
        template_of(inventory, pod).map(|own| pod_spec::differences(own, &workload.template));
    let on_delete = workload.strategy == "OnDelete";
    if workload.kind != WorkloadKind::StatefulSet {
        return changes.filter(|changes| on_delete && !changes.is_empty());
    }
    let newest = &workload.revision;
    let mut replicas = inventory.pods_owned_by(&owner.uid).take(MAX_REPLICAS);
    let newest_fails =
        replicas.any(|other| other.meta.labels.is(REVISION_HASH, newest) && !other.is_ready());
    let is_old = !newest.is_empty() && newest != hash;
    (is_old && !newest_fails && (on_delete || !pod.is_ready())).then(|| changes.unwrap_or_default())
}

/// Returns the template that a pod was created from, which may be older than its workload's.
pub(super) fn template_of<'a>(inventory: &'a Inventory, pod: &'a Pod) -> Option<&'a PodSpec> {
    let owner = pod.meta.controller()?;
    let namespace = pod.meta.namespace();
    let controller = inventory.owner_reference(owner, namespace);
    if inventory.is_described(&controller) || inventory.is_described(&pod.reference()) {
        // `describe` prints only some fields.
        return None;
    }
    let template = match &*owner.kind {
        "ReplicaSet" => &inventory.replica_sets.get(&controller.key)?.template,
        "Job" => &inventory.jobs.get(&controller.key)?.template,
        _ => {
            let own = revisions(inventory, pod, owner).find(|revision| is_of(pod, revision));
            own?.template.as_ref()?
        }
    };
    (!template.containers.is_empty()).then_some(&**template)
}

fn replica_sets(cx: &Context<'_>, pod: &Pod, owner: &Owner) -> Option<Vec<Version>> {
    let inventory = cx.inventory();
    let namespace = pod.meta.namespace();
    let own = inventory.replica_sets.find(namespace, &owner.name)?;
    let deployment = inventory
        .deployments
        .find(namespace, &own.meta.controller()?.name)?;
    let sets = workloads::replica_sets(cx, deployment).into_iter();
    let versions = sets.filter_map(|set| {
        Some(Version {
            object: set.reference(),
            number: set.revision.parse().ok()?,
            created: set.meta.created.time(),
            template: set.template.clone(),
            has_ready_pod: set.ready > 0,
            is_own: set.meta.key == own.meta.key,
        })
    });
    Some(versions.collect())
}

fn controller_revisions(inventory: &Inventory, pod: &Pod, owner: &Owner) -> Vec<Version> {
    let versions = revisions(inventory, pod, owner).filter_map(|revision| {
        let mut replicas = inventory.pods_owned_by(&owner.uid).take(MAX_REPLICAS);
        Some(Version {
            object: ObjectRef::at("ControllerRevision", &revision.meta.key),
            number: revision.revision,
            created: revision.meta.created.time(),
            template: revision.template.clone()?,
            has_ready_pod: replicas.any(|replica| replica.is_ready() && is_of(replica, revision)),
            is_own: is_of(pod, revision),
        })
    });
    versions.collect()
}

/// Returns the ControllerRevisions of a pod's controller.
fn revisions<'a>(
    inventory: &'a Inventory,
    pod: &'a Pod,
    owner: &'a Owner,
) -> impl Iterator<Item = &'a Revision> {
    let all = inventory.revisions.in_namespace(pod.meta.namespace());
    all.map(|revision| &**revision).filter(|revision| {
        let controller = revision.meta.controller();
        controller.is_some_and(|other| other.kind == owner.kind && other.name == owner.name)
    })
}

/// A StatefulSet labels its pods with the name of the revision, a DaemonSet with its last part.
fn is_of(pod: &Pod, revision: &Revision) -> bool {
    let hash = pod.meta.labels.get(REVISION_HASH);
    hash.is_some_and(|hash| revision.meta.name().ends_with(&**hash))
}
