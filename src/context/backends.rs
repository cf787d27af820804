//! Resolves the settings of each backend from the configuration, and starts watching those other than
//! Kubernetes.

use futures::FutureExt;
use tokio::{sync::mpsc, task::JoinSet};

use super::Ctx;
use crate::{
    config::{ArgoConfig, ProxmoxConfig, SecretError},
    inventory::{SourceId, SourceState, SourceStatus, Update},
    sources::{
        argocd::{self, ArgoSettings, Credentials, Session},
        kube::KubeSettings,
        probe::{self, ProbeSettings},
        proxmox::{self, ProxmoxSettings},
        timeout::RequestTimeout,
    },
};

/// Builds the settings of the Kubernetes source from the options and the configuration.
pub(crate) fn kube_settings(ctx: &Ctx) -> KubeSettings {
    KubeSettings {
        kubeconfig: ctx.globals.kubeconfig.clone(),
        context: ctx.globals.context.clone(),
        namespace: ctx.globals.namespace.clone(),
        namespaces: ctx.config.kube.namespaces.clone(),
        metrics: !ctx.config.kube.no_metrics,
        kubelets: !ctx.config.kube.no_kubelet_stats,
    }
}

/// The reason why the credentials of a backend are not available.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CredentialsError {
    #[error("no credentials are configured")]
    Missing,
    #[error(transparent)]
    Secret(#[from] SecretError),
}

/// Watches every configured Argo CD and Proxmox VE and probes every endpoint, until the returned
/// set is dropped.
pub(crate) fn follow(ctx: &Ctx, tx: &mpsc::Sender<Update>) -> JoinSet<()> {
    let mut tasks = JoinSet::new();
    for (index, config) in ctx.config.argocd.iter().enumerate() {
        let ctx = ctx.clone();
        let config = config.clone();
        let tx = tx.clone();
        tasks.spawn(async move {
            send_connecting(&tx, SourceId::Argo(config.name.as_str().into())).await;
            match argo_settings(&ctx, &config).await {
                Ok(settings) if index == 0 => argocd::follow(settings, tx).await,
                Ok(settings) => argocd::follow_apart(settings, tx).await,
                Err(err) => {
                    let id = SourceId::Argo(config.name.as_str().into());
                    send_refused(&tx, id, &err, "log in again, or correct the login settings")
                        .await;
                }
            }
        });
    }
    for config in &ctx.config.proxmox {
        let ctx = ctx.clone();
        let config = config.clone();
        let tx = tx.clone();
        let changed = ctx.guests_changed.subscribe();
        tasks.spawn(async move {
            send_connecting(&tx, SourceId::Proxmox(config.name.as_str().into())).await;
            match proxmox_settings(&ctx, &config).await {
                Ok(settings) => {
                    proxmox::follow(settings, ctx.timeout(), ctx.host_reads, changed, tx).await
                }
                Err(err) => {
                    let id = SourceId::Proxmox(config.name.as_str().into());
                    send_refused(
                        &tx,
                        id,
                        &err,
                        "log in again, or correct the token reference",
                    )
                    .await;
                }
            }
        });
    }
    let endpoints: Vec<ProbeSettings> = ctx
        .config
        .probe
        .iter()
        .map(|probe| ProbeSettings {
            name: probe.name.clone(),
            host: probe.host.clone(),
            port: probe.port,
            interval: probe.interval.0,
            timeout: probe.timeout.0,
            tls: probe.tls,
            dns: probe.dns.clone(),
        })
        .collect();
    if !endpoints.is_empty() {
        tasks.spawn(probe::follow(endpoints, tx.clone()).boxed());
    }
    tasks
}

/// Announces a source before it has sent any data.
async fn send_connecting(tx: &mpsc::Sender<Update>, id: SourceId) {
    // the receiver is dropped when the program exits
    tx.send(Update::Source(id, SourceStatus::default()))
        .await
        .ok();
}

/// Reports that a source cannot be started.
async fn send_refused(
    tx: &mpsc::Sender<Update>,
    id: SourceId,
    err: &CredentialsError,
    advice: &str,
) {
    // the error is not logged: it may quote the output of a secret's command
    tracing::warn!(source = ?id, "credentials are not available");
    let status = SourceStatus {
        state: SourceState::Refused {
            why: err.to_string().into(),
            advice: advice.into(),
        },
        ..SourceStatus::default()
    };
    // the receiver is dropped when the program exits
    tx.send(Update::Source(id, status)).await.ok();
}

/// Returns the connection settings of a Proxmox VE installation, with its secret resolved.
///
/// # Errors
/// If the secret cannot be resolved.
pub(crate) async fn proxmox_settings(
    ctx: &Ctx,
    config: &ProxmoxConfig,
) -> Result<ProxmoxSettings, CredentialsError> {
    ctx.proxmox
        .get_or_try_init(&config.name, resolve_proxmox(config))
        .await
}

async fn resolve_proxmox(config: &ProxmoxConfig) -> Result<ProxmoxSettings, CredentialsError> {
    let credentials = match (
        &config.token_id,
        &config.token,
        &config.username,
        &config.password,
    ) {
        (Some(id), Some(token), ..) => proxmox::Credentials::Token {
            id: id.clone(),
            secret: token.resolve().await?,
        },
        (.., Some(username), Some(password)) => proxmox::Credentials::Password {
            username: username.clone(),
            password: password.resolve().await?,
        },
        _ => return Err(CredentialsError::Missing),
    };
    Ok(ProxmoxSettings {
        name: config.name.clone(),
        url: config.url.as_str().to_owned(),
        credentials,
        ca_file: config.ca_file.as_deref().map(crate::config::expand),
        fingerprint: config.fingerprint.clone(),
        every: ProxmoxSettings::EVERY,
    })
}

/// Returns the connection settings of an Argo CD instance, with its secret resolved.
///
/// # Errors
/// If the secret cannot be resolved.
pub(crate) async fn argo_settings(
    ctx: &Ctx,
    config: &ArgoConfig,
) -> Result<ArgoSettings, CredentialsError> {
    ctx.argocd
        .get_or_try_init(&config.name, resolve_argo(config, ctx.timeout()))
        .await
}

async fn resolve_argo(
    config: &ArgoConfig,
    timeout: RequestTimeout,
) -> Result<ArgoSettings, CredentialsError> {
    let credentials = match (
        &config.token,
        &config.username,
        &config.password,
        &config.cli_config,
    ) {
        (Some(token), ..) => Credentials::Token(token.resolve().await?),
        (_, Some(username), Some(password), _) => Credentials::Password {
            username: username.clone(),
            password: password.resolve().await?,
        },
        (.., Some(file)) => Credentials::Cli {
            file: crate::config::expand(file),
            context: config.cli_context.clone(),
        },
        _ => return Err(CredentialsError::Missing),
    };
    Ok(ArgoSettings {
        name: config.name.clone(),
        url: config.url.as_str().to_owned(),
        credentials,
        session: Session::default(),
        timeout,
        ca_file: config.ca_file.as_deref().map(crate::config::expand),
        fingerprint: config.fingerprint.clone(),
        relist: ArgoSettings::RELIST,
    })
}
