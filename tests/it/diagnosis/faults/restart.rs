//! Pods that are older than their configuration, a Service or their revision.

use serde_json::{Value, json};

use crate::{
    common::cluster::{Cluster, ago},
    diagnosis::faults::resolve::{configured, env},
};

/// The containers of the healthy cluster started 3000 seconds ago.
const BEFORE_START: i64 = 3300;
const AFTER_START: i64 = 600;

fn failing(error: &str) -> Cluster {
    Cluster::healthy().log("web", &format!("ERROR {error}\n").repeat(12))
}

/// Returns the metadata of an object whose `field` was written `age` seconds ago.
fn written(field: &str, age: i64) -> Value {
    let entry = json!({"manager": "kubectl", "time": ago(age), "fieldsV1": {field: {}}});
    json!({"metadata": {"managedFields": [entry]}})
}

fn needs_restart(cluster: &Cluster, kind: &str, name: &str) -> bool {
    let diagnosis = cluster.diagnose(kind, name);
    let mut causes = diagnosis.causes.iter();
    causes.any(|cause| cause.id == "restart-needed")
}

#[test]
fn a_pod_that_calls_an_address_which_its_config_map_no_longer_has_needs_a_restart() {
    let cluster = |age| {
        let web = env(
            failing("dial tcp 10.96.0.97:81: no route to host"),
            "web",
            &[],
        );
        configured(web, "app.conf", "backend http://api:80/\n").patch(
            "ConfigMap",
            "settings",
            written("f:data", age),
        )
    };
    let cause = cluster(AFTER_START).assert_one_incident("restart-needed", "Deployment/web");
    assert_eq!(cause.certainty(), "confirmed");
    assert!(cause.title.contains("still calls api:81"), "{cause:#?}");
    assert!(!needs_restart(&cluster(BEFORE_START), "Deployment", "web"));
}

#[test]
fn a_changed_secret_is_a_cause_only_for_a_pod_that_fails() {
    let source = json!({"secretKeyRef": {"name": "login", "key": "token"}});
    let with_secret = |cluster: Cluster, field, age| {
        cluster
            .container(
                "web",
                json!({"env": [{"name": "TOKEN", "valueFrom": source}]}),
            )
            .add("v1", "Secret", "login", json!({"data": {"token": "eA=="}}))
            .patch("Secret", "login", written(field, age))
    };
    let refused = || failing("the request failed: token revoked");
    let cause = with_secret(refused(), "f:data", AFTER_START)
        .assert_one_incident("restart-needed", "Deployment/web");
    assert!(cause.title.contains("Secret login"), "{cause:#?}");
    assert_eq!(cause.certainty(), "likely");
    with_secret(Cluster::healthy(), "f:data", AFTER_START).assert_no_incidents();
    let full = failing("write /data/log: no space left on device");
    let unrelated = with_secret(full, "f:data", AFTER_START);
    assert!(!needs_restart(&unrelated, "Deployment", "web"));
    for (field, age) in [("f:data", BEFORE_START), ("f:metadata", AFTER_START)] {
        let unchanged = with_secret(refused(), field, age);
        assert!(!needs_restart(&unchanged, "Deployment", "web"));
    }
}

#[test]
fn a_restart_is_not_offered_for_a_server_that_is_down() {
    let web = failing("dial tcp api:80: connection refused");
    let cluster = configured(web, "app.conf", "workers 2\n")
        .patch("ConfigMap", "settings", written("f:data", AFTER_START))
        .crashing("api");
    assert!(!needs_restart(&cluster, "Deployment", "web"));
}

#[test]
fn a_pod_that_is_older_than_a_service_needs_a_restart() {
    for error in [
        "dial tcp 10.96.7.7:80: i/o timeout",
        "request failed: API_SERVICE_HOST is not set",
    ] {
        let created = json!({"metadata": {"creationTimestamp": ago(AFTER_START)}});
        let cause = failing(error)
            .patch("Service", "api", created)
            .assert_one_incident("restart-needed", "Deployment/web");
        assert!(cause.title.contains("Service api"), "{cause:#?}");
        assert!(!needs_restart(&failing(error), "Deployment", "web"));
    }
}

#[test]
fn a_failing_pod_of_a_corrected_stateful_set_must_be_deleted() {
    let template = |argument: &str| {
        let container = json!({"name": "app", "image": "store:1", "args": [argument]});
        json!({"spec": {"nodeName": "n1", "restartPolicy": "Always", "containers": [container]}})
    };
    let owners = json!([{"kind": "StatefulSet", "name": "store", "uid": "StatefulSet-store", "controller": true}]);
    let cluster = |newest: &str, reason: &str| {
        let set = json!({
            "spec": {"replicas": 1, "template": template("--sync=yes")},
            "status": {"replicas": 1, "updateRevision": newest},
        });
        let revision = json!({
            "metadata": {"ownerReferences": owners}, "revision": 2,
            "data": {"spec": {"template": template("--sync=maybe")}},
        });
        let pod = json!({
            "metadata": {"ownerReferences": owners, "labels": {"controller-revision-hash": "store-b"}},
            "spec": template("--sync=maybe")["spec"],
            "status": {"phase": "Running", "containerStatuses": [{
                "name": "app", "restartCount": 5,
                "state": {"waiting": {"reason": "CrashLoopBackOff"}},
                "lastState": {"terminated": {"reason": reason, "exitCode": 1}},
            }]},
        });
        Cluster::healthy()
            .add("apps/v1", "StatefulSet", "store", set)
            .add("apps/v1", "ControllerRevision", "store-b", revision)
            .add("v1", "Pod", "store-0", pod)
            .log_file("store-0/app.log", "FATAL invalid value for --sync\n")
    };
    let cause =
        cluster("store-c", "Error").assert_one_incident("restart-needed", "StatefulSet/store");
    assert!(cause.title.contains("option --sync changed"), "{cause:#?}");
    assert!(cause.fix.summary.starts_with("Delete pod store-0"));
    for unrelated in [cluster("store-b", "Error"), cluster("store-c", "OOMKilled")] {
        assert!(!needs_restart(&unrelated, "StatefulSet", "store"));
    }
}

#[test]
fn a_crashed_pod_whose_config_map_was_repaired_has_yet_to_restart() {
    let cluster = |host: &str, age| {
        env(Cluster::healthy().crashing("web"), "web", &[])
            .log(
                "web",
                "FATAL dial tcp: lookup appi on 172.30.0.10:53: no such host\n",
            )
            .container(
                "web",
                json!({"envFrom": [{"configMapRef": {"name": "settings"}}]}),
            )
            .add(
                "v1",
                "ConfigMap",
                "settings",
                json!({"data": {"API_HOST": host}}),
            )
            .patch("ConfigMap", "settings", written("f:data", age))
    };
    let cause = cluster("api", 10).assert_one_incident("restart-needed", "Deployment/web");
    assert!(
        cause
            .title
            .contains("has yet to restart since ConfigMap settings changed"),
        "{cause:#?}"
    );
    for still_wrong in [cluster("appi", 10), cluster("api", 600)] {
        assert!(!needs_restart(&still_wrong, "Deployment", "web"));
    }
}

#[test]
fn a_pod_whose_permission_was_granted_has_yet_to_restart() {
    let log = r#"FATAL pods is forbidden: User "system:serviceaccount:shop:web" cannot list resource "pods" in API group "" in the namespace "shop""#;
    let api = "rbac.authorization.k8s.io/v1";
    let rules = json!({"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]}]});
    let binding = json!({"roleRef": {"kind": "Role", "name": "reader"}, "subjects": [{"kind": "ServiceAccount", "name": "web"}]});
    let cause = Cluster::healthy()
        .crashing("web")
        .log("web", log)
        .add(api, "Role", "reader", rules)
        .add(api, "RoleBinding", "web", binding)
        .assert_one_incident("restart-needed", "Deployment/web");
    assert!(
        cause
            .title
            .contains("RoleBinding web now lets its ServiceAccount list pods"),
        "{cause:#?}"
    );
}
