//! Selects the Prometheus and the Alertmanager of a context, from the configuration or else from
//! the cluster.

use std::sync::Arc;

use futures::{FutureExt, TryFutureExt};

use super::Ctx;
use crate::{
    config::{MonitoringConfig, SecretError, expand},
    inventory::{Inventory, MonitoringServer, MonitoringUpdate},
    output::wait_line::WaitLine,
    sources::{
        kube::{KubeReader, Likeness},
        monitoring::{Connector, Credentials, Monitor, MonitoringError, Prometheus, Settings},
    },
};

/// Returns the servers of the reader's context or, without a cluster, the configured ones. Nothing
/// is contacted yet.
pub(crate) fn monitor(ctx: &Ctx, reader: Option<&KubeReader>) -> Monitor {
    Monitor {
        prometheus: connector(ctx, reader, MonitoringServer::Prometheus),
        alertmanager: connector(ctx, reader, MonitoringServer::Alertmanager).map(Arc::new),
    }
}

/// Returns a client for the Prometheus of the reader's context, or `None` if it has none.
pub(crate) async fn prometheus(
    ctx: &Ctx,
    reader: &KubeReader,
) -> Result<Option<Prometheus>, MonitoringError> {
    match connector(ctx, Some(reader), MonitoringServer::Prometheus) {
        Some(connector) => Prometheus::connect(&connector, ctx.now()).await,
        None => Ok(None),
    }
}

/// Reads one server with a section that need not be in the configuration. The other server is not
/// contacted.
pub(crate) async fn read_server(
    ctx: &Ctx,
    reader: Option<KubeReader>,
    server: MonitoringServer,
    section: MonitoringConfig,
) -> Inventory {
    let connector =
        settings(ctx, Some(section)).map(|settings| Connector::new(server, settings, reader));
    let (prometheus, alertmanager) = match server {
        MonitoringServer::Prometheus => (connector, None),
        MonitoringServer::Alertmanager => (None, connector.map(Arc::new)),
    };
    let monitor = Monitor {
        prometheus,
        alertmanager,
    };
    // time for the credentials, and then for the requests
    let give_up = tokio::time::sleep(ctx.request_timeout() * 3);
    let reading = monitor.read_once(ctx.now(), give_up);
    let mut inventory = Inventory::new();
    for update in WaitLine::new(true).during(server.name(), reading).await {
        inventory.apply_monitoring(update);
    }
    inventory
}

/// Returns the section of a server that applies to a context. Only the failure of a server that has
/// one changes an exit code.
pub(crate) fn configured(
    ctx: &Ctx,
    context: &str,
    server: MonitoringServer,
) -> Option<MonitoringConfig> {
    let section = match server {
        MonitoringServer::Prometheus => &ctx.config.prometheus,
        MonitoringServer::Alertmanager => &ctx.config.alertmanager,
    };
    section
        .clone()
        .filter(|section| applies(ctx, section, context))
}

/// Returns the updates that tell the inventory which servers are [`configured`].
pub(crate) fn announcements(ctx: &Ctx, reader: Option<&KubeReader>) -> Vec<MonitoringUpdate> {
    let context = reader.map_or("", KubeReader::context);
    let both = [MonitoringServer::Prometheus, MonitoringServer::Alertmanager].into_iter();
    let named = both.filter(|server| configured(ctx, context, *server).is_some());
    named.map(MonitoringUpdate::Configured).collect()
}

/// Whether a section is for all contexts, or names one with the server and the user of this one.
/// In doubt it does not apply, because it may hold the credentials for another cluster.
fn applies(ctx: &Ctx, section: &MonitoringConfig, context: &str) -> bool {
    if section.contexts.is_empty() {
        return true;
    }
    let known = ctx.known_contexts();
    let mut names = section.contexts.iter();
    names.any(|name| known.compare(name, context) == Likeness::Same)
}

/// Returns `None` if the server is switched off.
fn connector(
    ctx: &Ctx,
    reader: Option<&KubeReader>,
    server: MonitoringServer,
) -> Option<Connector> {
    let context = reader.map_or("", KubeReader::context);
    let settings = settings(ctx, configured(ctx, context, server))?;
    Some(Connector::new(server, settings, reader.cloned()))
}

fn settings(ctx: &Ctx, section: Option<MonitoringConfig>) -> Option<Settings> {
    let is_configured = section.is_some();
    let config = Some(section.unwrap_or_default()).filter(|config| config.enabled)?;
    Some(Settings {
        url: config.url.as_ref().map(|url| url.as_str().to_owned()),
        ca_file: config.ca_file.as_deref().map(expand),
        fingerprint: config.fingerprint.clone(),
        is_configured,
        timeout: ctx.timeout(),
        credentials: credentials(config)
            .map_err(|err| Arc::new(err) as _)
            .boxed()
            .shared(),
    })
}

async fn credentials(config: MonitoringConfig) -> Result<Credentials, SecretError> {
    Ok(match (config.token, config.username, config.password) {
        (Some(token), ..) => Credentials::Token(token.resolve().await?),
        (_, Some(username), Some(password)) => {
            Credentials::Password(username, password.resolve().await?)
        }
        _ if config.cluster_token || config.url.is_none() => Credentials::Cluster,
        _ => Credentials::None,
    })
}
