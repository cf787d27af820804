//! Premises: the `when` and `unless` conditions of a cause or a step.

use std::fmt;

use crate::insight::diagnosis::{Facts, LazyRegex};

/// A fact, and a regex for its whole value.
#[derive(Clone, Debug)]
pub(crate) struct Condition {
    pub fact: String,
    /// The regex as the runbook has it, without anchors.
    source: String,
    pub expression: LazyRegex,
}

impl Condition {
    pub(super) fn new(fact: &str, expression: &str) -> Self {
        Self {
            fact: fact.into(),
            source: expression.into(),
            expression: LazyRegex::new(format!("^(?s:{expression})$")),
        }
    }
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} matches {}", self.fact, self.source)
    }
}

/// Conditions that were checked and not found to be false.
pub(crate) struct Unrefuted {
    /// Whether the value of every required fact is known.
    pub is_known: bool,
    /// The named groups of the expressions.
    pub captured: Facts,
}

/// Checks that all conditions hold. Returns `None` if a fact has another value.
pub(super) fn check_all(
    conditions: &[Condition],
    value: &dyn Fn(&str) -> Option<String>,
) -> Option<Unrefuted> {
    let mut is_known = true;
    let mut captured = Facts::new();
    for condition in conditions {
        match value(&condition.fact) {
            Some(value) => {
                let (_, facts) = condition.expression.find(&value)?;
                captured.extend(facts);
            }
            None => is_known = false,
        }
    }
    Some(Unrefuted { is_known, captured })
}

/// The conditions without which a cause or a step makes no sense. They confirm nothing.
#[derive(Clone, Debug, Default)]
pub(crate) struct Premise {
    /// All of these must hold.
    pub when: Vec<Condition>,
    /// None of these may hold.
    pub unless: Vec<Condition>,
}

impl Premise {
    pub(crate) const fn is_empty(&self) -> bool {
        self.when.is_empty() && self.unless.is_empty()
    }

    /// Returns `None` if the premise is false.
    pub(crate) fn check(&self, value: &dyn Fn(&str) -> Option<String>) -> Option<Unrefuted> {
        let holds = |condition: &Condition| {
            value(&condition.fact).is_some_and(|value| condition.expression.is_match(&value))
        };
        let unrefuted = check_all(&self.when, value)?;
        (!self.unless.iter().any(holds)).then_some(unrefuted)
    }
}
