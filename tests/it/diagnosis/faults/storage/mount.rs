//! A bound volume that is not attached, mounted, resized or released.

use super::*;

const AT_PV: &str = "PersistentVolume/pvc-5eed";
const PLUGIN_LOG: &str = "nas-node-0/csi-driver.log";

fn with_pv(cluster: Cluster, name: &str, handle: &str, server: &str) -> Cluster {
    let source = json!({"driver": DRIVER, "volumeHandle": handle, "volumeAttributes": {"server": server, "share": name}});
    cluster.add(
        "v1",
        "PersistentVolume",
        name,
        json!({"spec": {"csi": source}, "status": {"phase": "Bound"}}),
    )
}

fn bound(cluster: Cluster) -> Cluster {
    with_pv(cluster, PV, PV, "nas").patch(
        PVC,
        "data",
        json!({"spec": {"volumeName": PV}, "status": {"phase": "Bound"}}),
    )
}

fn using(cluster: Cluster, pod: &str) -> Cluster {
    cluster.patch("Pod", pod, json!({"spec": {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}}))
}

/// Makes `web` wait for the volume.
fn waiting(cluster: Cluster, reason: &str, error: &str) -> Cluster {
    using(bound(cluster), "web-1-a")
        .status(
            "web",
            json!({"state": {"waiting": {"reason": "ContainerCreating"}}}),
        )
        .patch("Pod", "web-1-a", json!({"status": {"phase": "Pending"}}))
        .warning(
            "Pod",
            "web-1-a",
            reason,
            &format!("failed for volume \"{PV}\" : {error}"),
        )
}

fn unmounted(error: &str) -> Cluster {
    waiting(pending(), "FailedMount", error)
}

fn with_attachment(cluster: Cluster, status: Value) -> Cluster {
    let spec =
        json!({"attacher": DRIVER, "nodeName": "n1", "source": {"persistentVolumeName": PV}});
    cluster
        .patch(
            "CSIDriver",
            DRIVER,
            json!({"spec": {"attachRequired": true}}),
        )
        .add(
            "storage.k8s.io/v1",
            "VolumeAttachment",
            "a",
            json!({"metadata": {"namespace": null}, "spec": spec, "status": status}),
        )
}

#[test]
fn only_the_node_plugin_of_the_same_driver_is_blamed() {
    let other = format!("{DRIVER}-ssd");
    let cluster = unmounted(&format!(
        "driver name {DRIVER} not found in the list of registered CSI drivers"
    ));
    let cause = with_driver(
        cluster,
        "DaemonSet",
        "example-csi-node",
        &other,
        &["driver-registrar"],
    )
    .without("Pod", "nas-node-0")
    .patch(
        "CSINode",
        "n1",
        json!({"spec": {"drivers": [{"name": other}]}}),
    )
    .patch(
        "DaemonSet",
        "nas-node",
        json!({"spec": {"template": {"spec": {"nodeSelector": {"nas": "yes"}}}}, "status": null}),
    )
    .assert_one_incident("csi-node-plugin-not-running", "DaemonSet/nas-node");
    assert!(advises(&cause, "nas=yes") && !advises(&cause, "delete"));
    unmounted("driver name nfs.typo not found in the list of registered CSI drivers")
        .patch(
            "PersistentVolume",
            PV,
            json!({"spec": {"csi": {"driver": "nfs.typo"}}}),
        )
        .assert_one_incident("csi-node-plugin-not-running", AT_PV);
}

#[test]
fn a_mount_without_an_answer_is_explained_by_the_node_plugin() {
    let cluster = unmounted("context deadline exceeded");
    let log = failed_call("NodeStageVolume", PV, "odd state")
        + &failed_call("NodeStageVolume", "other", "even state");
    let diagnosis = cluster
        .clone()
        .log_file(PLUGIN_LOG, &log)
        .diagnose(PVC, "data");
    assert!(
        quotes(&diagnosis.causes[0], "odd state") && !quotes(&diagnosis.causes[0], "even state")
    );
    let cause = crashing(
        cluster,
        "DaemonSet",
        "nas-node",
        "csi-driver",
        "Error: odd state",
    )
    .assert_one_incident("csi-node-plugin-not-running", "DaemonSet/nas-node");
    assert!(cause.title.contains("odd state"));
}

#[test]
fn multi_attach_is_answered_by_what_holds_the_volume() {
    let cluster = waiting(pending(), "FailedAttachVolume", "Multi-Attach error");
    let node = cluster.object("Node", "n1").clone();
    let cluster = with_attachment(cluster, json!({"attached": true}))
        .add_copy(node, &json!({"metadata": {"name": "n2", "uid": "n2"}}))
        .patch("Pod", "web-1-a", json!({"spec": {"nodeName": "n2"}}))
        .patch(
            PVC,
            "data",
            json!({"spec": {"accessModes": ["ReadWriteOnce"]}}),
        );
    let shared = using(cluster.clone(), "api-1-a")
        .assert_one_incident("volume-in-use-multi-attach", "Deployment/web");
    assert!(advises(&shared, "podAffinity"));
    let unreleased = cluster
        .log_file(
            PLUGIN_LOG,
            &failed_call("NodeUnstageVolume", PV, "not a block device"),
        )
        .assert_one_incident("volume-in-use-multi-attach", "Node/n1");
    assert!(quotes(&unreleased, "not a block device") && advises(&unreleased, "kubelet"));
    for cause in [shared, unreleased] {
        assert!(!advises(&cause, "Recreate") && !advises(&cause, "delete pod"));
    }
}

#[test]
fn an_attachment_needs_an_attacher() {
    let cluster = |sidecar, status| {
        let driver = pending_with(&["external-provisioner", sidecar]);
        with_attachment(
            waiting(
                driver,
                "FailedAttachVolume",
                "timed out waiting for external-attacher",
            ),
            status,
        )
    };
    cluster("external-resizer", json!({}))
        .assert_one_incident("csi-attacher-missing", &format!("CSIDriver/{DRIVER}"));
    let cause = cluster(
        "external-attacher",
        json!({"attachError": {"message": "odd state"}}),
    )
    .assert_one_incident("mount-failed", "Deployment/web");
    assert!(cause.title.contains("odd state"));
}

#[test]
fn a_bad_option_is_not_a_corrupt_file_system() {
    let cluster = |option| {
        unmounted("wrong fs type, bad option, bad superblock on /dev/sdc").patch(
            "PersistentVolume",
            PV,
            json!({"spec": {"mountOptions": [option], "csi": {"fsType": "xfs"}}}),
        )
    };
    cluster("nfsvers=4.1").assert_one_incident("mount-option-invalid", AT_PV);
    cluster("noatime").assert_one_incident("mount-failed", "Deployment/web");
}

#[test]
fn a_difference_from_the_other_pvs_counts_if_it_fits_the_error() {
    let cluster = |error, server| with_pv(unmounted(error), "other", "other", server);
    let timeout = "mount.nfs: Connection timed out";
    cluster(timeout, "new-nas").assert_one_incident("pv-differs", AT_PV);
    cluster(timeout, "nas").assert_one_incident("mount-failed-nfs", "Deployment/web");
    cluster("mount.nfs: access denied by server", "new-nas")
        .assert_one_incident("mount-failed-nfs", "Deployment/web");
}

#[test]
fn two_pvs_may_share_a_handle_only_for_the_same_share() {
    let cluster = with_pv(bound(pending()), "second", PV, "nas");
    cluster.assert_one_incident("pv-handle-shared", "PersistentVolume/second");
    cluster
        .patch(
            "PersistentVolume",
            "second",
            json!({"spec": {"csi": {"volumeAttributes": {"share": PV}}}}),
        )
        .assert_no_incidents();
}

#[test]
fn a_resize_is_followed_to_the_resizer_of_its_driver() {
    let growing = |cluster| {
        bound(cluster).patch(
            PVC,
            "data",
            json!({"status": {"capacity": {"storage": "100Mi"}}}),
        )
    };
    let sidecars = ["external-provisioner", "external-resizer"];
    growing(with_driver(
        pending(),
        "StatefulSet",
        "other",
        "other.example",
        &sidecars,
    ))
    .assert_one_incident("resizer-not-running", AT_PVC);
    let cluster = growing(pending_with(&sidecars));
    cluster.assert_one_incident("resize-not-started", AT_PVC);
    let cluster = cluster.log_file(
        DRIVER_LOG,
        &failed_call("ControllerExpandVolume", PV, "out of space"),
    );
    assert_eq!(
        cluster.diagnose(PVC, "data").causes[0].id,
        "backend-out-of-space"
    );
}

#[test]
fn a_released_volume_is_a_fault_only_if_it_should_be_deleted() {
    let released = |policy| {
        bound(pending()).without(PVC, "data").patch("PersistentVolume", PV, json!({"spec": {"persistentVolumeReclaimPolicy": policy}, "status": {"phase": "Released", "lastPhaseTransitionTime": ago(600)}}))
    };
    released("Retain").assert_no_incidents();
    for (error, cause, root) in [
        ("dataset is busy", "volume-delete-failed", AT_PV),
        ("401: Unauthorized", "provisioner-auth", AT_CONTROLLER),
    ] {
        released("Delete")
            .warning("PersistentVolume", PV, "VolumeFailedDelete", error)
            .patch("Event", &format!("{PV}.VolumeFailedDelete"), json!({"metadata": {"namespace": "default"}, "involvedObject": {"namespace": null}}))
            .assert_one_incident(cause, root);
    }
}

#[test]
fn a_terminating_pod_is_held_only_by_its_own_volume() {
    let cause = |volume| {
        let cluster = using(bound(pending()), "web-1-a")
            .patch(
                "Pod",
                "web-1-a",
                json!({"metadata": {"deletionTimestamp": ago(600)}}),
            )
            .log_file(
                PLUGIN_LOG,
                &failed_call("NodeUnpublishVolume", volume, "target is busy"),
            );
        cluster.diagnose("Pod", "web-1-a").causes[0].id.clone()
    };
    assert_eq!(cause(PV), "volume-unmount-failed");
    assert_eq!(cause("other"), "unexplained");
}

#[test]
fn the_path_that_a_driver_misses_is_compared_with_that_of_the_pv() {
    let cluster = |parent| {
        bound(pending())
            .patch("PersistentVolume", PV, json!({"spec": {"csi": {"volumeAttributes": {"share": format!("/mnt/tank/old/{PV}")}}}}))
            .patch(PVC, "data", json!({"status": {"capacity": {"storage": "100Mi"}}}))
            .warning(PVC, "data", "VolumeResizeFailed", &format!("tank/{parent}/{PV} does not exist"))
    };
    cluster("new").assert_one_incident("volume-path-differs", AT_PVC);
    cluster("old").assert_one_incident("resize-failed", AT_PVC);
}

#[test]
fn an_fs_group_is_advised_only_if_it_is_not_set_and_the_volume_gets_it() {
    for (group, policy, is_advised) in [
        (json!(null), "File", true),
        (json!(568), "File", false),
        (json!(null), "ReadWriteOnceWithFSType", false),
    ] {
        let cause = using(bound(pending()), "web-1-a")
            .patch(
                "CSIDriver",
                DRIVER,
                json!({"spec": {"fsGroupPolicy": policy}}),
            )
            .container(
                "web",
                json!({"volumeMounts": [{"name": "data", "mountPath": "/data"}]}),
            )
            .patch(
                "Pod",
                "web-1-a",
                json!({"spec": {"securityContext": {"fsGroup": group}}}),
            )
            .crashing("web")
            .log(
                "web",
                "mkdir: cannot create directory '/data/a': Permission denied",
            )
            .assert_one_incident("permission-denied-volume", "Deployment/web");
        assert_eq!(advises(&cause, "runAsUser or fsGroup"), is_advised);
    }
}
