//! The released methods of the writers, as adapters of the one [`Writer`].

use super::{Confirmed, Plan};
use crate::{
    journal::{Journal, Record},
    redbutton::{
        ArgoWriter, DryRun, Executor, KubeWriter, Outcome, PveWriter, Readers, Settled, Writer,
        recover_within,
    },
    sources::{
        kube::{ConnectError, KubeSettings, Logins},
        timeout::RequestTimeout,
    },
};

impl KubeWriter {
    /// Connects with the same settings as the reader.
    ///
    /// # Errors
    /// Returns a [`ConnectError`] if no client can be built from the settings.
    pub async fn connect(settings: &KubeSettings) -> Result<Self, ConnectError> {
        Self::connect_with(settings, &Logins::default()).await
    }

    /// Checks a plan before its dialog opens, and adds the findings to it. A plan that turns out to be
    /// outdated is refused: see [`Plan::revised`].
    pub async fn preflight(&self, plan: Plan) -> (Plan, DryRun) {
        preflight(Writer::Kubernetes(self), plan).await
    }

    /// Sends a plan as a server-side dry run.
    pub async fn dry_run(&self, plan: &Plan) -> DryRun {
        Writer::Kubernetes(self).dry_run(&plan.to_operation()).await
    }

    /// Executes a confirmed plan and reports its progress. The intent is journalled before the first
    /// request.
    ///
    /// # Errors
    /// The intent could not be written. Nothing was changed.
    pub async fn execute(
        &self,
        confirmed: Confirmed,
        journal: &Journal,
        user: &str,
        on_progress: &(dyn Fn(String) + Send + Sync),
    ) -> Result<Outcome, String> {
        execute(
            Writer::Kubernetes(self),
            confirmed,
            journal,
            user,
            on_progress,
        )
        .await
    }
}

impl ArgoWriter {
    /// Checks a plan before its dialog opens, and adds the findings to it. A plan that turns out to be
    /// outdated is refused: see [`Plan::revised`].
    pub async fn preflight(&self, plan: Plan) -> (Plan, DryRun) {
        preflight(Writer::ArgoCd(self), plan).await
    }

    /// Executes a confirmed plan and reports its progress. The intent is journalled before the first
    /// request.
    ///
    /// # Errors
    /// The intent could not be written. Nothing was changed.
    pub async fn execute(
        &self,
        confirmed: Confirmed,
        journal: &Journal,
        user: &str,
        on_progress: &(dyn Fn(String) + Send + Sync),
    ) -> Result<Outcome, String> {
        execute(Writer::ArgoCd(self), confirmed, journal, user, on_progress).await
    }
}

impl PveWriter {
    /// Checks a plan, and records its guests' configuration digests in it. It also adds the volumes
    /// that a rollback resets without a backup, and a shutdown that a stop overrules.
    pub async fn preflight(&self, plan: Plan) -> (Plan, DryRun) {
        preflight(Writer::Proxmox(self), plan).await
    }

    /// Proxmox VE has no dry run. This checks that the guests are still in the state shown, that their
    /// storages can do it, and that the account has the privileges.
    pub async fn dry_run(&self, plan: &Plan) -> DryRun {
        Writer::Proxmox(self).dry_run(&plan.to_operation()).await
    }

    /// Executes a confirmed plan and reports its progress. The intent is journalled before the first
    /// request.
    ///
    /// # Errors
    /// The intent could not be written. Nothing was changed.
    pub async fn execute(
        &self,
        confirmed: Confirmed,
        journal: &Journal,
        user: &str,
        on_progress: &(dyn Fn(String) + Send + Sync),
    ) -> Result<Outcome, String> {
        execute(Writer::Proxmox(self), confirmed, journal, user, on_progress).await
    }
}

async fn preflight(writer: Writer<'_>, plan: Plan) -> (Plan, DryRun) {
    let mut checked = plan.to_operation();
    let dry_run = writer.preflight(&mut checked, None).await;
    (Plan::of(plan.verb, checked), dry_run)
}

async fn execute(
    writer: Writer<'_>,
    confirmed: Confirmed,
    journal: &Journal,
    user: &str,
    on_progress: &(dyn Fn(String) + Send + Sync),
) -> Result<Outcome, String> {
    let executor = Executor::new(journal.clone(), user);
    let execution = writer.execute(confirmed.authorized, &executor, None, on_progress);
    Ok(execution.await.map_err(|err| err.describe())?.outcome)
}

/// Reads the objects of an intent and journals their state as its outcome. If one cannot be read, the intent
/// stays open and is offered again.
pub async fn recover(readers: Readers<'_>, journal: &Journal, intent: &Record) -> Settled {
    recover_within(readers, RequestTimeout::default(), journal, intent).await
}
