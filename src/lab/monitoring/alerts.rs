//! The alerting rules of the lab. They read the simulated world, so an alert ends with its fault.

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::Silences;
use crate::lab::{
    kube::usage,
    objects::{stamp, text},
    world::{World, digest},
};

/// For how long an alert has fired when the lab starts.
const FIRING_AT_START: SignedDuration = SignedDuration::from_mins(27);
/// For how long Alertmanager keeps an alert that is not sent again.
const VALID_FOR: SignedDuration = SignedDuration::from_mins(4);

/// A firing alert.
pub(super) struct Alert {
    labels: Value,
    annotations: Value,
    since: Timestamp,
}

impl Alert {
    /// Returns the alert as Prometheus lists it.
    pub(super) fn of_prometheus(&self) -> Value {
        json!({"labels": self.labels, "annotations": self.annotations, "state": "firing", "activeAt": stamp(self.since), "value": "1e+00"})
    }

    /// Returns the alert as Alertmanager lists it.
    pub(super) fn of_alertmanager(&self, silences: &Silences, now: Timestamp) -> Value {
        let ids = silences.covering(&self.labels, now);
        let state = if ids.is_empty() {
            "active"
        } else {
            "suppressed"
        };
        let status = json!({"inhibitedBy": [], "silencedBy": ids, "state": state});
        let fingerprint = format!("{:016x}", digest(&self.labels.to_string()));
        json!({"annotations": self.annotations, "endsAt": stamp(now + VALID_FOR), "fingerprint": fingerprint, "receivers": [{"name": "default"}], "startsAt": stamp(self.since), "status": status, "updatedAt": stamp(now), "labels": self.labels})
    }
}

/// Collects the alerts.
struct Rules<'a> {
    world: &'a World,
    firing: Vec<Alert>,
}

/// Returns the alerts that are firing.
pub(super) fn firing(world: &World) -> Vec<Alert> {
    let mut rules = Rules {
        world,
        firing: Vec::new(),
    };
    let summary = "Fires at all times, to show that alerting works.";
    rules.fire(("Watchdog", "none"), json!({}), summary, summary.into());
    rules.pods();
    rules.volumes();
    rules.nodes();
    rules.vms();
    rules.applications();
    rules.firing
}

fn key(object: &Value) -> (&str, &str) {
    (
        text(object, "/metadata/namespace"),
        text(object, "/metadata/name"),
    )
}

impl Rules<'_> {
    fn fire(
        &mut self,
        (name, severity): (&str, &str),
        mut labels: Value,
        summary: &str,
        description: String,
    ) {
        labels["alertname"] = json!(name);
        labels["severity"] = json!(severity);
        let runbook = format!("https://runbooks.example.com/{name}");
        self.firing.push(Alert {
            labels,
            annotations: json!({"description": description, "runbook_url": runbook, "summary": summary}),
            since: self.world.began - FIRING_AT_START,
        });
    }

    fn pods(&mut self) {
        let reason = "/status/containerStatuses/0/state/waiting/reason";
        let is_crashing = |pod: &Value| text(pod, reason) == "CrashLoopBackOff";
        // a pod that was created since the lab started has not been pending for long enough
        let began = stamp(self.world.began);
        let is_stuck = |pod: &Value| {
            pod["status"]["phase"] == "Pending"
                && !pod["status"]["conditions"].is_null()
                && text(pod, "/metadata/creationTimestamp") < began.as_str()
        };
        for pod in self
            .world
            .matching("Pod", |pod| is_crashing(pod) || is_stuck(pod))
        {
            let (namespace, name) = key(&pod);
            let mut labels = json!({"namespace": namespace, "pod": name});
            let (rule, summary) = if is_crashing(&pod) {
                labels["container"] = pod["spec"]["containers"][0]["name"].clone();
                labels["job"] = json!("kube-state-metrics");
                labels["reason"] = json!("CrashLoopBackOff");
                ("KubePodCrashLooping", "keeps crashing")
            } else {
                ("KubePodNotReady", "has not been ready for 15 minutes")
            };
            let description = format!("Pod {namespace}/{name} {summary}.");
            let summary = format!("A pod {summary}.");
            self.fire((rule, "warning"), labels, &summary, description);
        }
    }

    fn volumes(&mut self) {
        for volume in usage::mounted_volumes(self.world) {
            let namespace = &volume.namespace;
            let name = &volume.name;
            if volume.used > volume.capacity / 100 * 97 {
                self.fire(
                    ("KubePersistentVolumeFillingUp", "critical"),
                    json!({"namespace": namespace, "persistentvolumeclaim": name, "job": "kubelet", "service": "kubelet"}),
                    "A volume is almost full.",
                    format!("PVC {namespace}/{name} has less than 3 % of free space."),
                );
            }
        }
    }

    fn nodes(&mut self) {
        for node in self.world.all("Node") {
            let (_, name) = key(&node);
            if self.world.fault(&node).as_deref() == Some("clock-skew") {
                self.fire(
                    ("NodeClockNotSynchronising", "warning"),
                    json!({"namespace": "monitoring", "instance": name, "job": "node-exporter", "service": "node-exporter"}),
                    "A node's clock is not synchronized.",
                    format!("The clock of {name} has had no time source for 10 minutes."),
                );
            }
        }
    }

    fn vms(&mut self) {
        let is_pinned = |vmi: &Value| {
            let mut conditions = vmi["status"]["conditions"].as_array().into_iter().flatten();
            conditions.any(|one| one["type"] == "LiveMigratable" && one["status"] == "False")
        };
        for vmi in self.world.matching("VirtualMachineInstance", is_pinned) {
            let (namespace, name) = key(&vmi);
            self.fire(
                ("VMCannotBeEvicted", "warning"),
                json!({"namespace": namespace, "name": name, "node": text(&vmi, "/status/nodeName")}),
                "A VM should migrate on eviction but cannot.",
                format!("VM {namespace}/{name} will block a drain of its node."),
            );
        }
    }

    fn applications(&mut self) {
        let is_failing = |app: &Value| {
            app["status"]["sync"]["status"] == "OutOfSync"
                && self.world.fault(app).as_deref() == Some("crd-too-long")
        };
        let apps = self.world.all("Application");
        let apps: Vec<&Value> = apps.iter().filter(|app| is_failing(app)).collect();
        for (namespace, name) in apps.into_iter().map(key) {
            self.fire(
                ("ArgoCDSyncAlert", "warning"),
                json!({"namespace": namespace, "name": name, "sync_status": "OutOfSync"}),
                "An application differs from Git.",
                format!("Application {name} has been OutOfSync for 5 minutes."),
            );
        }
    }
}
