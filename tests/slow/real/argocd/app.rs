//! An Application with its own Git repository and namespace.

use std::{
    fmt::Display,
    path::{Path, PathBuf},
    process::Command,
};

use serde_json::{Value, json};

use super::server::{APPS, ArgoCd, REFRESH};
use crate::real::cluster::until;

/// The file that holds the PVC.
pub const PVC_FILE: &str = "storage/pvc.json";

pub struct TestApp<'a> {
    argo: &'a ArgoCd,
    pub name: String,
    repository: PathBuf,
}

pub fn config_map(name: &str, value: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {"value": value}})
}

pub fn pod_spec() -> Value {
    json!({"containers": [{"name": "app", "image": "registry.example/app:1"}]})
}

impl<'a> TestApp<'a> {
    /// A synced application with one source: the ConfigMap `settings` and the bound PVC `data`.
    pub async fn create(argo: &'a ArgoCd, name: &str) -> Self {
        Self::with_paths(argo, name, &["."]).await
    }

    /// Like `create`, but with separate sources for the ConfigMap and the PVC.
    pub async fn with_two_sources(argo: &'a ArgoCd, name: &str) -> Self {
        Self::with_paths(argo, name, &["config", "storage"]).await
    }

    async fn with_paths(argo: &'a ArgoCd, name: &str, paths: &[&str]) -> Self {
        let app = Self {
            argo,
            name: name.into(),
            repository: argo.cluster.folder.path().join("git").join(name),
        };
        app.write("config/settings.json", &config_map("settings", "1"));
        app.write("storage/keep.json", &config_map("keep", "1"));
        app.write(PVC_FILE, &app.pvc_manifest());
        // Argo CD cannot compare a source whose directory no longer exists.
        app.write("storage/.keep", &Value::Null);
        app.git(&["init", "--quiet", "--initial-branch=main"]);
        app.commit();
        let volume = json!({"metadata": {"name": name}, "spec": {
            "capacity": {"storage": "1Gi"},
            "accessModes": ["ReadWriteOnce"],
            "persistentVolumeReclaimPolicy": "Delete",
            "csi": {"driver": "csi.example", "volumeHandle": name},
        }});
        let cluster = &argo.cluster;
        cluster.create("/api/v1/persistentvolumes", volume).await;
        let url = format!("file://{}", app.repository.display());
        let source = |path: &&str| json!({"repoURL": url, "path": path, "targetRevision": "main", "directory": {"recurse": true}});
        let spec = match paths {
            [path] => json!({"source": source(path)}),
            _ => json!({"sources": paths.iter().map(source).collect::<Value>()}),
        };
        app.register(spec).await;
        app.wait_until_bound().await;
        app
    }

    /// Waits until Argo CD has seen the PVC bound. A later change of health would race with the test's
    /// first request, which has the Application's `resourceVersion` as a precondition.
    async fn wait_until_bound(&self) {
        let path = format!(
            "/api/v1/namespaces/{}/persistentvolumeclaims/data",
            self.name
        );
        until("a bound PVC", async || {
            let pvc = self.argo.get(&path).await.unwrap();
            let is_bound = pvc["status"]["phase"] == "Bound";
            if !is_bound {
                // The volume controller tries again after a change, or else only every 15 seconds.
                let annotations = json!({"test/woken-at": pvc["metadata"]["resourceVersion"]});
                self.argo
                    .patch(&path, json!({"metadata": {"annotations": annotations}}))
                    .await;
            }
            self.refresh().await;
            let status = self.object().await["status"].take();
            let is_seen = is_bound && status["health"]["status"] == "Healthy";
            is_seen.then_some(()).ok_or_else(|| status.to_string())
        })
        .await;
    }

    /// A synced application built from `path`. Its source is a bare repository with these files, and
    /// [`Self::checkout`] is a clone of it.
    pub async fn with_files(
        argo: &'a ArgoCd,
        name: &str,
        path: &str,
        files: &[(&str, &str)],
    ) -> Self {
        let folder = argo.cluster.folder.path().join("git");
        let app = Self {
            argo,
            name: name.into(),
            repository: folder.join(name),
        };
        for (file, text) in files {
            app.write(file, text);
        }
        app.git(&["init", "--quiet", "--initial-branch=main"]);
        app.git(&["config", "user.name", "test"]);
        app.git(&["config", "user.email", "test@example.com"]);
        app.commit();
        let origin = format!("{}.git", app.repository.display());
        let url = format!("file://{origin}");
        app.git(&["clone", "--quiet", "--bare", ".", &origin]);
        app.git(&["remote", "add", "origin", &url]);
        app.git(&["fetch", "--quiet", "origin"]);
        let source = json!({"repoURL": url, "path": path, "targetRevision": "main"});
        app.register(json!({"source": source})).await;
        app
    }

    /// Creates the namespace and an Application with the sources in `spec`, and syncs it.
    async fn register(&self, mut spec: Value) {
        let cluster = &self.argo.cluster;
        let name = &self.name;
        let namespace = json!({"metadata": {"name": name}});
        cluster.create("/api/v1/namespaces", namespace).await;
        spec["project"] = "default".into();
        spec["destination"] =
            json!({"server": "https://kubernetes.default.svc", "namespace": name});
        let object = json!({"apiVersion": "argoproj.io/v1alpha1", "kind": "Application", "metadata": {"name": name}, "spec": spec});
        self.argo.create_application(object).await;
        self.deploy().await;
    }

    pub fn checkout(&self) -> &Path {
        &self.repository
    }

    pub fn pvc_manifest(&self) -> Value {
        json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": {
            "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": "1Gi"}},
            "storageClassName": "",
            "volumeName": self.name,
        }})
    }

    pub fn git(&self, arguments: &[&str]) -> String {
        let output = Command::new("git")
            .args(["-c", "user.name=test", "-c", "user.email=test@example.com"])
            .args(arguments)
            .current_dir(&self.repository)
            .env("GIT_CONFIG_GLOBAL", "/dev/null")
            .output()
            .unwrap();
        assert!(output.status.success(), "git {arguments:?}: {output:?}");
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    fn write(&self, file: &str, manifest: &impl Display) {
        let path = self.repository.join(file);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, manifest.to_string()).unwrap();
    }

    fn commit(&self) -> String {
        self.git(&["add", "--all"]);
        self.git(&["commit", "--quiet", "--message=change"]);
        self.git(&["rev-parse", "HEAD"])
    }

    /// Commits a manifest and returns the commit hash, without notifying Argo CD.
    pub fn push(&self, file: &str, manifest: &Value) -> String {
        self.write(file, manifest);
        self.commit()
    }

    /// Commits a new value of the ConfigMap `settings`.
    pub fn push_setting(&self, value: &str) -> String {
        self.push("config/settings.json", &config_map("settings", value))
    }

    /// Commits the removal of a file.
    pub fn push_removal(&self, file: &str) -> String {
        std::fs::remove_file(self.repository.join(file)).unwrap();
        self.commit()
    }

    fn path(&self) -> String {
        format!("{APPS}/{}", self.name)
    }

    pub async fn object(&self) -> Value {
        self.argo.get(&self.path()).await.unwrap()
    }

    pub async fn patch(&self, patch: Value) {
        self.argo.patch(&self.path(), patch).await;
    }

    pub async fn until(&self, description: &str, condition: impl Fn(&Value) -> bool) -> Value {
        until(description, async || {
            let app = self.object().await;
            if condition(&app) {
                Ok(app)
            } else {
                Err(app["status"].to_string())
            }
        })
        .await
    }

    pub async fn refresh(&self) {
        self.patch(json!({"metadata": {"annotations": {REFRESH: "normal"}}}))
            .await;
        self.until("a refresh", |app| {
            app["metadata"]["annotations"][REFRESH].is_null()
        })
        .await;
    }

    /// Starts a sync of the newest commit, as another user.
    pub async fn start_sync(&self) {
        self.refresh().await;
        let operation = json!({"initiatedBy": {"username": "colleague"}, "sync": {}});
        self.patch(json!({"operation": operation, "status": {"operationState": null}}))
            .await;
    }

    /// Syncs the newest commit, and waits until the status shows the result.
    pub async fn deploy(&self) {
        self.start_sync().await;
        let ended = self.until("the end of the sync", |app| app["operation"].is_null());
        let state = &ended.await["status"]["operationState"];
        assert_eq!(state["phase"], "Succeeded", "{state}");
        until("Synced", async || {
            self.refresh().await;
            let status = self.object().await["status"].take();
            let is_synced = status["sync"]["status"] == "Synced";
            is_synced.then_some(()).ok_or_else(|| status.to_string())
        })
        .await;
    }

    pub async fn set_auto_sync(&self, automated: Value) {
        self.patch(json!({"spec": {"syncPolicy": {"automated": automated}}}))
            .await;
    }

    /// The parts of the Application that only a confirmed action may change.
    pub async fn protected_fields(&self) -> Value {
        let app = self.object().await;
        json!([
            app["spec"],
            app["operation"],
            app["status"]["operationState"]
        ])
    }

    /// Returns an object in the application's namespace, unless it is missing or being deleted.
    pub async fn live(&self, plural: &str, name: &str) -> Option<Value> {
        let path = format!("/api/v1/namespaces/{}/{plural}/{name}", self.name);
        let object = self.argo.get(&path).await;
        object.filter(|object| object["metadata"]["deletionTimestamp"].is_null())
    }

    pub async fn has_pvc(&self) -> bool {
        self.live("persistentvolumeclaims", "data").await.is_some()
    }

    pub async fn setting(&self) -> Value {
        self.live("configmaps", "settings").await.unwrap()["data"]["value"].take()
    }
}
