//! What a policy check covers if its input is incomplete, or has an unusual shape.

use std::{fs, process::Command};

use redbutton::internal::{
    domain::{Guest, GuestKind, PveState},
    inventory::Inventory,
};
use serde_json::{Value, json};

use crate::{
    common::{run::Run, skip::is_installed},
    sources::{run_on, run_on_list},
};

const POLICY: [&str; 3] = ["policy", "-o", "json"];

fn spec() -> Value {
    json!({"containers": [{"name": "app", "image": "web:1"}]})
}

fn owned(kind: &str, name: &str, (owner_kind, owner): (&str, &str)) -> Value {
    let owner = json!({"kind": owner_kind, "name": owner, "uid": owner, "controller": true});
    let meta = json!({"name": name, "namespace": "shop", "uid": name, "ownerReferences": [owner]});
    let (version, spec) = match kind {
        "Pod" => ("v1", spec()),
        "Job" => ("batch/v1", json!({"template": {"spec": spec()}})),
        _ => (
            "apps/v1",
            json!({"replicas": 1, "template": {"spec": spec()}}),
        ),
    };
    json!({"apiVersion": version, "kind": kind, "metadata": meta, "spec": spec})
}

fn report(run: &Run) -> Value {
    serde_json::from_str(&run.stdout).unwrap_or_else(|_| panic!("{run:?}"))
}

fn findings<'a>(report: &'a Value, rule: &str) -> Vec<&'a Value> {
    let all = report["findings"].as_array().unwrap().iter();
    all.filter(|finding| finding["id"] == rule).collect()
}

#[test]
fn one_pod_is_checked_in_place_of_a_controller_that_was_not_read() {
    for (kind, needs_probes) in [
        ("ReplicaSet", true),
        ("StatefulSet", true),
        ("DaemonSet", true),
        ("Job", false),
        ("Database", false),
    ] {
        let pods = ["a", "b"].map(|name| owned("Pod", name, (kind, "web-1")));
        let run = run_on_list(&pods, &POLICY);
        let report = report(&run);
        let [finding] = findings(&report, "seccomp-missing")[..] else {
            panic!("{run:?}");
        };
        assert_eq!(finding["fix"]["patch"], Value::Null);
        let place = format!("checked in place of {kind} web-1");
        assert!(finding["evidence"].to_string().contains(&place), "{run:?}");
        let probes = findings(&report, "probe-readiness-missing");
        assert_eq!(probes.len(), usize::from(needs_probes), "{kind}");
        assert!(report["score"]["shop"].as_u64().unwrap() < 100);
        assert_eq!(run.code, 1);
    }
}

#[test]
fn the_highest_controller_that_was_read_is_checked() {
    let pod = |kind| owned("Pod", "web-1-a", (kind, "web-1"));
    let set = owned("ReplicaSet", "web-1", ("Deployment", "web"));
    let deployment = owned("Deployment", "web", ("Shop", "main"));
    let job = owned("Job", "web-1", ("CronJob", "web"));
    for (objects, kind) in [
        (vec![set.clone()], "ReplicaSet"),
        (vec![pod("ReplicaSet"), set.clone()], "ReplicaSet"),
        (vec![pod("ReplicaSet"), deployment.clone()], "Deployment"),
        (vec![pod("ReplicaSet"), set, deployment], "Deployment"),
        (vec![pod("Job"), job], "Job"),
    ] {
        let report = report(&run_on_list(&objects, &POLICY));
        let found = findings(&report, "seccomp-missing").into_iter();
        let kinds = found.map(|finding| &finding["object"]["kind"]);
        assert_eq!(Vec::from_iter(kinds), [kind]);
    }
}

#[test]
fn what_was_skipped_has_no_score() {
    let mut launcher = owned("Pod", "virt-launcher-a", ("VirtualMachineInstance", "a"));
    launcher["metadata"]["labels"] = json!({"kubevirt.io": "virt-launcher"});
    let event = json!({"apiVersion": "v1", "kind": "Event", "metadata": {"name": "a", "namespace": "shop"}});
    let pod = owned("Pod", "a", ("Job", "a"));
    let broken = json!({"apiVersion": "v1", "kind": "Pod", "metadata": 7});
    let described = include_str!("../../fixtures/describe/crash.txt");
    for run in [
        run_on_list(&[launcher], &POLICY),
        run_on_list(&[event], &POLICY),
        run_on_list(&[pod, broken], &POLICY),
        run_on("pod.txt", described, &POLICY),
    ] {
        assert_eq!(report(&run)["score"], json!({}), "{run:?}");
        assert_eq!(run.code, 3, "{run:?}");
    }
}

/// Returns the first evidence of each finding about the container 101, and the reason of each gap.
fn guest_lines(files: &[(&str, &str)]) -> Vec<String> {
    let home = tempfile::tempdir().unwrap();
    let checkout = home.path().join("checkout");
    for (name, text) in files {
        let file = checkout.join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
    }
    Run::of(Command::new("git").arg("init").arg(&checkout));
    let state = PveState {
        guests: vec![Guest {
            host: "pve".into(),
            id: 101,
            kind: GuestKind::Lxc,
            name: "dns".into(),
            memory_max: Some(512 << 20),
            ..Guest::default()
        }],
        ..PveState::default()
    };
    let capture = json!({"redbutton_capture": 1, "at": "2026-01-20T12:00:00Z",
        "identity": Inventory::new().identity, "proxmox": {"pve": state}});
    let dump = home.path().join("capture.json");
    fs::write(&dump, capture.to_string()).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_redbutton"));
    command
        .env("HOME", home.path())
        .env_remove("XDG_CONFIG_HOME");
    command.args(POLICY).arg("--dump").arg(dump);
    let report = report(&Run::of(command.arg("--repo").arg(checkout)));
    let all = |key: &str| report[key].as_array().unwrap().iter();
    let quotes = all("findings").map(|finding| &finding["evidence"][0]["quote"]);
    let lines = quotes.chain(all("not_judged").map(|gap| &gap["why"]));
    lines.map(|line| line.as_str().unwrap().into()).collect()
}

#[test]
fn guests_in_a_variable_are_compared_wherever_it_is_set() {
    if !is_installed("git") {
        return;
    }
    let hosts = ("inventory/hosts.ini", "[pve]\nnode1\n");
    for variables in [
        "containers:\n  - {vmid: 101, hostname: renamed, memory: 1024}\n",
        "lxc_list:\n  - {id: 101, memory: 1024}\n",
        "guests:\n  backup: {vmid: 101, memory: '{{ small }}'}\nsmall: 1024\n",
        "pve_containers:\n  101: {memory: 1024}\n",
        "lab:\n  lxcs:\n    - {name: dns, memory: 1024}\n",
    ] {
        for file in [
            "host_vars/node1.yml",
            "group_vars/pve.yml",
            "group_vars/all/a.yml",
        ] {
            let lines = guest_lines(&[hosts, (file, variables)]);
            let size = format!("memory of 101 dns: 512 Mi, but 1024 Mi in {file}:");
            assert!(
                matches!(&lines[..], [line] if line.starts_with(&size)),
                "{variables}: {lines:?}"
            );
        }
    }
    for variables in [
        "backup_jobs:\n  - {vmid: 101}\n",
        "vlans:\n  - {id: 101}\n",
        "docker_containers:\n  - {name: dns, memory: 512m}\n",
        "containers:\n  - {vmid: 102, clone: {vmid: 101}}\n",
    ] {
        assert_eq!(
            guest_lines(&[hosts, ("host_vars/node1.yml", variables)]),
            ["no host in inventory/hosts.ini stands for 101 dns"],
            "{variables}"
        );
    }
    let inline = "all:\n  hosts:\n    localhost:\n      containers: [{vmid: 101, memory: 512}]\n";
    assert_eq!(guest_lines(&[("hosts.yml", inline)]), [""; 0]);
}

#[test]
fn inventory_without_hosts_says_nothing_about_guests() {
    if !is_installed("git") {
        return;
    }
    for (name, text) in [
        ("hosts.yml", "all:\n  children:\n    dns:\n"),
        ("hosts.ini", "[dns]\n[lab:children]\ndns\n"),
        ("hosts.ini", "[local]\nlocalhost\n"),
    ] {
        let gap = format!("{name}: no host is listed, so the hosts come from elsewhere");
        assert_eq!(guest_lines(&[(name, text)]), [gap]);
    }
}
