//! Test fixture: a lab, a watch on its Argo CD, and helpers that change both.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use kube::config::{KubeConfigOptions, Kubeconfig};
use redbutton::internal::{
    domain::{App, AppResource, Key, ObjectRef, Profile, Time},
    gate::{
        ArgoWriter, Authorized, DryRun, ImpactLevel, OperationPlan, Outcome, Refusal, Writer,
        operation::Operation, plan_change, plan_operation,
    },
    inventory::{Inventory, Update},
    lab::{Options, Running},
    sources::argocd,
};
use serde_json::Value;
use tokio::{sync::mpsc, task::JoinHandle};

use super::argocd::settings;
use crate::{
    common::scenario::start,
    support::actions::{Operator, confirm},
};

pub const TIMEOUT: Duration = Duration::from_secs(180);
/// The second Deployment of the manually synced application.
pub const WORKER: &str = "nautobot-worker";
const APPS: &str = "/apis/argoproj.io/v1alpha1/namespaces/openshift-gitops/applications";

pub struct ArgoFixture {
    pub folder: tempfile::TempDir,
    pub client: kube::Client,
    pub writer: ArgoWriter,
    operator: Operator,
    pub lab: Running,
    pub inventory: Inventory,
    rx: mpsc::Receiver<Update>,
}

pub fn application(name: &str) -> ObjectRef {
    ObjectRef::new("Application", "openshift-gitops", name)
}

/// Asserts that the plan's impact has a line of this level that contains `text`.
#[track_caller]
pub fn assert_impact(plan: &OperationPlan, level: ImpactLevel, text: &str) {
    let mut lines = plan.impact.iter();
    let found = lines.any(|line| line.level == level && line.text.contains(text));
    assert!(found, "{text:?} in {:#?}", plan.impact);
}

impl ArgoFixture {
    /// Starts a lab in which the self-heal delay is longer than a test.
    pub async fn open() -> Self {
        Self::with(Options::default()).await
    }

    /// Starts a lab in which self-heal acts immediately.
    pub async fn with_self_heal() -> Self {
        Self::with(Options {
            heal_after: Some(0),
            ..Options::default()
        })
        .await
    }

    async fn with(options: Options) -> Self {
        let lab = start(&options).await.unwrap();
        let folder = tempfile::tempdir().unwrap();
        lab.write_files(folder.path()).unwrap();
        let file = Kubeconfig::read_from(folder.path().join("kubeconfig")).unwrap();
        let config = kube::Config::from_custom_kubeconfig(file, &KubeConfigOptions::default())
            .await
            .unwrap();
        let (tx, rx) = mpsc::channel(64);
        tokio::spawn(argocd::follow(settings(&lab, false), tx));
        let mut bench = Self {
            operator: Operator::without_cluster(folder.path()),
            folder,
            client: kube::Client::try_from(config).unwrap(),
            writer: ArgoWriter::connect(&settings(&lab, false)).await.unwrap(),
            lab,
            inventory: Inventory::new(),
            rx,
        };
        bench
            .wait_until("nautobot", |app| !app.history.is_empty())
            .await;
        bench
    }

    /// Applies updates from the stream until the application satisfies `condition`, and returns it.
    pub async fn wait_until(&mut self, name: &str, condition: impl Fn(&App) -> bool) -> Arc<App> {
        let key = Key::new("openshift-gitops", name);
        let deadline = tokio::time::Instant::now() + TIMEOUT;
        loop {
            if let Some(app) = self.inventory.apps.get(&key)
                && condition(app)
            {
                return app.clone();
            }
            match tokio::time::timeout_at(deadline, self.rx.recv()).await {
                Ok(Some(update)) => self.inventory.apply(update),
                other => panic!(
                    "{name}: {other:?}; current state: {:#?}",
                    self.inventory.apps.get(&key)
                ),
            }
        }
    }

    pub fn plan(&self, action: Operation, name: &str) -> Result<OperationPlan, Refusal> {
        let profile = Profile::default();
        plan_operation(
            &self.inventory,
            &profile,
            action,
            &[application(name)],
            Time::now(),
        )
    }

    pub fn plan_part(
        &self,
        action: Operation,
        name: &str,
        resources: &[AppResource],
    ) -> Result<OperationPlan, Refusal> {
        let profile = Profile::default();
        plan_change(
            &self.inventory,
            &Default::default(),
            &profile,
            action,
            &[application(name)],
            resources,
            Time::now(),
        )
    }

    pub async fn preflight(&self, plan: OperationPlan) -> (OperationPlan, DryRun) {
        self.preflight_with(&self.writer, plan).await
    }

    pub async fn preflight_with(
        &self,
        writer: &ArgoWriter,
        plan: OperationPlan,
    ) -> (OperationPlan, DryRun) {
        self.operator.preflight(Writer::ArgoCd(writer), plan).await
    }

    pub async fn confirm_and_execute(
        &self,
        plan: OperationPlan,
        dry_run: DryRun,
    ) -> (Outcome, Vec<String>) {
        self.execute(&self.writer, confirm(plan, dry_run)).await
    }

    /// Executes a confirmed plan. Returns the outcome and the progress messages.
    pub async fn execute(
        &self,
        writer: &ArgoWriter,
        authorized: Authorized<OperationPlan>,
    ) -> (Outcome, Vec<String>) {
        let progress = Mutex::new(Vec::new());
        let report = |message| progress.lock().unwrap().push(message);
        let writer = Writer::ArgoCd(writer);
        let executed = self.operator.execute(writer, authorized, &report).await;
        (executed.outcome, progress.into_inner().unwrap())
    }

    /// Executes a plan in the background. Returns the task and a channel of its progress messages.
    pub async fn spawn_execute(
        &self,
        plan: OperationPlan,
        dry_run: DryRun,
    ) -> (JoinHandle<Outcome>, mpsc::UnboundedReceiver<String>) {
        let writer = ArgoWriter::connect(&settings(&self.lab, false))
            .await
            .unwrap();
        let operator = Operator::without_cluster(self.folder.path());
        let (progress_tx, progress_rx) = mpsc::unbounded_channel();
        let task = tokio::spawn(async move {
            let authorized = confirm(plan, dry_run);
            let report = |message| progress_tx.send(message).unwrap();
            let writer = Writer::ArgoCd(&writer);
            operator.execute(writer, authorized, &report).await.outcome
        });
        (task, progress_rx)
    }

    /// Calls a control endpoint of the lab, for changes that no real API offers.
    pub async fn control(&self, method: &str, path: &str) {
        let request = http::Request::builder()
            .method(method)
            .uri(format!("/lab/{path}"))
            .body(Vec::new())
            .unwrap();
        assert_eq!(self.client.request_text(request).await.unwrap(), "done\n");
    }

    pub async fn get(&self, path: &str) -> Option<Value> {
        let request = http::Request::get(path).body(Vec::new()).unwrap();
        self.client.request(request).await.ok()
    }

    /// Returns the Application object from the Kubernetes API.
    pub async fn object(&self, name: &str) -> Option<Value> {
        self.get(&format!("{APPS}/{name}")).await
    }

    pub async fn send(&self, method: &str, path: &str, content: &str, body: &Value) -> Value {
        let request = http::Request::builder()
            .method(method)
            .uri(path)
            .header("content-type", content)
            .body(body.to_string().into_bytes())
            .unwrap();
        self.client.request(request).await.unwrap()
    }

    /// Patches the Application object, as another user would.
    pub async fn patch_app(&self, name: &str, patch: Value) {
        let path = format!("{APPS}/{name}");
        self.send("PATCH", &path, "application/merge-patch+json", &patch)
            .await;
    }

    pub async fn delete_app(&self, name: &str) {
        let path = format!("{APPS}/{name}");
        self.send("DELETE", &path, "application/json", &Value::Null)
            .await;
    }

    pub async fn deployment_in(&self, namespace: &str, name: &str) -> Option<Value> {
        self.get(&format!(
            "/apis/apps/v1/namespaces/{namespace}/deployments/{name}"
        ))
        .await
    }

    pub async fn deployment(&self, name: &str) -> Option<Value> {
        self.deployment_in("nautobot", name).await
    }

    pub async fn replicas(&self, name: &str) -> i64 {
        let live = self.deployment(name).await.unwrap();
        live["spec"]["replicas"].as_i64().unwrap()
    }

    pub async fn patch_deployment(&self, namespace: &str, name: &str, patch: Value) {
        let path = format!("/apis/apps/v1/namespaces/{namespace}/deployments/{name}");
        self.send("PATCH", &path, "application/merge-patch+json", &patch)
            .await;
    }

    /// Scales a Deployment so that it differs from Git.
    pub async fn scale(&self, name: &str, replicas: i64) {
        let patch = serde_json::json!({"spec": {"replicas": replicas}});
        self.patch_deployment("nautobot", name, patch).await;
    }
}
