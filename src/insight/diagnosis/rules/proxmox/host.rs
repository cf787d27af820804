//! Rules for Proxmox VE hosts: offline, not reporting, an inactive storage or a failed backup.

use crate::{
    domain::{ObjectRef, PveNode, PveState, PveTask, counted, distinct},
    insight::diagnosis::{
        causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::{Finding, Mark},
            signal::field,
        },
        rules::proxmox::{
            backup,
            error::{self, PveError},
            hardware, storage, task,
        },
    },
};

fn reference(node: &PveNode) -> ObjectRef {
    named(&node.host, &node.name)
}

pub(super) fn named(installation: &str, node: &str) -> ObjectRef {
    ObjectRef::new("pve-node", installation, node)
}

/// Examines a host. Returns whether it has a fault.
pub(super) fn examine(cx: &mut Context<'_>, state: &PveState, node: &PveNode) -> bool {
    let reports_nothing = reports_nothing(cx, state, node);
    if node.status == "offline" {
        return true;
    }
    let has_bad_hardware = hardware::examine(cx, state, node);
    let lacks_storage = !reports_nothing && storage::examine_those_on(cx, state, &node.name);
    let has_failed_job = last_backup(cx, state, node);
    let guests = state.guests.iter().filter(|guest| guest.node == node.name);
    let unsaved = guests.filter(|guest| backup::examine(cx, guest, state, Mark::START));
    let has_unsaved_guest = unsaved.count() > 0;
    reports_nothing || has_bad_hardware || lacks_storage || has_failed_job || has_unsaved_guest
}

/// Reports a host that is offline or silent, which is also the cause for its guests and storages.
pub(super) fn reports_nothing(cx: &mut Context<'_>, state: &PveState, node: &PveNode) -> bool {
    let object = reference(node);
    let name = &node.name;
    if node.status == "offline" {
        cx.fail(format!("host {name} is offline"), &*node.status);
        let values = Comparison::differs(field(&object, "status", &*node.status), "online");
        let cause = causes::PVE_NODE_OFFLINE;
        let level = confidence::CERTAIN;
        let facts = [("node", &**name)];
        cx.report(
            Finding::new(cause, &object, level)
                .facts(&facts)
                .confirmed_by(values),
        );
        return true;
    }
    let is_silent = state.is_silent(node);
    cx.expect(
        !is_silent,
        format!("host {name} is online"),
        format!("host {name} reports no status"),
        &*node.status,
    );
    if is_silent {
        silent(cx, state, node);
    }
    is_silent
}

/// Reports that pvestatd sends nothing. A host that still responds confirms it.
fn silent(cx: &mut Context<'_>, state: &PveState, node: &PveNode) {
    let object = reference(node);
    let name = &node.name;
    let status = match &*node.status {
        "unknown" => field(&object, "status", "unknown"),
        _ => {
            let guests = state.guests.iter().filter(|guest| guest.node == *name);
            let text = format!("unknown for {}", counted(guests.count(), "guest"));
            field(&object, "guests[].status", text)
        }
    };
    let values = if node.responds {
        let response = "it responds to requests for its own status";
        cx.pass(format!("host {name} is up"), response);
        Comparison::between(status.clone(), field(&object, "API", response))
    } else {
        let title = format!("whether host {name} is up was not checked");
        cx.unknown(title, "its own status could not be read");
        None
    };
    let storages = state.storages.iter();
    let storages = storages.filter(|storage| storage.shared || storage.node == *name);
    let storages: Vec<&str> = distinct(storages.map(|storage| &*storage.name)).collect();
    let facts = [("node", &**name), ("storages", &storages.join(", "))];
    let cause = causes::PVE_SILENT;
    let level = confidence::CERTAIN;
    let finding = Finding::new(cause, &object, level)
        .evidence([status])
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

/// Reports the host's newest unresolved backup job that failed as a whole.
fn last_backup(cx: &mut Context<'_>, state: &PveState, node: &PveNode) -> bool {
    let Some(failed) = state.failed_job(&node.name) else {
        if state.failed_backup(&node.name).is_some() {
            return false;
        }
        let mut tasks = state.tasks.iter().filter(|task| task.node == node.name);
        let succeeded = tasks.find(|task| task.is_ended_backup() && task.succeeded());
        match (succeeded, state.hidden_tasks(&node.name)) {
            (Some(task), None) => cx.pass("the last backup succeeded", &*task.status),
            (_, hidden) => cx.unknown(
                "the last backup was not checked",
                hidden.unwrap_or("no completed backup is among the tasks that were read"),
            ),
        }
        return false;
    };
    cx.fail("the last backup failed", &*failed.status);
    let evidence = task::failure_evidence(cx, failed);
    let reason = failed.failure_reason();
    let mut facts = vec![("node", &*node.name), ("reason", reason)];
    facts.extend(PveTask::target_without_space(reason).map(|name| ("full_storage", name)));
    let before = cx.findings.mark();
    // A fault of the host itself comes first.
    let level = if cx.findings.is_empty() {
        confidence::CERTAIN
    } else {
        confidence::CONFIRMED
    };
    let cause = causes::PVE_BACKUP_FAILED;
    let object = reference(node);
    let finding = Finding::new(cause, &object, level)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
    let failure = format!("the last backup of {} failed", node.name);
    error::refine(
        cx,
        before,
        &PveError {
            topic: "vzdump",
            text: reason,
            failure,
        },
    );
    true
}

#[cfg(test)]
mod tests {
    use crate::domain::PveStorage;
    use crate::insight::diagnosis::rules::proxmox::guest::tests::{
        container, diagnosed, first, state,
    };

    #[test]
    fn a_host_that_is_offline_is_the_cause_for_its_guests() {
        let mut state = state(container("unknown"));
        state.nodes[0].status = "offline".into();
        let found = diagnosed(state, "lxc", "101");
        assert_eq!(first(&found), "pve-node-offline");
        assert_eq!(&*found.causes[0].object.kind, "pve-node");
    }

    #[test]
    fn storages_are_full_or_offline() {
        let mut state = state(container("running"));
        state.storages = vec![PveStorage {
            host: "pve".into(),
            node: "pve1".into(),
            name: "tank".into(),
            used: Some(97),
            total: Some(100),
            active: Some(true),
            ..PveStorage::default()
        }];
        assert_eq!(
            first(&diagnosed(state.clone(), "storage", "tank")),
            "pve-storage-full"
        );
        // A running guest is not at fault just because its storage is nearly full.
        assert!(!diagnosed(state.clone(), "lxc", "101").fault);
        state.storages[0].active = Some(false);
        assert_eq!(
            first(&diagnosed(state, "storage", "tank")),
            "pve-storage-offline"
        );
    }
}
