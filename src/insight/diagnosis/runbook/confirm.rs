//! Conditions under which the objects confirm what a pattern proposes.

use crate::insight::diagnosis::{Facts, Late};

/// The facts that a condition may name, besides dotted paths into a custom resource.
pub(crate) const FACT_NAMES: [&str; 19] = [
    "kind",
    "phase",
    "waiting",
    "ended",
    "ready",
    "non_root",
    "low_port",
    "host_network",
    "read_only_root",
    "memory_limit",
    "image",
    "container",
    "node",
    "volume_type",
    "volume_mode",
    "volume_users",
    "mount_secret",
    "driver",
    "class",
];

/// The `confirm` table of a runbook: for each fact, an expression that its whole value must match.
#[derive(Clone, Debug, Default)]
pub(crate) struct Confirmation(Vec<(String, Late)>);

/// What the objects say to a match, from the worst to the best.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Agreement {
    /// A fact has another value.
    Contradicted,
    /// There is no condition, or a fact is not known.
    Open(Facts),
    /// Every condition holds. Named groups are in the facts.
    Confirmed(Facts),
}

impl Confirmation {
    /// From facts and expressions that were checked.
    pub(crate) fn new(conditions: impl IntoIterator<Item = (String, String)>) -> Self {
        let whole = |(fact, text)| (fact, Late::new(format!("^(?s:{text})$")));
        Self(conditions.into_iter().map(whole).collect())
    }

    /// Compares the conditions with the values of the facts.
    pub(crate) fn check(&self, value: impl Fn(&str) -> Option<String>) -> Agreement {
        let mut captured = Facts::new();
        let mut all_known = !self.0.is_empty();
        for (fact, expression) in &self.0 {
            let Some(value) = value(fact) else {
                all_known = false;
                continue;
            };
            let Some((_, groups)) = expression.find(&value) else {
                return Agreement::Contradicted;
            };
            captured.extend(groups);
        }
        if all_known {
            Agreement::Confirmed(captured)
        } else {
            Agreement::Open(captured)
        }
    }
}
