//! Fixes that leave a decision, on the command line and in the console.

use std::fs;

use serde_json::{Value, json};

use super::repository::{Repository, URL};
use crate::common::{cluster::Cluster, pty::Screen};

/// Deploys a workload that reads a key which is like neither of the keys of its ConfigMap.
fn deployed() -> Option<Repository> {
    let reference = json!({"configMapKeyRef": {"name": "hosts", "key": "queue"}});
    let waiting = json!({"reason": "CreateContainerConfigError",
        "message": "couldn't find key queue in ConfigMap shop/hosts"});
    let hosts = json!({"data": {"primary": "a", "standby": "b"}});
    let cluster = Cluster::healthy()
        .add("v1", "ConfigMap", "hosts", hosts)
        .container(
            "api",
            json!({"env": [{"name": "HOST", "valueFrom": reference}]}),
        )
        .status("api", json!({"state": {"waiting": waiting}}));
    let live = cluster.object("Deployment", "api");
    let manifest = json!({"apiVersion": "apps/v1", "kind": "Deployment",
        "metadata": {"name": "api"}, "spec": live["spec"]});
    let manifest = serde_saphyr::to_string(&manifest).unwrap();
    let repository = Repository::with_files(&[("api/api.yaml", &manifest)])?;
    let app = repository.application("root", "api", &[live]);
    let cluster = cluster.add("argoproj.io/v1alpha1", "Application", "root", app);
    cluster.write(&repository.path("dump"));
    Some(repository)
}

/// Opens the diagnosis of the workload in the console.
fn diagnosis(repository: &Repository) -> Screen {
    let dump = repository.path("dump").display().to_string();
    let arguments = ["--dump", &dump, "--now", Cluster::NOW, "--theme", "dark"];
    let mut screen = Screen::open(&arguments, &repository.path("state"));
    screen.wait("critical");
    screen.row("deploy", "api");
    screen.send("d");
    screen.wait("f fix");
    screen
}

#[test]
fn the_options_are_listed_and_one_is_taken_by_its_number() {
    let Some(repository) = deployed() else { return };
    let fix = |args: &[&str]| {
        repository.fix(&[&["deploy/shop/api", "--now", Cluster::NOW], args].concat())
    };
    let open = fix(&[]);
    assert_eq!((open.code, &*open.stdout), (1, ""), "{}", open.stderr);
    for words in ["--choice 1", "--choice 2", "File:    api/api.yaml:"] {
        assert!(open.stderr.contains(words), "{}", open.stderr);
    }
    let report: Value = serde_json::from_str(&fix(&["-o", "json"]).stdout).unwrap();
    assert_eq!(report["options"][1]["choice"], 2);
    for (args, key) in [
        (["--choice", "1"], "key: primary"),
        (["--choice", "2"], "key: standby"),
        (["--value", "standby"], "key: standby"),
    ] {
        let run = fix(&args);
        assert!(run.stdout.contains(key), "{args:?}: {}", run.stderr);
    }
    let beyond = fix(&["--choice", "3"]);
    assert_eq!((beyond.code, &*beyond.stdout), (1, ""));
    assert!(beyond.stderr.contains("from 1 to 2"), "{}", beyond.stderr);
}

#[test]
fn with_a_checkout_the_console_names_git_and_a_digit_chooses() {
    let Some(repository) = deployed() else { return };
    let folder = repository.path("state/redbutton");
    let checkout = repository.checkout().display().to_string();
    let config = format!("[[repository]]\nurl = {URL:?}\ncheckout = {checkout:?}\n");
    fs::create_dir_all(&folder).unwrap();
    fs::write(folder.join("config.toml"), config).unwrap();
    let mut screen = diagnosis(&repository);
    screen.wait("Fix in Git");
    screen.send("f");
    screen.wait("2: Change the key");
    screen.wait("api/api.yaml:");
    screen.send("2");
    screen.wait("key: standby");
}

#[test]
fn without_a_checkout_a_dump_is_not_asked_for_one() {
    let Some(repository) = deployed() else { return };
    fs::create_dir_all(repository.path("state")).unwrap();
    let mut screen = diagnosis(&repository);
    screen.wait("Fix in Git");
    screen.send("f");
    screen.wait("2: Change the key");
    screen.send("2");
    // A dump is never asked for one, because nothing may be stored.
    screen.wait("no local checkout");
}
