//! Usage against limits and requests for pods, containers and namespaces, and `:capacity`.

use std::{fs, path::Path, process::Command};

use serde_json::{Value, json};

use super::Session;
use crate::common::{
    lines::flat,
    pty::{Screen, binary},
};

/// Returns a container with a memory request and limit. An empty one is not set.
fn container(name: &str, request: &str, limit: &str) -> Value {
    let amounts = |memory: &str| match memory {
        "" => json!({}),
        _ => json!({"memory": memory, "cpu": "200m"}),
    };
    json!({"name": name, "image": "app", "resources": {"requests": amounts(request), "limits": amounts(limit)}})
}

fn sidecar(name: &str, request: &str, limit: &str) -> Value {
    let mut sidecar = container(name, request, limit);
    sidecar["restartPolicy"] = json!("Always");
    sidecar
}

/// Returns a running pod whose init containers have finished.
fn pod(name: &str, init: &[Value], main: &[Value]) -> Value {
    let running = |container: &Value| json!({"name": container["name"], "ready": true, "started": true, "state": {"running": {}}});
    let started = |container: &Value| match container["restartPolicy"].is_null() {
        true => json!({"name": container["name"], "state": {"terminated": {"exitCode": 0}}}),
        false => running(container),
    };
    json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"namespace": "shop", "name": name},
        "spec": {"nodeName": "n1", "initContainers": init, "containers": main},
        "status": {
            "phase": "Running",
            "conditions": [{"type": "Ready", "status": "True"}],
            "initContainerStatuses": init.iter().map(started).collect::<Vec<_>>(),
            "containerStatuses": main.iter().map(running).collect::<Vec<_>>(),
        },
    })
}

fn write_dump(folder: &Path) {
    let app = [container("app", "100Mi", "200Mi")];
    let bare = [container("app", "", "")];
    let mut pooled = pod("pooled", &[], &bare);
    pooled["spec"]["resources"] =
        json!({"requests": {"memory": "200Mi"}, "limits": {"memory": "400Mi"}});
    let init = [
        container("migrate", "4Gi", "4Gi"),
        container("wait", "", ""),
    ];
    let mut starting = pod("starting", &init[..1], &app);
    starting["status"] = json!({"phase": "Pending", "initContainerStatuses": [{"name": "migrate", "state": {"running": {}}}]});
    let namespace = |name: &str| json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}, "status": {"phase": "Active"}});
    let items = [
        pod("migrated", &init, &app),
        pod("meshed", &[sidecar("proxy", "50Mi", "50Mi")], &app),
        pod("leaky", &[sidecar("shipper", "", "")], &app),
        pod("bare", &[], &bare),
        pod("fresh", &[], &app),
        pod("halfway", &[sidecar("late", "50Mi", "50Mi")], &app),
        pooled,
        starting,
        namespace("shop"),
        json!({
            "apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"},
            "status": {"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]},
        }),
    ];
    let objects = json!({"apiVersion": "v1", "kind": "List", "items": items});
    fs::write(folder.join("objects.json"), objects.to_string()).unwrap();
    let measured = |name: &str, containers: &[(&str, u32)]| {
        let usage = |(name, mebi): &(&str, u32)| json!({"name": name, "usage": {"cpu": "50m", "memory": format!("{mebi}Mi")}});
        let containers: Vec<Value> = containers.iter().map(usage).collect();
        json!({"metadata": {"namespace": "shop", "name": name}, "containers": containers})
    };
    let items = [
        measured("migrated", &[("app", 190)]),
        measured("meshed", &[("proxy", 49), ("app", 101)]),
        measured("leaky", &[("app", 20), ("shipper", 60)]),
        measured("bare", &[("app", 30)]),
        measured("fresh", &[]),
        measured("halfway", &[("app", 10)]),
        measured("pooled", &[("app", 100)]),
        measured("starting", &[("migrate", 20)]),
    ];
    let metrics =
        json!({"kind": "PodMetricsList", "apiVersion": "metrics.k8s.io/v1beta1", "items": items});
    fs::write(folder.join("metrics.json"), metrics.to_string()).unwrap();
}

/// Waits until the screen has a row for each name with these cells, in this order.
fn wait_rows(screen: &mut Screen, rows: &[(&str, &str)]) {
    screen.wait_until(&format!("{rows:?}"), |text| {
        let mut lines = text.lines().map(flat);
        let mut rows = rows.iter();
        rows.all(|(name, cells)| lines.any(|line| line.contains(name) && line.contains(cells)))
    });
}

#[test]
fn shares_are_sorted_and_tell_no_limit_no_request_and_no_metrics_apart() {
    let state = tempfile::tempdir().unwrap();
    let dump = tempfile::tempdir().unwrap();
    write_dump(dump.path());
    let source = ["--dump", dump.path().to_str().unwrap()];
    let screen = &mut Screen::open(&source, state.path());
    screen.wait("? keys");
    screen.resize(50, 200);
    screen.send(":pods\rvomem/lim\r");
    // CPU, its share of the limit and of the request, and the same for memory
    let pods = [
        ("migrated", "50m 25% 25% 190 Mi 95% 190%"),
        ("meshed", "100m 25% 25% 150 Mi 60% 100%"),
        ("pooled", "50m no limit no request 100 Mi 25% 50%"),
        ("starting", "20 Mi <1% <1%"),
        ("bare", "30 Mi no limit no request"),
        ("leaky", "80 Mi no limit 80%"),
        ("fresh", "- - - - - -"),
        ("halfway", "- - - - - -"),
    ];
    wait_rows(screen, &pods);

    screen.send(":containers\romem/lim\r");
    let containers = [
        ("meshed proxy", "49 Mi 98% 98%"),
        ("migrated app", "190 Mi 95% 190%"),
        ("pooled app", "100 Mi 25% no request"),
        ("leaky app", "20 Mi 10% 20%"),
        ("leaky shipper", "60 Mi no limit no request"),
        ("halfway late", "- - - - - -"),
    ];
    wait_rows(screen, &containers);
    assert!(!screen.text().contains("wait "), "{}", screen.text());
    screen.send("\r");
    screen.wait("150 Mi · 60% of limit 250 Mi · 100% of request 150 Mi");
    screen.wait("memory 49 Mi · 98% of limit 50 Mi");

    screen.send(":namespaces\r");
    wait_rows(screen, &[("shop", "1600m 450m 8.7 Gi 580 Mi")]);

    let printed = Command::new(binary())
        .arg("capacity")
        .args(source)
        .env_clear()
        .env("HOME", state.path())
        .output();
    let printed = String::from_utf8(printed.unwrap().stdout).unwrap();
    assert!(printed.contains("NO LIMIT"), "{printed}");
    screen.send(":capacity\r");
    screen.wait("Namespaces");
    let in_print = printed.lines().find(|line| line.starts_with("shop"));
    for figure in ["1.6", "8.7 Gi", "580 Mi"] {
        assert!(in_print.unwrap().contains(figure), "{printed}");
        wait_rows(screen, &[("shop", figure)]);
    }
    screen.wait(printed.lines().last().unwrap());
}

#[test]
fn containers_and_capacity_follow_the_cluster() {
    let mut session = Session::open("");
    let pods = "/api/v1/namespaces/media/pods";
    session.screen.row("containers", "^homer-");
    session.screen.send("/\u{15}^probe-\r");
    let spec = json!({"containers": [container("probe-a", "", ""), container("probe-b", "", "")]});
    let pod = json!({"metadata": {"name": "twins"}, "spec": spec, "status": {"phase": "Pending"}});
    session.create(pods, pod);
    session.screen.wait("containers · 2 of");
    let at_once = json!({"gracePeriodSeconds": 0});
    session.call("DELETE", &format!("{pods}/twins"), &at_once);
    session.screen.wait("containers · 0 of");

    session.screen.send(":capacity\r");
    session.screen.wait("node4  cannot schedule");
    session.delete("/api/v1/nodes/wow-ocp-node4");
    session.screen.wait_absent("node4  ");
    session.screen.wait("node3  cannot schedule");
}
