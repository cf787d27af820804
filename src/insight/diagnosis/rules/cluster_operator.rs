//! OpenShift ClusterOperators, followed to the failing pods in their namespaces.

use crate::{
    domain::Custom,
    insight::diagnosis::{
        engine::{context::Context, signal},
        lookup::pod_stage::{self, Stage},
        rules::pod,
    },
};

/// Maximum number of pods to examine per operator.
const MOST_PODS: usize = 4;

/// Examines the unhealthy pods in an operator's related namespaces.
pub(crate) fn operands(cx: &mut Context<'_>, operator: &Custom) {
    let namespaces: Vec<&str> = operator
        .list("status.relatedObjects")
        .iter()
        .filter(|one| one["resource"] == "namespaces")
        .filter_map(|one| one["name"].as_str())
        .collect();
    let reference = operator.reference();
    let before = cx.findings.len();
    let mut looked = 0;
    for namespace in namespaces {
        let pods: Vec<_> = cx
            .inventory()
            .pods
            .in_namespace(namespace)
            .cloned()
            .collect();
        for one in pods {
            if looked == MOST_PODS
                || matches!(pod_stage::stage(cx, &one), Stage::Well | Stage::Young)
            {
                continue;
            }
            looked += 1;
            cx.descend(&one.reference(), |cx| {
                pod::examine(cx, &one);
            });
        }
    }
    let deeper = cx.findings[before..]
        .iter()
        .any(|found| !found.symptom && found.confidence >= 0.5);
    let conditions = operator.conditions.iter().filter(|one| {
        let bad = match &*one.kind {
            "Available" => crate::domain::Truth::False,
            "Degraded" => crate::domain::Truth::True,
            _ => return false,
        };
        one.status == bad
    });
    let mut evidence = Vec::new();
    let mut said = String::new();
    for one in conditions {
        let path = format!("status.conditions[{}].message", one.kind);
        let text = format!("{}: {}", one.reason, one.message);
        if said.is_empty() {
            said.clone_from(&text);
        }
        evidence.push(signal::field(&reference, &path, text));
    }
    cx.report(
        "cluster-operator-degraded",
        &reference,
        if deeper { 0.5 } else { 0.7 },
        evidence,
        &[("message", &said)],
    );
}
