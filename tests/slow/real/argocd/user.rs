//! A library client that takes the same steps as the console.

use std::{any::Any, time::Duration};

use redbutton::{
    domain::{AppVia, Key, Kind, ObjectRef, Profile, Time},
    inventory::{Inventory, Update},
    journal::Journal,
    redbutton::{Action, ArgoWriter, DryRun, Glass, KubeWriter, Outcome, Plan, Preflighted, plan},
    sources::{argocd, kube},
};
use tokio::sync::mpsc;

use super::{
    app::TestApp,
    server::{ArgoCd, NAMESPACE},
};
use crate::real::cluster::until;

pub struct User<'a> {
    pub argo: &'a ArgoCd,
    /// `None` if actions go through Kubernetes only.
    pub api: Option<ArgoWriter>,
    kube: KubeWriter,
    inventory: Inventory,
    updates: mpsc::Receiver<Update>,
    _source: Box<dyn Any>,
}

/// The contents of the confirmation dialog.
#[derive(Debug)]
pub struct Dialog {
    pub plan: Plan,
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
        self.plan.typed().starts_with("lose the data of")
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
            kube: KubeWriter::connect(&settings).await.unwrap(),
            inventory: Inventory::new(),
            updates,
            _source: Box::new(kube::follow(settings, tx).unwrap()),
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
    pub async fn open(&mut self, action: Action, app: &TestApp<'_>) -> Dialog {
        let object = ObjectRef::new("Application", NAMESPACE, &app.name);
        self.open_on(action, app, object).await
    }

    /// Opens the dialog of an action on an object of an application.
    pub async fn open_on(
        &mut self,
        action: Action,
        app: &TestApp<'_>,
        object: ObjectRef,
    ) -> Dialog {
        self.catch_up(app).await;
        let profile = Profile::default();
        let mut next = plan(&self.inventory, &profile, action, &[object], Time::now()).unwrap();
        loop {
            let (plan, dry_run) = match self.api_for(&next) {
                Some(api) => api.preflight(next).await,
                None => self.kube.preflight(next).await,
            };
            match plan.revised(&self.inventory, &profile, Time::now()) {
                Some(revised) => next = revised,
                None => return Dialog { plan, dry_run },
            }
        }
    }

    fn api_for(&self, plan: &Plan) -> Option<&ArgoWriter> {
        self.api.as_ref().filter(|_| plan.verb.is_of_apps())
    }

    /// Types what the dialog asks for, and waits for the outcome.
    pub async fn confirm(&self, Dialog { plan, dry_run }: Dialog) -> Outcome {
        let (api, typed, shown) = (self.api_for(&plan), plan.typed(), Time::now());
        let mut glass = Glass::default();
        let closes = shown + Duration::from_secs(600);
        glass.smash(&plan.context, "a test", closes).unwrap();
        let confirmed = Preflighted::new(plan, dry_run, shown)
            .confirm(&glass, &typed, shown + Duration::from_secs(60))
            .unwrap();
        let journal = self.journal();
        let outcome = match api {
            Some(api) => api.execute(confirmed, &journal, "tester", &|_| {}).await,
            None => {
                let kube = &self.kube;
                kube.execute(confirmed, &journal, "tester", &|_| {}).await
            }
        };
        outcome.unwrap()
    }

    pub fn journal(&self) -> Journal {
        Journal::in_folder(self.argo.cluster.folder.path())
    }
}
