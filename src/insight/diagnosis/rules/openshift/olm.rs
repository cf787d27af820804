//! Subscriptions that OLM does not install: their OperatorGroups and their unpack Jobs.

use crate::{
    domain::{Conditions, Custom, Job, Object, ObjectRef, counted},
    insight::diagnosis::{
        causes, confidence,
        engine::{context::Context, findings::Finding, signal::field},
    },
    inventory::Inventory,
};

/// Seconds within which the objects of one installation are applied.
const APPLY_GRACE: i64 = 300;
const UNPACK_LABEL: &str = "operatorframework.io/bundle-unpack-ref";

/// Reports an unresolved Subscription whose namespace does not have exactly one OperatorGroup. OLM
/// says so only in its log. Returns whether there is a fault.
pub(crate) fn operator_groups(cx: &mut Context<'_>, object: &Custom) -> bool {
    let is_waiting = object.kind.starts_with("Subscription")
        && object.api_version.starts_with("operators.coreos.com/")
        && object.text("status.currentCSV").is_none_or(str::is_empty);
    if !is_waiting
        || object
            .meta
            .created
            .time()
            .is_some_and(|at| cx.is_newer_than(at, APPLY_GRACE))
    {
        return false;
    }
    let inventory = cx.inventory();
    let namespace = object.meta.namespace();
    if !inventory.is_listed("OperatorGroup") {
        cx.unknown("OperatorGroups were not checked", "they were not read");
        return false;
    }
    let groups = inventory
        .custom("OperatorGroup")
        .into_iter()
        .flat_map(|table| table.in_namespace(namespace));
    let names: Vec<&str> = groups.map(|group| &**group.meta.name()).collect();
    let count = counted(names.len(), "OperatorGroup");
    let listed = names.join(", ");
    let text = format!("{namespace} has {count}");
    cx.check(&text, names.len() == 1, &listed);
    if names.len() == 1 {
        return false;
    }
    let reference = object.reference();
    let evidence = vec![
        field(&reference, "(compared with its namespace)", text),
        field(&reference, "status.currentCSV", "none"),
    ];
    let cause = causes::SUBSCRIPTION_OPERATORGROUP_COUNT;
    let facts = [("count", &*count), ("groups", &*listed)];
    let finding = Finding::new(cause, &reference, confidence::STRONG)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
    true
}

/// Returns the failed unpack Jobs in the catalog namespace of a Subscription that reports one, or the
/// Subscriptions for such a Job. Neither names the other.
pub(crate) fn same_unpack(inventory: &Inventory, object: &ObjectRef) -> Vec<ObjectRef> {
    match inventory.object(object) {
        Some(Object::Job(job)) if is_failed_unpack(&job) => {
            let all = inventory.custom_objects();
            let waiting = all.filter(|other| failed_catalog(other) == Some(job.meta.namespace()));
            waiting.map(|other| other.reference()).collect()
        }
        Some(Object::Custom(custom)) => {
            let jobs = failed_catalog(&custom)
                .into_iter()
                .flat_map(|namespace| inventory.jobs.in_namespace(namespace));
            jobs.filter(|job| is_failed_unpack(job))
                .map(|job| job.reference())
                .collect()
        }
        _ => Vec::new(),
    }
}

fn is_failed_unpack(job: &Job) -> bool {
    job.meta.labels.has(UNPACK_LABEL) && job.conditions.as_slice().holds("Failed")
}

/// Returns the namespace of the catalog whose bundle could not be unpacked for a Subscription.
fn failed_catalog(subscription: &Custom) -> Option<&str> {
    let has_failed = subscription
        .conditions
        .as_slice()
        .holds("BundleUnpackFailed");
    has_failed.then(|| subscription.text("spec.sourceNamespace"))?
}
