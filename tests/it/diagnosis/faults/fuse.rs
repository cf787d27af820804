//! A sidecar that mounts with rclone for the application in its pod.

use serde_json::{Value, json};

use crate::common::cluster::{
    Cluster, ago,
    fuse::{
        APP_PROPAGATION, MOUNT, NO_MOUNT_POINT, POD, SIDECAR_PROPAGATION, Spec, TAKEN, restarting,
        running,
    },
};

const API: &str = "Deployment/api";

/// Asserts that the one incident has this cause, and a step with these words.
#[track_caller]
fn assert_advice(cluster: &Cluster, cause: &str, words: &str) {
    let steps = cluster.assert_one_incident(cause, API).fix.steps.join("\n");
    assert!(steps.contains(words), "{steps}");
}

fn host_path() -> Value {
    json!([{"name": "media", "hostPath": {"path": "/var/lib/kubelet"}}])
}

#[test]
fn both_sides_need_propagation() {
    Spec::working().running().assert_no_incidents();
    for (side, words) in [
        (
            APP_PROPAGATION,
            "HostToContainer on the mount of volume media in app",
        ),
        (
            SIDECAR_PROPAGATION,
            "Bidirectional on the mount of volume media in cloud",
        ),
    ] {
        let spec = Spec::working().set(side, "None");
        assert_advice(&spec.running(), "mount-propagation", words);
    }
}

#[test]
fn an_application_that_starts_after_the_mount_inherits_it() {
    let spec = Spec::working().set(APP_PROPAGATION, "None");
    spec.with_statuses(running(2000), running(3000))
        .assert_no_incidents();
}

#[test]
fn other_users_of_bidirectional_mounts_are_healthy() {
    let other = |script| Spec::with_script(script).set(APP_PROPAGATION, "None");
    let node_plugin =
        other("csi-rclone --endpoint unix:///csi/csi.sock").set("/volumes", host_path());
    let docker = other("dockerd").set("/containers/1/image", "docker:dind");
    let copy = other("rclone sync cloud: /media/cloud").set(SIDECAR_PROPAGATION, "None");
    for spec in [node_plugin, docker, copy] {
        spec.running().assert_no_incidents();
    }
}

#[test]
fn the_mount_point_must_be_on_a_volume_of_both() {
    let sub_path = |path: &str| Spec::working().set("/containers/0/volumeMounts/0/subPath", path);
    let unmounted = || Spec::working().set("/containers/0/volumeMounts", json!([]));
    for (spec, words) in [
        (
            Spec::with_script("rclone mount cloud: /data"),
            "below an emptyDir",
        ),
        (unmounted(), "all of volume media"),
        (sub_path("cloud/films"), "all of volume media"),
    ] {
        assert_advice(&spec.running(), "mount-propagation", words);
    }
    for spec in [
        sub_path("cloud"),
        unmounted().set("/volumes", host_path()),
        Spec::with_script("rclone mount cloud: /data & mergerfs /data /media/all"),
        Spec::with_script("rclone mount cloud: --cache-dir /cache \\\n /media/cloud --allow-other"),
        Spec::with_script("rclone mount cloud: $TARGET"),
    ] {
        spec.running().assert_no_incidents();
    }
}

#[test]
fn another_user_needs_allow_other() {
    const USER: &str = "/containers/0/securityContext/runAsUser";
    let private = || Spec::with_script("rclone mount cloud: /media/cloud");
    let denied = private()
        .set(USER, Value::Null)
        .with_statuses(restarting(1), running(3000));
    for cluster in [
        private().running(),
        denied.log("api", "ls: /media/cloud: Permission denied\n"),
    ] {
        assert_advice(&cluster, "fuse-allow-other-missing", "exposes");
    }
    for spec in [
        private().set(USER, 0),
        private().set(USER, Value::Null),
        private().set(
            "/containers/1/env",
            json!([{"name": "RCLONE_ALLOW_OTHER", "value": "true"}]),
        ),
        Spec::with_script("rclone mount cloud: /media/cloud $OPTIONS"),
    ] {
        spec.running().assert_no_incidents();
    }
}

#[test]
fn a_taken_mount_point_is_dead_unless_it_is_the_volume() {
    assert_advice(
        &Spec::working().crashing(TAKEN),
        "fuse-mount-dead",
        "umount -l /media/cloud",
    );
    let on_volume = Spec::with_script("rclone mount cloud: /media --allow-other");
    assert_advice(
        &on_volume.crashing(TAKEN),
        "rclone-mount-point-taken",
        "directory below",
    );
}

#[test]
fn the_errors_of_a_mount_point_are_told_apart() {
    for (log, cause) in [
        (NO_MOUNT_POINT, "fuse-mount-point-missing"),
        (
            "fusermount3: failed to access mountpoint /media/cloud: Permission denied",
            "fuse-mount-point-denied",
        ),
        (
            "CRITICAL: Fatal error: \"/media/cloud\" is not empty, use --allow-non-empty",
            "fuse-mount-point-not-empty",
        ),
        (
            "CRITICAL: Failed to create file system for \"cloud:\": didn't find section in config file",
            "rclone-remote-unknown",
        ),
    ] {
        Spec::working()
            .crashing(log)
            .assert_one_incident(cause, API);
    }
}

#[test]
fn only_an_unprivileged_sidecar_is_offered_privileges_and_not_first() {
    for privileged in [true, false] {
        let cause = Spec::working()
            .set("/containers/1/securityContext/privileged", privileged)
            .set(SIDECAR_PROPAGATION, "None")
            .crashing("2026/03/01 11:59:00 NOTICE: mount helper error: fusermount3: fuse device not found\n2026/03/01 11:59:00 CRITICAL: Fatal error: failed to mount FUSE fs: fusermount: exit status 1")
            .assert_one_incident("fuse-device-permission", API);
        let offer = cause
            .fix
            .steps
            .iter()
            .position(|step| step.contains("privileged: true"));
        assert!(
            offer.is_none() == privileged && offer != Some(0),
            "{cause:#?}"
        );
    }
}

#[test]
fn a_daemon_ends_its_container_unless_a_command_follows() {
    for (rest, is_blamed) in [("--daemon", true), ("--daemon; sleep 5", false)] {
        let cause = Spec::with_script(&format!("{MOUNT} {rest}"))
            .with_statuses(running(3000), restarting(0))
            .assert_one_incident("process-exits-cleanly", API);
        assert_eq!(cause.title.contains("--daemon"), is_blamed, "{cause:#?}");
    }
}

#[test]
fn a_dead_mount_holds_a_pod_that_nothing_else_holds() {
    const CAUSE: &str = "dead-mount-blocks-deletion";
    let stuck = || Spec::working().stuck();
    let command = "node/n1 -- chroot /host umount -l";
    let path = "/var/lib/kubelet/pods/Pod-api-1-a/volumes/kubernetes.io~empty-dir/media/cloud";
    assert_advice(&stuck(), CAUSE, command);
    assert_advice(&stuck(), CAUSE, path);
    let deleted = |seconds| json!({"metadata": {"deletionTimestamp": ago(seconds)}});
    stuck()
        .patch("Pod", POD, deleted(30))
        .assert_one_incident(CAUSE, API);
    for cluster in [
        stuck().patch("Pod", POD, deleted(5)),
        stuck().patch(
            "Pod",
            POD,
            json!({"metadata": {"finalizers": ["example.com/hold"]}}),
        ),
        stuck().patch(
            "Node",
            "n1",
            json!({"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}),
        ),
        Spec::working().running().patch("Pod", POD, deleted(400)),
        Spec::working().set("/volumes", host_path()).stuck(),
    ] {
        let causes = cluster.diagnose("Pod", POD).causes;
        assert!(causes.iter().all(|cause| cause.id != CAUSE), "{causes:#?}");
    }
}

#[test]
fn a_deleted_pvc_leads_to_the_dead_mount_and_warns_first() {
    let volumes = json!([{"name": "media", "emptyDir": {}}, {"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]);
    let pvc = json!({"metadata": {"deletionTimestamp": ago(400), "finalizers": ["kubernetes.io/pvc-protection"]}, "status": {"phase": "Bound"}});
    let cause = Spec::working()
        .set("/volumes", volumes)
        .stuck()
        .add("v1", "PersistentVolumeClaim", "data", pvc)
        .assert_one_incident("dead-mount-blocks-deletion", API);
    assert!(cause.fix.summary.contains("Retain"), "{cause:#?}");
}
