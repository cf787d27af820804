//! Rules for Proxmox VE guests: their state, lock, disk, memory and backups.

use crate::{
    domain::{
        BackupGap, Fill, Guest, GuestBackup, GuestKind, GuestState, GuestVolume, LockOwner,
        ObjectRef, PveState,
    },
    insight::{
        Level,
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                comparison::Comparison,
                context::{Context, span},
                findings::Finding,
                signal::field,
            },
            rules::proxmox::{backup, down, host, storage, task},
        },
        health::pve_health,
    },
};

/// Examines a guest, storage, host or task. Returns its state and whether it has a fault, or `None`
/// for any other subject.
pub(crate) fn examine(cx: &mut Context<'_>, subject: &ObjectRef) -> Option<(String, bool)> {
    let state = cx.inventory().installation(&subject.key.namespace)?;
    match &*subject.kind {
        "lxc" | "qemu" => {
            let guest = cx.inventory().guest(subject)?;
            let text = Guest::standing(guest.status_label(), guest.task_lock().unwrap_or_default());
            Some((text, has_fault(cx, guest, state)))
        }
        "storage" => storage::examine(cx, subject, state),
        "pve-node" => {
            let node = state.node(&subject.key.name)?;
            Some((node.status.to_string(), host::examine(cx, state, node)))
        }
        "task" => task::examine(cx, subject, state),
        _ => None,
    }
}

fn has_fault(cx: &mut Context<'_>, guest: &Guest, state: &PveState) -> bool {
    let before = cx.findings.mark();
    let node = state.node(&guest.node);
    if node.is_some_and(|node| host::reports_nothing(cx, state, node)) {
        match guest.own_status.as_deref() {
            Some(status) => run_state(cx, guest, status),
            None => cx.unknown(
                "the guest was not checked",
                "its host reports nothing of it",
            ),
        }
        return true;
    }
    run_state(cx, guest, guest.status_label());
    storage::examine_those_of(cx, guest, state);
    let is_down = guest.is_down();
    if is_down {
        down::explain(cx, guest, state);
    } else {
        expected_state(cx, guest);
    }
    // It is no incident if the guest need not run, but whoever asks wants to know.
    let start = if is_down {
        None
    } else {
        state.failed_start(guest)
    };
    if let Some(start) = start {
        down::failed_start(cx, guest, state, start);
    }
    let lacks_room = root_disk(cx, guest) | memory(cx, guest);
    let has_stale_lock = lock(cx, guest, state);
    backups(cx, guest);
    let has_failed_backup = backup::examine(cx, guest, state, before);
    is_down || start.is_some() || lacks_room || has_stale_lock || has_failed_backup
}

fn run_state(cx: &mut Context<'_>, guest: &Guest, status: &str) {
    cx.expect(
        status == "running",
        "the guest is running",
        "the guest is not running",
        format!("{}, {status}", guest.kind.as_str()),
    );
}

/// Records why the state of a guest that is not down is as it should be.
fn expected_state(cx: &mut Context<'_>, guest: &Guest) {
    match guest.onboot {
        _ if guest.ha_expects_running().is_some() && guest.state() != GuestState::Unknown => cx
            .pass(
                "the guest's state is consistent with its HA state",
                format!("HA state: {}", guest.ha),
            ),
        Some(true) if guest.state() != GuestState::Running && !guest.template => cx.unknown(
            "start at boot was not checked",
            "the guest's state is unknown, or a task is changing it",
        ),
        Some(wanted) => {
            let onboot_text = if wanted { "yes" } else { "no" };
            cx.pass(
                "the guest's state matches its configuration",
                format!("start at boot: {onboot_text}"),
            );
        }
        None => cx.unknown(
            "start at boot was not checked",
            "the guest's configuration was not read",
        ),
    }
}

/// Names a guest as in `git (LXC 101)`.
pub(super) fn name(guest: &Guest) -> String {
    let word = match guest.kind {
        GuestKind::Lxc => "LXC",
        GuestKind::Qemu => "VM",
    };
    format!("{} ({word} {})", guest.name, guest.id)
}

/// Reports a cause of a guest, with the facts that the runbooks of all such causes use.
pub(super) fn report(
    cx: &mut Context<'_>,
    values: Option<Comparison>,
    cause: &str,
    guest: &Guest,
    level: f64,
    evidence: Vec<Evidence>,
    more: &[(&str, &str)],
) {
    let tool = match guest.kind {
        GuestKind::Lxc => "pct",
        GuestKind::Qemu => "qm",
    };
    let mut settings = guest.config.iter();
    let is_unprivileged = settings.any(|(key, value)| key == "unprivileged" && value == "1");
    let facts = [
        ("guest", &*name(guest)),
        ("unprivileged", &is_unprivileged.to_string()),
        ("id", &guest.id.to_string()),
        ("kind", guest.kind.as_str()),
        ("node", &guest.node),
        ("status", &guest.status),
        ("lock", &guest.lock),
        ("tool", tool),
        ("resource", &guest.ha_resource()),
        ("expected", guest.run_setting()),
    ];
    let facts = [&facts[..], more].concat();
    let finding = Finding::new(cause, &guest.reference(), level)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

/// Whether the guest has a lock that no running task can own.
fn lock(cx: &mut Context<'_>, guest: &Guest, state: &PveState) -> bool {
    let lock = &guest.lock;
    match state.lock_owner(guest) {
        None => {}
        Some(LockOwner::Task(task)) => cx.pass(
            "a running task can own the lock",
            format!("{lock}: {} by {}", task.kind, task.user),
        ),
        Some(LockOwner::Command(command)) => cx.unknown(
            format!("the lock {lock} was not checked"),
            format!("{command} holds it without a task"),
        ),
        Some(LockOwner::Unknown(reason)) => {
            cx.unknown(format!("the lock {lock} was not checked"), reason);
        }
        Some(LockOwner::Nobody) => {
            cx.fail("no running task owns the lock", &**lock);
            let subject = guest.reference();
            let no_owner = format!("no running task sets the lock {lock}");
            let tasks = field(&subject, "tasks", no_owner);
            let values = Comparison::between(tasks, field(&subject, "lock", &**lock));
            // The lock keeps a stopped guest from starting, but does not freeze or crash one.
            let level = if guest.is_down() && guest.state().is_powered_on() {
                confidence::STRONG
            } else {
                confidence::CERTAIN
            };
            let cause = causes::GUEST_LOCKED;
            report(cx, values, cause, guest, level, Vec::new(), &[]);
            return true;
        }
    }
    false
}

/// Whether the root disk of a container is full.
fn root_disk(cx: &mut Context<'_>, guest: &Guest) -> bool {
    let usage = pve_health::root_disk(guest);
    is_full(cx, guest, "root disk", usage, causes::GUEST_DISK_FULL)
}

/// Whether the memory of a container is full.
fn memory(cx: &mut Context<'_>, guest: &Guest) -> bool {
    let usage = pve_health::memory(guest);
    is_full(cx, guest, "memory", usage, causes::GUEST_MEMORY_FULL)
}

fn is_full(
    cx: &mut Context<'_>,
    guest: &Guest,
    what: &str,
    usage: Option<(Fill, Level)>,
    cause: &str,
) -> bool {
    let Some((fill, level)) = usage else {
        if guest.state() == GuestState::Running {
            let title = format!("the guest's {what} was not checked");
            match guest.kind {
                GuestKind::Lxc => cx.unknown(title, "Proxmox VE reports no use or no size"),
                GuestKind::Qemu => cx.skip(&title, "Proxmox VE does not see inside a VM"),
            }
        }
        return false;
    };
    cx.expect(
        level == Level::Ok,
        format!("the guest's {what} has room"),
        format!("the guest's {what} is full"),
        fill.describe(),
    );
    if level > Level::Ok {
        let used = field(&guest.reference(), what, fill.describe());
        let values = Comparison::exceeds(&used, level, Level::Ok);
        // A volume on ZFS shrinks when its storage fills, which is then the deeper cause.
        let confidence = if cx.has_cause(causes::PVE_STORAGE_FULL) {
            confidence::STRONG
        } else {
            confidence::CERTAIN
        };
        let full = fill.percent_full();
        let facts = [("full", full.as_str())];
        report(cx, values, cause, guest, confidence, Vec::new(), &facts);
    }
    level > Level::Ok
}

fn backups(cx: &mut Context<'_>, guest: &Guest) {
    match guest.backup_status() {
        GuestBackup::Usable(at) => {
            let text = format!("{} ago", span(cx.age(at)));

            let archive = &guest.archive;
            let volumes = guest.volumes();
            let is_missing = |volume: &GuestVolume| {
                volume
                    .gap(archive)
                    .is_some_and(|gap| gap != BackupGap::ArchiveUnreadable)
            };
            cx.expect(
                volumes.is_empty() || !volumes.iter().all(is_missing),
                "the guest has a backup",
                "the last backup has none of the guest's volumes",
                text,
            );
            for (volume, gap) in guest.unsaved_volumes(archive) {
                match gap {
                    BackupGap::ArchiveUnreadable => cx.unknown(format!("{volume} {gap}"), ""),
                    _ => cx.fail(format!("{volume} {gap}"), ""),
                }
            }
        }
        GuestBackup::Missing(defect) => {
            let text = format!("the guest has {}", GuestBackup::describe_missing(defect));
            cx.fail(text, "");
        }
        GuestBackup::Unknown => {
            let reason = guest.unread_backups.as_deref();
            let reason = reason.unwrap_or("they could not be read");
            cx.unknown("backups were not checked", reason);
        }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::{
        domain::{GuestChange, LogBook, Profile, PveNode, PveStorage, PveTask, Time},
        insight::diagnosis::{Diagnosis, DiagnosisInput, diagnose},
        insight::diagnosis::{Runbooks, bundled_runbooks},
        inventory::{Inventory, Update},
    };

    const NOW: &str = "2026-03-01T12:00:00Z";

    fn time(text: &str) -> Time {
        text.parse().unwrap()
    }

    pub(in crate::insight::diagnosis) fn container(status: &str) -> Guest {
        Guest {
            host: "pve".into(),
            node: "pve1".into(),
            id: 101,
            name: "git".into(),
            status: status.into(),
            onboot: Some(true),
            config: vec![("rootfs".into(), "tank:subvol-101-disk-0,size=8G".into())],
            ..Guest::default()
        }
    }

    pub(in crate::insight::diagnosis) fn state(guest: Guest) -> PveState {
        let node = PveNode {
            host: "pve".into(),
            name: "pve1".into(),
            status: "online".into(),
            ..PveNode::default()
        };
        PveState {
            nodes: vec![node],
            guests: vec![guest],
            ..PveState::default()
        }
    }

    fn task(kind: &str, about: &str, status: &str) -> PveTask {
        PveTask {
            host: "pve".into(),
            node: "pve1".into(),
            kind: kind.into(),
            about: about.into(),
            user: "root@pam".into(),
            started: Some(time("2026-03-01T10:00:00Z")),
            ended: Some(time("2026-03-01T10:01:00Z")),
            status: status.into(),
            ..PveTask::default()
        }
    }

    pub(in crate::insight::diagnosis) fn diagnosed(
        state: PveState,
        kind: &str,
        name: &str,
    ) -> Diagnosis {
        let mut inventory = Inventory::new();
        inventory.apply(Update::Proxmox("pve".into(), Arc::new(state)));
        let input = DiagnosisInput {
            inventory: &inventory,
            logs: &LogBook::new(),
            runbooks: &Runbooks::new(bundled_runbooks().unwrap()),
            profile: &Profile::default(),
            now: time(NOW),
        };
        diagnose(&input, &ObjectRef::new(kind, "pve", name)).unwrap()
    }

    pub(in crate::insight::diagnosis) fn first(found: &Diagnosis) -> &str {
        found.first().map_or("", |cause| &cause.id)
    }

    #[test]
    fn running_guest_is_not_a_fault() {
        let found = diagnosed(state(container("running")), "lxc", "101");
        assert!(!found.fault && found.causes.is_empty());
    }

    #[test]
    fn names_the_user_who_stopped_a_guest() {
        let mut guest = container("stopped");
        guest.last_change = Some(GuestChange {
            task: "vzshutdown".into(),
            at: Some(time("2026-03-01T09:00:00Z")),
            user: "anna@pve".into(),
        });
        let found = diagnosed(state(guest), "lxc", "101");
        assert_eq!(first(&found), causes::GUEST_STOPPED);
        assert!(found.causes[0].title.contains("anna@pve"));
        assert!(found.causes[0].evidence[0].quote.contains("vzshutdown"));
    }

    #[test]
    fn stopped_guest_without_onboot_is_not_a_fault() {
        let mut guest = container("stopped");
        guest.onboot = Some(false);
        assert!(!diagnosed(state(guest), "lxc", "101").fault);
    }

    #[test]
    fn failed_start_is_the_top_cause() {
        let mut state = state(container("stopped"));
        let text = "startup for container '101' failed";
        state.tasks = vec![task("vzstart", "101", text)];
        let found = diagnosed(state, "lxc", "101");
        assert_eq!(first(&found), causes::GUEST_START_FAILED);
        assert!(found.causes[0].title.contains(text));
    }

    #[test]
    fn each_abnormal_state_has_its_cause() {
        for (status, lock, cause) in [
            ("io-error", "", causes::GUEST_IO_ERROR),
            ("guest-panicked", "", causes::GUEST_CRASHED),
            ("internal-error", "", causes::GUEST_CRASHED),
            ("paused", "", causes::GUEST_PAUSED),
            ("stopped", "suspended", causes::GUEST_HIBERNATED),
        ] {
            let mut guest = container(status);
            guest.lock = lock.into();
            let found = diagnosed(state(guest), "lxc", "101");
            let causes: Vec<&str> = found.causes.iter().map(|cause| &*cause.id).collect();
            assert_eq!(causes, [cause]);
        }
    }

    #[test]
    fn a_full_storage_is_the_cause_of_an_io_error_on_it() {
        let mut state = state(container("io-error"));
        state.storages = vec![PveStorage {
            host: "pve".into(),
            node: "pve1".into(),
            name: "tank".into(),
            used: Some(100),
            total: Some(100),
            ..PveStorage::default()
        }];
        assert_eq!(
            first(&diagnosed(state, "lxc", "101")),
            causes::PVE_STORAGE_FULL
        );
    }

    #[test]
    fn a_lock_is_stale_only_if_no_task_could_own_it() {
        let mut guest = container("running");
        guest.lock = "backup".into();
        let left = diagnosed(state(guest.clone()), "lxc", "101");
        assert_eq!(first(&left), causes::GUEST_LOCKED);
        let mut busy = state(guest);
        let mut backup = task("vzdump", "", "");
        backup.ended = None;
        busy.tasks = vec![backup];
        assert!(!diagnosed(busy, "lxc", "101").fault);
    }
}
