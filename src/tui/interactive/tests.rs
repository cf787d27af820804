//! The keys, from the selected object to the command that passes the gate.

use std::{os::unix::process::ExitStatusExt, process::ExitStatus, time::Duration};

use crossterm::event::KeyCode;
use serde_json::{Value, json};

use super::{
    on_reply,
    protocol::{InteractiveReply, InteractiveRequest, TerminalRun},
    run_arguments,
};
use crate::{
    domain::{ObjectRef, Profile, Time},
    gate::{Glass, ReadOnly, command::TerminalUse},
    sources::dump,
    tui::{
        App, Background, Event, Keymap, StartMode, Theme, app::Screen, apply, channel::Job,
        detail::Detail, modal::state::Modal,
    },
};

/// Returns a pod in `media` whose containers are running or crashing.
fn pod(name: &str, containers: &[(&str, bool)]) -> Value {
    let spec = |(name, _): &(&str, bool)| json!({"name": name, "image": "app"});
    let status = |(name, runs): &(&str, bool)| {
        let state = if *runs {
            json!({"running": {"startedAt": "2026-01-01T00:00:00Z"}})
        } else {
            json!({"waiting": {"reason": "CrashLoopBackOff"}})
        };
        json!({"name": name, "state": state})
    };
    let specs: Vec<Value> = containers.iter().map(spec).collect();
    let statuses: Vec<Value> = containers.iter().map(status).collect();
    json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": name, "namespace": "media", "uid": name},
        "spec": {"containers": specs},
        "status": {"phase": "Running", "containerStatuses": statuses},
    })
}

fn objects() -> Vec<Value> {
    let of_db = |mut pod: Value| {
        pod["metadata"]["ownerReferences"] = json!([{
            "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "db",
            "controller": true,
        }]);
        pod
    };
    let set = |name: &str| {
        json!({
            "apiVersion": "apps/v1", "kind": "StatefulSet",
            "metadata": {"name": name, "namespace": "media", "uid": name},
            "spec": {"template": {"spec": {"containers": [{"name": "app", "image": "app"}]}}},
        })
    };
    let mut plex = pod("plex", &[("proxy", true), ("app", true), ("sync", false)]);
    plex["metadata"]["annotations"] = json!({"kubectl.kubernetes.io/default-container": "app"});
    vec![
        plex,
        of_db(pod("db-0", &[("app", false)])),
        of_db(pod("db-1", &[("app", true)])),
        pod("--token=a; b", &[("$(id)", true)]),
        set("db"),
        set("idle"),
        json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}}),
        json!({
            "apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstance",
            "metadata": {"name": "win", "namespace": "media"},
        }),
    ]
}

/// Returns a console with an open glass that shows the details of an object.
fn showing(kind: &str, name: &str) -> App {
    let folder = tempfile::tempdir().unwrap();
    let list = json!({"apiVersion": "v1", "kind": "List", "items": objects()});
    std::fs::write(folder.path().join("all.json"), list.to_string()).unwrap();
    let inventory = dump::read(folder.path()).unwrap().inventory;
    let mut glass = Glass::default();
    let until = Time::from_second(600).unwrap();
    let context = &inventory.identity.context;
    glass.smash(context, "a test", until).unwrap();
    let theme = Theme::named("dark", folder.path(), Background::Dark).unwrap();
    let keys = Keymap::new(&Default::default()).unwrap();
    let now = Time::UNIX_EPOCH;
    let mut app = App::new(Profile::default(), theme, keys, StartMode::Live, now)
        .with_inventory(inventory)
        .with_glass(glass, 15);
    let namespace = if kind == "Node" { "" } else { "media" };
    let detail = Detail::new(ObjectRef::new(kind, namespace, name));
    app.stack.push(Screen::Detail(Box::new(detail)));
    app
}

fn press(app: &mut App, code: KeyCode) {
    apply(app, Event::Key(code.into()));
}

/// Presses a key and returns the alternatives that the console then looks for.
fn alternatives(app: &mut App, code: KeyCode) -> Vec<String> {
    press(app, code);
    match app.outbox.pop() {
        Some(Job::Interactive(InteractiveRequest::FindTool { lines, .. })) => lines,
        _ => Vec::new(),
    }
}

fn started(app: &mut App) -> Option<TerminalRun> {
    match app.outbox.pop()? {
        Job::Interactive(InteractiveRequest::Run(run)) => Some(*run),
        _ => None,
    }
}

fn notice(app: &App) -> &str {
    app.notice.as_ref().map_or("", |(text, _)| text)
}

const SHELL: KeyCode = KeyCode::Char('!');
const DEBUG: KeyCode = KeyCode::Char('D');

#[test]
fn a_workload_leads_to_its_running_pod() {
    let lines = alternatives(&mut showing("StatefulSet", "db"), SHELL);
    let rest = "exec -it -n media pod/db-1 -c app -- \
                sh -c 'command -v bash >/dev/null && exec bash || exec sh'";
    assert_eq!(lines, [format!("oc {rest}"), format!("kubectl {rest}")]);
}

#[test]
fn the_picker_starts_on_the_default_container() {
    let mut app = showing("Pod", "plex");
    assert!(alternatives(&mut app, SHELL).is_empty());
    let lines = alternatives(&mut app, KeyCode::Enter);
    assert!(lines[0].contains("pod/plex -c app --"), "{lines:?}");
    press(&mut app, SHELL);
    press(&mut app, KeyCode::Down);
    assert!(alternatives(&mut app, KeyCode::Enter).is_empty());
    assert_eq!(
        notice(&app),
        "container sync of pod plex is not running (CrashLoopBackOff): press D to debug it"
    );
}

#[test]
fn names_stay_single_arguments_and_never_become_options() {
    let lines = alternatives(&mut showing("Pod", "--token=a; b"), SHELL);
    let arguments = shlex::split(&lines[0]).unwrap();
    assert_eq!(arguments[5..8], ["pod/--token=a; b", "-c", "$(id)"]);
}

#[test]
fn each_kind_has_its_commands() {
    for (kind, name, key, expected) in [
        (
            "VirtualMachineInstance",
            "win",
            SHELL,
            &["virtctl console -n media -- win"][..],
        ),
        (
            "Node",
            "n1",
            SHELL,
            &[
                "oc debug node/n1",
                "kubectl debug -it node/n1 --image=busybox --profile=sysadmin --image-pull-policy=IfNotPresent",
            ],
        ),
        (
            "StatefulSet",
            "db",
            DEBUG,
            &[
                "oc debug -n media statefulset/db -c app",
                "kubectl debug -it -n media pod/db-1 --target=app --image=busybox --profile=baseline --image-pull-policy=IfNotPresent",
            ],
        ),
        (
            "Pod",
            "db-0",
            DEBUG,
            &[
                "oc debug -n media pod/db-0 -c app",
                "kubectl debug -it -n media pod/db-0 -c app --copy-to=db-0-debug-000000 --profile=baseline -- sh",
            ],
        ),
        (
            "StatefulSet",
            "idle",
            DEBUG,
            &["oc debug -n media statefulset/idle -c app"],
        ),
        ("StatefulSet", "idle", SHELL, &[]),
    ] {
        let lines = alternatives(&mut showing(kind, name), key);
        assert_eq!(lines, expected, "{kind} {name}");
    }
}

#[test]
fn a_shell_needs_the_glass_and_no_confirmation() {
    let mut app = showing("Pod", "db-1");
    let lines = alternatives(&mut app, SHELL);
    let open = std::mem::take(&mut app.glass);
    apply(&mut app, Event::ToolFound(lines[1].clone()));
    assert!(matches!(app.modal.take(), Some(Modal::Confirm(_))));
    assert!(started(&mut app).is_none());
    app.glass = open;
    apply(&mut app, Event::ToolFound(lines[1].clone()));
    let run = started(&mut app).unwrap();
    assert_eq!(run.cleared.line(), lines[1]);
    assert!(run.cleared.is_recorded());
}

#[test]
fn the_dialog_says_what_kubectl_leaves_behind() {
    let mut app = showing("Pod", "db-0");
    let lines = alternatives(&mut app, DEBUG);
    apply(&mut app, Event::ToolFound(lines[1].clone()));
    assert!(started(&mut app).is_none());
    let delete = "kubectl delete pod -n media db-0-debug-000000";
    assert!(
        matches!(&app.modal, Some(Modal::Confirm(dialog)) if format!("{:?}", dialog.change.summary().impact).contains(delete))
    );
}

#[test]
fn after_a_shell_that_fails_at_once_debug_brings_its_own() {
    let mut app = showing("Pod", "db-1");
    let lines = alternatives(&mut app, SHELL);
    apply(&mut app, Event::ToolFound(lines[0].clone()));
    let status = ExitStatus::from_raw(127 << 8);
    let took = Duration::from_secs(1);
    on_reply(&mut app, InteractiveReply::Ended { status, took });
    assert!(notice(&app).ends_with("if the image has no shell, press D to debug it"));
    let lines = alternatives(&mut app, DEBUG);
    assert!(lines[0].contains("--target=app"), "{lines:?}");
    assert!(lines[1].ends_with("-c app --image=busybox"), "{lines:?}");
}

#[test]
fn a_dump_refuses_shells_of_every_origin() {
    let mut app = showing("Pod", "db-1");
    app.glass = Glass::locked(ReadOnly::Dump);
    for key in [SHELL, DEBUG] {
        assert!(alternatives(&mut app, key).is_empty());
        assert_eq!(notice(&app), "read-only: this is a dump");
    }
    let arguments = ["virtctl", "console", "win"].map(String::from);
    run_arguments(&mut app, arguments.into(), false);
    assert!(app.outbox.is_empty());
    assert_eq!(notice(&app), "read-only: not run (opens a shell)");
}

#[test]
fn arguments_run_in_a_pane_unless_the_terminal_is_asked_for() {
    let mut app = showing("Pod", "db-1");
    let arguments = ["echo", "a; $(b)"].map(String::from);
    run_arguments(&mut app, arguments.to_vec(), false);
    let jobs = std::mem::take(&mut app.outbox);
    assert!(matches!(&jobs[..], [Job::Run { cleared, .. }] if !cleared.needs_shell()));
    run_arguments(&mut app, arguments.to_vec(), true);
    let run = started(&mut app).unwrap();
    assert!(app.outbox.is_empty());
    assert_eq!(shlex::split(run.cleared.line()).unwrap(), arguments);
    assert_eq!(run.terminal, TerminalUse::Prompt);
}
