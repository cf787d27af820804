//! Conditions on objects that confirm the match of a runbook pattern.

use super::premise::{Condition, Premise, Unrefuted, check_all};
use crate::insight::diagnosis::Facts;

/// The facts that a condition may name, besides dotted paths into a custom resource.
pub(crate) const FACT_NAMES: [&str; 29] = [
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
    "privileged",
    "capabilities",
    "fs_group",
    "path_on",
    "path_read_only",
    "owner",
    "replicas",
    "strategy",
    "deletes_pvcs",
    "nearby",
];

/// The facts that only say what an object is, or that it fails. They limit where a runbook applies, but
/// hold whatever the cause is, so they confirm none.
const SCOPE_FACTS: [&str; 12] = [
    "kind",
    "phase",
    "status.phase",
    "ready",
    "image",
    "container",
    "node",
    "driver",
    "class",
    "spec.type",
    "owner",
    "nearby",
];

/// The conditions of a pattern.
#[derive(Clone, Debug, Default)]
pub(crate) struct Confirmation {
    /// The premise of the runbook together with that of the pattern.
    pub premise: Premise,
    /// The `confirm` table.
    pub conditions: Vec<Condition>,
}

/// The result of checking a match against the objects, ordered from worst to best.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Agreement {
    /// A fact has a different value.
    Contradicted,
    /// No condition could have refuted the cause, or a fact is unknown.
    Open(Facts),
    /// Every condition holds. The facts contain the named capture groups.
    Confirmed(Facts),
}

impl Confirmation {
    /// Compares the `confirm` table with the facts, once the premise was checked. Returns `None` if
    /// one has another value.
    pub(crate) fn check(
        &self,
        premise: Unrefuted,
        value: &dyn Fn(&str) -> Option<String>,
    ) -> Option<Agreement> {
        let Unrefuted {
            is_known,
            mut captured,
        } = check_all(&self.conditions, value)?;
        captured.extend(premise.captured);
        let is_confirmed = is_known && premise.is_known && self.conditions.iter().any(can_refute);
        Some(if is_confirmed {
            Agreement::Confirmed(captured)
        } else {
            Agreement::Open(captured)
        })
    }
}

/// Whether a name is that of a fact of the objects.
pub(crate) fn is_fact(name: &str) -> bool {
    name.contains('.') || FACT_NAMES.contains(&name)
}

/// Whether a condition tells this cause from others. One that only captures a field does not.
fn can_refute(
    Condition {
        fact, expression, ..
    }: &Condition,
) -> bool {
    let only_captures = fact.contains('.') && expression.text().ends_with(">.+))$");
    !SCOPE_FACTS.contains(&fact.as_str()) && !only_captures
}
