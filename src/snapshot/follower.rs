//! Keeps one inventory up to date, for a command that takes many snapshots.

use std::time::Duration;

use tokio::{
    sync::{mpsc, watch},
    task::JoinSet,
    time::sleep,
};

use super::{Snapshot, from_dump, initial_sync, start_sources};
use crate::{
    context::{Ctx, monitoring},
    domain::{LogBook, Time},
    gitops::CacheMode,
    inventory::{Inventory, Update},
    output::{exit::Exit, wait_line::WaitLine},
    sources::{
        config_data::SecretAccess,
        kube::{KubeReader, KubeSource, Preview, ReadMode},
    },
    stores::{incident_log, keeping::KeepingWatch},
};

/// Time between the first read of Prometheus and Alertmanager and the start of polling.
const POLLING_DELAY: Duration = Duration::from_secs(30);
/// The time by which a watch may be behind the list of another process.
const WATCH_LAG: Duration = Duration::from_secs(1);

/// Watches the cluster and the other backends until it is dropped, or holds a dump.
pub(crate) struct Follower {
    /// Empty until the initial lists are complete.
    inventory: watch::Receiver<Option<Inventory>>,
    /// The logs of a dump.
    logs: LogBook,
    /// The time of a dump.
    now: Option<Time>,
    secrets: SecretAccess,
    cluster: Option<KubeSource>,
    tasks: JoinSet<()>,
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
            cluster: None,
            tasks: JoinSet::new(),
        };
        if let Some(path) = &ctx.globals.dump {
            let dump = from_dump(ctx, path, secrets, CacheMode::Cached)?;
            publisher.send_replace(Some(dump.inventory));
            (follower.logs, follower.now) = (dump.logs, Some(dump.now));
        } else {
            let (tx, rx) = mpsc::channel(256);
            let started = start_sources(ctx, &tx, Preview::Nothing, ReadMode::Watch);
            (follower.cluster, follower.tasks) = started.map_err(super::print_error)?;
            let following = follow(ctx.clone(), follower.reader(), rx, publisher);
            follower.tasks.spawn(following);
        }
        Ok(follower)
    }

    /// Returns the name of the watched context. A dump has none.
    pub(crate) fn context(&self) -> Option<&str> {
        self.cluster.as_ref().map(|source| &*source.context)
    }

    fn reader(&self) -> Option<KubeReader> {
        self.cluster.as_ref().map(|source| source.reader.clone())
    }

    /// Takes a snapshot without a request, once each source has answered or failed.
    pub(crate) async fn snapshot(&self, ctx: &Ctx) -> Snapshot {
        let mut latest = self.inventory.clone();
        let inventory = latest.wait_for(Option::is_some).await;
        let inventory = inventory.ok().and_then(|inventory| inventory.clone());
        let now = self.now.unwrap_or_else(|| ctx.now());
        let mut snapshot = Snapshot::of(
            ctx,
            inventory.unwrap_or_default(),
            self.logs.clone(),
            self.reader(),
            now,
        );
        snapshot.secrets = self.secrets.clone();
        snapshot.history =
            incident_log::record_volumes(ctx, &mut snapshot.inventory, Time::now() - WATCH_LAG);
        snapshot
    }
}

/// Publishes the first complete inventory, and then applies every update to it.
async fn follow(
    ctx: Ctx,
    reader: Option<KubeReader>,
    mut updates: mpsc::Receiver<Update>,
    publisher: watch::Sender<Option<Inventory>>,
) {
    let reader = reader.as_ref();
    let listed = Time::now() - WATCH_LAG;
    let mut inventory =
        initial_sync::receive(&mut updates, &ctx, reader, true, WaitLine::new(false)).await;
    incident_log::record_volumes(&ctx, &mut inventory, listed);
    let mut keeping = KeepingWatch::of(&ctx);
    publisher.send_replace(Some(inventory));
    let (tx, mut polled) = mpsc::channel(16);
    let poll = async {
        sleep(POLLING_DELAY).await;
        let monitor = monitoring::monitor(&ctx, reader);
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
            change(&publisher, |all| all.set_keeping(keeping.current.clone()));
            keeping.changed().await;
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
