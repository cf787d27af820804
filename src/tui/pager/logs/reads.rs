//! Starts the reads of the open log views, and puts their lines into the views.

use std::{collections::BTreeSet, sync::Arc};

use super::{
    failure::LogFailure,
    pods::PodLogs,
    stream::{LogStart, Mode, Read},
    task::{is_task, task_title},
};
use crate::{
    domain::LogKey,
    tui::{
        app::{App, Screen, StartMode},
        channel::Job,
        pager::state::TextView,
    },
};

/// A read of a container's log, with timestamps.
pub struct LogRequest {
    pub id: u64,
    pub key: LogKey,
    pub follow: bool,
    pub(crate) start: LogStart,
}

/// Reloads the log of the top screen.
pub(crate) fn restart_log(app: &mut App) {
    let id = app.next_id();
    let Some(Screen::Text(view)) = app.stack.last_mut() else {
        return;
    };
    view.clear();
    let Some(log) = &mut view.log else {
        return;
    };
    log.ended = false;
    if is_task(&view.about) {
        log.id = id;
        view.title = format!("task log · {}", task_title(&view.about));
        let task = view.about.clone();
        app.outbox.push(Job::FetchTaskLog { id, task });
        return;
    }
    let Some(pods) = &mut log.pods else {
        return;
    };
    let is_dump = app.opening == StartMode::Dump;
    let has_end = log.range.is_some_and(|range| range.until.is_some());
    let mode = Mode {
        is_live: log.follow && !log.previous && !is_dump && !has_end,
        range: log.range,
        previous: log.previous,
        is_dump,
        opened: app.now,
    };
    **pods = PodLogs::new(pods.target.clone(), log.container.clone(), mode);
    // a long title is truncated at the end, so the container comes first
    let previous = log.previous.then_some("previous");
    let options: Vec<&str> = log
        .container
        .as_deref()
        .into_iter()
        .chain(previous)
        .collect();
    let subject = match pods.target.pod() {
        Some(pod) => pod.key.to_string(),
        None => pods.target.title(),
    };
    view.title = match options.join(", ") {
        options if options.is_empty() => format!("log · {subject}"),
        options => format!("log · {options} · {subject}"),
    };
    sync(app);
}

/// Brings the log views up to date with the inventory, and starts the reads that are due.
pub(crate) fn sync(app: &mut App) {
    // taken temporarily, so that it can be updated while the rest of `app` is borrowed
    let mut stack = std::mem::take(&mut app.stack);
    let mut reads = Vec::new();
    for screen in &mut stack {
        if let Screen::Text(view) = screen {
            reads.extend(sync_view(app, view));
            view.refresh_templates(app.now);
        }
    }
    app.stack = stack;
    app.outbox.extend(reads.iter().map(job_for));
}

fn sync_view(app: &mut App, view: &mut TextView) -> Vec<Read> {
    let Some(log) = &mut view.log else {
        return Vec::new();
    };
    let Some(pods) = &mut log.pods else {
        return Vec::new();
    };
    let mut markers = pods.observe(&app.inventory, app.now);
    markers.retain(|marker| log.range.is_none_or(|range| range.contains(marker.order)));
    let reads = pods.poll(app.now, || app.next_id());
    // replicas share their spec
    let mut specs = BTreeSet::new();
    let distinct = pods
        .matching
        .iter()
        .filter(|pod| specs.insert(Arc::as_ptr(&pod.spec)));
    for container in distinct.flat_map(|pod| pod.spec.all_containers()) {
        if !log.containers.iter().any(|name| **name == *container.name) {
            log.containers.push(container.name.to_string());
        }
    }
    let is_idle = pods.ids().next().is_none();
    let has_ended = is_idle && !pods.mode.is_live && !log.ended;
    view.waiting &= !is_idle;
    view.merge(markers);
    if has_ended {
        view.finish(None, app.page);
    }
    reads
}

fn job_for(read: &Read) -> Job {
    Job::Log(LogRequest {
        id: read.id,
        key: LogKey::of(&read.source.pod, &read.source.container, read.previous),
        follow: read.follow,
        start: read.start,
    })
}

/// Returns the IDs of the reads and commands of a view.
fn ids(view: &TextView) -> impl Iterator<Item = u64> {
    let own = view.log.as_ref().filter(|log| log.pods.is_none());
    let containers = view.pods().into_iter().flat_map(PodLogs::ids);
    own.map(|log| log.id).into_iter().chain(containers)
}

/// Returns the IDs of the reads and commands that have an open screen.
pub(crate) fn logs_shown(app: &App) -> Vec<u64> {
    let views = app.stack.iter().filter_map(|screen| match screen {
        Screen::Text(view) => Some(&**view),
        _ => None,
    });
    let checks = app.stack.iter().filter_map(|screen| match screen {
        Screen::Guide(guide) => Some(guide.runs.values().filter_map(|run| run.id)),
        _ => None,
    });
    views.flat_map(ids).chain(checks.flatten()).collect()
}

/// Returns the view that waits for a read. Other screens may have been opened on top of it.
fn view_of(app: &mut App, id: u64) -> Option<&mut TextView> {
    app.stack.iter_mut().find_map(|screen| match screen {
        Screen::Text(view) if ids(view).any(|other| other == id) => Some(&mut **view),
        _ => None,
    })
}

/// Handles a chunk of a log.
pub(crate) fn on_part(app: &mut App, id: u64, part: &str) {
    let Some(view) = view_of(app, id) else { return };
    let Some(pods) = view.log.as_mut().and_then(|log| log.pods.as_mut()) else {
        return view.add(part);
    };
    let mode = pods.mode;
    let marks_tail = pods.is_merged() && !pods.mode.is_dump;
    let Some(stream) = pods.stream(id) else {
        return;
    };
    let lines = stream.receive(part, mode);
    let mut marker = stream.tail_marker();
    if !marks_tail {
        marker = None;
    }
    view.waiting = false;
    view.merge(lines);
    view.merge(marker.into_iter().collect());
}

/// Handles the end of a log.
pub(crate) fn on_end(app: &mut App, id: u64, failure: Option<LogFailure>) {
    let now = app.now;
    let page = app.page;
    let Some(view) = view_of(app, id) else { return };
    let Some(pods) = view.log.as_mut().and_then(|log| log.pods.as_mut()) else {
        return view.finish(failure.map(|failure| failure.reason), page);
    };
    let mode = pods.mode;
    let lines = pods.stream(id).map(|stream| stream.end(failure, mode, now));
    view.merge(lines.unwrap_or_default());
}
