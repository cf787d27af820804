//! Takes a snapshot for non-interactive commands: from a dump, or from a live cluster once the
//! initial lists are complete.

mod awaited;
pub(crate) mod dump_input;
pub(crate) mod fetcher;
mod follower;
mod initial_sync;
pub(crate) mod installations;
pub(crate) mod manifests;
pub(crate) mod policy;
pub(crate) mod review;
mod sources;

use std::{sync::Mutex, time::Duration};

use futures::FutureExt;
use tokio::sync::mpsc;

use super::context::Ctx;
use crate::{
    context::backends::{self},
    domain::{Freshness, Kind, LogBook, Time},
    gitops::CacheMode,
    insight::incidents::life::IncidentLog,
    inventory::{Inventory, NO_CLUSTER, Part, SourceId, SourceState},
    output::{exit::Exit, print::complain, wait_line::WaitLine},
    sources::{
        config_data::SecretAccess,
        kube::{ConnectError, KubeReader, KubeSource, ListSource, Preview, ReadMode},
        proxmox::HostReads,
    },
    stores::incident_log,
};
use fetcher::Batch;
use manifests::Manifests;

pub(crate) use follower::Follower;
pub(crate) use sources::{needs_no_cluster, start_sources};

/// Maximum number of logs that a command fetches per call.
const MAX_LOGS: usize = 300;

/// A snapshot of the cluster and the other backends.
pub struct Snapshot {
    /// All objects that were read.
    pub inventory: Inventory,
    /// The logs fetched so far.
    pub logs: LogBook,
    /// The time to treat as the current time.
    pub now: Time,
    /// The files of a checkout, if the dump is one. The mutex lets tasks share a snapshot.
    pub(crate) manifests: Option<Mutex<Manifests>>,
    /// The history of incidents, with the PVs of this snapshot. Only a subcommand reads it.
    pub(crate) history: IncidentLog,
    reader: Option<KubeReader>,
    /// The source that was started for this snapshot. It stops when it is dropped.
    _source: Option<KubeSource>,
    secrets: SecretAccess,
    pub(crate) request_timeout: Duration,
    /// Whether it belongs to a subcommand, whose user may be watching the terminal.
    shows_waits: bool,
}

/// Takes a snapshot of the dump or the live cluster, without the disks and updates of Proxmox VE.
///
/// # Errors
/// [`Exit::Unreadable`] after the reason was printed.
pub(crate) async fn gather(ctx: &Ctx) -> Result<Snapshot, Exit> {
    gather_with_hosts(&ctx.showing(HostReads::NONE)).await
}

/// Like [`gather`], with the disks and updates.
pub(crate) async fn gather_with_hosts(ctx: &Ctx) -> Result<Snapshot, Exit> {
    match &ctx.globals.dump {
        Some(path) => from_dump(ctx, path, &SecretAccess::NamesOnly, CacheMode::Cached),
        None => read_and_record(ctx, ListSource::Storage, false)
            .await
            .map_err(print_error),
    }
}

/// Like [`gather`], for a command whose answer needs neither Proxmox VE nor the probes.
pub(crate) async fn gather_cluster(ctx: &Ctx) -> Result<Snapshot, Exit> {
    let mut ctx = ctx.clone();
    ctx.config.proxmox.clear();
    ctx.config.probe.clear();
    gather(&ctx).await
}

/// Like [`gather`], with the alerts and the history of usage. The objects may come from the API
/// server's watch cache, so the checks before a write use [`gather`].
pub(crate) async fn gather_with_monitoring(ctx: &Ctx) -> Result<Snapshot, Exit> {
    gather_for_diagnosis(&ctx.showing(HostReads::NONE), &SecretAccess::NamesOnly).await
}

/// Like [`gather_with_monitoring`], for a command that may be allowed to read Secrets. It reads disks
/// and updates, as far as [`Ctx::showing`] has left them in.
pub(crate) async fn gather_for_diagnosis(
    ctx: &Ctx,
    secrets: &SecretAccess,
) -> Result<Snapshot, Exit> {
    match &ctx.globals.dump {
        Some(path) => from_dump(ctx, path, secrets, CacheMode::Cached),
        None => {
            let read = read_and_record(ctx, ListSource::WatchCache, true).await;
            let mut snapshot = read.map_err(print_error)?;
            snapshot.secrets = secrets.clone();
            Ok(snapshot)
        }
    }
}

/// Like [`gather`], for a command that may pull the charts of a checkout.
pub(crate) async fn gather_with_charts(ctx: &Ctx, charts: CacheMode) -> Result<Snapshot, Exit> {
    match &ctx.globals.dump {
        Some(path) => from_dump(ctx, path, &SecretAccess::NamesOnly, charts),
        None => gather(ctx).await,
    }
}

fn from_dump(
    ctx: &Ctx,
    path: &std::path::Path,
    secrets: &SecretAccess,
    charts: CacheMode,
) -> Result<Snapshot, Exit> {
    let (dump, manifests) = manifests::read_dump(path, secrets, charts).map_err(|err| {
        complain!("redbutton: {err}");
        Exit::Unreadable
    })?;
    print_skipped(&dump.inventory);
    let dump = dump.at(ctx.globals.now);
    Ok(Snapshot {
        manifests: manifests.map(Mutex::new),
        secrets: secrets.clone(),
        ..Snapshot::of(ctx, dump.inventory, dump.logs, None, dump.now)
    })
}

/// Names each file of a dump that could not be read, on standard error.
pub(crate) fn print_skipped(inventory: &Inventory) {
    let summary = inventory.dump_summary().into_iter();
    for skipped in summary.flat_map(|summary| &summary.skipped) {
        complain!("redbutton: skipped {}", skipped.describe());
    }
}

/// Prints why there is no cluster to watch.
fn print_error(err: ConnectError) -> Exit {
    complain!("redbutton: {err}");
    if matches!(err, ConnectError::NoKubeconfig) {
        complain!(
            "Specify one with --kubeconfig, read a dump with --dump, or try the demo: redbutton --demo"
        );
    }
    Exit::Unreadable
}

/// The reason why the cluster was not read.
pub(crate) struct Unanswered {
    pub reason: String,
    /// Whether the server has refused the credentials.
    pub needs_login: bool,
}

/// Reads only the cluster's objects and the Applications, and prints nothing. Fails if the cluster gives
/// no answer within the time of one request.
pub(crate) async fn gather_promptly(ctx: &Ctx) -> Result<Snapshot, Unanswered> {
    let mut ctx = ctx.clone();
    ctx.config.proxmox.clear();
    ctx.config.probe.clear();
    (ctx.config.kube.no_metrics, ctx.config.kube.no_kubelet_stats) = (true, true);
    let snapshot = read_and_record(&ctx, ListSource::Storage, false)
        .await
        .map_err(|err| Unanswered {
            reason: err.to_string(),
            needs_login: false,
        })?;
    let Some(reason) = snapshot.unread(&[]) else {
        return Ok(snapshot);
    };
    let cluster = snapshot.inventory.sources.get(&SourceId::Kube);
    let needs_login =
        cluster.is_some_and(|source| matches!(source.state, SourceState::Refused { .. }));
    Err(Unanswered {
        reason,
        needs_login,
    })
}

/// Takes a snapshot of the live cluster without its alerts. It prints and stores nothing.
pub async fn live(ctx: &Ctx) -> Result<Snapshot, ConnectError> {
    read_live(ctx, ListSource::WatchCache, false, false).await
}

/// Reads only the configured Argo CD and Proxmox VE, as a snapshot does.
pub(crate) async fn read_backends(ctx: &Ctx) -> Inventory {
    let (tx, mut rx) = mpsc::channel(256);
    let _tasks = backends::follow(&ctx.showing(HostReads::NONE), &tx);
    drop(tx);
    initial_sync::receive(&mut rx, ctx, None, false, WaitLine::new(true)).await
}

/// Reads the live cluster for a subcommand, and adds its PVs to the history.
async fn read_and_record(
    ctx: &Ctx,
    lists: ListSource,
    with_monitoring: bool,
) -> Result<Snapshot, ConnectError> {
    let listed = Time::now();
    let mut snapshot = read_live(ctx, lists, with_monitoring, true).await?;
    snapshot.history = incident_log::record_volumes(ctx, &mut snapshot.inventory, listed);
    Ok(snapshot)
}

async fn read_live(
    ctx: &Ctx,
    lists: ListSource,
    with_monitoring: bool,
    shows_waits: bool,
) -> Result<Snapshot, ConnectError> {
    let (tx, mut rx) = mpsc::channel(256);
    // the other backends are watched until this function returns
    let (source, _others) = start_sources(ctx, &tx, Preview::Nothing, ReadMode::list_once(lists))?;
    drop(tx);
    // the time that the user takes to log in does not count against the lists
    if let Some(source) = &source {
        source.wait_for_plugin().await;
    }
    let reader = source.as_ref().map(|source| source.reader.clone());
    let line = WaitLine::new(shows_waits);
    let inventory =
        initial_sync::receive(&mut rx, ctx, reader.as_ref(), with_monitoring, line).await;
    tokio::spawn(async move { while rx.recv().await.is_some() {} });
    Ok(Snapshot {
        _source: source,
        shows_waits,
        ..Snapshot::of(ctx, inventory, LogBook::new(), reader, ctx.now())
    })
}

impl Snapshot {
    /// Takes a snapshot of an inventory that the caller keeps up to date. Without a reader, `logs`
    /// are all the logs that there are.
    pub fn of(
        ctx: &Ctx,
        inventory: Inventory,
        logs: LogBook,
        reader: Option<KubeReader>,
        now: Time,
    ) -> Self {
        Self {
            inventory,
            logs,
            now,
            manifests: None,
            history: IncidentLog::default(),
            reader,
            _source: None,
            secrets: SecretAccess::NamesOnly,
            request_timeout: ctx.request_timeout(),
            shows_waits: false,
        }
    }

    /// Returns the line for a further read. Only a subcommand shows it.
    pub(crate) fn wait_line(&self) -> WaitLine {
        WaitLine::new(self.shows_waits)
    }

    /// Returns a reader for the live cluster, if there is one.
    pub fn reader(&self) -> Option<KubeReader> {
        self.reader.clone()
    }

    /// Returns the exit code for a result. A source or a file of a dump that could not be read
    /// outranks every result but a critical one.
    pub(crate) fn exit(&self, result: Exit) -> Exit {
        match result {
            Exit::Healthy | Exit::Warnings if !self.inventory.read_record().is_complete() => {
                Exit::Unreadable
            }
            result => result,
        }
    }

    /// Returns the reason why the cluster, or the first unreadable one of `kinds`, could not be
    /// read.
    pub fn unread(&self, kinds: &[Kind]) -> Option<String> {
        if !self.inventory.has_cluster() {
            return Some(NO_CLUSTER.into());
        }
        let record = self.inventory.read_record();
        let silent = || {
            record
                .of_cluster()
                .find(|entry| entry.part == Part::All && entry.is_pending())
        };
        if let Some(entry) = record.cluster_failure().or_else(silent) {
            return Some(entry.describe());
        }
        kinds.iter().find_map(|kind| {
            let what = kind.plural_group();
            match self.inventory.freshness(*kind) {
                Freshness::Live(_) | Freshness::Stale { .. } | Freshness::Partial(..) => None,
                Freshness::Forbidden(denial) => {
                    Some(format!("forbidden: cannot {} {what}", denial.verb))
                }
                Freshness::Unreachable { why, .. } if self.inventory.is_dump() => {
                    Some(format!("{what} could not be read: {why}"))
                }
                _ => {
                    let reason = self.inventory.why_incomplete(kind.as_str(), None);
                    Some(reason.unwrap_or_else(|| format!("no data for {what}")))
                }
            }
        })
    }

    /// Like [`Self::unread`], for a command that can also work on descriptions, on messages or on
    /// Proxmox VE alone.
    pub(crate) fn unread_if_expected(&self, kinds: &[Kind]) -> Option<String> {
        let inventory = &self.inventory;
        if inventory.has_cluster()
            && !inventory.has_descriptions()
            && !inventory.has_only_messages()
        {
            self.unread(kinds)
        } else {
            None
        }
    }

    /// Whether the objects come from a cluster, from which more can be read.
    pub(crate) const fn is_live(&self) -> bool {
        self.reader.is_some()
    }

    /// Whether the values of Secrets may be read.
    pub(crate) const fn reads_secrets(&self) -> bool {
        self.secrets.reads_values()
    }

    /// Fetches the parts of a batch that are missing. Returns whether any were added.
    pub(crate) async fn fetch(&mut self, mut batch: Batch) -> bool {
        let Some(reader) = self.reader() else {
            return false;
        };
        batch.logs.retain(|(key, _)| self.logs.at(key).is_none());
        batch.logs.truncate(MAX_LOGS);
        batch
            .details
            .retain(|key| self.inventory.details().get(key).is_none());
        let what = batch.describe();
        let secrets = self.secrets.clone();
        let timeout = self.request_timeout;
        // On the thread of the connections, each chunk of a log is passed on without waking this one.
        let (task, fetching) =
            async move { fetcher::fetch(&reader, &secrets, batch, timeout).await }.remote_handle();
        tokio::spawn(task.boxed());
        let answers = self.wait_line().during(&what, fetching).await;
        let is_any_added = !(answers.logs.is_empty() && answers.details.is_empty());
        for (key, _, log) in answers.logs {
            self.logs.put_log(key, log);
        }
        for (key, answer) in answers.details {
            self.inventory.details_mut().put(key, answer);
        }
        is_any_added
    }
}
