//! What a busy cluster logs beside a fault: ordinary records, an error that the program outlives, and the
//! old errors of other objects. All carry messages that runbooks match. `REDBUTTON_SEED` varies them.

use fastrand::Rng;
use serde_json::{Value, json};

const LONG_AGO: &str = "2020-01-01T00:00:00Z";

pub struct Noise(Rng);

impl Noise {
    pub fn new(round: u64) -> Self {
        let seed = std::env::var("REDBUTTON_SEED").map_or(1, |seed| seed.parse::<u64>().unwrap());
        Self(Rng::with_seed(seed.rotate_left(32) ^ round))
    }

    /// Returns a message that gives a cause when it occurs under a topic with this prefix.
    fn message(&mut self, topic: &str) -> &'static str {
        let rows = include_str!("../../fixtures/signals/signals.tsv").lines();
        let rows: Vec<&str> = rows.filter(|row| row.starts_with(topic)).collect();
        self.0.choice(rows).unwrap().rsplit('\t').next().unwrap()
    }

    fn ordinary_record(&mut self) -> String {
        let topic = self.0.choice(["log:", "event:Provisioning"]).unwrap();
        let request = json!({"mode": "MULTI_NODE_MULTI_WRITER", "comment": self.message(topic)});
        match self.0.u8(..3) {
            0 => json!({"level": "info", "msg": "accepted", "request": request}).to_string(),
            1 => format!("level=debug msg=accepted settings={request}"),
            _ => format!("INFO accepted request={request}"),
        }
    }

    /// Returns what a CSI driver and its sidecar log about the failure of another PVC.
    fn other_volume(&mut self) -> String {
        let uid = format!("{:08x}-0000-4000-8000-000000000000", self.0.u32(..));
        let error = self.message("event:ProvisioningFailed");
        let request = json!({"level": "info", "message": format!("method: CreateVolume call: {{\"name\":\"pvc-{uid}\"}}")});
        let answer =
            json!({"level": "error", "message": format!("method: CreateVolume error: {error}")});
        format!(
            "{request}\n{answer}\nE0101 00:00:00.000000 1 controller.go:1] error syncing claim \"{uid}\": {error}"
        )
    }

    /// Adds records to the log at `path`: at its start, and between its structured records.
    pub fn add_to_log(&mut self, path: &str, log: &str) -> String {
        if log.is_empty() {
            return String::new();
        }
        let is_driver = path.contains("csi") || path.contains("provisioner");
        let mut lines = Vec::from_iter((0..3).filter(|_| is_driver).map(|_| self.other_volume()));
        if !is_driver {
            lines.push(format!("ERROR {}", self.message("log:app")));
            lines.extend((0..6).map(|shelf| format!("INFO loaded shelf {shelf}")));
        }
        lines.extend((0..3).map(|_| self.ordinary_record()));
        for line in log.lines() {
            if line.starts_with("{\"") && self.0.bool() {
                lines.push(self.ordinary_record());
            }
            lines.push(line.into());
        }
        lines.join("\n")
    }

    /// Returns old warnings about deleted objects that had the names of these pods and PVCs.
    pub fn old_events(&mut self, objects: &[Value]) -> Vec<Value> {
        let mut events = Vec::new();
        for object in objects
            .iter()
            .filter(|object| object["metadata"]["uid"].is_string())
        {
            let reason = match object["kind"].as_str() {
                Some("Pod") => "FailedMount",
                Some("PersistentVolumeClaim") => "ProvisioningFailed",
                _ => continue,
            };
            let meta = &object["metadata"];
            events.push(json!({
                "apiVersion": "v1", "kind": "Event",
                "metadata": {"name": format!("old-{}", events.len()), "namespace": meta["namespace"]},
                "involvedObject": {"kind": object["kind"], "name": meta["name"], "namespace": meta["namespace"], "uid": "deleted"},
                "type": "Warning", "reason": reason, "message": self.message(&format!("event:{reason}")),
                "count": 9, "firstTimestamp": LONG_AGO, "lastTimestamp": LONG_AGO,
            }));
        }
        events
    }
}
