//! Watches a cluster as the console does.

use redbutton::internal::{
    insight::is_sealing_controller,
    inventory::Update,
    sources::kube::{KubeSettings, KubeSource, Logins, Preview, ReadMode, follow_with},
};
use tokio::sync::mpsc;

/// Sends the updates of a cluster to `tx`, until the result is dropped.
pub fn watch_cluster(settings: KubeSettings, tx: mpsc::Sender<Update>) -> KubeSource {
    let logins = Logins::default();
    follow_with(
        settings,
        &logins,
        tx,
        Preview::PodTable,
        ReadMode::Watch,
        is_sealing_controller,
    )
    .unwrap()
}
