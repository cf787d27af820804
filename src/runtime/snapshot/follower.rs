//! Keeps one inventory up to date, for a command that takes many snapshots.

use std::time::Duration;

use tokio::{
    sync::{mpsc, watch},
    task::JoinSet,
    time::sleep,
};

use super::{MONITORING_TIMEOUT, Snapshot, connect, from_dump};
use crate::{
    domain::{LogBook, Time},
    inventory::{Inventory, Update},
    runtime::{backends, context::Ctx, exit::Exit, initial_sync, keeping, monitoring},
    sources::{
        config_data::SecretAccess,
        kube::{KubeReader, KubeSource, ListSource},
    },
};

/// Time between the first read of Prometheus and Alertmanager and the start of polling.
const POLLING_DELAY: Duration = Duration::from_secs(30);

/// Watches the cluster and the other backends until it is dropped, or holds a dump.
pub(crate) struct Follower {
    /// Empty until the initial lists are complete.
    inventory: watch::Receiver<Option<Inventory>>,
    /// The logs of a dump.
    logs: LogBook,
    /// The time of a dump.
    now: Option<Time>,
    secrets: SecretAccess,
    live: Option<(KubeSource, JoinSet<()>)>,
}

impl Follower {
    /// Reads the dump, or starts the watches without waiting for them.
    ///
    /// # Errors
    /// [`Exit::Unreadable`] after the reason was printed.
    pub(crate) fn start(ctx: &Ctx, secrets: &SecretAccess) -> Result<Self, Exit> {
        let (publisher, inventory) = watch::channel(None);
        let mut follower = Self {
            inventory,
            logs: LogBook::new(),
            now: None,
            secrets: secrets.clone(),
            live: None,
        };
        if let Some(path) = &ctx.globals.dump {
            let dump = from_dump(ctx, path, secrets)?;
            publisher.send_replace(Some(dump.inventory));
            (follower.logs, follower.now) = (dump.logs, Some(dump.now));
        } else {
            let (tx, rx) = mpsc::channel(256);
            let mut tasks = backends::follow(ctx, &tx);
            let source = connect(ctx, tx, ListSource::WatchCache).map_err(super::print_error)?;
            tasks.spawn(follow(ctx.clone(), source.reader.clone(), rx, publisher));
            follower.live = Some((source, tasks));
        }
        Ok(follower)
    }

    /// Returns the name of the watched context. A dump has none.
    pub(crate) fn context(&self) -> Option<&str> {
        self.live.as_ref().map(|(source, _)| &*source.context)
    }

    /// Takes a snapshot without a request, once the initial lists are complete or have timed out.
    pub(crate) async fn snapshot(&self, ctx: &Ctx) -> Snapshot {
        let mut latest = self.inventory.clone();
        let inventory = latest.wait_for(Option::is_some).await;
        let inventory = inventory.ok().and_then(|inventory| inventory.clone());
        let reader = self.live.as_ref().map(|(source, _)| source.reader.clone());
        let now = self.now.unwrap_or_else(|| ctx.now());
        let mut snapshot = Snapshot::of(
            inventory.unwrap_or_default(),
            self.logs.clone(),
            reader,
            now,
        );
        snapshot.secrets = self.secrets.clone();
        snapshot
    }
}

/// Publishes the first complete inventory, and then applies every update to it.
async fn follow(
    ctx: Ctx,
    reader: KubeReader,
    mut updates: mpsc::Receiver<Update>,
    publisher: watch::Sender<Option<Inventory>>,
) {
    let mut inventory = initial_sync::receive(&mut updates, &ctx).await;
    if !initial_sync::is_kube_unavailable(&inventory)
        || monitoring::is_any_configured(&ctx, reader.context())
    {
        let monitor = monitoring::monitor(&ctx, &reader);
        for update in monitor
            .read_once(ctx.now(), sleep(MONITORING_TIMEOUT))
            .await
        {
            inventory.apply_monitoring(update);
        }
    }
    let mut choice = inventory.keeping().clone();
    publisher.send_replace(Some(inventory));
    let (tx, mut polled) = mpsc::channel(16);
    let poll = async {
        sleep(POLLING_DELAY).await;
        let monitor = monitoring::monitor(&ctx, &reader);
        monitor.follow(tx, std::convert::identity).await;
    };
    let apply = async {
        loop {
            tokio::select! {
                Some(update) = updates.recv() => change(&publisher, |all| all.apply(update)),
                Some(update) = polled.recv() => change(&publisher, |all| all.apply_monitoring(update)),
                else => break,
            }
        }
    };
    let follow_choice = async {
        loop {
            choice = keeping::changed(&choice).await;
            change(&publisher, |all| all.set_keeping(choice.clone()));
        }
    };
    tokio::join!(poll, apply, follow_choice);
}

fn change(publisher: &watch::Sender<Option<Inventory>>, apply: impl FnOnce(&mut Inventory)) {
    publisher.send_modify(|published| {
        if let Some(inventory) = published {
            apply(inventory);
        }
    });
}
