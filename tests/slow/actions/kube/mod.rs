//! Tests `KubeWriter` against the lab: each action changes the simulated cluster, and is refused
//! whenever it must not run.

use crate::{common::world, support::actions};
mod cases;
mod drain;
mod matrix;
mod vms;

use std::time::{Duration, Instant};

use actions::{KubeUser, target};
use redbutton::internal::gate::{
    DryRun, Outcome,
    operation::{
        NodeOperation, Operation, PodOperation, StorageOperation, VmOperation, WorkloadOperation,
    },
};
use serde_json::{Value, json};
use world::World;

const TIMEOUT: Duration = Duration::from_secs(180);

impl World {
    /// Waits until the object at `path` satisfies `condition`.
    async fn wait_until(&self, path: &str, condition: impl Fn(Option<&Value>) -> bool) {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let current = self.get(path).await;
            if condition(current.as_ref()) {
                return;
            }
            assert!(Instant::now() < deadline, "{path} is {current:?}");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    async fn user(&self, context: &str) -> KubeUser {
        let user = KubeUser::connect(self.folder.path(), context).await;
        user.waiting_at_most(Duration::from_secs(30))
    }

    /// Edits an object as another user would, without changing what it does.
    async fn label(&self, path: &str, value: &str) {
        let patch = json!({"metadata": {"labels": {"edited": value}}});
        let request = http::Request::patch(path)
            .header("content-type", "application/merge-patch+json")
            .body(patch.to_string().into_bytes())
            .unwrap();
        self.client.request_text(request).await.unwrap();
    }

    /// Checks that a dry run changes nothing and that the action is refused with a stale UID or
    /// without permission, then executes it.
    async fn check_and_execute(&self, action: Operation, kind: &str, path: &str) -> Outcome {
        let admin = self.user("admin").await;
        let name = format!("{action:?} {path}");
        let plan = admin
            .plan(action, target(&self.get(path).await.unwrap(), kind))
            .await;
        assert_eq!(admin.dry_run(&plan).await, DryRun::Passed, "{name}");
        let after = self.get(path).await.unwrap();
        assert_eq!(after["metadata"]["uid"], plan.targets[0].uid, "{name}");
        assert!(after["metadata"]["deletionTimestamp"].is_null(), "{name}");

        let mut wrong_uid = plan.clone();
        wrong_uid.targets[0].uid = "00000000-0000-4000-8000-000000000000".into();
        let refused = admin.execute(wrong_uid).await;
        assert!(matches!(refused, Outcome::Failed(_)), "{name}: {refused:?}");

        let viewer = self.user("viewer").await;
        let denied = viewer.execute(plan.clone()).await;
        assert!(
            matches!(&denied, Outcome::Failed(err) if err.contains("forbidden") || err.contains("cannot")),
            "{name}: {denied:?}"
        );
        admin.perform(plan).await
    }
}

fn path(object: &Value, base: &str, plural: &str) -> String {
    format!(
        "{base}/namespaces/{}/{plural}/{}",
        object["metadata"]["namespace"].as_str().unwrap(),
        object["metadata"]["name"].as_str().unwrap()
    )
}

async fn healthy_deployment(world: &World) -> Value {
    let all = world.list("/apis/apps/v1/deployments").await;
    all.into_iter()
        .find(|deployment| {
            deployment["metadata"]["namespace"] == "media"
                && deployment["spec"]["replicas"] == 1
                && deployment["status"]["readyReplicas"] == 1
        })
        .unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn workloads_are_scaled_and_restarted() {
    let world = World::open().await;
    let object_path = path(
        &healthy_deployment(&world).await,
        "/apis/apps/v1",
        "deployments",
    );
    let outcome = world
        .check_and_execute(
            Operation::Workload(WorkloadOperation::Scale(2)),
            "Deployment",
            &object_path,
        )
        .await;
    assert!(
        matches!(&outcome, Outcome::Done(message) if message.contains("was scaled to 2")),
        "{outcome:?}"
    );
    world
        .wait_until(&object_path, |deployment| {
            deployment.is_some_and(|deployment| deployment["status"]["readyReplicas"] == 2)
        })
        .await;
    let outcome = world
        .check_and_execute(
            Operation::Workload(WorkloadOperation::Restart),
            "Deployment",
            &object_path,
        )
        .await;
    assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
    let deployment = world.get(&object_path).await.unwrap();
    let annotations = &deployment["spec"]["template"]["metadata"]["annotations"];
    assert!(annotations["kubectl.kubernetes.io/restartedAt"].is_string());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_conflict_is_retried_if_the_target_was_not_edited() {
    let world = World::open().await;
    let admin = world.user("admin").await;
    let deployment = target(&healthy_deployment(&world).await, "Deployment");
    let mut plan = admin
        .plan(Operation::Workload(WorkloadOperation::Scale(2)), deployment)
        .await;
    plan.targets[0].version = "1".into();
    assert_eq!(admin.dry_run(&plan).await, DryRun::Passed);
    let outcome = admin.execute(plan).await;
    assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pod_and_a_pvc_are_deleted() {
    let world = World::open().await;
    let pods = world.list("/api/v1/namespaces/media/pods").await;
    let pod = pods
        .iter()
        .find(|pod| pod["status"]["phase"] == "Running")
        .unwrap();
    let uid = pod["metadata"]["uid"].clone();
    let pod_path = path(pod, "/api/v1", "pods");
    let outcome = world
        .check_and_execute(Operation::Pod(PodOperation::Delete), "Pod", &pod_path)
        .await;
    assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
    let is_deleted =
        |current: Option<&Value>| current.is_none_or(|current| current["metadata"]["uid"] != uid);
    world.wait_until(&pod_path, is_deleted).await;

    let pvc_path = cases::create_unused_pvc(&world).await;
    let outcome = world
        .check_and_execute(
            Operation::Storage(StorageOperation::DeletePvc),
            "PersistentVolumeClaim",
            &pvc_path,
        )
        .await;
    assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
    assert!(world.get(&pvc_path).await.is_none());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_is_cordoned_and_uncordoned() {
    let world = World::open().await;
    let nodes = world.list("/api/v1/nodes").await;
    let node_path = format!(
        "/api/v1/nodes/{}",
        nodes[0]["metadata"]["name"].as_str().unwrap()
    );
    for (action, expected) in [
        (Operation::Node(NodeOperation::Cordon), json!(true)),
        (Operation::Node(NodeOperation::Uncordon), Value::Null),
    ] {
        let outcome = world.check_and_execute(action, "Node", &node_path).await;
        assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
        let node = world.get(&node_path).await.unwrap();
        assert_eq!(node["spec"]["unschedulable"], expected, "{action:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn vms_are_paused_unpaused_stopped_started_and_restarted() {
    let world = World::open().await;
    let base = "/apis/kubevirt.io/v1";
    let vms = world.list(&format!("{base}/virtualmachines")).await;
    let vm = path(&vms[0], base, "virtualmachines");
    let status = |expected: &'static str| {
        move |current: Option<&Value>| {
            current.is_some_and(|current| current["status"]["printableStatus"] == expected)
        }
    };
    world.wait_until(&vm, status("Running")).await;
    let vmi = path(&vms[0], base, "virtualmachineinstances");
    for (action, kind, object_path, expected) in [
        (
            Operation::Vm(VmOperation::Pause),
            "VirtualMachineInstance",
            &vmi,
            "Paused",
        ),
        (
            Operation::Vm(VmOperation::Unpause),
            "VirtualMachineInstance",
            &vmi,
            "Running",
        ),
        (
            Operation::Vm(VmOperation::Stop),
            "VirtualMachine",
            &vm,
            "Stopped",
        ),
        (
            Operation::Vm(VmOperation::Start),
            "VirtualMachine",
            &vm,
            "Running",
        ),
        (
            Operation::Vm(VmOperation::Restart),
            "VirtualMachine",
            &vm,
            "Running",
        ),
    ] {
        let outcome = world.check_and_execute(action, kind, object_path).await;
        assert!(
            matches!(outcome, Outcome::Done(_)),
            "{action:?}: {outcome:?}"
        );
        world.wait_until(&vm, status(expected)).await;
    }
    world.wait_until(&vm, status("Running")).await;
}
