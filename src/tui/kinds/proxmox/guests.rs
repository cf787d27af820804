//! Proxmox VE guests: status, snapshots, backups, configuration and tasks.

use super::{
    PveItem,
    tasks::{describe_task, task_line},
};
use crate::{
    domain::{Fill, Guest, GuestBackup, GuestState, ObjectRef, PveState, PveTask},
    insight::{capacity::Level, health::pve_health},
    text::{age, bytes, seconds},
    tui::{
        detail::{builder::Lines, line::DetailLine},
        kinds::{columns::since_cell, storage::percent_cell},
        table::{
            data::TableData,
            spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
        },
    },
};

/// Maximum number of tasks listed.
const TASKS: usize = 20;
/// Maximum number of backups listed.
const BACKUPS: usize = 8;

fn used_of_total<'a>(used: Option<u64>, total: Option<u64>) -> Cell<'a> {
    match (used, total) {
        (Some(used), Some(all)) => {
            Cell::number(format!("{}/{}", bytes(used), bytes(all)), used as f64)
        }
        _ => Cell::no_number(),
    }
}

/// A guest's health. A stopped one is a problem only if it should run.
pub(crate) fn guest_level(state: &PveState, guest: &Guest) -> Level {
    let of_state = match guest.state() {
        _ if guest.is_down() => Level::Critical,
        GuestState::Running => Level::Ok,
        GuestState::Stopped | GuestState::Hibernated => Level::Off,
        _ => Level::Warning,
    };
    let problem = pve_health::guest_problem(state, guest);
    problem.map_or(of_state, |(level, _)| level.max(of_state))
}

/// Colors a cell by the level of a container's usage.
fn rated(cell: Cell<'_>, usage: Option<(Fill, Level)>) -> Cell<'_> {
    match usage {
        Some((_, level)) if level > Level::Ok => cell.level(level),
        _ => cell,
    }
}

/// Returns the age of the newest usable backup, if the backups could be read.
fn backup<'a>(source: &TableData<'_>, guest: &Guest) -> Cell<'a> {
    match guest.backup_status() {
        GuestBackup::Unknown => Cell::number("-", f64::MAX),
        GuestBackup::Missing(_) => Cell::number("none", f64::MAX).level(Level::Warning),
        GuestBackup::Usable(at) => {
            let oldest = i64::from(source.profile.backup_max_age_days) * 24;
            let old = source.now.duration_since(at).as_hours() > oldest;
            let level = if old { Level::Warning } else { Level::Ok };
            since_cell(Some(at), source.now).level(level)
        }
    }
}

pub(crate) static GUESTS: TableSpec<PveItem<Guest>> = TableSpec {
    fields: &[
        ColumnSpec::<PveItem<Guest>>::identifier("ID", |_, guest| {
            Cell::count(i64::from(guest.item().id))
        })
        .reported(),
        ColumnSpec::<PveItem<Guest>>::name("NAME", |_, guest| Cell::text(&*guest.item().name))
            .reported()
            .detail("name"),
        ColumnSpec::<PveItem<Guest>>::new("TYPE", |_, guest| {
            Cell::text(guest.item().kind.as_str())
        })
        .between(4, 4)
        .reported(),
        ColumnSpec::<PveItem<Guest>>::new("STATUS", |_, guest| {
            Cell::text(guest.item().status_label()).level(guest_level(&guest.state, guest.item()))
        })
        .between(7, 14)
        .reported()
        .detail("status"),
        ColumnSpec::<PveItem<Guest>>::new("HOST", |_, guest| Cell::text(&*guest.item().node))
            .middle()
            .between(8, 24)
            .rank(2),
        ColumnSpec::<PveItem<Guest>>::new("SOURCE", |_, guest| Cell::text(&*guest.item().host))
            .middle()
            .between(8, 20)
            .rank(5),
        ColumnSpec::<PveItem<Guest>>::new("LOCK", |_, guest| {
            let lock = &*guest.item().lock;
            Cell::text(if lock.is_empty() { "-" } else { lock })
        })
        .between(4, 12)
        .rank(4),
        ColumnSpec::<PveItem<Guest>>::number("CORES", |_, guest| {
            guest.item().cores.map_or_else(Cell::no_number, |cores| {
                Cell::number(format!("{cores:.0}"), cores)
            })
        })
        .rank(1),
        ColumnSpec::<PveItem<Guest>>::number("CPU", |_, guest| {
            percent_cell((guest.item().cpu, Level::Ok))
        })
        .rank(1),
        ColumnSpec::<PveItem<Guest>>::number("MEM", |_, guest| {
            let cell = used_of_total(guest.item().memory, guest.item().memory_max);
            rated(cell, pve_health::memory(guest.item()))
        })
        .reported(),
        ColumnSpec::<PveItem<Guest>>::number("DISK", |_, guest| {
            let cell = used_of_total(guest.item().disk, guest.item().disk_max);
            rated(cell, pve_health::root_disk(guest.item()))
        })
        .rank(5),
        ColumnSpec::<PveItem<Guest>>::new("ADDRESS", |_, guest| {
            let addresses = guest.item().addresses.as_ref();
            Cell::text(
                addresses
                    .and_then(|all| all.first())
                    .map_or("-", |address| address),
            )
        })
        .between(15, 40)
        .rank(3)
        .reported(),
        ColumnSpec::<PveItem<Guest>>::number("BACKUP", |source, guest| {
            backup(source, guest.item())
        })
        .rank(2),
        ColumnSpec::<PveItem<Guest>>::number("UP", |_, guest| {
            let up = guest.item().uptime.filter(|up| *up > 0);
            up.map_or_else(Cell::no_number, |up| Cell::number(seconds(up), up as f64))
        })
        .detail("uptime"),
        ColumnSpec::<PveItem<Guest>>::new("STARTS", |_, guest| {
            Cell::text(match guest.item().onboot {
                Some(true) => "on boot",
                Some(false) => "manually",
                None => "-",
            })
        })
        .between(9, 9)
        .rank(6)
        .detail("starts"),
        ColumnSpec::<PveItem<Guest>>::new("TAGS", |_, guest| {
            Cell::text(guest.item().tags.join(" "))
        })
        .between(6, 40)
        .rank(7)
        .detail("tags"),
    ],
    each: |source, _, row| {
        PveItem::<Guest>::each(source, |state| &state.guests, &mut |guest| {
            if !guest.item().template {
                row(guest);
            }
        });
    },
    level: |_, guest| guest_level(&guest.state, guest.item()),
    cacheable: false,
    worst_first: true,
    accessors: RowAccessors {
        object: |row| {
            let guest = row.item();
            ObjectRef::new(guest.kind.as_str(), &guest.host, &guest.id.to_string())
        },
        same: |a, b| (a.item().id, &a.item().host) == (b.item().id, &b.item().host),
        namespace: |_| "",
        labels: |_| None,
    },
};

impl Lines<'_> {
    /// Adds the details of a guest.
    pub(crate) fn guest(&mut self, object: &ObjectRef) {
        let inventory = self.inventory;
        let (Some(guest), Some(state)) = (
            inventory.guest(object),
            inventory.proxmox.get(&object.key.namespace),
        ) else {
            return self.not_found();
        };
        self.head("Status");
        if let Some(at) = state.guests.iter().position(|other| other.id == guest.id) {
            self.columns(
                &GUESTS,
                &PveItem::<Guest>::new(state, |state| &state.guests, at),
            );
        }
        self.guest_status(state, guest);
        self.snapshots(guest);
        self.backups(guest);
        self.configuration(guest);
        self.tasks(state, object);
    }

    /// Adds the settings that apply now, and the changes that wait for a restart.
    fn configuration(&mut self, guest: &Guest) {
        self.head("Configuration");
        if guest.config.is_empty() {
            self.note("The configuration was not read.", Level::Warning);
        }
        for (name, value) in &guest.config {
            self.field(name, &**value);
        }
        if !guest.pending.is_empty() {
            self.head("Pending until the next start");
        }
        for (name, value) in &guest.pending {
            self.field_at(name, value.as_deref().unwrap_or("removed"), Level::Warning);
        }
    }

    fn guest_status(&mut self, state: &PveState, guest: &Guest) {
        let level_of = |usage: Option<(Fill, Level)>| usage.map_or(Level::Ok, |(_, level)| level);
        let amount = |value: Option<u64>| value.map_or_else(|| "not readable".into(), bytes);
        let host = ObjectRef::new("pve-node", &guest.host, &guest.node);
        let node = state.node(&guest.node);
        let status = node.map_or("unknown", |node| &node.status);
        let level = if status == "online" {
            Level::Ok
        } else {
            Level::Critical
        };
        let link = DetailLine::Link("host".into(), host, status.into(), level);
        self.out.push(link);
        if let Some(cores) = guest.cores
            && let Some(cpu) = guest.cpu
        {
            self.field("cpu", format!("{:.0}% of {cores} cores used", cpu * 100.0));
        }
        self.field_at(
            "memory",
            format!("{} of {}", amount(guest.memory), amount(guest.memory_max)),
            level_of(pve_health::memory(guest)),
        );
        // Proxmox VE does not know the disk usage inside a VM
        let disk = match guest.disk {
            Some(used) => format!("{} of {}", bytes(used), amount(guest.disk_max)),
            None => amount(guest.disk_max),
        };
        self.field_at("disk", disk, level_of(pve_health::root_disk(guest)));
        let addresses = match &guest.addresses {
            Some(all) if all.is_empty() => "none".into(),
            Some(all) => all.join("  "),
            None if &*guest.status != "running" => "none while not running".into(),
            None => "not readable".into(),
        };
        self.field("addresses", addresses);
        let lock = if state.has_stale_lock(guest) {
            format!("{}, which no running task owns", guest.lock)
        } else {
            guest.lock.to_string()
        };
        self.field_at("lock", lock, Level::Warning);
        if let Some(start) = state.failed_start(guest) {
            let ago = age(start.ended, self.now);
            let reason = start.failure_reason();
            let text = format!("failed {ago} ago: {reason}");
            self.field_at("last start", text, Level::Critical);
        }
        self.field("managed by HA", &*guest.ha);
        if guest.protected {
            self.field("protection", "cannot be removed");
        }
        if let Some(change) = &guest.last_change {
            self.field(
                "last change",
                format!(
                    "{} {} ago by {}",
                    describe_task(&change.task),
                    age(change.at, self.now),
                    change.user
                ),
            );
        }
        for line in guest.description.lines() {
            self.note(line, Level::Ok);
        }
    }

    fn snapshots(&mut self, guest: &Guest) {
        let Some(all) = &guest.snapshots else {
            return self.note("Its snapshots cannot be read.", Level::Warning);
        };
        self.head(format!("Snapshots · {}", all.len()));
        for snapshot in all {
            let memory = if snapshot.with_memory {
                "with memory "
            } else {
                ""
            };
            self.field(
                &snapshot.name,
                format!(
                    "{} ago {memory}{}",
                    age(snapshot.at, self.now),
                    snapshot.description.trim()
                )
                .trim_end(),
            );
        }
    }

    fn backups(&mut self, guest: &Guest) {
        match guest.backup_status() {
            GuestBackup::Unknown => {
                self.head("Backups");
                self.note(
                    "Not all backups can be read, so their age is unknown.",
                    Level::Warning,
                );
                let reason = guest.unread_backups.as_deref();
                self.field("reason", reason.unwrap_or_default());
            }
            GuestBackup::Missing(defect) => {
                self.head("Backups");
                let missing = GuestBackup::describe_missing(defect);
                self.note(format!("It has {missing}."), Level::Warning);
            }
            GuestBackup::Usable(_) => self.head(format!("Backups · {}", guest.backups.len())),
        }
        for (volume, gap) in guest.unsaved_volumes(&guest.archive) {
            self.note(format!("{volume} {gap}."), Level::Warning);
        }
        for backup in guest.backups.iter().take(BACKUPS) {
            let mut text = format!("{} ago", age(backup.at, self.now));
            if let Some(size) = backup.size {
                text.push_str(&format!(" {:>9}", bytes(size)));
            }
            if backup.protected {
                text.push_str(" protected");
            }
            let defect = guest.backup_defect(backup);
            match defect {
                Some(defect) => text.push_str(&format!(" not usable: it {defect}")),
                None if backup.verified.is_empty() => {}
                None => text.push_str(&format!(" verified: {}", backup.verified)),
            }
            let level = defect.map_or(Level::Ok, |_| Level::Critical);
            self.field_at(&backup.storage, format!("{text}  {}", backup.name), level);
        }
    }

    fn tasks(&mut self, state: &PveState, object: &ObjectRef) {
        let tasks: Vec<&PveTask> = state
            .tasks
            .iter()
            .filter(|task| task.about == object.key.name)
            .take(TASKS)
            .collect();
        self.head(match tasks.len() {
            0 => "No recent tasks".into(),
            count => format!("Tasks · {count}"),
        });
        for task in tasks {
            self.out.push(task_line(task, self.now, false));
        }
    }
}
