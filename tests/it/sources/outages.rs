//! Backend outages are reported within five seconds. All sources, including metrics, recover within
//! ten seconds after the outage ends.

use std::time::Duration;

use redbutton::{
    domain::{Freshness, Kind},
    inventory::{Inventory, SourceId, SourceState, Update},
    lab::{Options, start},
    sources::kube::{KubeSettings, follow},
};
use tokio::{
    sync::mpsc,
    time::{Instant, timeout_at},
};

/// Duration of each outage in seconds.
const OUTAGE_SECONDS: u32 = 3;

struct InventoryObserver {
    inventory: Inventory,
    rx: mpsc::Receiver<Update>,
}

impl InventoryObserver {
    /// Applies updates until `condition` is true. Panics at `deadline`.
    async fn until(
        &mut self,
        description: &str,
        deadline: Instant,
        condition: impl Fn(&Inventory) -> bool,
    ) {
        while !condition(&self.inventory) {
            let update = timeout_at(deadline, self.rx.recv()).await;
            let update =
                update.unwrap_or_else(|_| panic!("{description}: {:?}", self.inventory.sources));
            self.inventory.apply(update.unwrap());
        }
    }
}

fn live(inventory: &Inventory, source: &SourceId) -> bool {
    let status = inventory.sources.get(source);
    status.is_some_and(|status| matches!(status.state, SourceState::Live(_)))
}

fn loaded_console(inventory: &Inventory) -> bool {
    live(inventory, &SourceId::Kube)
        && live(inventory, &SourceId::Metrics)
        && matches!(inventory.freshness(Kind::Pod), Freshness::Live(_))
}

#[tokio::test(flavor = "multi_thread")]
async fn each_outage_is_reported_promptly_and_followed_by_prompt_recovery() {
    let lab = start(&Options::default()).await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    lab.write_files(folder.path()).unwrap();
    let settings = KubeSettings {
        kubeconfig: Some(folder.path().join("kubeconfig")),
        metrics: true,
        ..KubeSettings::default()
    };
    let (tx, rx) = mpsc::channel(1000);
    let _source = follow(settings, tx).unwrap();
    let mut observer = InventoryObserver {
        inventory: Inventory::new(),
        rx,
    };
    let deadline_in = |seconds| Instant::now() + Duration::from_secs(seconds);
    observer
        .until("start", deadline_in(30), loaded_console)
        .await;
    let rows = observer.inventory.pods.iter().count();
    for kind in ["500", "429", "401", "half", "hang"] {
        lab.fail(kind, OUTAGE_SECONDS);
        let started = Instant::now();
        let is_reported = |inventory: &Inventory| {
            let pods = matches!(inventory.freshness(Kind::Pod), Freshness::Stale { .. });
            pods && !live(inventory, &SourceId::Kube)
        };
        observer
            .until(kind, started + Duration::from_secs(5), is_reported)
            .await;
        assert!(observer.inventory.pods.iter().count() >= rows, "{kind}");
        observer
            .until(
                kind,
                started + Duration::from_secs(u64::from(OUTAGE_SECONDS) + 10),
                loaded_console,
            )
            .await;
    }
}
