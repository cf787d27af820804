//! Checks old errors against the current state: an object that an event reports as missing may
//! exist by now.

use crate::{
    domain::ObjectRef,
    insight::diagnosis::{
        engine::{context::Context, signal::Finding},
        rules::quota,
    },
};

/// Causes that name a missing object whose kind has no struct of its own or is cluster-scoped.
const OTHERS: [(&str, &str, &str); 3] = [
    ("serviceaccount-missing", "ServiceAccount", "account"),
    ("priorityclass-missing", "PriorityClass", "class"),
    ("storageclass-missing", "StorageClass", "class"),
];

/// Confirms each finding about a missing object that is known to be absent, and replaces one about an object
/// that exists.
pub(crate) fn examine(cx: &mut Context<'_>) {
    let typed = quota::MISSING.map(|(cause, kind, fact)| (cause, kind.as_str(), fact));
    for (cause, kind, fact) in typed.into_iter().chain(OTHERS) {
        let inventory = cx.inventory();
        let existing = |found: &Finding| {
            let name = found.facts.get(fact).filter(|_| found.cause == cause)?;
            let places = [&*found.object.key.namespace, ""].into_iter();
            places
                .map(|namespace| ObjectRef::new(kind, namespace, name))
                .find(|one| inventory.object(one).is_some())
        };
        for found in cx
            .findings
            .iter_mut()
            .filter(|found| found.cause == cause && found.facts.contains_key(fact))
        {
            found.confirmed |= inventory.is_listed(kind);
        }
        let outdated: Vec<Finding> = cx
            .findings
            .extract_if(.., |found| existing(found).is_some())
            .collect();
        for found in outdated {
            let Some(object) = existing(&found) else {
                continue;
            };
            cx.pass(
                format!("{object} exists"),
                "an earlier event reported it as missing",
            );
            cx.report(
                "missing-object-exists-now",
                &found.object,
                0.4,
                found.evidence,
                &[("existing", &object.to_string())],
            );
        }
    }
}
