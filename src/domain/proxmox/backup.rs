//! Backups of Proxmox VE guests: which ones count, and which backup failures are still unresolved.

use std::fmt;

use crate::domain::{Backup, Guest, GuestKind, PveState, PveTask, Text, Time};

/// The size that Proxmox VE lists for a Proxmox Backup Server snapshot that has none yet.
const UNFINISHED_SIZE: u64 = 1;

/// Precedes the IDs of further failed guests in a [`PveTask::error`] that an earlier release captured.
const ALSO_FAILED: &str = " (also failed: ";

/// Whether a guest can be restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum GuestBackup {
    /// Its newest usable backup was started at this time.
    Usable(Time),
    /// It has no usable backup. If some are listed under its ID, the defect of the newest.
    Missing(Option<BackupDefect>),
    /// None is usable among those that were read, and not every storage could be read.
    Unknown,
}

/// The reason why a backup listed under a guest's ID does not count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BackupDefect {
    /// It is of a container and the guest is a VM, or the reverse.
    OtherType(GuestKind),
    /// It is older than the guest, so the ID was reused.
    EarlierGuest(GuestKind),
    /// It is still being written, or was interrupted.
    Unfinished,
    /// Proxmox Backup Server found it corrupt.
    VerificationFailed,
}

/// A predicate, to follow "the backup".
impl fmt::Display for BackupDefect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::OtherType(GuestKind::Lxc) => "is of a container with the same ID",
            Self::OtherType(GuestKind::Qemu) => "is of a VM with the same ID",
            Self::EarlierGuest(GuestKind::Lxc) => "is of an earlier container with the same ID",
            Self::EarlierGuest(GuestKind::Qemu) => "is of an earlier VM with the same ID",
            Self::Unfinished => "is unfinished",
            Self::VerificationFailed => "failed verification",
        })
    }
}

impl GuestBackup {
    /// Describes [`Self::Missing`].
    pub(crate) fn describe_missing(defect: Option<BackupDefect>) -> String {
        defect.map_or_else(
            || "no backup".into(),
            |defect| format!("no usable backup: the newest one {defect}"),
        )
    }
}

impl Backup {
    /// Its name in the API.
    pub(crate) fn volume_id(&self) -> String {
        format!("{}:{}", self.storage, self.name)
    }

    /// The guest type in its name: `backup/vm/100/TIME` or `backup/vzdump-qemu-100-TIME.vma.zst`.
    fn guest_kind(&self) -> Option<GuestKind> {
        let name = self.name.strip_prefix("backup/")?;
        let name = name.strip_prefix("vzdump-").unwrap_or(name);
        match name.split(['/', '-']).next()? {
            "vm" | "qemu" => Some(GuestKind::Qemu),
            "ct" | "lxc" | "openvz" => Some(GuestKind::Lxc),
            _ => None,
        }
    }
}

impl Guest {
    /// Returns the guest's backup status. The gate, tables, detail views, diagnosis and `policy`
    /// all use this.
    pub(crate) fn backup_status(&self) -> GuestBackup {
        if let Some(at) = self.newest_usable_backup() {
            return GuestBackup::Usable(at);
        }
        match (self.last_backup, self.backups.first()) {
            (None, _) => GuestBackup::Unknown,
            (Some(_), Some(newest)) => GuestBackup::Missing(self.backup_defect(newest)),
            (Some(last), None) => last.map_or(GuestBackup::Missing(None), GuestBackup::Usable),
        }
    }

    /// Returns the start time of the newest usable backup.
    pub(crate) fn newest_usable_backup(&self) -> Option<Time> {
        self.newest_usable()?.at
    }

    /// Returns the newest usable backup.
    pub(crate) fn newest_usable(&self) -> Option<&Backup> {
        let backups = self.backups.iter();
        let usable = backups.filter(|backup| self.backup_defect(backup).is_none());
        usable.max_by_key(|backup| backup.at)
    }

    /// Returns the reason why a backup listed under the guest's ID does not count.
    pub(crate) fn backup_defect(&self, backup: &Backup) -> Option<BackupDefect> {
        let times = backup
            .at
            .zip(self.created.or_else(|| self.recorded_creation()));
        if let Some(kind) = backup.guest_kind().filter(|kind| *kind != self.kind) {
            Some(BackupDefect::OtherType(kind))
        } else if times.is_some_and(|(backed_up, created)| backed_up < created) {
            Some(BackupDefect::EarlierGuest(self.kind))
        } else if backup.size.is_some_and(|size| size <= UNFINISHED_SIZE) {
            Some(BackupDefect::Unfinished)
        } else if !matches!(&*backup.verified, "" | "ok") {
            Some(BackupDefect::VerificationFailed)
        } else {
            None
        }
    }

    /// When a VM was created, from `meta: creation-qemu=…,ctime=…`. Containers do not record it.
    fn recorded_creation(&self) -> Option<Time> {
        let (_, meta) = self.config.iter().find(|(key, _)| &**key == "meta")?;
        let mut parts = meta.split(',');
        let second = parts.find_map(|part| part.strip_prefix("ctime="))?;
        Time::from_second(second.parse().ok()?).ok()
    }
}

impl PveTask {
    /// Whether it is a backup task that has ended.
    pub(crate) fn is_ended_backup(&self) -> bool {
        &*self.kind == "vzdump" && self.ended.is_some()
    }

    /// Whether it ended with `OK` or with warnings.
    pub(crate) fn succeeded(&self) -> bool {
        &*self.status == "OK" || self.status.starts_with("WARNINGS")
    }

    /// Condenses the errors of a backup log for [`Self::error`]: a line for each guest that failed, or
    /// else the first error.
    pub(crate) fn summarize_errors(errors: &[&str]) -> Text {
        let lines = errors.iter().copied();
        let failures: Vec<&str> = lines.filter(|line| failed_guest(line).is_some()).collect();
        if failures.is_empty() {
            errors.first().copied().unwrap_or_default().into()
        } else {
            failures.join("\n").into()
        }
    }

    /// Why this backup failed for a guest, if that is known.
    pub(crate) fn error_of(&self, guest: u32) -> Option<&str> {
        let id = guest.to_string();
        let mut lines = self.error.lines();
        match lines.find(|line| failed_guest(line) == Some(&id)) {
            Some(line) => {
                let (_, errors) = line.split_once(" failed - ")?;
                errors.split(ALSO_FAILED).next()
            }
            None => (*self.about == *id).then(|| self.failure_reason()),
        }
    }

    /// IDs of the guests that this failed task did not back up; empty where they are not known.
    fn failed_guests(&self) -> Vec<&str> {
        if !self.about.is_empty() {
            return vec![&self.about];
        }
        let others = self.error.rsplit_once(ALSO_FAILED).into_iter();
        let others = others.flat_map(|(_, ids)| ids.trim_end_matches(')').split(", "));
        self.error
            .lines()
            .filter_map(failed_guest)
            .chain(others)
            .collect()
    }
}

/// The ID in `Backup of VM 213 failed - …`. The log says "VM" of containers too.
fn failed_guest(line: &str) -> Option<&str> {
    let (id, _) = line.strip_prefix("Backup of VM ")?.split_once(" failed")?;
    Some(id)
}

impl PveState {
    /// Returns the newest failed backup task of a node that no later backup has superseded.
    pub(crate) fn failed_backup(&self, node: &str) -> Option<&PveTask> {
        self.ended_backups(node)
            .find(|task| task.failed() && !self.is_superseded(task))
    }

    /// Like [`Self::failed_backup`], for a task that names no guest which still exists.
    pub(crate) fn failed_job(&self, node: &str) -> Option<&PveTask> {
        let exists = |id: &&str| self.guests.iter().any(|guest| guest.id.to_string() == *id);
        self.ended_backups(node).find(|task| {
            task.failed() && !task.failed_guests().iter().any(exists) && !self.is_superseded(task)
        })
    }

    /// Returns the backup tasks that failed for a guest since its last backup, the newest first.
    pub(crate) fn failed_backups_of(&self, guest: &Guest) -> Vec<&PveTask> {
        let id = guest.id.to_string();
        let tasks = self
            .tasks
            .iter()
            .filter(|task| task.is_ended_backup() && task.failed());
        tasks
            .filter(|task| {
                task.failed_guests().contains(&&*id) && !self.is_backed_up_since(&id, task)
            })
            .collect()
    }

    fn ended_backups<'a>(&'a self, node: &str) -> impl Iterator<Item = &'a PveTask> {
        let tasks = self.tasks.iter();
        tasks.filter(move |task| *task.node == *node && task.is_ended_backup())
    }

    /// Whether every guest that a task failed to back up has been backed up since. A task that backs
    /// up several guests has an empty `about`.
    fn is_superseded(&self, failed: &PveTask) -> bool {
        match failed.failed_guests().as_slice() {
            [] => {
                self.successes_after(failed)
                    .any(|task| task.about.is_empty())
                    || self.has_later_job(failed)
                    || self.are_all_backed_up_since(failed)
            }
            ids => ids.iter().all(|id| self.is_backed_up_since(id, failed)),
        }
    }

    fn successes_after<'a>(&'a self, failed: &'a PveTask) -> impl Iterator<Item = &'a PveTask> {
        let tasks = self.ended_backups(&failed.node);
        tasks.filter(|task| task.succeeded() && task.started > failed.started)
    }

    fn is_backed_up_since(&self, id: &str, failed: &PveTask) -> bool {
        let succeeded_for = |about: &str| {
            self.successes_after(failed)
                .any(|task| *task.about == *about)
        };
        let mut guests = self.guests.iter();
        let guest = guests.find(|guest| guest.id.to_string() == id);
        match guest.map(Guest::backup_status) {
            _ if succeeded_for(id) => true,
            Some(GuestBackup::Usable(at)) => Some(at) > failed.ended,
            Some(GuestBackup::Missing(_)) => false,
            Some(GuestBackup::Unknown) => succeeded_for(""),
            None => self.successes_after(failed).next().is_some(),
        }
    }

    /// Whether a later job ran to its end, and failed only for guests that were backed up since.
    fn has_later_job(&self, failed: &PveTask) -> bool {
        let mut jobs = self
            .ended_backups(&failed.node)
            .filter(|task| task.about.is_empty() && task.started > failed.started);
        jobs.any(|job| {
            job.status == "job errors" && !job.failed_guests().is_empty() && self.is_superseded(job)
        })
    }

    /// Whether each guest of a task's host that has backups has one that is newer than the task.
    fn are_all_backed_up_since(&self, failed: &PveTask) -> bool {
        let guests = self.guests.iter().filter(|guest| guest.node == failed.node);
        let mut statuses = guests
            .map(Guest::backup_status)
            .filter(|status| *status != GuestBackup::Missing(None))
            .peekable();
        statuses.peek().is_some()
            && statuses
                .all(|status| matches!(status, GuestBackup::Usable(at) if Some(at) > failed.ended))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: i64) -> Time {
        Time::from_second(second).unwrap()
    }

    fn backup(name: &str, second: i64, size: u64, verified: &str) -> Backup {
        Backup {
            name: format!("backup/{name}").into(),
            at: Some(at(second)),
            size: Some(size),
            verified: verified.into(),
            ..Backup::default()
        }
    }

    /// A VM created in second 50. `last_backup` is that of a capture from an older release.
    fn vm(id: u32, backups: Vec<Backup>) -> Guest {
        Guest {
            id,
            kind: GuestKind::Qemu,
            config: vec![("meta".into(), "creation-qemu=10.1.2,ctime=50".into())],
            last_backup: Some(backups.first().and_then(|backup| backup.at)),
            backups,
            ..Guest::default()
        }
    }

    #[test]
    fn a_defective_backup_does_not_count_and_an_older_good_one_does() {
        let container = BackupDefect::OtherType(GuestKind::Lxc);
        let corrupt = BackupDefect::VerificationFailed;
        for (bad, defect) in [
            (backup("vm/100/x", 200, 99, "failed"), corrupt),
            (backup("vm/100/x", 200, 1, ""), BackupDefect::Unfinished),
            (backup("ct/100/x", 200, 99, "ok"), container),
            (backup("vzdump-lxc-100-x.tar.zst", 200, 99, ""), container),
            (
                backup("vm/100/x", 40, 99, ""),
                BackupDefect::EarlierGuest(GuestKind::Qemu),
            ),
        ] {
            let mut guest = vm(100, vec![bad]);
            assert_eq!(guest.backup_status(), GuestBackup::Missing(Some(defect)));
            guest.last_backup = None;
            assert_eq!(guest.backup_status(), GuestBackup::Unknown);
            let good = backup("vzdump-qemu-100-x.vma.zst", 100, 99, "");
            guest.backups.push(good);
            assert_eq!(guest.backup_status(), GuestBackup::Usable(at(100)));
        }
    }

    fn vzdump(about: &str, second: i64, status: &str) -> PveTask {
        PveTask {
            kind: "vzdump".into(),
            about: about.into(),
            started: Some(at(second)),
            ended: Some(at(second + 5)),
            status: status.into(),
            ..PveTask::default()
        }
    }

    #[test]
    fn a_failure_stays_until_each_failed_guest_is_backed_up() {
        let failed = PveTask {
            error: PveTask::summarize_errors(&[
                "job failed with err -5",
                "Backup of VM 100 failed - no space",
                "Backup of VM 101 failed - no space",
            ]),
            ..vzdump("", 100, "job errors")
        };
        let summary = "Backup of VM 100 failed - no space\nBackup of VM 101 failed - no space";
        assert_eq!(&*failed.error, summary);
        let mut state = PveState {
            guests: vec![vm(100, Vec::new()), vm(101, Vec::new())],
            tasks: vec![failed],
            ..PveState::default()
        };
        for later in [
            vzdump("102", 200, "OK"),
            vzdump("", 300, "OK"),
            vzdump("101", 400, "unexpected status"),
            vzdump("100", 500, "OK"),
        ] {
            state.tasks.insert(0, later);
            assert!(state.failed_backup("").is_some(), "{:?}", state.tasks[0]);
        }
        state.guests[1] = vm(101, vec![backup("vm/101/x", 600, 99, "")]);
        assert_eq!(state.failed_backup(""), None);
    }

    #[test]
    fn a_job_that_failed_as_a_whole_needs_a_later_job() {
        let mut state = PveState {
            tasks: vec![vzdump("100", 200, "OK"), vzdump("", 100, "storage is off")],
            ..PveState::default()
        };
        assert!(state.failed_backup("").is_some());
        state.tasks.insert(0, vzdump("", 300, "WARNINGS: 1"));
        assert_eq!(state.failed_backup(""), None);
    }

    #[test]
    fn a_failure_that_names_no_guest_ends_with_later_backups() {
        let killed = vzdump("", 100, "got unexpected control message:");
        let job = PveTask {
            error: "Backup of VM 101 failed - locked".into(),
            ..vzdump("", 200, "job errors")
        };
        let at_second = |id, second| vm(id, vec![backup("vm/x", second, 99, "")]);
        let failure = |tasks: &[&PveTask], guests| {
            let state = PveState {
                tasks: tasks.iter().copied().cloned().collect(),
                guests,
                ..PveState::default()
            };
            state.failed_backup("").map(|task| task.status.to_string())
        };
        assert_eq!(
            failure(&[&job, &killed], vec![at_second(101, 60)]).unwrap(),
            "job errors"
        );
        assert_eq!(
            failure(
                &[&job, &killed],
                vec![at_second(101, 300), at_second(102, 60)]
            ),
            None
        );
        assert_eq!(
            failure(&[&killed], vec![at_second(101, 300), vm(102, Vec::new())]),
            None
        );
        assert!(failure(&[&killed], vec![at_second(101, 300), at_second(102, 60)]).is_some());
    }

    #[test]
    fn the_only_disk_of_a_vm_may_be_missing_from_its_backup() {
        let mut guest = vm(100, Vec::new());
        guest
            .config
            .push(("virtio0".into(), "tank:vm-100-disk-0,size=8G".into()));
        assert!(guest.may_lack_volume_in_backup());
        let archive =
            crate::domain::Archive::parse("virtio0: tank:vm-100-disk-0,backup=0,size=8G\n");
        assert_eq!(guest.unsaved_volumes(&archive).len(), 1);
    }
}
