//! Explains why a Proxmox VE guest that should run does not.

use crate::{
    domain::{Guest, GuestKind, GuestState, HaState, PveState, PveTask},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::{Context, span},
            findings::Mark,
            signal::field,
        },
        rules::proxmox::{
            error::{self, PveError},
            guest::{self, report},
            setting::{self, Setting},
            task,
        },
    },
};

/// Reports a cause that a status other than `running` confirms.
fn confirm(
    cx: &mut Context<'_>,
    cause: &str,
    guest: &Guest,
    level: f64,
    evidence: Vec<Evidence>,
    facts: &[(&str, &str)],
) {
    let values = Comparison::differs(status(guest), "running");
    report(cx, values, cause, guest, level, evidence, facts);
}

fn status(guest: &Guest) -> Evidence {
    field(&guest.reference(), "status", &*guest.status)
}

pub(super) fn explain(cx: &mut Context<'_>, guest: &Guest, state: &PveState) {
    let mut evidence = vec![status(guest)];
    let has_ha_error = guest.ha_state() == Some(HaState::Error);
    if has_ha_error {
        ha_error(cx, guest, state);
    }
    let (cause, level) = match guest.state() {
        // A full or inactive storage behind its disks is the deeper cause.
        GuestState::IoError if cx.findings.is_empty() => {
            (causes::GUEST_IO_ERROR, confidence::CERTAIN)
        }
        GuestState::IoError => (causes::GUEST_IO_ERROR, confidence::STRONG),
        GuestState::Crashed => (causes::GUEST_CRASHED, confidence::CERTAIN),
        _ if has_ha_error => return,
        GuestState::Paused | GuestState::Halted => (causes::GUEST_PAUSED, confidence::CONFIRMED),
        GuestState::Hibernated if state.failed_start(guest).is_none() => {
            evidence.push(field(&guest.reference(), "lock", &*guest.lock));
            (causes::GUEST_HIBERNATED, confidence::CERTAIN)
        }
        _ => return stopped(cx, guest, state),
    };
    confirm(cx, cause, guest, level, evidence, &[]);
}

/// Reports that HA has given up on a guest, with the start that failed if there is one.
fn ha_error(cx: &mut Context<'_>, guest: &Guest, state: &PveState) {
    let mut evidence = vec![field(&guest.reference(), "hastate", &*guest.ha)];
    let mut facts = Vec::new();
    if let Some(start) = state.failed_start(guest) {
        evidence.extend(task::failure_evidence(cx, start));
        facts.push(("reason", start.failure_reason()));
    }
    let cause = causes::GUEST_HA_ERROR;
    confirm(cx, cause, guest, confidence::CERTAIN, evidence, &facts);
}

/// Explains from its newest task why a guest that should run is stopped.
fn stopped(cx: &mut Context<'_>, guest: &Guest, state: &PveState) {
    if let Some(start) = state.failed_start(guest) {
        return failed_start(cx, guest, state, start);
    }
    let subject = guest.reference();
    let mut evidence = vec![
        status(guest),
        match guest.ha_expects_running() {
            Some(_) => field(&subject, "hastate", &*guest.ha),
            None => field(&subject, "config.onboot", "1"),
        },
    ];
    let unread = guest.unread_archive.as_deref();
    let unread = unread.or_else(|| state.hidden_tasks(&guest.node));
    if let Some(reason) = unread {
        cx.unknown("not all tasks of the guest were checked", reason);
    }
    let stop = guest
        .last_change
        .as_ref()
        .filter(|change| change.task.ends_with("stop") || change.task.ends_with("shutdown"));
    let (cause, level, fact) = match stop {
        Some(change) => {
            let ago = |at| format!(" {} ago", span(cx.age(at)));
            let when = change.at.map_or_else(String::new, ago);
            let text = format!("{} by {}{when}", change.task, change.user);
            evidence.insert(0, field(&subject, "last task", text));
            let user = ("user", &*change.user);
            (causes::GUEST_STOPPED, confidence::CERTAIN, Some(user))
        }
        None if unread.is_some() => (causes::GUEST_DOWN, confidence::POSSIBLE, None),
        None => (causes::GUEST_DOWN, confidence::SUPPORTED, None),
    };
    confirm(cx, cause, guest, level, evidence, fact.as_slice());
}

/// Reports a failed start, with the setting that its error names. Nothing checks the error, so it is
/// not confirmed.
pub(super) fn failed_start(cx: &mut Context<'_>, guest: &Guest, state: &PveState, start: &PveTask) {
    let reason = start.failure_reason();
    cx.fail("the guest's last start failed", reason);
    let mut evidence = task::failure_evidence(cx, start);
    let mut facts = vec![("reason", reason)];
    let id = guest.id.to_string();
    let volumes = guest.volumes().into_iter();
    let on_host = volumes.filter(|volume| volume.storage().is_none());
    let on_host: Vec<String> = on_host
        .map(|volume| format!("{} {}", volume.key, volume.id))
        .collect();
    let on_host = on_host.join(", ");
    match (Setting::named(guest, reason), guest.kind) {
        (Some(setting), _) => {
            evidence.extend(setting.evidence(guest, state));
            facts.push(("setting", setting.key));
            facts.extend(setting.device_directory().map(|path| ("devices", path)));
        }
        (None, GuestKind::Lxc) => facts.push(("container_id", &id)),
        (None, GuestKind::Qemu) => facts.push(("vm_id", &id)),
    }
    evidence.extend(setting::fails_since_boot(cx, guest, state));
    evidence.push(status(guest));
    let cause = causes::GUEST_START_FAILED;
    if !start.names_its_cause() {
        facts.extend((!on_host.is_empty()).then_some(("host_paths", &*on_host)));
        return report(cx, None, cause, guest, confidence::STRONG, evidence, &facts);
    }
    let before = cx.findings.mark();
    report(
        cx,
        None,
        cause,
        guest,
        confidence::CONFIRMED,
        evidence,
        &facts,
    );
    // A storage that is offline or full is the deeper cause.
    if !cx.demote_if_deeper(cause, Mark::START) {
        let error = PveError {
            topic: &start.kind,
            text: reason,
            failure: format!("{} failed to start", guest::name(guest)),
        };
        error::refine(cx, before, &error);
    }
}
