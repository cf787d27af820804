//! A fix goes to the place that its value came from.

use serde_json::json;

use crate::{
    common::cluster::{Cluster, ago},
    diagnosis::faults::resolve::{configured, crash, mount},
};

#[test]
fn the_class_of_a_generated_pvc_is_corrected_in_its_template() {
    let cause = |in_template: &str| {
        let template =
            json!({"metadata": {"name": "data"}, "spec": {"storageClassName": in_template}});
        let set = json!({"spec": {"replicas": 0, "volumeClaimTemplates": [template]}});
        let claim = json!({"spec": {"storageClassName": "fats"}, "status": {"phase": "Pending"}});
        let class = json!({"provisioner": "csi.example"});
        let cluster = Cluster::healthy()
            .add("storage.k8s.io/v1", "StorageClass", "fast", class)
            .add("apps/v1", "StatefulSet", "store", set)
            .add("v1", "PersistentVolumeClaim", "data-store-0", claim);
        let mut diagnosis = cluster.diagnose("PersistentVolumeClaim", "data-store-0");
        diagnosis.causes.remove(0)
    };
    let wrong = cause("fats");
    assert_eq!(wrong.object.kind, "StatefulSet");
    assert!(wrong.fix.summary.contains("volumeClaimTemplates[data]"));
    assert_eq!(cause("fast").object.kind, "PersistentVolumeClaim");
}

#[test]
fn the_deadline_of_a_generated_job_is_raised_in_its_cron_job() {
    let owners = json!([{"kind": "CronJob", "name": "nightly", "uid": "CronJob-nightly", "controller": true}]);
    let job = json!({
        "metadata": {"ownerReferences": owners},
        "spec": {"activeDeadlineSeconds": 30},
        "status": {"conditions": [{"type": "Failed", "status": "True", "reason": "DeadlineExceeded"}]},
    });
    let cron_job = json!({"spec": {"schedule": "0 3 * * *"}});
    let cause = Cluster::healthy()
        .add("batch/v1", "CronJob", "nightly", cron_job)
        .add("batch/v1", "Job", "nightly-1", job)
        .assert_one_incident("job-failed", "CronJob/nightly");
    assert!(cause.fix.summary.contains("jobTemplate"), "{cause:#?}");
}

#[test]
fn a_pull_that_a_rollout_asked_for_is_fixed_in_the_template() {
    let revision = |number: &str| json!({"deployment.kubernetes.io/revision": number});
    let before = Cluster::healthy().container("web", json!({"imagePullPolicy": "IfNotPresent"}));
    let old = before.object("ReplicaSet", "web-1").clone();
    let of_old = json!({"metadata": {"name": "web-0", "uid": "old", "annotations": revision("1")}});
    let of_new = json!({
        "metadata": {"annotations": revision("2"), "creationTimestamp": ago(600)},
        "status": {"readyReplicas": 0},
    });
    let waiting = json!({"reason": "ErrImagePull", "message": "dial tcp: lookup registry.example: no such host"});
    let cause = before
        .container("web", json!({"imagePullPolicy": "Always"}))
        .status("web", json!({"state": {"waiting": waiting}}))
        .patch("ReplicaSet", "web-1", of_new)
        .add_copy(old, &of_old)
        .assert_one_incident("image-registry-unreachable", "Deployment/web");
    let change = "imagePullPolicy IfNotPresent → Always";
    assert!(cause.fix.summary.contains(change), "{cause:#?}");
}

#[test]
fn an_unexplained_error_leads_with_the_line_whose_name_it_spells() {
    let summary = |error: &str| {
        let text = "workers 2\nmax_upload_size 1m\n";
        let cluster = configured(crash(error), "app.conf", text);
        let cause = cluster.assert_one_incident("app-error-unknown", "Deployment/web");
        cause.fix.summary
    };
    assert!(summary("FATAL the upload exceeds its size\n").contains("line 2 of app.conf"));
    assert!(!summary("FATAL the upload broke\n").contains("app.conf"));
}

#[test]
fn an_error_that_numbers_and_quotes_a_line_is_fixed_in_that_line() {
    let error = "ERROR /etc/app/up.sql:2: type \"txet\" does not exist\n";
    let cluster = configured(crash(error), "up.sql", "begin;\ncreate table t (a txet);\n");
    let cause = cluster.assert_one_incident("app-config-error", "ConfigMap/settings");
    assert!(cause.title.contains("line 2 of up.sql"), "{cause:#?}");
}

#[test]
fn a_denied_write_is_placed_on_the_volume_or_in_the_image() {
    for (path, id) in [
        ("/data/db", "permission-denied-volume"),
        ("/var/cache/db", "permission-denied-image-path"),
    ] {
        let cluster = crash(&format!("FATAL directory {path} must be writable\n"));
        let volume = json!({"hostPath": {"path": "/srv"}});
        let cluster = mount(cluster, volume, json!({"mountPath": "/data"}));
        let causes = cluster.diagnose("Pod", "web-1-a").causes;
        let ids: Vec<&str> = causes.iter().map(|cause| &*cause.id).collect();
        assert_eq!(ids, [id]);
        assert!(causes[0].title.contains(path), "{causes:#?}");
    }
}
