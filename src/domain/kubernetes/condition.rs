//! Conditions, as nearly every kind has them.

use std::{ops::Deref, sync::Arc};

use crate::domain::{Moment, Text};

/// Words in the types of conditions that tell of something bad. All other types name something good.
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
/// Words in the types of conditions that tell of something under way, which is neither.
const UNDER_WAY: [&str; 3] = ["Progressing", "Resizing", "Updating"];

/// The three values of a condition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Truth {
    /// It holds.
    True,
    /// It does not.
    False,
    /// Nobody knows.
    #[default]
    Unknown,
}

impl Truth {
    /// From the text of the API; anything else than `True` and `False` is unknown.
    #[must_use]
    pub fn parse(text: &str) -> Self {
        match text {
            "True" => Self::True,
            "False" => Self::False,
            _ => Self::Unknown,
        }
    }

    /// As the API writes it.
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
    /// What it says. Thousands of pods say the same, each since another time.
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

/// What a condition says.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Said {
    /// Its type, as `Ready`.
    pub kind: Text,
    /// Whether it holds.
    pub status: Truth,
    /// Machine word; may be empty.
    pub reason: Text,
    /// Sentence for people; may be empty.
    pub message: Text,
}

impl Said {
    /// Whether it tells of something that is not as it should be: `DiskPressure` that is true, or
    /// `Ready` that is not.
    #[must_use]
    pub fn is_bad(&self) -> bool {
        // OpenShift's operators say so themselves, whatever the type is called
        if &*self.reason == "AsExpected" {
            return false;
        }
        let speaks_of = |words: &[&str]| words.iter().any(|word| self.kind.contains(word));
        if speaks_of(&UNDER_WAY) {
            // what is not under way is done, or was given up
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
    /// The condition of this type.
    fn condition(&self, kind: &str) -> Option<&Condition>;

    /// Whether the condition of this type is there and true.
    fn holds(&self, kind: &str) -> bool {
        self.condition(kind)
            .is_some_and(|found| found.status == Truth::True)
    }

    /// Whether the condition of this type is there and false.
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
            // cert-manager takes it away where all went well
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
