//! Builds the capacity screen, and stores the day's sample.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use tokio::{sync::Mutex, task::spawn_blocking};

use crate::{
    context::Ctx,
    domain::{Day, Freshness, Kind},
    insight::capacity::{
        CapacityOverview,
        review::{CapacityReview, Past},
    },
    inventory::{Inventory, SourceState},
    output::{self, forecasts::Forecasts},
    snapshot::{Snapshot, review::read_past},
    tui::{CapacityReport, Event, EventSender},
};

/// The time after which an open screen reads the past again.
const MAX_AGE: Duration = Duration::from_secs(3600);
/// The same if something was missing from it.
const RETRY_AFTER: Duration = Duration::from_secs(900);

/// The day, and the sources that have reported.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::console) struct Coverage {
    today: Day,
    kubelets: usize,
    installations: usize,
    has_history: bool,
}

impl Coverage {
    /// Returns `None` while a source has not answered for the first time.
    pub(in crate::console) fn of(inventory: &Inventory, today: Day) -> Option<Self> {
        let monitoring = inventory.monitoring();
        let mut servers = monitoring.servers();
        let record = inventory.read_record();
        let is_loading = servers.any(|(_, status)| status.state == SourceState::Connecting)
            || record.of_cluster().any(|entry| entry.is_pending());
        // After a sleep, the objects are those of another day until they are listed again.
        let is_stale = matches!(inventory.freshness(Kind::Pod), Freshness::Stale { .. });
        (!is_stale && !is_loading).then(|| {
            let kubelets = inventory.measured_nodes.len();
            let has_history = monitoring.is_prometheus_up() && monitoring.history.is_some();
            Self {
                today,
                kubelets,
                installations: inventory.proxmox.len(),
                has_history,
            }
        })
    }
}

/// The past as it was last read.
pub(in crate::console) struct CachedPast {
    past: Arc<Past>,
    at: Instant,
    coverage: Option<Coverage>,
}

/// Sends the content of the screen. If the past must be read first, it sends one without it before.
pub(in crate::console) async fn report(
    ctx: Ctx,
    snapshot: Snapshot,
    cache: Arc<Mutex<Option<CachedPast>>>,
    ui: EventSender,
) {
    let ctx = Arc::new(ctx);
    let snapshot = Arc::new(snapshot);
    let inventory = &snapshot.inventory;
    let mut cached = cache.lock().await;
    let known = cached.as_ref().map(|cached| cached.past.clone());
    let known = known.unwrap_or_else(|| Past::unknown("still being read").into());
    // Prometheus measures the same PVCs as the kubelets.
    let coverage = Coverage::of(inventory, Day::of(snapshot.now));
    let coverage = coverage.map(|coverage| Coverage {
        kubelets: 0,
        ..coverage
    });
    let is_current = cached.as_ref().is_some_and(|cached| {
        let is_whole = cached.past.gaps.is_empty() && !cached.past.has_failed;
        let lifetime = if is_whole { MAX_AGE } else { RETRY_AFTER };
        cached.coverage == coverage && cached.at.elapsed() < lifetime
    });
    if snapshot.is_live() {
        send(ctx.clone(), snapshot.clone(), known, &ui).await;
        if is_current || coverage.is_none() || snapshot.unread(&[Kind::Node, Kind::Pod]).is_some() {
            return;
        }
    }
    let past = Arc::new(read_past(&ctx, inventory, snapshot.reader(), snapshot.now).await);
    *cached = Some(CachedPast {
        past: past.clone(),
        at: Instant::now(),
        coverage,
    });
    send(ctx, snapshot.clone(), past, &ui).await;
}

/// The simulations run on a blocking thread.
async fn send(ctx: Arc<Ctx>, snapshot: Arc<Snapshot>, past: Arc<Past>, ui: &EventSender) {
    let began = Instant::now();
    let building = spawn_blocking(move || build(&ctx, &snapshot, &past));
    let result = building.await.unwrap_or_else(|err| Err(err.to_string()));
    ui.send(Event::Capacity(result, began.elapsed())).await.ok();
}

fn build(ctx: &Ctx, snapshot: &Snapshot, past: &Past) -> Result<Arc<CapacityReport>, String> {
    if let Some(reason) = snapshot.unread(&[Kind::Node, Kind::Pod]) {
        return Err(reason);
    }
    let inventory = &snapshot.inventory;
    let profile = &ctx.profile;
    let overview = CapacityOverview::of(inventory, profile);
    let review = CapacityReview::of(inventory, profile, past, snapshot.now);
    let forecasts = Forecasts::of(inventory, profile, None, snapshot.now);
    let text = output::review::with_overview(&review, &overview, &forecasts, profile, false);
    let sentences = forecasts.sentences().into_iter();
    let sentences = sentences
        .map(|(level, text, about)| (level, text, about.map(|about| about.object(inventory))));
    Ok(Arc::new(CapacityReport::new(
        &overview,
        &review,
        profile,
        sentences.collect(),
        output::reads::lines(inventory),
        text + &output::reads::paragraph(inventory).unwrap_or_default(),
    )))
}
