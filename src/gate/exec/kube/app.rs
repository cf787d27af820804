//! Performs an Argo CD operation through the Application's Kubernetes object.

use super::{
    app_client::KubeApp,
    app_deletion::wait_after_approval,
    app_patch,
    object::{ObjectSession, PlannedObject},
    request::KubeCall,
    session::Session,
};
use crate::{
    domain::AppVia,
    gate::{
        DryRun, KubeWriter, OperationPlan, Target,
        exec::argocd::{
            operation::watch_operation,
            verify::{self, CheckStage},
        },
        model::outcome::{WaitResult, not_sent},
        operation::{AppOperation, argocd::AppCompletion},
    },
};

impl KubeWriter {
    /// Refreshes the Applications of a plan where that starts nothing, and adds the findings.
    pub(in crate::gate::exec) async fn complete(
        &self,
        plan: &mut OperationPlan,
    ) -> Result<(), DryRun> {
        if !plan.operation.deploys() {
            return Ok(());
        }
        let targets = plan.targets.clone();
        verify::preflight(&self.deploying_apps(plan, &targets), plan).await
    }

    pub(in crate::gate::exec) async fn recheck(&self, plan: &OperationPlan) -> Result<(), DryRun> {
        verify::before_running(&self.deploying_apps(plan, &plan.targets), plan).await
    }

    /// The targets of a plan that makes Argo CD apply manifests; none for any other plan.
    fn deploying_apps<'a>(
        &'a self,
        plan: &OperationPlan,
        targets: &'a [Target],
    ) -> Vec<KubeApp<'a>> {
        if !plan.operation.deploys() {
            return Vec::new();
        }
        let shown = targets.iter().take(plan.apps.shown.len());
        shown.map(|target| self.app_client(target)).collect()
    }

    const fn app_client<'a>(&'a self, target: &'a Target) -> KubeApp<'a> {
        KubeApp {
            writer: self,
            object: &target.object,
        }
    }
}

impl Session<'_> {
    async fn app_call(
        &self,
        operation: AppOperation,
        plan: &OperationPlan,
        nth: usize,
    ) -> Result<KubeCall, DryRun> {
        let found = self.writer.read(&plan.targets[nth].object).await;
        app_patch::call(operation.request(), plan, nth, &found.into_result()?)
    }

    pub(in crate::gate::exec) async fn check_app(
        &self,
        operation: AppOperation,
        plan: &OperationPlan,
        nth: usize,
    ) -> Result<(), DryRun> {
        let call = self.app_call(operation, plan, nth).await?;
        self.exchange(&call).await.into_result().map(drop)
    }

    pub(in crate::gate::exec) async fn run_app(
        &self,
        operation: AppOperation,
        plan: &OperationPlan,
        nth: usize,
    ) -> Result<String, WaitResult> {
        if let Some(app) = self.writer.deploying_apps(plan, &plan.targets).get(nth) {
            let checked = verify::before_sending(app, plan, nth, CheckStage::Sending).await;
            checked.map_err(not_sent)?;
        }
        let call = self
            .app_call(operation, plan, nth)
            .await
            .map_err(not_sent)?;
        let app = ObjectSession {
            session: self,
            planned: &PlannedObject::of(plan, nth),
        };
        operation.check_response(&app.send(&call).await?)?;

        let target = app.target();
        let via = AppVia::Kubernetes;
        let client = self.writer.app_client(target);
        match operation.completion() {
            AppCompletion::Accepted(setting) => {
                let followed =
                    setting.map_or_else(|| app.follow(), |setting| app.follow_setting(setting));
                let done = operation.describe_accepted(target, followed.read_back().await?);
                followed.after_self_heal(done).await
            }
            AppCompletion::OperationEnded => {
                (self.on_progress)("requested".into());
                watch_operation(&client, via, operation, target, self.on_progress)
                    .await
                    .reached()
            }
            AppCompletion::Deleted => wait_after_approval(&client, via, target, self.on_progress)
                .await
                .reached(),
        }
    }
}
