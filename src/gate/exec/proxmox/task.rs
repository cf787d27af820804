//! Follows a task to its end, and finds the other tasks of a guest.

use std::time::Duration;

use serde_json::Value;

use super::{PveWriter, error::RequestError, request::node_of};
use crate::{
    domain::{PveTask, join_truncated},
    gate::{
        OperationPlan, Target,
        exec::wait::{Progress, WaitEnd},
        model::outcome::ProgressFn,
    },
    mask::Masked,
};

/// The longest wait for a task whose status cannot be read.
const UNREADABLE_TIMEOUT: Duration = Duration::from_secs(30);
/// The maximum number of lines that are read of a task's log.
const MAX_LOG_LINES: usize = 5000;
/// The maximum number of warnings that an outcome quotes.
const MAX_WARNINGS: usize = 3;

/// The result of waiting for a task.
pub(super) enum TaskEnd {
    /// It succeeded, perhaps with a sentence about its warnings.
    Succeeded(Option<String>),
    /// It failed, with its error.
    Failed(String),
    /// Its end was not observed, for this reason.
    Unknown(String),
}

/// A running task that holds a guest's lock file while it waits for the guest. The guest shows no lock.
pub(super) struct LockingTask {
    /// `shutdown` or `reboot`.
    pub kind: &'static str,
    /// The user or token that started it.
    pub owner: String,
}

impl LockingTask {
    pub(super) fn is_shutdown(&self) -> bool {
        self.kind == "shutdown"
    }
}

/// The ID of a task: `UPID:node:pid:pstart:starttime:type:id:user:`.
#[derive(Clone, Copy)]
struct Upid<'a>(&'a str);

impl<'a> Upid<'a> {
    fn field(self, nth: usize) -> &'a str {
        self.0.split(':').nth(nth).unwrap_or_default()
    }

    /// The API path of the task, on the node that runs it.
    fn path(self) -> String {
        format!("/nodes/{}/tasks/{}", self.field(1), self.0)
    }

    fn started(self) -> Option<i64> {
        i64::from_str_radix(self.field(4), 16).ok()
    }

    fn kind(self) -> &'a str {
        self.field(5)
    }

    fn guest_id(self) -> &'a str {
        self.field(6)
    }

    fn owner(self) -> &'a str {
        self.field(7)
    }
}

impl PveWriter {
    /// Waits for a task to end. Failed reads are retried.
    pub(super) async fn wait_for_task(
        &self,
        upid: &str,
        timeout: Duration,
        on_progress: ProgressFn<'_>,
    ) -> TaskEnd {
        let path = Upid(upid).path();
        let read = || async {
            match self.client.get(&format!("{path}/status")).await {
                Ok(task) if task["status"] == "stopped" => Progress::Done(task),
                Ok(task) => {
                    let kind = task["type"].as_str().unwrap_or("task");
                    Progress::Running(format!("{kind} is running"))
                }
                Err(err) => Progress::Unreadable(format!("its task cannot be read: {err}")),
            }
        };
        let wait = self
            .wait(timeout, on_progress)
            .unreadable_for(UNREADABLE_TIMEOUT);
        match wait.until(read).await {
            Ok(task) => {
                let exit = task["exitstatus"].as_str().unwrap_or_default();
                self.end_of(Upid(upid), exit).await
            }
            Err(unfinished) => TaskEnd::Unknown(match unfinished.end {
                WaitEnd::Stopped => "its task is still running, and is no longer awaited".into(),
                WaitEnd::TimedOut => {
                    format!("its task is still running after {} s", timeout.as_secs())
                }
                WaitEnd::Unreadable | WaitEnd::Failed | WaitEnd::Blocked => unfinished.state,
            }),
        }
    }

    /// Interprets the exit status of a task. The text of a warning, and that of most errors, is only in
    /// its log.
    async fn end_of(&self, upid: Upid<'_>, exit: &str) -> TaskEnd {
        match exit {
            "OK" => return TaskEnd::Succeeded(None),
            "" | "unexpected status" if self.was_overruled(upid).await => {
                return TaskEnd::Failed("a stop aborted its task".into());
            }
            // the worker process died, so its progress is unknown
            "" | "unexpected status" => return TaskEnd::Unknown("its task was interrupted".into()),
            "received interrupt" => {
                return TaskEnd::Failed(format!(
                    "its task was aborted, by a user or a stop ({exit})"
                ));
            }
            _ => {}
        }
        let exit = Masked::message(exit).into_string();
        match (exit.starts_with("WARNINGS"), self.log(upid).await) {
            (true, Ok(log)) => TaskEnd::Succeeded(Some(warnings(&exit, &log))),
            (true, Err(err)) => TaskEnd::Succeeded(Some(format!(
                "Its task ended with {exit}, and its log could not be read: {err}"
            ))),
            (false, Ok(log)) => TaskEnd::Failed(error(upid, &exit, &log)),
            (false, Err(err)) => {
                TaskEnd::Failed(format!("{exit} (its log could not be read: {err})"))
            }
        }
    }

    /// Whether a task is a shutdown, and a stop of its guest began after it.
    async fn was_overruled(&self, upid: Upid<'_>) -> bool {
        let Some(prefix) = upid.kind().strip_suffix("shutdown") else {
            return false;
        };
        let tasks = self.tasks_of(upid.field(1), upid.guest_id()).await;
        tasks.iter().any(|row| {
            row["type"] == format!("{prefix}stop") && row["starttime"].as_i64() >= upid.started()
        })
    }

    /// Reads and masks the log of a task.
    async fn log(&self, upid: Upid<'_>) -> Result<Vec<String>, RequestError> {
        let path = format!("{}/log?limit={MAX_LOG_LINES}", upid.path());
        let rows = self.client.get(&path).await?;
        let rows = rows.as_array().into_iter().flatten();
        let lines = rows.filter_map(|row| row["t"].as_str());
        Ok(lines
            .map(|line| Masked::log_entry(line.trim()).into_string())
            .collect())
    }

    /// The running and the newest finished tasks of a guest; none if they cannot be read.
    async fn tasks_of(&self, node: &str, id: &str) -> Vec<Value> {
        let path = format!("/nodes/{node}/tasks?vmid={id}&source=all&limit=20");
        match self.client.get(&path).await {
            Ok(Value::Array(rows)) => rows.into_iter().filter(|row| row["id"] == id).collect(),
            _ => Vec::new(),
        }
    }

    /// The task that would block a plan's request for a guest. A request to HA takes no lock.
    pub(super) async fn locking_task(
        &self,
        plan: &OperationPlan,
        target: &Target,
    ) -> Option<LockingTask> {
        if plan.guest_terms(target)?.goes_to_ha {
            return None;
        }
        let tasks = self
            .tasks_of(node_of(target), &target.object.key.name)
            .await;
        let mut running = tasks.iter().filter(|row| row["endtime"].is_null());
        running.find_map(|row| {
            let kind = match row["type"].as_str()? {
                "qmshutdown" | "vzshutdown" => "shutdown",
                "qmreboot" | "vzreboot" => "reboot",
                _ => return None,
            };
            let owner = Upid(row["upid"].as_str()?).owner().to_owned();
            Some(LockingTask { kind, owner })
        })
    }

    /// The ID of the first task that started a guest after another task began.
    pub(super) async fn start_after(&self, upid: &str, target: &Target) -> Option<String> {
        let since = Upid(upid).started()?;
        let tasks = self
            .tasks_of(node_of(target), &target.object.key.name)
            .await;
        let starts = tasks
            .iter()
            .filter(|row| row["type"] == "qmstart" || row["type"] == "vzstart")
            .filter_map(|row| Some((row["starttime"].as_i64()?, row["upid"].as_str()?)));
        let (_, first) = starts.filter(|(started, _)| *started >= since).min()?;
        Some(first.to_owned())
    }
}

/// Returns a sentence about the warnings of a task that ended with the status `WARNINGS: n`.
fn warnings(exit: &str, log: &[String]) -> String {
    let lines = log.iter().filter_map(|line| line.strip_prefix("WARN: "));
    match lines.collect::<Vec<&str>>().as_slice() {
        [] => format!("Its task ended with {exit}"),
        [warning] => format!("Warning: {warning}"),
        all => format!("Warnings: {}", join_truncated(all, MAX_WARNINGS)),
    }
}

/// Returns the error of a task that ended with this status.
fn error(upid: Upid<'_>, exit: &str, log: &[String]) -> String {
    let lines: Vec<&str> = log.iter().map(String::as_str).collect();
    let mut task = PveTask {
        kind: upid.kind().into(),
        status: exit.into(),
        ..PveTask::default()
    };
    task.error = task.error_in_log(&lines);
    let reason = task.failure_reason();
    let id = upid.guest_id();
    match upid.kind() {
        // the output of its hooks is logged only then
        "vzstart" if !task.names_its_cause() => {
            format!("{reason}; `pct start {id} --debug` on its host shows more")
        }
        _ => reason.to_owned(),
    }
}
