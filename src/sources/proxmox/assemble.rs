//! Joins the cluster-wide lists and the answers for the parts into the state of an installation.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    answer::Answer,
    backups,
    client::PveError,
    part::{GuestPart, HostPart, Part, lacks_program, offline_reason},
    plan,
    poll::{Lists, RECENT},
    schedule::Schedule,
    settings::HostReads,
    translate,
};
use crate::{
    domain::{
        Guest, GuestKind, GuestState, Lookup, PveGap, PveNode, PveState, Text, Time, distinct,
        join_truncated,
    },
    mask::Masked,
};

/// Maximum number of parts that one gap names.
const NAMED_PARTS: usize = 3;

/// Returns all that is known. A part without an answer leaves its fields unknown.
pub(super) fn assemble(lists: &Lists, parts: &Schedule, reads: HostReads) -> PveState {
    let mut state = lists.state.clone();
    state.has_details = true;
    if let Some(Answer::Members(name, quorate)) = parts.answer(&Part::Members) {
        (state.cluster, state.quorate) = (name.clone(), *quorate);
    }
    if let Some(Answer::StorageSettings(all)) = parts.answer(&Part::StorageSettings) {
        for storage in &mut state.storages {
            if let Some(settings) = all.get(&storage.name) {
                storage.pool.clone_from(&settings.pool);
                storage.chains_snapshots = settings.chains_snapshots;
            }
        }
    }
    for node in &mut state.nodes {
        let status = Part::Host(node.name.clone(), HostPart::Status);
        if let Some(Answer::Status(status)) = parts.answer(&status) {
            translate::node_status(node, status);
        }
        complete_node(node, &lists.state, parts, reads);
    }
    for guest in &mut state.guests {
        complete_guest(guest, lists, parts);
    }
    mark_offline_storages(&mut state, parts);
    add_creations(&mut state, parts);
    backups::assign(&mut state, parts);
    add_archived_tasks(&mut state, parts);
    add_logs(&mut state, parts);
    for guest in &mut state.guests {
        guest.last_change = translate::last_change(&state.tasks, guest.id);
    }
    state
}

/// Fills in the hardware and the packages of a host.
fn complete_node(node: &mut PveNode, state: &PveState, parts: &Schedule, reads: HostReads) {
    let part = |part: HostPart| Part::Host(node.name.clone(), part);
    let answer = |which: HostPart| parts.answer(&part(which));
    let reason = |which: HostPart| parts.why_unread(&part(which));
    node.zfs_pools = match answer(HostPart::ZfsPools) {
        Some(Answer::ZfsPools(pools)) => {
            let mut pools = pools.clone();
            for pool in &mut pools {
                let devices = answer(HostPart::ZfsDevices(pool.name.clone()));
                if let Some(Answer::ZfsDevices(devices, data_errors)) = devices {
                    pool.data_errors.clone_from(data_errors);
                    pool.bad_devices.clone_from(devices);
                }
            }
            Lookup::Found(pools)
        }
        _ if parts
            .error(&part(HostPart::ZfsPools))
            .is_some_and(lacks_program) =>
        {
            Lookup::Absent
        }
        _ => Lookup::NotRead(reason(HostPart::ZfsPools)),
    };
    node.thin_pools = match answer(HostPart::ThinPools) {
        Some(Answer::ThinPools(pools)) => Lookup::Found(pools.clone()),
        _ if plan::has_thin_storage(state, &node.name) => {
            Lookup::NotRead(reason(HostPart::ThinPools))
        }
        _ if state.storages.is_empty() => Lookup::NotRead("no storage is visible".into()),
        _ => Lookup::Absent,
    };
    node.disks = match answer(HostPart::Disks) {
        Some(Answer::Disks(disks)) => Lookup::Found(disks.clone()),
        _ => Lookup::NotRead(
            reads
                .no_disks
                .map_or_else(|| reason(HostPart::Disks), Text::from),
        ),
    };
    node.updates = match answer(HostPart::Updates) {
        Some(Answer::Updates(updates)) => Lookup::Found(updates.clone()),
        _ => Lookup::NotRead(
            reads
                .no_updates
                .map_or_else(|| reason(HostPart::Updates), Text::from),
        ),
    };
    let status = part(HostPart::Status);
    node.responds = parts.answer(&status).is_some() && parts.error(&status).is_none();
}

/// Fills in the fields of a guest that the cluster-wide lists lack.
fn complete_guest(guest: &mut Guest, lists: &Lists, parts: &Schedule) {
    let id = guest.id;
    let answer = |part: GuestPart| parts.answer(&Part::Guest(id, part));
    guest.own_status = apply_status(guest, lists, parts);
    if let Some(Answer::Config(config)) = answer(GuestPart::Config) {
        (guest.onboot, guest.protected) = (Some(config.onboot), config.protected);
        guest.description = config.description.clone();
        guest.config.clone_from(&config.values);
    }
    if let Some(Answer::Snapshots(snapshots)) = answer(GuestPart::Snapshots) {
        guest.snapshots = Some(snapshots.clone());
    }
    if let Some(Answer::Pending(pending)) = answer(GuestPart::Pending)
        && guest.state().is_powered_on()
    {
        guest.pending.clone_from(pending);
    }
    let addresses = answer(GuestPart::Interfaces).or_else(|| answer(GuestPart::Agent));
    if let Some(Answer::Addresses(addresses)) = addresses
        && guest.state() == GuestState::Running
    {
        guest.addresses.clone_from(addresses);
    }
    if plan::needs_archive(guest) && answer(GuestPart::Tasks).is_none() {
        guest.unread_archive = Some(parts.why_unread(&Part::Guest(id, GuestPart::Tasks)));
    }
}

/// Updates a guest from its `status/current`, because the cluster-wide lists are up to 20 s old. If
/// its host reports nothing, it stays unknown, and the status is returned instead.
fn apply_status(guest: &mut Guest, lists: &Lists, parts: &Schedule) -> Option<Text> {
    let received = parts.received(&Part::Guest(guest.id, GuestPart::Status))?;
    let Answer::Status(current) = &received.value else {
        return None;
    };
    let mut updated = guest.clone();
    translate::apply_current_status(&mut updated, current);
    let node = lists.state.node(&guest.node);
    if node.is_some_and(|node| node.status == "unknown") {
        guest.name = translate::text(&current["name"]);
        return Some(updated.status);
    }
    if received.at.elapsed() < RECENT {
        // The lists have the lock without delay, so it is newer there than in an earlier answer.
        if received.revision != lists.number {
            updated.lock = guest.lock.clone();
        }
        *guest = updated;
    }
    None
}

/// Gives each container the time of the task that created it. Its configuration does not record that.
fn add_creations(state: &mut PveState, parts: &Schedule) {
    let archives = state.nodes.iter().filter_map(|node| {
        match parts.answer(&Part::Host(node.name.clone(), HostPart::Creations))? {
            Answer::Tasks(tasks) => Some(tasks),
            _ => None,
        }
    });
    let mut created: BTreeMap<u32, Option<Time>> = BTreeMap::new();
    for task in archives.flatten().chain(&state.tasks) {
        if task.kind == "vzcreate"
            && task.succeeded()
            && let Ok(id) = task.about.parse()
        {
            let newest = created.entry(id).or_default();
            *newest = task.started.max(*newest);
        }
    }
    for guest in &mut state.guests {
        if guest.kind == GuestKind::Lxc {
            guest.created = created.get(&guest.id).copied().flatten();
        }
    }
}

/// The lists call a storage available until its statistics expire, after five minutes.
fn mark_offline_storages(state: &mut PveState, parts: &Schedule) {
    for storage in &mut state.storages {
        let error = parts.error(&Part::storage(storage));
        if let Some(reason) = error.and_then(|err| offline_reason(storage, err)) {
            (storage.active, storage.used, storage.total) = (Some(false), None, None);
            state.gaps.push(PveGap::OfflineStorage {
                name: storage.name.clone(),
                node: storage.node.clone(),
                reason: Text::from(&*Masked::message(reason)),
            });
        }
    }
}

/// Adds the tasks from the archives that are not among the recent ones.
fn add_archived_tasks(state: &mut PveState, parts: &Schedule) {
    let hosts = state.nodes.iter();
    let hosts = hosts.map(|node| Part::Host(node.name.clone(), HostPart::BackupTasks));
    let guests = state.guests.iter();
    let guests = guests.map(|guest| Part::Guest(guest.id, GuestPart::Tasks));
    let mut known: BTreeSet<Text> = state.tasks.iter().map(|task| task.upid.clone()).collect();
    for part in hosts.chain(guests) {
        if let Some(Answer::Tasks(tasks)) = parts.answer(&part) {
            let unknown = tasks.iter().filter(|task| known.insert(task.upid.clone()));
            state.tasks.extend(unknown.cloned());
        }
    }
    translate::sort_tasks(&mut state.tasks);
}

/// Gives each failed task the error from its log, or the reason why a needed log was not read.
fn add_logs(state: &mut PveState, parts: &Schedule) {
    let needed: BTreeSet<Part> = plan::failures(state).into_iter().map(Part::log).collect();
    for task in state.tasks.iter_mut().filter(|task| task.failed()) {
        let log = Part::log(task);
        match parts.answer(&log) {
            Some(Answer::Error(error)) => task.error = error.clone(),
            None if needed.contains(&log) => task.unread_log = Some(parts.why_unread(&log)),
            _ => {}
        }
    }
}

/// Adds a gap for each storage that could not be listed, and one for each reason why other parts
/// could not be read. Returns the gaps that are time-outs.
pub(super) fn add_failures(state: &mut PveState, parts: &Schedule) -> Vec<Text> {
    let storages = state.storages.iter();
    let offline = storages.filter(|storage| storage.active == Some(false));
    let offline: BTreeSet<Part> = offline.map(Part::storage).collect();
    let mut by_reason: BTreeMap<(String, bool), Vec<String>> = BTreeMap::new();
    for (part, err) in parts.errors() {
        if part.is_gap(err) && !offline.contains(part) {
            let reason = (failure_reason(part, err), err.is_timeout());
            let named = by_reason.entry(reason).or_default();
            named.push(part.describe());
        }
    }
    let mut timeouts = Vec::new();
    for ((reason, is_timeout), named) in by_reason {
        let gap = PveGap::Failed {
            parts: join_truncated(&named, NAMED_PARTS).into(),
            reason: Text::from(&*Masked::message(&reason)),
        };
        if is_timeout {
            timeouts.push(gap.to_string().into());
        }
        state.gaps.push(gap);
    }
    timeouts
}

/// The general hints do not fit a storage or a program that fails by itself.
fn failure_reason(part: &Part, err: &PveError) -> String {
    match (part, err) {
        (Part::Storage { name, .. }, _) => format!("{err}; check pvesm list {name}"),
        (_, PveError::Status(..)) => err.to_string(),
        _ => err.with_hint(),
    }
}

/// Adds a gap that names the parts whose first request has not ended, if there are any.
pub(super) fn add_awaited(state: &mut PveState, parts: &Schedule) {
    let awaited: Vec<String> = distinct(parts.awaited().map(Part::describe)).collect();
    if !awaited.is_empty() {
        let named = join_truncated(&awaited, NAMED_PARTS);
        state.gaps.push(PveGap::StillReading(named.into()));
    }
}
