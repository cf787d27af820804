//! Plays a small cluster through time, with real scans.

mod maintenance;
mod mornings;
mod watching;

use serde_json::{Value, json};

use super::{Bell, IncidentLog, morning};
use crate::{
    domain::{Profile, Time},
    insight::{
        diagnosis::{DiagnosisInput, Runbooks, bundled_runbooks},
        incidents::{Cache, Scan},
    },
    inventory::Keeping,
    sources::dump::{self, Dump},
};

const HOUR: i64 = 3600;

fn at(second: i64) -> Time {
    Time::from_second(1_800_000_000 + second).unwrap()
}

/// The node `n1` with the Deployments `api`, `feeds` and `db` in the namespace `shop`, and a console.
struct Day {
    objects: Vec<Value>,
    keeping: Keeping,
    runbooks: Runbooks,
    log: IncidentLog,
    bell: Bell,
    /// Each with its second.
    notices: Vec<(i64, String)>,
    scan: Scan,
}

fn merge(object: &mut Value, patch: &Value) {
    match patch.as_object() {
        Some(fields) if object.is_object() => {
            for (name, value) in fields {
                merge(&mut object[name], value);
            }
        }
        _ => *object = patch.clone(),
    }
}

fn owned_by(kind: &str, name: &str) -> Value {
    json!({"ownerReferences": [{"kind": kind, "name": name, "uid": format!("{kind}-{name}"), "controller": true}]})
}

impl Day {
    /// Returns it after a first look at second 0.
    fn begin() -> Self {
        let mut day = Self {
            objects: Vec::new(),
            keeping: Keeping::default(),
            runbooks: Runbooks::new(bundled_runbooks().unwrap()),
            log: IncidentLog::default(),
            bell: Bell::default(),
            notices: Vec::new(),
            scan: Scan::default(),
        };
        for name in ["shop", "kube-system"] {
            day.put("Namespace", name, json!({}));
        }
        day.node("n1", "True", -9 * HOUR);
        for name in ["api", "feeds", "db"] {
            day.deploy(name);
        }
        for name in ["data", "spare"] {
            day.volume(name, name);
        }
        let volumes = json!({"spec": {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}});
        day.put("Pod", "db", volumes.clone());
        day.put("Deployment", "db", json!({"spec": {"template": volumes}}));
        day.put(
            "CronJob",
            "export",
            json!({"spec": {"schedule": "0 0 29 2 *"}}),
        );
        day.job("export-0", "Complete", -HOUR);
        day.look(0);
        day
    }

    /// Patches an object, which it adds if it has to.
    fn put(&mut self, kind: &str, name: &str, patch: Value) {
        let is_it = |object: &Value| object["kind"] == kind && object["metadata"]["name"] == name;
        let position = self.objects.iter().position(is_it).unwrap_or_else(|| {
            let api = match kind {
                "Deployment" | "ReplicaSet" => "apps/v1",
                "Job" | "CronJob" => "batch/v1",
                _ => "v1",
            };
            let mut metadata = json!({"name": name, "uid": format!("{kind}-{name}"), "creationTimestamp": at(-10 * HOUR)});
            if !matches!(kind, "Node" | "Namespace" | "PersistentVolume") {
                metadata["namespace"] = "shop".into();
            }
            self.objects.push(json!({"apiVersion": api, "kind": kind, "metadata": metadata}));
            self.objects.len() - 1
        });
        merge(&mut self.objects[position], &patch);
    }

    fn delete(&mut self, kind: &str, name: &str) {
        self.objects
            .retain(|object| object["kind"] != kind || object["metadata"]["name"] != name);
    }

    fn node(&mut self, name: &str, ready: &str, since: i64) {
        let condition = json!({"type": "Ready", "status": ready, "lastTransitionTime": at(since)});
        let size = json!({"cpu": "8", "memory": "32Gi", "pods": "110"});
        self.put(
            "Node",
            name,
            json!({"status": {"conditions": [condition], "allocatable": size}}),
        );
    }

    fn deploy(&mut self, name: &str) {
        let spec = json!({"nodeName": "n1", "restartPolicy": "Always", "containers": [{"name": "app", "image": "app:1"}]});
        let workload = json!({"replicas": 1, "template": {"spec": spec}});
        self.put("Deployment", name, json!({"spec": workload}));
        self.put(
            "ReplicaSet",
            name,
            json!({"metadata": owned_by("Deployment", name), "spec": workload}),
        );
        self.put(
            "Pod",
            name,
            json!({"metadata": owned_by("ReplicaSet", name), "spec": spec}),
        );
        self.run(name, -8 * HOUR, 0, Value::Null);
    }

    fn set_status(&mut self, name: &str, since: i64, mut status: Value) {
        status["name"] = "app".into();
        let is_ready = status["ready"] == true;
        let word = if is_ready { "True" } else { "False" };
        let conditions = ["Ready", "ContainersReady"]
            .map(|kind| json!({"type": kind, "status": word, "lastTransitionTime": at(since)}));
        self.put("Pod", name, json!({"status": {"phase": "Running", "conditions": conditions, "containerStatuses": [status]}}));
        let counts =
            json!({"replicas": 1, "updatedReplicas": 1, "readyReplicas": i32::from(is_ready)});
        for kind in ["Deployment", "ReplicaSet"] {
            self.put(kind, name, json!({"status": counts}));
        }
    }

    /// Makes a pod ready. `last` is how its previous run has ended.
    fn run(&mut self, name: &str, since: i64, restarts: i32, last: Value) {
        let state = json!({"running": {"startedAt": at(since)}});
        self.set_status(name, since, json!({"ready": true, "restartCount": restarts, "state": state, "lastState": {"terminated": last}}));
    }

    fn back_off(&mut self, name: &str, restarts: i32, [started, ended]: [i64; 2]) {
        let state = json!({"waiting": {"reason": "CrashLoopBackOff"}});
        let last = json!({"terminated": crash([started, ended])});
        self.set_status(
            name,
            ended,
            json!({"ready": false, "restartCount": restarts, "state": state, "lastState": last}),
        );
    }

    fn volume(&mut self, pvc: &str, pv: &str) {
        let uid = format!("claim-of-{pv}");
        let claim = json!({"metadata": {"uid": uid}, "spec": {"volumeName": pv}, "status": {"phase": "Bound"}});
        self.put("PersistentVolumeClaim", pvc, claim);
        let spec = json!({"persistentVolumeReclaimPolicy": "Delete", "claimRef": {"namespace": "shop", "name": pvc, "uid": uid}});
        self.put(
            "PersistentVolume",
            pv,
            json!({"spec": spec, "status": {"phase": "Bound"}}),
        );
    }

    fn destroy_volume(&mut self, name: &str) {
        self.delete("PersistentVolumeClaim", name);
        self.delete("PersistentVolume", name);
    }

    fn job(&mut self, name: &str, result: &str, second: i64) {
        let condition = json!({"type": result, "status": "True", "lastTransitionTime": at(second)});
        let status = match result {
            "Complete" => {
                json!({"succeeded": 1, "completionTime": at(second), "conditions": [condition]})
            }
            _ => json!({"failed": 1, "conditions": [condition]}),
        };
        self.put(
            "Job",
            name,
            json!({"metadata": owned_by("CronJob", "export"), "status": status}),
        );
        self.put(
            "Job",
            name,
            json!({"metadata": {"creationTimestamp": at(second)}}),
        );
    }

    fn dump(&self) -> Dump {
        let file = tempfile::NamedTempFile::with_suffix(".json").unwrap();
        let list = json!({"apiVersion": "v1", "kind": "List", "items": self.objects});
        std::fs::write(&file, list.to_string()).unwrap();
        let mut dump = dump::read(file.path()).unwrap();
        dump.inventory.set_keeping(self.keeping.clone());
        dump
    }

    /// Does what a console does at a scan and the tick after it.
    fn look(&mut self, second: i64) {
        let now = at(second);
        let Dump {
            mut inventory,
            logs,
            ..
        } = self.dump();
        let profile = Profile::default();
        inventory.set_lost_volumes(self.log.lost_volumes());
        let input = DiagnosisInput {
            inventory: &inventory,
            logs: &logs,
            runbooks: &self.runbooks,
            profile: &profile,
            now,
        };
        self.scan = Cache::parallel().scan_without_losses(&input, &[]);
        self.log
            .follow(&mut self.scan, (&inventory, &profile), second == 0, now);
        self.log.watch([now; 2]);
        self.log.compare(&inventory, at(0), false, now);
        self.log.conclude(&self.scan, (&inventory, &[]), true, now);
        let titles = self.bell.ring(&mut self.log, now).into_iter();
        self.notices.extend(titles.map(|title| (second, title)));
    }

    fn looks<const N: usize>(&mut self, seconds: [i64; N]) {
        seconds.into_iter().for_each(|second| self.look(second));
    }

    /// Returns the name of each entry's root, with its ending.
    fn entries(&self) -> Vec<String> {
        let own = self.log.episodes.iter().filter(|episode| !episode.merged);
        own.map(|episode| {
            let state = episode.ended.map_or("open", |_| episode.outcome());
            format!("{} {state}", episode.objects[0][2])
        })
        .collect()
    }

    fn rang(&self) -> Vec<i64> {
        self.notices.iter().map(|(second, _)| *second).collect()
    }

    fn morning(&self, second: i64) -> Vec<String> {
        let lines = morning(&self.log, &self.dump().inventory, None, [at(0), at(second)]);
        lines
            .iter()
            .map(|line| format!("{} {}", line.kind.symbol(), line.sentence()))
            .collect()
    }
}

fn crash([started, ended]: [i64; 2]) -> Value {
    json!({"reason": "Error", "exitCode": 1, "startedAt": at(started), "finishedAt": at(ended)})
}

/// How the runtime reports a container that it finds gone after a reboot.
fn vanished(second: i64) -> Value {
    json!({"reason": "Unknown", "exitCode": 255, "startedAt": at(-8 * HOUR), "finishedAt": at(second)})
}
