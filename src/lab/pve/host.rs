//! The lab's Proxmox VE: a host or a cluster, with its guests and tasks.

use std::time::Duration;

use serde_json::{Value, json};

use super::{
    action::GuestAction,
    condition,
    fault::{self, Faults, HostFault},
    guest::{self, Guest},
    node::{self, Node},
    quirk,
    request::PveRequest,
    response::{PveError, PveResult},
    setup::{LOCAL_NODE, Setup},
    storage,
    task::Task,
    vzdump::Retention,
};
use crate::lab::Baseline;

/// Maximum age in seconds of the data in `/cluster/resources`.
const REPORT_INTERVAL_SECONDS: i64 = 10;
/// Number of finished tasks that `/cluster/tasks` lists for a node.
const RECENT_TASKS: usize = 25;
/// Time for which the API waits for a guest agent.
const AGENT_TIMEOUT: Duration = Duration::from_secs(3);

/// The state of the simulated Proxmox VE.
#[derive(Debug)]
pub(crate) struct Host {
    setup: Setup,
    began: i64,
    guests: Vec<Guest>,
    tasks: Vec<Task>,
    /// The time of the last status report.
    reported_at: i64,
    /// The guest rows of the last status report.
    report: Vec<Value>,
    pid: u32,
    /// The number of times all tickets were invalidated.
    pub(super) ticket_generation: u32,
    pub(super) faults: Faults,
    pub(in crate::lab) traffic: super::traffic::Traffic,
}

/// Returns the task history. That of a neglected host has a failed backup, and a stop that explains
/// the stopped guest.
fn past_tasks(now: i64, is_neglected: bool) -> Vec<Task> {
    let night = [
        "INFO: starting new backup job: vzdump --storage truenas-nfs --mode snapshot --all 1",
        "INFO: Starting Backup of VM 210 (lxc)",
        "INFO: Finished Backup of VM 210 (00:00:41)",
        "INFO: Starting Backup of VM 213 (lxc)",
        "ERROR: Backup of VM 213 failed - mount error: NFS server 172.16.160.100 does not answer",
        "INFO: Backup job finished with errors",
    ];
    let start = Task::past(
        1,
        "vzstart",
        "214",
        (864_000, 4, now),
        ("OK", &["starting CT 214"]),
    );
    if !is_neglected {
        let log = [night[0], "INFO: Backup job finished successfully"];
        return vec![
            start,
            Task::past(2, "vzdump", "", (10_800, 126, now), ("OK", &log)),
        ];
    }
    vec![
        start,
        Task::past(2, "vzdump", "", (10_800, 126, now), ("job errors", &night)),
        Task::past(
            3,
            "vzstop",
            "213",
            (7200, 3, now),
            ("OK", &["stopping CT 213"]),
        ),
    ]
}

impl Host {
    /// Creates the initial state.
    pub(crate) fn new(setup: Setup, baseline: Baseline) -> Self {
        let now = jiff::Timestamp::now().as_second();
        let is_neglected = baseline == Baseline::Neglected;
        Self {
            setup,
            began: now,
            guests: guest::all(now, setup.cluster, is_neglected),
            tasks: past_tasks(now, is_neglected),
            reported_at: 0,
            report: Vec::new(),
            pid: 1_221_904,
            ticket_generation: 0,
            traffic: Default::default(),
            faults: Faults {
                has_full_pool: is_neglected,
                ..Faults::default()
            },
        }
    }

    /// Returns the ID, used bytes and size of each storage.
    pub(crate) fn storage_sizes(&self) -> Vec<(String, u64, u64)> {
        storage::sizes(&self.faults).collect()
    }

    /// Invalidates all tickets issued so far, as when the signing key changes.
    pub(crate) fn void_tickets(&mut self) {
        self.ticket_generation += 1;
    }

    /// Simulates another user adding a core to a guest. Returns whether the guest exists.
    pub(crate) fn reconfigure(&mut self, id: &str) -> bool {
        let guest = self
            .guests
            .iter_mut()
            .find(|guest| guest.id.to_string() == id);
        guest.map(|guest| guest.cores += 1).is_some()
    }

    /// Simulates another user destroying a guest. Returns whether the guest existed.
    pub(crate) fn destroy(&mut self, id: &str) -> bool {
        self.invalidate_report();
        let index = self
            .guests
            .iter()
            .position(|guest| guest.id.to_string() == id);
        index.map(|at| self.guests.remove(at)).is_some()
    }

    /// Makes the next request build a new report. Its rows are paired with the guests by position.
    const fn invalidate_report(&mut self) {
        self.reported_at = 0;
    }

    /// Injects a fault, named by the path below `/lab/proxmox`. Returns whether there is such a fault.
    pub(crate) fn inject(&mut self, path: &[&str]) -> bool {
        match path {
            ["guest", id, "start-failed"] => self.fail_start(id),
            ["guest", id, "just-created"] => {
                self.add_task("vzcreate", id, (120, 5), ("OK", &[]));
                true
            }
            ["host", "open-shell"] => {
                self.add_task("vncshell", "", (60, 86_400), ("OK", &[]));
                true
            }
            ["host", name] => {
                let fault = HostFault::parse(name);
                self.faults.host.extend(fault);
                fault.is_some()
            }
            ["storage", name, rest @ ..] => self.faults.inject_into_storage(name, rest),
            ["guest", id, name] => {
                self.invalidate_report();
                let mut guests = self.guests.iter_mut();
                let guest = guests.find(|guest| guest.id.to_string() == *id);
                guest.is_some_and(|guest| {
                    quirk::inject(guest, name)
                        || condition::inject(guest, name)
                        || fault::inject(guest, name, &mut self.faults)
                })
            }
            ["grant", privilege, path @ ..] => {
                let entry = (format!("/{}", path.join("/")), (*privilege).to_owned());
                self.faults.granted.push(entry);
                true
            }
            ["retention", keep_last, max_protected] => {
                self.faults.retention = Retention::parse(keep_last, max_protected);
                self.faults.retention.is_some()
            }
            ["revoke", privilege] => {
                self.faults.revoked.insert((*privilege).to_owned());
                true
            }
            ["tasks", kind, count] => count
                .parse()
                .map(|count| self.add_tasks(kind, count))
                .is_ok(),
            _ => false,
        }
    }

    /// Adds successful tasks for guest 210 that ended a minute ago.
    fn add_tasks(&mut self, kind: &str, count: u16) {
        for _ in 0..count {
            self.add_task(kind, "210", (60, 1), ("OK", &[]));
        }
    }

    /// Adds a task that started some seconds ago and takes some seconds.
    fn add_task(&mut self, kind: &str, id: &str, (ago, takes): (i64, i64), end: (&str, &[&str])) {
        self.pid += 1;
        let times = (ago, takes, jiff::Timestamp::now().as_second());
        self.tasks.push(Task::past(self.pid, kind, id, times, end));
    }

    /// Stops a guest, and adds a start that failed an hour ago. Returns whether the guest exists.
    fn fail_start(&mut self, id: &str) -> bool {
        self.invalidate_report();
        let mut guests = self.guests.iter_mut();
        let Some(guest) = guests.find(|guest| guest.id.to_string() == id) else {
            return false;
        };
        (guest.since, guest.frozen, guest.quirks.next_start_fails) = (None, None, true);
        let id = guest.id;
        let an_hour_ago = jiff::Timestamp::now().as_second() - 3600;
        self.start_task(id, GuestAction::Start, "root@pam", an_hour_ago);
        true
    }

    /// Returns the time that a request waits for a slow storage or a guest agent that does not run.
    pub(super) fn delay(&self, path: &[&str]) -> Option<Duration> {
        match path {
            ["nodes", _, "storage", name, "content"] => {
                let seconds = self.faults.slow_storages.get(*name)?;
                Some(Duration::from_secs(*seconds))
            }
            ["nodes", node, "qemu", id, "agent", ..] => {
                let guest = self.guest(node, "qemu", id)?;
                guest.condition.lacks_agent.then_some(AGENT_TIMEOUT)
            }
            _ => None,
        }
    }

    /// Returns the hosts.
    pub(super) fn nodes(&self) -> &'static [Node] {
        let count = if self.setup.cluster { 2 } else { 1 };
        node::ALL.get(..count).unwrap_or_default()
    }

    /// Returns the simulated version and size.
    pub(super) const fn setup(&self) -> Setup {
        self.setup
    }

    /// Returns the lab's start time in Unix seconds.
    pub(super) const fn began(&self) -> i64 {
        self.began
    }

    /// Applies the effects of tasks that have finished.
    pub(super) fn finish_due_tasks(&mut self, now: i64) {
        // A task may add one, which may be due as well.
        let mut nth = 0;
        while let Some(task) = self.tasks.get_mut(nth) {
            if let Some(id) = task.finish_if_due(&mut self.guests, now) {
                let user = task.user.clone();
                let ended = task.due;
                self.start_task(id, GuestAction::Start, &user, ended);
            }
            nth += 1;
        }
    }

    pub(super) fn guest(&self, node: &str, kind: &str, id: &str) -> Option<&Guest> {
        self.guests
            .iter()
            .find(|guest| guest.node == node && guest.kind == kind && guest.id.to_string() == id)
    }

    pub(super) fn guests(&self) -> &[Guest] {
        &self.guests
    }

    /// Starts a task and returns its UPID.
    pub(super) fn start_task(
        &mut self,
        id: u32,
        action: GuestAction,
        user: &str,
        now: i64,
    ) -> String {
        self.pid += 1;
        let Some(guest) = self.guests.iter_mut().find(|guest| guest.id == id) else {
            return String::new();
        };
        let task = Task::begin(guest, action, &mut self.tasks, (user, self.pid), now);
        let upid = task.upid.clone();
        self.tasks.push(task);
        upid
    }

    /// Returns `/cluster/status`. A standalone host has no cluster row.
    pub(super) fn members(&self) -> Value {
        let nodes = self.nodes();
        if !self.setup.cluster {
            return nodes.iter().map(|node| node.member(0)).collect();
        }
        // A third vote lives elsewhere, so a single host keeps quorum.
        let mut rows = vec![
            json!({"type": "cluster", "id": "cluster", "name": "lab", "version": 4, "nodes": nodes.len(), "quorate": 1}),
        ];
        rows.extend((1..).zip(nodes).map(|(number, node)| node.member(number)));
        json!(rows)
    }

    /// Returns `/cluster/resources` as last reported, except that locks and HA states are current.
    pub(super) fn resources(&mut self, request: &PveRequest<'_>) -> PveResult {
        if request.now - self.reported_at >= REPORT_INTERVAL_SECONDS {
            let rows = self
                .guests
                .iter()
                .map(|guest| guest.row(self.setup.release, request.now));
            self.report = rows.collect();
            self.reported_at = request.now;
        }
        let wanted = request.parameter("type");
        if let Some(other) = wanted.filter(|kind| !["vm", "storage", "node", "sdn"].contains(kind))
        {
            return Err(PveError::parameter(
                "type",
                &format!(
                    "value '{other}' does not have a value in the enumeration 'vm, storage, node, sdn'"
                ),
            ));
        }
        let includes = |kind: &str| wanted.is_none_or(|wanted| wanted == kind);
        let mut rows = Vec::new();
        if includes("vm") {
            rows.extend(self.reported(request));
        }
        for node in self.nodes() {
            let (row, zone) = node.resource_rows(request);
            rows.extend(includes("node").then_some(row));
            rows.extend(zone.filter(|zone| includes(zone["type"].as_str().unwrap_or_default())));
        }
        if includes("storage") {
            rows.extend(storage::rows(request, self.nodes()));
        }
        // The real server does not sort them either.
        fastrand::shuffle(&mut rows);
        Ok(json!(rows))
    }

    /// Returns the guests that the client may see, as last reported.
    fn reported(&self, request: &PveRequest<'_>) -> Vec<Value> {
        let all = self.report.iter().zip(&self.guests);
        all.filter(|(_, guest)| request.may(&format!("/vms/{}", guest.id), "VM.Audit"))
            .map(|(row, guest)| {
                let mut row = if self.faults.is_pvestatd_dead() {
                    guest.unknown_row()
                } else {
                    row.clone()
                };
                if let Some(fields) = row.as_object_mut() {
                    fields.remove("lock");
                    if let Some(lock) = guest.lock {
                        fields.insert("lock".into(), json!(lock));
                    }
                    if let Some(state) = guest.ha {
                        fields.insert("hastate".into(), json!(state));
                    }
                }
                row
            })
            .collect()
    }

    /// Returns `/cluster/tasks`. A client without `Sys.Audit` on `/` sees only tasks with its own
    /// user name, which never matches a token.
    pub(super) fn recent_tasks(&self, request: &PveRequest<'_>) -> Value {
        let all = request.may("/", "Sys.Audit");
        let first_recent = self.tasks.len().saturating_sub(RECENT_TASKS);
        let rows: Vec<Value> = self
            .tasks
            .iter()
            .enumerate()
            .filter(|(nth, task)| *nth >= first_recent || !task.is_over(request.now))
            .map(|(_, task)| task.cluster_row(request.now))
            .filter(|row| all || row["user"] == request.login.user.as_str())
            .collect();
        json!(rows)
    }

    /// Returns `/nodes/N/tasks`. A client without `Sys.Audit` on the node sees only its own tasks.
    pub(super) fn tasks(&self, request: &PveRequest<'_>) -> (Value, Option<usize>) {
        let all = request.may(&format!("/nodes/{LOCAL_NODE}"), "Sys.Audit");
        let source = request.parameter("source").unwrap_or("archive");
        let rows: Vec<Value> = self
            .tasks
            .iter()
            .rev()
            .filter(|task| all || task.user == request.login.user)
            .filter(|task| source == "all" || task.is_over(request.now) == (source == "archive"))
            .filter(|task| {
                request
                    .parameter("vmid")
                    .is_none_or(|id| task.guest_id == id)
            })
            .filter(|task| {
                request
                    .parameter("typefilter")
                    .is_none_or(|kind| task.kind == kind)
            })
            .filter(|task| request.parameter("errors") != Some("1") || task.exit != "OK")
            .map(|task| {
                if source == "archive" {
                    task.row(request.now)
                } else {
                    task.active_row(request.now)
                }
            })
            .collect();
        let total = rows.len();
        let page = rows
            .into_iter()
            .skip(request.number("start", 0))
            .take(request.number("limit", 50))
            .collect();
        (page, Some(total))
    }

    /// Handles `/nodes/N/tasks/UPID` and the routes below it.
    pub(super) fn task(
        &self,
        request: &PveRequest<'_>,
        upid: &str,
        leaf: &str,
    ) -> Result<(Value, Option<usize>), PveError> {
        let Some(task) = self.tasks.iter().find(|task| task.upid == upid) else {
            return match leaf {
                "log" => Ok((
                    json!([{"n": 1, "t": "unable to open file - No such file or directory"}]),
                    Some(1),
                )),
                _ => Err(PveError::parameter("upid", "no such task")),
            };
        };
        if task.user != request.login.user {
            request.require(&format!("/nodes/{LOCAL_NODE}"), "Sys.Audit")?;
        }
        match leaf {
            "status" => Ok((task.status(request.now), None)),
            "log" => {
                let start = request.number("start", 0);
                let limit = request.number("limit", 50);
                let (rows, total) = task.log(start, limit, request.now);
                Ok((rows, Some(total)))
            }
            _ => Err(PveError::not_implemented(
                request.method,
                &["tasks", upid, leaf],
            )),
        }
    }

    /// Returns `/nodes/N/lxc` or `/nodes/N/qemu`.
    pub(super) fn list(&self, request: &PveRequest<'_>, node: &str, kind: &str) -> Value {
        let mut rows: Vec<Value> = self
            .guests
            .iter()
            .filter(|guest| guest.kind == kind && guest.node == node)
            .filter(|guest| request.may(&format!("/vms/{}", guest.id), "VM.Audit"))
            .map(|guest| guest.list_row(self.setup.release, request.now))
            .collect();
        fastrand::shuffle(&mut rows);
        json!(rows)
    }
}
