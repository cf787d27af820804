//! Typed commands are assessed again between their confirmation and their start.

use std::{path::Path, process::Command};

use serde_json::json;

use super::Session;
use crate::common::{lines::flat, pty::ESC, world::World};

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
    assert_eq!(shell.end().0, 2);
    assert!(!marker.exists());

    let mut shell = prompt("delete without a backup");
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
    screen.wait("Nothing was sent: it changed since it was shown");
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
