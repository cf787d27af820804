//! A repository with an app of apps, which Argo CD syncs by itself.

use std::{collections::BTreeMap, fs, panic::AssertUnwindSafe, path::PathBuf, process::Command};

use futures::FutureExt;
use serde_json::{Value, json};
use tokio::task::spawn_blocking;

use crate::{
    common::{run::Run, system::search_path},
    real::{
        argocd::{
            server::{APPS, ArgoCd, NAMESPACE, REFRESH},
            setup::grant,
        },
        cluster::until,
    },
};

const SETS: &str = "/apis/argoproj.io/v1alpha1/namespaces/argocd/applicationsets";
const SET_REFRESH: &str = "argocd.argoproj.io/application-set-refresh";
const APPROVED: &str = "argocd.argoproj.io/deletion-approved";
pub const MANAGED_BY: &str = "argocd.argoproj.io/managed-by";
const MERGE: &str = "application/merge-patch+json";

/// After this many refreshes, an Application counts as one that stays OutOfSync.
const MAX_ROUNDS: usize = 60;

pub type Files = BTreeMap<String, String>;

/// The names of all its Applications and namespaces begin with its own name.
pub struct Site<'a> {
    pub(super) argo: &'a ArgoCd,
    pub name: String,
    checkout: PathBuf,
    pub url: String,
}

pub fn name(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap()
}

pub fn is_deleting(object: &Value) -> bool {
    object["metadata"]["deletionTimestamp"].is_string()
}

/// Whether an Application's sync or deletion waits for a person.
pub fn awaits_confirmation(app: &Value) -> bool {
    let state = &app["status"]["operationState"];
    let mut resources = app["status"]["resources"].as_array().into_iter().flatten();
    state["phase"] == "Running" && state["message"].to_string().contains("confirmation")
        || is_deleting(app)
            && resources.any(|resource| resource["requiresDeletionConfirmation"] == true)
}

pub fn has_condition(app: &Value, kind: &str) -> bool {
    let mut conditions = app["status"]["conditions"].as_array().into_iter().flatten();
    conditions.any(|condition| condition["type"] == kind)
}

/// Whether an Application differs from Git, and no failure or confirmation explains that.
fn has_work_left(app: &Value) -> bool {
    let mut resources = app["status"]["resources"].as_array().into_iter().flatten();
    resources
        .any(|resource| resource["status"] == "OutOfSync" && resource["requiresPruning"] != true)
        && !has_condition(app, "SyncError")
        && !awaits_confirmation(app)
}

/// Returns an Application. A failed sync is not retried, so that its result is known at once.
pub fn application(
    name: &str,
    namespace: &str,
    sources: &[Value],
    automated: &Value,
    options: &[&str],
) -> Value {
    let options = [&["CreateNamespace=true"], options].concat();
    let mut app = json!({
        "apiVersion": "argoproj.io/v1alpha1",
        "kind": "Application",
        "metadata": {"name": name, "namespace": NAMESPACE, "finalizers": ["resources-finalizer.argocd.argoproj.io"]},
        "spec": {
            "project": "default",
            "destination": {"server": "https://kubernetes.default.svc", "namespace": namespace},
            "syncPolicy": {"automated": automated, "syncOptions": options, "retry": {}},
        },
    });
    match sources {
        [source] => app["spec"]["source"] = source.clone(),
        several => app["spec"]["sources"] = several.into(),
    }
    app
}

pub fn pvc(name: &str, annotations: &Value) -> Value {
    let spec =
        json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    let mut pvc = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name}, "spec": spec});
    for (key, value) in annotations.as_object().into_iter().flatten() {
        let prefix = if key.contains('/') {
            ""
        } else {
            "argocd.argoproj.io/"
        };
        pvc["metadata"]["annotations"][format!("{prefix}{key}")] = value.clone();
    }
    pvc
}

impl<'a> Site<'a> {
    pub fn new(argo: &'a ArgoCd, name: &str) -> Self {
        let checkout = argo.cluster.folder.path().join("git").join(name);
        fs::create_dir_all(&checkout).unwrap();
        let origin = format!("{}.git", checkout.display());
        let site = Self {
            argo,
            name: name.into(),
            checkout,
            url: format!("file://{origin}"),
        };
        site.git(&["init", "--quiet", "--initial-branch=main"]);
        site.git(&[
            "init",
            "--quiet",
            "--initial-branch=main",
            "--bare",
            &origin,
        ]);
        site.git(&["remote", "add", "origin", &site.url]);
        site.git(&["config", "user.name", "test"]);
        site.git(&["config", "user.email", "test@example.com"]);
        site
    }

    /// Gives the program an Argo CD account, from which it learns the version.
    pub fn with_account(self) -> Self {
        let home = self.argo.cluster.folder.path().join(&self.name);
        let folder = home.join(".config/redbutton");
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join("config.toml"), self.argo.account()).unwrap();
        self
    }

    /// Does what the operator does for a labelled namespace. A real sync is retried until it has.
    pub async fn manage(&self, namespace: &str) {
        let manifest = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace, "labels": {MANAGED_BY: NAMESPACE}}});
        let path = format!("/api/v1/namespaces/{namespace}?fieldManager=operator");
        let apply = "application/apply-patch+yaml";
        let cluster = &self.argo.cluster;
        cluster
            .request("PATCH", &path, apply, &manifest)
            .await
            .unwrap();
        grant(cluster, namespace, "admin").await;
    }

    /// Starts a sync like an automatic one, and waits for its end.
    pub async fn sync(&self, app: &Value) {
        let policy = &app["spec"]["syncPolicy"];
        let sync =
            json!({"prune": policy["automated"]["prune"], "syncOptions": policy["syncOptions"]});
        let path = format!("{APPS}/{}", name(app));
        self.argo
            .patch(&path, json!({"operation": {"sync": sync}}))
            .await;
        self.settle().await;
    }

    pub fn source(&self, path: &str) -> Value {
        json!({"repoURL": self.url, "targetRevision": "main", "path": path})
    }

    pub fn git(&self, arguments: &[&str]) -> String {
        let output = Command::new("git")
            .args(arguments)
            .current_dir(&self.checkout)
            .env("GIT_CONFIG_GLOBAL", "/dev/null")
            .output()
            .unwrap();
        assert!(output.status.success(), "git {arguments:?}: {output:?}");
        String::from_utf8(output.stdout).unwrap().trim().into()
    }

    pub fn read(&self, file: &str) -> String {
        fs::read_to_string(self.checkout.join(file)).unwrap()
    }

    fn root(&self) -> Value {
        let automated = json!({"prune": true, "selfHeal": true, "allowEmpty": true});
        application(
            &format!("{}-root", self.name),
            NAMESPACE,
            &[self.source("argocd-apps")],
            &automated,
            &[],
        )
    }

    /// Commits these files in place of all others.
    pub fn commit(&self, files: &Files) {
        self.git(&["rm", "-rqf", "--ignore-unmatch", "."]);
        let own = Files::from([
            ("root.yaml".into(), self.root().to_string()),
            ("argocd-apps/README".into(), String::new()),
        ]);
        for (file, text) in files.iter().chain(&own) {
            let path = self.checkout.join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        self.git(&["add", "--all"]);
        self.git(&["commit", "--quiet", "--allow-empty", "--message=Change"]);
    }

    /// Pushes the first commit, and has Argo CD deploy it.
    pub async fn deploy(&self) {
        self.git(&[
            "push",
            "--quiet",
            "--tags",
            "--set-upstream",
            "origin",
            "main",
        ]);
        self.argo.create_application(self.root()).await;
        self.settle().await;
    }

    pub async fn push(&self) {
        self.git(&["push", "--quiet"]);
        self.settle().await;
    }

    /// Returns a command in the checkout, with a home of its own.
    pub fn command(&self, program: &str) -> Command {
        let folder = self.argo.cluster.folder.path();
        let mut command = Command::new(program);
        command
            .current_dir(&self.checkout)
            .env_clear()
            .env("PATH", search_path())
            .env("HOME", folder.join(&self.name))
            .env("KUBECONFIG", folder.join("kubeconfig"));
        command
    }

    pub async fn redbutton(&self, arguments: &str) -> Run {
        let mut command = self.command(env!("CARGO_BIN_EXE_redbutton"));
        command
            .arg("--request-timeout=120")
            .args(arguments.split(' '));
        spawn_blocking(move || Run::of(&mut command)).await.unwrap()
    }

    /// Returns the JSON of `check`, as one of the cluster's users.
    pub async fn check(&self, user: &str) -> Value {
        let run = self
            .redbutton(&format!("check -o json --context {user}"))
            .await;
        serde_json::from_str(&run.stdout).expect(&run.stderr)
    }

    /// Waits until the controllers have brought out the fault of an object.
    pub async fn until_diagnosed(&self, subject: &str) {
        until("a fault", async || {
            self.run_pods().await;
            let run = self.redbutton(&format!("diagnose {subject} -o json")).await;
            (run.code == 2)
                .then_some(())
                .ok_or(run.stdout + &run.stderr)
        })
        .await;
    }

    async fn refresh_all(&self) {
        for app in self.applications().await {
            self.annotate(APPS, &app, REFRESH, "normal".into()).await;
        }
    }

    /// Waits until Argo CD has synced one commit again and again.
    pub async fn until_self_healing(&self) {
        self.refresh_all().await;
        until("repeated syncs", async || {
            let apps = self.applications().await;
            let count = |app: &Value| {
                app["status"]["operationState"]["operation"]["sync"]["autoHealAttemptsCount"]
                    .as_u64()
            };
            apps.iter()
                .any(|app| count(app) >= Some(3))
                .then_some(())
                .ok_or_else(|| format!("{apps:?}"))
        })
        .await;
    }

    /// Waits until the deletion of an object has begun.
    pub async fn until_pruned(&self, path: &str) {
        self.refresh_all().await;
        until("the pruning", async || {
            let object = self.argo.get(path).await.unwrap();
            is_deleting(&object)
                .then_some(())
                .ok_or_else(|| object.to_string())
        })
        .await;
    }

    /// Returns whether all Applications become Synced and Healthy.
    pub async fn becomes_healthy(&self) -> bool {
        let healthy = until("healthy Applications", async || {
            self.run_pods().await;
            let apps = self.applications().await;
            let is_healthy = |app: &Value| {
                app["status"]["sync"]["status"] == "Synced"
                    && app["status"]["health"]["status"] == "Healthy"
            };
            apps.iter()
                .all(is_healthy)
                .then_some(())
                .ok_or_else(|| format!("{apps:?}"))
        });
        AssertUnwindSafe(healthy).catch_unwind().await.is_ok()
    }

    pub async fn list(&self, path: &str, field: &str) -> Vec<Value> {
        let prefix = format!("{}-", self.name);
        let Value::Array(mut all) = self.argo.get(path).await.unwrap()["items"].take() else {
            panic!("{path} has no items");
        };
        all.retain(|object| {
            object["metadata"][field]
                .as_str()
                .unwrap()
                .starts_with(&prefix)
        });
        all
    }

    pub async fn applications(&self) -> Vec<Value> {
        self.list(APPS, "name").await
    }

    /// Returns the PVCs that are not being deleted, by `namespace/name`.
    pub async fn pvcs(&self) -> BTreeMap<String, Value> {
        let all = self
            .list("/api/v1/persistentvolumeclaims", "namespace")
            .await;
        let key = |pvc: &Value| {
            format!(
                "{}/{}",
                pvc["metadata"]["namespace"].as_str().unwrap(),
                name(pvc)
            )
        };
        all.into_iter()
            .filter(|pvc| !is_deleting(pvc))
            .map(|pvc| (key(&pvc), pvc))
            .collect()
    }

    /// Creates the PVC that each StatefulSet would have from its first pod.
    async fn claim_for_stateful_sets(&self) {
        for set in self.list("/apis/apps/v1/statefulsets", "namespace").await {
            if is_deleting(&set) || set["spec"]["replicas"] != 0 {
                continue;
            }
            let mut claim = pvc(&format!("data-{}-0", name(&set)), &Value::Null);
            claim["metadata"]["labels"] = set["spec"]["selector"]["matchLabels"].clone();
            let namespace = set["metadata"]["namespace"].as_str().unwrap();
            let path = format!("/api/v1/namespaces/{namespace}/persistentvolumeclaims");
            // It may be there from the last push.
            let created = self
                .argo
                .cluster
                .request("POST", &path, "application/json", &claim);
            created.await.ok();
        }
    }

    /// Gives the StatefulSets their PVCs, between two pushes.
    pub async fn fill_databases(&self) {
        self.claim_for_stateful_sets().await;
        self.settle().await;
    }

    /// Gives each pending PVC a volume that is deleted with it, as a provisioner does. Returns whether all are bound.
    async fn provision(&self) -> bool {
        let mut pending = self.pvcs().await;
        pending.retain(|_, pvc| pvc["status"]["phase"] != "Bound");
        for metadata in pending.values().map(|pvc| &pvc["metadata"]) {
            let volume = json!({"metadata": {"name": metadata["uid"]}, "spec": {
                "capacity": {"storage": "1Gi"},
                "accessModes": ["ReadWriteOnce"],
                "persistentVolumeReclaimPolicy": "Delete",
                "claimRef": {"namespace": metadata["namespace"], "name": metadata["name"], "uid": metadata["uid"]},
                "csi": {"driver": "csi.example", "volumeHandle": metadata["uid"]},
            }});
            // It may be there from the last round.
            self.argo
                .cluster
                .request(
                    "POST",
                    "/api/v1/persistentvolumes",
                    "application/json",
                    &volume,
                )
                .await
                .ok();
        }
        pending.is_empty()
    }

    /// The object may have been deleted just now.
    async fn annotate(&self, path: &str, object: &Value, key: &str, value: Value) {
        let patch = json!({"metadata": {"annotations": {key: value}}});
        self.argo
            .cluster
            .request("PATCH", &format!("{path}/{}", name(object)), MERGE, &patch)
            .await
            .ok();
    }

    /// Waits until no Application has a request, a sync or a deletion that goes on by itself.
    async fn wait_until_idle(&self) {
        until("idle Applications", async || {
            let is_provisioned = self.provision().await & self.run_pods().await;
            let sets = self.list(SETS, "name").await;
            let apps = self.applications().await;
            let is_orphan = |app: &Value| {
                let owner = &app["metadata"]["ownerReferences"][0]["uid"];
                owner.is_string() && sets.iter().all(|set| set["metadata"]["uid"] != *owner)
            };
            let is_waiting = apps.iter().any(awaits_confirmation);
            let busy = apps.iter().chain(&sets).find(|object| {
                let annotations = &object["metadata"]["annotations"];
                // A parent waits for the deletion of its child.
                let may_wait = awaits_confirmation(object)
                    || is_waiting
                        && (name(object).ends_with("-root") || object["kind"] == "ApplicationSet");
                !may_wait
                    && (annotations[REFRESH].is_string()
                        || annotations[SET_REFRESH].is_string()
                        || object["operation"].is_object()
                        || is_deleting(object)
                        || is_orphan(object))
            });
            match busy {
                Some(object) => Err(object.to_string()),
                None => is_provisioned
                    .then_some(())
                    .ok_or_else(|| "a PVC or a pod is pending".into()),
            }
        })
        .await;
    }

    /// Has Argo CD look at Git, from the root down, until that changes nothing any more.
    pub async fn settle(&self) {
        let mut earlier = Vec::new();
        for _ in 0..MAX_ROUNDS {
            self.annotate(APPS, &self.root(), REFRESH, "normal".into())
                .await;
            self.wait_until_idle().await;
            for set in self.list(SETS, "name").await {
                self.annotate(SETS, &set, SET_REFRESH, "true".into()).await;
            }
            self.wait_until_idle().await;
            for app in self
                .applications()
                .await
                .iter()
                .filter(|app| !name(app).ends_with("-root"))
            {
                self.annotate(APPS, app, REFRESH, "normal".into()).await;
            }
            self.wait_until_idle().await;
            let state = |app: &Value| {
                json!([
                    app["metadata"]["uid"],
                    app["spec"],
                    app["status"]["sync"]["status"]
                ])
            };
            let apps = self.applications().await;
            let current: Vec<Value> = apps.iter().map(state).collect();
            if current == earlier && !apps.iter().any(has_work_left) {
                return;
            }
            earlier = current;
        }
    }

    /// Confirms whatever waits for that.
    pub async fn confirm(&self) {
        while let Some(app) = self
            .applications()
            .await
            .into_iter()
            .find(awaits_confirmation)
        {
            until("the end of the confirmed step", async || {
                let mut apps = self.applications().await.into_iter();
                let waits = apps.any(|other| {
                    other["metadata"]["uid"] == app["metadata"]["uid"]
                        && awaits_confirmation(&other)
                });
                let now = waits.then(|| {
                    redbutton::internal::domain::Time::now()
                        .strftime("%FT%TZ")
                        .to_string()
                });
                self.annotate(APPS, &app, APPROVED, now.into()).await;
                (!waits).then_some(()).ok_or_else(|| app.to_string())
            })
            .await;
            self.settle().await;
        }
    }
}

/// Returns the PVCs of the critical findings in the JSON of `check`, by `namespace/name`.
pub fn stopped_for(report: &Value) -> Vec<String> {
    let findings = report["findings"].as_array().unwrap().iter();
    let losses = findings
        .filter(|finding| finding["severity"] == "critical" && finding["loses_data"] == true);
    let objects = losses.map(|finding| &finding["object"]);
    objects
        .map(|object| {
            ["namespace", "name"]
                .map(|field| object[field].as_str().unwrap())
                .join("/")
        })
        .collect()
}
