//! Proxmox VE tasks, which have logs too.

use crate::{
    domain::{ObjectRef, PveTask},
    inventory::Inventory,
};

/// Whether a reference points to a Proxmox VE task.
pub(crate) fn is_task(object: &ObjectRef) -> bool {
    &*object.kind == "task"
}

/// Returns the task that makes a Proxmox VE guest or host unhealthy: the last task of a guest or
/// the last backup of a host, if it failed.
pub(super) fn failed_task(inventory: &Inventory, object: &ObjectRef) -> Option<ObjectRef> {
    let host = &object.key.namespace;
    let name = &object.key.name;
    let is_relevant = |task: &&PveTask| match &*object.kind {
        "pve-node" => task.node == *name && &*task.kind == "vzdump",
        _ => {
            let is_in_job = name.parse().is_ok_and(|id| task.error_of(id).is_some());
            object.is_guest() && (task.about == *name || is_in_job)
        }
    };
    let mut ended = inventory.proxmox.get(host)?.tasks.iter();
    let newest = ended.find(|task| task.ended.is_some() && is_relevant(task))?;
    let task = ObjectRef::new("task", host, &newest.upid);
    newest.failed().then_some(task)
}

/// Formats `UPID:node:pid:start:time:type:id:user:` as `vzdump 210 · wow-prox1`.
pub(crate) fn task_title(task: &ObjectRef) -> String {
    let parts: Vec<&str> = task.key.name.split(':').collect();
    let part = |at: usize| parts.get(at).copied().unwrap_or_default();
    let operation = format!("{} {}", part(5), part(6));
    format!("{} · {}", operation.trim_end(), part(1))
}
