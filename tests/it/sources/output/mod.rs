//! What the commands and the console print about a dump with broken files or unusual text.

mod alert_clusters;
mod cluster_text;
mod embedded_files;
mod skipped_files;

use std::{fs, path::Path, process::Command};

use serde_json::{Value, json};

use crate::common::run::Run;

/// A dump in a temporary directory.
struct Files(tempfile::TempDir);

impl Files {
    /// Writes two ready nodes, a bound PVC, an event and a pod.
    fn with_pod(pod: &Value) -> Self {
        let node = |name: &str| {
            json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "uid": name}, "status": {
                "allocatable": {"cpu": "8", "memory": "32Gi", "pods": "110"},
                "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": "2026-01-10T00:00:00Z"}],
            }})
        };
        let claim = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim",
            "metadata": {"name": "data", "namespace": "shop"},
            "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
            "status": {"phase": "Bound"}});
        let event = json!({"apiVersion": "v1", "kind": "Event", "metadata": {"name": "e", "namespace": "shop"}});
        let items = json!([node("n1"), node("n2"), claim, event, pod]);
        let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
        let files = Self(tempfile::tempdir().unwrap());
        files.write("all.json", &list.to_string());
        files
    }

    fn path(&self) -> &Path {
        self.0.path()
    }

    fn write(&self, name: &str, text: &str) {
        let file = self.path().join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
    }

    fn run(&self, args: &[&str]) -> Run {
        let home = tempfile::tempdir().unwrap();
        Run::of(
            Command::new(env!("CARGO_BIN_EXE_redbutton"))
                .args(args)
                .arg("--dump")
                .arg(self.path())
                .env_clear()
                .env("HOME", home.path()),
        )
    }
}

fn running_pod(name: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": name, "namespace": "shop", "uid": "p1", "creationTimestamp": "2026-01-02T00:00:00Z"},
        "spec": {"nodeName": "n1", "containers": [{"name": "web", "image": "registry.example/web:1"}]},
        "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}],
            "containerStatuses": [{"name": "web", "ready": true, "state": {"running": {}}}]}})
}

fn crashing_pod(name: &str) -> Value {
    let mut pod = running_pod(name);
    pod["status"] = json!({"phase": "Running", "containerStatuses": [{
        "name": "web", "ready": false, "restartCount": 5,
        "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"exitCode": 1, "reason": "Error"}},
    }]});
    pod
}
