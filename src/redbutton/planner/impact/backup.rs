//! Whether Velero has the data of a claim: no backup, no delete, unless it is overridden in words.

use serde_json::Value;

use super::{ImpactContext, ago};
use crate::{
    domain::{Claim, Custom, Freshness, Kind, Pod, Time, VolumeSource},
    insight::backup::{all, began, ended, expired, holds, is_good, names_namespace, phase},
    redbutton::{Fact, Plan, Unsaved, Verb, Weight},
};

/// Adds the last backup that holds a claim. Without one that is good enough the plan lacks it, and
/// `unsaved` says what becomes of the data.
pub(in crate::redbutton) fn backup(
    plan: &mut Plan,
    cx: &ImpactContext<'_>,
    claim: &Claim,
    unsaved: Unsaved,
) {
    let freshness = cx.inventory.freshness(Kind::Backup);
    if !freshness.has_rows() {
        let why = match freshness {
            Freshness::NotInstalled => "this cluster has no Velero",
            Freshness::Forbidden(_) => "Velero's backups may not be read",
            _ => "Velero's backups could not be read",
        };
        return lacks(plan, claim, unsaved, why);
    }
    if !freshness.is_complete() {
        plan.fact(Weight::Unknown, "Velero's backups are not as of now");
    }
    let all = || all(cx.inventory);
    let good = all()
        .filter(|one| is_good(one, claim, cx.now))
        .max_by_key(|one| ended(one));
    match good.and_then(|one| Some((one, ended(one)?))) {
        Some((one, at)) => of_good(plan, cx, claim, (one, at, unsaved)),
        None => lacks(plan, claim, unsaved, &nearest(all(), claim, cx.now)),
    }
    let newest_try = all()
        .filter(|one| holds(one, claim).is_ok())
        .max_by_key(|one| began(one));
    if let Some(one) = newest_try.filter(|one| !matches!(phase(one), "Completed" | "")) {
        let (name, phase) = (&one.meta.key.name, phase(one));
        plan.fact(
            Weight::Caution,
            format!(
                "{}the newest Velero backup, {name}, is {phase}",
                about(plan.verb, claim)
            ),
        );
    }
}

/// Adds a fact about a claim. What several have in common is said once where they are what the change is done
/// to, and not where they go with something else.
pub(super) fn tell(plan: &mut Plan, fact: Fact, several: &str) {
    plan.impact.push(match plan.verb {
        Verb::DeleteClaim => fact.of_several(several),
        _ => fact,
    });
}

/// What a line about a claim begins with, where the change is not one of that claim alone.
pub(super) fn about(verb: Verb, claim: &Claim) -> String {
    match verb {
        Verb::DeleteClaim => String::new(),
        _ => format!("claim {}: ", claim.meta.key.name),
    }
}

/// Adds the last good backup, and whether it is good enough.
fn of_good(
    plan: &mut Plan,
    cx: &ImpactContext<'_>,
    claim: &Claim,
    (backup, at, unsaved): (&Custom, Time, Unsaved),
) {
    let name = &backup.meta.key.name;
    let when = ago(at, cx.now);
    let limit = cx.profile.backup_max_age_days;
    if limit > 0 && cx.now.duration_since(at).as_hours() > 24 * i64::from(limit) {
        let why = format!(
            "the last Velero backup, {name}, is of {when}; more than {limit} days do not count"
        );
        lacks(plan, claim, unsaved, &why);
    } else {
        let about = about(plan.verb, claim);
        let text = format!("{about}last Velero backup: {name}, Completed {when}");
        let fact = Fact::new(Weight::Plain, text);
        tell(plan, fact, "have a Velero backup");
    }
    if let Some(why) = lacks_data(cx, backup, claim) {
        lacks(plan, claim, unsaved, &format!("Velero backup {name} {why}"));
    }
}

/// Without a backup nothing is deleted: says why none counts.
fn lacks(plan: &mut Plan, claim: &Claim, unsaved: Unsaved, why: &str) {
    plan.require_override(unsaved);
    let text = format!("{}no backup: {why}", about(plan.verb, claim));
    let fact = Fact::new(Weight::Loss, text);
    tell(plan, fact, "have no backup that counts");
}

/// Why no backup is good enough: what is wrong with the one that came nearest.
fn nearest<'a>(all: impl Iterator<Item = &'a Custom>, claim: &Claim, now: Time) -> String {
    let namespace = claim.meta.namespace();
    let near = all
        .filter(|one| names_namespace(one, namespace))
        .max_by_key(|one| began(one));
    let Some(one) = near else {
        return format!("no Velero backup names namespace {namespace}");
    };
    let why = match holds(one, claim) {
        Err(why) => why.to_owned(),
        Ok(()) if expired(one, now) => "has expired".into(),
        Ok(()) => format!("is {}", phase(one)),
    };
    format!("Velero backup {} {why}", one.meta.key.name)
}

/// Whether the data themselves are in a backup: it counts volume snapshots, or Velero copies files from
/// the pods that use the claim, all of them or those that an annotation names. Else why not.
fn lacks_data(cx: &ImpactContext<'_>, backup: &Custom, claim: &Claim) -> Option<&'static str> {
    const TAKEN: [&str; 3] = [
        "status.volumeSnapshotsCompleted",
        "status.csiVolumeSnapshotsCompleted",
        "status.backupItemOperationsCompleted",
    ];
    let count = |path: &str| backup.at(path).and_then(Value::as_i64).unwrap_or(0);
    if TAKEN.into_iter().any(|path| count(path) > 0) {
        return None;
    }
    let all_files = backup.at("spec.defaultVolumesToFsBackup") == Some(&Value::Bool(true));
    let listed = |pod: &Pod, annotation: &str| {
        let names = pod.meta.annotations.get(annotation);
        let mut volumes = pod.spec.volumes.iter().filter(|volume| {
            matches!(&volume.source, VolumeSource::Claim { name, .. } if *name == claim.meta.key.name)
        });
        names.is_some_and(|names| {
            volumes.any(|volume| names.split(',').any(|one| one.trim() == &*volume.name))
        })
    };
    let mut pods = cx.inventory.pods_of_claim(&claim.meta.key).peekable();
    if all_files && pods.peek().is_none() {
        return Some("copies files only of claims that a pod uses, and none uses this one now");
    }
    let copied = pods.any(|pod| {
        if all_files {
            !listed(pod, "backup.velero.io/backup-volumes-excludes")
        } else {
            listed(pod, "backup.velero.io/backup-volumes")
        }
    });
    (!copied).then_some("has its manifest only: no volume snapshot, no copy of its files")
}
