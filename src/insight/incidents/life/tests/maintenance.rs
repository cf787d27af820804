//! What a console records and announces during a maintenance.

use serde_json::{Value, json};

use super::{Day, HOUR, at, owned_by, vanished};
use crate::domain::Node;

const CORDON: &str = "0/1 nodes are available: 1 node(s) were unschedulable.";

impl Day {
    fn cordon(&mut self, since: i64) {
        let taint = json!({"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule", "timeAdded": at(since)});
        let spec = json!({"unschedulable": true, "taints": [taint]});
        self.put("Node", "n1", json!({"spec": spec}));
    }

    /// As `kubectl uncordon` does it, which leaves the annotation.
    fn uncordon(&mut self) {
        let spec = json!({"unschedulable": false, "taints": []});
        self.put("Node", "n1", json!({"spec": spec}));
    }

    /// Replaces a pod with one that the scheduler refuses.
    fn strand(&mut self, name: &str, second: i64, message: &str) {
        self.delete("Pod", name);
        let refusal = json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message, "lastTransitionTime": at(second)});
        let mut metadata = owned_by("ReplicaSet", name);
        metadata["creationTimestamp"] = json!(at(second));
        metadata["labels"] = json!({"app": name});
        let spec =
            json!({"restartPolicy": "Always", "containers": [{"name": "app", "image": "app:1"}]});
        let status = json!({"phase": "Pending", "conditions": [refusal]});
        let pod = json!({"metadata": metadata, "spec": spec, "status": status});
        self.put("Pod", name, pod);
        for kind in ["Deployment", "ReplicaSet"] {
            self.put(kind, name, json!({"status": {"readyReplicas": 0}}));
        }
        let spec = json!({"selector": {"app": name}, "ports": [{"port": 80}]});
        self.put("Service", name, json!({"spec": spec}));
    }

    fn schedule(&mut self, name: &str) {
        self.put("Pod", name, json!({"spec": {"nodeName": "n1"}}));
    }

    /// Starts a maintenance in which `api` was expected to wait, and does.
    fn drain(&mut self, second: i64) {
        let record = json!({"reason": "replace a DIMM", "since": at(second), "pods": 3, "unscheduled": ["Deployment/shop/api"]});
        let annotations = json!({Node::MAINTENANCE: record.to_string()});
        self.put(
            "Node",
            "n1",
            json!({"metadata": {"annotations": annotations}}),
        );
        self.cordon(second);
        self.strand("api", second + 1, CORDON);
        self.looks([second + 2, second + 5]);
    }

    fn reboot(&mut self, [down, back]: [i64; 2]) {
        self.node("n1", "Unknown", down);
        self.looks([down, down + 30, back - 1]);
        self.node("n1", "True", back);
        for name in ["feeds", "db"] {
            self.run(name, back + 2, 1, vanished(back));
        }
        self.looks([back + 5, back + 30]);
    }

    fn causes(&self) -> Vec<&str> {
        let incidents = self.scan.incidents.iter();
        incidents.map(|incident| &*incident.cause).collect()
    }
}

#[test]
fn a_drain_a_reboot_and_the_end_are_one_entry_without_a_bell() {
    let mut day = Day::begin();
    day.drain(100);
    day.look(150);
    assert_eq!(day.causes(), ["node-maintenance"]);
    day.reboot([200, 800]);
    assert_eq!(day.causes(), ["node-maintenance"]);
    day.uncordon();
    day.looks([840, 855]);
    // It starts before what it calls.
    day.schedule("api");
    day.back_off("api", 2, [860, 861]);
    day.looks([862, 880]);
    assert_eq!(day.entries(), ["n1 open"]);
    day.run("api", 890, 2, Value::Null);
    day.looks([891, 920]);
    assert_eq!(day.entries(), ["n1 completed"]);
    assert_eq!(day.notices, []);
    assert_eq!(
        day.morning(920)[0],
        "● maintenance of n1: \"replace a DIMM\"; 1 reboot; the node is ready, with 3 pods"
    );
}

#[test]
fn the_cordon_before_a_drain_is_no_entry_of_its_own() {
    let mut day = Day::begin();
    day.cordon(10);
    day.looks([10, 90]);
    assert_eq!(day.entries(), ["n1 open"]);
    day.drain(100);
    assert_eq!(day.entries(), ["n1 open"]);
    assert!(day.log.open().all(|episode| episode.is_maintenance()));
}

#[test]
fn what_was_not_predicted_rings() {
    let faults: [fn(&mut Day); 5] = [
        |day| day.back_off("feeds", 5, [190, 199]),
        |day| day.strand("feeds", 199, CORDON),
        |day| {
            let deleted = json!({"metadata": {"deletionTimestamp": at(199)}});
            day.put("PersistentVolumeClaim", "data", deleted);
        },
        |day| day.node("n2", "Unknown", 199),
        |day| {
            let pressure = json!({"type": "DiskPressure", "status": "True"});
            let ready =
                json!({"type": "Ready", "status": "True", "lastTransitionTime": at(-9 * HOUR)});
            let status = json!({"conditions": [ready, pressure]});
            day.put("Node", "n1", json!({"status": status}));
        },
    ];
    for (number, fault) in faults.into_iter().enumerate() {
        let mut day = Day::begin();
        day.drain(100);
        fault(&mut day);
        day.looks([200, 240, 270]);
        assert_eq!(day.rang().len(), 1, "{number}: {:?}", day.causes());
        assert_eq!(day.entries().len(), 2, "{number}: {:?}", day.entries());
    }
}

#[test]
fn a_workload_that_does_not_come_back_rings_after_the_end() {
    let mut day = Day::begin();
    day.drain(100);
    day.look(400);
    day.uncordon();
    day.schedule("api");
    day.back_off("api", 5, [410, 411]);
    day.looks([412, 500, 600]);
    assert_eq!(day.notices, []);
    day.looks([650, 665]);
    assert_eq!(day.rang(), [665]);
    assert_eq!(day.entries(), ["n1 ended", "api open"]);
}

#[test]
fn a_node_that_is_still_down_rings_after_the_end() {
    let mut day = Day::begin();
    day.drain(100);
    day.node("n1", "Unknown", 200);
    day.looks([200, 300]);
    assert_eq!(day.notices, []);
    day.uncordon();
    day.looks([310, 325]);
    assert_eq!(day.rang(), [325]);
}

#[test]
fn an_old_record_does_not_excuse_a_later_cordon() {
    let mut day = Day::begin();
    day.drain(100);
    day.uncordon();
    day.schedule("api");
    day.run("api", 120, 0, Value::Null);
    day.looks([121, 150]);
    day.cordon(HOUR);
    day.strand("api", HOUR + 1, CORDON);
    day.looks([HOUR + 2, HOUR + 70]);
    assert_eq!(day.causes(), ["node-cordoned"]);
    assert_eq!(day.rang().len(), 1);
}

#[test]
fn an_operator_may_be_degraded_while_the_node_is_down_but_not_unavailable() {
    for (condition, status, bells) in [("Degraded", "True", 0), ("Available", "False", 1)] {
        let mut day = Day::begin();
        day.drain(100);
        day.node("n1", "Unknown", 200);
        let condition = json!({"type": condition, "status": status, "lastTransitionTime": at(260), "message": "The master nodes not ready"});
        day.objects.push(json!({"apiVersion": "config.openshift.io/v1", "kind": "ClusterOperator", "metadata": {"name": "etcd", "uid": "etcd"}, "status": {"conditions": [condition]}}));
        day.looks([270, 900, 970]);
        assert_eq!(day.rang().len(), bells, "{:?}", day.causes());
    }
}
