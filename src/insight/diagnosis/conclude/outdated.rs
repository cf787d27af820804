//! Checks old errors against the current state: an object that an event reports as missing may
//! exist by now.

use crate::{
    domain::ObjectRef,
    insight::diagnosis::{
        causes, confidence,
        engine::{comparison::Comparison, context::Context, findings::Finding},
        rules::{pod::config_refs, quota},
    },
};

/// Causes that name a missing object whose kind has no struct of its own or is cluster-scoped.
const OTHER_MISSING: [(&str, &str, &str); 5] = [
    (causes::NAD_MISSING, "NetworkAttachmentDefinition", "nad"),
    (causes::RUNTIMECLASS_MISSING, "RuntimeClass", "class"),
    (causes::SERVICEACCOUNT_MISSING, "ServiceAccount", "account"),
    (causes::PRIORITYCLASS_MISSING, "PriorityClass", "class"),
    (causes::STORAGECLASS_MISSING, "StorageClass", "class"),
];

/// Confirms a finding about a missing object that is known to be absent, and refutes one about an
/// object that exists.
pub(super) fn check(cx: &mut Context<'_>, finding: Finding) -> Finding {
    if finding.cause == causes::MISSING_CONFIG_KEY {
        return config_refs::with_keys(cx, finding);
    }
    let Some(object) = missing_object(&finding) else {
        return finding;
    };
    let state = cx.inventory().exists(&object);
    let reference = finding.evidence.first().cloned();
    let values = reference.and_then(|reference| Comparison::absent(reference, &state));
    if state.found().is_none() {
        return finding.confirmed_by(values);
    }
    cx.pass(
        format!("{object} exists"),
        "an earlier event reported it as missing",
    );
    let mut facts = cx.names(&finding.object);
    facts.insert("existing".into(), object.to_string());
    Finding {
        evidence: finding.evidence,
        facts,
        ..cx.finding(
            causes::MISSING_OBJECT_EXISTS_NOW,
            &finding.object,
            confidence::WEAK,
        )
    }
}

pub(super) fn missing_object(finding: &Finding) -> Option<ObjectRef> {
    let typed = quota::MISSING.map(|(cause, kind, fact)| (cause, kind.as_str(), fact));
    let mut all = typed.into_iter().chain(OTHER_MISSING);
    let (_, kind, fact) = all.find(|(cause, ..)| finding.cause == *cause)?;
    let namespace = if kind.ends_with("Class") {
        ""
    } else {
        &finding.object.key.namespace
    };
    Some(ObjectRef::new(kind, namespace, finding.facts.get(fact)?))
}
