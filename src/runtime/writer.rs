//! Selects the client that applies a plan, and the executor that starts it.

use futures::FutureExt;

use super::{
    backends::{CredentialsError, argo_settings, proxmox_settings},
    context::Ctx,
    journal, keeping,
    snapshot::kube_settings,
};
use crate::{
    inventory::KeepChoice,
    redbutton::{
        ArgoWriter, Confirmed, DryRun, Executor, Keeper, KubeWriter, NotStarted, OperationWriter,
        Outcome, Plan, PveWriter, SilenceWriter, Stop, Target, operation::OperationPlan,
    },
    sources::{
        kube::{ConnectError, KubeSettings},
        monitoring::{Connector, MonitoringError},
    },
};

/// The reason why no writer can be created for a plan.
#[derive(Debug, thiserror::Error)]
pub(crate) enum WriterError {
    #[error("{0} is not configured")]
    NotConfigured(String),
    #[error("the guests are in different installations: select guests of only one")]
    SeveralInstallations,
    #[error(transparent)]
    Credentials(#[from] CredentialsError),
    #[error(transparent)]
    Kube(#[from] ConnectError),
    #[error("Alertmanager: {0}")]
    Alertmanager(#[from] MonitoringError),
    /// The public constructors of the Argo CD and Proxmox VE writers report errors as text.
    #[error("{0}")]
    Connect(String),
}

/// The reason why a plan did not pass its dry run.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DryRunError {
    #[error(transparent)]
    Writer(#[from] WriterError),
    #[error("{}", .0.describe())]
    Failed(DryRun),
}

/// A client that can make changes.
pub(crate) enum Writer {
    /// Writes to the cluster.
    Kube(Box<KubeWriter>),
    /// Writes to a Proxmox VE installation.
    Pve(PveWriter),
    /// Writes to an Argo CD instance.
    Argo(Box<ArgoWriter>),
}

impl Writer {
    /// Connects the writer for a plan. It stops when `stop` is triggered.
    pub(crate) async fn of(ctx: &Ctx, plan: &Plan, stop: Stop) -> Result<Self, WriterError> {
        let instance = &*plan.apps.instance;
        if plan.verb.is_of_apps() && !instance.is_empty() {
            let config = ctx
                .config
                .argocd
                .iter()
                .find(|config| config.name == instance)
                .ok_or_else(|| WriterError::NotConfigured(instance.into()))?;
            let settings = argo_settings(ctx, config).await?;
            let writer = ArgoWriter::connect(&settings)
                .await
                .map_err(WriterError::Connect)?;
            return Ok(Self::Argo(Box::new(writer.until(stop))));
        }
        Ok(match pve_writer(ctx, &plan.targets).await? {
            Some(writer) => Self::Pve(writer.until(stop)),
            None => Self::Kube(kube_writer(ctx, &plan.context, stop).await?),
        })
    }

    /// Dry-runs a plan and adds the findings to it.
    pub(crate) async fn preflight(&self, plan: Plan) -> (Plan, DryRun) {
        match self {
            Self::Kube(writer) => writer.preflight(plan).await,
            Self::Pve(writer) => writer.preflight(plan).await,
            Self::Argo(writer) => writer.preflight(plan).await,
        }
    }

    /// Checks right before a typed Argo CD command runs that it still deploys what was shown.
    ///
    /// # Errors
    /// The reason why the command must not run.
    pub(crate) async fn recheck(ctx: &Ctx, plan: &Plan) -> Result<(), DryRunError> {
        if !plan.verb.deploys() {
            return Ok(());
        }
        let checked = match Self::of(ctx, plan, Stop::default()).await? {
            Self::Kube(writer) => writer.recheck(plan).await,
            Self::Argo(writer) => writer.recheck(plan).await,
            Self::Pve(_) => Ok(()),
        };
        checked.map_err(DryRunError::Failed)
    }

    /// Executes a confirmed plan and reports progress.
    ///
    /// # Errors
    /// The reason why nothing was done.
    pub(crate) async fn execute(
        &self,
        confirmed: Confirmed,
        executor: &Executor,
        on_progress: &(dyn Fn(String) + Send + Sync),
    ) -> Result<Outcome, NotStarted> {
        match self {
            Self::Kube(writer) => writer.execute_with(confirmed, executor, on_progress).await,
            Self::Pve(writer) => writer.execute_with(confirmed, executor, on_progress).await,
            Self::Argo(writer) => writer.execute_with(confirmed, executor, on_progress).await,
        }
    }
}

/// Returns the executor for a change that `who` has confirmed. Every change gets it here.
pub(crate) fn executor(ctx: &Ctx, who: &str) -> Executor {
    let (progress, journal, ctx) = (journal::auto_progress(ctx), journal::of(ctx), ctx.clone());
    // Without a cluster, no server has named the user. `who` may still name the client of a request.
    let has_user = who.starts_with(|first| first != ' ');
    let who = if has_user {
        who
    } else {
        &(super::terminal::user() + who)
    };
    let executor = Executor::new(journal, who).appending_to(progress);
    executor.keeping_volumes(Box::new(move |context| {
        keeper(ctx.clone(), context.to_owned()).boxed()
    }))
}

/// Connects to the cluster of a context, if the user keeps its volumes.
async fn keeper(mut ctx: Ctx, context: String) -> Option<Keeper> {
    ctx.globals.context = Some(context.clone());
    let keeping = keeping::of(&ctx);
    if keeping.choice == KeepChoice::Off || ctx.read_only(&context).is_some() {
        return None;
    }
    let writer = kube_writer(&ctx, &context, Stop::default()).await;
    Some(Keeper {
        file: keeping.file?,
        exclusions: keeping.exclusions,
        writer: writer.map_err(Into::into),
    })
}

/// Connects the writer for a private action. It stops when `stop` is triggered. `alertmanager` is the
/// server whose alerts are shown.
pub(crate) async fn operation_writer(
    ctx: &Ctx,
    plan: &OperationPlan,
    alertmanager: Option<&Connector>,
    stop: Stop,
) -> Result<OperationWriter, WriterError> {
    if plan.is_for_alertmanager() {
        let connector =
            alertmanager.ok_or_else(|| WriterError::NotConfigured("Alertmanager".into()))?;
        let writer = SilenceWriter::connect(connector, stop).await?;
        return Ok(OperationWriter::Alertmanager(writer));
    }
    Ok(match pve_writer(ctx, plan.targets()).await? {
        Some(writer) => OperationWriter::Pve(writer.until(stop)),
        None => OperationWriter::Kube(kube_writer(ctx, plan.context(), stop).await?),
    })
}

async fn kube_writer(ctx: &Ctx, context: &str, stop: Stop) -> Result<Box<KubeWriter>, WriterError> {
    // the kubeconfig's current context may have changed since the plan was shown
    let settings = KubeSettings {
        context: Some(context.to_owned()),
        ..kube_settings(ctx)
    };
    let writer = KubeWriter::connect_with(&settings, ctx.logins()).await?;
    Ok(Box::new(writer.until(stop)))
}

/// Connects to the Proxmox VE installation of the targets. Returns `None` if they are not guests.
async fn pve_writer(ctx: &Ctx, targets: &[Target]) -> Result<Option<PveWriter>, WriterError> {
    let Some(guest) = targets.first().filter(|target| target.object.is_guest()) else {
        return Ok(None);
    };
    let host = &*guest.object.key.namespace;
    // each installation has its own token, so all selected guests must be in the same one
    if targets
        .iter()
        .any(|target| &*target.object.key.namespace != host)
    {
        return Err(WriterError::SeveralInstallations);
    }
    let config = ctx
        .config
        .proxmox
        .iter()
        .find(|config| config.name == host)
        .ok_or_else(|| WriterError::NotConfigured(host.into()))?;
    let settings = proxmox_settings(ctx, config).await?;
    let writer = PveWriter::connect(&settings).map_err(WriterError::Connect)?;
    Ok(Some(writer.with_timeout(ctx.request_timeout())))
}
