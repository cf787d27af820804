//! The logs that a scan did not read, or read only in part.

use crate::{
    cli::output::scope::Unchecked, domain::counted, insight::diagnosis::unread_ready_workloads,
    snapshot::Snapshot,
};

/// Counts the ready workloads without a log.
pub(crate) fn of_ready(snapshot: &Snapshot, namespace: Option<&str>) -> Option<Unchecked> {
    let workloads = unread_ready_workloads(&snapshot.inventory, &snapshot.logs, namespace);
    (workloads > 0).then(|| Unchecked {
        what: format!("the logs of {}", counted(workloads, "ready workload")),
        why: why(
            snapshot,
            "unreadable, or too many; diagnose a workload, or a namespace with -n",
        ),
    })
}

fn why(snapshot: &Snapshot, live: &str) -> String {
    let is_dump = snapshot.inventory.is_dump();
    if is_dump { "not collected" } else { live }.to_owned()
}

/// Like [`of_ready`], and counts the logs whose older lines are missing.
pub(crate) fn of(snapshot: &Snapshot, namespace: Option<&str>) -> Vec<Unchecked> {
    let logs = &snapshot.logs;
    let unread = of_ready(snapshot, namespace);
    let selected = logs
        .iter()
        .filter(|(key, _)| namespace.is_none_or(|only| key.namespace == only));
    let cut = selected.filter(|(key, _)| logs.is_partial(key)).count();
    let partial = (cut > 0).then(|| Unchecked {
        what: format!("the older lines of {}", counted(cut, "log")),
        why: why(snapshot, "name a pod to read more of its log"),
    });
    unread.into_iter().chain(partial).collect()
}
