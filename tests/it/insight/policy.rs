//! Policy checks, tested with a compliant lab and with changes to it that violate each rule.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    process::{Command, Output},
};

use redbutton::internal::{
    config,
    insight::policy::{Catalogue, Evaluation, Extras, Finding, Question, Suppression, judge},
    sources::dump,
};
use serde_json::{Value, json};

const NOW: &str = "2026-01-20T12:00:00Z";

/// The rule id, the expected severity (`-` for no finding) and the changes keyed by location.
type RuleCase = (String, String, serde_json::Map<String, Value>);

fn file(name: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/fixtures/policy")
        .join(name);
    std::fs::read_to_string(path).unwrap()
}

/// Returns the objects of a lab that complies with the rules.
fn compliant_lab() -> Vec<Value> {
    serde_saphyr::from_str_multiple(&file("right.yaml")).unwrap()
}

fn change(lab: &mut Vec<Value>, location: &str, value: &Value) {
    if location == "+" {
        lab.push(value.clone());
        return;
    }
    let (object, path) = location.split_once(' ').unwrap_or((location, ""));
    let (kind, name) = object.split_once('/').unwrap();
    let index = lab
        .iter()
        .position(|manifest| manifest["kind"] == kind && manifest["metadata"]["name"] == name);
    let index = index.unwrap_or_else(|| panic!("{object} is not in the lab"));
    if path.is_empty() {
        lab.remove(index);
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
    let parent = lab[index]
        .pointer_mut(parent)
        .unwrap_or_else(|| panic!("{location}: no such field"));
    match parent {
        Value::Array(items) => items[field.parse::<usize>().unwrap()] = value.clone(),
        Value::Object(fields) if value.is_null() => drop(fields.remove(&field)),
        parent => parent[field] = value.clone(),
    }
}

/// Writes a lab as a dump: one list of Kubernetes objects, and a separate file for each other
/// document.
fn write(lab: &[Value], folder: &Path) {
    let (objects, others): (Vec<&Value>, Vec<&Value>) = lab
        .iter()
        .partition(|document| document["kind"].is_string());
    let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
    std::fs::write(folder.join("all.json"), list.to_string()).unwrap();
    for (nth, other) in others.into_iter().enumerate() {
        std::fs::write(folder.join(format!("other-{nth}.json")), other.to_string()).unwrap();
    }
}

fn evaluate(lab: &[Value], suppressions: &[Suppression]) -> Evaluation {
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

fn summarize(finding: &Finding) -> String {
    format!(
        "{} {} {}",
        finding.severity.as_str(),
        finding.id,
        finding.object.short()
    )
}

#[test]
fn compliant_lab_has_only_low_severity_findings() {
    let found: Vec<String> = evaluate(&compliant_lab(), &[])
        .findings
        .iter()
        .map(summarize)
        .collect();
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
fn each_rule_reports_violations_and_accepts_boundary_cases() {
    let cases: Vec<RuleCase> = serde_saphyr::from_str(&file("cases.yaml")).unwrap();
    let baseline: BTreeSet<String> = evaluate(&compliant_lab(), &[])
        .findings
        .iter()
        .map(summarize)
        .collect();
    let mut mismatches = Vec::new();
    let mut violated = BTreeSet::new();
    for (id, expected, changes) in &cases {
        let mut lab = compliant_lab();
        for (location, value) in changes {
            change(&mut lab, location, value);
        }
        let evaluation = evaluate(&lab, &[]);
        let new = evaluation
            .findings
            .iter()
            .filter(|finding| !baseline.contains(&summarize(finding)));
        let found: Vec<&Finding> = new.filter(|finding| **id == *finding.id).collect();
        let severity = found
            .first()
            .map_or("-", |finding| finding.severity.as_str());
        if severity != expected {
            mismatches.push(format!(
                "{id}: {severity} instead of {expected} for {changes:?}"
            ));
        }
        violated.extend(found.into_iter().map(|finding| finding.id.clone()));
    }
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
    let catalogue = Catalogue::new();
    let untested: Vec<&str> = catalogue
        .iter()
        .map(|(id, _)| &**id)
        .filter(|id| !violated.contains(*id) && *id != "suppression-expired")
        // these need a checkout: see fix/ansible.rs
        .filter(|id| !id.starts_with("guest-"))
        .collect();
    assert!(untested.is_empty(), "no test case violates {untested:?}");
}

#[test]
fn large_crd_needs_server_side_apply() {
    let id = "app-needs-server-side-apply";
    let is_reported = |bytes: usize, options: &str| {
        let mut lab = compliant_lab();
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
        evaluate(&lab, &[])
            .findings
            .iter()
            .any(|finding| &*finding.id == id)
    };
    assert!(is_reported(262_144, "") && !is_reported(250_000, ""));
    assert!(!is_reported(262_144, "Prune=false,ServerSideApply=true"));
}

#[test]
fn suppressed_findings_do_not_count_until_the_suppression_expires() {
    let mut lab = compliant_lab();
    change(&mut lab, "Deployment/web @pod/hostPID", &json!(true));
    let until = |day: &str| Suppression {
        id: "host-namespace".into(),
        object: "Deployment/media/*".into(),
        reason: "measures".into(),
        until: day.parse().unwrap(),
    };
    let open = evaluate(&lab, &[]);
    let suppressed = evaluate(&lab, &[until("2026-01-20")]);
    assert!(
        suppressed
            .open()
            .all(|finding| &*finding.id != "host-namespace")
    );
    assert!(suppressed.score["media"] > open.score["media"]);
    let expired = evaluate(&lab, &[until("2026-01-19")]);
    let config_findings: Vec<String> = expired
        .open()
        .filter(|finding| &*finding.object.kind == "Config")
        .map(summarize)
        .collect();
    assert_eq!(
        config_findings,
        ["low suppression-expired config/host-namespace"]
    );
    assert!(
        expired
            .open()
            .any(|finding| &*finding.id == "host-namespace")
    );
}

#[test]
fn platform_namespaces_are_checked_only_on_request() {
    let mut lab = compliant_lab();
    for object in &mut lab {
        if object["metadata"]["namespace"] == "media" {
            object["metadata"]["namespace"] = "openshift-films".into();
        }
    }
    change(&mut lab, "Deployment/web @pod/hostPID", &json!(true));
    let folder = tempfile::tempdir().unwrap();
    write(&lab, folder.path());
    assert!(!String::from_utf8_lossy(&run(folder.path(), &[]).stdout).contains("host-namespace"));
    let output = run(folder.path(), &["-n", "openshift-films"]);
    assert!(String::from_utf8_lossy(&output.stdout).contains("host-namespace"));
}

/// Runs `redbutton policy` on a dump.
fn run(dump: &Path, extra_args: &[&str]) -> Output {
    let program = PathBuf::from(env!("CARGO_BIN_EXE_redbutton"));
    let empty = dump.join("none.toml");
    std::fs::write(&empty, "").unwrap();
    Command::new(program)
        .args(["policy", "--now", NOW, "--profile", "seed-lab", "--dump"])
        .arg(dump)
        .arg("--config")
        .arg(empty)
        .args(extra_args)
        .output()
        .unwrap()
}

#[test]
fn command_prints_findings_with_patches_and_no_secrets() {
    let mut lab = compliant_lab();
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
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let finding = &report["findings"][1];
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
    let patch: Value = serde_saphyr::from_str(finding["fix"]["patch"].as_str().unwrap()).unwrap();
    let container = &patch["spec"]["template"]["spec"]["containers"][0];
    assert_eq!(
        container["env"][0]["valueFrom"]["secretKeyRef"]["key"],
        "API_KEY"
    );
    assert!(report["score"]["media"].as_u64().unwrap() < 100);
}

#[test]
fn unparsable_object_is_reported_as_not_checked() {
    let mut lab = compliant_lab();
    change(&mut lab, "ConfigMap/web /data/password", &json!(12_345_678));
    let folder = tempfile::tempdir().unwrap();
    write(&lab, folder.path());
    let output = run(folder.path(), &["-o", "json"]);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(
        report["not_judged"],
        json!([{
            "why": "ConfigMap media/web has a malformed manifest",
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
        text.contains("media/other") && text.contains("media/web has a malformed manifest"),
        "{text}"
    );
}

#[test]
fn workloads_in_a_corrupt_file_are_reported_as_not_checked() {
    let folder = tempfile::tempdir().unwrap();
    let mut lab = compliant_lab();
    lab.retain(|manifest| manifest["kind"] != "Deployment");
    write(&lab, folder.path());
    std::fs::write(folder.path().join("deployments.json"), "{\"items\": [").unwrap();
    let stdout = String::from_utf8(run(folder.path(), &[]).stdout).unwrap();
    assert!(stdout.contains("deployments.json: EOF"), "{stdout}");
}

#[test]
fn exit_code_reflects_the_highest_severity() {
    let code = |location: &str, value: Value| {
        let mut lab = compliant_lab();
        change(&mut lab, location, &value);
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
