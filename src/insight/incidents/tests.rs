//! Tests that a scan does each thing once, and that saving work changes no incident.

use std::{path::Path, sync::Arc};

use serde_json::{Value, json};

use super::{Cache, Incident, Scan};
use crate::{
    domain::{LogKey, ObjectRef, Profile},
    insight::diagnosis::{
        Diagnosis, DiagnosisInput, Review, Runbooks, bundled_runbooks, conclusion_of,
    },
    sources::dump::{self, Dump},
};

/// Reconciles a diagnosis with a scan that saves no work.
pub(crate) fn reconcile(input: &DiagnosisInput<'_>, diagnosis: &mut Diagnosis) {
    let mut cache = Cache::parallel();
    cache.scan_without_losses(input, &[]).reconcile(diagnosis);
}

struct Cluster(Dump, Runbooks, Profile);

impl Cluster {
    fn read(path: &Path) -> Self {
        let runbooks = Runbooks::new(bundled_runbooks().unwrap());
        Self(dump::read(path).unwrap(), runbooks, Profile::default())
    }

    /// Returns two nodes, and the Deployment `web` with pods that have these container statuses.
    fn with_replicas(statuses: &[Value]) -> Self {
        let object = |api: &str, kind: &str, name: &str, owner: Option<(&str, &str)>| {
            let owners = owner.map(
                |(kind, name)| json!({"kind": kind, "name": name, "uid": name, "controller": true}),
            );
            json!({"apiVersion": api, "kind": kind, "metadata": {
                "namespace": "shop", "name": name, "uid": name,
                "creationTimestamp": "2026-03-01T08:00:00Z", "ownerReferences": Vec::from_iter(owners),
            }})
        };
        let containers = json!([{"name": "app", "image": "app:1"}]);
        let ready = statuses.iter().filter(|status| status["ready"] == true);
        let counts = json!({"replicas": statuses.len(), "readyReplicas": ready.count()});
        let mut items = vec![
            object("apps/v1", "Deployment", "web", None),
            object(
                "apps/v1",
                "ReplicaSet",
                "web-1",
                Some(("Deployment", "web")),
            ),
        ];
        for workload in &mut items {
            let template = json!({"spec": {"containers": containers}});
            workload["spec"] = json!({"replicas": statuses.len(), "template": template});
            workload["status"] = counts.clone();
        }
        items.extend(["n0", "n1"].map(|name| {
            json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "status": {
                "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": "2026-03-01T12:00:00Z"}],
            }})
        }));
        for (number, status) in statuses.iter().enumerate() {
            let name = format!("web-1-{number}");
            let mut pod = object("v1", "Pod", &name, Some(("ReplicaSet", "web-1")));
            let ready = if status["ready"] == true {
                "True"
            } else {
                "False"
            };
            pod["spec"] = json!({"nodeName": format!("n{}", number % 2), "containers": containers});
            pod["status"] = json!({
                "phase": "Running",
                "conditions": [{"type": "Ready", "status": ready}],
                "containerStatuses": [status],
            });
            items.push(pod);
        }
        let folder = tempfile::tempdir().unwrap();
        let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
        std::fs::write(folder.path().join("all.json"), list.to_string()).unwrap();
        Self::read(folder.path())
    }

    fn log(&mut self, pod: &ObjectRef, text: &str) {
        let key = LogKey::of(&pod.key, &"app".into(), true);
        self.0.logs.put(key, Ok(text.into()));
    }

    fn input(&self) -> DiagnosisInput<'_> {
        DiagnosisInput {
            inventory: &self.0.inventory,
            logs: &self.0.logs,
            runbooks: &self.1,
            profile: &self.2,
            now: self.0.now,
        }
    }

    /// Returns a brief scan, and the number of diagnoses that it took.
    fn scan(&self) -> (Scan, usize) {
        let mut cache = Cache::brief(Arc::default());
        (
            cache.scan_without_losses(&self.input(), &[]),
            cache.computed,
        )
    }
}

fn replica(number: usize) -> ObjectRef {
    ObjectRef::new("Pod", "shop", &format!("web-1-{number}"))
}

fn crashing(reason: &str, exit_code: i32) -> Value {
    json!({
        "name": "app", "ready": false, "restartCount": 9,
        "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"reason": reason, "exitCode": exit_code}},
    })
}

/// The number of diagnoses in a scan of replicas with these statuses.
fn cost(statuses: &[Value]) -> usize {
    Cluster::with_replicas(statuses).scan().1
}

#[test]
fn replicas_that_fail_in_the_same_way_cost_one_diagnosis() {
    let mut statuses = vec![crashing("Error", 1); 30];
    assert_eq!(cost(&statuses), cost(&statuses[..1]));
    statuses[7] = crashing("OOMKilled", 137);
    let (scan, computed) = Cluster::with_replicas(&statuses).scan();
    assert_eq!(computed, cost(&statuses[..1]) + 1);
    assert_eq!(scan.diagnoses[&replica(7)].causes[0].id, "oom-killed");
    assert!((0..30).all(|number| scan.incident_of(&replica(number)).is_some()));
}

#[test]
fn the_replica_with_a_log_speaks_for_those_without_one() {
    let mut cluster = Cluster::with_replicas(&vec![crashing("Error", 1); 5]);
    cluster.log(&replica(3), "panic: the queue has no name\n");
    let (scan, computed) = cluster.scan();
    assert_eq!(scan.diagnoses[&replica(0)].subject, replica(3));
    assert!(scan.own_diagnosis(&replica(3)).is_none(), "it is brief");
    let scan = Cache::continuous().scan(&cluster.input(), &[]);
    assert!(scan.own_diagnosis(&replica(0)).is_none());
    assert!(scan.own_diagnosis(&replica(3)).is_some());
    cluster.log(&replica(4), "panic: something else\n");
    assert_eq!(cluster.scan().1, computed + 1);
}

#[test]
fn healthy_replicas_cost_no_diagnosis() {
    let restarted_long_ago = json!({
        "name": "app", "ready": true, "restartCount": 2,
        "state": {"running": {"startedAt": "2026-03-01T09:00:00Z"}},
    });
    let statuses = vec![restarted_long_ago; 30];
    assert_eq!(cost(&statuses), cost(&statuses[..1]));
}

#[test]
fn a_list_of_incidents_describes_nothing_but_its_causes() {
    let (scan, _) = Cluster::with_replicas(&[crashing("OOMKilled", 137)]).scan();
    let found = &scan.diagnoses[&replica(0)];
    let cause = &found.causes[0];
    assert!(!cause.title.is_empty() && !cause.evidence.is_empty());
    assert!(cause.why.is_empty() && cause.fix.steps.is_empty() && found.checks.is_empty());
}

#[test]
fn the_grounds_of_a_cause_reach_a_fix_but_no_output() {
    let cluster = Cluster::with_replicas(&[crashing("OOMKilled", 137)]);
    let found = conclusion_of(&cluster.input(), &replica(0), &Arc::default()).unwrap();
    let review = Review::new(cluster.input(), &found, &found.causes[0]);
    let facts = &review.grounds.unwrap().facts;
    assert!(facts.contains(&("container".into(), "app".into())));
    assert!(facts.iter().all(|(name, _)| name != "storage_network"));
    assert_eq!(format!("{found:?}"), format!("{:?}", *found));
}

#[test]
fn a_subject_is_as_certain_as_its_incident() {
    let cluster = Cluster::with_replicas(&[crashing("OOMKilled", 137)]);
    let (scan, _) = cluster.scan();
    let found = conclusion_of(&cluster.input(), &replica(0), &Arc::default()).unwrap();
    let mut own = found.into_diagnosis();
    own.causes[0].confidence = 0.5;
    let listed = scan.incidents[0].certainty();
    assert_ne!(own.causes[0].certainty(), listed);
    scan.reconcile(&mut own);
    assert_eq!(own.causes[0].certainty(), listed);
}

/// Checks that the brief scan of a dump has the incidents of the full one, and that both give a
/// subject the same causes.
fn assert_same_as_full_scan(path: &Path) {
    let cluster = Cluster::read(path);
    let input = cluster.input();
    let outline = |scan: &Scan| {
        let line = |incident: &Incident| {
            let Incident {
                id,
                title,
                confidence,
                severity,
                ..
            } = incident;
            format!(
                "{id} {title} {confidence} {severity:?} {}",
                incident.blocked()
            )
        };
        Vec::from_iter(scan.incidents.iter().map(line))
    };
    let full = Cache::default().scan_without_losses(&input, &[]);
    assert_eq!(outline(&cluster.scan().0), outline(&full));
    for incident in full.incidents.iter().take(5) {
        let Some(mut found) = conclusion_of(&input, &incident.root, &Arc::default()) else {
            continue;
        };
        let mut expected = found.clone().into_diagnosis();
        super::reconcile(&input, &mut expected);
        Cache::brief(Arc::default()).reconcile(&input, &mut found);
        assert_eq!(*found, expected);
        let has_grounds = |cause| Review::new(input, &found, cause).grounds.is_some();
        assert!(found.causes.iter().all(has_grounds));
    }
}

#[test]
fn a_brief_scan_finds_the_same_incidents() {
    assert_same_as_full_scan(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/dump"));
}
