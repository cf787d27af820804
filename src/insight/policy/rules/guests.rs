//! Backups of Proxmox VE guests.

use jiff::SignedDuration;

use super::storage::BACKUP_AGE;
use crate::{
    domain::{Archive, BackupGap, Guest, GuestBackup},
    insight::policy::{
        Finding, Severity, Unjudged, context::PolicyContext, finding_builder::ownerless_finding,
    },
    inventory::SourceId,
};

const RULE: &str = "storage-no-recent-backup";

/// Reports the guests without a recent usable backup, and the volumes that their backups lack.
pub(in crate::insight::policy) fn find(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let guests = needing_backup(cx);
    guests.filter_map(|guest| finding(cx, guest)).collect()
}

/// Reports the Proxmox VE installations whose guests or backups could not be read.
pub(in crate::insight::policy) fn not_checked(cx: &PolicyContext<'_>) -> Vec<Unjudged> {
    if cx.only_namespace.is_some() || cx.profile.policy.off.iter().any(|id| id == RULE) {
        return Vec::new();
    }
    let unread = cx.inventory.sources.keys().filter_map(|id| match id {
        SourceId::Proxmox(host) if !cx.inventory.proxmox.contains_key(host) => Some(host),
        _ => None,
    });
    let unknown = needing_backup(cx).filter(|guest| {
        guest.backup_status() == GuestBackup::Unknown || guest.archive == Archive::Unreadable
    });
    let mut hosts: Vec<_> = unread.chain(unknown.map(|guest| &guest.host)).collect();
    hosts.dedup();
    let gap = |host| Unjudged {
        why: format!("the guest backups of {host} could not be read"),
        rules: vec![RULE.into()],
    };
    hosts.into_iter().map(gap).collect()
}

/// Guests that start at boot, are kept running by HA, or have backups listed. They belong to no namespace.
fn needing_backup<'a>(cx: &'a PolicyContext<'_>) -> impl Iterator<Item = &'a Guest> {
    let states = cx
        .inventory
        .proxmox
        .values()
        .filter(|_| cx.only_namespace.is_none());
    let guests = states.flat_map(|state| &state.guests);
    guests.filter(|guest| {
        let is_in_use = guest.onboot == Some(true) || guest.should_run();
        !guest.template && (is_in_use || !guest.backups.is_empty())
    })
}

fn finding(cx: &PolicyContext<'_>, guest: &Guest) -> Option<Finding> {
    let mut volumes = guest.unsaved_volumes(&guest.archive);
    volumes.retain(|(_, gap)| *gap != BackupGap::ArchiveUnreadable);
    let partial = || {
        let mut finding = ownerless_finding(RULE, Severity::Medium, guest.reference());
        finding.why = "If such a volume is lost or rolled back, no backup restores it.".into();
        finding.fix.summary = "Set backup=1 on a mount point, or remove backup=0 from a disk, and back the guest up. Back up a bind mount on its host.".into();
        finding
    };
    let finding = no_backup(cx, guest).or_else(|| (!volumes.is_empty()).then(partial))?;
    let at = format!("volumes of {}", guest.name);
    let volumes = volumes.into_iter();
    Some(volumes.fold(finding, |finding, (volume, gap)| {
        finding.with_evidence(&at, format!("{volume} {gap}"))
    }))
}

fn no_backup(cx: &PolicyContext<'_>, guest: &Guest) -> Option<Finding> {
    let days = match cx.profile.backup_max_age_days {
        0 => BACKUP_AGE,
        days => days,
    };
    let max_age = SignedDuration::from_hours(24 * i64::from(days));
    let evidence = match guest.backup_status() {
        GuestBackup::Usable(at) if cx.now.duration_since(at) > max_age => {
            format!("the newest usable one is from {}", at.strftime("%Y-%m-%d"))
        }
        GuestBackup::Missing(defect) => GuestBackup::describe_missing(defect),
        GuestBackup::Usable(_) | GuestBackup::Unknown => return None,
    };
    let object = guest.reference();
    let mut finding = ownerless_finding(RULE, Severity::High, object)
        .with_evidence(format!("backups of {}", guest.name), evidence);
    finding.why = "If the guest's disks are lost, there is no recent backup to restore.".into();
    finding.fix.summary =
        "Add the guest to a backup job, or fix the job: pvesh get /cluster/backup".into();
    Some(finding)
}
