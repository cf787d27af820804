//! Whether the scheduler finds nodes for the pods of a changed workload.

use super::{Changed, CheckKind, ObjectResult};
use crate::{
    domain::{BeforeAfter, Kind, Object, PodSpec, VolumeSource, WorkloadKind},
    insight::{
        capacity::scheduler::{Scoring, Simulation, Snapshot},
        diagnosis::preview::pod_of,
    },
    inventory::Inventory,
};
use std::sync::Arc;

/// More replicas are not simulated.
const MAX_REPLICAS: i32 = 200;

/// `versions` are the cluster before and after the change. Nodes come and go, so the result is a warning.
pub(crate) fn unschedulable(
    change: Changed<'_>,
    live: &Inventory,
    versions: &BeforeAfter<Inventory>,
) -> Option<ObjectResult> {
    if live.nodes.is_empty() || live.why_not_read(Kind::Pod, "").is_some() {
        return None;
    }
    let refusal = |version: &Inventory| refusal(live, &version.object(&change.object())?);
    let reason = refusal(&versions.after)?;
    if refusal(&versions.before).is_some() {
        return None;
    }
    Some(change.refused(CheckKind::Capacity, reason).warning())
}

fn refusal(live: &Inventory, object: &Object) -> Option<String> {
    let Object::Workload(workload) = object else {
        return None;
    };
    if workload.kind == WorkloadKind::DaemonSet {
        return None;
    }
    let mut pod = pod_of(object)?;
    // A volume that is still to be made goes where the pod goes.
    let is_placed = |source: &VolumeSource| match source {
        VolumeSource::Claim { name, .. } => live
            .claims
            .find(workload.meta.namespace(), name)
            .is_some_and(|pvc| pvc.phase == "Bound"),
        _ => false,
    };
    pod.spec = Arc::new(PodSpec {
        volumes: pod
            .spec
            .volumes
            .iter()
            .filter(|volume| is_placed(&volume.source))
            .cloned()
            .collect(),
        ..PodSpec::clone(&pod.spec)
    });
    let snapshot = Snapshot::new(live);
    let mut simulation = Simulation::new(&snapshot);
    let replica = snapshot.incoming(&pod);
    for old in live
        .pods
        .in_namespace(workload.meta.namespace())
        .filter(|old| {
            !old.is_finished() && live.workload_of(&old.reference()) == workload.reference()
        })
    {
        simulation.remove(old);
    }
    (0..workload.desired.min(MAX_REPLICAS)).find_map(|placed| {
        let refusals = simulation
            .schedule(&replica, Scoring::Spread, &|_| None)
            .err()?;
        Some(format!(
            "{} of its {} pods would be unschedulable: {}",
            workload.desired - placed,
            workload.desired,
            refusals.summary()
        ))
    })
}
