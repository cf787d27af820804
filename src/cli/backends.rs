//! Backends other than Kubernetes: resolves their settings from the configuration and starts
//! watching them.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
};

use tokio::{
    sync::{OnceCell, mpsc},
    task::JoinSet,
};

use super::Ctx;
use crate::{
    config::{ArgoConfig, ProxmoxConfig},
    inventory::{SourceId, SourceState, SourceStatus, Update},
    sources::{
        argocd::{self, ArgoSettings, Credentials, Session},
        probe::{self, ProbeSettings},
        proxmox::{self, ProxmoxSettings},
    },
};

/// A map whose values are computed once per name. A secret may come from a command that takes
/// seconds or prompts the user.
#[derive(Clone, Debug)]
pub struct Asked<T>(Arc<Mutex<BTreeMap<String, Arc<OnceCell<T>>>>>);

impl<T> Default for Asked<T> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<T: Clone> Asked<T> {
    /// Returns the value for `name`, running `init` if there is none yet.
    async fn or(
        &self,
        name: &str,
        ask: impl Future<Output = Result<T, String>>,
    ) -> Result<T, String> {
        let cell = {
            let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            all.entry(name.to_owned()).or_default().clone()
        };
        cell.get_or_try_init(|| ask).await.cloned()
    }
}

/// Watches every configured Argo CD and Proxmox VE and probes every endpoint, until the returned
/// set is dropped.
#[must_use]
pub fn follow(ctx: &Ctx, tx: &mpsc::Sender<Update>) -> JoinSet<()> {
    let mut tasks = JoinSet::new();
    for (nth, one) in ctx.config.argocd.iter().enumerate() {
        let (ctx, one, tx) = (ctx.clone(), one.clone(), tx.clone());
        tasks.spawn(async move {
            connecting(&tx, SourceId::Argo(one.name.as_str().into())).await;
            match argo_settings(&ctx, &one).await {
                Ok(settings) if nth == 0 => argocd::follow(settings, tx).await,
                Ok(settings) => argocd::follow_apart(settings, tx).await,
                Err(why) => {
                    let id = SourceId::Argo(one.name.as_str().into());
                    refuse(&tx, id, why, "correct the login settings").await;
                }
            }
        });
    }
    for one in &ctx.config.proxmox {
        let (ctx, one, tx) = (ctx.clone(), one.clone(), tx.clone());
        let changed = ctx.guests_changed.subscribe();
        tasks.spawn(async move {
            connecting(&tx, SourceId::Proxmox(one.name.as_str().into())).await;
            match proxmox_settings(&ctx, &one).await {
                Ok(settings) => proxmox::follow(settings, changed, tx).await,
                Err(why) => {
                    let id = SourceId::Proxmox(one.name.as_str().into());
                    refuse(
                        &tx,
                        id,
                        why.to_string(),
                        "correct the token reference",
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
        .map(|one| ProbeSettings {
            name: one.name.clone(),
            host: one.host.clone(),
            port: one.port,
            interval: one.interval.0,
            timeout: one.timeout.0,
            tls: one.tls,
            dns: one.dns.clone(),
        })
        .collect();
    if !endpoints.is_empty() {
        tasks.spawn(probe::follow(endpoints, tx.clone()));
    }
    tasks
}

/// Announces a source before it has sent any data.
async fn connecting(tx: &mpsc::Sender<Update>, id: SourceId) {
    // the receiver is dropped when the program exits
    tx.send(Update::Source(id, SourceStatus::default()))
        .await
        .ok();
}

/// Reports that a source cannot be started.
async fn refuse(tx: &mpsc::Sender<Update>, id: SourceId, why: String, advice: &str) {
    let status = SourceStatus {
        state: SourceState::Refused {
            why: why.into(),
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
/// A message if the secret cannot be resolved.
pub async fn proxmox_settings(ctx: &Ctx, one: &ProxmoxConfig) -> Result<ProxmoxSettings, String> {
    ctx.proxmox.or(&one.name, installation(one)).await
}

async fn installation(one: &ProxmoxConfig) -> Result<ProxmoxSettings, String> {
    let credentials = match (&one.token_id, &one.token, &one.username, &one.password) {
        (Some(id), Some(token), ..) => proxmox::Credentials::Token {
            id: id.clone(),
            secret: token.resolve().await.map_err(|why| why.to_string())?,
        },
        (.., Some(username), Some(password)) => proxmox::Credentials::Password {
            username: username.clone(),
            password: password.resolve().await.map_err(|why| why.to_string())?,
        },
        _ => return Err("no credentials are configured".into()),
    };
    Ok(ProxmoxSettings {
        name: one.name.clone(),
        url: one.url.as_str().to_owned(),
        credentials,
        ca_file: one.ca_file.clone(),
        fingerprint: one.fingerprint.clone(),
        every: ProxmoxSettings::EVERY,
    })
}

/// Returns the connection settings of an Argo CD instance, with its secret resolved.
///
/// # Errors
/// A message if the secret cannot be resolved.
pub async fn argo_settings(ctx: &Ctx, one: &ArgoConfig) -> Result<ArgoSettings, String> {
    ctx.argocd.or(&one.name, instance(one)).await
}

async fn instance(one: &ArgoConfig) -> Result<ArgoSettings, String> {
    let credentials = match (&one.token, &one.username, &one.password, &one.cli_config) {
        (Some(token), ..) => {
            Credentials::Token(token.resolve().await.map_err(|why| why.to_string())?)
        }
        (_, Some(username), Some(password), _) => Credentials::Password {
            username: username.clone(),
            password: password.resolve().await.map_err(|why| why.to_string())?,
        },
        (.., Some(file)) => Credentials::Cli {
            file: file.clone(),
            context: one.cli_context.clone(),
        },
        _ => return Err("no credentials are configured".into()),
    };
    Ok(ArgoSettings {
        name: one.name.clone(),
        url: one.url.as_str().to_owned(),
        credentials,
        session: Session::default(),
        ca_file: one.ca_file.clone(),
        fingerprint: one.fingerprint.clone(),
        relist: ArgoSettings::RELIST,
    })
}
