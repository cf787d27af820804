//! Checks on a workload request beyond scheduling: thresholds, StorageClass capacity, quotas and
//! incomplete data.

use super::{Answer, Level, Wish, classes, wish::mebi};
use crate::{
    domain::{Freshness, Kind, Profile, Quantity},
    inventory::Inventory,
};

/// Adds the warnings that follow from thresholds, storage, quotas and the visibility of pods.
pub(super) fn weigh(answer: &mut Answer, inventory: &Inventory, profile: &Profile, wish: &Wish) {
    let limits = &profile.thresholds;
    let [cpu, memory] = answer.share;
    if cpu.max(memory) >= limits.large_share {
        let text = format!("this will take {}", answer.consumes());
        answer.say(Level::Warning, text);
    }
    let sums = [
        ("CPU", answer.before.cpu, answer.after.cpu),
        ("memory", answer.before.memory, answer.after.memory),
    ];
    for (what, before, after) in sums {
        let share = after.requested_share();
        let level = Level::of(share, limits.cluster_warning, limits.cluster_critical);
        if level > Level::Ok {
            let percent = |share: Option<f64>| share.unwrap_or_default() * 100.0;
            let text = format!(
                "{:.0} % of the cluster's {what} would be requested, {:.0} % now",
                percent(share),
                percent(before.requested_share()),
            );
            answer.say(level, text);
        }
    }
    let full: Vec<String> = (answer.landings.iter())
        .filter(|one| one.count > 0 && one.after.level > Level::Ok)
        .map(|one| {
            let share = |share: Option<f64>| share.unwrap_or_default() * 100.0;
            let (cpu, memory) = (&one.after.cpu, &one.after.memory);
            format!(
                "{} would have {:.0} % of its CPU and {:.0} % of its memory requested",
                one.after.label,
                share(cpu.requested_share()),
                share(memory.requested_share())
            )
        })
        .collect();
    full.into_iter()
        .for_each(|text| answer.say(Level::Warning, text));
    weigh_storage(answer, inventory, profile, wish);
    weigh_quotas(answer, inventory, wish);
    if let Freshness::Partial(namespaces, _) = inventory.freshness(Kind::Pod) {
        let seen = namespaces.join(", ");
        let text =
            format!("only pods in {seen} are visible: actual requests are higher than counted here");
        answer.say(Level::Warning, text);
    }
}

/// Checks that the StorageClass exists and has enough capacity.
fn weigh_storage(answer: &mut Answer, inventory: &Inventory, profile: &Profile, wish: &Wish) {
    let Some((name, size)) = &wish.storage else {
        return;
    };
    let known = classes(inventory, profile);
    let Some(class) = known.iter().find(|class| class.class == *name) else {
        let names: Vec<&str> = known.iter().map(|class| &*class.class).collect();
        let (level, text) = if inventory.freshness(Kind::StorageClass).is_complete() {
            let text = format!(
                "StorageClass {name} not found; available: {}",
                names.join(", ")
            );
            (Level::Critical, text)
        } else {
            (Level::Warning, "StorageClasses could not be read".into())
        };
        return answer.say(level, text);
    };
    let wanted = size.times(i64::from(wish.count));
    if let Some((taken, all)) = class.fill {
        let whole = |bytes: u64| Quantity::whole(i64::try_from(bytes).unwrap_or(i64::MAX));
        let share = (whole(taken) + wanted).share_of(whole(all));
        let limits = &profile.thresholds;
        let level = Level::of(share, limits.storage_warning, limits.storage_critical);
        if level > Level::Ok {
            let percent = share.unwrap_or_default() * 100.0;
            answer.say(level, format!("{name} would be {percent:.0} % allocated"));
        }
    }
    let local = profile
        .storage
        .get(&**name)
        .is_some_and(|facts| facts.local);
    if local && wish.size.machine {
        let text = format!("a VM on {name} cannot migrate: its disk is local to one node");
        answer.say(Level::Warning, text);
    } else if local {
        let text = format!("a volume of {name} ties its pod to the node where it was provisioned");
        answer.say(Level::Ok, text);
    }
}

/// Checks the request against the ResourceQuotas of its namespace.
fn weigh_quotas(answer: &mut Answer, inventory: &Inventory, wish: &Wish) {
    let count = i64::from(wish.count);
    let [cpu, memory] = answer.each.map(|each| each.times(count));
    let storage = wish.storage.as_ref().map(|(_, size)| size.times(count));
    let wanted = [
        ("requests.cpu", Some(cpu)),
        ("cpu", Some(cpu)),
        ("requests.memory", Some(memory)),
        ("memory", Some(memory)),
        ("requests.storage", storage),
        ("pods", Some(Quantity::whole(count))),
    ];
    for quota in inventory.quotas.in_namespace(&wish.namespace) {
        for (resource, wanted) in &wanted {
            let (Some(hard), Some(wanted)) = (quota.hard.get(resource), *wanted) else {
                continue;
            };
            let left = hard - quota.used.of(resource);
            if wanted > left {
                let words = |amount: Quantity| match *resource {
                    "requests.cpu" | "cpu" | "pods" => amount.to_string(),
                    _ => mebi(amount),
                };
                let text = format!(
                    "quota {} has {} of {resource} left, but {} is requested",
                    quota.meta.key,
                    words(left.max(Quantity::ZERO)),
                    words(wanted)
                );
                answer.say(Level::Critical, text);
            }
        }
    }
}
