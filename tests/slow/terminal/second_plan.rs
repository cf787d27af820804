//! A change is planned again from the server, between its confirmation and its start.

use std::{path::Path, process::Command};

use serde_json::json;

use super::Session;
use crate::common::{
    lines::flat,
    pty::{DELETE, ESC},
    world::World,
};

#[test]
fn run_starts_nothing_if_a_pvc_appears_during_the_prompt() {
    let session = Session::open("");
    let marker = session.state.path().join("started");
    session.script("helm", &format!("touch '{}'", marker.display()));
    let prompt = |text: &str| {
        let mut shell = session.command(&[
            "run",
            "--",
            "helm upgrade x ./chart -n media --take-ownership",
        ]);
        shell.wait(&format!("Type {text} to run it"));
        shell
    };
    let mut shell = prompt("yes");
    let spec = json!({"volumeName": "later", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    let pvc = json!({"metadata": {"name": "later"}, "spec": spec});
    session.create("/api/v1/namespaces/media/persistentvolumeclaims", pvc);
    shell.send("yes\r");
    let difference = "PVC media/later was not shown";
    shell.wait_until(difference, |text| flat(text).contains(difference));
    shell.wait("Type delete without a backup to run it");
    assert!(!marker.exists());
    shell.send("delete without a backup\r");
    assert_eq!(shell.end().0, 0);
    assert!(marker.exists());
}

fn git(folder: &Path, arguments: &str) -> String {
    let output = Command::new("git")
        .args(["-c", "user.name=Test", "-c", "user.email=test@example.com"])
        .args(arguments.split(' '))
        .env("GIT_CONFIG_GLOBAL", "/dev/null")
        .current_dir(folder)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn the_console_asks_git_again_before_a_planned_push() {
    let always_ask = |world: &World| {
        std::fs::write(world.folder.path().join("approved.txt"), "? git push *").unwrap();
    };
    let mut session = Session::with_setup(always_ask, "", &[]);
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path();
    git(root, "init -q -b main");
    git(root, "init -q --bare remote.git");
    git(root, "remote add notes remote.git");
    git(root, "commit -q --allow-empty -m Start");
    let screen = &mut session.screen;
    // the glass stays closed, because this push deletes nothing
    let line = format!(":!git -C {} push notes main\r", root.display());
    screen.send(&line);
    screen.wait("pushes 1 commit to branch main");
    // without its remote, the push is judged by its whole reach
    git(root, "remote rename notes other");
    screen.make_ready();
    screen.send("y");
    screen.wait("Nothing was sent, because it changed since it was shown");
    screen.wait_absent("press y to confirm");

    git(root, "remote rename other notes");
    assert_eq!(git(root, "ls-remote notes"), "");
    screen.send(ESC);
    screen.wait("cancelled");
    screen.send(&line);
    screen.proceed();
    screen.wait("[exit status");
    assert!(git(root, "ls-remote notes").contains("refs/heads/main"));
}

const PODS: &str = "/api/v1/namespaces/media/pods";
const DEPLOYMENTS: &str = "/apis/apps/v1/namespaces/media/deployments";

/// Deploys `radio`, which needs the ConfigMap of its name. Returns the path of its pod.
fn with_radio(session: &mut Session) -> String {
    session.create(
        "/api/v1/namespaces/media/configmaps",
        json!({"metadata": {"name": "radio"}}),
    );
    let container =
        json!({"name": "app", "image": "app:1", "envFrom": [{"configMapRef": {"name": "radio"}}]});
    let template =
        json!({"metadata": {"labels": {"app": "radio"}}, "spec": {"containers": [container]}});
    let spec =
        json!({"replicas": 1, "selector": {"matchLabels": {"app": "radio"}}, "template": template});
    session.create(
        DEPLOYMENTS,
        json!({"metadata": {"name": "radio"}, "spec": spec}),
    );
    session.until("its pod", &format!("{DEPLOYMENTS}/radio"), |it| {
        it.unwrap()["status"]["readyReplicas"] == 1
    });
    let pod = session
        .list(PODS)
        .into_iter()
        .find(|it| it["metadata"]["labels"]["app"] == "radio")
        .unwrap();
    format!("{PODS}/{}", pod["metadata"]["name"].as_str().unwrap())
}

fn open_deletion(session: &mut Session) {
    session.screen.row("pods", "radio-");
    session.screen.send(DELETE);
    session.screen.wait("Nothing needs undoing");
    session.screen.make_ready();
}

#[test]
fn a_pod_whose_replacement_is_blocked_meanwhile_gets_a_new_dialog() {
    let mut session = Session::open("");
    let pod = with_radio(&mut session);
    open_deletion(&mut session);
    session.delete("/api/v1/namespaces/media/configmaps/radio");
    session.screen.send("y");
    for expected in [
        "Nothing was sent",
        "ConfigMap radio does not exist",
        "Reason?",
    ] {
        session.screen.wait_in_dialog(expected);
    }
    assert!(!session.screen.text().contains("Nothing needs undoing"));
    assert!(session.get(&pod).unwrap()["metadata"]["deletionTimestamp"].is_null());
}

#[test]
fn a_change_of_status_stops_nothing() {
    let mut session = Session::open("");
    let pod = with_radio(&mut session);
    open_deletion(&mut session);
    session.patch(
        &format!("{pod}/status"),
        &json!({"status": {"message": "restarted"}}),
    );
    session.screen.send("y");
    session.screen.wait_tray("A new pod is running");

    session.screen.row("deploy", "radio");
    session.screen.choose("restart the rollout");
    session.screen.make_ready();
    session.patch(
        &format!("{DEPLOYMENTS}/radio/status"),
        &json!({"status": {"collisionCount": 1}}),
    );
    session.screen.send("y");
    session.screen.wait_tray("was restarted");
}

#[test]
fn nothing_is_sent_or_run_if_the_cluster_cannot_be_read_again() {
    let mut session = Session::impatient();
    with_radio(&mut session);
    open_deletion(&mut session);
    session.outage("POST", "/hang?seconds=600");
    session.screen.send("y");
    session
        .screen
        .wait_in_dialog("Nothing was sent: the list of");

    session.script("oc", "true");
    let mut shell = session.command(&["run", "--", "oc rollout restart deploy/radio -n media"]);
    let (code, output) = shell.end();
    assert!(code == 3 && output.contains("not run"), "{output}");
    assert!(!session.file_path("journal/journal.jsonl").exists());
}
