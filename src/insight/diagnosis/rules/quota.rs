//! Rules for ResourceQuotas that prevent an object from being created.
//!
//! The API server rejects the request and records no event, so only the quota shows the reason.

use crate::{
    domain::{Key, Kind, Quantity, Workload},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{context::Context, findings::Finding, signal::field},
        spec::ports,
    },
};

/// Checks whether a quota leaves no room for a missing object, and returns the result. If so, the
/// quota is reported and outranks the cause that says only that the object is missing.
pub(crate) fn behind_missing(
    cx: &mut Context<'_>,
    kind: Kind,
    missing: &Key,
    shallow: &str,
    prior_evidence: &[Evidence],
) -> bool {
    let quotas = cx.inventory().quotas.in_namespace(&missing.namespace);
    let mut limits = quotas.flat_map(|quota| quota.hard.iter().map(move |limit| (quota, limit)));
    let full = limits.find_map(|(quota, (resource, hard))| {
        let used = quota.used.of(resource);
        let confidence = leaves_no_room(cx, kind, resource, used, hard)?;
        let used = amount(resource, used);
        let hard = amount(resource, hard);
        Some((
            quota,
            resource,
            format!("{used} of {hard} used"),
            confidence,
        ))
    });
    let Some((quota, resource, fill, confidence)) = full else {
        return false;
    };
    let object = Kind::Quota.at(&quota.meta.key);
    let used = field(&object, &format!("status.used[{resource}]"), &fill);
    let evidence = [&[used][..], prior_evidence].concat();
    let what = format!("{} {}", kind.as_str(), missing.name);
    cx.fail(
        format!("ResourceQuota {} leaves no room for {what}", quota.meta.key),
        fill.clone(),
    );
    let before = cx.findings.mark();
    let finding = Finding::new(causes::QUOTA_BLOCKS_OBJECT, &object, confidence)
        .evidence(evidence)
        .fact("missing", &what)
        .fact("resource", resource)
        .fact("fill", &fill);
    cx.report(finding);
    // `shallow` is a cause, or one of the runbooks of a cause.
    let is_missing = |found: &Finding| found.cause == shallow || found.runbook == shallow;
    cx.explain(is_missing, before, confidence::SUPPORTED);
    true
}

fn amount(resource: &str, quantity: Quantity) -> String {
    if resource.ends_with("requests.storage") && !quantity.is_zero() {
        quantity.in_manifest()
    } else {
        quantity.value().to_string()
    }
}

/// Returns the confidence that a quota limit rejected an object of this kind.
fn leaves_no_room(
    cx: &Context<'_>,
    kind: Kind,
    resource: &str,
    used: Quantity,
    hard: Quantity,
) -> Option<f64> {
    let limited = resource.rsplit('/').next().unwrap_or(resource);
    if limited == kind.resource().plural
        || kind == Kind::Claim && limited == "requests.storage" && used >= hard
    {
        return (used >= hard).then_some(confidence::STRONG);
    }
    if kind != Kind::Claim || limited != "requests.storage" {
        return None;
    }
    // The size of a missing PVC is unknown, but an unclaimed PV hints at it.
    let left = hard.minus(used);
    let mut waiting = cx
        .inventory()
        .volumes
        .iter()
        .filter(|volume| volume.claim.is_none());
    (left <= Quantity::whole(1 << 30) || waiting.any(|volume| volume.capacity > left))
        .then_some(confidence::SUPPORTED)
}

/// Checks the quotas for a Secret, ConfigMap or PVC that a finding reports as missing.
pub(crate) fn behind_finding(cx: &mut Context<'_>, found: &Finding) {
    for (cause, kind, fact) in MISSING {
        if found.cause != cause || found.confidence < confidence::POSSIBLE {
            continue;
        }
        let Some(name) = found.facts.get(fact) else {
            continue;
        };
        let key = Key::new(&found.object.key.namespace, name);
        if cx.inventory().exists(&kind.at(&key)).found().is_none() {
            behind_missing(cx, kind, &key, cause, &found.evidence);
        }
    }
}

/// Causes that name a missing object, with its kind and the fact that holds its name.
pub(crate) const MISSING: [(&str, Kind, &str); 3] = [
    (causes::PVC_MISSING, Kind::Claim, "claim"),
    (causes::MISSING_SECRET, Kind::Secret, "secret"),
    (causes::MISSING_CONFIGMAP, Kind::ConfigMap, "configmap"),
];

/// Reports a workload that serves a port but has no Service, in a namespace whose Service quota is
/// used up.
pub(crate) fn without_service(cx: &mut Context<'_>, workload: &Workload) -> bool {
    let namespace = workload.meta.namespace();
    let quota = cx.inventory().quotas.in_namespace(namespace).next();
    if quota.is_none() || !cx.is_read(Kind::Service, namespace) {
        return false;
    }
    let mut declared = workload
        .template
        .containers
        .iter()
        .flat_map(|container| &container.ports);
    let Some(port) = declared.find(|port| !ports::is_auxiliary(&port.name)) else {
        return false;
    };
    if workload.desired == 0
        || cx
            .index(namespace)
            .services(&workload.template_labels)
            .next()
            .is_some()
    {
        return false;
    }
    let evidence = [field(
        &workload.reference(),
        "spec.template.spec.containers[].ports",
        format!("{}, and no Service selects it", port.container),
    )];
    let found = behind_missing(cx, Kind::Service, &workload.meta.key, "", &evidence);
    cx.cap_confidence(causes::QUOTA_BLOCKS_OBJECT, confidence::POSSIBLE);
    found
}
