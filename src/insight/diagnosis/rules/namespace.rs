//! Namespaces that are stuck terminating.

use std::sync::Arc;

use crate::{
    domain::{Conditions, Namespace, Truth},
    insight::diagnosis::{
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        rules,
    },
};

/// Seconds that deleting the contents of a namespace may take.
const DELETION_GRACE: i64 = 90;

/// Examines a namespace. Returns whether it is failing.
pub(crate) fn examine(cx: &mut Context<'_>, namespace: &Arc<Namespace>) -> bool {
    let terminating = namespace
        .meta
        .deleting
        .time()
        .is_some_and(|since| cx.age(since) >= DELETION_GRACE);
    let name = namespace.meta.name();
    cx.expect(
        !terminating,
        format!("Namespace {name} is {}", namespace.phase),
        format!("Namespace {name} is stuck terminating"),
        "",
    );
    if !terminating {
        return false;
    }
    let object = namespace.reference();
    let mut evidence: Vec<_> = namespace
        .conditions
        .iter()
        .filter(|one| one.status == Truth::True)
        .map(|one| {
            Signal::field(
                &object,
                format!("condition:{}", one.kind),
                &format!("status.conditions[{}]", one.kind),
                format!("{}: {}", one.reason, one.message),
            )
            .evidence()
        })
        .collect();
    evidence.push(field(&object, "status.phase", "Terminating"));
    cx.report("namespace-terminating", &object, 0.93, evidence, &[]);
    // The namespace controller deletes nothing while it cannot list every kind.
    if let Some(failure) = namespace
        .conditions
        .as_slice()
        .condition("NamespaceDeletionDiscoveryFailure")
        .filter(|one| one.status == Truth::True)
    {
        let before = cx.findings.len();
        let apis = cx
            .inventory()
            .custom("APIService")
            .into_iter()
            .flat_map(|table| table.iter());
        for api in apis.filter(|api| {
            api.text("spec.group")
                .is_some_and(|group| failure.message.contains(group))
        }) {
            rules::resource(cx, &api.reference());
        }
        for found in &mut cx.findings[before..] {
            found.confidence = found.confidence.max(0.75);
        }
        cx.demote_if_deeper("namespace-terminating", before);
    }
    true
}
