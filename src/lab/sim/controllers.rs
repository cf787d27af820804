//! The simulated workload controllers, which create, replace and delete pods.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{kubelet, provision, schedule};
use crate::lab::{
    argocd,
    kube::scc::{self, Creator},
    objects::{event, put, stamp, text},
    scenario::workloads,
    world::{World, template_hash},
};

/// Seconds after which a rollout that makes no progress has failed.
const DEADLINE: i64 = 600;

/// Runs one step of the simulation.
pub(crate) fn tick(world: &World, at: Timestamp) {
    schedule::pods(world, at);
    kubelet::tick(world, at);
    super::kubevirt::tick(world, at);
    super::jobs::tick(world, at);
    super::snapshots::tick(world, at);
    super::velero::tick(world, at);
    super::restores::tick(world, at);
    super::olm::tick(world, at);
    super::cert_manager::tick(world, at);
    super::external_secrets::tick(world, at);
    // The scenario records the first revisions once its workloads are complete.
    if at >= world.began {
        super::revisions::record(world, at);
    }
    let changed = world.take_changed_namespaces();
    // Only the deadline of a rollout passes without a change.
    let is_due = |workload: &Value| {
        changed.contains("")
            || changed.contains(text(workload, "/metadata/namespace"))
            || text(workload, "/status/conditions/1/reason") == "ReplicaSetUpdated"
    };
    for kind in ["Deployment", "StatefulSet", "DaemonSet"] {
        for workload in world.shared(kind, is_due) {
            reconcile(world, kind, &workload, at);
        }
    }
    // Run after the workloads are updated, because a crashing provisioner creates no volumes.
    super::garbage_collector::retry(world, at);
    provision::reconcile_pvcs(world, at);
    super::volumes::reconcile(world, at);
    super::disruption::tick(world, |namespace| changed.contains(namespace), at);
    argocd::controller::tick(world, at);
}

/// Creates and deletes pods to reach the desired count, then writes the status.
fn reconcile(world: &World, kind: &str, workload: &Value, at: Timestamp) {
    let namespace = text(workload, "/metadata/namespace");
    let wanted = if kind == "DaemonSet" {
        world.all("Node").len()
    } else {
        usize::try_from(workload["spec"]["replicas"].as_i64().unwrap_or(1)).unwrap_or(0)
    };
    let owner = if kind == "Deployment" {
        replica_set(world, workload, wanted, at)
    } else {
        workload.clone()
    };
    let uid = &owner["metadata"]["uid"];
    let owned = world.matching_in("Pod", namespace, |pod| {
        pod["metadata"]["ownerReferences"][0]["uid"] == *uid
    });
    let living: Vec<&Value> = owned
        .iter()
        .filter(|pod| pod["metadata"]["deletionTimestamp"].is_null())
        .collect();
    for nth in living.len()..wanted {
        new_pod(world, kind, workload, &owner, nth, at);
    }
    for extra in living.iter().skip(wanted) {
        world.edit("Pod", namespace, text(extra, "/metadata/name"), |pod| {
            pod["metadata"]["deletionTimestamp"] = json!(stamp(at))
        });
    }
    let ready = living
        .iter()
        .take(wanted)
        .filter(|pod| kubelet::is_ready(pod))
        .count();
    let count = PodCounts {
        wanted,
        current: living.len(),
        ready,
    };
    write_status(world, kind, workload, &owner, &count, at);
}

/// Writes the pod counts to the status of a workload and of its ReplicaSet.
fn write_status(
    world: &World,
    kind: &str,
    workload: &Value,
    owner: &Value,
    count: &PodCounts,
    at: Timestamp,
) {
    let namespace = text(workload, "/metadata/namespace");
    let name = text(workload, "/metadata/name");
    let PodCounts {
        wanted,
        current: there,
        ready,
    } = *count;
    world.edit(kind, namespace, name, |stored| {
        let generation = stored["metadata"]["generation"].clone();
        stored["status"] = match kind {
            "DaemonSet" => {
                json!({"desiredNumberScheduled": wanted, "currentNumberScheduled": there, "numberReady": ready, "numberAvailable": ready, "updatedNumberScheduled": there, "numberMisscheduled": 0, "observedGeneration": generation})
            }
            _ => {
                let mut status = json!({"replicas": there, "readyReplicas": ready, "availableReplicas": ready, "updatedReplicas": there, "unavailableReplicas": wanted.saturating_sub(ready), "observedGeneration": generation});
                if kind == "Deployment" {
                    status["conditions"] = rollout(&stored["status"]["conditions"], owner, count, at);
                }
                status
            }
        };
    });
    if kind == "Deployment" {
        world.edit(
            "ReplicaSet",
            namespace,
            text(owner, "/metadata/name"),
            |stored| {
                stored["spec"]["replicas"] = json!(wanted);
                stored["status"] =
                    json!({"replicas": there, "readyReplicas": ready, "availableReplicas": ready});
            },
        );
    }
}

/// The pod counts of a workload.
struct PodCounts {
    wanted: usize,
    current: usize,
    ready: usize,
}

/// Returns the `Available` and `Progressing` conditions of a Deployment.
fn rollout(before: &Value, set: &Value, count: &PodCounts, at: Timestamp) -> Value {
    let name = text(set, "/metadata/name");
    let before = |kind: &str| {
        before
            .as_array()
            .into_iter()
            .flatten()
            .find(|condition| condition["type"] == kind)
    };
    let is_available = count.ready >= count.wanted;
    let available = if is_available {
        (
            "True",
            "MinimumReplicasAvailable",
            "Deployment has minimum availability.".to_owned(),
        )
    } else {
        (
            "False",
            "MinimumReplicasUnavailable",
            "Deployment does not have minimum availability.".to_owned(),
        )
    };
    let done = format!("ReplicaSet \"{name}\" has successfully progressed.");
    let was_complete = before("Progressing").is_some_and(|previous| previous["message"] == done);
    let begun: Option<Timestamp> = text(set, "/metadata/creationTimestamp").parse().ok();
    let past_deadline = begun.is_some_and(|begun| at.as_second() - begun.as_second() > DEADLINE);
    let progressing = if is_available || was_complete {
        ("True", "NewReplicaSetAvailable", done)
    } else if past_deadline {
        (
            "False",
            "ProgressDeadlineExceeded",
            format!("ReplicaSet \"{name}\" has timed out progressing."),
        )
    } else {
        (
            "True",
            "ReplicaSetUpdated",
            format!("ReplicaSet \"{name}\" is progressing."),
        )
    };
    let condition = |kind: &str, (status, reason, message): (&str, &str, String)| {
        let previous = before(kind).filter(|previous| previous["status"] == status);
        let since = previous.map_or_else(
            || json!(stamp(at)),
            |previous| previous["lastTransitionTime"].clone(),
        );
        json!({"type": kind, "status": status, "reason": reason, "message": message, "lastTransitionTime": since, "lastUpdateTime": since})
    };
    json!([
        condition("Available", available),
        condition("Progressing", progressing)
    ])
}

/// Returns the ReplicaSet for a Deployment's current template and scales older ones to zero.
fn replica_set(world: &World, deployment: &Value, wanted: usize, at: Timestamp) -> Value {
    let namespace = text(deployment, "/metadata/namespace");
    let name = text(deployment, "/metadata/name");
    let template = &deployment["spec"]["template"];
    let hash = template_hash(&template.to_string());
    let set_name = format!("{name}-{hash}");
    let (current, others): (Vec<_>, Vec<_>) = world
        .matching_in("ReplicaSet", namespace, |set| {
            text(set, "/metadata/ownerReferences/0/name") == name
        })
        .into_iter()
        .partition(|set| text(set, "/metadata/name") == set_name);
    retire(world, &others, at);
    let revision = others.iter().map(revision_of).max().unwrap_or(0) + 1;
    if let Some(found) = current.into_iter().next() {
        // After a rollback, this ReplicaSet becomes the newest revision.
        if revision_of(&found) < revision {
            set_revision(world, "ReplicaSet", namespace, &set_name, revision);
            set_revision(world, "Deployment", namespace, name, revision);
        }
        copy_annotations(world, deployment, &set_name);
        return found;
    }
    let mut labels = template["metadata"]["labels"].clone();
    labels["pod-template-hash"] = json!(hash);
    let mut template = template.clone();
    template["metadata"]["labels"] = labels.clone();
    let selector = json!({"matchLabels": labels});
    let set = json!({"kind": "ReplicaSet", "metadata": {"namespace": namespace, "name": set_name, "labels": labels, "annotations": {REVISION: revision.to_string()}, "ownerReferences": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": name, "uid": deployment["metadata"]["uid"], "controller": true, "blockOwnerDeletion": true}]}, "spec": {"replicas": wanted, "selector": selector, "template": template}, "status": {}});
    put(world, set, at);
    copy_annotations(world, deployment, &set_name);
    set_revision(world, "Deployment", namespace, name, revision);
    event(
        world,
        deployment,
        false,
        "ScalingReplicaSet",
        &format!("Scaled up replica set {set_name} from 0 to {wanted}"),
        at,
    );
    world
        .find("ReplicaSet", namespace, &set_name)
        .unwrap_or_default()
}

/// The annotation that holds the revision of a Deployment and its ReplicaSets.
const REVISION: &str = "deployment.kubernetes.io/revision";

/// Gives a Deployment's current ReplicaSet its annotations, from where `rollout undo` restores them.
fn copy_annotations(world: &World, deployment: &Value, set_name: &str) {
    const SKIPPED: [&str; 2] = [REVISION, "kubectl.kubernetes.io/last-applied-configuration"];
    let annotations = deployment["metadata"]["annotations"].as_object();
    let all = annotations.into_iter().flatten();
    for (key, value) in all.filter(|(key, _)| !SKIPPED.contains(&key.as_str())) {
        let namespace = text(deployment, "/metadata/namespace");
        let differs = |set: &Value| set["metadata"]["annotations"][key] != *value;
        if world.read("ReplicaSet", namespace, set_name, differs) == Some(true) {
            world.edit("ReplicaSet", namespace, set_name, |stored| {
                stored["metadata"]["annotations"][key] = value.clone();
            });
        }
    }
}

fn revision_of(set: &Value) -> i64 {
    let annotation = set["metadata"]["annotations"][REVISION].as_str();
    annotation
        .and_then(|annotation| annotation.parse().ok())
        .unwrap_or(0)
}

/// Sets an object's revision annotation.
fn set_revision(world: &World, kind: &str, namespace: &str, name: &str, revision: i64) {
    world.edit(kind, namespace, name, |stored| {
        stored["metadata"]["annotations"][REVISION] = json!(revision.to_string());
    });
}

/// Scales a Deployment's older ReplicaSets to zero.
fn retire(world: &World, others: &[Value], at: Timestamp) {
    for old in others.iter().filter(|old| old["spec"]["replicas"] != 0) {
        let namespace = text(old, "/metadata/namespace");
        let old_name = text(old, "/metadata/name");
        world.edit("ReplicaSet", namespace, old_name, |stored| {
            stored["spec"]["replicas"] = json!(0);
        });
        let pods = world.matching("Pod", |pod| {
            pod["metadata"]["ownerReferences"][0]["uid"] == old["metadata"]["uid"]
        });
        for pod in pods {
            world.edit("Pod", namespace, text(&pod, "/metadata/name"), |pod| {
                if pod["metadata"]["deletionTimestamp"].is_null() {
                    pod["metadata"]["deletionTimestamp"] = json!(stamp(at));
                }
            });
        }
    }
}

/// Returns whether the pods of a DaemonSet are named after their nodes, like static pods.
fn is_static(set: &Value) -> bool {
    workloads::workloads().iter().any(|load| {
        load.is_static()
            && load.namespace == text(set, "/metadata/namespace")
            && load.name == text(set, "/metadata/name")
    })
}

fn new_pod(world: &World, kind: &str, workload: &Value, owner: &Value, nth: usize, at: Timestamp) {
    // A ReplicaSet's template includes its hash as a label.
    let template = &owner["spec"]["template"];
    let owner_name = text(owner, "/metadata/name");
    let api = if kind == "Deployment" {
        "ReplicaSet"
    } else {
        kind
    };
    let mut meta = json!({"namespace": workload["metadata"]["namespace"], "labels": template["metadata"]["labels"], "ownerReferences": [{"apiVersion": "apps/v1", "kind": api, "name": owner_name, "uid": owner["metadata"]["uid"], "controller": true, "blockOwnerDeletion": true}]});
    if template["metadata"]["annotations"].is_object() {
        meta["annotations"] = template["metadata"]["annotations"].clone();
    }
    if kind == "StatefulSet" {
        meta["name"] = json!(format!("{owner_name}-{nth}"));
    } else {
        meta["generateName"] = json!(format!("{owner_name}-"));
    }
    let mut spec = template["spec"].clone();
    if kind == "DaemonSet" {
        let nodes = world.all("Node");
        spec["nodeName"] = nodes
            .get(nth)
            .map_or(Value::Null, |node| node["metadata"]["name"].clone());
        spec["tolerations"] = json!([{"operator": "Exists"}]);
        if is_static(workload) {
            let node = spec["nodeName"].as_str().unwrap_or_default();
            meta["name"] = json!(format!("{owner_name}-{node}"));
        }
    }
    let mut pod = json!({"kind": "Pod", "metadata": meta, "spec": spec, "status": {"phase": "Pending", "qosClass": "Burstable"}});
    match scc::admit(world, &mut pod, Creator::Controller) {
        Ok(()) => {
            put(world, pod, at);
        }
        Err(refusal) => report_refusal(world, owner, &refusal, at),
    }
}

/// Records once that a controller cannot create its pod.
fn report_refusal(world: &World, owner: &Value, refusal: &str, at: Timestamp) {
    let message = format!("Error creating: {refusal}");
    let earlier = world.matching_in("Event", text(owner, "/metadata/namespace"), |event| {
        event["message"] == message
    });
    if earlier.is_empty() {
        event(world, owner, true, "FailedCreate", &message, at);
    }
}
