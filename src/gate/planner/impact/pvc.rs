//! The impact of deleting or expanding a PVC, and of deleting a PV.

use super::{
    backup::{of_backup, of_unbound, prefix, push, short_name, subject},
    context::ImpactContext,
    format::names,
    kept,
};
use crate::{
    domain::{Claim, Key, Kind, Lookup, Quantity, Volume, WorkloadKind, counted},
    gate::{
        DataAtRisk, ImpactLevel, ImpactLine, OperationPlan, Tier,
        model::{data_effect::Exposure, prediction::Prediction},
        operation::{Operation, StorageOperation, kubernetes::storage::size},
    },
    insight::{
        capacity,
        volumes::{
            keeping::{self, PROVISIONED_BY, class::NO_PROVISIONER},
            released::describe_release,
            terminating::mounted_by,
        },
    },
};

/// Adds the impact of deleting a PVC.
pub(in crate::gate) fn of_claim(plan: &mut OperationPlan, cx: &ImpactContext<'_>, claim: &Claim) {
    let stays_unbound = stays_unbound(plan, cx, claim);
    if stays_unbound {
        plan.predict(Kind::Claim.at(&claim.meta.key), Prediction::Unbound);
    }
    users(plan, cx, claim);
    if !stays_unbound {
        recreators(plan, cx, claim);
    }
    of_data(plan, cx, claim);
}

/// Adds what happens to the data of a deleted PVC, and whether it is in a backup. Every path that
/// deletes a PVC ends here.
pub(super) fn of_data(plan: &mut OperationPlan, cx: &ImpactContext<'_>, claim: &Claim) {
    if plan.deleted_pvcs().any(|known| known.pvc == claim.meta.key) {
        return;
    }
    if claim.volume.is_empty() {
        return of_unbound(plan, claim);
    }
    if kept::of_spared(plan, cx, claim) || kept::of_left_alone(plan, cx, claim) {
        return;
    }
    let prefix = prefix(plan.operation, claim);
    let size = claim.capacity.bytes();
    let used = used(plan, cx, claim);
    let data = format!("{prefix}{size}{used} on {}", claim.volume);
    if kept::of_staying(plan, cx, claim, &data) {
        return;
    }
    let subject = subject(plan.operation, claim);
    let name = short_name(cx, claim);
    let amount = used_space(cx, claim).unwrap_or_else(|| format!("up to {size}"));
    let (line, several) = match cx.inventory.volumes.find("", &claim.volume) {
        Some(pv) if !pv.reclaim.is_empty() => {
            plan.raise_tier(Tier::Catastrophe);
            let text = format!("{data} are deleted (reclaim policy {})", pv.reclaim);
            let place = if prefix.is_empty() {
                String::new()
            } else {
                format!(" in {subject}")
            };
            let line = ImpactLine::new(ImpactLevel::Loss, text)
                .with_brief(format!("{amount} of data{place} is deleted"))
                .listed("the data of these PVCs is deleted", name);
            (line, "lose their data (reclaim policy Delete)")
        }
        _ => {
            let reason = "the reclaim policy could not be read";
            let line = ImpactLine::new(
                ImpactLevel::Unknown,
                format!("{data} may be deleted: {reason}"),
            )
            .with_brief(format!("{subject} may lose {amount} of data: {reason}"));
            (
                line,
                "may lose their data: the reclaim policies could not be read",
            )
        }
    };
    push(plan, line, several);
    of_backup(plan, cx, claim, DataAtRisk::Lost);
    kept::offer_for(plan, cx.inventory, claim);
}

/// Adds the pods that use the PVC. Finished pods block its deletion too.
fn users(plan: &mut OperationPlan, cx: &ImpactContext<'_>, claim: &Claim) {
    let are_pods_read = cx.require_kind(plan, Kind::Pod, "pods");
    let (finished, live): (Vec<_>, Vec<_>) = cx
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
    // Kubernetes protects a PVC only for pods that are scheduled
    let is_protected = live.iter().chain(&finished).any(|pod| pod.node.is_some());
    if !live.is_empty() && !is_protected {
        let text = format!(
            "{} cannot start without it: {}",
            counted(live.len(), "pod"),
            named(&live)
        );
        let fact =
            ImpactLine::new(ImpactLevel::Caution, text).with_plural("are needed by pending pods");
        plan.impact.push(fact);
    } else if !live.is_empty() {
        let text = format!(
            "it is in use by {}: {}",
            counted(live.len(), "pod"),
            named(&live)
        );
        let fact = ImpactLine::new(ImpactLevel::Caution, text).with_plural("are in use by pods");
        plan.impact.push(fact);
    }
    if !finished.is_empty() {
        plan.add_impact(
            ImpactLevel::Caution,
            format!("finished pods block its deletion: {}", named(&finished)),
        );
    }
    if live.is_empty() && finished.is_empty() {
        if are_pods_read {
            plan.add_impact(ImpactLevel::Plain, "no pod uses it");
        }
        stopped_users(plan, cx, claim);
    } else if is_protected && plan.operation == Operation::Storage(StorageOperation::DeletePvc) {
        let text = "the PVC stays Terminating until no pod uses it, and new pods cannot mount it";
        let fact = ImpactLine::new(ImpactLevel::Plain, text).with_brief(
            "it stays Terminating until no pod uses it. Once sent, that cannot be stopped",
        );
        plan.impact
            .push(fact.with_plural("stay Terminating until no pod uses them"));
    }
}

/// Adds the workloads and VMs that have no pod now but need the PVC when they run again.
fn stopped_users(plan: &mut OperationPlan, cx: &ImpactContext<'_>, claim: &Claim) {
    for item in mounted_by(cx.inventory, &claim.meta.key) {
        let text = format!(
            "{} {} needs it when it runs again",
            item.kind, item.key.name
        );
        plan.add_impact(ImpactLevel::Caution, text);
    }
}

/// Whether a PVC leaves a Released volume, and would get no other if it were created again.
fn stays_unbound(plan: &mut OperationPlan, cx: &ImpactContext<'_>, pvc: &Claim) -> bool {
    let inventory = cx.inventory;
    let Some(pv) = inventory.volumes.find("", &pvc.volume) else {
        return false;
    };
    let provisions = match inventory.look_up(
        Kind::StorageClass,
        &inventory.classes,
        &Key::new("", &pv.class),
    ) {
        Lookup::Found(class) => class.provisioner != NO_PROVISIONER,
        Lookup::Absent => false,
        Lookup::NotRead(_) => !pv.class.is_empty(),
    };
    let is_spare = |other: &Volume| {
        other.claim.is_none() && other.class == pv.class && other.capacity >= pvc.requested
    };
    let marks = &pvc.meta.annotations;
    let names_static_pv = !pv.meta.annotations.has(PROVISIONED_BY)
        && marks.has("pv.kubernetes.io/bind-completed")
        && !marks.has("pv.kubernetes.io/bound-by-controller");
    let has_other = provisions || inventory.volumes.iter().any(|other| is_spare(other));
    (names_static_pv || !has_other)
        && kept::exposure_in(plan, inventory, pvc) <= Exposure::KeptFirst
}

/// Adds the controllers that recreate the PVC empty.
fn recreators(plan: &mut OperationPlan, cx: &ImpactContext<'_>, claim: &Claim) {
    if let Some(owner) = claim.meta.owners.first() {
        plan.add_impact(
            ImpactLevel::Caution,
            format!(
                "{} {} owns it and may recreate it empty",
                owner.kind, owner.name
            ),
        );
    }
    let sets = cx.inventory.workloads(WorkloadKind::StatefulSet);
    let name = &*claim.meta.key.name;
    let mut sets = sets.in_namespace(claim.meta.namespace());
    let set = sets.find(|set| set.number_of_claim(name).is_some());
    if let Some(set) = set {
        plan.add_impact(
            ImpactLevel::Caution,
            format!(
                "StatefulSet {} recreates it empty when its pod starts again",
                set.meta.key.name
            ),
        );
    }
}

fn used_space(cx: &ImpactContext<'_>, claim: &Claim) -> Option<String> {
    let used = cx.inventory.volume_usage.get(&claim.meta.key)?.used;
    Some(Quantity::whole(i64::try_from(used).unwrap_or(i64::MAX)).bytes())
}

/// Formats the used space of a PVC, as a suffix to its size.
fn used(plan: &mut OperationPlan, cx: &ImpactContext<'_>, claim: &Claim) -> String {
    match used_space(cx, claim) {
        Some(used) => format!(" ({used} used)"),
        None => {
            let prefix = prefix(plan.operation, claim);
            let text = format!("{prefix}used space: no running pod reports it");
            let several = "do not report their used space";
            push(
                plan,
                ImpactLine::new(ImpactLevel::Unknown, text).in_details(),
                several,
            );
            String::new()
        }
    }
}

/// Adds the impact of expanding a PVC.
pub(in crate::gate) fn of_expansion(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    claim: &Claim,
    wanted: Quantity,
) {
    plan.impact.push(
        ImpactLine::new(
            ImpactLevel::Caution,
            format!(
                "{} become {}; a PVC cannot be shrunk",
                size(claim.capacity),
                size(wanted)
            ),
        )
        .with_brief(format!(
            "it grows from {} to {}",
            size(claim.capacity),
            size(wanted)
        )),
    );
    let class = claim
        .class_name()
        .and_then(|name| cx.inventory.classes.find("", name));
    match class.map(|class| class.expandable) {
        Some(true) => of_free_space(plan, cx, claim, wanted),
        Some(false) => plan.add_impact(
            ImpactLevel::Loss,
            "its StorageClass does not allow volume expansion",
        ),
        None => plan.add_impact(
            ImpactLevel::Unknown,
            "whether its StorageClass allows volume expansion",
        ),
    }
    if cx.inventory.pods_of_claim(&claim.meta.key).next().is_none() {
        plan.add_impact(
            ImpactLevel::Plain,
            "no pod uses it: its file system grows when one does",
        );
    }
}

/// Adds whether the storage has enough free space, if that is known.
fn of_free_space(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    claim: &Claim,
    wanted: Quantity,
) {
    let classes = capacity::classes(cx.inventory, cx.profile);
    let class = classes
        .iter()
        .find(|item| claim.class_name() == Some(&item.class));
    let Some((class, (used, total))) = class.and_then(|item| Some((item, item.fill?))) else {
        let text = "whether the storage has enough free space";
        return plan.add_impact(ImpactLevel::Unknown, text);
    };
    let amount = |bytes: u64| Quantity::whole(i64::try_from(bytes).unwrap_or(i64::MAX));
    let free = amount(total.saturating_sub(used));
    let name = &class.class;
    let total_text = amount(total).bytes();
    let text = format!(
        "StorageClass {name} has {} of {total_text} free",
        free.bytes()
    );
    if wanted - claim.capacity > free {
        plan.add_impact(ImpactLevel::Caution, format!("{text}, which is too little"));
    } else {
        plan.add_detail(text);
    }
}

/// Adds the impact of deleting a PV.
pub(in crate::gate) fn of_volume(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    volume: &Volume,
) {
    let media = &cx.profile.media;
    let library = volume.backend.nfs().is_some_and(|(server, path)| {
        !media.server.is_empty() && server == media.server && path.starts_with(media.path.as_str())
    });
    if library {
        plan.add_impact(
            ImpactLevel::Loss,
            "this is the media library: its PV is needed to mount it",
        );
    }
    let size = volume.capacity.bytes();
    let is_deleted = !plan.operation.removes_finalizers();
    let is_kept = kept::will_be_kept(plan, cx.inventory, volume);
    if !is_deleted {
        let text = format!("{size} may stay in the storage, with nothing referring to them");
        plan.add_impact(ImpactLevel::Loss, text);
    } else if is_kept {
        let why = if keeping::is_kept(volume) {
            "reclaim policy Retain"
        } else {
            "redbutton sets Retain first"
        };
        plan.impact.push(
            ImpactLine::new(
                ImpactLevel::Plain,
                format!("{size} in the storage stay ({why}); only the PV is deleted"),
            )
            .with_brief(format!(
                "only the PV is deleted: its data ({size}) stays in the storage"
            )),
        );
        kept::of_manifest(plan, cx.inventory);
    } else {
        plan.impact.push(
            ImpactLine::new(
                ImpactLevel::Loss,
                format!(
                    "{size} in the storage are deleted with it (reclaim policy {})",
                    volume.reclaim
                ),
            )
            .with_brief(format!("up to {size} of data is deleted with it")),
        );
    }
    let Some((key, uid)) = &volume.claim else {
        return plan.add_impact(ImpactLevel::Plain, "no PVC is bound to it");
    };
    // a Released PV still names its old PVC, and a new PVC of that name has other data
    let bound = cx.inventory.claims.get(key).filter(|claim| {
        claim.volume == volume.meta.key.name
            || (claim.volume.is_empty() && (uid.is_empty() || *uid == claim.meta.uid))
    });
    match bound {
        Some(claim) => {
            let text = if is_deleted {
                format!(
                    "the deletion waits, and cannot be cancelled: the PV stays Terminating until PVC {key}, which is bound to it, is deleted"
                )
            } else {
                format!("PVC {key} is bound to it, and loses it")
            };
            plan.add_impact(ImpactLevel::Caution, text);
            users(plan, cx, claim);
            if !is_kept {
                of_backup(plan, cx, claim, DataAtRisk::Lost);
                kept::offer_for(plan, cx.inventory, claim);
            }
        }
        None if is_kept => {
            plan.add_impact(
                ImpactLevel::Plain,
                format!(
                    "its PVC {key} no longer exists ({})",
                    describe_release(volume, None)
                ),
            );
        }
        None => {
            plan.require_override(DataAtRisk::Lost);
            let text = format!(
                "no backup: its PVC {key} no longer exists, and backups are looked up by PVC"
            );
            plan.add_impact(ImpactLevel::Loss, text);
        }
    }
}
