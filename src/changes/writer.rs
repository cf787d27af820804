//! Selects the client that applies a plan, and the executor that starts it.

use futures::FutureExt;

use crate::{
    context::{
        Ctx,
        backends::{CredentialsError, argo_settings, kube_settings, proxmox_settings},
    },
    gate::{
        ArgoWriter, ClientError, DryRun, Executor, Keeper, KubeWriter, NotKept, OperationPlan,
        PveWriter, SenderError, SilenceWriter, Stop, Target, Writer, command::ClearedCommand,
        keep::KeepRules,
    },
    inventory::KeepChoice,
    sources::{
        kube::{ConnectError, KubeSettings},
        monitoring::{Connector, MonitoringError},
    },
    stores::{journal, keeping},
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
    #[error(transparent)]
    ArgoCd(#[from] SenderError),
    #[error(transparent)]
    Proxmox(#[from] ClientError),
}

/// The reason why a plan did not pass its dry run.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DryRunError {
    #[error(transparent)]
    Writer(#[from] WriterError),
    #[error("{}", .0.describe())]
    Failed(DryRun),
}

/// The connection to the server that gets the requests of a plan.
pub(crate) enum WriteConnection {
    Kubernetes(Box<KubeWriter>),
    ArgoCd(Box<ArgoWriter>),
    Proxmox(PveWriter),
    Alertmanager(SilenceWriter),
}

impl WriteConnection {
    /// Connects for a plan. Its writer stops when `stop` is triggered. `alertmanager` is the server
    /// whose alerts are shown.
    pub(crate) async fn of(
        ctx: &Ctx,
        plan: &OperationPlan,
        alertmanager: Option<&Connector>,
        stop: Stop,
    ) -> Result<Self, WriterError> {
        if plan.is_for_alertmanager() {
            let connector =
                alertmanager.ok_or_else(|| WriterError::NotConfigured("Alertmanager".into()))?;
            let writer = SilenceWriter::connect(connector, stop).await?;
            return Ok(Self::Alertmanager(writer));
        }
        let instance = &*plan.apps.instance;
        if plan.operation.is_for_argocd() && !instance.is_empty() {
            let config = ctx
                .config
                .argocd
                .iter()
                .find(|config| config.name == instance)
                .ok_or_else(|| WriterError::NotConfigured(instance.into()))?;
            let settings = argo_settings(ctx, config).await?;
            let writer = ArgoWriter::connect(&settings).await?;
            return Ok(Self::ArgoCd(Box::new(writer.until(stop))));
        }
        Ok(match pve_writer(ctx, &plan.targets).await? {
            Some(writer) => Self::Proxmox(writer.until(stop)),
            None => Self::Kubernetes(kube_writer(ctx, &plan.context, stop).await?),
        })
    }

    pub(crate) fn writer(&self) -> Writer<'_> {
        match self {
            Self::Kubernetes(writer) => Writer::Kubernetes(writer),
            Self::ArgoCd(writer) => Writer::ArgoCd(writer),
            Self::Proxmox(writer) => Writer::Proxmox(writer),
            Self::Alertmanager(writer) => Writer::Alertmanager(writer),
        }
    }

    /// Checks right before a typed Argo CD command runs that it still deploys what was shown.
    ///
    /// # Errors
    /// The reason why the command must not run.
    pub(crate) async fn recheck(ctx: &Ctx, plan: &OperationPlan) -> Result<(), DryRunError> {
        if !plan.operation.deploys() {
            return Ok(());
        }
        let connection = Self::of(ctx, plan, None, Stop::default()).await?;
        let checked = connection.writer().recheck(plan).await;
        checked.map_err(DryRunError::Failed)
    }

    /// Records the maintenances of a typed drain on its nodes. After a typed uncordon, the record
    /// is outdated by itself.
    pub(crate) async fn start_maintenances(
        ctx: &Ctx,
        command: &ClearedCommand,
    ) -> Result<(), DryRunError> {
        let Some(plan) = command.plan().filter(|plan| plan.starts_maintenance()) else {
            return Ok(());
        };
        let writer = kube_writer(ctx, &plan.context, Stop::default()).await;
        let writer = writer.map_err(WriterError::from)?;
        let recorded = writer.start_maintenances(command).await;
        recorded.map_err(DryRunError::Failed)
    }
}

/// Returns the executor for a change that `who` has confirmed. Every change gets it here.
pub fn executor(ctx: &Ctx, who: &str) -> Executor {
    let progress = journal::auto_progress(ctx);
    let journal = journal::of(ctx);
    let ctx = ctx.clone();
    // Without a cluster, no server has named the user. `who` may still name the client of a request.
    let has_user = who.starts_with(|first| first != ' ');
    let who = if has_user {
        who
    } else {
        &(crate::output::terminal::user() + who)
    };
    let executor = Executor::new(journal, who).appending_to(progress);
    executor.keeping_volumes(Box::new(move |context| {
        keeper(ctx.clone(), context.to_owned()).boxed()
    }))
}

/// Keeps the newly bound volumes of a context, if the user has chosen that and is not read-only. Returns
/// their number.
pub(crate) async fn keep_new_volumes(ctx: &Ctx, context: &str) -> Result<usize, NotKept> {
    executor(ctx, "").keep_new_volumes(context).await
}

/// Connects to the cluster of a context, if the user keeps its volumes.
async fn keeper(mut ctx: Ctx, context: String) -> Option<Keeper> {
    ctx.globals.context = Some(context.clone());
    let keeping = keeping::choice_of(&ctx);
    if keeping.choice == KeepChoice::Off || ctx.read_only(&context).is_some() {
        return None;
    }
    let writer = kube_writer(&ctx, &context, Stop::default()).await;
    Some(Keeper {
        rules: KeepRules::of(&keeping),
        file: keeping.file?,
        writer: writer.map_err(Into::into),
    })
}

/// Connects to the cluster of a context.
pub async fn kube_writer(
    ctx: &Ctx,
    context: &str,
    stop: Stop,
) -> Result<Box<KubeWriter>, ConnectError> {
    // the kubeconfig's current context may have changed since the plan was shown
    let settings = KubeSettings {
        context: Some(context.to_owned()),
        ..kube_settings(ctx)
    };
    let writer = KubeWriter::connect(&settings, &ctx.logins).await?;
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
    let writer = PveWriter::connect(&settings)?;
    Ok(Some(writer.with_timeout(ctx.request_timeout())))
}
