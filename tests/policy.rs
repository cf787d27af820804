//! Policy checks, tested with a compliant lab and with changes to it that violate each rule.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a check fails by panicking

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    process::{Command, Output},
};

use redbutton::{
    config,
    insight::policy::{Catalogue, Extras, Finding, Judgement, Question, Suppression, judge},
    sources::dump,
};
use serde::Deserialize;
use serde_json::{Value, json};

const NOW: &str = "2026-01-20T12:00:00Z";

/// The rule id, the expected severity (`-` for no finding) and the changes keyed by location.
type Case = (String, String, serde_json::Map<String, Value>);

fn file(name: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/policy")
        .join(name);
    std::fs::read_to_string(path).unwrap()
}

/// Returns the objects of a lab that complies with the rules.
fn right() -> Vec<Value> {
    let text = file("right.yaml");
    serde_yaml::Deserializer::from_str(&text)
        .map(|document| Value::deserialize(document).unwrap())
        .collect()
}

fn change(lab: &mut Vec<Value>, place: &str, value: &Value) {
    if place == "+" {
        lab.push(value.clone());
        return;
    }
    let (object, path) = place.split_once(' ').unwrap_or((place, ""));
    let (kind, name) = object.split_once('/').unwrap();
    let at = lab
        .iter()
        .position(|one| one["kind"] == kind && one["metadata"]["name"] == name);
    let at = at.unwrap_or_else(|| panic!("{object} is not in the lab"));
    if path.is_empty() {
        lab.remove(at);
        return;
    }
    let pod = "/spec/template/spec";
    let path = path
        .replace("@pod", pod)
        .replace("@init", &format!("{pod}/initContainers/0"))
        .replace("@0", &format!("{pod}/containers/0"))
        .replace("@1", &format!("{pod}/containers/1"));
    let (parent, field) = path.rsplit_once('/').unwrap();
    let field = field.replace("~1", "/");
    let parent = lab[at]
        .pointer_mut(parent)
        .unwrap_or_else(|| panic!("{place}: no such field"));
    match parent {
        Value::Array(items) => items[field.parse::<usize>().unwrap()] = value.clone(),
        Value::Object(fields) if value.is_null() => drop(fields.remove(&field)),
        parent => parent[field] = value.clone(),
    }
}

/// Writes a lab as a dump: one list of Kubernetes objects, and a separate file for each other
/// document.
fn write(lab: &[Value], folder: &Path) {
    let (objects, others): (Vec<&Value>, Vec<&Value>) =
        lab.iter().partition(|one| one["kind"].is_string());
    let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
    std::fs::write(folder.join("all.json"), list.to_string()).unwrap();
    for (nth, other) in others.into_iter().enumerate() {
        std::fs::write(folder.join(format!("other-{nth}.json")), other.to_string()).unwrap();
    }
}

fn judged(lab: &[Value], suppressions: &[Suppression]) -> Judgement {
    let folder = tempfile::tempdir().unwrap();
    write(lab, folder.path());
    let read = dump::read(folder.path()).unwrap();
    assert!(read.skipped.is_empty(), "{:?}", read.skipped);
    let mut extras = Extras::default();
    dump::manifests(folder.path(), &Extras::KINDS, &mut |kind, text| {
        extras.take(kind, text, &read.inventory);
    })
    .unwrap();
    judge(&Question {
        inventory: &read.inventory,
        extras: &extras,
        profile: &config::profile("seed-lab").unwrap(),
        suppressions,
        namespace: None,
        now: NOW.parse().unwrap(),
    })
}

fn told(finding: &Finding) -> String {
    format!(
        "{} {} {}",
        finding.severity.as_str(),
        finding.id,
        finding.object.short()
    )
}

#[test]
fn what_the_house_calls_right_has_only_advice() {
    let found: Vec<String> = judged(&right(), &[]).findings.iter().map(told).collect();
    // FUSE mounts need a privileged container.
    assert_eq!(
        found,
        [
            "low privileged-container deploy/media/sonarr:rclone-torbox",
            "low privileged-container deploy/media/sonarr:rclone-zurg",
        ]
    );
}

#[test]
fn each_rule_finds_what_breaks_it_and_lets_its_border_pass() {
    let cases: Vec<Case> = serde_yaml::from_str(&file("cases.yaml")).unwrap();
    let usual: BTreeSet<String> = judged(&right(), &[]).findings.iter().map(told).collect();
    let mut wrong = Vec::new();
    let mut broken = BTreeSet::new();
    for (id, expected, changes) in &cases {
        let mut lab = right();
        for (place, value) in changes {
            change(&mut lab, place, value);
        }
        let judgement = judged(&lab, &[]);
        let new = judgement
            .findings
            .iter()
            .filter(|one| !usual.contains(&told(one)));
        let found: Vec<&Finding> = new.filter(|one| **id == *one.id).collect();
        let severity = found.first().map_or("-", |one| one.severity.as_str());
        if severity != expected {
            wrong.push(format!(
                "{id}: {severity} instead of {expected} for {changes:?}"
            ));
        }
        broken.extend(found.into_iter().map(|one| one.id.clone()));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    let catalogue = Catalogue::new();
    let untried: Vec<&str> = catalogue
        .iter()
        .map(|(id, _)| &**id)
        .filter(|id| !broken.contains(*id) && *id != "suppression-expired")
        .collect();
    assert!(untried.is_empty(), "no test case violates {untried:?}");
}

#[test]
fn a_large_definition_needs_server_side_apply() {
    let id = "app-needs-server-side-apply";
    let has = |bytes: usize, options: &str| {
        let mut lab = right();
        let crd = "CustomResourceDefinition/films.example.com";
        change(
            &mut lab,
            &format!("{crd} /metadata/annotations/a"),
            &json!("x".repeat(bytes)),
        );
        let key = "argocd.argoproj.io~1sync-options";
        change(
            &mut lab,
            &format!("{crd} /metadata/annotations/{key}"),
            &json!(options),
        );
        judged(&lab, &[]).findings.iter().any(|one| &*one.id == id)
    };
    assert!(has(262_144, "") && !has(250_000, ""));
    assert!(!has(262_144, "Prune=false,ServerSideApply=true"));
}

#[test]
fn accepted_findings_do_not_count_until_their_day_has_passed() {
    let mut lab = right();
    change(&mut lab, "Deployment/web @pod/hostPID", &json!(true));
    let until = |day: &str| Suppression {
        id: "host-namespace".into(),
        object: "Deployment/media/*".into(),
        reason: "measures".into(),
        until: day.parse().unwrap(),
    };
    let open = judged(&lab, &[]);
    let accepted = judged(&lab, &[until("2026-01-20")]);
    assert!(accepted.open().all(|one| &*one.id != "host-namespace"));
    assert!(accepted.score["media"] > open.score["media"]);
    let ended = judged(&lab, &[until("2026-01-19")]);
    let of_config: Vec<String> = ended
        .open()
        .filter(|one| &*one.object.kind == "Config")
        .map(told)
        .collect();
    assert_eq!(of_config, ["low suppression-expired config/host-namespace"]);
    assert!(ended.open().any(|one| &*one.id == "host-namespace"));
}

#[test]
fn the_platforms_own_namespaces_are_judged_only_when_asked_for() {
    let mut lab = right();
    for object in &mut lab {
        if object["metadata"]["namespace"] == "media" {
            object["metadata"]["namespace"] = "openshift-films".into();
        }
    }
    change(&mut lab, "Deployment/web @pod/hostPID", &json!(true));
    let folder = tempfile::tempdir().unwrap();
    write(&lab, folder.path());
    assert!(!String::from_utf8_lossy(&run(folder.path(), &[]).stdout).contains("host-namespace"));
    let asked = run(folder.path(), &["-n", "openshift-films"]);
    assert!(String::from_utf8_lossy(&asked.stdout).contains("host-namespace"));
}

/// Runs `redbutton policy` on a dump.
fn run(dump: &Path, more: &[&str]) -> Output {
    let program = PathBuf::from(env!("CARGO_BIN_EXE_redbutton"));
    let empty = dump.join("none.toml");
    std::fs::write(&empty, "").unwrap();
    Command::new(program)
        .args(["policy", "--now", NOW, "--profile", "seed-lab", "--dump"])
        .arg(dump)
        .arg("--config")
        .arg(empty)
        .args(more)
        .output()
        .unwrap()
}

#[test]
fn the_command_tells_findings_with_patches_and_never_a_secret() {
    let mut lab = right();
    let env = json!({"name": "API_KEY", "value": "hunter2"});
    change(&mut lab, "Deployment/sonarr @0/env/0", &env);
    change(&mut lab, "ConfigMap/web /data/password", &json!("hunter2"));
    let folder = tempfile::tempdir().unwrap();
    write(&lab, folder.path());
    for form in ["text", "json", "markdown"] {
        let output = run(folder.path(), &["-o", form]);
        let text = String::from_utf8(output.stdout).unwrap();
        assert_eq!(output.status.code(), Some(2), "{text}");
        assert!(
            text.contains("secret-in-env-literal") && !text.contains("hunter2"),
            "{text}"
        );
        assert!(!text.contains("hidden"), "{text}");
    }
    let output = run(folder.path(), &["-o", "json"]);
    let told: Value = serde_json::from_slice(&output.stdout).unwrap();
    let finding = &told["findings"][1];
    assert_eq!(finding["id"], "secret-in-env-literal");
    assert_eq!(
        finding["object"],
        json!({"kind": "Deployment", "namespace": "media", "name": "sonarr", "container": "sonarr"})
    );
    assert_eq!(
        finding["owner"],
        json!({"app": "media", "path": "apps/media/base"})
    );
    assert_eq!(finding["suppressed"], Value::Null);
    let patch: Value = serde_yaml::from_str(finding["fix"]["patch"].as_str().unwrap()).unwrap();
    let container = &patch["spec"]["template"]["spec"]["containers"][0];
    assert_eq!(
        container["env"][0]["valueFrom"]["secretKeyRef"]["key"],
        "API_KEY"
    );
    assert!(told["score"]["media"].as_u64().unwrap() < 100);
}

#[test]
fn an_object_that_cannot_be_read_is_said_to_be_not_judged() {
    let mut lab = right();
    change(&mut lab, "ConfigMap/web /data/password", &json!(12_345_678));
    let folder = tempfile::tempdir().unwrap();
    write(&lab, folder.path());
    let output = run(folder.path(), &["-o", "json"]);
    let told: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(
        told["not_judged"],
        json!([{
            "why": "ConfigMap media/web has not the form of its kind",
            "rules": ["secret-in-configmap"],
        }])
    );
    assert_eq!(output.status.code(), Some(3));
    // The objects that could be parsed are still checked.
    let other = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "media", "name": "other"}, "data": {"password": "hunter2"}});
    change(&mut lab, "+", &other);
    write(&lab, folder.path());
    let text = run(folder.path(), &[]).stdout;
    let text = String::from_utf8(text).unwrap();
    assert!(
        text.contains("media/other") && text.contains("media/web has not"),
        "{text}"
    );
}

#[test]
fn workloads_whose_file_is_damaged_are_said_to_be_not_judged() {
    let folder = tempfile::tempdir().unwrap();
    let mut lab = right();
    lab.retain(|one| one["kind"] != "Deployment");
    write(&lab, folder.path());
    std::fs::write(folder.path().join("deployments.json"), "{\"items\": [").unwrap();
    let told = String::from_utf8(run(folder.path(), &[]).stdout).unwrap();
    assert!(told.contains("deployments.json: EOF"), "{told}");
}

#[test]
fn the_exit_code_tells_the_worst() {
    let code = |place: &str, value: Value| {
        let mut lab = right();
        change(&mut lab, place, &value);
        let folder = tempfile::tempdir().unwrap();
        write(&lab, folder.path());
        run(folder.path(), &[]).status.code()
    };
    assert_eq!(
        code("Deployment/web /spec/replicas", json!(2)),
        Some(0),
        "only low-severity findings"
    );
    assert_eq!(
        code("Deployment/web @0/livenessProbe", Value::Null),
        Some(1)
    );
    assert_eq!(
        code(
            "ClusterRoleBinding/sonarr /roleRef/name",
            json!("cluster-admin")
        ),
        Some(2)
    );
}
