//! Starts the live sources, for the subcommands and for the console.

use tokio::{sync::mpsc, task::JoinSet};

use crate::{
    context::{
        Ctx,
        backends::{self, kube_settings},
    },
    domain::{Freshness, Kind},
    insight::graph::secrets::is_sealing_controller,
    inventory::Update,
    sources::kube::{self, ConnectError, KubeSource, Preview, ReadMode},
};

/// Whether a missing kubeconfig is no error, because the user has Proxmox VE and names no context.
pub(crate) fn needs_no_cluster(ctx: &Ctx) -> bool {
    let config = &ctx.config;
    !config.proxmox.is_empty() && config.context.is_empty() && ctx.globals.context.is_none()
}

/// Watches the cluster, if there is one, and the other backends, until the results are dropped.
///
/// # Errors
/// If no client for the cluster can be created.
pub(crate) fn start_sources(
    ctx: &Ctx,
    tx: &mpsc::Sender<Update>,
    preview: Preview,
    mode: ReadMode,
) -> Result<(Option<KubeSource>, JoinSet<()>), ConnectError> {
    let cluster = match kube::follow_with(
        kube_settings(ctx),
        &ctx.logins,
        tx.clone(),
        preview,
        mode,
        is_sealing_controller,
    ) {
        Ok(source) => Some(source),
        Err(ConnectError::NoKubeconfig) if needs_no_cluster(ctx) => {
            for kind in Kind::ALL.iter().copied() {
                // the channel is new, and has room for every kind
                tx.try_send(Update::Freshness(kind, Freshness::NotConfigured))
                    .ok();
            }
            None
        }
        Err(err) => return Err(err),
    };
    Ok((cluster, backends::follow(ctx, tx)))
}
