//! Waits until the live sources have delivered their first data.

use std::{collections::BTreeMap, time::Duration};

use tokio::{sync::mpsc, time::Instant};

use super::{context::Ctx, keeping};
use crate::{
    config::Config,
    domain::{AppVia, Freshness, Key, Kind, Text},
    inventory::{Inventory, SourceId, SourceState, Update},
};

/// Maximum time to wait for the initial lists. After that, whatever has been read is reported.
const TIMEOUT: Duration = Duration::from_secs(40);
/// Extra time to wait for the retries of a kind whose list failed.
const RETRY_TIMEOUT: Duration = Duration::from_secs(6);
/// Extra time to wait for the lists of other kinds. An aggregated API may never respond.
const OTHER_KINDS_TIMEOUT: Duration = Duration::from_secs(8);
/// Extra time to wait for usage data and for the backends other than Kubernetes.
const BACKENDS_TIMEOUT: Duration = Duration::from_secs(2);

/// Applies updates until every source has delivered its data, has failed or has timed out.
pub(super) async fn receive(rx: &mut mpsc::Receiver<Update>, ctx: &Ctx) -> Inventory {
    let mut received = Received::default();
    received.inventory.set_keeping(keeping::of(ctx));
    received
        .wait(rx, TIMEOUT, |received| {
            is_initial_sync_done(&received.inventory)
        })
        .await;
    // HTTP 429 asks the client to retry; it is not a refusal
    received
        .wait(rx, RETRY_TIMEOUT, |Received { inventory, .. }| {
            is_kube_unavailable(inventory)
                || (is_initial_sync_done(inventory) && !has_pending_retries(inventory))
        })
        .await;
    received
        .wait(rx, OTHER_KINDS_TIMEOUT, |Received { inventory, .. }| {
            is_kube_unavailable(inventory) || !inventory.is_loading_other_kinds()
        })
        .await;
    let backends = backends(&ctx.config);
    received
        .wait(rx, BACKENDS_TIMEOUT, |received| {
            backends.iter().all(|id| received.is_complete(id))
        })
        .await;
    received.inventory
}

/// Returns the configured sources other than the Kubernetes watches.
fn backends(config: &Config) -> Vec<SourceId> {
    let argocd = config
        .argocd
        .iter()
        .map(|argocd| SourceId::Argo(argocd.name.as_str().into()));
    let proxmox = config
        .proxmox
        .iter()
        .map(|proxmox| SourceId::Proxmox(proxmox.name.as_str().into()));
    // the metrics source reports its state even if it is disabled
    [SourceId::Metrics]
        .into_iter()
        .chain((!config.kube.no_kubelet_stats).then_some(SourceId::Kubelets))
        .chain((!config.probe.is_empty()).then_some(SourceId::Probes))
        .chain(argocd)
        .chain(proxmox)
        .collect()
}

/// The updates received so far.
#[derive(Default)]
struct Received {
    inventory: Inventory,
    /// The applications that each Argo CD instance has listed. Their content follows in a stream
    /// that has no end marker.
    listed_apps: BTreeMap<Text, Vec<Key>>,
}

impl Received {
    /// Applies updates until `is_done` returns true or the timeout passes.
    async fn wait(
        &mut self,
        rx: &mut mpsc::Receiver<Update>,
        timeout: Duration,
        is_done: impl Fn(&Self) -> bool,
    ) {
        let deadline = Instant::now() + timeout;
        while !is_done(self) {
            match tokio::time::timeout_at(deadline, rx.recv()).await {
                Ok(Some(update)) => self.apply(update),
                Ok(None) | Err(_) => break,
            }
        }
    }

    fn apply(&mut self, update: Update) {
        if let Update::AppsListed { instance, keys } = &update {
            self.listed_apps.insert(instance.clone(), keys.clone());
        }
        self.inventory.apply(update);
    }

    /// Whether a backend has delivered its data or has failed.
    fn is_complete(&self, id: &SourceId) -> bool {
        match self.inventory.sources.get(id).map(|status| &status.state) {
            None | Some(SourceState::Connecting) => false,
            // these backends send their data after their state
            Some(SourceState::Live(_) | SourceState::Limited { .. }) => match id {
                SourceId::Argo(name) => self.has_listed_apps(name),
                SourceId::Proxmox(name) => self.inventory.proxmox.contains_key(name),
                SourceId::Probes => !self.inventory.probes.is_empty(),
                _ => true,
            },
            Some(_) => true,
        }
    }

    /// Whether an Argo CD instance has sent every application that it listed.
    fn has_listed_apps(&self, instance: &Text) -> bool {
        let apps = &self.inventory.apps;
        let is_received = |key| apps.get(key).is_some_and(|app| app.via == AppVia::Api);
        self.listed_apps
            .get(instance)
            .is_some_and(|keys| keys.iter().all(is_received))
    }
}

/// Whether the API server refuses all requests or cannot be reached.
pub(crate) fn is_kube_unavailable(inventory: &Inventory) -> bool {
    inventory
        .sources
        .get(&SourceId::Kube)
        .is_some_and(|status| {
            matches!(
                status.state,
                SourceState::Refused { .. } | SourceState::Unreachable { .. }
            )
        })
}

/// Whether a kind could not be read yet and is about to be tried again.
fn has_pending_retries(inventory: &Inventory) -> bool {
    Kind::ALL.iter().any(|kind| {
        matches!(
            inventory.freshness(*kind),
            Freshness::Unreachable { retry: Some(_), .. }
        )
    })
}

/// Whether the cluster identity is known, and every kind was either listed or found to be
/// unreadable.
fn is_initial_sync_done(inventory: &Inventory) -> bool {
    if is_kube_unavailable(inventory) {
        return true;
    }
    let has_identity = !inventory.identity.server.is_empty();
    has_identity
        && Kind::ALL.iter().all(|kind| {
            !matches!(
                inventory.freshness(*kind),
                Freshness::Waiting | Freshness::Loading(..)
            )
        })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::{App, Object, Time},
        inventory::{Change, SourceStatus},
    };

    fn live(id: &SourceId) -> Update {
        let status = SourceStatus {
            state: SourceState::Live(Time::UNIX_EPOCH),
            ..SourceStatus::default()
        };
        Update::Source(id.clone(), status)
    }

    #[test]
    fn argocd_is_complete_once_its_api_has_sent_every_listed_application() {
        let id = SourceId::Argo("argocd".into());
        let key = |name: &str| Key::new("argocd", name);
        let put = |name: &str, via| {
            let mut app = App {
                via,
                ..App::default()
            };
            app.meta.key = key(name);
            Update::Changes(vec![Change::Put(Object::App(app.into()))])
        };
        let listed = Update::AppsListed {
            instance: "argocd".into(),
            keys: vec![key("a"), key("b")],
        };
        let mut received = Received::default();
        for update in [
            listed,
            live(&id),
            put("a", AppVia::Api),
            put("b", AppVia::Kubernetes),
        ] {
            received.apply(update);
            assert!(!received.is_complete(&id));
        }
        received.apply(put("b", AppVia::Api));
        assert!(received.is_complete(&id));
    }

    #[test]
    fn probes_are_not_complete_before_their_results_arrive() {
        let mut received = Received::default();
        received.apply(live(&SourceId::Probes));
        assert!(!received.is_complete(&SourceId::Probes));
    }
}
