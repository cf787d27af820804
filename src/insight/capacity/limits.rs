//! Checks on a workload request beyond scheduling: thresholds, StorageClass capacity, quotas and
//! incomplete data.

use super::{Answer, Level, WorkloadRequest, classes, request::format_bytes};
use crate::{
    domain::{Freshness, Kind, Profile, Quantity},
    inventory::Inventory,
};

/// Adds the warnings that follow from thresholds, storage, quotas and the visibility of pods.
pub(super) fn check_limits(
    answer: &mut Answer,
    inventory: &Inventory,
    profile: &Profile,
    request: &WorkloadRequest,
) {
    let limits = &profile.thresholds;
    let [cpu, memory] = answer.share;
    if cpu.max(memory) >= limits.large_share {
        let text = format!("this will take {}", answer.consumes());
        answer.add_reason(Level::Warning, text);
    }
    let sums = [
        ("CPU", answer.before.cpu, answer.after.cpu),
        ("memory", answer.before.memory, answer.after.memory),
    ];
    for (resource, before, after) in sums {
        let share = after.requested_share();
        let level = Level::of(share, limits.cluster_warning, limits.cluster_critical);
        if level > Level::Ok {
            let percent = |share: Option<f64>| share.unwrap_or_default() * 100.0;
            let text = format!(
                "{:.0}% of the cluster's {resource} would be requested, {:.0}% now",
                percent(share),
                percent(before.requested_share()),
            );
            answer.add_reason(level, text);
        }
    }
    let full: Vec<String> = answer
        .landings
        .iter()
        .filter(|placement| placement.count > 0 && placement.after.level > Level::Ok)
        .map(|placement| {
            let share = |share: Option<f64>| share.unwrap_or_default() * 100.0;
            let cpu = &placement.after.cpu;
            let memory = &placement.after.memory;
            format!(
                "{} would have {:.0}% of its CPU and {:.0}% of its memory requested",
                placement.after.label,
                share(cpu.requested_share()),
                share(memory.requested_share())
            )
        })
        .collect();
    full.into_iter()
        .for_each(|text| answer.add_reason(Level::Warning, text));
    check_storage(answer, inventory, profile, request);
    check_quotas(answer, inventory, request);
    if let Freshness::Partial(namespaces, _) = inventory.freshness(Kind::Pod) {
        let visible = namespaces.join(", ");
        let text = format!(
            "only pods in {visible} are visible: actual requests are higher than counted here"
        );
        answer.add_reason(Level::Warning, text);
    }
}

/// Checks that the StorageClass exists and has enough capacity.
fn check_storage(
    answer: &mut Answer,
    inventory: &Inventory,
    profile: &Profile,
    request: &WorkloadRequest,
) {
    let Some((name, size)) = &request.storage else {
        return;
    };
    let all_classes = classes(inventory, profile);
    let Some(class) = all_classes.iter().find(|class| class.class == *name) else {
        let names: Vec<&str> = all_classes.iter().map(|class| &*class.class).collect();
        let (level, text) = if inventory.freshness(Kind::StorageClass).is_complete() {
            let available = match names.as_slice() {
                [] => "none".into(),
                names => names.join(", "),
            };
            let text = format!("StorageClass {name} not found; available: {available}");
            (Level::Critical, text)
        } else {
            (Level::Warning, "StorageClasses could not be read".into())
        };
        return answer.add_reason(level, text);
    };
    let requested = size.times(i64::from(request.count));
    if let Some((used, total)) = class.fill {
        let whole = |bytes: u64| Quantity::whole(i64::try_from(bytes).unwrap_or(i64::MAX));
        let share = (whole(used) + requested).share_of(whole(total));
        let limits = &profile.thresholds;
        let level = Level::of(share, limits.storage_warning, limits.storage_critical);
        if level > Level::Ok {
            let percent = share.unwrap_or_default() * 100.0;
            answer.add_reason(level, format!("{name} would be {percent:.0}% allocated"));
        }
    }
    let local = profile
        .storage
        .get(&**name)
        .is_some_and(|facts| facts.local);
    if local && request.size.is_vm {
        let text = format!("a VM on {name} cannot migrate: its disk is local to one node");
        answer.add_reason(Level::Warning, text);
    } else if local {
        let text = format!("a volume of {name} ties its pod to the node where it was provisioned");
        answer.add_reason(Level::Ok, text);
    }
}

/// Checks the request against the ResourceQuotas of its namespace.
fn check_quotas(answer: &mut Answer, inventory: &Inventory, request: &WorkloadRequest) {
    let count = i64::from(request.count);
    let [cpu, memory] = answer.each.map(|each| each.times(count));
    let storage = request.storage.as_ref().map(|(_, size)| size.times(count));
    let wanted = [
        ("requests.cpu", Some(cpu)),
        ("cpu", Some(cpu)),
        ("requests.memory", Some(memory)),
        ("memory", Some(memory)),
        ("requests.storage", storage),
        ("pods", Some(Quantity::whole(count))),
    ];
    for quota in inventory.quotas.in_namespace(&request.namespace) {
        for (resource, wanted) in &wanted {
            let (Some(hard), Some(wanted)) = (quota.hard.get(resource), *wanted) else {
                continue;
            };
            let left = hard - quota.used.of(resource);
            if wanted > left {
                let format_amount = |amount: Quantity| match *resource {
                    "requests.cpu" | "cpu" | "pods" => amount.to_string(),
                    _ => format_bytes(amount),
                };
                let text = format!(
                    "quota {} has {} of {resource} left, but {} is requested",
                    quota.meta.key,
                    format_amount(left.max(Quantity::ZERO)),
                    format_amount(wanted)
                );
                answer.add_reason(Level::Critical, text);
            }
        }
    }
}
