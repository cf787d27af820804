//! Proxmox VE tasks.

use super::PveItem;
use crate::{
    domain::{ObjectRef, PveTask, Time},
    insight::capacity::Level,
    text::{age, seconds},
    tui::{
        detail::line::DetailLine,
        kinds::columns::since_cell,
        table::spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
    },
};

pub(crate) static TASKS: TableSpec<PveItem<PveTask>> = TableSpec {
    fields: &[
        ColumnSpec::<PveItem<PveTask>>::since("STARTED", |source, task| {
            since_cell(task.item().started, source.now)
        }),
        ColumnSpec::<PveItem<PveTask>>::new("TYPE", |_, task| Cell::text(&*task.item().kind))
            .between(8, 20),
        ColumnSpec::<PveItem<PveTask>>::new("ID", |_, task| Cell::text(&*task.item().about))
            .between(5, 24),
        ColumnSpec::<PveItem<PveTask>>::new("STATUS", |_, task| {
            Cell::text(if task.item().ended.is_none() {
                "running"
            } else {
                &task.item().status
            })
            .level(task_level(task.item()))
        })
        .between(20, 120),
        ColumnSpec::<PveItem<PveTask>>::new("NODE", |_, task| Cell::text(&*task.item().node))
            .middle()
            .between(8, 24)
            .rank(1),
        ColumnSpec::<PveItem<PveTask>>::new("USER", |_, task| Cell::text(&*task.item().user))
            .between(8, 32)
            .rank(2),
        ColumnSpec::<PveItem<PveTask>>::number("TOOK", |source, task| {
            let (Some(from), to) = (task.item().started, task.item().ended.unwrap_or(source.now))
            else {
                return Cell::no_number();
            };
            let took = to.duration_since(from).as_secs().max(0).unsigned_abs();
            Cell::number(seconds(took), took as f64)
        })
        .rank(1),
    ],
    each: |source, _, row| PveItem::each(source, |state| &state.tasks, row),
    level: |_, task| task_level(task.item()),
    cacheable: false,
    worst_first: true,
    accessors: RowAccessors {
        object: |task| ObjectRef::new("task", &task.item().host, &task.item().upid),
        same: |a, b| a.item().upid == b.item().upid,
        namespace: |_| "",
        labels: |_| None,
    },
};

fn task_level(task: &PveTask) -> Level {
    if task.failed() {
        Level::Critical
    } else {
        Level::Ok
    }
}

/// Describes a task type in the past tense, as something done to a guest.
pub(crate) fn describe_task(kind: &str) -> &str {
    let action = match kind {
        "qmigrate" => Some("migrate"),
        _ => kind.strip_prefix("qm").or_else(|| kind.strip_prefix("vz")),
    };
    match action.unwrap_or(kind) {
        "start" => "started",
        "stop" => "stopped",
        "shutdown" => "shut down",
        "reboot" | "reset" => "restarted",
        "suspend" | "pause" => "paused",
        "resume" => "resumed",
        "snapshot" => "snapshot taken",
        "rollback" => "rolled back",
        "delsnapshot" => "snapshot deleted",
        "migrate" => "migrated",
        "clone" => "cloned",
        "restore" => "restored",
        "create" => "created",
        "destroy" => "destroyed",
        "dump" => "backed up",
        "config" => "changed",
        "template" => "made a template",
        _ => kind,
    }
}

/// Renders a task as a link to its log. With `with_guest`, the line also names the guest.
pub(crate) fn task_line(task: &PveTask, now: Time, with_guest: bool) -> DetailLine {
    let level = match task.failed() {
        true => Level::Critical,
        false if task.ended.is_some() && task.status.starts_with("WARNINGS") => Level::Warning,
        false => Level::Ok,
    };
    let status = match (&task.ended, &*task.status) {
        (None, _) => "running",
        (_, "unexpected status") => "interrupted: its result is unknown",
        _ if task.failed() => task.failure_reason(),
        (_, status) => status,
    };
    let took = task
        .started
        .zip(task.ended)
        .map_or_else(String::new, |(from, to)| {
            let took = to.duration_since(from).as_secs().max(0).unsigned_abs();
            format!(" in {}", seconds(took))
        });
    let about = if with_guest {
        format!(" {}", task.about)
    } else {
        String::new()
    };
    let what = if task.failed() {
        format!("{} failed", task.describe())
    } else {
        describe_task(&task.kind).to_owned()
    };
    DetailLine::Link(
        format!("{:>4} ago {what}{about}", age(task.started, now)),
        ObjectRef::new("task", &task.host, &task.upid),
        format!("{status}{took}, {}", task.user),
        level,
    )
}
