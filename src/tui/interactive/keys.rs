//! The shell and debug keys: from the selected object to a command for the gate.

use super::{
    commands, guest,
    launch::Launch,
    protocol::InteractiveRequest,
    state::Purpose,
    target::{Containers, Target},
};
use crate::{
    domain::{GuestState, Kind, Object, ObjectRef, Text},
    tui::{app::App, channel::Job, chrome::picker, keymap::action::Act, selection::current},
};

/// Whether a key is worth a hint for an object.
pub(crate) fn applies(app: &App, purpose: Purpose, object: &ObjectRef) -> bool {
    !app.glass.is_welded()
        && match app.inventory.object(object) {
            Some(Object::Vm(_) | Object::Vmi(_)) => purpose == Purpose::Shell,
            Some(Object::Node(_) | Object::CronJob(_)) => purpose == Purpose::Debug,
            Some(Object::Pod(_) | Object::Workload(_) | Object::Job(_)) => true,
            _ => app.inventory.guest(object).is_some_and(|guest| {
                purpose == Purpose::Shell && guest.state() == GuestState::Running
            }),
        }
}

/// Starts a shell or a debug session for the selected object.
pub(crate) fn open(app: &mut App, purpose: Purpose) {
    if let Some(reason) = app.glass.seal() {
        return app.notify(reason.to_string());
    }
    let target = current(app).and_then(|object| Target::of(&app.inventory, &object));
    match (target, purpose) {
        (Some(Target::Containers(target)), _) => choose_container(app, purpose, target),
        (Some(Target::Node(node)), _) => find_tool(app, commands::debug_node(&node)),
        (Some(Target::Vm(vm)), Purpose::Shell) => {
            // without the permission to list VMIs, virtctl finds out
            let is_known = app.inventory.freshness(Kind::Vmi).is_complete();
            if is_known && app.inventory.vmis.get(&vm).is_none() {
                return app.notify(format!("VM {vm} is not running, so it has no console"));
            }
            find_tool(app, commands::console(&vm));
        }
        (Some(Target::Guest(target)), Purpose::Shell) => guest::open(app, *target),
        (None, Purpose::Shell) => {
            app.notify("select a pod, a workload, a node, a VM or a guest for a shell")
        }
        (_, Purpose::Debug) => app.notify("select a pod, a workload or a node to debug"),
    }
}

/// Continues with the only container, or opens the picker.
fn choose_container(app: &mut App, purpose: Purpose, target: Containers) {
    let names = target.names();
    let is_running = |name: &&Text| target.is_running(name);
    let running = names.iter().find(is_running);
    match names.as_slice() {
        [] => app.notify(format!("{} has not loaded yet", target.object.short())),
        [only] => enter(app, purpose, &target, only),
        _ if purpose == Purpose::Shell && running.is_none() => {
            suggest_debug(app, &no_running_container(&target));
        }
        _ => {
            let default = target.default_name().filter(|name| names.contains(name));
            let preselected = match (purpose, failed_shell(app, &target)) {
                (Purpose::Shell, _) => default.filter(is_running).or(running),
                (Purpose::Debug, failed) => {
                    let stopped = names.iter().find(|name| !target.is_running(name));
                    failed.or(stopped).or(default)
                }
            };
            let preselected = preselected.cloned();
            let title = match purpose {
                Purpose::Shell => "Shell in",
                Purpose::Debug => "Debug",
            };
            let choices = names.iter().map(|name| (&**name, target.describe(name)));
            picker::containers_to_enter(app, title, choices, preselected.as_deref());
            app.interactive.choosing = Some((purpose, target));
        }
    }
}

/// Continues with the container that was chosen in the picker.
pub(crate) fn container_chosen(app: &mut App, name: &str) {
    if let Some((purpose, target)) = app.interactive.choosing.take() {
        enter(app, purpose, &target, &name.into());
    }
}

fn enter(app: &mut App, purpose: Purpose, target: &Containers, container: &Text) {
    let launches = match (purpose, &target.pod) {
        (Purpose::Debug, _) => {
            let has_shell = failed_shell(app, target) != Some(container);
            commands::debug_container(target, container, has_shell, app.now)
        }
        (Purpose::Shell, Some(pod)) if target.is_running(container) => {
            commands::shell(&pod.meta.key, container)
        }
        (Purpose::Shell, Some(pod)) => {
            let pod = pod.meta.name();
            let state = target.describe(container);
            let problem = format!("container {container} of pod {pod} is not running ({state})");
            return suggest_debug(app, &problem);
        }
        (Purpose::Shell, None) => return suggest_debug(app, &no_running_container(target)),
    };
    find_tool(app, launches);
}

/// Returns the container of the target's pod whose shell has just failed to start.
fn failed_shell<'a>(app: &'a App, target: &Containers) -> Option<&'a Text> {
    let (pod, container) = app.interactive.without_shell.as_ref()?;
    (*pod == target.pod.as_ref()?.meta.key).then_some(container)
}

fn no_running_container(target: &Containers) -> String {
    let name = target.object.short();
    match &target.pod {
        Some(pod) => format!("{name} has no running container ({})", pod.status_word()),
        None => format!("no pod of {name} is known"),
    }
}

fn suggest_debug(app: &mut App, problem: &str) {
    let key = app.keys.key(Act::Debug);
    app.notify(format!("{problem}: press {key} to debug it"));
}

/// Looks for the first alternative whose tool is installed. That one goes on to the gate.
pub(super) fn find_tool(app: &mut App, launches: Vec<Launch>) {
    let tools: Vec<&str> = launches.iter().map(Launch::program).collect();
    let problem = match tools.as_slice() {
        [tool] => format!("{tool} is not installed"),
        tools => format!("neither {} is installed", tools.join(" nor ")),
    };
    let lines = launches
        .iter()
        .map(|launch| launch.classification.line.clone());
    let request = InteractiveRequest::FindTool {
        lines: lines.collect(),
        missing: format!("{problem} (not found in PATH); nothing was run"),
    };
    app.outbox.push(Job::Interactive(request));
    app.interactive.launches = launches;
}
