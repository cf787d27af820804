//! Tests `KubeWriter` against the lab: each action changes the simulated cluster, and is refused
//! whenever it must not run.

use crate::{common::world, support::actions};
mod cases;
mod drain;
mod matrix;
mod vms;

use std::time::{Duration, Instant};

use actions::{plan, target};
use redbutton::{
    redbutton::{Action, DryRun, KubeWriter, Outcome, Plan},
    sources::kube::KubeSettings,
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

    async fn writer(&self, context: &str) -> KubeWriter {
        let settings = KubeSettings {
            kubeconfig: Some(self.folder.path().join("kubeconfig")),
            context: Some(context.into()),
            ..KubeSettings::default()
        };
        let writer = KubeWriter::connect(&settings).await.unwrap();
        writer.waiting_at_most(Duration::from_secs(30))
    }

    async fn execute(&self, writer: &KubeWriter, plan: Plan) -> Outcome {
        actions::confirm_and_execute(self.folder.path(), writer, plan).await
    }

    /// Checks that a dry run changes nothing and that the action is refused with a stale UID or
    /// without permission, then executes it.
    async fn check_and_execute(&self, action: Action, kind: &str, path: &str) -> Outcome {
        let writer = self.writer("admin").await;
        let name = format!("{action:?} {path}");
        let plan = plan(action, target(&self.get(path).await.unwrap(), kind));
        assert_eq!(writer.dry_run(&plan).await, DryRun::Passed, "{name}");
        let after = self.get(path).await.unwrap();
        assert_eq!(after["metadata"]["uid"], plan.targets[0].uid, "{name}");
        assert!(after["metadata"]["deletionTimestamp"].is_null(), "{name}");

        let mut wrong_uid = plan.clone();
        wrong_uid.targets[0].uid = "00000000-0000-4000-8000-000000000000".into();
        let refused = self.execute(&writer, wrong_uid).await;
        assert!(matches!(refused, Outcome::Failed(_)), "{name}: {refused:?}");

        let viewer = self.writer("viewer").await;
        let denied = self.execute(&viewer, plan).await;
        assert!(
            matches!(&denied, Outcome::Failed(err) if err.contains("forbidden") || err.contains("cannot")),
            "{name}: {denied:?}"
        );
        // Controllers also write, so read the version just before executing, as the console does.
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let fresh = target(&self.get(path).await.unwrap(), kind);
            match self.execute(&writer, actions::plan(action, fresh)).await {
                Outcome::Failed(err)
                    if (err.contains("modified") || err.contains("changed"))
                        && Instant::now() < deadline => {}
                outcome => return outcome,
            }
        }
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
        .check_and_execute(Action::Scale(2), "Deployment", &object_path)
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
        .check_and_execute(Action::Restart, "Deployment", &object_path)
        .await;
    assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
    let deployment = world.get(&object_path).await.unwrap();
    let annotations = &deployment["spec"]["template"]["metadata"]["annotations"];
    assert!(annotations["kubectl.kubernetes.io/restartedAt"].is_string());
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
        .check_and_execute(Action::DeletePod, "Pod", &pod_path)
        .await;
    assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
    let is_deleted =
        |current: Option<&Value>| current.is_none_or(|current| current["metadata"]["uid"] != uid);
    world.wait_until(&pod_path, is_deleted).await;

    let pvc_path = cases::create_unused_pvc(&world).await;
    let outcome = world
        .check_and_execute(Action::DeleteClaim, "PersistentVolumeClaim", &pvc_path)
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
        (Action::Cordon, json!(true)),
        (Action::Uncordon, Value::Null),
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
        (Action::Pause, "VirtualMachineInstance", &vmi, "Paused"),
        (Action::Unpause, "VirtualMachineInstance", &vmi, "Running"),
        (Action::Stop, "VirtualMachine", &vm, "Stopped"),
        (Action::Start, "VirtualMachine", &vm, "Running"),
        (Action::RestartMachine, "VirtualMachine", &vm, "Running"),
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
