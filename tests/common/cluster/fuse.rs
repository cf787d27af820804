//! A pod with a sidecar that mounts with rclone.

use serde_json::{Value, json};

use super::{Cluster, ago};

pub const MOUNT: &str = "rclone mount cloud: /media/cloud --allow-other";
pub const TAKEN: &str = "CRITICAL: Fatal error: failed to mount FUSE fs: directory already mounted, use --allow-non-empty to mount anyway";
pub const NO_MOUNT_POINT: &str = "CRITICAL: Fatal error: failed to mount FUSE fs: cannot open: /media/cloud: open /media/cloud: no such file or directory";
pub const APP_PROPAGATION: &str = "/containers/0/volumeMounts/0/mountPropagation";
pub const SIDECAR_PROPAGATION: &str = "/containers/1/volumeMounts/0/mountPropagation";
pub const POD: &str = "api-1-a";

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

    pub fn with_statuses(&self, mut app: Value, mut sidecar: Value) -> Cluster {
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

pub fn running(seconds: i64) -> Value {
    json!({"ready": true, "state": {"running": {"startedAt": ago(seconds)}}})
}

pub fn restarting(code: i32) -> Value {
    let end = json!({"exitCode": code, "reason": if code == 0 { "Completed" } else { "Error" }, "finishedAt": ago(60)});
    json!({"restartCount": 5, "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": {"terminated": end}})
}
