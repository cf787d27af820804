//! The syncs, Jobs, backups and Proxmox VE tasks of the night, as far as their systems remember them.

use super::{LineKind, MorningLine, Night};
use crate::{
    domain::{Conditions, Custom, ObjectRef, PveState, PveTask, Text, Time, counted, distinct_by},
    insight::{
        timeline::{ChangeKind, of_application, task_subject},
        volumes::backup,
    },
    mask::Masked,
};

/// The number of tasks of a node that Proxmox VE lists.
const LISTED_TASKS: usize = 25;
const SCHEDULE: &str = "velero.io/schedule-name";

/// What has succeeded, each with its time, and a line for each failure that no incident stands for.
#[derive(Default)]
struct Runs {
    syncs: Vec<Time>,
    backups: Vec<Time>,
    jobs: Vec<Time>,
    lines: Vec<MorningLine>,
}

impl Runs {
    fn fail(
        &mut self,
        night: Night<'_>,
        object: &ObjectRef,
        at: Time,
        text: &str,
        has_recovered: bool,
    ) {
        if night
            .episodes()
            .any(|episode| episode.involves(object) && episode.ended.is_none_or(|end| end >= at))
        {
            return;
        }
        let text = Masked::message(text).to_string();
        self.lines.push(if has_recovered {
            MorningLine {
                sequel: "it has succeeded since".into(),
                ..MorningLine::new(LineKind::Recovered, Some(at), text)
            }
        } else {
            MorningLine::new(LineKind::Failed, Some(at), text)
        });
    }

    fn add_syncs(&mut self, night: Night<'_>) {
        let apps = night.inventory.apps.iter().filter(|app| {
            let last = app.operation.as_ref().and_then(|sync| sync.finished);
            last >= Some(night.since) || app.history.iter().any(|sync| sync.at >= Some(night.since))
        });
        let changes = apps.flat_map(|app| of_application(app));
        for change in changes.filter(|change| change.at >= night.since) {
            if change.kind == ChangeKind::Sync {
                self.syncs.push(change.at);
            } else {
                let text = format!("{}: {}", change.object.key.name, change.what);
                self.fail(night, &change.object, change.at, &text, false);
            }
        }
    }

    fn add_backups(&mut self, night: Night<'_>) {
        let all = backup::all(night.inventory).filter_map(|run| Some((backup::ended(run)?, run)));
        let own = Vec::from_iter(all.filter(|(at, _)| *at >= night.since));
        let is_complete = |run: &Custom| backup::phase(run) == "Completed";
        for (at, run) in &own {
            if is_complete(run) {
                self.backups.push(*at);
            } else if backup::phase(run).contains("Failed") {
                let schedule = run.meta.labels.get(SCHEDULE);
                let is_repeat = |(end, next): &(Time, &Custom)| {
                    end > at && is_complete(next) && next.meta.labels.get(SCHEDULE) == schedule
                };
                let object = ObjectRef::new(&run.kind, run.meta.namespace(), run.meta.name());
                let text = format!("backup {} ended as {}", run.meta.name(), backup::phase(run));
                self.fail(
                    night,
                    &object,
                    *at,
                    &text,
                    schedule.is_some() && own.iter().any(is_repeat),
                );
            }
        }
    }

    fn add_tasks(&mut self, night: Night<'_>, host: &Text, state: &PveState) {
        let own = || {
            state
                .tasks
                .iter()
                .filter(|task| task.ended >= Some(night.since))
        };
        let backups = own().filter(|task| task.is_ended_backup() && task.succeeded());
        self.backups.extend(backups.filter_map(|task| task.ended));
        // A console that is closed ends its task with an error.
        let failed = own().filter(|task| {
            task.failed() && !task.kind.ends_with("proxy") && !task.kind.ends_with("shell")
        });
        let topic = |task: &PveTask| [&task.node, &task.kind, &task.about].map(Clone::clone);
        for task in distinct_by(failed, |task| topic(task)) {
            let is_repeat = |next: &PveTask| {
                topic(next) == topic(task) && next.started > task.started && next.succeeded()
            };
            let object = task_subject(state, host, task);
            let text = format!(
                "{} of {} failed: {}",
                task.describe(),
                object.short(),
                task.failure_reason()
            );
            self.fail(
                night,
                &object,
                task.ended.unwrap_or(night.now),
                &text,
                own().any(is_repeat),
            );
        }
        for node in &state.nodes {
            let mut listed = state.tasks.iter().filter(|task| task.node == node.name);
            let oldest = listed.nth(LISTED_TASKS - 1).and_then(|task| task.started);
            if oldest > Some(night.since) {
                self.lines.push(MorningLine {
                    from: Some(night.since),
                    to: oldest,
                    ..MorningLine::unknown(format!(
                        "Proxmox VE no longer lists all tasks of {}",
                        node.name
                    ))
                });
            }
        }
    }

    fn successes(&self) -> Option<MorningLine> {
        let kinds = [
            (&self.syncs, "sync"),
            (&self.backups, "backup"),
            (&self.jobs, "Job"),
        ];
        let kinds = Vec::from_iter(kinds.into_iter().filter(|(times, _)| !times.is_empty()));
        let mut counts =
            Vec::from_iter(kinds.iter().map(|(times, noun)| counted(times.len(), noun)));
        let last = counts.pop()?;
        let text = match counts.join(", ").as_str() {
            "" => format!("{last} succeeded"),
            others => format!("{others} and {last} succeeded"),
        };
        let times = || kinds.iter().flat_map(|(times, _)| times.iter().copied());
        Some(MorningLine {
            to: times().max(),
            ..MorningLine::new(LineKind::Succeeded, times().min(), text)
        })
    }
}

pub(super) fn lines(night: Night<'_>) -> Vec<MorningLine> {
    let mut runs = Runs::default();
    let jobs = night.inventory.jobs.iter();
    let complete = jobs.filter(|job| {
        night.shows(job.meta.namespace()) && job.conditions.as_slice().holds("Complete")
    });
    runs.jobs.extend(
        complete
            .filter_map(|job| job.finished)
            .filter(|at| *at >= night.since),
    );
    // These are not confined to one namespace.
    if night.namespace.is_none() {
        runs.add_syncs(night);
        runs.add_backups(night);
        for (host, state) in night.inventory.proxmox.iter() {
            runs.add_tasks(night, host, state);
        }
    }
    let successes = runs.successes();
    runs.lines.into_iter().chain(successes).collect()
}
