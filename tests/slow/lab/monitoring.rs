//! The lab's Prometheus and Alertmanager, read by the program: alerts in reports, and metrics.

use std::{
    io::Write,
    path::Path,
    process::{Command, Stdio},
};

use serde_json::Value;

use crate::common::{skip::skip, world::World};

/// Runs the program with the files in `folder`. Returns its exit code and standard output.
async fn run(folder: &Path, arguments: &str) -> (i32, String) {
    let mut command = tokio::process::Command::new(env!("CARGO_BIN_EXE_redbutton"));
    command
        .args(arguments.split(' '))
        .env("REDBUTTON_CONFIG", folder.join("config.toml"))
        .env("KUBECONFIG", folder.join("kubeconfig"))
        .envs(["HOME", "XDG_STATE_HOME", "XDG_CONFIG_HOME"].map(|name| (name, folder)));
    let output = command.output().await.unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    (output.status.code().unwrap(), text)
}

async fn json(world: &World, arguments: &str) -> Value {
    let (_, text) = run(world.folder.path(), &format!("{arguments} -o json")).await;
    serde_json::from_str(&text).unwrap()
}

/// Returns the names of the alerts of the first incident with this cause.
fn alerts_of<'a>(output: &'a Value, cause: &str) -> Option<Vec<&'a str>> {
    let mut incidents = output["incidents"].as_array().unwrap().iter();
    let incident = incidents.find(|incident| incident["cause"] == cause)?;
    let alerts = incident["alerts"].as_array().unwrap().iter();
    Some(alerts.map(|one| one["name"].as_str().unwrap()).collect())
}

#[tokio::test(flavor = "multi_thread")]
async fn alerts_join_their_incidents_or_stand_alone_until_the_fault_ends() {
    let world = World::open().await;
    let output = json(&world, "diagnose").await;
    for (cause, expected) in [
        ("oom-killed", &["KubePodCrashLooping"][..]),
        (
            "disk-full",
            &["KubePersistentVolumeFillingUp", "KubePodCrashLooping"],
        ),
        ("crd-annotation-too-long", &["ArgoCDSyncAlert"]),
        ("alert", &["NodeClockNotSynchronising"]),
    ] {
        assert_eq!(alerts_of(&output, cause).unwrap(), expected, "{cause}");
    }
    assert_eq!(output["alerts"]["silenced"], 1);
    assert!(!output.to_string().contains("Watchdog"));
    for format in ["text", "markdown", "html"] {
        let (_, text) = run(world.folder.path(), &format!("report -o {format}")).await;
        let expected = "alert KubePodCrashLooping (warning) on pod/nautobot/nautobot-worker-";
        assert!(text.contains(expected), "{text}");
    }
    assert!(world.lab.set_fault("clock-skew", false));
    assert_eq!(alerts_of(&json(&world, "diagnose").await, "alert"), None);
}

#[tokio::test(flavor = "multi_thread")]
async fn without_alertmanager_the_alerts_come_from_prometheus_and_say_so() {
    let world = World::open().await;
    let outage = "/500?seconds=600&server=alertmanager";
    world.outage("POST", outage).await;
    let output = json(&world, "diagnose").await;
    assert_eq!(alerts_of(&output, "oom-killed").unwrap().len(), 1);
    assert_eq!(output["alerts"]["silenced"], Value::Null);
    assert!(output["not_checked"].to_string().contains("silences"));

    let outage = "/403?seconds=600&server=prometheus";
    world.outage("POST", outage).await;
    let output = json(&world, "report").await;
    assert_eq!(output.get("alerts"), None);
    assert!(output["not_checked"].to_string().contains("\"alerts\""));
    assert!(!output["troubles"].as_array().unwrap().is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_review_has_90_days_and_keeps_them_when_prometheus_fails() {
    let world = World::open().await;
    let stored_days = || {
        let folder = world.folder.path().join("redbutton/capacity");
        let files = std::fs::read_dir(folder)
            .unwrap()
            .map(|file| file.unwrap().path());
        let texts = files.map(|file| std::fs::read_to_string(file).unwrap());
        texts.map(|text| text.lines().count()).sum::<usize>()
    };
    json(&world, "report").await;
    assert_eq!(stored_days(), 1);

    let output = json(&world, "capacity").await;
    let review = &output["review"];
    assert_eq!(review["prometheus_days"], 90);
    assert!(stored_days() > 90);
    let host = &output["proxmox_hosts"][0];
    assert_eq!(host["cpu"]["total"], 64.0);
    assert!(host["memory"]["given"].as_f64() > Some(0.0), "{host}");
    let pace = |review: &Value| {
        let mut trends = review["trends"].as_array().unwrap().iter();
        let cluster = trends.find(|trend| trend["id"] == "cluster/memory");
        cluster.unwrap()["pace"]["per_day"].as_f64().unwrap()
    };

    world
        .outage("POST", "/500?seconds=600&server=prometheus")
        .await;
    let (code, text) = run(world.folder.path(), "capacity -o json").await;
    let later: Value = serde_json::from_str(&text).unwrap();
    assert_eq!(later["review"]["stored_days"], 90);
    assert!(code >= 2, "{code}");
    assert!((pace(&later["review"]) / pace(review) - 1.0).abs() < 0.1);
}

/// Returns the value of a series.
fn value(metrics: &str, series: &str) -> f64 {
    let start = format!("redbutton_{series} ");
    let found = metrics.lines().find_map(|line| line.strip_prefix(&start));
    let found = found.unwrap_or_else(|| panic!("no {series} in\n{metrics}"));
    found.parse().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn metrics_describe_the_lab_and_pass_promtool() {
    let world = World::open().await;
    let (code, metrics) = run(world.folder.path(), "report -o prometheus").await;
    assert_eq!(code, 2);
    for series in [
        r#"source_up{source="k8s"}"#,
        r#"source_up{source="argo",name="gitops"}"#,
        r#"source_up{source="alertmanager"}"#,
        r#"incidents_by_cause{severity="critical",cause="oom-killed"}"#,
        r#"app_synced{namespace="openshift-gitops",name="nautobot"}"#,
    ] {
        assert_eq!(value(&metrics, series), 1.0, "{series}");
    }
    // 28 % is free, and 5 % is added in a day
    let pvc = r#"{namespace="media",persistentvolumeclaim="sabnzbd-config"}"#;
    let days = value(&metrics, &format!("pvc_time_to_full_seconds{pvc}")) / 86_400.0;
    assert!((days - 5.6).abs() < 0.1, "{days}");
    assert!((value(&metrics, &format!("pvc_used_ratio{pvc}")) - 0.72).abs() < 0.01);

    let mut promtool = Command::new("promtool");
    promtool.args(["check", "metrics"]).stdin(Stdio::piped());
    let Ok(mut promtool) = promtool.spawn() else {
        assert!(std::env::var_os("REDBUTTON_REQUIRE_SERVERS").is_none());
        return skip("promtool is not installed");
    };
    let input = promtool.stdin.take();
    input.unwrap().write_all(metrics.as_bytes()).unwrap();
    assert!(promtool.wait().unwrap().success(), "{metrics}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_that_cannot_be_read_is_down_and_has_no_counts() {
    let world = World::open().await;
    let folder = world.folder.path();
    for context in ["badtoken", "missing"] {
        let arguments = format!("--context {context} report -o prometheus");
        let (code, metrics) = run(folder, &arguments).await;
        assert_eq!(code, 3);
        assert_eq!(value(&metrics, r#"source_up{source="k8s"}"#), 0.0);
        assert!(value(&metrics, "report_timestamp_seconds") > 0.0);
        assert!(!metrics.contains("redbutton_incidents{"), "{metrics}");
    }
}
