//! OpenShift ClusterOperators, followed to the failing pods in their namespaces.

use crate::{
    domain::{Custom, ObjectRef},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{context::Context, findings::Finding},
        lookup::{
            conditions,
            pod_stage::{self, Stage},
        },
        rules,
    },
};

/// Maximum number of pods to examine per operator.
const MAX_PODS: usize = 4;

/// Examines the unhealthy pods in an operator's related namespaces.
pub(crate) fn operands(cx: &mut Context<'_>, operator: &Custom) {
    let inventory = cx.inventory();
    let reference = operator.reference();
    let related = operator.list("status.relatedObjects").iter();
    let unhealthy: Vec<ObjectRef> = related
        .filter(|related| related["resource"] == "namespaces")
        .filter_map(|related| related["name"].as_str())
        .flat_map(|namespace| inventory.pods.in_namespace(namespace))
        .filter(|pod| {
            !matches!(
                pod_stage::stage(cx, pod),
                Stage::Healthy | Stage::WithinGrace
            )
        })
        .take(MAX_PODS)
        .map(|pod| pod.reference())
        .collect();
    let before = cx.findings.mark();
    for pod in &unhealthy {
        rules::resource(cx, pod);
    }
    let evidence: Vec<Evidence> = operator
        .conditions
        .iter()
        .filter(|own| matches!(&*own.kind, "Available" | "Degraded") && own.is_bad())
        .map(|condition| conditions::signal(&reference, condition).evidence())
        .collect();
    let message = evidence.first().map(|first| first.quote.clone());
    let facts = [("message", message.as_deref().unwrap_or_default())];
    let cause = causes::CLUSTER_OPERATOR_DEGRADED;
    let finding = Finding::new(cause, &reference, confidence::SUPPORTED)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
    cx.explain(|found| found.cause == cause, before, confidence::POSSIBLE);
}
