//! Patches for the causes whose step states the exact edit, each beside a case that must not get it.

use serde_json::{Value, json};

use super::{
    deployed::Deployed,
    edits::{POD, container, deploy},
    settled::pod_spec,
};
use crate::common::cluster::{Cluster, ago};

const WEB: [&str; 1] = ["deploy/shop/web"];

fn secured(context: &Value) -> Cluster {
    Cluster::healthy().container("web", json!({"securityContext": context}))
}

/// Mounts PVC `data` in `web`, through one volume for each name.
fn mounting(cluster: Cluster, names: &[&str], source: &Value) -> Cluster {
    let each = |item: fn(&str) -> Value| Value::from_iter(names.iter().copied().map(item));
    let mounts = each(|name| json!({"name": name, "mountPath": format!("/{name}")}));
    let volumes =
        each(|name| json!({"name": name, "persistentVolumeClaim": {"claimName": "data"}}));
    let pvc = json!({"spec": {"accessModes": ["ReadWriteOnce"], "volumeName": "pv"}, "status": {"phase": "Bound"}});
    let cluster = cluster
        .add("v1", "PersistentVolumeClaim", "data", pvc)
        .add("v1", "PersistentVolume", "pv", json!({"spec": source}))
        .container("web", json!({"volumeMounts": mounts}));
    pod_spec(cluster, &json!({"volumes": volumes}))
}

fn block_device() -> Value {
    json!({"csi": {"driver": "csi.example.com", "fsType": "ext4"}})
}

#[test]
fn a_rollout_that_waits_for_its_own_host_port_gets_the_strategy_recreate() {
    let ports = json!({"ports": [{"name": "http", "containerPort": 8080, "hostPort": 8080}]});
    let cluster = Cluster::healthy().container("web", ports);
    let (set, pod) = (
        cluster.object("ReplicaSet", "web-1").clone(),
        cluster.object("Pod", "web-1-a").clone(),
    );
    let message =
        "0/1 nodes are available: 1 node(s) didn't have free ports for the requested pod ports.";
    let unscheduled = json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message, "lastTransitionTime": ago(300)});
    let waiting_in = |owner: &str| {
        let owners = json!([{"kind": "ReplicaSet", "name": owner, "uid": format!("ReplicaSet-{owner}"), "controller": true}]);
        let new = json!({"metadata": {"name": "web-b", "uid": "new", "ownerReferences": owners}, "spec": {"nodeName": null},
            "status": {"phase": "Pending", "conditions": [unscheduled], "containerStatuses": null}});
        let cluster = cluster.clone().add_copy(pod.clone(), &new);
        cluster.warning("Pod", "web-b", "FailedScheduling", message)
    };
    let second = json!({"metadata": {"name": "web-2", "uid": "ReplicaSet-web-2"}, "status": {"readyReplicas": 0}});
    deploy!(waiting_in("web-2").add_copy(set, &second), "Deployment/web")
        .fix(&["pod/shop/web-b"])
        .assert_changes(&[("/spec/strategy", json!({"type": "Recreate"}))], 0);
    // No strategy makes room for a second replica.
    deploy!(waiting_in("web-1"), "Deployment/web")
        .assert_no_fix(&["pod/shop/web-b"], "host-port-conflict");
}

#[test]
fn an_entrypoint_that_cannot_switch_user_gets_its_capabilities_only_as_root() {
    let crashing = |context: Value| {
        secured(&context)
            .crashing("web")
            .log("web", "setgid(33) failed: Operation not permitted\n")
    };
    let fixed = deploy!(
        crashing(json!({"capabilities": {"drop": ["ALL"]}})),
        "Deployment/web"
    )
    .fix(&WEB);
    let added = container("securityContext/capabilities/add");
    fixed.assert_changes(&[(&added, json!(["CHOWN", "SETGID", "SETUID"]))], 0);
    let unprivileged = crashing(json!({"runAsUser": 33, "capabilities": {"drop": ["ALL"]}}));
    deploy!(unprivileged, "Deployment/web").assert_no_fix(&WEB, "no automatic patch");
}

#[test]
fn a_root_image_gets_a_uid_and_a_named_user_is_a_choice() {
    let refused = |reason: &str| {
        let waiting = json!({"reason": "CreateContainerConfigError", "message": format!("container has runAsNonRoot and image {reason}")});
        secured(&json!({"runAsNonRoot": true}))
            .status("web", json!({"state": {"waiting": waiting}}))
    };
    deploy!(refused("will run as root"), "Deployment/web")
        .fix(&WEB)
        .assert_changes(&[(&container("securityContext/runAsUser"), json!(1000))], 0);
    deploy!(refused("has non-numeric user (app)"), "Deployment/web")
        .assert_no_fix(&WEB, "--choice 1");
}

#[test]
fn a_volume_gets_an_fs_group_unless_the_kubelet_ignores_that() {
    let denied = |source: &Value| {
        mounting(secured(&json!({"runAsUser": 568})), &["data"], source)
            .crashing("web")
            .log(
                "web",
                "mkdir: cannot create directory '/data/a': Permission denied\n",
            )
    };
    let context = json!({"fsGroup": 568, "fsGroupChangePolicy": "OnRootMismatch"});
    deploy!(denied(&block_device()), "Deployment/web")
        .fix(&WEB)
        .assert_changes(&[(&format!("{POD}/securityContext"), context)], 0);
    let share = json!({"nfs": {"server": "nas.example.com", "path": "/data"}});
    deploy!(denied(&share), "Deployment/web").assert_no_fix(&WEB, "no automatic patch");
}

#[test]
fn two_volumes_with_one_pvc_become_one() {
    let mounted = || mounting(Cluster::healthy(), &["data", "uploads"], &block_device());
    mounted().assert_no_incidents();
    let stuck = mounted()
        .status(
            "web",
            json!({"state": {"waiting": {"reason": "ContainerCreating"}}}),
        )
        .patch("Pod", "web-1-a", json!({"status": {"phase": "Pending"}}));
    stuck.assert_one_incident("pvc-in-two-volumes", "Deployment/web");
    let changes = [
        (&*container("volumeMounts/1/name"), json!("data")),
        (
            &*format!("{POD}/volumes"),
            json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]),
        ),
    ];
    deploy!(stuck, "Deployment/web")
        .fix(&WEB)
        .assert_changes(&changes, 4);
}

#[test]
fn a_full_pvc_is_not_told_twice_to_grow() {
    let steps = |requested: &str| {
        let sizes = json!({"spec": {"resources": {"requests": {"storage": requested}}}, "status": {"capacity": {"storage": "48Mi"}}});
        let cluster = mounting(Cluster::healthy(), &["data"], &block_device())
            .patch("PersistentVolumeClaim", "data", sizes)
            .crashing("web")
            .log("web", "FATAL write /data/db: no space left on device\n");
        cluster.diagnose("Pod", "web-1-a").causes[0]
            .fix
            .steps
            .join("\n")
    };
    let raise = "Raise spec.resources.requests.storage";
    assert!(steps("48Mi").contains(raise));
    let waiting = steps("1Gi");
    assert!(
        waiting.contains("1Gi is requested, and 48Mi is provided") && !waiting.contains(raise),
        "{waiting}"
    );
}
