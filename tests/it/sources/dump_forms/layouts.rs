//! The layouts of `kubectl cluster-info dump`, OpenShift Insights and troubleshoot.sh.

use redbutton::internal::{
    domain::{Freshness, Kind},
    sources::dump::manifests,
};

use super::*;

fn pod_without_kind() -> Value {
    let pod = pod("a");
    json!({"metadata": pod["metadata"], "spec": pod["spec"], "status": pod["status"]})
}

#[test]
fn cluster_info_dump_is_read_as_a_directory_and_as_one_stream() {
    let events = r#"{"kind": "EventList", "apiVersion": "v1", "metadata": {}, "items": null}"#;
    let pods = json!({"kind": "PodList", "apiVersion": "v1", "items": [pod_without_kind()]});
    let pods = format!("{pods:#}\n");
    let log = |container: &str, text: &str| {
        let name = format!("logs for container {container} of pod shop/a ====\n");
        format!("==== START {name}{text}==== END {name}")
    };
    let logs = log("app", "{\"kind\": \"log\"") + &log("side", "Request log error: gone\n");
    let stream = format!("{pods}{logs}{events}\nCluster info dumped to standard output\n");
    for dump in [
        read_files(&[
            ("shop/events.json", events.as_bytes()),
            ("shop/pods.json", pods.as_bytes()),
            ("shop/a/logs.txt", logs.as_bytes()),
        ]),
        read_files(&[("stream", stream.as_bytes())]),
    ] {
        assert_eq!(skipped(&dump), [""; 0]);
        assert_eq!(dump.inventory.pods.len(), 1);
        assert!(matches!(
            dump.inventory.freshness(Kind::Event),
            Freshness::Live(_)
        ));
        assert_eq!(
            dump.logs.at(&log_key("app", false)),
            Some(Ok("{\"kind\": \"log\""))
        );
        assert_eq!(dump.logs.at(&log_key("side", false)), Some(Err("gone")));
    }
}

#[test]
fn an_insights_archive_is_read() {
    let named = br#"{"metadata": {"name": "x", "uid": "1"}}"#;
    let event = json!({"namespace": "shop", "lastTimestamp": "2026-01-02T00:00:00Z", "reason": "BackOff", "message": "m"});
    let archive = gzip(&tar(&[
        (
            "config/pod/shop/a.json",
            pod_without_kind().to_string().as_bytes(),
        ),
        ("config/pod/shop/logs/a/app_previous.log", b"panic\n"),
        ("config/node/x.json", named),
        ("config/clusteroperator/x", named),
        ("config/proxy.json", named),
        ("config/ingress.json", named),
        ("config/id", b"1"),
        (
            "events/shop.json",
            json!({"items": [event]}).to_string().as_bytes(),
        ),
    ]));
    let root = folder(&[("insights.tar.gz", &archive)]);
    let path = root.path().join("insights.tar.gz");
    let dump = read(&path).unwrap();
    assert_eq!(skipped(&dump), [""; 0]);
    let inventory = &dump.inventory;
    assert_eq!(
        (
            inventory.pods.len(),
            inventory.nodes.len(),
            inventory.events.len()
        ),
        (1, 1, 1)
    );
    assert!(inventory.customs.contains_key("ClusterOperator"));
    assert_eq!(inventory.ingresses.len(), 0);
    assert_eq!(dump.logs.at(&log_key("app", true)), Some(Ok("panic\n")));
    let mut visited = 0;
    manifests(&path, &["Pod"], &mut |_, _| visited += 1).unwrap();
    assert_eq!(visited, 1);
}

#[test]
fn a_support_bundle_is_read() {
    let pods = json!({"metadata": {}, "items": [pod_without_kind()]}).to_string();
    let dump = read_files(&[
        ("b/cluster-resources/pods/shop.json", pods.as_bytes()),
        ("b/cluster-resources/pods/logs/shop/a/app.log", b"up\n"),
        (
            "b/cluster-resources/pods/logs/shop/a/app-previous.log",
            b"panic\n",
        ),
        (
            "b/cluster-resources/pvcs/shop.json",
            br#"[{"metadata": {"name": "data"}}]"#,
        ),
        (
            "b/cluster-resources/events-errors.json",
            br#"{"shop": "events is forbidden"}"#,
        ),
        ("b/cluster-resources/groups.json", br#"[{"name": "apps"}]"#),
    ]);
    assert_eq!(dump.inventory.pods.len(), 1);
    assert_eq!(dump.inventory.claims.len(), 1);
    assert_eq!(dump.logs.at(&log_key("app", false)), Some(Ok("up\n")));
    assert_eq!(dump.logs.at(&log_key("app", true)), Some(Ok("panic\n")));
    let skipped = skipped(&dump);
    assert!(
        matches!(&skipped[..], [only] if only.ends_with("events is forbidden")),
        "{skipped:?}"
    );
}
