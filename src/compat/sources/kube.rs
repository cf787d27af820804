//! The released API of `sources::kube` that the program does not use.

use tokio::sync::mpsc;

use crate::{
    insight::graph::secrets::is_sealing_controller,
    inventory::Update,
    sources::kube::{
        ConnectError, KubeSettings, KubeSource, Logins, Preview, ReadMode, follow_with,
    },
};

/// Starts watching a cluster.
///
/// # Errors
/// Fails if no client can be built. An unresponsive server is not an error: it is retried
/// indefinitely.
pub fn follow(
    settings: KubeSettings,
    tx: mpsc::Sender<Update>,
) -> Result<KubeSource, ConnectError> {
    follow_with(
        settings,
        &Logins::default(),
        tx,
        Preview::PodTable,
        ReadMode::Watch,
        is_sealing_controller,
    )
}
