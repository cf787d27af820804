//! Every query against a real Prometheus with a week of samples.

use std::process::Command;

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{
    PODS, configure, create_node, create_oom_killed_pod, json_report,
    series::{self, GIB},
    servers::Programs,
    set_status,
};
use crate::{
    common::{lines::flat, pty::Screen},
    real::{
        cluster::{Cluster, assets},
        redbutton, text,
    },
    support::monitoring::source,
};

/// Each node with the percentages of its CPU and memory in use.
const NODES: [(&str, u8, u8); 3] = [
    ("operator", 50, 25),
    ("labelled", 30, 75),
    ("cadvisor", 10, 50),
];

async fn populate(cluster: &Cluster) {
    let ready = json!([{"type": "Ready", "status": "True"}]);
    for (name, ..) in NODES {
        create_node(cluster, name).await;
    }
    let claims = "/api/v1/namespaces/default/persistentvolumeclaims";
    for name in ["data", "level", "unmounted"] {
        let size = json!({"storage": "105Gi"});
        let spec = json!({"accessModes": ["ReadWriteMany"], "resources": {"requests": size}});
        let claim = json!({"metadata": {"name": name}, "spec": spec});
        cluster.create(claims, claim).await;
        let status = json!({"phase": "Bound", "capacity": size});
        set_status(cluster, &format!("{claims}/{name}"), status).await;
    }
    for name in ["slow", "idle"] {
        let image = "registry.example/app:1";
        let container =
            json!({"name": "app", "image": image, "resources": {"limits": {"cpu": "100m"}}});
        let spec = json!({"nodeName": "operator", "containers": [container]});
        let pod = json!({"metadata": {"name": name}, "spec": spec});
        cluster.create(PODS, pod).await;
        let running = json!({"name": "app", "image": image, "imageID": "", "ready": true, "restartCount": 0, "state": {"running": {}}});
        let status =
            json!({"phase": "Running", "conditions": ready, "containerStatuses": [running]});
        set_status(cluster, &format!("{PODS}/{name}"), status).await;
    }
}

fn check_forecasts(report: &Value, now: Timestamp) {
    let all = report["forecasts"].as_array().unwrap();
    let named = |name: &str| all.iter().find(|forecast| forecast["name"] == name);
    for (kind, name, gibs, days) in [
        ("pvc", "data", 100.0, 6),
        ("lvm", "thin", 900.0, 10),
        ("lvm", "thick", 1000.0, 20),
        ("proxmox", "local-lvm", 500.0, 30),
    ] {
        let forecast = named(name).unwrap_or_else(|| panic!("{name}: {all:#?}"));
        assert_eq!(forecast["kind"], kind);
        let capacity = forecast["capacity"].as_f64().unwrap();
        assert!((capacity - gibs * GIB).abs() < 2.0, "{forecast}");
        let full_at: Timestamp = forecast["full_at"].as_str().unwrap().parse().unwrap();
        let error = full_at.duration_since(now).as_mins() - days * 24 * 60;
        assert!(error.abs() < 30, "{error} minutes off: {forecast}");
    }
    assert_eq!(named("level").unwrap()["outlook"], "not_filling");
    assert_eq!(all.len(), 5, "{all:#?}");
}

fn check_ended_alerts(report: &Value) {
    let lines = report["morning"]["lines"].as_array().unwrap();
    for text in [
        "alert VolumeFull fired for pvc/default/level",
        "alert JobFailed fired for job/default/export",
    ] {
        assert!(lines.iter().any(|line| line["text"] == text), "{lines:#?}");
    }
}

async fn check_throttling(cluster: &Cluster) {
    let diagnose = async |pod| text(&redbutton(cluster, "admin", &["diagnose", pod]).await);
    let slow = flat(&diagnose("pod/default/slow").await);
    assert!(slow.contains("throttled in 80%"), "{slow}");
    let idle = diagnose("pod/default/idle").await;
    assert!(!idle.contains("throttled"), "{idle}");
}

async fn check_peak_memory(cluster: &Cluster) {
    let manifest = create_oom_killed_pod(cluster, "worker", "operator").await;
    let checkout = cluster.folder.path().join("checkout");
    let created = Command::new("git")
        .args(["init", "-q"])
        .arg(&checkout)
        .status();
    assert!(created.unwrap().success());
    let yaml = serde_saphyr::to_string(&manifest).unwrap();
    std::fs::write(checkout.join("worker.yaml"), yaml).unwrap();
    let arguments = [
        "fix",
        "pod/default/worker",
        "--repo",
        checkout.to_str().unwrap(),
    ];
    let printed = flat(&text(&redbutton(cluster, "admin", &arguments).await));
    assert!(
        printed.contains("a peak of 1024Mi in the last 3d"),
        "{printed}"
    );
    assert!(printed.contains("1280Mi"), "{printed}");
}

fn check_nodes(cluster: &Cluster) {
    let folder = cluster.folder.path();
    let mut screen = Screen::with_kubeconfig(&[], folder, Some(&folder.join("kubeconfig")));
    screen.wait("prom ●");
    for (name, cpu, memory) in NODES {
        screen.row("nodes", name);
        screen.send("\r");
        screen.wait_until(name, |text| {
            let has = |label: &str, percent: u8| {
                let peak = format!("peak usage {percent}%");
                text.lines()
                    .any(|line| line.contains(label) && line.contains(&peak))
            };
            has("cpu ", cpu) && has("memory ", memory)
        });
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_filling_volume_gets_its_date_and_every_query_returns_the_expected_values() {
    let Some((assets, programs)) = assets(&[]).zip(Programs::find()) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    populate(&cluster).await;
    let folder = cluster.folder.path();
    let now = Timestamp::now();
    programs.backfill(folder, &series::all(now.as_second()));
    let prometheus = programs.prometheus(folder, &json!({})).await;
    configure(
        &cluster,
        &format!("[prometheus]\nurl = '{}'\n", prometheus.url),
    );
    let report = json_report(&cluster, "admin").await;
    assert_eq!(source(&report, "prometheus"), "live: ");
    check_forecasts(&report, now);
    check_ended_alerts(&report);
    check_throttling(&cluster).await;
    check_peak_memory(&cluster).await;
    check_nodes(&cluster);
}
