//! From a rule in Prometheus, through Alertmanager, to an incident.

use serde_json::{Value, json};

use super::{
    configure, create_node, create_oom_killed_pod, json_report,
    servers::{Programs, Running, http},
};
use crate::{
    real::cluster::{Cluster, assets, until},
    support::{
        alertmanager::{Alertmanager, SILENCES, silence},
        monitoring::{names, source},
    },
};

/// Five rules that fire, and one that stays pending.
fn rules() -> Value {
    let rule =
        |name: &str, labels: Value| json!({"alert": name, "expr": "vector(1)", "labels": labels});
    let warning = json!({"severity": "warning"});
    let of_pod =
        json!({"severity": "warning", "namespace": "default", "pod": "worker", "container": "app"});
    let rules = [
        rule("KubePodCrashLooping", of_pod),
        rule("UpsOnBattery", warning.clone()),
        rule("Inhibited", warning.clone()),
        rule("Silenced", warning.clone()),
        rule("Watchdog", json!({"severity": "none"})),
        json!({"alert": "Pending", "expr": "vector(1)", "for": "1h", "labels": warning}),
    ];
    json!({"groups": [{"name": "test", "interval": "1s", "rules": rules}]})
}

async fn wait_for_alerts(alertmanager: &Running, count: usize) {
    until("the alerts", async || {
        let response = http().get(format!("{}/api/v2/alerts", alertmanager.url));
        let alerts: Vec<Value> = response.send().await.unwrap().json().await.unwrap();
        let has_all = alerts.len() == count;
        has_all.then_some(()).ok_or_else(|| format!("{alerts:?}"))
    })
    .await;
}

fn firing(report: &Value) -> Vec<&str> {
    let mut firing = names(&report["alerts"]["firing"]);
    firing.sort_unstable();
    firing
}

#[tokio::test(flavor = "multi_thread")]
async fn a_firing_alert_joins_its_incident_and_suppressed_ones_stay_out() {
    let Some((assets, programs)) = assets(&[]).zip(Programs::find()) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    let folder = cluster.folder.path();
    create_node(&cluster, "node").await;
    create_oom_killed_pod(&cluster, "worker", "node").await;
    let inhibition = json!({"source_matchers": ["alertname=UpsOnBattery"], "target_matchers": ["alertname=Inhibited"]});
    let config = json!({"route": {"receiver": "none"}, "receivers": [{"name": "none"}], "inhibit_rules": [inhibition]});
    let alertmanager = programs.alertmanager(folder, &config).await;
    let api = Alertmanager::at(&alertmanager.url, None);
    let silence = silence(&json!({"alertname": "Silenced"}));
    assert_eq!(api.request("POST", SILENCES, Some(&silence)).await.0, 200);
    std::fs::write(folder.join("rules.yaml"), rules().to_string()).unwrap();
    let target = json!({"path_prefix": "/alertmanager", "static_configs": [{"targets": [alertmanager.address]}]});
    let config = json!({"rule_files": ["rules.yaml"], "alerting": {"alertmanagers": [target]}});
    let prometheus = programs.prometheus(folder, &config).await;
    wait_for_alerts(&alertmanager, 5).await;
    let first = &prometheus.url;
    let second = &alertmanager.url;
    configure(
        &cluster,
        &format!("[prometheus]\nurl = '{first}'\n[alertmanager]\nurl = '{second}'\n"),
    );

    let report = json_report(&cluster, "admin").await;
    assert_eq!(firing(&report), ["KubePodCrashLooping", "UpsOnBattery"]);
    assert_eq!(report["alerts"]["silenced"], 2);
    let incidents = report["troubles"].as_array().unwrap();
    let with_alert = |name: &str| {
        let mut all = incidents.iter();
        let found = all.find(|incident| names(&incident["alerts"]) == [name]);
        found.unwrap_or_else(|| panic!("{name}: {report:#}"))["id"]
            .as_str()
            .unwrap()
    };
    assert!(
        with_alert("KubePodCrashLooping").contains("oom-killed"),
        "{report:#}"
    );
    let ids = incidents
        .iter()
        .filter_map(|incident| incident["id"].as_str());
    let alone: Vec<_> = ids.filter(|id| id.starts_with("alert:")).collect();
    assert_eq!(alone, ["alert:UpsOnBattery"]);

    drop(alertmanager);
    let report = json_report(&cluster, "admin").await;
    assert!(source(&report, "alertmanager").starts_with("unreachable"));
    assert_eq!(
        firing(&report),
        [
            "Inhibited",
            "KubePodCrashLooping",
            "Silenced",
            "UpsOnBattery"
        ]
    );
    assert!(report["alerts"]["silenced"].is_null());
}
