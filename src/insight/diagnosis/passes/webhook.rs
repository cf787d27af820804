//! Follows an unavailable admission webhook to its configuration or its workload.

use std::sync::Arc;

use crate::{
    domain::Workload,
    insight::diagnosis::{engine::context::Context, lookup::workloads, rules::workload},
};

/// Follows the unavailable webhooks found so far to the workloads that serve them.
pub(crate) fn follow(cx: &mut Context<'_>) {
    to_configuration(cx);
    let blamed: Vec<(String, String)> = cx
        .findings
        .iter()
        .filter(|found| &*found.cause == "webhook-unavailable")
        .filter_map(|found| {
            Some((
                found.facts.get("service")?.clone(),
                found.facts.get("service_ns")?.clone(),
            ))
        })
        .collect();
    for (service, namespace) in blamed {
        let Some(service) = cx.inventory().services.find(&namespace, &service).cloned() else {
            continue;
        };
        for one in workloads::selected_by(cx, &namespace, &service.selector) {
            answers(cx, &one);
        }
    }
}

/// Checks whether a webhook's workload has a ready pod, and examines the workload if it has none.
fn answers(cx: &mut Context<'_>, one: &Arc<Workload>) {
    let object = one.reference();
    let name = object.short();
    cx.expect(
        one.ready > 0,
        format!("{name} has a ready pod"),
        format!("{name} has no ready pod"),
        one.ready_words(),
    );
    cx.support("webhook-unavailable", &[workloads::counts(one)]);
    if one.ready > 0 || one.desired == 0 {
        return;
    }
    let before = cx.findings.len();
    cx.descend(&object, |cx| {
        workload::examine(cx, one);
    });
    cx.demote_if_deeper("webhook-unavailable", before);
}

/// Attributes a missing webhook Service or an untrusted certificate to the webhook configuration,
/// where one fix covers everything that it blocks.
fn to_configuration(cx: &mut Context<'_>) {
    let inventory = cx.inventory();
    for found in cx.findings.iter_mut().filter(|found| {
        matches!(
            &*found.runbook,
            "webhook-service-missing" | "webhook-certificate-invalid"
        )
    }) {
        let tables = [
            "ValidatingWebhookConfiguration",
            "MutatingWebhookConfiguration",
        ]
        .map(|kind| inventory.custom(kind));
        let mut all = tables.into_iter().flatten().flat_map(|table| table.iter());
        let name = found.facts.get("hook").map(String::as_str);
        if let Some(own) = all.find(|one| {
            one.list("webhooks")
                .iter()
                .any(|hook| hook["name"].as_str() == name)
        }) {
            found.object = own.reference();
        }
    }
}
