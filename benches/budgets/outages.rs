//! How soon an outage of the API server shows, and how soon the sources recover from it.

use std::time::{Duration, Instant};

use redbutton::internal::{
    domain::{Freshness, Kind},
    inventory::{Inventory, SourceId, SourceState},
    lab::{Options, start},
    sources::kube::KubeSettings,
};
use tokio::{runtime::Runtime, sync::mpsc, time::timeout};

use crate::{results::ResultTable, watch::watch_cluster};

const OUTAGE_SECONDS: u32 = 3;
const TIMEOUT: Duration = Duration::from_secs(120);

pub fn measure(table: &mut ResultTable) {
    Runtime::new().unwrap().block_on(each_outage(table));
}

async fn each_outage(table: &mut ResultTable) {
    let lab = start(&Options::default()).await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    lab.write_files(folder.path()).unwrap();
    let settings = KubeSettings {
        kubeconfig: Some(folder.path().join("kubeconfig")),
        metrics: true,
        ..KubeSettings::default()
    };
    let (tx, mut rx) = mpsc::channel(1000);
    let _source = watch_cluster(settings, tx);
    let mut inventory = Inventory::new();
    let mut until = async |condition: fn(&Inventory) -> bool| {
        let wait = async {
            while !condition(&inventory) {
                inventory.apply(rx.recv().await.unwrap());
            }
        };
        timeout(TIMEOUT, wait).await.unwrap();
    };
    until(is_loaded).await;
    for kind in ["500", "429", "401", "half", "hang"] {
        lab.fail(kind, OUTAGE_SECONDS);
        let started = Instant::now();
        let ended = started + Duration::from_secs(OUTAGE_SECONDS.into());
        until(is_reported).await;
        table.time(
            format!("outage `{kind}`: until it shows"),
            started.elapsed(),
            Some(5_000),
        );
        until(is_loaded).await;
        table.time(
            format!("outage `{kind}`: from its end to recovery"),
            ended.elapsed(),
            Some(10_000),
        );
    }
}

fn is_live(inventory: &Inventory, source: &SourceId) -> bool {
    let status = inventory.sources.get(source);
    status.is_some_and(|status| matches!(status.state, SourceState::Live(_)))
}

fn is_reported(inventory: &Inventory) -> bool {
    matches!(inventory.freshness(Kind::Pod), Freshness::Stale { .. })
        && !is_live(inventory, &SourceId::Kube)
}

fn is_loaded(inventory: &Inventory) -> bool {
    matches!(inventory.freshness(Kind::Pod), Freshness::Live(_))
        && is_live(inventory, &SourceId::Kube)
        && is_live(inventory, &SourceId::Metrics)
}
