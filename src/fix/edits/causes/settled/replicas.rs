//! Starts a workload that is scaled to zero, and leaves the replicas of another to its autoscaler.

use super::{Case, Remedy};
use crate::{
    domain::{ObjectRef, edit::FieldPath},
    fix::edits::target::{remove, set},
    insight::diagnosis::Grounds,
};

fn field() -> FieldPath {
    FieldPath::of(&["spec", "replicas"])
}

pub(super) fn start(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let summary = format!("Set the replicas of {} to 1", case.target.name());
    let note = "If it was stopped on purpose, stop its clients instead.";
    let change = Remedy::new(summary, vec![set(field(), 1)]).noting(note);
    (*case.target.at(&field()) == 0).then(|| vec![change])
}

/// Returns the workload whose autoscaler conflicts with self-heal.
pub(super) fn scaled_workload(grounds: &Grounds) -> Option<ObjectRef> {
    Some(ObjectRef::new(
        grounds.fact("scaled_kind")?,
        grounds.fact("scaled_ns")?,
        grounds.fact("scaled_name")?,
    ))
}

pub(super) fn leave_to_autoscaler(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let is_contested = case.fact("field") == Some("spec.replicas")
        && case.review.is_autoscaled(&case.target.object);
    let summary = format!(
        "Leave the replicas of {} to its autoscaler",
        case.target.name()
    );
    let note =
        "The sync that removes the field may scale the workload to 1 until the autoscaler acts.";
    is_contested.then(|| vec![Remedy::new(summary, vec![remove(field())]).noting(note)])
}
