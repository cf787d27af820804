//! Expresses a cause's confidence as a word. A percentage next to `disk-full` would read as a fill
//! level.

use super::Cause;
use crate::insight::incidents::{Incident, says_why};

/// The certainty of a cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Certainty {
    Confirmed,
    Likely,
    Possible,
}

impl Certainty {
    /// The certainty for a confidence from 0 to 1.
    pub(crate) fn of(confidence: f64) -> Self {
        if confidence >= 0.9 {
            Self::Confirmed
        } else if confidence >= 0.6 {
            Self::Likely
        } else {
            Self::Possible
        }
    }

    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::Confirmed => "confirmed",
            Self::Likely => "likely",
            Self::Possible => "possible",
        }
    }
}

/// Returns `confirmed`, `likely` or `possible`, or `unknown` if the id is a placeholder for an
/// unknown cause.
fn word(cause: &str, confidence: f64) -> &'static str {
    if says_why(cause, confidence) {
        Certainty::of(confidence).as_str()
    } else {
        "unknown"
    }
}

/// `likely: disk-full`, or `cause unknown`.
fn label(cause: &str, confidence: f64) -> String {
    if says_why(cause, confidence) {
        format!("{}: {cause}", word(cause, confidence))
    } else {
        "cause unknown".into()
    }
}

impl Incident {
    /// `confirmed`, `likely`, `possible` or `unknown`.
    pub fn certainty(&self) -> &'static str {
        word(&self.cause, self.confidence)
    }

    /// The cause with its certainty: `likely: disk-full`, or `cause unknown`.
    pub(crate) fn cause_label(&self) -> String {
        label(&self.cause, self.confidence)
    }
}

impl Cause {
    /// `confirmed`, `likely`, `possible` or `unknown`.
    pub fn certainty(&self) -> &'static str {
        word(&self.id, self.confidence)
    }

    /// The id with its certainty: `likely: disk-full`, or `cause unknown`.
    pub(crate) fn label(&self) -> String {
        label(&self.id, self.confidence)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thresholds_are_inclusive() {
        let words = [0.9, 0.89, 0.6, 0.59].map(|value| Certainty::of(value).as_str());
        assert_eq!(words, ["confirmed", "likely", "likely", "possible"]);
    }

    #[test]
    fn a_symptom_without_a_cause_is_never_confirmed() {
        assert_eq!(label("trouble", 1.0), "cause unknown");
        assert_eq!(word("unknown", 1.0), "unknown");
        assert_eq!(label("disk-full", 0.94), "confirmed: disk-full");
    }
}
