//! What is lost with a claim or a volume, and what keeps it.

use super::{
    ImpactContext, ago,
    backup::{about, backup, tell},
    counted, names,
};
use crate::{
    domain::{Claim, Custom, Kind, PodSpec, Quantity, Time, Volume, VolumeSource, WorkloadKind},
    insight::capacity,
    redbutton::{Fact, Plan, Tier, Unsaved, Verb, Weight, model::verb::size},
};

/// Adds what becomes of a claim that goes.
pub(super) fn of_claim(plan: &mut Plan, cx: &ImpactContext<'_>, claim: &Claim) {
    users(plan, cx, claim);
    makers(plan, cx, claim);
    if !claim.volume.is_empty() {
        snapshots(plan, cx, claim);
    }
    of_data(plan, cx, claim);
}

/// Adds what becomes of the data of a claim that goes, and whether they could be had back.
pub(in crate::redbutton) fn of_data(plan: &mut Plan, cx: &ImpactContext<'_>, claim: &Claim) {
    let about = about(plan.verb, claim);
    if claim.volume.is_empty() {
        let text = format!("{about}there is no volume, so no data are lost");
        return plan.fact(Weight::Plain, text);
    }
    let volume = cx.inventory.volumes.find("", &claim.volume);
    let reclaim = volume.map_or("", |volume| &volume.reclaim);
    let data = format!(
        "{about}{}{} on {}",
        claim.capacity.bytes(),
        used(plan, cx, claim),
        claim.volume
    );
    let (weight, text, common) = match reclaim {
        "Retain" => (
            Weight::Plain,
            format!(
                "{data} stay (reclaim policy Retain), but a new claim does not find them by itself"
            ),
            "leave their data in the storage (reclaim policy Retain)",
        ),
        "" => (
            Weight::Unknown,
            format!("{data} may be deleted: the reclaim policy could not be read"),
            "may lose their data: the reclaim policies could not be read",
        ),
        _ => {
            plan.at_least(Tier::Catastrophe);
            (
                Weight::Loss,
                format!("{data} are deleted (reclaim policy {reclaim})"),
                "lose their data (reclaim policy Delete)",
            )
        }
    };
    tell(plan, Fact::new(weight, text), common);
    let unsaved = match reclaim {
        "Retain" => Unsaved::Stays,
        _ => Unsaved::Lost,
    };
    backup(plan, cx, claim, unsaved);
}

/// Pods that have it mounted, and ended ones, which hold it all the same.
fn users(plan: &mut Plan, cx: &ImpactContext<'_>, claim: &Claim) {
    cx.needs(plan, Kind::Pod, "pods");
    let (ended, live): (Vec<_>, Vec<_>) = cx
        .inventory
        .pods_of_claim(&claim.meta.key)
        .partition(|pod| pod.is_finished());
    let named = |pods: &[&std::sync::Arc<crate::domain::Pod>]| {
        let all: Vec<String> = pods
            .iter()
            .map(|pod| match pod.status_word().as_str() {
                "Running" => pod.meta.key.name.to_string(),
                other => format!("{} ({other})", pod.meta.key.name),
            })
            .collect();
        names(&all)
    };
    // Kubernetes keeps a claim only for pods that have a blade
    let is_held = live.iter().chain(&ended).any(|pod| pod.node.is_some());
    if !live.is_empty() && !is_held {
        let text = format!(
            "{} cannot start without it: {}",
            counted(live.len(), "pod"),
            named(&live)
        );
        let fact = Fact::new(Weight::Caution, text).of_several("are waited for by pods");
        plan.impact.push(fact);
    } else if !live.is_empty() {
        let text = format!("in use by {}: {}", counted(live.len(), "pod"), named(&live));
        let fact = Fact::new(Weight::Caution, text).of_several("are in use by pods");
        plan.impact.push(fact);
    }
    if !ended.is_empty() {
        plan.fact(
            Weight::Caution,
            format!("held by pods that have ended: {}", named(&ended)),
        );
    }
    if live.is_empty() && ended.is_empty() {
        plan.fact(Weight::Plain, "no pod uses it");
        at_rest(plan, cx, claim);
    } else if is_held && plan.verb == Verb::DeleteClaim {
        let text = "the claim stays Terminating until no pod uses it any more, and no new one can";
        let fact = Fact::new(Weight::Plain, text);
        plan.impact
            .push(fact.of_several("stay Terminating until no pod uses them any more"));
    }
}

/// What has no pod now, and needs the claim when it runs again.
fn at_rest(plan: &mut Plan, cx: &ImpactContext<'_>, claim: &Claim) {
    let (inventory, namespace) = (cx.inventory, claim.meta.namespace());
    let name = &claim.meta.key.name;
    let mounts = |template: &PodSpec| {
        let mut volumes = template.volumes.iter();
        volumes.any(
            |one| matches!(&one.source, VolumeSource::Claim { name: claim, .. } if claim == name),
        )
    };
    let kinds = [WorkloadKind::Deployment, WorkloadKind::StatefulSet];
    let workloads = kinds
        .iter()
        .flat_map(|kind| inventory.workloads(*kind).in_namespace(namespace))
        .filter(|one| mounts(&one.template))
        .map(|one| one.reference());
    let jobs = inventory.cron_jobs.in_namespace(namespace);
    let jobs = jobs
        .filter(|job| mounts(&job.template))
        .map(|job| Kind::CronJob.at(&job.meta.key));
    let machines = inventory.vms.in_namespace(namespace);
    let machines = machines
        .filter(|vm| {
            vm.spec
                .disks
                .iter()
                .any(|disk| disk.source.claim() == Some(name))
        })
        .map(|vm| Kind::Vm.at(&vm.meta.key));
    for one in workloads.chain(jobs).chain(machines) {
        let text = format!("{} {} needs it when it runs again", one.kind, one.key.name);
        plan.fact(Weight::Caution, text);
    }
}

/// Whoever makes an empty one again.
fn makers(plan: &mut Plan, cx: &ImpactContext<'_>, claim: &Claim) {
    if let Some(owner) = claim.meta.owners.first() {
        plan.fact(
            Weight::Caution,
            format!(
                "{} {} owns it and may make an empty one again",
                owner.kind, owner.name
            ),
        );
    }
    let sets = cx.inventory.workloads(WorkloadKind::StatefulSet);
    let name = &*claim.meta.key.name;
    let mut sets = sets.in_namespace(claim.meta.namespace());
    let set = sets.find(|set| set.number_of_claim(name).is_some());
    if let Some(set) = set {
        plan.fact(
            Weight::Caution,
            format!(
                "StatefulSet {} makes an empty one when its pod starts again",
                set.meta.key.name
            ),
        );
    }
}

/// How much of it is used, to be read after its size.
fn used(plan: &mut Plan, cx: &ImpactContext<'_>, claim: &Claim) -> String {
    match cx.inventory.volume_usage.get(&claim.meta.key) {
        Some(usage) => {
            let used = i64::try_from(usage.used).unwrap_or(i64::MAX);
            format!(" ({} used)", Quantity::whole(used).bytes())
        }
        None => {
            let about = about(plan.verb, claim);
            let text = format!("{about}how much of it is used: no running pod reports it");
            let several = "do not tell how much of them is used";
            tell(plan, Fact::new(Weight::Unknown, text), several);
            String::new()
        }
    }
}

/// Snapshots of it that are ready.
fn snapshots(plan: &mut Plan, cx: &ImpactContext<'_>, claim: &Claim) {
    if !cx.needs(plan, Kind::VolumeSnapshot, "volume snapshots") {
        return;
    }
    let taken: Vec<&std::sync::Arc<Custom>> = cx
        .inventory
        .custom(Kind::VolumeSnapshot.as_str())
        .into_iter()
        .flat_map(|table| table.in_namespace(claim.meta.namespace()))
        .filter(|one| {
            one.text("spec.source.persistentVolumeClaimName") == Some(&claim.meta.key.name)
                && one
                    .at("status.readyToUse")
                    .and_then(serde_json::Value::as_bool)
                    == Some(true)
        })
        .collect();
    let newest = taken
        .iter()
        .filter_map(|one| {
            let at = one.text("status.creationTime")?.parse::<Time>().ok()?;
            Some((at, &one.meta.key.name))
        })
        .max();
    plan.fact(
        Weight::Plain,
        match newest {
            Some((at, name)) => format!(
                "{} of the claim, the newest {name} {}",
                counted(taken.len(), "snapshot"),
                ago(at, cx.now)
            ),
            None => "there is no snapshot of the claim".into(),
        },
    );
    plan.fact(
        Weight::Unknown,
        "whether the storage keeps snapshots by itself: it is not asked",
    );
}

/// Adds what becomes of a claim that grows.
pub(super) fn of_growth(plan: &mut Plan, cx: &ImpactContext<'_>, claim: &Claim) {
    let wanted = match plan.verb {
        Verb::Expand(gib) => Quantity::whole(i64::from(gib) << 30),
        _ => return,
    };
    plan.fact(
        Weight::Caution,
        format!(
            "{} become {}; a claim never shrinks again",
            size(claim.capacity),
            size(wanted)
        ),
    );
    let class = claim
        .class_name()
        .and_then(|name| cx.inventory.classes.find("", name));
    match class.map(|class| class.expandable) {
        Some(true) => of_room(plan, cx, claim, wanted),
        Some(false) => plan.fact(Weight::Loss, "its storage class does not let claims grow"),
        None => plan.fact(
            Weight::Unknown,
            "whether its storage class lets claims grow",
        ),
    }
    if cx.inventory.pods_of_claim(&claim.meta.key).next().is_none() {
        plan.fact(
            Weight::Plain,
            "no pod uses it: its file system grows when one does",
        );
    }
}

/// Whether its storage has the room, as far as anything tells.
fn of_room(plan: &mut Plan, cx: &ImpactContext<'_>, claim: &Claim, wanted: Quantity) {
    let classes = capacity::classes(cx.inventory, cx.profile);
    let class = classes
        .iter()
        .find(|one| claim.class_name() == Some(&one.class));
    let Some((class, (taken, all))) = class.and_then(|one| Some((one, one.fill?))) else {
        let text = "whether the storage has the room: it is asked when it grows";
        return plan.fact(Weight::Unknown, text);
    };
    let amount = |bytes: u64| Quantity::whole(i64::try_from(bytes).unwrap_or(i64::MAX));
    let free = amount(all.saturating_sub(taken));
    let (name, all) = (&class.class, amount(all).bytes());
    let text = format!("{name} has {} of {all} free", free.bytes());
    if wanted - claim.capacity > free {
        plan.fact(Weight::Caution, format!("{text}, which is too little"));
    } else {
        plan.fact(Weight::Plain, text);
    }
}

/// Adds what becomes of a volume that goes.
pub(super) fn of_volume(plan: &mut Plan, cx: &ImpactContext<'_>, volume: &Volume) {
    let media = &cx.profile.media;
    let library = volume.backend.nfs().is_some_and(|(server, path)| {
        !media.server.is_empty() && server == media.server && path.starts_with(media.path.as_str())
    });
    if library {
        plan.fact(
            Weight::Loss,
            "this is the media library: its volume object is needed to mount it",
        );
    }
    let size = volume.capacity.bytes();
    let is_deleted = plan.verb == Verb::DeleteVolume;
    if !is_deleted {
        let text = format!("{size} may stay in the storage, and nothing points to them any more");
        plan.fact(Weight::Loss, text);
    } else if &*volume.reclaim == "Retain" {
        plan.fact(
            Weight::Plain,
            format!("{size} in the storage stay (reclaim policy Retain); only the object goes"),
        );
    } else {
        plan.fact(
            Weight::Loss,
            format!(
                "{size} in the storage are deleted with it (reclaim policy {})",
                volume.reclaim
            ),
        );
    }
    let Some((key, _)) = &volume.claim else {
        return plan.fact(Weight::Plain, "no claim is bound to it");
    };
    let bound = cx.inventory.claims.get(key);
    match bound {
        Some(claim) => {
            let text = if is_deleted {
                format!(
                    "the volume stays Terminating until claim {key}, which is bound to it, is gone"
                )
            } else {
                format!("claim {key} is bound to it, and loses it")
            };
            plan.fact(Weight::Caution, text);
            users(plan, cx, claim);
            if &*volume.reclaim != "Retain" {
                backup(plan, cx, claim, Unsaved::Lost);
            }
        }
        None if &*volume.reclaim == "Retain" => {
            plan.fact(Weight::Plain, format!("its claim {key} is gone"));
        }
        None => {
            plan.require_override(Unsaved::Lost);
            let text =
                format!("no backup: its claim {key} is gone, and backups are found by claims");
            plan.fact(Weight::Loss, text);
        }
    }
}
