//! Starts a workload that is scaled to zero, and leaves the replicas of another to its autoscaler.

use super::{Case, Change};
use crate::{
    domain::{ObjectRef, edit::FieldPath},
    insight::{
        diagnosis::Cause,
        fix::target::{remove, set},
    },
};

fn field() -> FieldPath {
    FieldPath::of(&["spec", "replicas"])
}

pub(super) fn start(case: &Case<'_>) -> Option<Vec<Change>> {
    let summary = format!("Set the replicas of {} to 1", case.target.name());
    let note = "If it was stopped on purpose, stop its clients instead.";
    let change = Change::new(summary, vec![set(field(), 1)]).noting(note);
    (*case.target.at(&field()) == 0).then(|| vec![change])
}

/// Returns the workload of the autoscaler that a cause quotes.
pub(super) fn scaled_workload(cause: &Cause) -> Option<ObjectRef> {
    let mut evidence = cause.evidence.iter();
    let scaler = evidence.find(|item| item.reference.ends_with("spec.scaleTargetRef"))?;
    let (kind, name) = scaler.quote.split_once(' ')?;
    Some(ObjectRef::new(kind, &scaler.object.key.namespace, name))
}

pub(super) fn leave_to_autoscaler(case: &Case<'_>) -> Option<Vec<Change>> {
    let is_contested = case.fact("field") == Some("spec.replicas")
        && case.review.is_autoscaled(&case.target.object);
    let summary = format!(
        "Leave the replicas of {} to its autoscaler",
        case.target.name()
    );
    let note =
        "The sync that removes the field may scale the workload to 1 until the autoscaler acts.";
    is_contested.then(|| vec![Change::new(summary, vec![remove(field())]).noting(note)])
}
