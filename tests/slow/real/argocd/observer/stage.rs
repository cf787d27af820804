//! The cluster and the user's files, and everything that is done to them without the program.

use std::{io::Write, os::unix::fs::symlink, time::Duration};

use jiff::Timestamp;
use serde_json::{Value, json};

use super::sequence::{Change, Interference, Step};
use crate::{
    common::pty::{Screen, program},
    real::{
        argocd::{
            app::{TestApp, config_map},
            console::home,
            fix::{DEPLOYMENT, SERVICE, start_the_pod_in},
            server::ArgoCd,
        },
        cluster::{assets, until},
    },
    support::relay::Relay,
};

/// The shortest cool-down that the configuration accepts.
pub const COOL_DOWN: Duration = Duration::from_secs(3);
/// A namespace with a PVC and a snapshot that no step is about.
pub const BYSTANDER: &str = "bystander";
/// The name of a tenant's PVC, and of its snapshot.
const DATA: &str = "data";
pub const PVC_FILE: &str = "app/pvc.json";
/// The Service `web`, whose selector `redbutton fix` corrects.
const FAULTY_SERVICE: [(&str, &str); 2] = [
    ("app/service.yaml", SERVICE),
    ("app/deployment.yaml", DEPLOYMENT),
];
const TOOLS: [&str; 2] = ["kubectl", "helm"];

fn pvcs(namespace: &str) -> String {
    format!("/api/v1/namespaces/{namespace}/persistentvolumeclaims")
}

pub fn snapshots(namespace: &str) -> String {
    format!("/apis/snapshot.storage.k8s.io/v1/namespaces/{namespace}/volumesnapshots")
}

fn pvc_manifest(name: &str, volume: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name}, "spec": {
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "1Gi"}},
        "storageClassName": "",
        "volumeName": volume,
    }})
}

pub struct Stage {
    pub argo: ArgoCd,
    pub home: tempfile::TempDir,
    /// The program reaches the API server through this.
    pub relay: Relay,
    /// Whether the program uses Argo CD's API, or only Kubernetes.
    pub with_argocd_api: bool,
}

impl Stage {
    /// Starts the servers, or reports the test as skipped. The user has approved `argocd app set`,
    /// `sync` and restarts.
    pub async fn start(with_argocd_api: bool) -> Option<Self> {
        let assets = assets(&TOOLS)?;
        let argo = ArgoCd::start().await?;
        let cluster = &argo.cluster;
        let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
        let crd = json!({
            "metadata": {
                "name": "volumesnapshots.snapshot.storage.k8s.io",
                // The API server requires this of a group under k8s.io.
                "annotations": {"api-approved.kubernetes.io": "unapproved, for a test"},
            },
            "spec": {
                "group": "snapshot.storage.k8s.io",
                "scope": "Namespaced",
                "names": {"plural": "volumesnapshots", "kind": "VolumeSnapshot"},
                "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}}],
            },
        });
        let crds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
        cluster.create(crds, crd).await;
        let list = snapshots(BYSTANDER);
        until("the VolumeSnapshot CRD", async || {
            let json = "application/json";
            cluster.request("GET", &list, json, &Value::Null).await
        })
        .await;
        let ready = json!({"conditions": [{"type": "Ready", "status": "True"}], "allocatable": {"cpu": "8", "memory": "8Gi", "pods": "100"}});
        let node = json!({"metadata": {"name": "node"}, "status": ready});
        cluster.create("/api/v1/nodes", node).await;
        argo.patch("/api/v1/nodes/node", json!({"spec": {"taints": null}}))
            .await;

        let home = home(&argo, with_argocd_api);
        for tool in TOOLS {
            symlink(assets.join(tool), home.path().join("bin").join(tool)).unwrap();
        }
        let approved = home.path().join("redbutton/approved.txt");
        std::fs::write(
            approved,
            "argocd app set *\nargocd app sync *\nkubectl rollout restart *\n",
        )
        .unwrap();
        let folder = cluster.folder.path();
        let relay =
            Relay::for_kubeconfig(&folder.join("kubeconfig"), &folder.join("relayed")).await;
        let stage = Self {
            argo,
            relay,
            home,
            with_argocd_api,
        };
        let seconds = COOL_DOWN.as_secs();
        stage.configure(&format!("[glass]\ncool-down-seconds = {seconds}"));
        let bystander = Tenant::plain(&stage, BYSTANDER).await;
        bystander.take_snapshot().await;
        Some(stage)
    }

    fn configure(&self, table: &str) {
        let path = self.home.path().join("redbutton/config.toml");
        let mut config = std::fs::File::options().append(true).open(path).unwrap();
        writeln!(config, "{table}").unwrap();
    }

    /// Starts the program in a terminal that is high enough for a whole dialog.
    pub fn program(&self, arguments: &[&str]) -> Screen {
        let home = self.home.path();
        let kubeconfig = self.argo.cluster.folder.path().join("relayed");
        let mut command = program(arguments, home, Some(&kubeconfig));
        // With a shared journal, it would first ask about what an earlier console left unfinished.
        let state = tempfile::tempdir_in(home).unwrap().keep();
        command.env("XDG_STATE_HOME", state);
        let mut screen = Screen::spawn(command);
        screen.resize(60, 160);
        screen
    }

    /// Creates a PVC that stays Pending, and returns its UID. Whoever has seen it has seen every earlier
    /// change of a PVC.
    pub async fn create_marker(&self) -> String {
        let mut marker = pvc_manifest("", "none");
        marker["metadata"] = json!({"generateName": "marker-"});
        let created = self.argo.cluster.create(&pvcs("default"), marker).await;
        created["metadata"]["uid"].as_str().unwrap().to_owned()
    }

    pub async fn count_pvcs(&self) -> usize {
        let list = self.argo.get("/api/v1/persistentvolumeclaims").await;
        list.unwrap()["items"].as_array().unwrap().len()
    }

    /// Creates a PV for a PVC, and returns the PVC's manifest.
    pub async fn provision(&self, namespace: &str, pvc: &str) -> Value {
        let name = format!("{namespace}-{pvc}");
        let volume = json!({"metadata": {"name": name}, "spec": {
            "capacity": {"storage": "1Gi"},
            "accessModes": ["ReadWriteOnce"],
            "persistentVolumeReclaimPolicy": "Delete",
            "csi": {"driver": "hostpath.csi.k8s.io", "volumeHandle": name},
            "claimRef": {"namespace": namespace, "name": pvc},
        }});
        let cluster = &self.argo.cluster;
        cluster.create("/api/v1/persistentvolumes", volume).await;
        pvc_manifest(pvc, &name)
    }
}

/// A namespace with the bound PVC `data`. Each step has its own, so that no step depends on another.
pub struct Tenant<'a> {
    stage: &'a Stage,
    pub name: String,
    app: Option<TestApp<'a>>,
}

impl<'a> Tenant<'a> {
    /// A tenant whose PVC the step would delete.
    pub async fn for_step(stage: &'a Stage, number: usize, step: &Step) -> Self {
        let name = format!("team{number:02}");
        let tenant = if step.change == Change::PushFix {
            let tenant = Self::deployed_with(stage, &name, &FAULTY_SERVICE).await;
            start_the_pod_in(&stage.argo, &name).await;
            tenant
        } else if step.change.is_through_argocd() {
            Self::deployed(stage, &name).await
        } else {
            Self::plain(stage, &name).await
        };
        if step.has_snapshot {
            tenant.take_snapshot().await;
        }
        if step.change.is_push() {
            tenant.app().set_auto_sync(json!({"prune": true})).await;
            tenant.app().push_removal(PVC_FILE);
        } else if step.change.is_through_argocd() {
            tenant.remove_pvc_from_git();
            tenant.app().refresh().await;
        }
        tenant
    }

    /// A tenant without an Application.
    pub async fn plain(stage: &'a Stage, name: &str) -> Self {
        let namespace = json!({"metadata": {"name": name}});
        let cluster = &stage.argo.cluster;
        cluster.create("/api/v1/namespaces", namespace).await;
        let tenant = Self {
            stage,
            name: name.into(),
            app: None,
        };
        tenant.add_pvc(DATA).await;
        tenant
    }

    /// A tenant with a synced Application and a checkout.
    pub async fn deployed(stage: &'a Stage, name: &str) -> Self {
        Self::deployed_with(stage, name, &[]).await
    }

    pub async fn deployed_with(stage: &'a Stage, name: &str, more_files: &[(&str, &str)]) -> Self {
        let pvc = stage.provision(name, DATA).await.to_string();
        let keep = config_map("keep", "1").to_string();
        let files = [(PVC_FILE, pvc.as_str()), ("app/keep.json", keep.as_str())];
        let files = [&files[..], more_files].concat();
        let app = TestApp::with_files(&stage.argo, name, "app", &files).await;
        app.git(&["branch", "--quiet", "--set-upstream-to=origin/main"]);
        let url = app.git(&["remote", "get-url", "origin"]);
        let checkout = app.checkout();
        stage.configure(&format!(
            "[[repository]]\nurl = {url:?}\ncheckout = {checkout:?}"
        ));
        let tenant = Self {
            stage,
            name: name.into(),
            app: Some(app),
        };
        tenant.wait_until_bound(DATA).await;
        tenant
    }

    pub fn app(&self) -> &TestApp<'a> {
        self.app.as_ref().expect("an Application")
    }

    pub fn pvc_in_git(&self) -> Value {
        let text = self.app().git(&["show", &format!("HEAD:{PVC_FILE}")]);
        serde_json::from_str(&text).unwrap()
    }

    pub fn remove_pvc_from_git(&self) {
        self.app().push_removal(PVC_FILE);
        self.app().git(&["push", "--quiet"]);
    }

    async fn add_pvc(&self, name: &str) {
        let pvc = self.stage.provision(&self.name, name).await;
        let cluster = &self.stage.argo.cluster;
        cluster.create(&pvcs(&self.name), pvc).await;
        self.wait_until_bound(name).await;
    }

    async fn wait_until_bound(&self, name: &str) {
        let path = format!("{}/{name}", pvcs(&self.name));
        until("a bound PVC", async || {
            let pvc = self.stage.argo.get(&path).await.unwrap_or_default();
            let is_bound = pvc["status"]["phase"] == "Bound";
            is_bound.then_some(()).ok_or_else(|| pvc.to_string())
        })
        .await;
    }

    pub async fn take_snapshot(&self) {
        let snapshot = json!({
            "apiVersion": "snapshot.storage.k8s.io/v1",
            "kind": "VolumeSnapshot",
            "metadata": {"name": DATA},
            "spec": {"source": {"persistentVolumeClaimName": DATA}},
            "status": {"readyToUse": true, "creationTime": Timestamp::now().to_string()},
        });
        let cluster = &self.stage.argo.cluster;
        cluster.create(&snapshots(&self.name), snapshot).await;
    }

    pub async fn interfere(&self, interference: Interference) {
        match interference {
            Interference::PvcAdded => self.add_pvc("late").await,
            Interference::SnapshotDeleted => {
                let path = format!("{}/{DATA}", snapshots(&self.name));
                let cluster = &self.stage.argo.cluster;
                let options = json!({});
                let deleted = cluster.request("DELETE", &path, "application/json", &options);
                deleted.await.unwrap();
            }
        }
    }

    pub async fn has_pvcs(&self) -> bool {
        let list = self.stage.argo.get(&pvcs(&self.name)).await.unwrap();
        !list["items"].as_array().unwrap().is_empty()
    }

    /// Lets Argo CD see the newest commit and finish what that starts.
    pub async fn settle(&self) {
        if let Some(app) = &self.app {
            app.refresh().await;
            let is_idle = |app: &Value| app["operation"].is_null();
            app.until("the end of the sync", is_idle).await;
        }
    }
}
