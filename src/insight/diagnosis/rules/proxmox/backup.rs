//! Judges the backup jobs of Proxmox VE for each guest.

use std::collections::BTreeSet;

use super::{
    error::{self, PveError},
    guest, host,
    setting::Setting,
    storage, task,
};
use crate::{
    domain::{Guest, GuestBackup, GuestVolume, PveState, PveTask, counted, join_truncated},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                context::Context,
                findings::{Finding, Mark, Remark},
                signal::field,
            },
            logs::error_text::has_word,
        },
        health::pve_health::{Component, components},
    },
};

/// Maximum number of guests that a title names.
const MAX_NAMED: usize = 3;

/// Reports that the backups of a guest fail. Its other faults are the findings since `own`. Returns
/// whether they do.
pub(super) fn examine(cx: &mut Context<'_>, guest: &Guest, state: &PveState, own: Mark) -> bool {
    let failures = state.failed_backups_of(guest);
    let Some(last) = failures.first() else {
        return false;
    };
    let error = last.error_of(guest.id);
    let reason = error.unwrap_or(&last.status);
    cx.fail(
        format!("the last backup of {} failed", guest::name(guest)),
        reason,
    );
    let mut evidence = Vec::from_iter(error.map(|text| field(&task::reference(last), "log", text)));
    evidence.push(task::status_evidence(last));
    evidence.push(history(guest, &failures));
    storage::examine_target(cx, guest, state, reason);
    let hardware = components(state, &guest.node, cx.input.profile);
    let explains = |found: &Finding| match &*found.cause {
        causes::GUEST_LOCKED => reason.contains("lock"),
        causes::PVE_STORAGE_OFFLINE | causes::PVE_STORAGE_FULL => {
            has_word(reason, &found.object.key.name)
        }
        causes::PVE_THIN_POOL_FULL | causes::PVE_ZFS_POOL_UNHEALTHY => {
            let name = found.facts.get("component").map(String::as_str);
            let pool = hardware.iter().find(|pool| name == Some(&*pool.name));
            pool.is_some_and(|pool| pool_explains(pool, reason))
        }
        _ => false,
    };
    if cx.findings.since(own).any(explains) {
        cx.findings
            .remark(own, explains, Remark::Supported(evidence));
        return true;
    }
    // A fault of the guest or the host itself comes first.
    let mut level = confidence::CERTAIN;
    for other in cx.findings.since(own) {
        if other.cause != causes::PVE_BACKUP_FAILED {
            let below_other = other.confidence - 0.01;
            level = level.min(below_other).min(confidence::CONFIRMED);
        }
    }
    let alike = alike(state, guest, last);
    let names: Vec<String> = alike.iter().map(|other| guest::name(other)).collect();
    let names = join_truncated(&names, MAX_NAMED);
    let difference = differences(state, guest, last).join("; ");
    let mut facts = vec![("reason", reason), ("guests", &*names)];
    facts.extend(PveTask::target_without_space(reason).map(|name| ("full_storage", name)));
    if alike.len() == 1 && !difference.is_empty() {
        evidence.push(field(&guest.reference(), "(compared)", &difference));
        facts.push(("difference", &difference));
    }
    let before = cx.findings.mark();
    let setting = Setting::named(guest, reason);
    evidence.extend(setting.iter().flat_map(|own| own.evidence(guest, state)));
    guest::report(
        cx,
        None,
        causes::PVE_BACKUP_FAILED,
        guest,
        level,
        evidence,
        &facts,
    );
    let failure = format!("the backup of {names} fails");
    error::refine(
        cx,
        before,
        &PveError {
            topic: "vzdump",
            text: reason,
            failure,
        },
    );
    // Guests that fail alike have one cause, which lies with their host.
    if alike.len() > 1 {
        for finding in cx.findings.supersede(before, |_| true) {
            let object = host::named(&guest.host, &guest.node);
            cx.add(Finding { object, ..finding });
        }
    }
    true
}

/// Says since when the backups fail, and what there is to restore. Only the newest logs are read.
fn history(guest: &Guest, failures: &[&PveTask]) -> Evidence {
    let first = failures.last().and_then(|task| task.started);
    let since = first
        .map(|at| format!(" since {at:.0}"))
        .unwrap_or_default();
    let left = match guest.backup_status() {
        GuestBackup::Usable(at) => format!("its newest backup is of {at:.0}"),
        GuestBackup::Missing(defect) => format!("it has {}", GuestBackup::describe_missing(defect)),
        GuestBackup::Unknown => "its backups could not all be read".into(),
    };
    let text = format!(
        "at least {} failed{since}; {left}",
        counted(failures.len(), "backup")
    );
    field(&guest.reference(), "(history)", text)
}

/// Returns the guests for which a task failed with the same error as for this one, apart from numbers.
fn alike<'s>(state: &'s PveState, guest: &Guest, task: &PveTask) -> Vec<&'s Guest> {
    let words = |id: u32| Some(task.error_of(id)?.replace(char::is_numeric, ""));
    let guests = state.guests.iter();
    let same = |other: &&Guest| {
        other.id == guest.id
            || words(other.id).is_some_and(|theirs| Some(theirs) == words(guest.id))
                && !state.failed_backups_of(other).is_empty()
    };
    guests.filter(same).collect()
}

/// Returns what a guest has that none of its type has which the same task backed up.
fn differences(state: &PveState, guest: &Guest, task: &PveTask) -> Vec<String> {
    let is_peer = |other: &&Guest| {
        other.node == guest.node
            && other.kind == guest.kind
            && other.id != guest.id
            && other.newest_usable_backup() >= task.started
    };
    let peers: Vec<BTreeSet<String>> = state.guests.iter().filter(is_peer).map(traits).collect();
    let own = traits(guest).into_iter();
    own.filter(|own| !peers.is_empty() && peers.iter().all(|peer| !peer.contains(own)))
        .collect()
}

/// Describes the settings of a guest that bear on its backup.
fn traits(guest: &Guest) -> BTreeSet<String> {
    let volumes = guest.volumes();
    let storages = volumes.iter().filter_map(GuestVolume::storage);
    let storages = storages.map(|name| format!("it has a volume on {name}"));
    let settings = guest
        .config
        .iter()
        .filter_map(|(key, value)| match (&**key, &**value) {
            ("unprivileged", "1") => Some("it is unprivileged".to_owned()),
            ("agent" | "features" | "hookscript", _) => Some(format!("it has {key}: {value}")),
            _ => None,
        });
    storages.chain(settings).collect()
}

/// Whether a pool explains the error of a backup. One that still takes writes does not.
fn pool_explains(pool: &Component, error: &str) -> bool {
    let is_named = has_word(error, &pool.name);
    let is_io_error = error.contains("Input/output error");
    pool.blocks_writes && (is_named || is_io_error)
}

#[cfg(test)]
mod tests {
    use super::{Component, pool_explains};
    use crate::{
        domain::{Backup, Guest, PveState, PveStorage, PveTask},
        insight::{
            diagnosis::rules::proxmox::guest::tests::{container, diagnosed, first, state},
            health::pve_health::HostFault,
        },
    };

    const DENIED: &str =
        "tar: /mnt/pve/nas/dump/vzdump-lxc-101.tmp: Cannot open: Permission denied";

    /// Containers 101 and 102, which have no backup, and 103, which the job saved.
    fn after_job(error: &str) -> PveState {
        let at = |time: &str| format!("2026-03-01T{time}:00Z").parse().ok();
        let guest = |id| Guest {
            id,
            last_backup: Some(None),
            ..container("running")
        };
        let saved = Backup {
            at: at("02:05"),
            ..Backup::default()
        };
        let job = PveTask {
            node: "pve1".into(),
            kind: "vzdump".into(),
            started: at("02:00"),
            ended: at("02:10"),
            status: "job errors".into(),
            error: error.into(),
            ..PveTask::default()
        };
        PveState {
            guests: vec![
                guest(101),
                guest(102),
                Guest {
                    backups: vec![saved],
                    ..guest(103)
                },
            ],
            tasks: vec![job],
            ..state(guest(101))
        }
    }

    #[test]
    fn a_job_is_judged_for_each_guest() {
        let mut state = after_job(&format!(
            "Backup of VM 101 failed - {DENIED}\nBackup of VM 102 failed - odd state"
        ));
        let of = |state: &PveState, id| diagnosed(state.clone(), "lxc", id);
        assert!(
            of(&state, "102").causes[0]
                .title
                .ends_with("(LXC 102) fails: odd state")
        );
        assert!(!of(&state, "103").fault);
        assert_eq!(of(&state, "101").causes[0].runbook, "pve-backup-failed");
        state.guests[0]
            .config
            .push(("unprivileged".into(), "1".into()));
        let cause = of(&state, "101").causes.swap_remove(0);
        assert_eq!(
            (&*cause.runbook, cause.certainty()),
            ("pve-backup-tmpdir", "likely")
        );
        let quotes: Vec<&str> = cause.evidence.iter().map(|item| &*item.quote).collect();
        assert!(quotes.contains(&"it is unprivileged"), "{quotes:?}");
        assert!(
            quotes
                .contains(&"at least 1 backup failed since 2026-03-01T02:00:00Z; it has no backup")
        );
    }

    #[test]
    fn a_fault_that_explains_a_failed_backup_is_its_cause() {
        let mut locked = after_job("Backup of VM 101 failed - CT is locked (snapshot)");
        locked.guests[0].lock = "snapshot".into();
        let found = diagnosed(locked, "lxc", "101");
        assert_eq!((first(&found), found.causes.len()), ("guest-locked", 1));
        let mut offline = after_job("Backup of VM 101 failed - storage 'nas' is not online");
        let nas = PveStorage {
            name: "nas".into(),
            shared: true,
            active: Some(false),
            ..PveStorage::default()
        };
        offline.storages.push(nas);
        assert_eq!(
            first(&diagnosed(offline, "lxc", "101")),
            "pve-storage-offline"
        );
    }

    #[test]
    fn only_a_pool_that_takes_no_writes_explains_a_failed_backup() {
        let tank = |blocks_writes| Component {
            fault: HostFault::ZfsPool,
            noun: "ZFS pool",
            name: "tank".into(),
            state: String::new(),
            level: None,
            blocks_writes,
            shows_in_storage: false,
        };
        let suspended = "cannot open 'tank/subvol-101-disk-0': pool I/O is currently suspended";
        let io_error = "job failed with err -5 - Input/output error";
        for error in [suspended, io_error] {
            assert!(pool_explains(&tank(true), error), "{error}");
            assert!(!pool_explains(&tank(false), error), "{error}");
        }
        for error in [DENIED, "cannot import 'other': no such pool available"] {
            assert!(!pool_explains(&tank(true), error), "{error}");
        }
    }

    #[test]
    fn guests_that_fail_alike_have_one_cause_and_an_old_capture_still_names_them() {
        let alike = after_job(
            "Backup of VM 101 failed - odd state 1\nBackup of VM 102 failed - odd state 2",
        );
        assert_eq!(
            diagnosed(alike, "lxc", "102").causes[0].object.kind,
            "pve-node"
        );
        let captured = after_job("Backup of VM 101 failed - odd state (also failed: 102)");
        assert_eq!(
            first(&diagnosed(captured, "lxc", "102")),
            "pve-backup-failed"
        );
    }
}
