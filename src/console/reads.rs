//! Reads requested by the UI: YAML, evidence, capacity, task logs and Argo CD application details.

pub(super) mod capacity;

use super::lines::Lines;
use crate::{
    assistant::collect::collect,
    context::{Ctx, backends},
    domain::{ObjectRef, Text},
    snapshot::Snapshot,
    sources::{argocd, kube::KubeReader, proxmox},
    stores::runbooks::LazyRunbooks,
    tui::{Event, EventSender, LogFailure},
};

pub(super) const NO_CLUSTER: &str = "not connected to a live cluster";

pub(super) async fn yaml(reader: Option<KubeReader>, object: ObjectRef, ui: EventSender) {
    let result = match reader {
        Some(reader) => reader.yaml(&object).await,
        None => Err(NO_CLUSTER.into()),
    };
    ui.send(Event::Yaml(object, result)).await.ok();
}

pub(super) async fn evidence(
    ctx: Ctx,
    mut snapshot: Snapshot,
    runbooks: LazyRunbooks,
    object: ObjectRef,
    ui: EventSender,
) {
    let runbooks = runbooks.await;
    let found = collect(&ctx, &mut snapshot, &runbooks, &object).await;
    let result = found
        .map(Box::new)
        .ok_or_else(|| format!("{} has no diagnosis", object.short()));
    ui.send(Event::Evidence(result)).await.ok();
}

pub(super) async fn app_details(
    ctx: Ctx,
    instance: Text,
    object: ObjectRef,
    project: Text,
    ui: EventSender,
) {
    let result = async {
        let mut instances = ctx.config.argocd.iter();
        let config = instances
            .find(|config| config.name == *instance)
            .ok_or("its instance is not configured")?;
        let settings = backends::argo_settings(&ctx, config)
            .await
            .map_err(|err| err.to_string())?;
        argocd::details(&settings, &object.key, &project).await
    };
    let result = result.await.map(Box::new);
    ui.send(Event::AppDetails(object, result)).await.ok();
}

pub(super) async fn task_log(ctx: Ctx, id: u64, task: ObjectRef, ui: EventSender) {
    let read = async {
        let config = ctx
            .config
            .proxmox
            .iter()
            .find(|config| config.name == *task.key.namespace)
            .ok_or("this installation is not configured")?;
        let settings = backends::proxmox_settings(&ctx, config)
            .await
            .map_err(|err| err.to_string())?;
        let mut lines = Lines::default();
        proxmox::task_log(&settings, ctx.timeout(), &task.key.name, |part| {
            lines.push(part.as_bytes());
            let ui = ui.clone();
            let part = std::mem::take(&mut lines.ready);
            async move { ui.send(Event::LogPart(id, part)).await.is_ok() }
        })
        .await
    };
    let end = read.await.err().map(LogFailure::new);
    ui.send(Event::LogEnd(id, end)).await.ok();
}
