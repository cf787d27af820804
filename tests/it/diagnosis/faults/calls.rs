//! Faults whose symptom is in another pod than their cause.

use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago};

/// Makes `web` log a line again and again, while it stays ready.
fn web_logs(line: &str) -> Cluster {
    Cluster::healthy().log("web", &format!("{line}\n").repeat(12))
}

fn calling(cluster: Cluster, name: &str, variable: &str, value: &str) -> Cluster {
    cluster.container(name, json!({"env": [{"name": variable, "value": value}]}))
}

fn mounting(cluster: Cluster, name: &str, mut volume: Value, path: &str) -> Cluster {
    volume["name"] = "files".into();
    let mounts = json!({"volumeMounts": [{"name": "files", "mountPath": path}]});
    let spec = json!({"spec": {"volumes": [volume]}});
    cluster
        .container(name, mounts)
        .patch("Pod", &format!("{name}-1-a"), spec)
}

fn configured(cluster: Cluster, name: &str, text: &str) -> Cluster {
    let cluster = cluster.add("v1", "ConfigMap", "conf", json!({"data": {"a.conf": text}}));
    mounting(
        cluster,
        name,
        json!({"configMap": {"name": "conf"}}),
        "/etc/app",
    )
}

/// Keeps `api` in an init container that runs a script.
fn api_waits(cluster: Cluster, script: &str) -> Cluster {
    let init = json!({"name": "wait", "image": "tools:1", "command": ["sh", "-c", script]});
    let running = json!({"name": "wait", "state": {"running": {"startedAt": ago(3000)}}});
    let pod = json!({
        "spec": {"initContainers": [init]},
        "status": {"phase": "Pending", "initContainerStatuses": [running]},
    });
    cluster
        .status(
            "api",
            json!({"state": {"waiting": {"reason": "PodInitializing"}}}),
        )
        .patch("Pod", "api-1-a", pod)
        .log_file("api-1-a/wait.log", &"not yet\n".repeat(9))
}

#[test]
fn a_proxys_error_leads_to_the_name_that_its_backend_waits_for() {
    let proxy = || web_logs("10.0.0.1 - - [x] \"GET / HTTP/1.1\" 504 9");
    for script in ["until nc -w 2 store 6379; do :; done", "nslookup store"] {
        let cause =
            api_waits(proxy(), script).assert_one_incident("service-not-found", "Deployment/api");
        assert!(cause.title.contains("Service store"), "{cause:?}");
    }
    let healthy = api_waits(Cluster::healthy(), "nc -z web 80").diagnose("Pod", "api-1-a");
    assert!(healthy.causes.iter().all(|it| it.id != "service-not-found"));
}

#[test]
fn a_client_is_part_of_the_incident_of_a_backend_that_crashes() {
    let cluster = web_logs("ERROR dial tcp 10.96.0.97:80: connect: connection refused");
    cluster
        .crashing("api")
        .log("api", "FATAL no licence\n")
        .assert_one_incident("app-error-unknown", "Deployment/api");
}

#[test]
fn a_missing_column_is_part_of_the_incident_of_a_failed_migration() {
    let cluster = |status: Value| {
        let job = json!({"spec": {"template": {"spec": {"containers": []}}}, "status": status});
        web_logs("ERROR relation \"orders\" does not exist").add("batch/v1", "Job", "migrate", job)
    };
    cluster(json!({"succeeded": 1})).assert_one_incident("db-schema-missing", "Deployment/web");
    let failed = json!({"type": "Failed", "status": "True", "reason": "BackoffLimitExceeded"});
    let diagnosis = cluster(json!({"conditions": [failed]})).diagnose("Deployment", "web");
    assert_eq!(diagnosis.causes[0].object.kind, "Job", "{diagnosis:?}");
}

#[test]
fn a_limit_is_found_in_the_servers_configuration() {
    for (error, setting, id) in [
        ("HTTP Error 413", "max_body_size 1m", "server-limit-rejects"),
        ("status 429", "limit_req zone=a", "server-limit-rejects"),
        (
            "max number of clients reached",
            "maxclients 2",
            "db-connections-exhausted",
        ),
    ] {
        let cluster = web_logs(&format!("ERROR upload failed: {error}"));
        let cluster = configured(cluster, "api", &format!("workers 2\n{setting}\n"));
        let cause = cluster.assert_one_incident(id, "ConfigMap/conf");
        assert!(cause.fix.steps[0].contains(setting), "{cause:?}");
    }
    configured(Cluster::healthy(), "api", "max_body_size 1m\n").assert_no_incidents();
}

#[test]
fn a_limit_is_the_servers_also_long_before_the_client_exits() {
    let cleanup = "INFO closing a pool\n".repeat(20);
    let log = format!("ERROR too many connections\nFATAL cannot start\n{cleanup}");
    let diagnosis = Cluster::healthy()
        .crashing("web")
        .log("web", &log)
        .diagnose("Pod", "web-1-a");
    assert_eq!(diagnosis.causes[0].object.key.name, "api", "{diagnosis:?}");
}

#[test]
fn the_name_of_a_pod_is_compared_with_the_service_name_of_its_stateful_set() {
    let cluster = |service_name: &str, host: &str| {
        let labels = json!({"app": "store"});
        let set = json!({"spec": {
            "serviceName": service_name, "replicas": 1, "template": {"metadata": {"labels": labels}},
        }, "status": {"replicas": 1, "readyReplicas": 1, "updatedReplicas": 1}});
        let service = json!({"spec": {"clusterIP": "None", "selector": labels}});
        let cluster = web_logs(&format!("ERROR lookup {host}: no such host"));
        calling(cluster, "web", "STORE_HOST", host)
            .add("apps/v1", "StatefulSet", "store", set)
            .add("v1", "Service", "peers", service)
    };
    let cause = cluster("store", "store-0.peers")
        .assert_one_incident("service-not-found", "StatefulSet/store");
    assert!(cause.fix.steps[0].contains("to peers"), "{cause:?}");
    let cause = cluster("peers", "store-0.other")
        .assert_one_incident("service-not-found", "Deployment/web");
    assert!(cause.title.ends_with("store-0.peers?"), "{cause:?}");
}

#[test]
fn an_expired_certificate_is_the_servers() {
    let cluster = web_logs("ERROR GET https://api:80/: certificate has expired");
    let volume = json!({"secret": {"secretName": "api-tls"}});
    mounting(cluster, "api", volume, "/keys")
        .assert_one_incident("certificate-expired", "Secret/api-tls");
}

#[test]
fn a_service_that_selects_another_program_is_at_fault_only_if_calls_fail() {
    let with_stranger = |cluster: Cluster| {
        let copy = cluster.object("Deployment", "api").clone();
        let template = json!({"spec": {"containers": [{"name": "app", "image": "report:1"}]}});
        let patch =
            json!({"metadata": {"name": "report", "uid": "r"}, "spec": {"template": template}});
        cluster.add_copy(copy, &patch)
    };
    with_stranger(Cluster::healthy()).assert_no_incidents();
    with_stranger(web_logs("ERROR dial tcp api:80: connection refused"))
        .assert_one_incident("service-selects-other-pods", "Service/api");
}

#[test]
fn an_error_among_successful_requests_is_background() {
    let log = |status: u16| {
        web_logs(&format!(
            "ERROR lookup a.test: no such host\nGET /a {status}"
        ))
    };
    log(200).assert_no_incidents();
    log(500).assert_one_incident("service-not-found", "Deployment/web");
}

#[test]
fn an_empty_log_is_not_a_passed_check() {
    let checks = Cluster::healthy()
        .log("web", "")
        .diagnose("Pod", "web-1-a")
        .checks;
    assert!(
        checks
            .iter()
            .all(|it| !it.title.contains("no ongoing failure")),
        "{checks:?}"
    );
}
