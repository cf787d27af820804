//! What OpenShift ships and reconciles itself. Its ClusterOperator judges it, and the user's
//! repository cannot change it.
//!
//! A workload without a ready pod is an incident even under a healthy ClusterOperator, because an
//! operator that is down cannot report.

use crate::{
    domain::{Custom, Object, ObjectRef},
    insight::{
        diagnosis::{
            confidence,
            engine::{
                context::Context,
                findings::{Finding, Mark},
            },
        },
        health::status::{self, Status},
    },
    inventory::Inventory,
};

/// Marks configuration that the cluster version operator creates once and leaves to the user.
const CREATE_ONLY: &str = "release.openshift.io/create-only";

/// Whether an object, or its workload, is part of the OpenShift release.
pub(crate) fn is_shipped(inventory: &Inventory, object: &ObjectRef) -> bool {
    match inventory.object(&inventory.workload_of(object)) {
        // OpenShift's operators create these without an owner.
        Some(Object::Custom(custom)) if custom.api_version.starts_with("migration.k8s.io/") => {
            inventory
                .custom_objects()
                .any(|other| other.api_version.starts_with("config.openshift.io/"))
        }
        Some(found) if object.kind != "ClusterOperator" => {
            let meta = found.meta();
            meta.owners
                .iter()
                .any(|owner| owner.kind == "ClusterVersion")
                && !meta.annotations.has(CREATE_ONLY)
        }
        _ => false,
    }
}

/// Turns the findings about a part of OpenShift into notes, unless its ClusterOperator fails too.
/// Returns whether it did.
pub(crate) fn leave_to_operator(cx: &mut Context<'_>, subject: &ObjectRef) -> bool {
    let inventory = cx.inventory();
    let namespace = &subject.key.namespace;
    let is_shipped = is_shipped(inventory, subject);
    if !is_shipped && !namespace.starts_with("openshift-") {
        return false;
    }
    let tables = inventory.custom("ClusterOperator").into_iter();
    let operators = tables.flat_map(|table| table.in_namespace(""));
    let operators: Vec<_> = operators
        .filter(|operator| manages(operator, namespace))
        .collect();
    let is_failing = |operator: &Custom| {
        matches!(
            status::of(inventory, operator, cx.input.now),
            Status::Failing(_)
        )
    };
    let is_judged = !operators.is_empty();
    let is_logged = |found: &Finding| found.evidence.iter().all(|item| item.log.is_some());
    let is_only_logged = is_judged && cx.findings.iter().all(is_logged);
    let is_harmless = match inventory.object(&inventory.workload_of(subject)) {
        // An operator without a ready pod cannot update its ClusterOperator.
        Some(Object::Workload(own)) if own.ready < own.desired => {
            is_shipped && is_judged && own.ready > 0
        }
        Some(Object::Workload(_)) => is_shipped || is_only_logged,
        Some(Object::Pod(pod)) => pod.is_ready() && is_only_logged,
        _ => is_shipped,
    };
    let blames_node = cx.findings.iter().any(|found| found.object.kind == "Node");
    if !is_harmless || blames_node || operators.iter().any(|operator| is_failing(operator)) {
        return false;
    }
    if !is_judged {
        cx.unknown(
            "Its ClusterOperator was not checked",
            "none that was read names its namespace",
        );
    }
    for finding in cx.findings.supersede(Mark::START, |_| true) {
        cx.findings.add(Finding {
            is_note: true,
            confidence: finding.confidence.min(confidence::WEAK),
            ..finding
        });
    }
    true
}

/// Whether a namespace is among an operator's related objects, or is named after it.
fn manages(operator: &Custom, namespace: &str) -> bool {
    let name = namespace
        .trim_start_matches("openshift-")
        .trim_end_matches("-operator");
    let mut related = operator.list("status.relatedObjects").iter();
    operator.meta.name() == name
        || related.any(|item| item["resource"] == "namespaces" && item["name"] == namespace)
}
