//! The rule for a Proxmox VE task, and failed tasks as evidence.

use super::error::{self, PveError};
use crate::{
    domain::{ObjectRef, PveState, PveTask, task_words},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{context::Context, findings::Finding, signal::field},
    },
};

pub(super) fn reference(task: &PveTask) -> ObjectRef {
    ObjectRef::new("task", &task.host, &task.upid)
}

pub(super) fn status_evidence(task: &PveTask) -> Evidence {
    let text = format!("{} by {}: {}", task.kind, task.user, task.status);
    field(&reference(task), "status", text)
}

/// Quotes the error in the log of a failed task, then its status. Says so if the log was not read.
pub(super) fn failure_evidence(cx: &mut Context<'_>, task: &PveTask) -> Vec<Evidence> {
    if let Some(reason) = &task.unread_log {
        let title = format!("the log of the failed {} was not checked", task.describe());
        cx.unknown(title, reason.as_str());
    }
    let log = (!task.error.is_empty()).then(|| field(&reference(task), "log", &*task.error));
    log.into_iter().chain([status_evidence(task)]).collect()
}

/// Returns a task's state text and whether it failed.
pub(super) fn examine(
    cx: &mut Context<'_>,
    subject: &ObjectRef,
    state: &PveState,
) -> Option<(String, bool)> {
    let mut tasks = state.tasks.iter();
    let task = tasks.find(|task| task.upid == subject.key.name)?;
    let what = format!("{} {}", task_words(&task.kind), task.about);
    let what = what.trim_end();
    if task.ended.is_none() {
        cx.pass("the task is still running", "it has no end time");
        return Some((format!("{what} by {}, running", task.user), false));
    }
    let failed = task.failed();
    cx.expect(
        !failed,
        "the task succeeded",
        "the task failed",
        &*task.status,
    );
    if failed {
        let before = cx.findings.mark();
        let facts = [
            ("what", what),
            ("reason", task.failure_reason()),
            ("node", &task.node),
            ("upid", &task.upid),
        ];
        let log = (!task.error.is_empty()).then(|| field(subject, "log", &*task.error));
        let finding = Finding::new(causes::PVE_TASK_FAILED, subject, confidence::CONFIRMED)
            .evidence(log)
            .evidence([field(subject, "status", &*task.status)])
            .facts(&facts);
        cx.report(finding);
        let error = PveError {
            topic: &task.kind,
            text: task.failure_reason(),
            failure: format!("{what} failed"),
        };
        error::refine(cx, before, &error);
    }
    let state = if failed { "failed" } else { "done" };
    Some((format!("{what} by {}, {state}", task.user), failed))
}
