//! The storage and the user's tools, and the bytes in the volumes. Nothing here runs the program.

use std::{
    fs,
    os::unix::fs::{PermissionsExt, symlink},
    path::{Path, PathBuf},
};

use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::{
    node::{Node, eventually, text},
    support::question::COOL_DOWN_SECONDS,
};

/// The name of the file in each volume.
pub const FILE: &str = "bytes";

/// A StorageClass that deletes a volume with its PVC. What was made with it goes when it is dropped.
pub struct Stage<'a> {
    pub node: &'a Node,
    /// The name of the StorageClass, and the start of the names of the namespaces.
    pub name: String,
}

/// A file that was written to a volume.
#[derive(Clone, Debug)]
pub struct Written {
    pub pv: String,
    pub file: PathBuf,
    pub checksum: String,
}

impl Written {
    /// Whether the storage still has the same bytes.
    pub fn is_intact(&self) -> bool {
        fs::read(&self.file).is_ok_and(|bytes| checksum(&bytes) == self.checksum)
    }

    pub fn wait_until_deleted(&self) {
        eventually(|| match self.file.exists() {
            true => Err(format!("{self:?} still exists")),
            false => Ok(()),
        });
    }
}

fn checksum(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}

impl<'a> Stage<'a> {
    pub fn new(node: &'a Node) -> Self {
        let name = format!("kept-{:04x}", fastrand::u16(..));
        let stage = Self { node, name };
        let config = format!("[glass]\ncool-down-seconds = {COOL_DOWN_SECONDS}\n");
        stage.write("redbutton/config.toml", &config);
        let path = std::env::var_os("PATH").unwrap();
        let mut kubectls = std::env::split_paths(&path).map(|folder| folder.join("kubectl"));
        fs::create_dir(stage.path("bin")).unwrap();
        symlink(
            kubectls.find(|it| it.exists()).unwrap(),
            stage.path("bin/k"),
        )
        .unwrap();
        let class = json!({
            "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": stage.name},
            "provisioner": "kubernetes.io/host-path", "reclaimPolicy": "Delete",
        });
        stage.apply("default", &[class]);
        stage
    }

    /// A path in the user's home.
    pub fn path(&self, name: &str) -> String {
        self.node.home.path().join(name).display().to_string()
    }

    /// Writes a file in the user's home, and returns its path.
    pub fn write(&self, name: &str, content: &str) -> String {
        let path = self.path(name);
        fs::create_dir_all(Path::new(&path).parent().unwrap()).unwrap();
        fs::write(&path, content).unwrap();
        path
    }

    pub fn script(&self, name: &str, body: &str) -> String {
        let path = self.write(name, &format!("#!/bin/sh\nset -e\n{body}\n"));
        fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
        path
    }

    /// Runs a command whose words have no spaces.
    pub fn run(&self, line: &str) -> String {
        let words: Vec<&str> = line.split(' ').collect();
        let output = self.node.run(words[0], &words[1..]);
        assert!(output.status.success(), "{line}: {}", text(&output));
        String::from_utf8(output.stdout).unwrap()
    }

    pub fn manifests(&self, name: &str, objects: &[Value]) -> String {
        let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
        self.write(name, &list.to_string())
    }

    pub fn apply(&self, namespace: &str, objects: &[Value]) {
        let file = self.manifests("applied.json", objects);
        self.run(&format!("kubectl apply -n {namespace} -f {file}"));
    }

    /// Returns an object, or `Null` if it does not exist.
    pub fn get(&self, namespace: &str, object: &str) -> Value {
        let line = format!("kubectl get -n {namespace} {object} -o json --ignore-not-found");
        serde_json::from_str(&self.run(&line)).unwrap_or_default()
    }

    pub fn pv(&self, name: &str) -> Value {
        self.get("default", &format!("pv/{name}"))
    }

    /// Waits until an object has a phase, and returns it.
    pub fn in_phase(&self, namespace: &str, object: &str, phase: &str) -> Value {
        eventually(|| match self.get(namespace, object) {
            found if found["status"]["phase"] == phase => Ok(found),
            found => Err(format!("{object} is not {phase}: {found}")),
        })
    }

    /// Waits until a PVC is bound, and writes random bytes to its empty volume.
    pub fn fill(&self, namespace: &str, pvc: &str) -> Written {
        let pvc = self.in_phase(namespace, &format!("pvc/{pvc}"), "Bound");
        let pv = pvc["spec"]["volumeName"].as_str().unwrap().to_owned();
        let file = Path::new(self.pv(&pv)["spec"]["hostPath"]["path"].as_str().unwrap()).join(FILE);
        assert!(!file.exists(), "PV {pv} is not new");
        let bytes: Vec<u8> = (0..1 << 16).map(|_| fastrand::u8(..)).collect();
        fs::write(&file, &bytes).unwrap();
        let checksum = checksum(&bytes);
        Written { pv, file, checksum }
    }

    /// Starts a pod that reads the file of a PVC.
    pub fn start_reader(&self, namespace: &str, pvc: &str) {
        let mut spec = pod_spec(&["sha256sum", &format!("/data/{FILE}")], Some(pvc));
        spec["restartPolicy"] = "Never".into();
        let metadata = json!({"name": format!("read-{pvc}")});
        let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec});
        // A pod is refused until its namespace has the ServiceAccount.
        eventually(|| match self.get(namespace, "sa/default") {
            Value::Null => Err(format!("{namespace} has no ServiceAccount")),
            _ => Ok(()),
        });
        self.apply(namespace, &[pod]);
    }

    /// Returns the checksum that the reader of a PVC has printed, or its error.
    pub fn read(&self, namespace: &str, pvc: &str) -> String {
        let pod = format!("pod/read-{pvc}");
        eventually(|| {
            let status = self.get(namespace, &pod)["status"].take();
            let has_ended = status["phase"] == "Succeeded" || status["phase"] == "Failed";
            has_ended
                .then_some(())
                .ok_or(format!("{namespace} {pod}: {status}"))
        });
        let log = self.run(&format!("kubectl logs -n {namespace} {pod}"));
        log.replace(&format!("  /data/{FILE}\n"), "")
    }

    pub fn pvc(&self, name: &str) -> Value {
        json!({
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name},
            "spec": {
                "accessModes": ["ReadWriteOnce"], "storageClassName": self.name,
                "resources": {"requests": {"storage": "1Mi"}},
            },
        })
    }

    /// The StatefulSet `db`, which deletes the PVC `data-db-N` when it is scaled down.
    pub fn stateful_set(&self, replicas: u8) -> Value {
        let mut set = workload("StatefulSet", None);
        set["spec"]["replicas"] = replicas.into();
        set["spec"]["podManagementPolicy"] = "Parallel".into();
        set["spec"]["persistentVolumeClaimRetentionPolicy"] = json!({"whenScaled": "Delete"});
        set["spec"]["volumeClaimTemplates"] = json!([self.pvc("data")]);
        set
    }
}

/// A workload `db` that mounts the volume `data`.
pub fn workload(kind: &str, pvc: Option<&str>) -> Value {
    let labels = json!({"app": "db"});
    json!({"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "db"}, "spec": {
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": pod_spec(&["sleep", "86400"], pvc)},
    }})
}

fn pod_spec(command: &[&str], pvc: Option<&str>) -> Value {
    let volume =
        pvc.map(|pvc| json!({"name": "data", "persistentVolumeClaim": {"claimName": pvc}}));
    json!({
        "terminationGracePeriodSeconds": 1,
        "containers": [{
            "name": "main", "image": "localhost/busybox:1", "command": command,
            "volumeMounts": [{"name": "data", "mountPath": "/data"}],
        }],
        "volumes": Vec::from_iter(volume),
    })
}

impl Drop for Stage<'_> {
    fn drop(&mut self) {
        let kubectl = |arguments: &[&str]| self.node.run("kubectl", arguments).stdout;
        let all: Result<Value, _> =
            serde_json::from_slice(&kubectl(&["get", "ns,pv", "-o", "json"]));
        let mut objects = vec![format!("storageclass/{}", self.name)];
        for object in all.unwrap_or_default()["items"]
            .as_array()
            .into_iter()
            .flatten()
        {
            let name = object["metadata"]["name"].as_str().unwrap_or_default();
            if name.starts_with(&self.name) {
                objects.push(format!("namespace/{name}"));
            } else if object["spec"]["storageClassName"] == *self.name {
                objects.push(format!("pv/{name}"));
                if let Some(folder) = object["spec"]["hostPath"]["path"].as_str() {
                    fs::remove_dir_all(folder).ok();
                }
            }
        }
        let objects = objects.iter().map(String::as_str);
        kubectl(&Vec::from_iter(
            ["delete", "--wait=false"].into_iter().chain(objects),
        ));
    }
}
