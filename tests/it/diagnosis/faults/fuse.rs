//! A sidecar that mounts with rclone for the application in its pod.

use serde_json::{Value, json};

use crate::diagnosis::faults::cluster::{Cluster, ago};

pub const MOUNT: &str = "rclone mount cloud: /media/cloud --allow-other";
pub const TAKEN: &str = "CRITICAL: Fatal error: failed to mount FUSE fs: directory already mounted, use --allow-non-empty to mount anyway";
pub const NO_MOUNT_POINT: &str = "CRITICAL: Fatal error: failed to mount FUSE fs: cannot open: /media/cloud: open /media/cloud: no such file or directory";
pub const APP_PROPAGATION: &str = "/containers/0/volumeMounts/0/mountPropagation";
pub const SIDECAR_PROPAGATION: &str = "/containers/1/volumeMounts/0/mountPropagation";
const API: &str = "Deployment/api";
const POD: &str = "api-1-a";

/// The pod spec of `api`.
pub struct Spec(Value);

impl Spec {
    pub fn with_script(script: &str) -> Self {
        let mounts = |mode: &str| json!([{"name": "media", "mountPath": "/media", "subPath": "", "mountPropagation": mode}]);
        Self(json!({
            "containers": [{
                "name": "app", "image": "app:1", "ports": [{"containerPort": 8080}],
                "securityContext": {"runAsUser": 1000}, "volumeMounts": mounts("HostToContainer"),
            }, {
                "name": "cloud", "image": "rclone:1", "command": ["sh", "-c"], "args": [script],
                "securityContext": {"privileged": true}, "volumeMounts": mounts("Bidirectional"),
            }],
            "volumes": [{"name": "media", "emptyDir": {}}],
        }))
    }

    pub fn working() -> Self {
        Self::with_script(MOUNT)
    }

    pub fn set(mut self, pointer: &str, value: impl Into<Value>) -> Self {
        let (parent, key) = pointer.rsplit_once('/').unwrap();
        self.0.pointer_mut(parent).unwrap()[key] = value.into();
        self
    }

    pub fn running(&self) -> Cluster {
        self.with_statuses(running(3000), running(2999))
    }

    pub fn crashing(&self, log: &str) -> Cluster {
        self.with_statuses(running(3000), restarting(1))
            .log_file("api-1-a/cloud.log", &format!("{log}\n"))
    }

    pub fn stuck(&self) -> Cluster {
        let ended = json!({"state": {"terminated": {"exitCode": 143, "reason": "Error", "finishedAt": ago(420)}}});
        let deleted =
            json!({"metadata": {"deletionTimestamp": ago(400)}, "status": {"phase": "Failed"}});
        self.with_statuses(ended.clone(), ended)
            .patch("Pod", POD, deleted)
    }

    fn with_statuses(&self, mut app: Value, mut sidecar: Value) -> Cluster {
        let template = json!({"spec": {"template": {"spec": self.0}}});
        (app["name"], sidecar["name"]) = ("app".into(), "cloud".into());
        Cluster::healthy()
            .status(
                "api",
                json!({"ready": app["ready"] == true && sidecar["ready"] == true}),
            )
            .patch(
                "Pod",
                POD,
                json!({"spec": self.0, "status": {"containerStatuses": [app, sidecar]}}),
            )
            .patch("ReplicaSet", "api-1", template.clone())
            .patch("Deployment", "api", template)
    }
}

fn running(seconds: i64) -> Value {
    json!({"ready": true, "state": {"running": {"startedAt": ago(seconds)}}})
}

fn restarting(code: i32) -> Value {
    let end = json!({"exitCode": code, "reason": if code == 0 { "Completed" } else { "Error" }, "finishedAt": ago(60)});
    json!({"restartCount": 5, "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": {"terminated": end}})
}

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
