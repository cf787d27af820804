//! A PVC that gets no volume.

use redbutton::internal::insight::{StageStatus, storage_path};

use super::*;

const FULL: &str = "cannot create 'tank/a': out of space";
const EXISTS: &str = "code = AlreadyExists desc = volume has another size";
const TIMEOUT: &str = "code = DeadlineExceeded desc = context deadline exceeded";
const REJECTED: &str = r#"{"refquota":[{"message":"Input should be a valid integer"}]}"#;

fn failing(error: &str) -> Cluster {
    pending().warning(
        PVC,
        "data",
        "ProvisioningFailed",
        &format!("rpc error: {error}"),
    )
}

/// Adds an error that the PVC had before its present one.
fn after(cluster: Cluster, error: &str, count: u8) -> Cluster {
    let event = cluster.object("Event", "data.ProvisioningFailed").clone();
    cluster.add_copy(event, &json!({"metadata": {"name": "first", "uid": "first"}, "message": error, "count": count, "firstTimestamp": ago(900), "lastTimestamp": ago(800)}))
}

#[test]
fn the_error_gives_the_cause_and_the_request_does_not() {
    for (error, cause, root) in [
        (FULL, "backend-out-of-space", AT_PVC),
        (
            "connect EHOSTUNREACH 192.0.2.1:443",
            "provisioner-unreachable-backend",
            AT_CONTROLLER,
        ),
        ("401: Unauthorized", "provisioner-auth", AT_CONTROLLER),
        ("404: Not Found", "csi-backend-api-missing", AT_CONTROLLER),
        (
            "502 Bad Gateway",
            "provisioner-unreachable-backend",
            AT_CONTROLLER,
        ),
        (
            "Error: certificate has expired",
            "csi-backend-tls",
            AT_CONTROLLER,
        ),
        (
            "Parent dataset (tank/x) does not exist",
            "provisioner-error-dataset",
            AT_CONTROLLER,
        ),
        (
            "invalid access_mode, MULTI_NODE_MULTI_WRITER",
            "access-mode-unsupported",
            AT_PVC,
        ),
        (
            "invalid fs_type ext4",
            "volume-fstype-unsupported",
            "StorageClass/nas",
        ),
    ] {
        failing(error)
            .log_file(
                DRIVER_LOG,
                &failed_call("CreateVolume", PV, error).repeat(5),
            )
            .assert_one_incident(cause, root);
    }
    let echo = failing(r#"odd state {"config":{"codes":{"401":"Unauthorized"}}}"#);
    assert_eq!(
        echo.diagnose(PVC, "data").causes[0].runbook,
        "provisioning-failed"
    );
}

#[test]
fn a_record_counts_only_for_its_volume_and_its_operation() {
    let runbook = |method, volume| {
        let cluster = failing(TIMEOUT).log_file(DRIVER_LOG, &failed_call(method, volume, FULL));
        cluster.diagnose(PVC, "data").causes[0].runbook.clone()
    };
    assert_eq!(runbook("CreateVolume", PV), "backend-out-of-space");
    assert_eq!(
        runbook("CreateVolume", "pvc-0bad"),
        "provisioning-timed-out"
    );
    assert_eq!(runbook("CreateSnapshot", PV), "provisioning-timed-out");
}

#[test]
fn an_error_of_the_driver_itself_counts_only_if_the_pvc_has_no_reason() {
    let runbook = |error, age| {
        let log = format!("{} ERROR probe: 401: Unauthorized", ago(age));
        failing(error)
            .log_file(DRIVER_LOG, &log)
            .diagnose(PVC, "data")
            .causes[0]
            .runbook
            .clone()
    };
    assert_eq!(runbook(TIMEOUT, 10), "provisioner-auth");
    assert_eq!(runbook(TIMEOUT, 9000), "provisioning-timed-out");
    assert_eq!(runbook(FULL, 10), "backend-out-of-space");
    assert_eq!(runbook("odd state", 10), "provisioning-failed");
}

#[test]
fn a_retry_follows_from_the_first_error() {
    let mismatch = "provisioner-api-version-mismatch";
    after(failing(EXISTS), REJECTED, 1).assert_one_incident(mismatch, AT_CONTROLLER);
    let log = [REJECTED, EXISTS].map(|error| failed_call("CreateVolume", PV, error));
    failing(EXISTS)
        .log_file(DRIVER_LOG, &log.concat())
        .assert_one_incident(mismatch, AT_CONTROLLER);
    failing(EXISTS).assert_one_incident("orphaned-backend-volume", AT_PVC);
    // The first fault was repaired, and there is a second one.
    after(failing(FULL), "self-signed certificate", 4)
        .assert_one_incident("backend-out-of-space", AT_PVC);
}

#[test]
fn a_volume_that_is_named_after_its_pvc_is_no_leftover() {
    let lost = json!({"level": "error", "message": "method: Probe error: connect ECONNREFUSED 192.0.2.20:443", "timestamp": ago(9000)});
    for own in [
        "a different size, existing size: -, required_bytes: 5",
        "the name pvc-5eed",
    ] {
        let cause = failing(&format!(
            "code = AlreadyExists desc = volume has already been created with {own}"
        ))
        .log_file(DRIVER_LOG, &format!("{lost}\n"))
        .assert_one_incident("volume-left-unfinished", AT_CONTROLLER);
        assert!(
            cause
                .fix
                .summary
                .ends_with("`oc rollout restart sts nas -n shop`"),
            "{cause:#?}"
        );
        assert!(
            quotes(&cause, "ECONNREFUSED") && !advises(&cause, "rename"),
            "{cause:#?}"
        );
    }
    let certainty = |error| {
        failing(error)
            .assert_one_incident("orphaned-backend-volume", AT_PVC)
            .certainty()
    };
    assert_eq!(certainty("dataset tank/shop-data already exists"), "likely");
    assert_eq!(certainty(EXISTS), "possible");
}

#[test]
fn a_locked_request_is_a_copy_only_with_a_data_source() {
    let locked = after(
        failing("code = Aborted desc = operation locked"),
        TIMEOUT,
        1,
    );
    assert_eq!(
        locked.diagnose(PVC, "data").causes[0].runbook,
        "provisioning-timed-out"
    );
    let cause = locked
        .add(
            "snapshot.storage.k8s.io/v1",
            "VolumeSnapshot",
            "night",
            json!({"status": {"readyToUse": true}}),
        )
        .patch(
            PVC,
            "data",
            json!({"spec": {"dataSource": {"kind": "VolumeSnapshot", "name": "night"}}}),
        )
        .patch(
            "StorageClass",
            "nas",
            json!({"parameters": {"detachedVolumesFromSnapshots": "true"}}),
        )
        .assert_one_incident("volume-copy-running", AT_PVC);
    assert!(advises(&cause, "detachedVolumesFromSnapshots"));
}

#[test]
fn a_limit_in_the_error_is_compared_with_the_request() {
    let small = failing("refquota: Input should be greater than or equal to 1073741824");
    let cause = small.assert_one_incident("volume-size-not-allowed", AT_PVC);
    assert!(advises(&cause, "at least 1Gi"), "{cause:?}");
    small
        .patch(
            PVC,
            "data",
            json!({"spec": {"resources": {"requests": {"storage": "2Gi"}}}}),
        )
        .assert_one_incident("provisioner-error-dataset", AT_PVC);
}

#[test]
fn the_crash_of_the_driver_is_the_cause_and_that_of_another_sidecar_is_not() {
    for (error, id) in [
        ("bad indentation (3:9)", "csi-driver-config-invalid"),
        ("Error: odd state", "provisioner-not-running"),
    ] {
        let cause = crashing(failing(TIMEOUT), "StatefulSet", "nas", "csi-driver", error)
            .assert_one_incident(id, AT_CONTROLLER);
        assert!(
            quotes(&cause, error) && advises(&cause, "Secret nas-config"),
            "{cause:?}"
        );
        assert!(!advises(&cause, "replicas"));
    }
    let cluster = crashing(
        failing(FULL),
        "StatefulSet",
        "nas",
        "external-snapshotter",
        "Error: odd state",
    );
    assert_eq!(
        cluster.diagnose(PVC, "data").causes[0].id,
        "backend-out-of-space"
    );
}

#[test]
fn one_cause_can_stop_a_volume_at_either_of_two_stages() {
    let stage = |cluster: Cluster| {
        let diagnosis = cluster.diagnose(PVC, "data");
        assert_eq!(diagnosis.causes[0].id, "provisioner-auth");
        cluster.with_case(|case| {
            let pvc = case.inventory.claims.find("shop", "data").unwrap();
            let mut stages = storage_path(case.inventory, pvc, &diagnosis).into_iter();
            stages
                .find(|stage| stage.stand == StageStatus::Stuck)
                .unwrap()
                .question
        })
    };
    let error = "Error: 401: Unauthorized";
    assert_eq!(stage(failing(error)), "volume created?");
    assert_eq!(
        stage(crashing(
            pending(),
            "StatefulSet",
            "nas",
            "external-provisioner",
            error
        )),
        "provisioner runs?"
    );
}

#[test]
fn a_disk_that_lvms_lacks_is_named_with_its_node() {
    let error = "ERROR failed to resolve symlink: lstat /dev/sdx: no such file or directory";
    let cluster = with_driver(
        Cluster::healthy(),
        "DaemonSet",
        "lvms",
        "topolvm.io",
        &["vg-manager"],
    );
    let cause = crashing(cluster, "DaemonSet", "lvms", "vg-manager", error)
        .assert_one_incident("lvm-no-available-device", "DaemonSet/lvms");
    assert!(cause.title.ends_with("/dev/sdx on n1"), "{}", cause.title);
}

#[test]
fn a_forbidden_sidecar_is_followed_to_its_binding() {
    let api = "rbac.authorization.k8s.io/v1";
    let error = "ERROR leases \"nas\" is forbidden: User \"system:serviceaccount:shop:nas\" cannot get resource \"leases\" in API group \"coordination.k8s.io\" in the namespace \"shop\"\n";
    pending()
        .patch("Pod", "nas-0", json!({"spec": {"serviceAccountName": "nas"}}))
        .add(api, "Role", "nas", json!({"rules": [{"apiGroups": ["coordination.k8s.io"], "resources": ["leases"], "verbs": ["get"]}]}))
        .add(api, "RoleBinding", "nas", json!({"roleRef": {"kind": "Role", "name": "nas"}, "subjects": [{"kind": "ServiceAccount", "name": "nas", "namespace": "other"}]}))
        .log_file("nas-0/external-provisioner.log", &error.repeat(9))
        .assert_one_incident("rbac-forbidden", "RoleBinding/nas");
}
