//! A healthy namespace, `shop`, in which `web` calls `api`, and ways to break it.

pub mod fuse;
pub mod noise;
pub mod steps;
pub mod storage;
pub mod wording;

use std::path::Path;

use redbutton::internal::{
    config::profile,
    domain::{ObjectRef, Time},
    insight::{
        diagnosis::{Cause, Diagnosis, DiagnosisInput, diagnose},
        incidents::{Scan, survey},
    },
    sources::dump,
};
use serde_json::{Value, json};

use crate::common::{cluster::noise::Noise, runbooks::runbooks};

fn now() -> Time {
    Cluster::NOW.parse().unwrap()
}

/// Returns the time `seconds` before the scan.
pub fn ago(seconds: i64) -> String {
    (now() - jiff::SignedDuration::from_secs(seconds)).to_string()
}

/// Returns a patch that gives an object this controller.
pub fn owned_by(kind: &str, name: &str) -> Value {
    let owner =
        json!({"kind": kind, "name": name, "uid": format!("{kind}-{name}"), "controller": true});
    json!({"metadata": {"ownerReferences": [owner]}})
}

/// Objects and logs.
#[derive(Clone)]
pub struct Cluster {
    objects: Vec<Value>,
    logs: Vec<(String, String)>,
    /// The kubelet's statistics of volumes.
    volumes: Vec<Value>,
}

impl Cluster {
    /// The time of the scan.
    pub const NOW: &str = "2026-03-01T12:00:00Z";

    pub fn healthy() -> Self {
        let node = json!({"status": {
            "allocatable": {"cpu": "8", "memory": "32Gi", "pods": "110"},
            "conditions": [{"type": "Ready", "status": "True"}],
        }});
        let empty = Self {
            objects: Vec::new(),
            logs: Vec::new(),
            volumes: Vec::new(),
        };
        empty
            .add("v1", "Node", "n1", node)
            .application("api", json!([]))
            .application(
                "web",
                json!([{"name": "API_URL", "value": "http://api:80/v1"}]),
            )
    }

    /// A Deployment with its ReplicaSet, its ready pod `NAME-1-a`, and its Service.
    pub fn application(self, name: &str, env: Value) -> Self {
        let labels = json!({"app": name});
        let spec = json!({"nodeName": "n1", "restartPolicy": "Always", "containers": [{
            "name": "app", "image": "registry.example/app:1", "env": env,
            "ports": [{"name": "http", "containerPort": 8080}],
            "readinessProbe": {"httpGet": {"path": "/ready", "port": 8080}},
        }]});
        let owned = |kind: &str, name: &str| json!([{"kind": kind, "name": name, "uid": format!("{kind}-{name}"), "controller": true}]);
        let workload = |owners: Value| {
            json!({
                "metadata": {"ownerReferences": owners},
                "spec": {"replicas": 1, "template": {"metadata": {"labels": labels}, "spec": spec}},
                "status": {"replicas": 1, "readyReplicas": 1, "updatedReplicas": 1},
            })
        };
        let set = format!("{name}-1");
        let pod = json!({
            "metadata": {"labels": labels, "ownerReferences": owned("ReplicaSet", &set)},
            "spec": spec,
            "status": {
                "phase": "Running",
                "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": ago(3000)}],
                "containerStatuses": [{"name": "app", "ready": true, "state": {"running": {"startedAt": ago(3000)}}}],
            },
        });
        let service = json!({"spec": {
            "selector": labels, "clusterIP": format!("10.96.0.{}", name.as_bytes()[0]),
            "ports": [{"name": "http", "port": 80, "targetPort": 8080}],
        }});
        self.add("apps/v1", "Deployment", name, workload(json!([])))
            .add(
                "apps/v1",
                "ReplicaSet",
                &set,
                workload(owned("Deployment", name)),
            )
            .add("v1", "Pod", &format!("{set}-a"), pod)
            .add("v1", "Service", name, service)
    }

    /// Adds an object that is an hour old.
    pub fn add(mut self, api: &str, kind: &str, name: &str, body: Value) -> Self {
        let mut object = json!({"apiVersion": api, "kind": kind, "metadata": {
            "name": name, "uid": format!("{kind}-{name}"), "creationTimestamp": ago(3600),
        }});
        if !matches!(
            kind,
            "Node"
                | "PersistentVolume"
                | "StorageClass"
                | "APIService"
                | "ClusterSecretStore"
                | "CSINode"
                | "CSIDriver"
                | "CertificateSigningRequest"
        ) {
            object["metadata"]["namespace"] = "shop".into();
        }
        merge(&mut object, &body);
        self.objects.push(object);
        self
    }

    /// Adds a changed copy of an object. The patch gives it a name and a UID of its own.
    pub fn add_copy(mut self, mut object: Value, patch: &Value) -> Self {
        merge(&mut object, patch);
        self.objects.push(object);
        self
    }

    pub fn object(&self, kind: &str, name: &str) -> &Value {
        let mut objects = self.objects.iter();
        objects
            .find(|object| object["kind"] == kind && object["metadata"]["name"] == name)
            .unwrap()
    }

    /// Adds a manifest, or replaces the spec of its object and merges the rest.
    pub fn apply(self, manifest: Value) -> Self {
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        let kind = text(&manifest["kind"]);
        let name = text(&manifest["metadata"]["name"]);
        if !self
            .objects
            .iter()
            .any(|object| object["kind"] == kind && object["metadata"]["name"] == name)
        {
            return self.add(&text(&manifest["apiVersion"]), &kind, &name, manifest);
        }
        self.patch(&kind, &name, json!({"spec": null}))
            .patch(&kind, &name, manifest)
    }

    /// Changes an object as a JSON merge patch does.
    pub fn patch(mut self, kind: &str, name: &str, patch: Value) -> Self {
        let mut objects = self.objects.iter_mut();
        merge(
            objects
                .find(|object| object["kind"] == kind && object["metadata"]["name"] == name)
                .unwrap(),
            &patch,
        );
        self
    }

    /// Changes the container of an application, in its template and its pod.
    pub fn container(mut self, name: &str, patch: Value) -> Self {
        let matching = self.objects.iter_mut().filter(|object| {
            object["metadata"]["name"]
                .as_str()
                .unwrap()
                .starts_with(name)
        });
        for object in matching {
            let paths = ["/spec/template/spec/containers/0", "/spec/containers/0"];
            if let Some(path) = paths
                .into_iter()
                .find(|path| object.pointer(path).is_some())
            {
                merge(object.pointer_mut(path).unwrap(), &patch);
            }
        }
        self
    }

    pub fn without(mut self, kind: &str, name: &str) -> Self {
        self.objects
            .retain(|object| object["kind"] != kind || object["metadata"]["name"] != name);
        self
    }

    /// Sets the container status of an application's pod. The pod is ready if the container is.
    pub fn status(self, name: &str, mut status: Value) -> Self {
        status["name"] = "app".into();
        let ready = status["ready"] == true;
        let condition = json!({"type": "Ready", "status": if ready { "True" } else { "False" }});
        self.patch(
            "Pod",
            &format!("{name}-1-a"),
            json!({"status": {"conditions": [condition], "containerStatuses": [status]}}),
        )
        .patch(
            "Deployment",
            name,
            json!({"status": {"readyReplicas": i32::from(ready)}}),
        )
    }

    /// Makes an application crash with exit code 1.
    pub fn crashing(self, name: &str) -> Self {
        self.status(name, json!({
            "restartCount": 5,
            "state": {"waiting": {"reason": "CrashLoopBackOff"}},
            "lastState": {"terminated": {"reason": "Error", "exitCode": 1, "startedAt": ago(70), "finishedAt": ago(60)}},
        }))
    }

    /// Adds a Warning event that occurred five times, most recently a few seconds ago.
    pub fn warning(self, kind: &str, name: &str, reason: &str, message: &str) -> Self {
        let event = json!({
            "involvedObject": {"kind": kind, "name": name, "namespace": "shop"},
            "type": "Warning", "reason": reason, "message": message, "count": 5,
            "firstTimestamp": ago(50), "lastTimestamp": ago(5),
        });
        self.add("v1", "Event", &format!("{name}.{reason}"), event)
    }

    /// Adds the current log of an application.
    pub fn log(self, name: &str, text: &str) -> Self {
        self.log_file(&format!("{name}-1-a/app.log"), text)
    }

    pub fn log_file(mut self, path: &str, text: &str) -> Self {
        self.logs.push((path.into(), text.into()));
        self
    }

    /// Has the kubelet of `n1` report a PVC as this many percent full.
    pub fn using(mut self, pvc: &str, percent: u64) -> Self {
        let reference = json!({"namespace": "shop", "name": pvc});
        self.volumes.push(json!({
            "name": pvc, "pvcRef": reference, "time": ago(5),
            "capacityBytes": 100 << 20, "usedBytes": percent << 20, "availableBytes": (100 - percent) << 20,
        }));
        self
    }

    /// Writes the objects, the logs and the statistics as a dump.
    pub fn write(&self, folder: &Path) {
        let list = json!({"apiVersion": "v1", "kind": "List", "items": self.objects});
        std::fs::write(folder.join("objects.json"), list.to_string()).unwrap();
        if !self.volumes.is_empty() {
            let pod =
                json!({"podRef": {"namespace": "shop", "name": "any"}, "volume": self.volumes});
            let summary = json!({"node": {"nodeName": "n1"}, "pods": [pod]});
            std::fs::create_dir_all(folder.join("usage")).unwrap();
            std::fs::write(folder.join("usage/stats-n1.json"), summary.to_string()).unwrap();
        }
        for (path, text) in &self.logs {
            let file = folder.join("logs/shop").join(path);
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, text).unwrap();
        }
    }

    pub fn with_case<T>(&self, work: impl FnOnce(&DiagnosisInput<'_>) -> T) -> T {
        let folder = tempfile::tempdir().unwrap();
        self.write(folder.path());
        let read = dump::read(folder.path()).unwrap();
        assert_eq!(read.skipped.len(), 0, "{:?}", read.skipped);
        work(&DiagnosisInput {
            inventory: &read.inventory,
            logs: &read.logs,
            runbooks: runbooks(),
            profile: &profile("neutral").unwrap(),
            now: now(),
        })
    }

    pub fn scan(&self) -> Scan {
        let scan = self.with_case(survey);
        for incident in &scan.incidents {
            self.assert_wording(&scan.diagnoses[&incident.subject]);
        }
        scan
    }

    pub fn diagnose(&self, kind: &str, name: &str) -> Diagnosis {
        let subject = ObjectRef::new(kind, "shop", name);
        let diagnosis = self.with_case(|case| diagnose(case, &subject).unwrap());
        self.assert_wording(&diagnosis);
        diagnosis
    }

    fn assert_wording(&self, diagnosis: &Diagnosis) {
        if let Some(cause) = diagnosis.first().filter(|_| diagnosis.fault) {
            assert_eq!(wording::faults(cause, &self.objects), [""; 0]);
        }
    }

    fn with_noise(&self) -> Self {
        let mut noisy = self.clone();
        let mut noise = Noise::new(json!([self.objects, self.logs]).to_string().len() as u64);
        noisy.objects.extend(noise.old_events(&self.objects));
        for (path, log) in &mut noisy.logs {
            *log = noise.add_to_log(path, log);
        }
        noisy
    }

    /// Asserts that there is exactly one incident, with this cause and this root (`Kind/name`), and
    /// that the cause stays first amid [`Noise`] and names nothing that does not exist. Returns its cause.
    #[track_caller]
    pub fn assert_one_incident(&self, cause: &str, root: &str) -> Cause {
        let scan = self.scan();
        let found = scan.incidents.iter().map(|incident| {
            (
                &*incident.cause,
                format!("{}/{}", incident.root.kind, incident.root.key.name),
            )
        });
        assert_eq!(
            found.collect::<Vec<_>>(),
            [(cause, root.to_owned())],
            "{:#?}",
            scan.incidents
        );
        let noisy = self.with_noise().scan().incidents;
        assert_eq!(
            noisy.first().map(|incident| &*incident.cause),
            Some(cause),
            "with noise: {noisy:#?}"
        );
        let first = scan.diagnoses[&scan.incidents[0].subject].causes[0].clone();
        for text in [&first.title, &first.why]
            .into_iter()
            .chain(&first.fix.steps)
        {
            assert!(
                !text.contains(['<', '{']),
                "unfilled placeholder in: {text}"
            );
        }
        assert_eq!(steps::invented(&first, &self.objects), [""; 0]);
        first
    }

    #[track_caller]
    pub fn assert_no_incidents(&self) {
        let incidents = self.scan().incidents;
        assert!(incidents.is_empty(), "{incidents:#?}");
    }
}

fn merge(target: &mut Value, patch: &Value) {
    let (Some(existing), Some(fields)) = (target.as_object_mut(), patch.as_object()) else {
        return target.clone_from(patch);
    };
    for (name, value) in fields {
        if value.is_null() {
            existing.remove(name);
        } else {
            merge(existing.entry(name).or_insert(Value::Null), value);
        }
    }
}
