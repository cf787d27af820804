//! The targets of an action: two objects of one kind, and the changes that another user can make to
//! them.

use redbutton::internal::lab::PveAccount;
use serde_json::{Value, json};

use self::Subject::*;
use crate::{
    support::{
        kubevirt::{self, INSTANCES, MIGRATIONS, RESTORES, SNAPSHOTS, SUBRESOURCES, VMS},
        olm::install_plan,
        secret_sources::{CERTIFICATES, EXTERNAL_SECRETS, certificate, external_secret},
    },
    terminal::session::Session,
};

const JOBS: &str = "/apis/batch/v1/namespaces/media/jobs";
const TWINS: [&str; 2] = ["twin-a", "twin-b"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Subject {
    Deployment,
    /// A Deployment with two revisions.
    UpdatedDeployment,
    InstallPlan,
    ExternalSecret,
    Certificate,
    /// A StorageClass with Retain that every sync would recreate.
    ForcedClass,
    Pod,
    Claim,
    /// A ready VolumeSnapshot of a PVC that exists.
    Snapshot,
    Volume,
    /// A PV with the policy Delete, and its PVC.
    BoundVolume,
    /// Like `BoundVolume`, after it was kept.
    KeptVolume,
    /// A kept PV whose PVC is gone.
    OrphanedVolume,
    Job,
    JobWithFinalizer,
    CronJob,
    SuspendedCronJob,
    Node,
    CordonedNode,
    App,
    SyncingApp,
    DeletedApp,
    Vm,
    StoppedVm,
    PausedVm,
    /// A running VM that Argo CD does not manage.
    SpareVm,
    /// Like `SpareVm`, with a migration that does not end.
    MigratingVm,
    /// A ready snapshot of a stopped VM that has the same name.
    VmSnapshot,
    Guest,
    StoppedGuest,
}

impl Subject {
    /// Returns the console view, the API collection path and the names of the two objects.
    pub const fn location(self) -> (&'static str, &'static str, [&'static str; 2]) {
        match self {
            InstallPlan => (
                "installplans",
                "/apis/operators.coreos.com/v1alpha1/namespaces/media/installplans",
                TWINS,
            ),
            Deployment | UpdatedDeployment => (
                "deploy",
                "/apis/apps/v1/namespaces/media/deployments",
                TWINS,
            ),
            ExternalSecret => ("externalsecrets", EXTERNAL_SECRETS, TWINS),
            Certificate => ("certificates", CERTIFICATES, TWINS),
            ForcedClass => (
                "storageclasses",
                "/apis/storage.k8s.io/v1/storageclasses",
                TWINS,
            ),
            Pod => ("pods", "/api/v1/namespaces/media/pods", TWINS),
            Claim => (
                "pvc",
                "/api/v1/namespaces/media/persistentvolumeclaims",
                ["plex-config", "sonarr-config"],
            ),
            // volumes are kept in the order of their names
            BoundVolume => ("pv", "/api/v1/persistentvolumes", ["a-twin-1", "a-twin-2"]),
            KeptVolume | OrphanedVolume => ("pv", "/api/v1/persistentvolumes", TWINS),
            Snapshot => (
                "volumesnapshots",
                "/apis/snapshot.storage.k8s.io/v1/namespaces/media/volumesnapshots",
                TWINS,
            ),
            Volume => ("pv", "/api/v1/persistentvolumes", TWINS),
            Job | JobWithFinalizer => ("jobs", JOBS, TWINS),
            CronJob | SuspendedCronJob => ("cj", "/apis/batch/v1/namespaces/media/cronjobs", TWINS),
            Node | CordonedNode => ("nodes", "/api/v1/nodes", ["wow-ocp-node3", "wow-ocp-node4"]),
            App | SyncingApp | DeletedApp => (
                "apps",
                "/apis/argoproj.io/v1alpha1/namespaces/openshift-gitops/applications",
                ["forgejo", "paperless"],
            ),
            Vm | StoppedVm | PausedVm => ("vms", VMS, ["rhel9-idm", "technitium"]),
            SpareVm | MigratingVm => ("vms", VMS, TWINS),
            VmSnapshot => ("virtualmachinesnapshots", SNAPSHOTS, TWINS),
            // One container and one VM each.
            Guest => ("guests", "", ["212 vaultwarden", "221 gitlab"]),
            StoppedGuest => ("guests", "", ["213 netbox", "220 rhel9-test"]),
        }
    }

    /// Returns the server that handles the action, unless that is the Kubernetes API server.
    pub const fn server(self) -> Option<&'static str> {
        match self {
            App | SyncingApp | DeletedApp => Some("argocd"),
            Guest | StoppedGuest => Some("proxmox"),
            _ => None,
        }
    }

    fn path(self, name: &str) -> String {
        format!("{}/{name}", self.location().1)
    }

    fn guest(self, name: &str) -> Option<&str> {
        matches!(self, Guest | StoppedGuest).then(|| &name[..3])
    }

    /// Returns a manifest for the kinds that the lab does not already provide.
    fn manifest(self, name: &str) -> Option<Value> {
        let pod = json!({"containers": [{"name": "one", "image": "busybox"}]});
        let template = json!({"metadata": {"labels": {"app": name}}, "spec": pod});
        let (version, kind, spec) = match self {
            InstallPlan => return Some(install_plan(name)),
            ExternalSecret => return Some(external_secret(name)),
            Certificate => return Some(certificate(name)),
            ForcedClass => {
                let options = json!({"argocd.argoproj.io/sync-options": "Replace=true,Force=true"});
                return Some(json!({
                    "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
                    "metadata": {"name": name, "annotations": options},
                    "provisioner": "csi.example", "reclaimPolicy": "Retain",
                }));
            }
            SpareVm | MigratingVm => return Some(kubevirt::vm(name, "Always")),
            VmSnapshot => return Some(kubevirt::snapshot(name, name)),
            BoundVolume | KeptVolume | OrphanedVolume => return Some(self.provisioned(name)),
            Deployment | UpdatedDeployment => (
                "apps/v1",
                "Deployment",
                json!({"replicas": 1, "selector": {"matchLabels": {"app": name}}, "template": template}),
            ),
            Pod => ("v1", "Pod", pod),
            Snapshot => {
                let nth = usize::from(name != TWINS[0]);
                let pvc = Claim.location().2[nth];
                let class = ["lvms-vg1", "truenas-nfs"][nth];
                let spec = json!({"volumeSnapshotClassName": class, "source": {"persistentVolumeClaimName": pvc}});
                ("snapshot.storage.k8s.io/v1", "VolumeSnapshot", spec)
            }
            Volume => (
                "v1",
                "PersistentVolume",
                json!({"capacity": {"storage": "1Gi"}, "persistentVolumeReclaimPolicy": "Retain"}),
            ),
            Job | JobWithFinalizer => ("batch/v1", "Job", json!({"template": template})),
            CronJob | SuspendedCronJob => (
                "batch/v1",
                "CronJob",
                json!({"schedule": "0 3 29 2 *", "suspend": self != CronJob, "jobTemplate": {"spec": {"template": template}}}),
            ),
            _ => return None,
        };
        Some(json!({"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec}))
    }

    fn provisioned(self, name: &str) -> Value {
        let mut pv = json!({
            "metadata": {"name": name, "annotations": {"pv.kubernetes.io/provisioned-by": "csi.example"}},
            "spec": {"capacity": {"storage": "1Gi"}, "persistentVolumeReclaimPolicy": "Delete", "claimRef": {"namespace": "media", "name": name}},
        });
        if self != BoundVolume {
            pv["metadata"]["annotations"]["redbutton.io/kept-from"] = json!("Delete");
            pv["spec"]["persistentVolumeReclaimPolicy"] = json!("Retain");
        }
        if self == OrphanedVolume {
            pv["spec"]["claimRef"]["uid"] = json!("deleted");
        }
        pv
    }

    /// Puts one of the two objects into the state in which the action is offered, and waits for it
    /// to settle.
    pub fn prepare(self, session: &Session, name: &str) {
        let path = &self.path(name);
        let patch = |patch: Value| session.patch(path, &patch);
        let until = |field: &str, expected: Value| {
            session.until(field, path, |now| {
                now.unwrap()["status"].pointer(field) == Some(&expected)
            });
        };
        if self == Snapshot {
            // The driver of the second PVC takes no snapshot while its backend is down.
            assert!(session.world.lab.set_fault("csi-unreachable", false));
        }
        if self == VmSnapshot {
            session.create(VMS, kubevirt::vm(name, "Halted"));
        }
        if let Some(mut manifest) = self.manifest(name) {
            if self == Pod {
                manifest["status"] = json!({"phase": "Pending"});
            }
            session.create(self.location().1, manifest);
        }
        match self {
            Deployment => until("/readyReplicas", json!(1)),
            UpdatedDeployment => {
                until("/readyReplicas", json!(1));
                let containers = json!([{"name": "one", "image": "busybox:2"}]);
                patch(json!({"spec": {"template": {"spec": {"containers": containers}}}}));
                until("/observedGeneration", json!(2));
                until("/readyReplicas", json!(1));
            }
            Pod => until("/containerStatuses/0/ready", json!(true)),
            BoundVolume | KeptVolume => {
                let pvc = json!({"metadata": {"name": name}, "spec": {"volumeName": name}});
                session.create(Claim.location().1, pvc);
                until("/phase", json!("Bound"));
            }
            Volume => until("/phase", json!("Available")),
            OrphanedVolume => until("/phase", json!("Released")),
            Snapshot | VmSnapshot => until("/readyToUse", json!(true)),
            Job => until("/succeeded", json!(1)),
            JobWithFinalizer => {
                until("/succeeded", json!(1));
                patch(json!({"metadata": {"finalizers": ["lab/keeps"]}}));
                session.delete(path);
            }
            CordonedNode => patch(json!({"spec": {"unschedulable": true}})),
            App => patch(json!({"spec": {"syncPolicy": {"automated": null}}})),
            SyncingApp => {
                session.world.lab.hold_sync(name);
                patch(json!({"operation": {"initiatedBy": {"username": "somebody"}, "sync": {}}}));
                until("/operationState/phase", json!("Running"));
            }
            DeletedApp => delete_unconfirmed(session, path),
            StoppedVm => {
                patch(json!({"spec": {"runStrategy": "Halted"}}));
                until("/printableStatus", json!("Stopped"));
            }
            PausedVm => {
                let pause = format!("{SUBRESOURCES}/virtualmachineinstances/{name}/pause");
                session.call("PUT", &pause, &json!({}));
                until("/printableStatus", json!("Paused"));
            }
            SpareVm => until("/printableStatus", json!("Running")),
            MigratingVm => {
                until("/printableStatus", json!("Running"));
                session.control(&format!("kubevirt/vms/{name}/migration-hangs"));
                session.create(MIGRATIONS, kubevirt::migration(name));
                until("/printableStatus", json!("Migrating"));
            }
            _ => {}
        }
    }

    /// Returns every part of the object's state that an action could change.
    pub fn state(self, session: &Session, name: &str) -> Value {
        if let Some(id) = self.guest(name) {
            return session.runtime.block_on(tasks(session, id));
        }
        let object = session.get(&self.path(name)).unwrap_or_default();
        let meta = &object["metadata"];
        let status = &object["status"];
        let related = match self {
            CronJob => json!(session.list(JOBS).len()),
            ExternalSecret => meta["annotations"]["force-sync"].clone(),
            Certificate => json!([status["revision"], status["conditions"]]),
            Snapshot => json!(session.list(Claim.location().1).len()),
            SpareVm => json!(session.list(SNAPSHOTS).len()),
            MigratingVm => json!(session.list(MIGRATIONS).len()),
            VmSnapshot => json!(session.list(RESTORES).len()),
            App | SyncingApp => json!([
                status["history"],
                status["operationState"]["phase"] == "Failed"
            ]),
            Vm | StoppedVm | PausedVm => {
                let instance = session
                    .get(&format!("{INSTANCES}/{name}"))
                    .unwrap_or_default();
                json!([
                    status["printableStatus"],
                    instance["metadata"]["uid"],
                    instance["status"]["nodeName"]
                ])
            }
            _ => Value::Null,
        };
        let approved = &meta["annotations"]["argocd.argoproj.io/deletion-approved"];
        json!([
            object["spec"],
            meta["uid"],
            meta["deletionTimestamp"],
            approved,
            related
        ])
    }

    pub fn change(self, session: &Session, name: &str) {
        let patch = match (self, self.guest(name)) {
            (_, Some(id)) => return session.control(&format!("guest/{id}")),
            (App, _) => json!({"spec": {"source": {"path": "apps/other"}}}),
            _ => json!({"metadata": {"labels": {"touched": "yes"}}}),
        };
        session.patch(&self.path(name), &patch);
    }

    pub fn remove(self, session: &Session, name: &str) {
        if let Some(id) = self.guest(name) {
            return session.delete(&format!("/lab/guest/{id}"));
        }
        let path = &self.path(name);
        session.call("DELETE", path, &json!({"gracePeriodSeconds": 0}));
        if matches!(self, Claim | JobWithFinalizer | DeletedApp) {
            session.patch(path, &json!({"metadata": {"finalizers": null}}));
        }
        session.until("the object to be deleted", path, |now| now.is_none());
        if self.location().1 == VMS {
            // The guest takes a moment to shut down.
            let instance = format!("{INSTANCES}/{name}");
            session.until("the VMI to be deleted", &instance, |now| now.is_none());
        }
    }

    /// Replaces the object with a new one of the same name.
    pub fn replace(self, session: &Session, name: &str) {
        let mut object = session.get(&self.path(name)).unwrap();
        self.remove(session, name);
        object["metadata"] = json!({"name": name, "labels": object["metadata"]["labels"]});
        session.create(self.location().1, object);
    }
}

/// Deletes an application that has a resource whose deletion needs confirmation.
fn delete_unconfirmed(session: &Session, path: &str) {
    let app = session.get(path).unwrap();
    let mut resources = app["status"]["resources"].as_array().unwrap().iter();
    let deployment = resources
        .find(|resource| resource["kind"] == "Deployment")
        .unwrap();
    let [namespace, name] = ["namespace", "name"].map(|field| deployment[field].as_str().unwrap());
    session.patch(
        &format!("/apis/apps/v1/namespaces/{namespace}/deployments/{name}"),
        &json!({"metadata": {"annotations": {"argocd.argoproj.io/sync-options": "Delete=confirm"}}}),
    );
    let cascades = json!({"metadata": {"finalizers": ["resources-finalizer.argocd.argoproj.io"]}});
    session.patch(path, &cascades);
    session.delete(path);
}

/// Returns the number of tasks of a guest. Every action on a guest creates one.
async fn tasks(session: &Session, id: &str) -> Value {
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    let (url, _, token, secret) = session.world.lab.pve(PveAccount::Console);
    let client = reqwest::Client::builder().no_proxy();
    let client = client.danger_accept_invalid_certs(true).build().unwrap();
    let request = client
        .get(format!(
            "{url}/api2/json/nodes/wow-prox1/tasks?source=all&vmid={id}"
        ))
        .header("authorization", format!("PVEAPIToken={token}={secret}"));
    let response: Value = request.send().await.unwrap().json().await.unwrap();
    response["data"].as_array().unwrap().len().into()
}
