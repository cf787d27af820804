//! Measures how long each source that responds takes for one small request.

use std::time::Duration;

use futures::future::{join, join_all};

use super::backends::source_name;
use crate::{
    cli::checklist::Checklist,
    context::{
        Ctx,
        backends::{argo_settings, proxmox_settings},
        monitoring::monitor,
    },
    inventory::{MonitoringServer, SourceId, SourceState},
    snapshot::Snapshot,
    sources::{argocd, proxmox},
};

/// Prints one line with all sources. Slowness is no fault, so it changes no exit code.
pub(super) async fn report(ctx: &Ctx, snapshot: &Snapshot, checklist: &Checklist) {
    if ctx.globals.dump.is_some() {
        return;
    }
    let responds =
        |state: &SourceState| matches!(state, SourceState::Live(_) | SourceState::Limited { .. });
    let mut names = Vec::new();
    let mut sources = Vec::new();
    let mut servers = Vec::new();
    for (id, status) in snapshot.inventory.sources.iter() {
        // each probe has a line of its own
        if responds(&status.state) && *id != SourceId::Probes {
            names.push(source_name(id));
            sources.push(of_source(ctx, snapshot, id));
        }
    }
    for (server, status) in snapshot.inventory.monitoring().servers() {
        if responds(&status.state) {
            names.push(server.name().to_owned());
            servers.push(of_monitoring(ctx, snapshot, server));
        }
    }
    let measuring = join(join_all(sources), join_all(servers));
    let (sources, servers) = snapshot
        .wait_line()
        .during("one more response of each source", measuring)
        .await;
    let measured = names.iter().zip(sources.into_iter().chain(servers));
    let parts: Vec<String> = measured
        .map(|(name, latency)| match latency {
            Some(latency) => format!("{name} {} ms", latency.as_millis()),
            None => format!("{name} not measured"),
        })
        .collect();
    if !parts.is_empty() {
        checklist.note(&format!("latency: {}", parts.join(", ")));
    }
}

async fn of_source(ctx: &Ctx, snapshot: &Snapshot, id: &SourceId) -> Option<Duration> {
    let path = match id {
        SourceId::Argo(name) => {
            let config = ctx
                .config
                .argocd
                .iter()
                .find(|argocd| argocd.name == name.as_str())?;
            return argocd::latency(&argo_settings(ctx, config).await.ok()?).await;
        }
        SourceId::Proxmox(name) => {
            let config = ctx
                .config
                .proxmox
                .iter()
                .find(|proxmox| proxmox.name == name.as_str())?;
            let settings = proxmox_settings(ctx, config).await.ok()?;
            return proxmox::latency(&settings, ctx.timeout()).await;
        }
        SourceId::Kube => "/version".to_owned(),
        SourceId::Metrics => "/apis/metrics.k8s.io/v1beta1/nodes?limit=1".to_owned(),
        SourceId::Kubelets => {
            // a kubelet that has responded
            let node = snapshot.inventory.measured_nodes.first()?;
            format!("/api/v1/nodes/{node}/proxy/stats/summary?only_cpu_and_memory=true")
        }
        SourceId::Probes | SourceId::Dump => return None,
    };
    snapshot.reader()?.latency(&path).await
}

async fn of_monitoring(
    ctx: &Ctx,
    snapshot: &Snapshot,
    server: MonitoringServer,
) -> Option<Duration> {
    let monitor = monitor(ctx, snapshot.reader().as_ref());
    let connector = match server {
        MonitoringServer::Prometheus => monitor.prometheus.as_ref(),
        MonitoringServer::Alertmanager => monitor.alertmanager.as_deref(),
    };
    connector?.latency().await
}
