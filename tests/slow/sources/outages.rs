//! Outages of the API server are reported, and all sources, including metrics, recover from them.
//! `cargo bench -- outages` measures how soon.

use redbutton::internal::{
    domain::{Freshness, Kind},
    inventory::{Inventory, SourceId, SourceState},
    lab::Options,
    sources::kube::KubeSettings,
};

use crate::{
    common::scenario::start,
    support::{console::Console, watch::watch_cluster},
};

fn live(inventory: &Inventory, source: &SourceId) -> bool {
    let status = inventory.sources.get(source);
    status.is_some_and(|status| matches!(status.state, SourceState::Live(_)))
}

fn is_loaded(Console { inventory, .. }: &Console) -> bool {
    live(inventory, &SourceId::Kube)
        && live(inventory, &SourceId::Metrics)
        && matches!(inventory.freshness(Kind::Pod), Freshness::Live(_))
}

#[tokio::test(flavor = "multi_thread")]
async fn each_outage_is_reported_and_followed_by_recovery() {
    let lab = start(&Options::default()).await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    lab.write_files(folder.path()).unwrap();
    let settings = KubeSettings {
        kubeconfig: Some(folder.path().join("kubeconfig")),
        metrics: true,
        ..KubeSettings::default()
    };
    let mut console = Console::spawn(SourceId::Kube, |tx| async {
        let _source = watch_cluster(settings, tx);
        std::future::pending::<()>().await;
    });
    console.wait_until("start", is_loaded).await;
    let rows = console.inventory.pods.len();
    let is_reported = |Console { inventory, .. }: &Console| {
        let pods = matches!(inventory.freshness(Kind::Pod), Freshness::Stale { .. });
        pods && !live(inventory, &SourceId::Kube)
    };
    for kind in ["500", "429", "401", "half", "hang"] {
        lab.fail(kind, 600);
        console.wait_until(kind, is_reported).await;
        assert!(console.inventory.pods.len() >= rows, "{kind}");
        lab.fail(kind, 0);
        console.wait_until(kind, is_loaded).await;
    }
}
