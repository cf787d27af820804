//! Finds and opens the log of an object.

use std::sync::Arc;

use super::state::{LogState, TextView};
use crate::{
    domain::{ContainerState, ContainerStatus, Kind, LogKey, Object, ObjectRef, Pod, PveTask},
    inventory::Inventory,
    tui::{
        app::{App, Screen},
        msg::Effect,
        selection::current,
    },
};

/// Returns the pod whose log to show: the object itself, or the first pod of a controller, PVC or
/// VM.
fn pod_of(inventory: &Inventory, object: &ObjectRef) -> Option<Arc<Pod>> {
    match inventory.object(object)? {
        Object::Pod(pod) => Some(pod),
        Object::Workload(workload) => {
            let mut pods = inventory.pods.in_namespace(workload.meta.namespace());
            pods.find(|pod| workload.selector.matches(&pod.meta.labels))
                .cloned()
        }
        Object::Job(job) => inventory.pods_owned_by(&job.meta.uid).next().cloned(),
        Object::Claim(claim) => inventory.pods_of_claim(&claim.meta.key).next().cloned(),
        Object::Vm(vm) => {
            let vmi = inventory.vmis.get(&vm.meta.key)?;
            inventory.launchers(vmi).next().cloned()
        }
        _ => None,
    }
}

/// Whether a reference points to a Proxmox VE task.
pub(crate) fn is_task(object: &ObjectRef) -> bool {
    &*object.kind == "task"
}

/// Opens the log of a task.
pub(crate) fn task_log(app: &mut App, task: ObjectRef) -> Vec<Effect> {
    let log = LogState {
        follow: true,
        ..LogState::default()
    };
    show(app, TextView::new(String::new(), task), log)
}

/// Opens a log view and starts reading the log.
fn show(app: &mut App, mut view: TextView, log: LogState) -> Vec<Effect> {
    view.log = Some(log);
    app.stack.push(Screen::Text(Box::new(view)));
    restart_log(app)
}

/// The source of an object's log.
enum LogSource {
    Pod(Arc<Pod>),
    /// A Proxmox VE task.
    Task(ObjectRef),
}

fn log_source(inventory: &Inventory, object: &ObjectRef) -> Option<LogSource> {
    if is_task(object) {
        return Some(LogSource::Task(object.clone()));
    }
    let pod = pod_of(inventory, object).map(LogSource::Pod);
    pod.or_else(|| failed_task(inventory, object).map(LogSource::Task))
}

/// Returns the task that makes a Proxmox VE guest or host unhealthy: the last task of a guest or
/// the last backup of a host, if it failed.
fn failed_task(inventory: &Inventory, object: &ObjectRef) -> Option<ObjectRef> {
    let (host, name) = (&object.key.namespace, &object.key.name);
    let is_relevant = |task: &&PveTask| match &*object.kind {
        "pve-node" => task.node == *name && &*task.kind == "vzdump",
        _ => object.is_guest() && task.about == *name,
    };
    let mut ended = inventory.proxmox.get(host)?.tasks.iter();
    let newest = ended.find(|task| task.ended.is_some() && is_relevant(task))?;
    let task = ObjectRef::new("task", host, &newest.upid);
    newest.failed().then_some(task)
}

/// Whether an object has a log.
pub(crate) fn has_log(app: &App, object: &ObjectRef) -> bool {
    log_source(&app.inventory, object).is_some()
}

/// Whether the selected object has a log.
pub(crate) fn selection_has_log(app: &App) -> bool {
    selected_log_source(app).is_some()
}

/// Returns the log source of the selected object. In the guided view, falls back to the subject if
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
    let ran = |status: &&ContainerStatus| {
        status.last.is_some() || !matches!(status.state, ContainerState::Waiting { .. })
    };
    let mains = pod.statuses.iter().filter(ran);
    let failing = (pod.all_statuses()).find(|status| !status.ready && status.restarts > 0);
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
    let waiting = pod.all_statuses().find_map(|status| match &status.state {
        ContainerState::Waiting { reason, message } if !reason.is_empty() => {
            Some((&status.name, reason, message))
        }
        _ => None,
    });
    match waiting {
        Some((container, reason, message)) if message.is_empty() => {
            format!("{name} has no log: {container} never started ({reason})")
        }
        Some((container, reason, message)) => {
            format!("{name} has no log: {container} never started ({reason}: {message})")
        }
        None if pod.node.is_none() => format!("{name} has no log: it is not scheduled yet"),
        None => format!("{name} has no log: none of its containers has started yet"),
    }
}

pub(crate) fn logs(app: &mut App) -> Vec<Effect> {
    if let Some((key, phrase)) = evidence_log(app) {
        return log_at(app, &key, phrase);
    }
    let pod = match selected_log_source(app) {
        Some(LogSource::Pod(pod)) => pod,
        Some(LogSource::Task(task)) => return task_log(app, task),
        None => {
            app.notify("this item has no log");
            return Vec::new();
        }
    };
    let Some(first) = default_container(&pod) else {
        app.notify(no_log_reason(&pod));
        return Vec::new();
    };
    let view = TextView::new(String::new(), Kind::Pod.at(&pod.meta.key));
    let log = LogState {
        follow: true,
        ..log_of(Some(&pod), &first)
    };
    show(app, view, log)
}

/// Returns the log state for a container, with the pod's other containers to switch to.
fn log_of(pod: Option<&Pod>, name: &str) -> LogState {
    let containers = pod.into_iter().flat_map(|pod| pod.spec.all_containers());
    let mut containers: Vec<String> = containers
        .map(|container| container.name.to_string())
        .collect();
    let container = containers.iter().position(|candidate| candidate == name);
    // the other containers of a deleted pod are unknown
    if container.is_none() {
        containers = vec![name.to_owned()];
    }
    LogState {
        containers,
        container: container.unwrap_or_default(),
        ..LogState::default()
    }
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

/// Opens a log at the last line that contains `phrase`.
fn log_at(app: &mut App, key: &LogKey, phrase: String) -> Vec<Effect> {
    let object = ObjectRef::new("Pod", &key.namespace, &key.pod);
    let mut view = TextView::new(String::new(), object);
    view.seek(&phrase);
    // wrap, so that the phrase cannot be off screen
    view.wrap = true;
    let pod = app.inventory.pods.get(&view.about.key);
    let log = LogState {
        previous: key.previous,
        // the phrase is in existing output, so there is no need to follow
        follow: false,
        ..log_of(pod.map(|pod| &**pod), &key.container)
    };
    show(app, view, log)
}

/// Reloads the log of the top screen under a new id.
pub(crate) fn restart_log(app: &mut App) -> Vec<Effect> {
    let id = app.next_id();
    let Some(Screen::Text(view)) = app.stack.last_mut() else {
        return Vec::new();
    };
    view.clear();
    let Some(log) = &mut view.log else {
        return Vec::new();
    };
    (log.id, log.ended) = (id, false);
    if is_task(&view.about) {
        view.title = format!("task log · {}", task_title(&view.about));
        let task = view.about.clone();
        return vec![Effect::FetchTaskLog { id, task }];
    }
    let container = log
        .containers
        .get(log.container)
        .cloned()
        .unwrap_or_default();
    // a long title is truncated at the end, so the container comes first
    view.title = format!(
        "log · {container}{} · {}",
        if log.previous { ", previous" } else { "" },
        view.about.key
    );
    vec![Effect::FetchLog {
        id,
        pod: view.about.clone(),
        container,
        previous: log.previous,
        follow: log.follow && !log.previous,
        timestamps: log.timestamps,
    }]
}

/// Formats `UPID:node:pid:start:time:type:id:user:` as `vzdump 210 · wow-prox1`.
pub(crate) fn task_title(task: &ObjectRef) -> String {
    let parts: Vec<&str> = task.key.name.split(':').collect();
    let part = |at: usize| parts.get(at).copied().unwrap_or_default();
    let operation = format!("{} {}", part(5), part(6));
    format!("{} · {}", operation.trim_end(), part(1))
}
