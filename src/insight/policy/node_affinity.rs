//! Writes preferred node affinity for patches.

use serde_json::{Value, json};

use crate::domain::{NodeTerm, Requirement, Text};

pub(crate) const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
pub(crate) const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";

/// Returns the requirement that a label has one of these values.
pub(super) fn one_of<'v>(key: &str, values: impl IntoIterator<Item = &'v str>) -> Requirement {
    Requirement {
        key: key.into(),
        operator: "In".into(),
        values: values.into_iter().map(Text::from).collect(),
    }
}

/// Returns a list of preferences: the kept ones, then new ones with the highest weight. A patch
/// replaces this list as a whole, so it must repeat what is to stay.
pub(super) fn preferences(kept: &[(i32, NodeTerm)], added: &[NodeTerm]) -> Value {
    let kept = kept.iter().map(|(weight, term)| (*weight, term));
    let all = kept.chain(added.iter().map(|term| (100, term)));
    all.map(|(weight, term)| {
        let mut preference = json!({});
        for (field, list) in [
            ("matchExpressions", &term.labels),
            ("matchFields", &term.fields),
        ] {
            if !list.is_empty() {
                preference[field] = list.iter().map(requirement).collect();
            }
        }
        json!({"weight": weight, "preference": preference})
    })
    .collect()
}

fn requirement(requirement: &Requirement) -> Value {
    let mut rule = json!({"key": &*requirement.key, "operator": &*requirement.operator});
    if !requirement.values.is_empty() {
        rule["values"] = requirement.values.iter().map(|value| &**value).collect();
    }
    rule
}
