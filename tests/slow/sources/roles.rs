//! End-to-end tests against the lab: each role gets accurate results for the objects it may read,
//! the node-loss forecast respects local volumes, and fixing a fault resolves its incident.

use std::{collections::BTreeSet, path::Path, process::Output};

use redbutton::internal::lab::{Options, Running};
use serde_json::Value;

use crate::common::scenario::start;

async fn lab() -> (Running, tempfile::TempDir) {
    let running = start(&Options::default()).await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    running.write_files(folder.path()).unwrap();
    (running, folder)
}

async fn run(folder: &Path, arguments: &[&str]) -> Output {
    tokio::process::Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .args(arguments)
        .env("KUBECONFIG", folder.join("kubeconfig"))
        .env("REDBUTTON_CONFIG", folder.join("config.toml"))
        .env("XDG_STATE_HOME", folder)
        .env("XDG_CONFIG_HOME", folder)
        .env("HOME", folder)
        .output()
        .await
        .unwrap()
}

fn json(output: &Output) -> Value {
    serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|err| panic!("{err}: {}", String::from_utf8_lossy(&output.stderr)))
}

fn causes(found: &Value) -> BTreeSet<String> {
    let list = found["incidents"].as_array().unwrap();
    list.iter()
        .map(|incident| incident["cause"].as_str().unwrap().to_owned())
        .collect()
}

/// Faults that can be switched off, each with the cause that should then disappear.
const REVERSIBLE_FAULTS: [(&str, &str); 12] = [
    ("csi-unreachable", "provisioner-unreachable-backend"),
    ("csi-api-mismatch", "provisioner-api-version-mismatch"),
    ("lvm-leftover", "lvm-thin-pool-leftover"),
    ("prometheus-disk-full", "disk-full"),
    ("oom", "oom-killed"),
    ("home-denied", "permission-denied-home"),
    ("node-selector", "node-selector-mismatch"),
    ("crd-too-long", "crd-annotation-too-long"),
    ("self-heal-fight", "selfheal-drift"),
    ("image-rate-limit", "image-pull-rate-limited"),
    ("missing-secret", "missing-secret"),
    ("db-refused", "dependency-refused"),
];

#[tokio::test(flavor = "multi_thread")]
async fn fixing_a_fault_resolves_its_incident() {
    let (running, folder) = lab().await;
    let before = run(folder.path(), &["diagnose", "-o", "json"]).await;
    assert_eq!(before.status.code(), Some(2));
    let before = causes(&json(&before));
    for (fault, cause) in REVERSIBLE_FAULTS {
        assert!(before.contains(cause), "{cause} in {before:?}");
        assert!(running.set_fault(fault, false));
    }
    assert!(!running.set_fault("no such fault", false));
    // The simulation needs a few steps to recover.
    let deadline = std::time::Instant::now() + std::time::Duration::from_secs(180);
    loop {
        let after = causes(&json(
            &run(folder.path(), &["diagnose", "-o", "json"]).await,
        ));
        let remaining: Vec<&str> = REVERSIBLE_FAULTS
            .iter()
            .map(|(_, cause)| *cause)
            .filter(|cause| after.contains(*cause))
            .collect();
        if remaining.is_empty() {
            // One VM is not migratable by design.
            assert!(after.contains("not-migratable-rwo"), "{after:?}");
            break;
        }
        assert!(
            std::time::Instant::now() < deadline,
            "unresolved causes: {remaining:?}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn pod_with_a_local_volume_cannot_be_rescheduled_after_node_loss() {
    let (_running, folder) = lab().await;
    let mut stdout = String::new();
    for node in ["wow-ocp-node2", "wow-ocp-node3", "wow-ocp-node4"] {
        let output = run(folder.path(), &["capacity", "--lose", node]).await;
        stdout += &String::from_utf8_lossy(&output.stdout);
    }
    let plex: Vec<&str> = stdout
        .lines()
        .filter(|line| line.contains("plex-"))
        .collect();
    assert!(
        matches!(plex[..], [line] if line.contains("PVC media/plex-") && line.contains("volume node affinity")),
        "{stdout}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn each_role_gets_an_accurate_report_of_readable_objects() {
    let (_running, folder) = lab().await;
    let admin = json(&run(folder.path(), &["report", "-o", "json"]).await);
    let text = admin.to_string();
    assert!(
        text.contains("node2") && text.contains("overseerr"),
        "{text}"
    );
    let viewer = run(
        folder.path(),
        &["--context", "nsviewer", "report", "-o", "json"],
    )
    .await;
    let viewer = json(&viewer);
    let text = viewer.to_string();
    // Argo CD reports workloads in other namespaces, but no source reports their pods.
    assert!(
        text.contains("overseerr") && !text.contains("pod/nautobot"),
        "{text}"
    );
    // Without a namespace to go by, OpenShift projects show which namespaces this user can read.
    let kubeconfig = std::fs::read_to_string(folder.path().join("kubeconfig")).unwrap();
    assert!(kubeconfig.contains("namespace: media"));
    let in_default = folder.path().join("in-default");
    let kubeconfig = kubeconfig.replace("namespace: media", "namespace: default");
    std::fs::write(&in_default, kubeconfig).unwrap();
    let elsewhere = [
        "--context",
        "nsviewer",
        "--kubeconfig",
        in_default.to_str().unwrap(),
        "diagnose",
        "-o",
        "json",
    ];
    let found = json(&run(folder.path(), &elsewhere).await).to_string();
    assert!(found.contains("overseerr"), "{found}");
    let namespaced = run(folder.path(), &["-n", "media", "report", "-o", "json"]).await;
    let namespaced = json(&namespaced);
    // Selecting one namespace gives the same counts as being restricted to it.
    assert_eq!(
        namespaced["counts"]["claims"], viewer["counts"]["claims"],
        "{namespaced}"
    );
    let symptoms = namespaced["troubles"].to_string();
    assert!(
        symptoms.contains("overseerr") && !symptoms.contains("nautobot"),
        "{symptoms}"
    );
    for command in ["report", "doctor"] {
        let refused = run(folder.path(), &["--context", "badtoken", command]).await;
        assert_eq!(refused.status.code(), Some(3));
        let stdout = String::from_utf8_lossy(&refused.stdout);
        assert_eq!(stdout.matches("Unauthorized").count(), 1, "{stdout}");
        assert!(!stdout.contains("persistentvolumeclaims"), "{stdout}");
    }
    let unprivileged = run(
        folder.path(),
        &["--context", "norights", "report", "-o", "json"],
    )
    .await;
    let unprivileged = String::from_utf8_lossy(&unprivileged.stdout).into_owned();
    assert!(
        unprivileged.contains("forbidden")
            || unprivileged.contains("forbidden: cannot")
            || unprivileged.contains("cannot"),
        "{unprivileged}"
    );
}
