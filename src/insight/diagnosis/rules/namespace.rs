//! Namespaces that are being deleted with data, or are stuck terminating.

use std::sync::Arc;

use crate::{
    domain::{ConditionStatus, Namespace},
    insight::diagnosis::{
        causes, confidence,
        engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        lookup::conditions,
        rules,
    },
};

/// Seconds that deleting the contents of a namespace may take.
const DELETION_GRACE: i64 = 90;

/// Examines a namespace. Returns whether it is failing.
pub(crate) fn examine(cx: &mut Context<'_>, namespace: &Arc<Namespace>) -> bool {
    // its pods are still stopping, and the data matters more than the wait
    if rules::storage::terminating::of_namespace(cx, namespace) {
        return true;
    }
    let terminating = cx.is_terminating_for(&namespace.meta, DELETION_GRACE);
    let name = namespace.meta.name();
    cx.expect(
        !terminating,
        format!("Namespace {name} is {}", namespace.phase),
        format!("Namespace {name} is stuck terminating"),
        &*namespace.phase,
    );
    if !terminating {
        return false;
    }
    let object = namespace.reference();
    let cause = causes::NAMESPACE_TERMINATING;
    let mut raised = namespace
        .conditions
        .iter()
        .filter(|condition| condition.status == ConditionStatus::True);
    let evidence = raised
        .clone()
        .map(|condition| conditions::signal(&object, condition).evidence());
    let values = Comparison::differs(field(&object, "status.phase", "Terminating"), "Active");
    let finding = Finding::new(cause, &object, confidence::CERTAIN)
        .evidence(evidence)
        .confirmed_by(values);
    cx.report(finding);
    // The namespace controller deletes nothing while it cannot list every kind.
    if let Some(failure) = raised.find(|own| own.kind == "NamespaceDeletionDiscoveryFailure") {
        let before = cx.findings.mark();
        let apis = cx.inventory().custom("APIService").into_iter();
        for api in apis.flat_map(|table| table.iter()) {
            if api
                .text("spec.group")
                .is_some_and(|group| failure.message.contains(group))
            {
                rules::resource(cx, &api.reference());
            }
        }
        cx.explain(|found| found.cause == cause, before, confidence::POSSIBLE);
    }
    true
}

/// Puts the PVCs that go with a namespace before a message that it is being terminated.
pub(crate) fn data_at_risk(cx: &mut Context<'_>, found: &Finding) {
    let before = cx.findings.mark();
    let namespace = cx.inventory().namespaces.find("", &found.object.key.name);
    if namespace.is_some_and(|namespace| rules::storage::terminating::of_namespace(cx, namespace)) {
        cx.explain(
            |other| other.cause == found.cause,
            before,
            confidence::POSSIBLE,
        );
    }
}
