//! Tasks: long-running operations on a Proxmox VE host, with their logs and their effects.

use serde_json::{Value, json};

use super::{
    action::GuestAction,
    ending::{Ending, LOCK_WAIT},
    guest::Guest,
    setup::LOCAL_NODE,
};

/// Seconds between the end of a task that files a request with the HA manager and its effect.
const HA_DELAY: i64 = 2;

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

    /// Starts a task, after the `others` that the host has run.
    pub(super) fn begin(
        guest: &mut Guest,
        action: GuestAction,
        others: &mut [Self],
        (user, pid): (&str, u32),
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
        let overrules = action
            == GuestAction::Stop {
                overrules_shutdown: true,
            };
        let mut is_blocked = false;
        for other in others {
            if other.guest_id != guest_id || !other.kind.ends_with("shutdown") || other.is_over(now)
            {
                continue;
            }
            // The lab's accounts lack Sys.Modify, which would allow aborting any task.
            if overrules && other.is_owned_by(user) {
                other.abort(now);
            }
            is_blocked |= !other.is_over(now + LOCK_WAIT);
        }
        let ending = Ending::of(&action, guest, is_blocked);
        let is_success = ending.is_success();
        if is_success && let Some(lock) = action.lock() {
            guest.lock = Some(lock);
        }
        guest.quirks.next_start_fails &= action != GuestAction::Start;
        Self {
            upid: upid(pid, now, &kind, &guest_id, user),
            pid,
            log: ending.log,
            kind,
            guest_id,
            user: user.into(),
            started: now,
            due: now + ending.seconds,
            exit: ending.exit,
            pending_action: is_success.then_some((guest.id, action)),
        }
    }

    /// Returns whether this user or token started it. A user also owns the tasks of its tokens.
    fn is_owned_by(&self, user: &str) -> bool {
        self.user == user || self.user.split('!').next() == Some(user)
    }

    fn abort(&mut self, now: i64) {
        self.due = now;
        // The worker of a container dies without a message.
        self.exit = if self.kind.starts_with("vz") {
            "unexpected status"
        } else {
            "received interrupt"
        }
        .into();
        self.pending_action = None;
    }

    pub(super) const fn is_over(&self, now: i64) -> bool {
        now >= self.due
    }

    /// Applies the task's action if the task has finished. Returns the ID of the guest if a separate
    /// task must start it now.
    pub(super) fn finish_if_due(&mut self, guests: &mut [Guest], now: i64) -> Option<u32> {
        let delay = if self.kind.starts_with("ha") {
            HA_DELAY
        } else {
            0
        };
        if !self.is_over(now - delay) {
            return None;
        }
        let (id, action) = self.pending_action.take()?;
        let guest = guests.iter_mut().find(|guest| guest.id == id)?;
        if action.lock().is_some() {
            guest.lock = None;
        }
        action.apply(guest, self.due);
        let starts = matches!(action, GuestAction::Rollback { start: true, .. });
        (starts && guest.since.is_none()).then_some(id)
    }

    /// Returns the task's row in the archive.
    pub(super) fn row(&self, now: i64) -> Value {
        let (user, token) = self.user.split_once('!').unwrap_or((&self.user, ""));
        let mut row = json!({"upid": self.upid, "node": LOCAL_NODE, "pid": self.pid, "pstart": 188_486_098, "starttime": self.started, "type": self.kind, "id": self.guest_id, "user": user});
        if !token.is_empty() {
            row["tokenid"] = json!(token);
        }
        if self.is_over(now) {
            row["endtime"] = json!(self.due);
            row["status"] = json!(self.exit);
        }
        row
    }

    /// Returns the task's row in `/cluster/tasks`, which has the process only while it runs.
    pub(super) fn cluster_row(&self, now: i64) -> Value {
        let mut row = self.row(now);
        if self.is_over(now)
            && let Some(fields) = row.as_object_mut()
        {
            fields.remove("pid");
            fields.remove("pstart");
            fields.insert("saved".into(), json!("1"));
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
                warnings if warnings.starts_with("WARNINGS") => format!("TASK {warnings}"),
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
