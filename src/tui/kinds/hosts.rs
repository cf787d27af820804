//! Proxmox VE hosts, in one table with the nodes of the cluster.

use std::sync::Arc;

use super::{
    columns::object_ref,
    nodes,
    proxmox::{guests::guest_level, tasks::task_line},
    storage::percent_cell,
};
use crate::{
    domain::{Lookup, Node, ObjectRef, Profile, PveNode, PveState},
    insight::{
        capacity::{Level, NodeCapacity, Share},
        health::pve_health,
    },
    inventory::Inventory,
    text::{bytes, seconds},
    tui::{
        detail::{builder::Lines, line::DetailLine},
        table::{
            data::TableData,
            spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
        },
    },
};

/// Maximum number of tasks listed.
const TASKS: usize = 15;

/// A host that runs pods or guests.
pub(super) enum Host {
    /// A cluster node.
    Node(Arc<Node>),
    /// A Proxmox VE host, by its index in the installation.
    Pve(Arc<PveState>, usize),
}

impl Host {
    fn object(&self) -> ObjectRef {
        match self {
            Self::Node(node) => object_ref("Node", &**node),
            Self::Pve(state, at) => {
                let node = &state.nodes[*at];
                ObjectRef::new("pve-node", &node.host, &node.name)
            }
        }
    }

    fn pve(&self) -> Option<&PveNode> {
        match self {
            Self::Node(_) => None,
            Self::Pve(state, at) => state.nodes.get(*at),
        }
    }

    fn each(source: &TableData<'_>, row: &mut dyn FnMut(&Arc<Self>)) {
        for node in source.inventory.nodes.iter() {
            row(&Arc::new(Self::Node(node.clone())));
        }
        for state in source.inventory.proxmox.values() {
            for at in 0..state.nodes.len() {
                row(&Arc::new(Self::Pve(state.clone(), at)));
            }
        }
    }
}

/// Returns the state of a host and its level.
fn state<'a>(source: &TableData<'a>, host: &'a Host) -> (&'a str, Level) {
    match host {
        Host::Node(node) => {
            let capacity = nodes::node_capacity(source, node);
            let (word, level) = nodes::state(node);
            (word, level.max(request_level(capacity)))
        }
        Host::Pve(state, at) => {
            let node = &state.nodes[*at];
            let level = pve_level(source.inventory, source.profile, node);
            (&node.status, level)
        }
    }
}

/// Returns the level for a node's requests. High requests are a warning, never critical.
fn request_level(capacity: Option<&NodeCapacity>) -> Level {
    capacity
        .map_or(Level::Ok, |capacity| capacity.level)
        .min(Level::Warning)
}

/// Returns the level of a Proxmox VE host: critical if it is not online, a warning if its memory is
/// nearly full.
pub(crate) fn pve_level(inventory: &Inventory, profile: &Profile, node: &PveNode) -> Level {
    if &*node.status != "online" {
        return Level::Critical;
    }
    let bounds = &profile.thresholds;
    let memory = used_fraction(node.memory, node.memory_max);
    let of_memory = Level::of(memory, bounds.blade_warning, bounds.blade_critical);
    let state = inventory.installation(&node.host).into_iter();
    let components = state.flat_map(|state| pve_health::components(state, &node.name, profile));
    let levels = components.filter_map(|component| component.level);
    levels.fold(of_memory.min(Level::Warning), Level::max)
}

/// Returns the used fraction, if both amounts are known.
#[allow(clippy::cast_precision_loss)] // only a ratio
pub(crate) fn used_fraction(used: Option<u64>, total: Option<u64>) -> Option<f64> {
    let used = used?;
    let all = total?;
    (all > 0).then(|| used as f64 / all as f64)
}

/// Returns one resource of a host, if the host is a cluster node.
fn share<'a>(
    source: &TableData<'a>,
    host: &Host,
    resource: fn(&NodeCapacity) -> &Share,
) -> Option<&'a Share> {
    match host {
        Host::Node(node) => nodes::node_capacity(source, node).map(resource),
        Host::Pve(..) => None,
    }
}

fn cores<'a>(source: &TableData<'a>, host: &'a Host) -> Cell<'a> {
    let cores = match host.pve() {
        Some(node) => node.cores.map(|cores| cores as f64),
        None => share(source, host, |capacity| &capacity.cpu).map(|cpu| cpu.allocatable.as_f64()),
    };
    cores.map_or_else(Cell::no_number, |cores| {
        Cell::number(format!("{cores:.0}"), cores)
    })
}

fn cpu<'a>(source: &TableData<'a>, host: &'a Host) -> Cell<'a> {
    let used = match host.pve() {
        Some(node) => node.cpu,
        None => share(source, host, |capacity| &capacity.cpu).and_then(Share::used_share),
    };
    percent_cell((used, Level::Ok))
}

fn memory<'a>(source: &TableData<'a>, host: &'a Host) -> Cell<'a> {
    let all = match host.pve() {
        Some(node) => node.memory_max,
        None => share(source, host, |capacity| &capacity.memory)
            .map(|memory| memory.allocatable.value().unsigned_abs()),
    };
    all.map_or_else(Cell::no_number, |all| Cell::number(bytes(all), all as f64))
}

fn memory_used<'a>(source: &TableData<'a>, host: &'a Host) -> Cell<'a> {
    let used = match host.pve() {
        Some(node) => used_fraction(node.memory, node.memory_max),
        None => share(source, host, |capacity| &capacity.memory).and_then(Share::used_share),
    };
    let bounds = &source.profile.thresholds;
    let level = Level::of(used, bounds.blade_warning, bounds.blade_critical);
    percent_cell((used, level))
}

/// Counts the pods of a node or the guests of a Proxmox VE host.
fn workloads<'a>(source: &TableData<'a>, host: &'a Host) -> Cell<'a> {
    match host {
        Host::Node(node) => nodes::of_pods(source, node, |capacity| {
            let pods = capacity.pods.current;
            Cell::number(format!("{pods} pods"), pods as f64)
        }),
        Host::Pve(state, at) => {
            let name = &state.nodes[*at].name;
            let guests = state
                .guests
                .iter()
                .filter(|guest| guest.node == *name && !guest.template);
            let up = guests
                .clone()
                .filter(|guest| &*guest.status == "running")
                .count();
            Cell::number(format!("{up}/{} guests", guests.count()), up as f64)
        }
    }
}

pub(super) static HOSTS: TableSpec<Host> = TableSpec {
    fields: &[
        ColumnSpec::<Host>::name("HOST", |_, host| match host {
            Host::Node(node) => Cell::text(&**node.meta.name()),
            Host::Pve(state, at) => Cell::text(&*state.nodes[*at].name),
        }),
        ColumnSpec::<Host>::new("KIND", |_, host| {
            Cell::text(match host {
                Host::Node(_) => "node",
                Host::Pve(..) => "proxmox",
            })
        })
        .between(7, 7),
        ColumnSpec::<Host>::new("STATE", |source, host| {
            let (word, level) = state(source, host);
            Cell::text(word).level(level)
        })
        .between(7, 9),
        ColumnSpec::<Host>::number("CORES", cores).rank(2),
        ColumnSpec::<Host>::number("CPU USE", cpu),
        ColumnSpec::<Host>::number("MEM", memory).rank(1),
        ColumnSpec::<Host>::number("MEM USE", memory_used),
        ColumnSpec::<Host>::number("RUNS", workloads),
        ColumnSpec::<Host>::number("UP", |_, host| {
            let up = host.pve().and_then(|node| node.uptime);
            up.filter(|up| *up > 0)
                .map_or_else(Cell::no_number, |up| Cell::number(seconds(up), up as f64))
        })
        .rank(3)
        .detail("uptime"),
        ColumnSpec::<Host>::new("SOURCE", |source, host| match host {
            Host::Node(_) => Cell::text(&*source.inventory.identity.context),
            Host::Pve(state, at) => Cell::text(&*state.nodes[*at].host),
        })
        .middle()
        .between(8, 30)
        .rank(3)
        .detail("installation"),
        ColumnSpec::<Host>::new("VERSION", |_, host| match host {
            Host::Node(node) => Cell::text(&*node.kubelet),
            Host::Pve(state, at) => {
                let own = &state.nodes[*at].version;
                Cell::text(if own.is_empty() { &*state.version } else { own })
            }
        })
        .between(8, 20)
        .rank(4),
        ColumnSpec::<Host>::new("KERNEL", |_, host| match host {
            Host::Node(node) => Cell::text(&*node.kernel),
            Host::Pve(state, at) => Cell::text(&*state.nodes[*at].kernel),
        })
        .middle()
        .between(12, 40)
        .rank(6)
        .detail("kernel"),
    ],
    each: |source, _, row| Host::each(source, row),
    level: |source, host| {
        let (_, level) = state(source, host);
        level
    },
    cacheable: false,
    worst_first: true,
    accessors: RowAccessors {
        object: Host::object,
        same: |a, b| a.object() == b.object(),
        namespace: |_| "",
        labels: |_| None,
    },
};

impl Lines<'_> {
    /// Adds the details of a Proxmox VE host.
    pub(super) fn pve_node(&mut self, object: &ObjectRef) {
        let inventory = self.inventory;
        let state = inventory.proxmox.get(&object.key.namespace);
        let found = state.and_then(|state| {
            let at = state
                .nodes
                .iter()
                .position(|node| node.name == object.key.name)?;
            Some((state, at))
        });
        let Some((state, at)) = found else {
            return self.not_found();
        };
        let node = &state.nodes[at];
        self.node_status(state, node);
        self.columns(&HOSTS, &Host::Pve(state.clone(), at));
        self.hardware_of(state, node);
        self.storages_of(state, node);
        self.guests_of(state, node);
        let tasks: Vec<_> = state
            .tasks
            .iter()
            .filter(|task| task.node == node.name)
            .take(TASKS)
            .collect();
        self.head(match tasks.len() {
            0 => "No recent tasks".into(),
            count => format!("Tasks · {count}"),
        });
        for task in tasks {
            self.out.push(task_line(task, self.now, true));
        }
    }

    fn node_status(&mut self, state: &PveState, node: &PveNode) {
        self.head("Status");
        let online = &*node.status == "online";
        let level = if online { Level::Ok } else { Level::Critical };
        self.field_at("status", &*node.status, level);
        self.field("cluster", &*state.cluster);
        match state.quorate {
            Some(true) => self.field("quorum", "yes"),
            Some(false) => self.field_at(
                "quorum",
                "none: nothing can be changed until quorum is restored",
                Level::Critical,
            ),
            None => {}
        }
        let version = if node.version.is_empty() {
            &state.version
        } else {
            &node.version
        };
        self.field("version", format!("Proxmox VE {version}"));
        let updates = match &node.updates {
            Lookup::Found(updates) if updates.count > 0 => updates.describe(),
            Lookup::Found(updates) if updates.covers_all => "none".into(),
            Lookup::Found(_) => "none of Proxmox VE; other packages need Sys.Modify".into(),
            Lookup::NotRead(reason) => format!("not checked: {reason}"),
            Lookup::Absent => String::new(),
        };
        self.field("updates", updates);
        self.field("processor", &*node.cpu_model);
        if let Some(cores) = node.cores
            && let Some(cpu) = node.cpu
        {
            self.field(
                "cpu",
                format!("{:.0}% of {cores} threads used", cpu * 100.0),
            );
        }
        self.field("load", node.load.join("  "));
        let usage = |pair: Option<(u64, u64)>| {
            pair.map_or_else(String::new, |(used, all)| {
                format!("{} of {}", bytes(used), bytes(all))
            })
        };
        self.field("memory", usage(node.memory.zip(node.memory_max)));
        self.field("root disk", usage(node.root));
    }

    fn hardware_of(&mut self, state: &PveState, node: &PveNode) {
        self.head("Pools and disks");
        for component in pve_health::components(state, &node.name, self.profile) {
            let level = component.level.unwrap_or_default();
            self.field_at(&component.title(), component.state, level);
        }
        for (what, reason) in pve_health::unread_components(node) {
            self.field(what, format!("not checked: {reason}"));
        }
    }

    fn storages_of(&mut self, state: &PveState, node: &PveNode) {
        let storages: Vec<_> = state
            .storages
            .iter()
            .filter(|storage| storage.shared || storage.node == node.name)
            .collect();
        self.head(format!("Storages · {}", storages.len()));
        for storage in storages {
            let usage = storage.used.zip(storage.total).map_or_else(
                || "usage unknown".to_owned(),
                |(used, total)| format!("{} of {}", bytes(used), bytes(total)),
            );
            let shared = if storage.shared { ", shared" } else { "" };
            let is_unreachable = storage.active == Some(false);
            let (text, level) = if is_unreachable {
                (
                    format!("{}{shared}, cannot be reached", storage.kind),
                    Level::Critical,
                )
            } else {
                (format!("{usage}, {}{shared}", storage.kind), Level::Ok)
            };
            self.field_at(&storage.name, text, level);
        }
    }

    fn guests_of(&mut self, state: &PveState, node: &PveNode) {
        let guests: Vec<_> = state
            .guests
            .iter()
            .filter(|guest| guest.node == node.name && !guest.template)
            .collect();
        self.head(format!("Guests · {}", guests.len()));
        for guest in guests {
            let object = ObjectRef::new(guest.kind.as_str(), &guest.host, &guest.id.to_string());
            self.out.push(DetailLine::Link(
                guest.name.to_string(),
                object,
                guest.status_label().to_owned(),
                guest_level(state, guest),
            ));
        }
    }
}
