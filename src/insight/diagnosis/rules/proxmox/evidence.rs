//! Reports causes and evidence for Proxmox VE objects.

use crate::{
    domain::{ObjectRef, PveTask},
    insight::diagnosis::{
        Evidence,
        engine::{context::Context, signal::field},
    },
};

pub(crate) fn report_cause(
    cx: &mut Context<'_>,
    cause: &str,
    object: &ObjectRef,
    confidence: f64,
    evidence: Vec<Evidence>,
    names: &[(&'static str, String)],
) {
    let names: Vec<(&str, &str)> = names
        .iter()
        .map(|(name, value)| (*name, value.as_str()))
        .collect();
    cx.report(cause, object, confidence, evidence, &names);
}

pub(crate) fn task_evidence(task: &PveTask) -> Evidence {
    let object = ObjectRef::new("task", &task.host, &task.upid);
    let text = format!("{} by {}: {}", task.kind, task.user, task.status);
    field(&object, "status", text)
}
