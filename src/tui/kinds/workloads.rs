//! The controllers of pods, and PDBs.

use super::{
    columns::{age, labels, name, namespace, object_ref, owner, since_cell},
    pods::image,
};
use crate::{
    domain::{Conditions, CronJob, DisruptionBudget, Job, PodSpec, Workload},
    insight::capacity::Level,
    text,
    tui::{
        detail::builder::Lines,
        table::{
            id::TableId,
            spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
        },
    },
};

pub(super) static WORKLOADS: TableSpec<Workload> = TableSpec {
    fields: &[
        namespace(),
        name(),
        ColumnSpec::<Workload>::number("READY", |_, workload| {
            let text = format!("{}/{}", workload.ready, workload.desired);
            Cell::number(text, f64::from(workload.ready)).level(workload_level(workload))
        })
        .detail("ready"),
        ColumnSpec::<Workload>::number("UPDATED", |_, workload| {
            Cell::count(i64::from(workload.updated))
        })
        .rank(2)
        .detail("updated"),
        ColumnSpec::<Workload>::number("AVAILABLE", |_, workload| {
            Cell::count(i64::from(workload.available))
        })
        .rank(2)
        .detail("available"),
        age(),
        ColumnSpec::<Workload>::new("IMAGE", |_, workload| Cell::text(image(&workload.template)))
            .middle()
            .between(24, 90)
            .rank(3),
        ColumnSpec::<Workload>::new("STRATEGY", |_, workload| Cell::text(&*workload.strategy))
            .between(13, 20)
            .rank(5)
            .detail("strategy"),
        owner(),
        labels(),
    ],
    each: |source, view, row| {
        let inventory = source.inventory;
        let table = match view {
            TableId::ReplicaSets => &inventory.replica_sets,
            TableId::StatefulSets => &inventory.stateful_sets,
            TableId::DaemonSets => &inventory.daemon_sets,
            _ => &inventory.deployments,
        };
        table.iter().for_each(row);
    },
    level: |_, workload| workload_level(workload),
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors::of_object(|workload| {
        object_ref(workload.kind.kind().as_str(), workload)
    }),
};

/// Returns the level of a controller. A controller that is scaled to zero is `Off`.
pub(crate) const fn workload_level(workload: &Workload) -> Level {
    if workload.desired == 0 && workload.ready == 0 {
        Level::Off
    } else if workload.ready >= workload.desired {
        Level::Ok
    } else if workload.ready == 0 {
        Level::Critical
    } else {
        Level::Warning
    }
}

pub(super) static JOBS: TableSpec<Job> = TableSpec {
    fields: &[
        namespace(),
        name(),
        ColumnSpec::<Job>::new("STATUS", |_, job| {
            let (word, level) = job_state(job);
            Cell::text(word).level(level)
        })
        .between(9, 12)
        .detail("status"),
        ColumnSpec::<Job>::number("DONE", |_, job| {
            Cell::number(
                format!("{}/{}", job.succeeded, job.completions),
                f64::from(job.succeeded),
            )
        })
        .detail("done"),
        ColumnSpec::<Job>::number("FAILED", |_, job| Cell::count(i64::from(job.failed)))
            .rank(1)
            .detail("failed"),
        ColumnSpec::<Job>::number("RUNNING", |_, job| Cell::count(i64::from(job.active)))
            .rank(2)
            .detail("running"),
        age(),
        owner(),
        ColumnSpec::<Job>::new("IMAGE", |_, job| Cell::text(image(&job.template)))
            .middle()
            .between(24, 90)
            .rank(4),
        labels(),
    ],
    each: |source, _, row| source.inventory.jobs.iter().for_each(row),
    level: |_, job| {
        let (_, level) = job_state(job);
        level
    },
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors::of_object(|job| object_ref("Job", job)),
};

pub(super) fn job_state(job: &Job) -> (&'static str, Level) {
    let conditions = job.conditions.as_slice();
    if conditions.holds("Failed") {
        ("Failed", Level::Critical)
    } else if conditions.holds("Complete") {
        ("Complete", Level::Ok)
    } else if job.suspended {
        ("Suspended", Level::Off)
    } else {
        ("Running", Level::Ok)
    }
}

pub(super) static CRON_JOBS: TableSpec<CronJob> = TableSpec {
    fields: &[
        namespace(),
        name(),
        ColumnSpec::<CronJob>::new("SCHEDULE", |_, job| Cell::text(&*job.schedule))
            .between(9, 24)
            .detail("schedule"),
        ColumnSpec::<CronJob>::new("STATE", |_, job| {
            Cell::text(if job.suspended { "suspended" } else { "active" })
        })
        .between(9, 9),
        ColumnSpec::<CronJob>::number("RUNNING", |_, job| Cell::count(i64::from(job.active)))
            .rank(2)
            .detail("running"),
        ColumnSpec::<CronJob>::since("LAST RUN", |source, job| {
            since_cell(job.last_scheduled, source.now)
        }),
        ColumnSpec::<CronJob>::since("LAST DONE", |source, job| {
            since_cell(job.last_success, source.now)
        }),
        ColumnSpec::<CronJob>::new("IMAGE", |_, job| Cell::text(image(&job.template)))
            .middle()
            .between(24, 90)
            .rank(4),
        labels(),
    ],
    each: |source, _, row| source.inventory.cron_jobs.iter().for_each(row),
    level: |_, job| {
        if job.suspended { Level::Off } else { Level::Ok }
    },
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors::of_object(|job| object_ref("CronJob", job)),
};

pub(super) static BUDGETS: TableSpec<DisruptionBudget> = TableSpec {
    fields: &[
        namespace(),
        name(),
        ColumnSpec::<DisruptionBudget>::number("ALLOWED", |_, budget| {
            Cell::count(i64::from(budget.allowed)).level(budget_level(budget))
        })
        .detail("can evict"),
        ColumnSpec::<DisruptionBudget>::number("HEALTHY", |_, budget| {
            Cell::count(i64::from(budget.healthy))
        })
        .detail("healthy"),
        ColumnSpec::<DisruptionBudget>::number("DESIRED", |_, budget| {
            Cell::count(i64::from(budget.desired))
        })
        .detail("required"),
        ColumnSpec::<DisruptionBudget>::number("PODS", |_, budget| {
            Cell::count(i64::from(budget.expected))
        })
        .detail("pods"),
        age(),
        labels(),
    ],
    each: |source, _, row| source.inventory.budgets.iter().for_each(row),
    level: |_, budget| budget_level(budget),
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors::of_object(|budget| object_ref("PodDisruptionBudget", budget)),
};

const fn budget_level(budget: &DisruptionBudget) -> Level {
    if budget.allowed == 0 && budget.expected > 0 {
        Level::Warning
    } else {
        Level::Ok
    }
}

impl Lines<'_> {
    pub(super) fn workload(&mut self, workload: &Workload) {
        self.head("Status");
        self.columns(&WORKLOADS, workload);
        self.images(&workload.template);
        self.conditions(&workload.conditions);
    }

    pub(super) fn job(&mut self, job: &Job) {
        self.head("Status");
        self.columns(&JOBS, job);
        self.images(&job.template);
        self.conditions(&job.conditions);
    }

    pub(super) fn cron_job(&mut self, job: &CronJob) {
        self.head("Status");
        self.columns(&CRON_JOBS, job);
        if job.suspended {
            self.field_at("state", "suspended", Level::Warning);
        }
        for (label, at) in [
            ("last run", job.last_scheduled),
            ("succeeded", job.last_success),
        ] {
            let ago = at.map(|_| format!("{} ago", text::age(at, self.now)));
            self.field(label, ago.unwrap_or_else(|| "never".into()));
        }
        self.images(&job.template);
    }

    pub(super) fn budget(&mut self, budget: &DisruptionBudget) {
        self.head("Status");
        self.columns(&BUDGETS, budget);
    }

    fn images(&mut self, template: &PodSpec) {
        for container in template.all_containers() {
            self.field(&container.name, &*container.image);
        }
    }
}
