//! The outcome of a change to a KubeVirt VM says what was observed.

use std::time::Duration;

use futures::future::join_all;
use redbutton::internal::gate::{
    Outcome,
    operation::{ObjectOperation, Operation, PodOperation, VmOperation},
};
use serde_json::{Value, json};

use super::{TIMEOUT, World, actions};

const BASE: &str = "/apis/kubevirt.io/v1/namespaces/vms";
const PODS: &str = "/api/v1/namespaces/vms/pods";

fn vm_path(name: &str) -> String {
    format!("{BASE}/virtualmachines/{name}")
}

impl World {
    async fn create_vm(&self, name: &str, run: &str, eviction: &str, memory: &str) {
        let spec = json!({"evictionStrategy": eviction, "domain": {"memory": {"guest": memory}}, "volumes": [{"name": "boot", "containerDisk": {"image": "alpine"}}]});
        let vm = json!({"metadata": {"name": name}, "spec": {"runStrategy": run, "template": {"spec": spec}}});
        self.create(&format!("{BASE}/virtualmachines"), vm).await;
    }

    async fn wait_for_vm(&self, name: &str, status: &str) {
        let has_status =
            |vm: Option<&Value>| vm.is_some_and(|vm| vm["status"]["printableStatus"] == status);
        self.wait_until(&vm_path(name), has_status).await;
    }

    async fn act_on_vm(&self, action: Operation, name: &str) -> Outcome {
        let admin = self.user("admin").await.waiting_at_most(TIMEOUT);
        let vm = self.get(&vm_path(name)).await.unwrap();
        let plan = admin
            .plan(action, actions::target(&vm, "VirtualMachine"))
            .await;
        admin.perform(plan).await
    }

    /// Evicts the pod of a running VM.
    async fn evict_vm(&self, name: &str, timeout: Duration) -> Outcome {
        let admin = self.user("admin").await.waiting_at_most(timeout);
        let pods = self.list(PODS).await;
        let pod = pods.iter().find(|pod| {
            pod["metadata"]["labels"]["vm.kubevirt.io/name"] == name
                && pod["status"]["phase"] == "Running"
        });
        let plan = actions::bare_plan(
            Operation::Pod(PodOperation::Evict),
            actions::target(pod.unwrap(), "Pod"),
        );
        admin.execute(plan).await
    }
}

#[track_caller]
fn assert_says(outcome: &Outcome, kind: &str, text: &str) {
    let described = outcome.describe();
    assert!(
        described.starts_with(kind) && described.contains(text),
        "{described}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn an_eviction_reports_what_became_of_the_vm() {
    let world = &World::open().await;
    let evicted = |name, run, eviction, text| async move {
        world.create_vm(name, run, eviction, "256Mi").await;
        world.wait_for_vm(name, "Running").await;
        assert_says(&world.evict_vm(name, TIMEOUT).await, "done", text);
    };
    let external = async {
        world
            .create_vm("waits", "Always", "External", "256Mi")
            .await;
        world.wait_for_vm("waits", "Running").await;
        let waiting = world.evict_vm("waits", Duration::ZERO).await;
        assert_says(&waiting, "waiting", "waits for another controller");
    };
    tokio::join!(
        evicted("moves", "Always", "LiveMigrate", "its VM has migrated to "),
        evicted(
            "back",
            "Always",
            "None",
            "its VM shut down and runs again on "
        ),
        evicted(
            "off",
            "RerunOnFailure",
            "None",
            "its VM shut down and is off"
        ),
        external,
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_or_cancelled_migration_says_so() {
    let world = &World::open().await;
    let running = |name: &'static str, fault: &'static str| async move {
        world
            .control("POST", &format!("kubevirt/vms/{name}/{fault}"))
            .await;
        world
            .create_vm(name, "Always", "LiveMigrate", "256Mi")
            .await;
        world.wait_for_vm(name, "Running").await;
    };
    let failing = async {
        running("fails", "migration-fails").await;
        let failed = world
            .act_on_vm(Operation::Vm(VmOperation::Migrate), "fails")
            .await;
        assert_says(&failed, "failed", "the migration failed: Live migration");
        assert_says(&failed, "failed", "is Running on ");
        let evicted = world.evict_vm("fails", Duration::ZERO).await;
        assert_says(&evicted, "waiting", "failed: Live migration");
    };
    let cancel = async {
        let all = format!("{BASE}/virtualmachineinstancemigrations");
        let own = format!("{all}?labelSelector=kubevirt.io/vmi-name%3Dhangs");
        let runs = |list: Option<&Value>| {
            list.is_some_and(|list| list["items"][0]["status"]["phase"] == "Running")
        };
        world.wait_until(&own, runs).await;
        let migrations = world.list(&own).await;
        let name = migrations[0]["metadata"]["name"].as_str().unwrap();
        let delete = http::Request::delete(format!("{all}/{name}"));
        let delete = delete.body(Vec::new()).unwrap();
        world.client.request_text(delete).await.unwrap();
    };
    let hanging = async {
        running("hangs", "migration-hangs").await;
        let cancelled = world
            .act_on_vm(Operation::Vm(VmOperation::Migrate), "hangs")
            .await;
        assert_says(&cancelled, "failed", "the migration was cancelled");
    };
    tokio::join!(failing, cancel, hanging);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_start_ends_with_its_error_and_a_crash_loop_can_be_stopped() {
    let world = &World::open().await;
    let too_large = async {
        world.create_vm("large", "Halted", "None", "900Gi").await;
        world.wait_for_vm("large", "Stopped").await;
        let outcome = world
            .act_on_vm(Operation::Vm(VmOperation::Start), "large")
            .await;
        assert_says(&outcome, "waiting", "is ErrorUnschedulable");
        assert_says(&outcome, "waiting", "Insufficient memory");
    };
    let crashing = async {
        world
            .control("POST", "kubevirt/vms/crash/guest-crashes")
            .await;
        world.create_vm("crash", "Manual", "None", "256Mi").await;
        world.wait_for_vm("crash", "Stopped").await;
        let outcome = world
            .act_on_vm(Operation::Vm(VmOperation::Start), "crash")
            .await;
        assert_says(&outcome, "failed", "its new VMI failed: server error");
    };
    let looping = async {
        world
            .control("POST", "kubevirt/vms/loop/guest-crashes")
            .await;
        world
            .create_vm("loop", "RerunOnFailure", "None", "256Mi")
            .await;
        world.wait_for_vm("loop", "CrashLoopBackOff").await;
        let outcome = world
            .act_on_vm(Operation::Vm(VmOperation::Stop), "loop")
            .await;
        assert_says(&outcome, "done", "is Stopped");
        let vm = world.get(&vm_path("loop")).await.unwrap();
        assert!(vm["status"]["stateChangeRequests"][0].is_null(), "{vm}");
    };
    tokio::join!(too_large, crashing, looping);
}

impl World {
    /// Creates a running VM that gets a second to shut down.
    async fn run_impatient_vm(&self, name: &str) {
        let spec = json!({"terminationGracePeriodSeconds": 1, "domain": {"memory": {"guest": "256Mi"}}, "volumes": [{"name": "boot", "containerDisk": {"image": "alpine"}}]});
        let vm = json!({"metadata": {"name": name}, "spec": {"runStrategy": "Always", "template": {"spec": spec}}});
        self.create(&format!("{BASE}/virtualmachines"), vm).await;
        self.wait_for_vm(name, "Running").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_outcome_says_how_the_guest_has_ended() {
    let world = &World::open().await;
    let ended = |(name, operation, is_paused, text)| async move {
        world.run_impatient_vm(name).await;
        if is_paused {
            let paused = world
                .act_on_vm(Operation::Vm(VmOperation::Pause), name)
                .await;
            assert_says(&paused, "done", "is Paused");
        }
        assert_says(&world.act_on_vm(operation, name).await, "done", text);
    };
    let [stop, restart] = [VmOperation::Stop, VmOperation::Restart].map(Operation::Vm);
    let delete = Operation::Object(ObjectOperation::Delete { alone: false });
    let clean = "guest shut down";
    let cut = "guest was powered off without a shutdown";
    let cases = [
        ("a", stop, false, clean),
        ("b", stop, true, cut),
        ("c", restart, false, clean),
        ("d", restart, true, cut),
        ("e", delete, false, clean),
        ("f", delete, true, cut),
    ];
    join_all(cases.into_iter().map(ended)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pause_that_comes_back_is_a_failure() {
    let world = &World::open().await;
    let after = |name: &'static str, operation, is_repaired| async move {
        let fault = format!("kubevirt/vms/{name}/disk-full");
        world.run_impatient_vm(name).await;
        world.control("POST", &fault).await;
        world.wait_for_vm(name, "Paused").await;
        if is_repaired {
            world.control("DELETE", &fault).await;
        }
        world.act_on_vm(Operation::Vm(operation), name).await
    };
    let (full, restarted, repaired) = tokio::join!(
        after("full", VmOperation::Unpause, false),
        after("restarted", VmOperation::Restart, false),
        after("repaired", VmOperation::Unpause, true),
    );
    assert_says(&full, "failed", "a disk error has paused the guest again");
    assert_says(&restarted, "failed", "a disk error has paused");
    assert_says(&repaired, "done", "is Running on ");
}
