//! Status conditions.

use std::{ops::Deref, sync::Arc};

use crate::domain::{Moment, Text};

/// Substrings of condition types for which `True` indicates a problem. For all other types, `True`
/// is the healthy state.
const NEGATIVE_TYPES: [&str; 17] = [
    "Corrupt",
    "Deadlock",
    "Degraded",
    "DisruptionTarget",
    "Error",
    "Fail",
    "Frequent",
    "Limited",
    "Paused",
    "Pending",
    "Pressure",
    "Problem",
    "Readonly",
    "Remaining",
    "Suspended",
    "Unavailable",
    "Unhealthy",
];
/// Substrings of condition types that report work in progress, which is neither healthy nor
/// unhealthy.
const IN_PROGRESS_TYPES: [&str; 3] = ["Progressing", "Resizing", "Updating"];

/// The status of a condition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum ConditionStatus {
    /// The condition is true.
    True,
    /// The condition is false.
    False,
    /// The status is unknown.
    #[default]
    Unknown,
}

impl ConditionStatus {
    /// Parses the API value. Anything other than `True` and `False` is `Unknown`.
    pub fn parse(text: &str) -> Self {
        match text {
            "True" => Self::True,
            "False" => Self::False,
            _ => Self::Unknown,
        }
    }

    /// Returns the API value.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::True => "True",
            Self::False => "False",
            Self::Unknown => "Unknown",
        }
    }
}

/// One condition of an object.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Condition {
    /// Type, status, reason and message. Shared, because thousands of pods have conditions that
    /// differ only in their transition time.
    pub said: Arc<ConditionData>,
    /// Last change of `status`.
    pub since: Moment,
}

impl Deref for Condition {
    type Target = ConditionData;

    fn deref(&self) -> &ConditionData {
        &self.said
    }
}

/// The type, status, reason and message of a condition.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ConditionData {
    /// Condition type, such as `Ready`.
    pub kind: Text,
    /// Status.
    pub status: ConditionStatus,
    /// Machine-readable reason; may be empty.
    pub reason: Text,
    /// Human-readable message; may be empty.
    pub message: Text,
}

impl ConditionData {
    /// Whether the condition indicates a problem, such as `DiskPressure` being true or `Ready` not
    /// being true.
    pub fn is_bad(&self) -> bool {
        // OpenShift operators use this reason for a healthy state, whatever the type.
        if &*self.reason == "AsExpected" {
            return false;
        }
        let type_contains = |parts: &[&str]| parts.iter().any(|part| self.kind.contains(part));
        if type_contains(&IN_PROGRESS_TYPES) {
            // Only these reasons mean that the work failed rather than finished.
            return matches!(
                &*self.reason,
                "ProgressDeadlineExceeded" | "ReplicaSetCreateError"
            );
        }
        type_contains(&NEGATIVE_TYPES) == (self.status == ConditionStatus::True)
    }
}

/// Look-ups in a list of conditions.
pub trait Conditions {
    /// Returns the condition of the given type.
    fn condition(&self, kind: &str) -> Option<&Condition>;

    /// Whether the condition of the given type exists and is true.
    fn holds(&self, kind: &str) -> bool {
        self.condition(kind)
            .is_some_and(|found| found.status == ConditionStatus::True)
    }

    /// Whether the condition of the given type exists and is false.
    fn fails(&self, kind: &str) -> bool {
        self.condition(kind)
            .is_some_and(|found| found.status == ConditionStatus::False)
    }
}

impl Conditions for [Condition] {
    fn condition(&self, kind: &str) -> Option<&Condition> {
        self.iter().find(|found| *found.kind == *kind)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn condition_type_decides_which_status_is_bad() {
        for (kind, status, reason, bad) in [
            ("Ready", "True", "", false),
            ("Ready", "False", "", true),
            ("Ready", "Unknown", "NodeStatusUnknown", true),
            ("DiskPressure", "True", "", true),
            ("DiskPressure", "Unknown", "NodeStatusUnknown", false),
            ("NetworkUnavailable", "False", "RouteCreated", false),
            ("NetworkUnavailable", "True", "NoRouteCreated", true),
            ("ReplicaFailure", "True", "FailedCreate", true),
            ("Progressing", "False", "AsExpected", false),
            ("Progressing", "False", "ProgressDeadlineExceeded", true),
            ("Progressing", "False", "ReplicaSetCreateError", true),
            ("Progressing", "True", "NewReplicaSetAvailable", false),
            // cert-manager removes this condition on success.
            ("Issuing", "False", "Failed", true),
            ("Issuing", "True", "Renewing", false),
            ("Disabled", "False", "AsExpected", false),
            ("EvaluationConditionsDetected", "False", "AsExpected", false),
        ] {
            let condition = ConditionData {
                kind: kind.into(),
                status: ConditionStatus::parse(status),
                reason: reason.into(),
                ..ConditionData::default()
            };
            assert_eq!(condition.is_bad(), bad, "{kind} {status} {reason}");
        }
    }
}
