//! A user who takes the same steps as the console.

use std::any::Any;

use redbutton::internal::{
    domain::{AppVia, Key, Kind, ObjectRef, Profile, Time},
    gate::{
        ArgoWriter, DryRun, OperationPlan, Outcome, Writer, operation::Operation, plan_operation,
    },
    inventory::{Inventory, Update},
    journal::Journal,
    sources::argocd,
};
use tokio::sync::mpsc;

use super::{
    app::TestApp,
    server::{ArgoCd, NAMESPACE},
};
use crate::{
    real::cluster::until,
    support::{
        actions::{KubeUser, confirm},
        watch::watch_cluster,
    },
};

pub struct User<'a> {
    pub argo: &'a ArgoCd,
    /// `None` if actions go through Kubernetes only.
    pub api: Option<ArgoWriter>,
    kube: KubeUser,
    inventory: Inventory,
    updates: mpsc::Receiver<Update>,
    _source: Box<dyn Any>,
}

/// The contents of the confirmation dialog.
#[derive(Debug)]
pub struct Dialog {
    pub plan: OperationPlan,
    pub dry_run: DryRun,
}

impl Dialog {
    pub fn shows(&self, text: &str) -> bool {
        self.plan.impact.iter().any(|line| line.text.contains(text))
    }

    #[track_caller]
    pub fn assert_shows(&self, text: &str) {
        assert!(self.shows(text), "{text:?} in {self:#?}");
    }

    pub fn needs_override(&self) -> bool {
        self.plan.needs().typed.starts_with("lose the data of")
    }
}

impl<'a> User<'a> {
    pub async fn new(argo: &'a ArgoCd, via: AppVia) -> Self {
        let (tx, updates) = mpsc::channel(100_000);
        let settings = argo.cluster.settings("admin");
        let mut api = None;
        if via == AppVia::Api {
            tokio::spawn(argocd::follow(argo.settings(), tx.clone()));
            api = Some(ArgoWriter::connect(&argo.settings()).await.unwrap());
        }
        Self {
            argo,
            api,
            kube: KubeUser::connect(argo.cluster.folder.path(), "admin").await,
            inventory: Inventory::new(),
            updates,
            _source: Box::new(watch_cluster(settings, tx)),
        }
    }

    /// Waits until the inventory has the current state of the application and its PVC.
    async fn catch_up(&mut self, app: &TestApp<'_>) {
        let by_api = self.api.is_some();
        until("the inventory", async || {
            let live = argocd::application(&app.object().await, AppVia::Kubernetes);
            let has_pvc = app.has_pvc().await;
            while let Ok(update) = self.updates.try_recv() {
                self.inventory.apply(update);
            }
            let inventory = &self.inventory;
            let cached = inventory.apps.get(&Key::new(NAMESPACE, &app.name));
            let is_current = cached.is_some_and(|cached| {
                (cached.via == AppVia::Api) == by_api
                    && !cached.meta.uid.is_empty()
                    && cached.meta.resource_version == live.meta.resource_version
            });
            let kinds = [Kind::Claim, Kind::Volume, Kind::Deployment];
            let is_read = |kind: &Kind| inventory.freshness(*kind).is_complete();
            let knows_pvc = inventory.claims.find(&app.name, "data").is_some();
            (is_current && kinds.iter().all(is_read) && knows_pvc == has_pvc)
                .then_some(())
                .ok_or_else(|| format!("{cached:?}"))
        })
        .await;
    }

    /// Opens the dialog of an action on an application.
    pub async fn open(&mut self, action: Operation, app: &TestApp<'_>) -> Dialog {
        let object = ObjectRef::new("Application", NAMESPACE, &app.name);
        self.open_on(action, app, object).await
    }

    /// Opens the dialog of an action on an object of an application.
    pub async fn open_on(
        &mut self,
        action: Operation,
        app: &TestApp<'_>,
        object: ObjectRef,
    ) -> Dialog {
        self.catch_up(app).await;
        self.kube.operator.snapshot.inventory = self.inventory.clone();
        let profile = Profile::default();
        let mut next =
            plan_operation(&self.inventory, &profile, action, &[object], Time::now()).unwrap();
        loop {
            let writer = self.writer_for(&next);
            let (plan, dry_run) = self.kube.operator.preflight(writer, next).await;
            match plan.revised(&self.inventory, &profile, Time::now()) {
                Some(revised) => next = revised,
                None => return Dialog { plan, dry_run },
            }
        }
    }

    fn writer_for(&self, plan: &OperationPlan) -> Writer<'_> {
        match &self.api {
            Some(api) if plan.operation.is_for_argocd() => Writer::ArgoCd(api),
            _ => Writer::Kubernetes(&self.kube.writer),
        }
    }

    /// Types what the dialog asks for, and waits for the outcome.
    pub async fn confirm(&self, Dialog { plan, dry_run }: Dialog) -> Outcome {
        let writer = self.writer_for(&plan);
        let authorized = confirm(plan, dry_run);
        let operator = &self.kube.operator;
        operator.execute(writer, authorized, &|_| {}).await.outcome
    }

    pub fn journal(&self) -> Journal {
        Journal::in_folder(self.argo.cluster.folder.path())
    }
}
