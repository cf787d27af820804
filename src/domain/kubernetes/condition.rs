//! Status conditions.

use std::{ops::Deref, sync::Arc};

use crate::domain::{Moment, Text};

/// Substrings of condition types for which `True` indicates a problem. For all other types, `True`
/// is the healthy state.
const BAD: [&str; 17] = [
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
const UNDER_WAY: [&str; 3] = ["Progressing", "Resizing", "Updating"];

/// The status of a condition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Truth {
    /// The condition is true.
    True,
    /// The condition is false.
    False,
    /// The status is unknown.
    #[default]
    Unknown,
}

impl Truth {
    /// Parses the API value. Anything other than `True` and `False` is `Unknown`.
    #[must_use]
    pub fn parse(text: &str) -> Self {
        match text {
            "True" => Self::True,
            "False" => Self::False,
            _ => Self::Unknown,
        }
    }

    /// Returns the API value.
    #[must_use]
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
    pub said: Arc<Said>,
    /// Last change of `status`.
    pub since: Moment,
}

impl Deref for Condition {
    type Target = Said;

    fn deref(&self) -> &Said {
        &self.said
    }
}

/// The type, status, reason and message of a condition.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Said {
    /// Condition type, such as `Ready`.
    pub kind: Text,
    /// Status.
    pub status: Truth,
    /// Machine-readable reason; may be empty.
    pub reason: Text,
    /// Human-readable message; may be empty.
    pub message: Text,
}

impl Said {
    /// Whether the condition indicates a problem, such as `DiskPressure` being true or `Ready` not
    /// being true.
    #[must_use]
    pub fn is_bad(&self) -> bool {
        // OpenShift operators use this reason for a healthy state, whatever the type.
        if &*self.reason == "AsExpected" {
            return false;
        }
        let speaks_of = |words: &[&str]| words.iter().any(|word| self.kind.contains(word));
        if speaks_of(&UNDER_WAY) {
            // Only these reasons mean that the work failed rather than finished.
            return matches!(
                &*self.reason,
                "ProgressDeadlineExceeded" | "ReplicaSetCreateError"
            );
        }
        speaks_of(&BAD) == (self.status == Truth::True)
    }
}

/// Look-ups in a list of conditions.
pub trait Conditions {
    /// Returns the condition of the given type.
    fn condition(&self, kind: &str) -> Option<&Condition>;

    /// Whether the condition of the given type exists and is true.
    fn holds(&self, kind: &str) -> bool {
        self.condition(kind)
            .is_some_and(|found| found.status == Truth::True)
    }

    /// Whether the condition of the given type exists and is false.
    fn fails(&self, kind: &str) -> bool {
        self.condition(kind)
            .is_some_and(|found| found.status == Truth::False)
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
    fn what_a_condition_names_tells_which_of_its_values_is_bad() {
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
            let said = Said {
                kind: kind.into(),
                status: Truth::parse(status),
                reason: reason.into(),
                ..Said::default()
            };
            assert_eq!(said.is_bad(), bad, "{kind} {status} {reason}");
        }
    }
}
