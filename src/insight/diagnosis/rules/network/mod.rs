//! Rules for faults in which every pod is ready, but objects are inconsistent with each other.

pub(crate) mod dns;
pub(crate) mod egress;
mod ingress_to_route;
pub(crate) mod listening;
pub(crate) mod load_balancer;
pub(crate) mod network_policy;
pub(crate) mod routes;
pub(crate) mod selector;
pub(crate) mod service;
pub(crate) mod target_port;
mod traffic;
pub(crate) mod usage;

use crate::{
    domain::ObjectRef,
    insight::diagnosis::{
        Evidence,
        engine::{comparison::Comparison, context::Context, findings::Finding},
    },
};

/// Reports a cause whose first two quotes contradict each other. Without a confidence, it is only a
/// note. Returns whether it is a fault.
fn report_pair(
    cx: &mut Context<'_>,
    cause: &str,
    object: &ObjectRef,
    confidence: Option<f64>,
    evidence: Vec<Evidence>,
    facts: &[(&str, &str)],
) -> bool {
    let pair = evidence.first().cloned().zip(evidence.get(1).cloned());
    let values = pair.and_then(|(one, other)| Comparison::between(one, other));
    match confidence {
        Some(confidence) => cx.report(
            Finding::new(cause, object, confidence)
                .evidence(evidence)
                .facts(facts)
                .confirmed_by(values),
        ),
        None => cx.report(Finding::note(cause, object).evidence(evidence).facts(facts)),
    }
    confidence.is_some()
}
