//! Lists the parts that an installation has now, and how often each is read.

use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
    time::Duration,
};

use super::{
    backup_tasks,
    fields::{archive_path, guest_path},
    part::{GuestPart, HostPart, Part},
    poll::Lists,
    privileges,
    schedule::Request,
    settings::HostReads,
};
use crate::domain::{Guest, GuestKind, GuestState, PveNode, PveState, PveTask};

const MINUTE: Duration = Duration::from_secs(60);
/// For what changes only with a task or by hand.
const TEN_MINUTES: Duration = Duration::from_secs(600);
/// For the costly parts.
const HOUR: Duration = Duration::from_secs(3600);
/// For the contents of a backup, which do not change.
const DAY: Duration = Duration::from_secs(86_400);

/// Tasks of one type that are read from each host's archive.
const ARCHIVED_TASKS: usize = 500;
/// Tasks read from the archive for a guest that is down.
const GUEST_TASKS: usize = 200;
/// Maximum number of lines of a log that are searched for errors.
const LOG_LINES: usize = 50_000;

/// Returns the requests, given the lists and what has been made of them and of the answers so far.
pub(super) fn requests(lists: &Lists, state: &PveState, reads: HostReads) -> Vec<Request> {
    let mut plan = RequestPlan {
        lists,
        state,
        requests: Vec::new(),
    };
    plan.add(Part::Members, "", "/cluster/status".into(), MINUTE, 0);
    plan.add(Part::StorageSettings, "", "/storage".into(), TEN_MINUTES, 0);
    let mut tasks_by_subject: BTreeMap<&str, Vec<&PveTask>> = BTreeMap::new();
    for task in &lists.state.tasks {
        tasks_by_subject.entry(&task.about).or_default().push(task);
    }
    let backups = lists.state.tasks.iter();
    let backups = backups.filter(|task| task.is_ended_backup());
    let last_backup = hash(&backups.map(|task| (task.ended, &task.upid)).max());
    for node in &state.nodes {
        plan.host(node, reads, last_backup);
    }
    for storage in &lists.state.storages {
        let node = &storage.node;
        let name = &storage.name;
        let path = format!("/nodes/{node}/storage/{name}/content?content=backup");
        let revision = hash(&(storage.active, last_backup));
        plan.add(Part::storage(storage), node, path, MINUTE, revision);
    }
    for guest in &state.guests {
        let tasks = tasks_by_subject.get(guest.id.to_string().as_str());
        let tasks = tasks.into_iter().flatten();
        let tasks: Vec<_> = tasks.map(|task| (&task.upid, task.ended)).collect();
        plan.guest(guest, hash(&(&guest.status, &guest.lock, tasks)));
    }
    for task in failures(state) {
        let node = &task.node;
        let upid = &task.upid;
        let path = format!("/nodes/{node}/tasks/{upid}/log?limit={LOG_LINES}");
        plan.add(Part::log(task), node, path, HOUR, 0);
    }
    plan.requests
}

/// The failed tasks whose logs a diagnosis needs.
pub(super) fn failures(state: &PveState) -> Vec<&PveTask> {
    let starts = state.guests.iter();
    let starts = starts.filter_map(|guest| state.failed_start(guest));
    let backups = backup_tasks::newest_failures(&state.tasks);
    starts.chain(backups).collect()
}

/// Whether the archive is searched for the task that left a guest as it is.
pub(super) fn needs_archive(guest: &Guest) -> bool {
    !guest.template && matches!(guest.state(), GuestState::Stopped | GuestState::Hibernated)
}

/// The ID of the backup whose volumes are read, and the revision of that request.
pub(super) fn inspected_backup(guest: &Guest) -> Option<(String, u64)> {
    let backup = guest.newest_usable()?.volume_id();
    let revision = hash(&backup);
    guest
        .may_lack_volume_in_backup()
        .then_some((backup, revision))
}

fn hash(value: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

struct RequestPlan<'a> {
    lists: &'a Lists,
    state: &'a PveState,
    requests: Vec<Request>,
}

impl RequestPlan<'_> {
    /// Adds a request that `node` answers. One with the status `unknown` still does.
    fn add(&mut self, part: Part, node: &str, path: String, every: Duration, revision: u64) {
        let node = self.state.node(node);
        let is_offline = node.is_some_and(|node| node.status == "offline");
        self.requests.push(Request {
            part,
            path,
            every: (!is_offline).then_some(every),
            revision,
        });
    }

    fn host(&mut self, node: &PveNode, reads: HostReads, last_backup: u64) {
        let name = &node.name;
        let state = self.state;
        let creations = self
            .lists
            .state
            .tasks
            .iter()
            .filter(|task| task.kind == "vzcreate");
        let last_creation = hash(&creations.map(|task| task.ended).max());
        let covers_all = privileges::sees_all_updates(&self.lists.permissions, name);
        let mut add = |part: HostPart, leaf: &str, every: Duration, revision: u64| {
            let path = format!("/nodes/{name}/{leaf}");
            self.add(Part::Host(name.clone(), part), name, path, every, revision);
        };
        add(HostPart::Status, "status", MINUTE, hash(&node.status));
        let archive = format!("tasks?typefilter=vzdump&limit={ARCHIVED_TASKS}");
        add(HostPart::BackupTasks, &archive, MINUTE, last_backup);
        let creations = format!("tasks?typefilter=vzcreate&limit={ARCHIVED_TASKS}");
        add(HostPart::Creations, &creations, TEN_MINUTES, last_creation);
        add(HostPart::ZfsPools, "disks/zfs", MINUTE, 0);
        let pools = node.zfs_pools.as_ref().found();
        for pool in pools.into_iter().flatten() {
            // A pool with corrupt data stays ONLINE in the list.
            let every = if pool.is_healthy() {
                TEN_MINUTES
            } else {
                MINUTE
            };
            add(
                HostPart::ZfsDevices(pool.name.clone()),
                &format!("disks/zfs/{}", pool.name),
                every,
                hash(&pool.health),
            );
        }
        if has_thin_storage(state, name) {
            add(HostPart::ThinPools, "disks/lvmthin", MINUTE, 0);
        }
        if reads.no_disks.is_none() {
            add(HostPart::Disks, "disks/list", HOUR, 0);
        }
        let updates = if covers_all {
            "apt/update"
        } else {
            "apt/versions"
        };
        if reads.no_updates.is_none() {
            add(HostPart::Updates, updates, HOUR, u64::from(covers_all));
        }
    }

    fn guest(&mut self, guest: &Guest, revision: u64) {
        let id = guest.id;
        let node = &guest.node;
        let base = guest_path(guest);
        let lists = self.lists;
        let state = self.state;
        let mut add = |part: GuestPart, path: String, every: Duration, revision: u64| {
            self.add(Part::Guest(id, part), node, path, every, revision);
        };
        let status = format!("{base}/status/current");
        if state
            .node(node)
            .is_some_and(|host| host.status == "unknown")
        {
            add(GuestPart::Status, status, MINUTE, 0);
        } else if lists.active.contains(&id) {
            add(GuestPart::Status, status, MINUTE, lists.number);
        }
        // Without `current`, the changes that wait for a restart are shown as made.
        let config = format!("{base}/config?current=1");
        add(GuestPart::Config, config, MINUTE, revision);
        let snapshots = format!("{base}/snapshot");
        add(GuestPart::Snapshots, snapshots, MINUTE, revision);
        if guest.state().is_powered_on() {
            let pending = format!("{base}/pending");
            add(GuestPart::Pending, pending, MINUTE, revision);
        }
        match guest.kind {
            _ if guest.state() != GuestState::Running => {}
            GuestKind::Lxc => {
                let interfaces = format!("{base}/interfaces");
                add(GuestPart::Interfaces, interfaces, MINUTE, 0);
            }
            GuestKind::Qemu if has_agent(guest) => {
                let agent = format!("{base}/agent/network-get-interfaces");
                add(GuestPart::Agent, agent, MINUTE, 0);
            }
            GuestKind::Qemu => {}
        }
        if let Some((backup, revision)) = inspected_backup(guest) {
            add(
                GuestPart::BackupVolumes,
                archive_path(node, &backup),
                DAY,
                revision,
            );
        }
        if needs_archive(guest) {
            let tasks = format!("/nodes/{node}/tasks?vmid={id}&limit={GUEST_TASKS}");
            add(GuestPart::Tasks, tasks, TEN_MINUTES, revision);
        }
    }
}

pub(super) fn has_thin_storage(state: &PveState, node: &str) -> bool {
    let mut storages = state.storages.iter();
    storages.any(|storage| storage.kind == "lvmthin" && *storage.node == *node)
}

/// Whether the guest agent is enabled: `1` or `enabled=1,…`.
fn has_agent(guest: &Guest) -> bool {
    let agent = guest.config.iter().filter(|(key, _)| *key == "agent");
    let mut options = agent.flat_map(|(_, value)| value.split(','));
    options.any(|option| matches!(option, "1" | "enabled=1"))
}
