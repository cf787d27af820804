//! An unknown cause comes with the facts around it.

use serde_json::json;

use crate::common::cluster::{
    Cluster, ago,
    storage::{DRIVER_LOG, PVC, pending},
};

#[track_caller]
fn assert_quoted(cluster: &Cluster, kind: &str, name: &str, facts: &[&str]) {
    let cause = cluster.diagnose(kind, name).causes.swap_remove(0);
    assert_eq!(cause.certainty(), "unknown", "{cause:#?}");
    for fact in facts {
        let mut quotes = cause.evidence.iter();
        assert!(
            quotes.any(|item| item.quote.contains(fact)),
            "{fact}: {cause:#?}"
        );
    }
}

#[test]
fn a_crash_comes_with_the_mounts_the_settings_the_policies_and_the_history() {
    let variable =
        json!({"name": "DB_URL", "valueFrom": {"secretKeyRef": {"name": "db", "key": "url"}}});
    let policy = json!({"podSelector": {}, "policyTypes": ["Egress"], "egress": [{"to": [{"ipBlock": {"cidr": "0.0.0.0/0"}}]}]});
    let progress =
        json!({"type": "Progressing", "status": "True", "reason": "NewReplicaSetAvailable"});
    let cluster = Cluster::healthy()
        .crashing("web")
        .log("web", "FATAL the shelf /var/lib/shelf of db.example:5432 has collapsed\n")
        .container("web", json!({"env": [variable], "volumeMounts": [{"name": "work", "mountPath": "/var/lib/shelves"}]}))
        .patch("Pod", "web-1-a", json!({"spec": {"volumes": [{"name": "work", "emptyDir": {}}]}}))
        .patch("Deployment", "web", json!({"status": {"conditions": [progress]}}))
        .add("networking.k8s.io/v1", "NetworkPolicy", "out", json!({"metadata": {"creationTimestamp": ago(3900)}, "spec": policy}));
    let facts = [
        "/var/lib/shelf is in the image; the container mounts emptyDir work at /var/lib/shelves",
        "variable DB_URL (key url of Secret db)",
        "out applies to the pod, with ipBlock 0.0.0.0/0",
        "5m before the pod was created",
        "its present revision has been available before",
    ];
    assert_quoted(&cluster, "Deployment", "web", &facts);
}

#[test]
fn a_failed_request_comes_with_the_drivers_record_and_its_class() {
    let record =
        |level: &str, message: &str| json!({"level": level, "message": message}).to_string() + "\n";
    let log = [
        record("info", r#"method: CreateVolume call: {"name":"pvc-5eed"}"#),
        record("debug", "chose the pool tank"),
        record("error", "method: CreateVolume error: odd state"),
    ];
    let cluster = pending()
        .warning(PVC, "data", "ProvisioningFailed", "rpc error: odd state")
        .log_file(DRIVER_LOG, &log.concat());
    let facts = [
        "CreateVolume call",
        "chose the pool tank",
        "provisioner org.example-csi.nfs",
        "none of the PVCs that were read is bound",
    ];
    assert_quoted(&cluster, PVC, "data", &facts);
}
