//! Finds and opens the log of an object.

use super::{
    lifecycle::{has_run, never_started},
    pods::PodLogs,
    reads::restart_log,
    stream::Mode,
    target::Target,
    task::{failed_task, is_task},
};
use crate::{
    domain::{ContainerStatus, LogKey, ObjectRef, Pod},
    inventory::Inventory,
    tui::{
        app::{App, Screen},
        pager::state::{LogState, TextView},
        resources::pods::runs_pods,
        selection::current,
    },
};

/// Opens the log of a task.
pub(crate) fn task_log(app: &mut App, task: ObjectRef) {
    let log = LogState {
        follow: true,
        ..LogState::default()
    };
    show(app, TextView::new(String::new(), task), log);
}

/// Opens a log view and starts reading the log.
fn show(app: &mut App, mut view: TextView, log: LogState) {
    view.log = Some(log);
    app.stack.push(Screen::Text(Box::new(view)));
    restart_log(app);
}

/// Opens the log of a target's pods, at the last line that contains `phrase` if there is one.
pub(super) fn show_pods(app: &mut App, target: Target, mut log: LogState, phrase: Option<&str>) {
    let about = target.object().cloned();
    let about = about.unwrap_or_else(|| ObjectRef::new("logs", "", &target.title()));
    let mut view = TextView::new(String::new(), about);
    if let Some(phrase) = phrase {
        view.seek(phrase);
        // wrap, so that the phrase cannot be off screen
        view.wrap = true;
    }
    log.pods = Some(Box::new(PodLogs::new(target, None, Mode::default())));
    show(app, view, log);
}

/// The source of an object's log.
enum LogSource {
    /// The pods of this object.
    Pods(ObjectRef),
    /// A Proxmox VE task.
    Task(ObjectRef),
}

fn log_source(inventory: &Inventory, object: &ObjectRef) -> Option<LogSource> {
    if is_task(object) {
        return Some(LogSource::Task(object.clone()));
    }
    let pods = runs_pods(inventory, object).then(|| LogSource::Pods(object.clone()));
    pods.or_else(|| failed_task(inventory, object).map(LogSource::Task))
}

/// Whether an object has a log.
pub(crate) fn has_log(app: &App, object: &ObjectRef) -> bool {
    log_source(&app.inventory, object).is_some()
}

/// Whether the selected object has a log.
pub(crate) fn selection_has_log(app: &App) -> bool {
    selected_log_source(app).is_some()
}

/// Returns the log source of the selected object. In the diagnosis screen, falls back to the subject if
/// the cause is an object without a log.
fn selected_log_source(app: &App) -> Option<LogSource> {
    let subject = match app.stack.last() {
        Some(Screen::Guide(guide)) => Some(guide.subject.clone()),
        _ => None,
    };
    let mut objects = current(app).into_iter().chain(subject);
    objects.find_map(|object| log_source(&app.inventory, &object))
}

/// Returns the most relevant container: a failing one, or else the first that has run. Returns
/// `None` if none has run.
fn default_container(pod: &Pod) -> Option<String> {
    let ran = |status: &&ContainerStatus| has_run(status);
    let mains = pod.statuses.iter().filter(ran);
    let failing = pod
        .all_statuses()
        .find(|status| !status.ready && status.restarts > 0);
    let first = failing.or_else(|| mains.min_by_key(|status| container_index(pod, status)));
    let any = first.or_else(|| pod.all_statuses().filter(ran).last());
    any.map(|status| status.name.to_string())
}

/// Returns the index of a container in its pod.
fn container_index(pod: &Pod, status: &ContainerStatus) -> usize {
    let mut containers = pod.spec.containers.iter();
    let at = containers.position(|container| container.name == status.name);
    at.unwrap_or(usize::MAX)
}

/// Explains why a pod has no log.
fn no_log_reason(pod: &Pod) -> String {
    let name = pod.meta.name();
    let first = pod.all_statuses().next();
    let container = first.map_or("it is", |status| &status.name);
    format!(
        "{name} has no log: {container} {}",
        never_started(pod, first)
    )
}

/// Opens the log of the marked rows, or else of the selected object.
pub(crate) fn logs(app: &mut App) {
    if let Some((key, phrase)) = evidence_log(app) {
        return log_at(app, &key, &phrase);
    }
    let mut objects: Vec<ObjectRef> = match app.stack.last() {
        Some(Screen::Table(table)) => table.marked.iter().cloned().collect(),
        _ => Vec::new(),
    };
    objects.retain(|object| runs_pods(&app.inventory, object));
    if objects.is_empty() {
        match selected_log_source(app) {
            Some(LogSource::Pods(object)) => objects.push(object),
            Some(LogSource::Task(task)) => return task_log(app, task),
            // an operator's resource may have pods below it
            None => objects.extend(current(app).filter(|object| {
                let pods = Target::Objects(vec![object.clone()]).pods(&app.inventory);
                !pods.is_empty()
            })),
        }
    }
    if objects.is_empty() {
        app.notify("this item has no log");
        return;
    }
    let target = Target::Objects(objects);
    let pod = target
        .pod()
        .and_then(|pod| app.inventory.pods.get(&pod.key));
    let container = pod.and_then(|pod| default_container(pod));
    if let Some(pod) = pod
        && container.is_none()
    {
        let reason = no_log_reason(pod);
        app.notify(reason);
        return;
    }
    let log = LogState {
        follow: true,
        container,
        ..LogState::default()
    };
    show_pods(app, target, log, None);
}

/// Returns the log that contains the displayed evidence, and its key phrase.
fn evidence_log(app: &App) -> Option<(LogKey, String)> {
    let Some(Screen::Guide(guide)) = app.stack.last() else {
        return None;
    };
    let evidence = guide.log_evidence()?;
    let (from, to) = evidence.telling.unwrap_or_default();
    let phrase = evidence.quote.get(from..to).unwrap_or_default();
    let line = || evidence.quote.lines().next().unwrap_or_default();
    let phrase = if phrase.is_empty() { line() } else { phrase };
    Some((evidence.log.clone()?, phrase.trim().to_owned()))
}

/// Opens a log at the last line that contains `phrase`. That line exists already, so the log is not
/// followed.
fn log_at(app: &mut App, key: &LogKey, phrase: &str) {
    let pod = ObjectRef::new("Pod", &key.namespace, &key.pod);
    let log = LogState {
        previous: key.previous,
        container: Some(key.container.to_string()),
        ..LogState::default()
    };
    show_pods(app, Target::Objects(vec![pod]), log, Some(phrase));
}
