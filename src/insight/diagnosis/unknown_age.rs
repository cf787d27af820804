//! Objects of a dump without a clock that have no fault only because they seem new.

use std::sync::Arc;

use jiff::SignedDuration;

use super::{DiagnosisInput, engine::context::Context, gist, rules};
use crate::{
    domain::{ConditionStatus, Conditions, Health, Object, Pod, Time, join_truncated},
    insight::health::status::{self, Status},
    inventory::Inventory,
};

/// Maximum length of a quoted status.
const MAX_QUOTE_CHARS: usize = 200;
/// Maximum number of names in a message.
const MAX_NAMED: usize = 3;

/// Whether an object without a fault would have one if it were older. If so, records an unknown check.
/// `is_starting` says that it is a workload whose pods seem to be starting.
pub(super) fn examine(cx: &mut Context<'_>, object: &Object, is_starting: bool) -> bool {
    let input = cx.input;
    if !input.inventory.lacks_clock() {
        return false;
    }
    let Some(awaited) = awaited(input.inventory, object, input.now) else {
        return false;
    };
    let aged = DiagnosisInput {
        now: later(input.now),
        ..input
    };
    // Some objects wait as designed, such as a PVC for its first pod.
    let is_in_doubt =
        is_starting || rules::examine(&mut Context::new(aged, &Arc::default()), object);
    if is_in_doubt {
        let name = object.reference().short();
        cx.unknown(format!("the age of {name} is not known"), awaited);
    }
    is_in_doubt
}

/// Returns a time at which every grace period is over.
fn later(now: Time) -> Time {
    now.checked_add(SignedDuration::from_hours(1))
        .unwrap_or(now)
}

/// Says what an object waits for. Returns `None` if it does not wait.
pub(crate) fn awaited(inventory: &Inventory, object: &Object, now: Time) -> Option<String> {
    let controller = |state: &str| match state {
        "" => "its controller".to_owned(),
        state => format!("its controller: {state}"),
    };
    let what = match object {
        _ if object.meta().deleting.is_some() => match &object.meta().finalizers[..] {
            [] => "its deletion".to_owned(),
            finalizers => format!("finalizer {}", join_truncated(finalizers, MAX_NAMED)),
        },
        Object::Pod(pod) if !pod.is_ready() && !pod.is_finished() => awaited_by_pod(pod),
        Object::Claim(pvc) if pvc.phase == "Pending" => match pvc.class_name() {
            Some(class) if !class.is_empty() => format!("a volume of StorageClass {class}"),
            _ => "a volume".to_owned(),
        },
        Object::Claim(pvc) if pvc.requested > pvc.capacity => "its expansion".to_owned(),
        Object::Workload(own) if own.ready < own.desired => {
            format!("its pods: {}", own.ready_words())
        }
        Object::Service(own) if own.kind == "LoadBalancer" && own.balancer.is_empty() => {
            "an address".to_owned()
        }
        Object::Ingress(own) if own.addresses.is_empty() => "an address".to_owned(),
        Object::Custom(own) => match status::of(inventory, own, later(now)) {
            Status::Healthy => return None,
            Status::Failing(problems) => {
                let problem = problems.first()?;
                let text = gist(&problem.text, MAX_QUOTE_CHARS);
                controller(&format!("{} {text}", problem.name))
            }
            _ => controller(&status::summary(own)),
        },
        Object::App(app) if app.true_health() != Health::Healthy => {
            controller(app.true_health().as_str())
        }
        Object::Vm(vm) if vm.status != "Running" => controller(&vm.status),
        Object::Vmi(vmi) if vmi.phase != "Running" => controller(&vmi.phase),
        Object::Migration(own) if own.phase != "Succeeded" => controller(&own.phase),
        Object::DataVolume(own) if own.phase != "Succeeded" => controller(&own.phase),
        _ => return None,
    };
    Some(format!("waits for {what}"))
}

fn awaited_by_pod(pod: &Pod) -> String {
    let is_false = |kind: &str| {
        let condition = pod.conditions.as_slice().condition(kind);
        condition.is_some_and(|condition| condition.status == ConditionStatus::False)
    };
    if pod.node.is_none() {
        return "a node".into();
    }
    if is_false("PodReadyToStartContainers") {
        let mut pvcs: Vec<_> = pod.claims().map(|pvc| pvc.name).collect();
        pvcs.dedup();
        return match &pvcs[..] {
            [] => "its volumes or its network".into(),
            _ => format!("PVC {} or its network", join_truncated(&pvcs, MAX_NAMED)),
        };
    }
    let (statuses, noun) = if is_false("Initialized") {
        (&pod.init_statuses, "init container")
    } else {
        (&pod.statuses, "container")
    };
    let state = pod.status_word();
    match statuses.iter().find(|status| !status.ready) {
        Some(status) => format!("{noun} {} to be ready: {state}", status.name),
        None => format!("its containers: {state}"),
    }
}
