//! Waits until each live source has answered or failed.

use std::{pin::pin, time::Duration};

use futures::future::{FusedFuture, FutureExt};
use tokio::{
    sync::mpsc,
    time::{Instant, sleep, sleep_until},
};

use super::awaited::{self, Limits, SourceActivity};
use crate::{
    context::{Ctx, monitoring},
    domain::{Freshness, Kind, Time},
    inventory::{Inventory, SourceId, SourceState, SourceStatus, Update},
    output::wait_line::WaitLine,
    sources::kube::KubeReader,
    stores::{
        installations,
        keeping::{KeepingWatch, remember_guard},
    },
};

/// Maximum number of updates that are applied between two looks at what is missing.
const BATCH: usize = 64;

/// Applies updates until nothing more is to be expected. What is still missing then is in the
/// inventory's record.
pub(super) async fn receive(
    rx: &mut mpsc::Receiver<Update>,
    ctx: &Ctx,
    reader: Option<&KubeReader>,
    with_monitoring: bool,
    mut line: WaitLine,
) -> Inventory {
    let mut inventory = expecting(ctx, reader);
    let limits = Limits::of(ctx.request_timeout());
    let mut progress = SourceActivity::default();
    let monitoring = async {
        if !with_monitoring {
            return Vec::new();
        }
        let monitor = monitoring::monitor(ctx, reader);
        let mut updates = monitoring::announcements(ctx, reader);
        updates.extend(monitor.read_once(ctx.now(), sleep(limits.sequence)).await);
        updates
    };
    let mut monitoring = pin!(monitoring.fuse());
    let mut batch = Vec::new();
    let mut is_open = true;
    loop {
        let mut awaited = awaited::list(&inventory, ctx, &limits);
        let deadline = progress.deadline(&mut awaited, Instant::now());
        let deadline = if is_open { deadline } else { None };
        let is_monitoring_read = monitoring.is_terminated();
        if deadline.is_none() && is_monitoring_read {
            break;
        }
        let what = awaited::describe(&awaited, !is_monitoring_read);
        tokio::select! {
            biased;
            never = line.show(&what) => match never {},
            updates = &mut monitoring => {
                updates.into_iter().for_each(|update| inventory.apply_monitoring(update));
            }
            count = rx.recv_many(&mut batch, BATCH), if is_open => {
                is_open = count > 0;
                batch.drain(..).for_each(|update| inventory.apply(update));
            }
            () = sleep_until(deadline.unwrap_or_else(Instant::now)), if deadline.is_some() => {}
        }
    }
    record_missing(&mut inventory, ctx, limits.kubelets);
    remember_guard(&mut inventory);
    inventory
}

/// Returns an inventory in which every configured source is connecting.
fn expecting(ctx: &Ctx, reader: Option<&KubeReader>) -> Inventory {
    let mut inventory = Inventory::new();
    inventory.set_keeping(KeepingWatch::of(ctx).current);
    inventory.set_installations(installations::load(ctx));
    inventory.is_argocd_cli_elsewhere =
        installations::is_cli_elsewhere(ctx, inventory.installations());
    let argocd = ctx.config.argocd.iter();
    let argocd = argocd.map(|argocd| SourceId::Argo(argocd.name.as_str().into()));
    let proxmox = ctx.config.proxmox.iter();
    let proxmox = proxmox.map(|proxmox| SourceId::Proxmox(proxmox.name.as_str().into()));
    for id in argocd.chain(proxmox).chain(reader.map(|_| SourceId::Kube)) {
        inventory.apply(Update::Source(id, SourceStatus::default()));
    }
    inventory
}

/// Gives a reason to what was never heard of, so that it does not pass for empty or slow.
fn record_missing(inventory: &mut Inventory, ctx: &Ctx, kubelet_limit: Duration) {
    let now = Time::now();
    if let Some(failure) = inventory.read_record().cluster_failure() {
        for kind in Kind::ALL.iter().copied() {
            if *inventory.freshness(kind) == Freshness::Waiting {
                let why = failure.reason.as_str().into();
                let retry = Some(now);
                inventory.apply(Update::Freshness(
                    kind,
                    Freshness::Unreachable { why, retry },
                ));
            }
        }
        return;
    }
    for id in awaited::usage_sources(inventory, ctx) {
        let state = if id == SourceId::Kubelets {
            let seconds = kubelet_limit.as_secs_f64();
            let why = format!("not all kubelets answered within {seconds:.1} s").into();
            SourceState::Limited { at: now, why }
        } else {
            let why = "timed out".into();
            let retry = Some(now);
            inventory.mark_timeout(&why);
            SourceState::Unreachable { why, retry }
        };
        let status = SourceStatus {
            state,
            ..SourceStatus::default()
        };
        inventory.apply(Update::Source(id, status));
    }
}
