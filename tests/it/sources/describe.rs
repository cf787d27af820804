//! `oc describe` text as a dump.

use serde_json::Value;

const CRASH: &str = include_str!("../../fixtures/describe/crash.txt");
const OTHERS: &str = include_str!("../../fixtures/describe/others.txt");

/// Runs a command on a dump of these files. Returns what it prints.
fn run(files: &[(&str, &str)], arguments: &[&str]) -> String {
    let home = tempfile::tempdir().unwrap();
    let dump = tempfile::tempdir().unwrap();
    for (name, text) in files {
        std::fs::write(dump.path().join(name), text).unwrap();
    }
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .arg("--dump")
        .arg(dump.path())
        .args(arguments)
        .env_clear()
        .env("HOME", home.path())
        .output()
        .unwrap();
    assert!(
        !String::from_utf8_lossy(&output.stderr).contains("no data"),
        "{output:?}"
    );
    String::from_utf8(output.stdout).unwrap()
}

fn diagnose(files: &[(&str, &str)], subject: &str) -> Value {
    let printed = run(files, &["diagnose", subject, "-o", "json"]);
    serde_json::from_str(&printed).unwrap_or_else(|error| panic!("{error}: {printed}"))
}

const PASTE: [(&str, &str); 2] = [("pod.txt", CRASH), ("others.txt", OTHERS)];

#[test]
fn pod_and_its_deployment_are_diagnosed() {
    for subject in ["pod/web-6d5f7c-x2x9q", "deployment/web"] {
        let diagnosis = diagnose(&PASTE, subject);
        assert_eq!(diagnosis["causes"][0]["id"], "oom-killed", "{diagnosis}");
    }
}

#[test]
fn paste_is_scanned_without_a_list_of_pods() {
    let printed = run(&[("pod.txt", CRASH)], &["diagnose"]);
    assert!(printed.contains("oom-killed"), "{printed}");
    assert!(printed.contains("other pods"), "{printed}");
}

#[test]
fn objects_that_were_not_pasted_are_not_missing() {
    for subject in ["pvc/uploads", "service/api", "node/worker-2"] {
        let diagnosis = diagnose(&PASTE, subject);
        assert_eq!(diagnosis["causes"], Value::Array(Vec::new()), "{diagnosis}");
    }
    let printed = run(&PASTE, &["diagnose", "pod/web-6d5f7c-x2x9q"]);
    assert!(!printed.contains("does not exist"), "{printed}");
}

#[test]
fn policy_does_not_check_fields_that_are_not_printed() {
    let printed = run(&PASTE, &["policy"]);
    let (findings, unchecked) = printed.split_once("describe output lacks").unwrap();
    assert!(findings.contains("probe-readiness-missing"), "{printed}");
    for rule in ["seccomp-missing", "networkpolicy-missing"] {
        assert!(
            !findings.contains(rule) && unchecked.contains(rule),
            "{printed}"
        );
    }
}

#[test]
fn manifest_in_a_described_config_map_is_not_an_object() {
    let data = "apiVersion: v1\nkind: Pod\nmetadata: {name: inner}\n";
    let text = format!(
        "Name: x\nNamespace: shop\n\nData\n====\npod.yaml:\n----\n{data}\nEvents: <none>\n{CRASH}"
    );
    let files = [("paste.txt", &*text)];
    assert_eq!(diagnose(&files, "pod/web-6d5f7c-x2x9q")["fault"], true);
    assert!(!run(&files, &["diagnose", "pod/inner"]).contains("inner"));
}

#[test]
fn manifest_wins_over_a_description() {
    let pod = "{apiVersion: v1, kind: Pod, metadata: {name: web-6d5f7c-x2x9q, namespace: shop}, status: {phase: Succeeded}}";
    let pod: Value = serde_saphyr::from_str(pod).unwrap();
    let files = [("a.json", &*pod.to_string()), ("b.txt", CRASH)];
    let diagnosis = diagnose(&files, "pod/web-6d5f7c-x2x9q");
    assert_eq!(diagnosis["causes"], Value::Array(Vec::new()), "{diagnosis}");
}
