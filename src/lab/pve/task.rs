//! Tasks: long-running operations on a Proxmox VE host, with their logs and their effects.

use serde_json::{Value, json};

use super::{
    guest::{Guest, Snapshot},
    request::PveRequest,
    response::PveError,
    setup::LOCAL_NODE,
};

/// Seconds between the end of a task that files a request with the HA manager and its effect.
const HA_DELAY: i64 = 2;

/// An action on a guest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum GuestAction {
    Start,
    Shutdown,
    Stop,
    Reboot,
    Resume,
    Snapshot(String),
    Rollback {
        name: String,
        start: bool,
    },
    DeleteSnapshot(String),
    /// A backup to this storage.
    Backup(String),
}

impl GuestAction {
    /// Returns the privilege that the action needs on the guest.
    pub(super) const fn privilege(&self) -> &'static str {
        match self {
            Self::Start | Self::Shutdown | Self::Stop | Self::Reboot | Self::Resume => {
                "VM.PowerMgmt"
            }
            Self::Snapshot(_) | Self::Rollback { .. } | Self::DeleteSnapshot(_) => "VM.Snapshot",
            Self::Backup(_) => "VM.Backup",
        }
    }

    /// Returns the task type without the `vz` or `qm` prefix.
    const fn task_type(&self) -> &'static str {
        match self {
            Self::Start => "start",
            Self::Shutdown => "shutdown",
            Self::Stop => "stop",
            Self::Reboot => "reboot",
            Self::Resume => "resume",
            Self::Snapshot(_) => "snapshot",
            Self::Rollback { .. } => "rollback",
            Self::DeleteSnapshot(_) => "delsnapshot",
            Self::Backup(_) => "vzdump",
        }
    }

    /// Returns the state that the action requests from the HA manager, if it goes there.
    fn ha_request(&self, guest: &Guest) -> Option<&'static str> {
        match self {
            _ if !guest.is_ha_managed() => None,
            Self::Start => Some("started"),
            Self::Shutdown | Self::Stop => Some("stopped"),
            _ => None,
        }
    }

    /// Returns the duration in seconds.
    const fn duration_seconds(&self) -> i64 {
        match self {
            Self::Reboot | Self::Rollback { .. } => 3,
            _ => 2,
        }
    }

    /// Returns the lock that the guest has while the task runs.
    const fn lock(&self) -> Option<&'static str> {
        match self {
            Self::Snapshot(_) => Some("snapshot"),
            Self::Rollback { .. } => Some("rollback"),
            Self::DeleteSnapshot(_) => Some("snapshot-delete"),
            Self::Backup(_) => Some("backup"),
            _ => None,
        }
    }

    /// Validates the parameters, as the API schema does.
    pub(super) fn check(&self, request: &PveRequest<'_>) -> Result<(), PveError> {
        match self {
            Self::Start => request.allow_parameters(&["debug", "timeout"]),
            Self::Stop => request.allow_parameters(&["overrule-shutdown", "timeout"]),
            Self::Shutdown => request.allow_parameters(&["timeout", "forceStop"]),
            Self::Reboot => request.allow_parameters(&["timeout"]),
            Self::Resume => request.allow_parameters(&[]),
            Self::Rollback { .. } => request.allow_parameters(&["start"]),
            Self::DeleteSnapshot(_) => request.allow_parameters(&["force"]),
            Self::Backup(_) => {
                request.allow_parameters(&["vmid", "storage", "mode", "compress", "remove"])
            }
            Self::Snapshot(name) => {
                request.allow_parameters(&["snapname", "description", "vmstate"])?;
                if request.parameter("snapname").is_none() {
                    return Err(PveError::parameter(
                        "snapname",
                        "property is missing and it is not optional",
                    ));
                }
                let mut letters = name.chars();
                let is_valid = letters.next().is_some_and(|c| c.is_ascii_alphabetic())
                    && name.len() > 1
                    && letters.all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-'));
                if !is_valid {
                    return Err(PveError::parameter(
                        "snapname",
                        &format!("invalid format - invalid configuration ID '{name}'\n"),
                    ));
                }
                if name.len() > 40 {
                    return Err(PveError::parameter(
                        "snapname",
                        "value may only be 40 characters long",
                    ));
                }
                Ok(())
            }
        }
    }

    /// Returns the error if the action is rejected at once. A lock is not checked here: it fails
    /// the task.
    pub(super) fn immediate_error(&self, guest: &Guest) -> Option<String> {
        let (running, id) = (guest.since.is_some(), guest.id);
        let container = guest.kind == "lxc";
        match self {
            Self::Start if running && container => Some(format!("CT {id} already running")),
            Self::Stop | Self::Shutdown if !running && container => {
                Some(format!("CT {id} not running"))
            }
            // The real server says "VM" for containers too.
            Self::Reboot if !running => Some(format!("VM {id} not running")),
            Self::Resume if !running && !guest.is_hibernated() => {
                Some(format!("VM {id} not running"))
            }
            Self::Shutdown | Self::Reboot if guest.frozen == Some("paused") => {
                Some("VM is paused - cannot shutdown".into())
            }
            _ => None,
        }
    }

    /// Returns the error with which the task will fail, if any.
    fn task_error(&self, guest: &Guest) -> Option<String> {
        if self.ha_request(guest).is_some() {
            return (guest.ha == Some("error"))
                .then(|| "command 'ha-manager' failed: exit code 255".into());
        }
        if matches!(self, Self::Backup(_)) {
            // The reason is only in the task's log.
            return (guest.lock.is_some() || guest.frozen == Some("io-error"))
                .then(|| "job errors".into());
        }
        let has_snapshot =
            |name: &str| guest.snapshots.iter().any(|snapshot| snapshot.name == name);
        let wakes = guest.is_hibernated() && matches!(self, Self::Start | Self::Resume);
        if let Some(lock) = guest.lock.filter(|_| !wakes) {
            let prefix = if guest.kind == "lxc" { "CT" } else { "VM" };
            return Some(format!("{prefix} is locked ({lock})"));
        }
        match self {
            Self::Start if guest.since.is_some() => {
                Some(format!("VM {} already running", guest.id))
            }
            Self::Shutdown | Self::Reboot if guest.frozen.is_some() => {
                Some("VM quit/powerdown failed - got timeout".into())
            }
            Self::Snapshot(name) if has_snapshot(name) => {
                Some(format!("snapshot name '{name}' already used"))
            }
            Self::Rollback { name, .. } | Self::DeleteSnapshot(name) if !has_snapshot(name) => {
                Some(format!("snapshot '{name}' does not exist"))
            }
            _ => None,
        }
    }

    /// Applies the action's effect to the guest.
    fn apply(&self, guest: &mut Guest, now: i64) {
        guest.ha = self.ha_request(guest).or(guest.ha);
        if !matches!(
            self,
            Self::Snapshot(_) | Self::DeleteSnapshot(_) | Self::Backup(_)
        ) {
            guest.frozen = None;
        }
        if guest.is_hibernated() {
            guest.lock = None;
        }
        match self {
            Self::Start | Self::Reboot => guest.since = Some(now),
            Self::Resume => guest.since = guest.since.or(Some(now)),
            Self::Shutdown | Self::Stop => guest.since = None,
            Self::Snapshot(name) => guest.snapshots.push(Snapshot {
                name: name.clone(),
                at: now,
                vmstate: false,
            }),
            Self::Backup(storage) => guest.backups.push((storage.clone(), now)),
            Self::DeleteSnapshot(name) => guest.snapshots.retain(|snapshot| snapshot.name != *name),
            // The guest is stopped first, and stays stopped unless the snapshot includes memory or
            // `start` is set.
            Self::Rollback { name, start } => {
                let mut snapshots = guest.snapshots.iter();
                let resumes = snapshots.any(|snapshot| snapshot.name == *name && snapshot.vmstate);
                guest.since = (*start || resumes).then_some(now);
            }
        }
    }
}

/// A task.
#[derive(Debug)]
pub(super) struct Task {
    pub upid: String,
    pub pid: u32,
    /// The task type, such as `vzstart`.
    pub kind: String,
    /// The guest ID, or empty if the task covers several guests.
    pub guest_id: String,
    /// The user, including the token if one was used.
    pub user: String,
    pub started: i64,
    pub due: i64,
    /// The exit status, `OK` or the error. It is reported once the task has finished.
    pub exit: String,
    pub log: Vec<String>,
    /// The action to apply when the task finishes, if it has not been applied yet.
    pub pending_action: Option<(u32, GuestAction)>,
}

impl Task {
    /// Creates a task that has already finished.
    pub(super) fn past(
        number: u32,
        kind: &str,
        guest_id: &str,
        (ago, takes, now): (i64, i64, i64),
        (exit, log): (&str, &[&str]),
    ) -> Self {
        let started = now - ago;
        let pid = 1_200_000 + number;
        let user = "root@pam";
        Self {
            upid: upid(pid, started, kind, guest_id, user),
            pid,
            kind: kind.into(),
            guest_id: guest_id.into(),
            user: user.into(),
            started,
            due: started + takes,
            exit: exit.into(),
            log: log.iter().map(|line| (*line).to_owned()).collect(),
            pending_action: None,
        }
    }

    /// Starts a task.
    pub(super) fn begin(
        guest: &mut Guest,
        action: GuestAction,
        user: &str,
        pid: u32,
        now: i64,
    ) -> Self {
        let family = if guest.kind == "lxc" { "vz" } else { "qm" };
        let kind = match action.ha_request(guest) {
            Some("started") => "hastart".to_owned(),
            Some(_) => "hastop".to_owned(),
            None if matches!(action, GuestAction::Backup(_)) => action.task_type().to_owned(),
            None => format!("{family}{}", action.task_type()),
        };
        let guest_id = guest.id.to_string();
        let failure = action.task_error(guest);
        let failed = failure.is_some();
        if !failed && let Some(lock) = action.lock() {
            guest.lock = Some(lock);
        }
        let takes = if failed { 1 } else { action.duration_seconds() };
        Self {
            upid: upid(pid, now, &kind, &guest_id, user),
            pid,
            log: vec![format!("{} {}", action.task_type(), guest.title())],
            kind,
            guest_id,
            user: user.into(),
            started: now,
            due: now + takes,
            exit: failure.unwrap_or_else(|| "OK".into()),
            pending_action: (!failed).then_some((guest.id, action)),
        }
    }

    pub(super) const fn is_over(&self, now: i64) -> bool {
        now >= self.due
    }

    /// Applies the task's action if the task has finished.
    pub(super) fn finish_if_due(&mut self, guests: &mut [Guest], now: i64) {
        let delay = if self.kind.starts_with("ha") {
            HA_DELAY
        } else {
            0
        };
        if !self.is_over(now - delay) {
            return;
        }
        let Some((id, action)) = self.pending_action.take() else {
            return;
        };
        if let Some(guest) = guests.iter_mut().find(|guest| guest.id == id) {
            if action.lock().is_some() {
                guest.lock = None;
            }
            action.apply(guest, self.due);
        }
    }

    /// Returns the task's row in task lists.
    pub(super) fn row(&self, now: i64) -> Value {
        let (user, token) = self.user.split_once('!').unwrap_or((&self.user, ""));
        let mut row = json!({"upid": self.upid, "node": LOCAL_NODE, "pid": self.pid, "pstart": 188_486_098, "starttime": self.started, "type": self.kind, "id": self.guest_id, "user": user});
        if !token.is_empty() {
            row["tokenid"] = json!(token);
        }
        if self.is_over(now) {
            row["endtime"] = json!(self.due);
            row["status"] = json!(self.exit);
            row["saved"] = json!("1");
        }
        row
    }

    /// Returns the task's row in lists that include running tasks, which have a different format.
    pub(super) fn active_row(&self, now: i64) -> Value {
        let mut row = self.row(now);
        if !self.is_over(now)
            && let Some(fields) = row.as_object_mut()
        {
            fields.remove("tokenid");
            fields.insert("user".into(), json!(self.user));
            fields.insert("status".into(), json!("RUNNING"));
            fields.insert("saved".into(), json!("0"));
        }
        row
    }

    /// Returns `tasks/UPID/status`, which has no end time.
    pub(super) fn status(&self, now: i64) -> Value {
        let mut row = self.row(now);
        if let Some(fields) = row.as_object_mut() {
            fields.remove("endtime");
            fields.remove("saved");
            if self.is_over(now) {
                fields.insert("status".into(), json!("stopped"));
                fields.insert("exitstatus".into(), json!(self.exit));
            } else {
                fields.insert("status".into(), json!("running"));
            }
        }
        row
    }

    /// Returns `tasks/UPID/log`: the lines from `start` on, and the total number of lines.
    pub(super) fn log(&self, start: usize, limit: usize, now: i64) -> (Value, usize) {
        let mut lines = self.log.clone();
        if self.is_over(now) {
            lines.push(match self.exit.as_str() {
                "OK" => "TASK OK".into(),
                error => format!("TASK ERROR: {error}"),
            });
        }
        let total = lines.len();
        let max_lines = if limit == 0 { total } else { limit };
        let rows: Vec<Value> = lines
            .iter()
            .enumerate()
            .skip(start)
            .take(max_lines)
            .map(|(n, text)| json!({"n": n + 1, "t": text}))
            .collect();
        (json!(rows), total)
    }
}

fn upid(pid: u32, started: i64, kind: &str, guest_id: &str, user: &str) -> String {
    format!("UPID:{LOCAL_NODE}:{pid:08X}:0B3C11D2:{started:08X}:{kind}:{guest_id}:{user}:")
}
