//! Raises a ResourceQuota to what a rollout needs.

use serde_json::Value;

use crate::{
    domain::{
        Kind, ObjectRef,
        edit::{FieldPath, Proposal},
        label,
    },
    fix::edits::{
        FixInput, NoFix,
        no_fix::undecided,
        target::{Target, set},
    },
    insight::{
        admission::quota::{Shortfall, shortfalls},
        commits::involved,
        diagnosis::{Cause, Diagnosis},
    },
    inventory::Inventory,
};

/// Returns the workload whose pods are refused.
fn refused(inventory: &Inventory, diagnosis: &Diagnosis, cause: &Cause) -> Option<ObjectRef> {
    let mut objects = involved(inventory, diagnosis, cause).into_iter();
    objects.find(|object| matches!(&*object.kind, "Deployment" | "StatefulSet" | "DaemonSet"))
}

/// Returns the pods of a workload that count against a quota.
fn counted_pods(inventory: &Inventory, workload: &ObjectRef) -> Vec<ObjectRef> {
    let pods = inventory.pods.in_namespace(&workload.key.namespace);
    let active = pods.filter(|pod| !matches!(&*pod.phase, "Succeeded" | "Failed"));
    let active = active.map(|pod| pod.reference());
    active
        .filter(|pod| inventory.workload_of(pod) == *workload)
        .collect()
}

fn limit_ranges(inventory: &Inventory, workload: &ObjectRef) -> Vec<ObjectRef> {
    let ranges = inventory.limit_ranges.in_namespace(&workload.key.namespace);
    ranges
        .map(|range| Kind::LimitRange.at(&range.meta.key))
        .collect()
}

/// Returns the objects besides the quota whose manifests decide the value.
pub(super) fn objects(
    inventory: &Inventory,
    diagnosis: &Diagnosis,
    cause: &Cause,
) -> Vec<ObjectRef> {
    let Some(workload) = refused(inventory, diagnosis, cause) else {
        return Vec::new();
    };
    [
        counted_pods(inventory, &workload),
        limit_ranges(inventory, &workload),
        vec![workload],
    ]
    .concat()
}

/// Returns `None` unless the quota and the workload are known.
pub(super) fn raise(
    input: &FixInput<'_>,
    diagnosis: &Diagnosis,
    cause: &Cause,
) -> Option<Result<Proposal, NoFix>> {
    let workload = refused(input.inventory, diagnosis, cause)?;
    let is_quota = cause.object.kind == Kind::Quota.as_str();
    is_quota.then(|| raise_for(input, &cause.object, &workload))
}

fn raise_for(
    input: &FixInput<'_>,
    quota: &ObjectRef,
    workload: &ObjectRef,
) -> Result<Proposal, NoFix> {
    let read = |object: &ObjectRef| {
        (input.manifest)(object).ok_or_else(|| NoFix::Unreadable(object.clone()))
    };
    let read_all = |objects: Vec<ObjectRef>| {
        objects
            .iter()
            .map(read)
            .collect::<Result<Vec<Value>, NoFix>>()
    };
    let target = Target::of(input, quota)?;
    let pods = read_all(counted_pods(input.inventory, workload))?;
    let ranges = read_all(limit_ranges(input.inventory, workload))?;
    let lacking = shortfalls(&target.manifest, &ranges, &read(workload)?, &pods);
    if lacking.is_empty() {
        return undecided(format!(
            "{} has room for {} now, and its controller tries again by itself",
            label(quota),
            label(workload)
        ));
    }
    let describe = |own: &Shortfall| format!("{} to {}", own.key, own.needed.in_manifest());
    let raised = Vec::from_iter(lacking.iter().map(describe)).join(" and ");
    let edits = lacking.iter().map(|own| {
        set(
            FieldPath::of(&["spec", "hard", &own.key]),
            own.needed.in_manifest(),
        )
    });
    let mut proposal = target.propose(
        format!("In {}, raise {raised}", label(quota)),
        format!(
            "That is what the namespace uses at the peak of the rollout of {}, with its old and new pods.",
            label(workload)
        ),
        edits.collect(),
    )?;
    proposal.notes.push("The controller waits longer after each refusal, so the new pods may take up to 17 minutes to appear.".into());
    Ok(proposal)
}
