//! Alerts in a capture and in a must-gather.

use std::fs;

use serde_json::{Value, json};

use super::{Home, OFF, url};
use crate::support::{
    mock_server::MockServer,
    monitoring::{names, one_alert},
};

#[tokio::test(flavor = "multi_thread")]
async fn a_capture_has_the_alerts_masked_in_format_1() {
    let home = Home::new();
    let server = MockServer::start(one_alert).await;
    home.configure(OFF, &url(&server.url()));
    let capture = home.path().join("capture");
    let folder = capture.to_str().unwrap();
    assert!(home.run(&["capture", folder]).await.status.success());
    let text = fs::read_to_string(capture.join("redbutton.json")).unwrap();
    assert!(
        text.contains("DiskFailing") && !text.contains("madeup"),
        "{text}"
    );
    assert_eq!(
        serde_json::from_str::<Value>(&text).unwrap()["redbutton_capture"],
        1
    );
    let (live, _) = home.report(&[]).await;
    server.take_requests();
    let (restored, _) = home.report(&["--dump", folder]).await;
    assert_eq!(names(&restored["alerts"]["firing"]), ["DiskFailing"]);
    assert_eq!(restored["alerts"], live["alerts"]);
    assert_eq!(server.take_requests(), [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_rules_of_a_must_gather_give_its_alerts() {
    let home = Home::new();
    let dump = home.path().join("must-gather");
    let prometheus = dump.join("image-sha256-0/monitoring/prometheus");
    fs::create_dir_all(&prometheus).unwrap();
    let pods = json!({"apiVersion": "v1", "kind": "PodList", "items": []});
    fs::write(dump.join("pods.json"), pods.to_string()).unwrap();
    let alert =
        json!({"labels": {"alertname": "etcdNoLeader", "severity": "critical"}, "state": "firing"});
    let rules =
        json!({"status": "success", "data": {"groups": [{"rules": [{"alerts": [alert]}]}]}});
    fs::write(prometheus.join("rules.json"), rules.to_string()).unwrap();
    let (report, _) = home.report(&["--dump", dump.to_str().unwrap()]).await;
    assert_eq!(names(&report["alerts"]["firing"]), ["etcdNoLeader"]);
}
