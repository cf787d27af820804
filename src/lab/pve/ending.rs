//! How the task of an action on a lab guest ends: its duration, its exit status and its log.

use super::{action::GuestAction, guest::Guest, vzdump::BackupJob};

/// Seconds for which a task waits for a guest's lock file. A real host waits 10.
pub(super) const LOCK_WAIT: i64 = 3;
/// Seconds for which a shutdown waits for a guest that ignores it.
const SHUTDOWN_TIMEOUT: i64 = 180;

/// The end of a task.
pub(super) struct Ending {
    pub seconds: i64,
    /// `OK`, `WARNINGS: n` or the error.
    pub exit: String,
    /// The lines before the one with the exit status.
    pub log: Vec<String>,
}

impl Ending {
    /// Returns how an action ends. `is_blocked` if another task keeps the guest's lock file.
    pub(super) fn of(action: &GuestAction, guest: &Guest, is_blocked: bool) -> Self {
        let done = Self {
            seconds: action.duration_seconds(),
            exit: "OK".into(),
            log: vec![format!("{} {}", action.task_type(), guest.title())],
        };
        let is_container = guest.kind == "lxc";
        let id = guest.id;
        let quirks = &guest.quirks;
        if action.ha_request(guest).is_some() {
            return match guest.ha {
                Some("error") => Self::failed("command 'ha-manager' failed: exit code 255"),
                _ => done,
            };
        }
        if let GuestAction::Backup(job) = action {
            return backup_failure(job, guest).unwrap_or(done);
        }
        if is_blocked {
            let file = if is_container {
                format!("/run/lock/lxc/pve-config-{id}.lock")
            } else {
                format!("/var/lock/qemu-server/lock-{id}.conf")
            };
            return Self {
                seconds: LOCK_WAIT,
                ..Self::failed(&format!("can't lock file '{file}' - got timeout"))
            };
        }
        if let Some(error) = action.task_error(guest) {
            return Self::failed(&error);
        }
        match action {
            GuestAction::Shutdown if quirks.ignores_shutdown => Self {
                seconds: SHUTDOWN_TIMEOUT,
                ..Self::failed(if is_container {
                    "container did not stop"
                } else {
                    "VM quit/powerdown failed - got timeout"
                })
            },
            GuestAction::Start if quirks.next_start_fails && is_container => Self {
                log: vec![
                    "run_buffer: 571 Script exited with status 255".into(),
                    format!(
                        "lxc_init: 845 Failed to run lxc.hook.pre-start for container \"{id}\""
                    ),
                ],
                ..Self::failed(&format!("startup for container '{id}' failed"))
            },
            GuestAction::Start if quirks.next_start_fails => Self {
                log: vec![
                    "kvm: cannot set up guest memory 'pc.ram': Cannot allocate memory".into(),
                ],
                ..Self::failed("start failed: QEMU exited with code 1")
            },
            GuestAction::Start if quirks.start_warns => Self {
                exit: "WARNINGS: 1".into(),
                log: vec!["WARN: the bridge vmbr0 has no port".into()],
                ..done
            },
            _ => done,
        }
    }

    fn failed(error: &str) -> Self {
        Self {
            seconds: 1,
            exit: error.into(),
            log: Vec::new(),
        }
    }

    pub(super) fn is_success(&self) -> bool {
        self.exit == "OK" || self.exit.starts_with("WARNINGS")
    }
}

/// Returns the end of a backup that fails. Its reason is only in the log.
fn backup_failure(job: &BackupJob, guest: &Guest) -> Option<Ending> {
    let id = guest.id;
    let storage = &job.storage;
    let mut log = vec![format!(
        "INFO: starting new backup job: vzdump {id} --storage {storage} --mode snapshot"
    )];
    let reason = if let Some(error) = &job.over_limit {
        error.clone()
    } else if let Some(error) = guest.lock_error() {
        error
    } else if guest.frozen == Some("io-error") {
        "job failed with err -5 - Input/output error".into()
    } else if guest.quirks.fills_storage {
        log.push(format!("INFO: Starting Backup of VM {id} ({})", guest.kind));
        log.push(
            "INFO: zstd: error 70 : Write error : cannot write block : No space left on device "
                .into(),
        );
        format!(
            "command 'set -o pipefail && tar cpf - --totals --directory=/mnt/vzsnap0 ./ | zstd >/mnt/pve/{storage}/dump/vzdump-{id}.tar.dat' failed: exit code 70"
        )
    } else {
        return None;
    };
    log.push(format!("ERROR: Backup of VM {id} failed - {reason}"));
    log.push("INFO: Backup job finished with errors".into());
    Some(Ending {
        log,
        ..Ending::failed("job errors")
    })
}
