//! Rules for Proxmox VE storages: offline, full, or in a pool that has a fault.

use crate::{
    domain::{Fill, Guest, GuestState, ObjectRef, PveState, PveStorage, PveTask, Store},
    insight::{
        Level,
        diagnosis::{
            causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
            logs::error_text::has_word,
            rules::{
                proxmox::{
                    error::{self, PveError},
                    hardware, host,
                },
                storage::filling,
            },
        },
    },
};

fn fill(storage: &PveStorage) -> Option<Fill> {
    Fill::of(storage.used, storage.total)
}

fn reference(storage: &PveStorage) -> ObjectRef {
    ObjectRef::new("storage", &storage.host, &storage.name)
}

fn host_of(storage: &PveStorage) -> ObjectRef {
    ObjectRef::new("pve-node", &storage.host, &storage.node)
}

/// Returns a storage's state text and whether it has a fault. Of those that several hosts have
/// under one name, the worst on a host that is online is examined.
pub(super) fn examine(
    cx: &mut Context<'_>,
    subject: &ObjectRef,
    state: &PveState,
) -> Option<(String, bool)> {
    let named = || {
        state
            .storages
            .iter()
            .filter(|storage| storage.name == subject.key.name)
    };
    let rank = |storage: &PveStorage| {
        let node = state.node(&storage.node);
        let is_online = node.is_none_or(|node| node.status == "online");
        let share = fill(storage).map_or(0.0, Fill::share);
        (is_online, storage.active == Some(false), share.to_bits())
    };
    let storage = named().max_by_key(|storage| rank(storage))?;
    let text = fill(storage).map_or_else(|| "usage unknown".to_owned(), Fill::percent_full);
    let node = state.node(&storage.node);
    if storage.active != Some(true)
        && node.is_some_and(|node| host::reports_nothing(cx, state, node))
    {
        return Some((text, true));
    }
    let mut fault = is_offline(cx, state, storage);
    if !fault && let Some((fill, level)) = low_on_space(cx, storage) {
        report_full(cx, storage, fill, level);
        fault = true;
    }
    let pool = hardware::faulty_pool_of(cx, state, storage);
    // A pool that still works does not explain a fault of the storage itself.
    if let Some(pool) = pool.filter(|pool| pool.blocks_writes || !fault) {
        hardware::report(cx, &host_of(storage), &[&pool]);
        fault = true;
    }
    let mut stores = named().map(Store::from);
    let fault = fault || stores.any(|store| filling::examine(cx, &store, subject));
    Some((text, fault))
}

/// Checks the storages that a guest's configuration names, and reports the faults that can stop it.
pub(super) fn examine_those_of(cx: &mut Context<'_>, guest: &Guest, state: &PveState) {
    let in_use = || {
        guest
            .config
            .iter()
            .filter(|(key, _)| !key.starts_with("unused"))
    };
    let is_used = |storage: &PveStorage| {
        let mut volumes = in_use().filter_map(|(_, value)| value.split_once(':'));
        (storage.shared || storage.node == guest.node)
            && volumes.any(|(name, _)| *name == *storage.name)
    };
    let has_io_error = guest.state() == GuestState::IoError;
    for storage in state.storages.iter().filter(|storage| is_used(storage)) {
        if !is_offline(cx, state, storage)
            && let Some((fill, level)) = low_on_space(cx, storage)
            && (has_io_error || fill.is_exhausted())
        {
            report_full(cx, storage, fill, level);
        }
        let pool = hardware::faulty_pool_of(cx, state, storage);
        if let Some(pool) = pool.filter(|pool| pool.blocks_writes) {
            hardware::report(cx, &host_of(storage), &[&pool]);
        }
    }
}

/// Checks the storages that the error of a guest's backup names.
pub(super) fn examine_target(cx: &mut Context<'_>, guest: &Guest, state: &PveState, error: &str) {
    let reachable = state
        .storages
        .iter()
        .filter(|own| own.shared || own.node == guest.node);
    let is_named = |own: &&PveStorage| {
        ["storage ", "storage '"]
            .iter()
            .any(|lead| has_word(error, &format!("{lead}{}", own.name)))
    };
    for storage in reachable.filter(is_named) {
        if !is_offline(cx, state, storage)
            && PveTask::target_without_space(error).is_some()
            && let Some((fill, level)) = low_on_space(cx, storage)
        {
            report_full(cx, storage, fill, level);
        }
    }
}

/// Reports the storages of a host that are not active. Returns whether there is one.
pub(super) fn examine_those_on(cx: &mut Context<'_>, state: &PveState, node: &str) -> bool {
    let own = state
        .storages
        .iter()
        .filter(|storage| *storage.node == *node);
    own.filter(|storage| is_offline(cx, state, storage)).count() > 0
}

/// Reports a storage that is not active, with the reason that Proxmox VE gives.
fn is_offline(cx: &mut Context<'_>, state: &PveState, storage: &PveStorage) -> bool {
    if storage.active != Some(false) {
        return false;
    }
    let object = reference(storage);
    let reason = state.offline_reason(storage);
    let title = format!("storage {} is not active", storage.name);
    cx.fail(title, reason.unwrap_or_default());
    if reason.is_none() {
        let title = format!("why storage {} is not active was not read", storage.name);
        cx.unknown(title, "listing its content returned no reason");
    }
    let evidence = Vec::from_iter(reason.map(|reason| field(&object, "error", reason)));
    // `unable to activate storage 'nas' - REASON`: the evidence keeps the whole message.
    let reason = reason.map(|text| match text.split_once("' - ") {
        Some((_, detail)) => detail,
        None => text,
    });
    let facts = [
        ("storage", &*storage.name),
        ("host", &storage.host),
        ("node", &storage.node),
        ("reason", reason.unwrap_or_default()),
        ("storage_type", &storage.kind),
    ];
    let before = cx.findings.mark();
    let values = Comparison::differs(field(&object, "active", "0"), "1");
    let cause = causes::PVE_STORAGE_OFFLINE;
    let level = confidence::CERTAIN;
    let finding = Finding::new(cause, &object, level)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    let error = PveError {
        topic: "storage",
        text: reason.unwrap_or_default(),
        failure: format!("storage {} on {} is not active", storage.name, storage.host),
    };
    error::refine(cx, before, &error);
    true
}

/// Checks the space of a storage. Returns its use and its level if it is low.
fn low_on_space(cx: &mut Context<'_>, storage: &PveStorage) -> Option<(Fill, Level)> {
    let name = &storage.name;
    let Some(fill) = fill(storage) else {
        let title = format!("the space on storage {name} was not checked");
        cx.unknown(title, "its host reports no size");
        return None;
    };
    let bounds = &cx.input.profile.thresholds;
    let warning = bounds.storage_warning;
    let critical = bounds.storage_critical;
    let level = Level::of(Some(fill.share()), warning, critical);
    cx.expect(
        level == Level::Ok,
        format!("storage {name} is active"),
        format!("storage {name} is low on space"),
        fill.percent_full(),
    );
    (level > Level::Ok).then_some((fill, level))
}

fn report_full(cx: &mut Context<'_>, storage: &PveStorage, fill: Fill, level: Level) {
    let object = reference(storage);
    let percent = format!("{:.0}", fill.share() * 100.0);
    let mut facts = vec![
        ("storage", &*storage.name),
        ("host", &storage.host),
        ("node", &storage.node),
        ("percent", &percent),
    ];
    // Each of these selects the advice for one kind of content.
    facts.extend(storage.content.iter().map(|content| {
        let fact = match &**content {
            "backup" => "backup_storage",
            "images" | "rootdir" => "disk_storage",
            _ => "file_storage",
        };
        (fact, &*storage.name)
    }));
    let used = field(&object, "used", fill.describe());
    let values = Comparison::exceeds(&used, level, Level::Ok);
    let cause = causes::PVE_STORAGE_FULL;
    let level = confidence::CONFIRMED;
    cx.report(
        Finding::new(cause, &object, level)
            .facts(&facts)
            .confirmed_by(values),
    );
}
