//! Every Kubernetes and KubeVirt action, paired with an object that it applies to.

use redbutton::internal::{
    domain::ObjectRef,
    gate::{
        OperationPlan, Target,
        operation::{
            AppOperation, JobOperation, NodeOperation, ObjectOperation, Operation, PodOperation,
            StorageOperation, VmOperation, WorkloadOperation,
        },
    },
};
use serde_json::{Value, json};

use super::{KubeUser, World, actions, healthy_deployment, path};

/// An action and its target.
pub struct ActionCase {
    pub operation: Operation,
    pub kind: &'static str,
    pub api_path: String,
}

const VIRT: &str = "/apis/kubevirt.io/v1";
const BATCH: &str = "/apis/batch/v1";

/// Returns all cases. Actions that would interfere with each other get separate objects.
pub async fn all(world: &World) -> Vec<ActionCase> {
    let mut cases = Vec::new();
    let mut add = |action, kind, api_path: &str| {
        cases.push(ActionCase {
            operation: action,
            kind,
            api_path: api_path.to_owned(),
        })
    };
    let deployment = healthy_deployment(world).await;
    let deployment_path = path(&deployment, "/apis/apps/v1", "deployments");
    add(
        Operation::Workload(WorkloadOperation::Restart),
        "Deployment",
        &deployment_path,
    );
    add(
        Operation::Workload(WorkloadOperation::Scale(2)),
        "Deployment",
        &deployment_path,
    );
    let pods = world.list("/api/v1/namespaces/media/pods").await;
    // Skip the Deployment's pods: the actions on the Deployment replace them.
    let restarted = format!("{}-", deployment["metadata"]["name"].as_str().unwrap());
    let mut running = pods.iter().filter(|pod| {
        let name = pod["metadata"]["name"].as_str().unwrap();
        pod["status"]["phase"] == "Running" && !name.starts_with(&restarted)
    });
    add(
        Operation::Pod(PodOperation::Delete),
        "Pod",
        &path(running.next().unwrap(), "/api/v1", "pods"),
    );
    add(
        Operation::Pod(PodOperation::Evict),
        "Pod",
        &path(running.next().unwrap(), "/api/v1", "pods"),
    );
    add_storage_cases(world, &mut add).await;
    // VMs come first: a drained node stays cordoned, so no VM can migrate to it.
    add_vm_cases(world, &mut add).await;
    add_node_cases(world, &mut add).await;
    add_job_cases(world, &mut add).await;
    let apps = world.list("/apis/argoproj.io/v1alpha1/applications").await;
    let app = path(&apps[0], "/apis/argoproj.io/v1alpha1", "applications");
    add(
        Operation::App(AppOperation::ApproveDeletion),
        "Application",
        &app,
    );
    cases
}

/// Creates a PVC that no pod uses, waits until it is bound, and returns its path.
pub async fn create_unused_pvc(world: &World) -> String {
    let claims = "/api/v1/namespaces/media/persistentvolumeclaims";
    let claim = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "spare", "namespace": "media"}, "spec": {"accessModes": ["ReadWriteOnce"], "storageClassName": "lvms-vg1", "resources": {"requests": {"storage": "1Gi"}}}});
    world.create(claims, claim).await;
    let pvc_path = format!("{claims}/spare");
    world
        .wait_until(&pvc_path, |current| {
            current.is_some_and(|now| now["status"]["phase"] == "Bound")
        })
        .await;
    pvc_path
}

async fn add_storage_cases(world: &World, add: &mut impl FnMut(Operation, &'static str, &str)) {
    let claims = world.list("/api/v1/persistentvolumeclaims").await;
    let mut bound = claims.iter().filter(|claim| {
        claim["status"]["phase"] == "Bound"
            && claim["spec"]["storageClassName"]
                .as_str()
                .is_some_and(|class| !class.is_empty())
            && claim["status"]["capacity"]["storage"]
                .as_str()
                .is_some_and(|size| size.ends_with("Gi"))
    });
    let to_expand = bound.next().unwrap();
    let kind = "PersistentVolumeClaim";
    let plural = "persistentvolumeclaims";
    add(
        Operation::Storage(StorageOperation::DeletePvc),
        kind,
        &create_unused_pvc(world).await,
    );
    add(
        Operation::Storage(StorageOperation::ExpandPvc(9000)),
        kind,
        &path(to_expand, "/api/v1", plural),
    );
    let volume = json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "left-over"}, "spec": {"capacity": {"storage": "1Gi"}, "persistentVolumeReclaimPolicy": "Retain"}});
    world.create("/api/v1/persistentvolumes", volume).await;
    // The controller's first write would cause a conflict, which cannot be retried if its response is lost.
    let volume_path = "/api/v1/persistentvolumes/left-over";
    world
        .wait_until(volume_path, |current| {
            current.is_some_and(|now| now["status"]["phase"] == "Available")
        })
        .await;
    add(
        Operation::Storage(StorageOperation::DeletePv),
        "PersistentVolume",
        volume_path,
    );
}

async fn add_node_cases(world: &World, add: &mut impl FnMut(Operation, &'static str, &str)) {
    let nodes = world.list("/api/v1/nodes").await;
    let node_path = |nth: usize| {
        format!(
            "/api/v1/nodes/{}",
            nodes[nth]["metadata"]["name"].as_str().unwrap()
        )
    };
    add(
        Operation::Node(NodeOperation::Cordon),
        "Node",
        &node_path(0),
    );
    add(
        Operation::Node(NodeOperation::Uncordon),
        "Node",
        &node_path(0),
    );
    add(Operation::Node(NodeOperation::Drain), "Node", &node_path(1));
}

async fn add_job_cases(world: &World, add: &mut impl FnMut(Operation, &'static str, &str)) {
    let template = json!({"spec": {"template": {"spec": {"restartPolicy": "Never", "containers": [{"name": "one", "image": "busybox"}]}}}});
    for name in ["report", "held"] {
        world
            .create(
                &format!("{BATCH}/namespaces/media/jobs"),
                json!({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": name, "namespace": "media", "finalizers": if name == "held" { json!(["lab/keeps", "lab/watches"]) } else { json!([]) }}, "spec": template["spec"]}),
            )
            .await;
    }
    let job = |name: &str| format!("{BATCH}/namespaces/media/jobs/{name}");
    add(Operation::Job(JobOperation::Delete), "Job", &job("report"));
    let delete = http::Request::delete(job("held")).body(Vec::new()).unwrap();
    world.client.request_text(delete).await.unwrap();
    add(
        Operation::Object(ObjectOperation::RemoveFinalizers(Some(1))),
        "Job",
        &job("held"),
    );
    add(
        Operation::Object(ObjectOperation::RemoveFinalizers(None)),
        "Job",
        &job("held"),
    );
    world
        .create(
            &format!("{BATCH}/namespaces/media/cronjobs"),
            json!({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "nightly", "namespace": "media"}, "spec": {"schedule": "0 3 * * *", "suspend": false, "jobTemplate": template}}),
        )
        .await;
    let cronjob_path = format!("{BATCH}/namespaces/media/cronjobs/nightly");
    add(
        Operation::Job(JobOperation::Suspend),
        "CronJob",
        &cronjob_path,
    );
    add(
        Operation::Job(JobOperation::Resume),
        "CronJob",
        &cronjob_path,
    );
    add(
        Operation::Job(JobOperation::Trigger),
        "CronJob",
        &cronjob_path,
    );
}

async fn add_vm_cases(world: &World, add: &mut impl FnMut(Operation, &'static str, &str)) {
    let vms = world.list(&format!("{VIRT}/virtualmachines")).await;
    for vm in &vms {
        let vm_path = path(vm, VIRT, "virtualmachines");
        world
            .wait_until(&vm_path, |current| {
                current.is_some_and(|now| now["status"]["printableStatus"] == "Running")
            })
            .await;
    }
    let instances = world.list(&format!("{VIRT}/virtualmachineinstances")).await;
    let migratable = instances
        .iter()
        .find(|instance| {
            !instance["status"]["conditions"]
                .as_array()
                .unwrap()
                .iter()
                .any(|condition| {
                    condition["type"] == "LiveMigratable" && condition["status"] == "False"
                })
        })
        .unwrap();
    let vm = path(migratable, VIRT, "virtualmachines");
    let vmi = path(migratable, VIRT, "virtualmachineinstances");
    add(Operation::Vm(VmOperation::Migrate), "VirtualMachine", &vm);
    add(
        Operation::Vm(VmOperation::Pause),
        "VirtualMachineInstance",
        &vmi,
    );
    add(
        Operation::Vm(VmOperation::Unpause),
        "VirtualMachineInstance",
        &vmi,
    );
    add(Operation::Vm(VmOperation::Restart), "VirtualMachine", &vm);
    add(Operation::Vm(VmOperation::Stop), "VirtualMachine", &vm);
    add(Operation::Vm(VmOperation::Start), "VirtualMachine", &vm);
}

impl ActionCase {
    /// Reads the object from the API and returns it as an action target.
    pub async fn target(&self, world: &World) -> Target {
        let found = world.get(&self.api_path).await;
        actions::target(
            &found.unwrap_or_else(|| panic!("no {}", self.api_path)),
            self.kind,
        )
    }

    /// Plans the action from the current state.
    pub async fn plan(&self, world: &World, user: &KubeUser) -> OperationPlan {
        let mut plan = user.plan(self.operation, self.target(world).await).await;
        // The other cases need the node's pods. `drain.rs` tests the evictions.
        plan.evicted.clear();
        plan
    }

    /// Returns the state that an action may change and that no controller changes by itself.
    pub async fn snapshot(&self, world: &World) -> Value {
        let object = world.get(&self.api_path).await.unwrap_or_default();
        let meta = &object["metadata"];
        let instance = world
            .get(
                &self
                    .api_path
                    .replace("virtualmachines", "virtualmachineinstances"),
            )
            .await
            .filter(|_| self.kind.starts_with("Virtual"))
            .unwrap_or_default();
        let paused = instance["status"]["conditions"]
            .as_array()
            .is_some_and(|conditions| {
                conditions
                    .iter()
                    .any(|condition| condition["type"] == "Paused")
            });
        let jobs = world.list(&format!("{BATCH}/jobs")).await.len();
        let migrations = world
            .list(&format!("{VIRT}/virtualmachineinstancemigrations"))
            .await
            .len();
        json!([
            meta["uid"],
            meta["deletionTimestamp"],
            meta["annotations"],
            meta["finalizers"],
            object["spec"],
            instance["metadata"]["uid"],
            paused,
            jobs,
            migrations
        ])
    }

    /// Returns a copy of `target` that names an object that does not exist.
    pub fn missing_target(&self, target: &Target) -> Target {
        Target {
            object: ObjectRef::new(self.kind, &target.object.key.namespace, "nobody"),
            ..target.clone()
        }
    }

    /// Waits until the VM is in the state that the action requires.
    pub async fn wait_until_ready(&self, world: &World) {
        let required = match self.operation {
            Operation::Vm(VmOperation::Start) => "Stopped",
            Operation::Vm(VmOperation::Unpause) => "Paused",
            Operation::Vm(VmOperation::Stop)
            | Operation::Vm(VmOperation::Restart)
            | Operation::Vm(VmOperation::Pause)
            | Operation::Vm(VmOperation::Migrate) => "Running",
            _ => return,
        };
        let vm_path = self
            .api_path
            .replace("virtualmachineinstances", "virtualmachines");
        world
            .wait_until(&vm_path, |current| {
                current.is_some_and(|now| now["status"]["printableStatus"] == required)
            })
            .await;
    }
}
