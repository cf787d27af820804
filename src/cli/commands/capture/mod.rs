//! `redbutton capture`: saves the live cluster as files that `--dump` can open.
//!
//! A capture holds:
//!
//! - `objects/PLURAL.GROUP.json`: one list for each kind.
//! - `usage/`: the usage of CPU, memory and volumes.
//! - `logs/NS/POD/C.log` and `C.previous.log`: the logs that a diagnosis reads, with timestamps.
//! - `details.json`: what a diagnosis reads on demand, or why it could not be read. With
//!   `--read-secrets` it has the keys of Secrets, and hashes whose key is not stored.
//! - `redbutton.json`: the format version, the time, the cluster's identity, Argo CD, Proxmox VE,
//!   probes and alerts.

mod archive;
mod output;

use std::{collections::BTreeMap, path::PathBuf};

use clap::Args;
use futures::{StreamExt, stream};

use crate::{
    cli::output::reads,
    context::{Ctx, backends},
    domain::{App, AppVia, Freshness, Kind, LogBook, ReadState, Text},
    file_error::FileError,
    inventory::{Backend, Part, SourceState},
    investigation::{self, Depth},
    output::{
        exit::Exit,
        print::{complain, say},
    },
    snapshot::{Snapshot, gather_for_diagnosis},
    sources::{
        argocd::{self, Captured},
        config_data::SecretAccess,
        dump::{CaptureDetails, CaptureExtras},
        kube::{KubeReader, ReaderError},
    },
    stores::runbooks,
};
use output::{ListFile, OpenError, Output};

/// Number of lists of custom resources that are read at once. Each is held in memory.
const CONCURRENT_LISTS: usize = 4;

/// Options of `capture`.
#[derive(Debug, Args)]
pub(crate) struct CaptureArgs {
    /// Directory without a capture, or a new archive: NAME.tar.gz, NAME.tgz or NAME.tar
    path: PathBuf,
}

/// Runs the command.
pub(crate) async fn run(args: &CaptureArgs, ctx: &Ctx, secrets: &SecretAccess) -> Exit {
    if ctx.globals.dump.is_some() {
        complain!("redbutton: capture reads a live cluster; it cannot be used with --dump");
        return Exit::Usage;
    }
    let mut output = match Output::open(&args.path) {
        Ok(output) => output,
        Err(err) => {
            complain!("redbutton: {err}");
            return match err {
                OpenError::File(_) => Exit::Unreadable,
                _ => Exit::Usage,
            };
        }
    };
    let runbooks = match runbooks::of(ctx) {
        Ok(books) => books,
        Err(exit) => return exit,
    };
    let mut snapshot = match gather_for_diagnosis(ctx, secrets).await {
        Ok(snapshot) => snapshot,
        Err(exit) => return exit,
    };
    let reader = snapshot.reader();
    let failure = match reader {
        Some(_) => snapshot.unread(&[]),
        None if snapshot.inventory.proxmox.is_empty() => {
            snapshot.inventory.why_incomplete("pve-node", None)
        }
        None => None,
    };
    if let Some(reason) = failure {
        complain!("redbutton: {reason}: nothing was captured");
        return Exit::Unreadable;
    }
    let namespace = ctx
        .globals
        .namespace
        .as_deref()
        .filter(|name| !name.is_empty());
    investigation::scan(ctx, &mut snapshot, &runbooks, Depth::Thorough { namespace }).await;
    let write_all = async {
        write_details(&mut output, &snapshot)?;
        // The logs take more memory than anything else, so they go before the lists are read.
        let logs = write_logs(&mut output, std::mem::take(&mut snapshot.logs))?;
        let mut kinds = 0;
        let mut missing = 0;
        if let Some(reader) = &reader {
            (kinds, missing) = write_objects(&mut output, &snapshot, reader).await?;
            let (other_kinds, others_missing) =
                write_other_kinds(&mut output, &snapshot, reader).await?;
            kinds += other_kinds;
            missing += others_missing;
            let usage = write_usage(&mut output, &snapshot, reader);
            snapshot
                .wait_line()
                .during("Kubernetes (usage)", usage)
                .await?;
        }
        let (argocd, unread) = applications(&snapshot, ctx).await;
        print_missing_alerts(&snapshot);
        write_extras(&mut output, &snapshot, argocd)?;
        Ok::<_, FileError>((kinds, missing + unread, logs, output.finish()?))
    };
    let (kinds, missing, logs, masked) = match write_all.await {
        Ok(counts) => counts,
        Err(err) => {
            complain!("redbutton: {err}");
            return Exit::Unreadable;
        }
    };
    say!(
        "{}: {kinds} kinds, {logs} logs, and the ConfigMaps that incidents involve; no values of Secrets; {} masked. Patterns cannot find every secret: review this capture before you share it.",
        args.path.display(),
        match masked {
            1 => "1 value".to_owned(),
            count => format!("{count} values"),
        },
    );
    reads::warn(&snapshot.inventory);
    snapshot.exit(match missing {
        0 => Exit::Healthy,
        _ => Exit::Warnings,
    })
}

/// Writes the objects of each kind. Returns the number of kinds written and the number that could
/// not be read.
async fn write_objects(
    output: &mut Output,
    snapshot: &Snapshot,
    reader: &KubeReader,
) -> Result<(usize, usize), FileError> {
    let mut kinds = 0;
    let mut missing = 0;
    for kind in Kind::ALL {
        if matches!(
            snapshot.inventory.freshness(*kind),
            Freshness::NotInstalled | Freshness::NotConfigured
        ) {
            continue;
        }
        let mut file = output.list(&kind.plural_group(), &kind.api_version(), kind.as_str())?;
        let what = format!("Kubernetes ({})", kind.plural_group());
        let copying = copy_objects(reader, *kind, &mut file);
        match snapshot.wait_line().during(&what, copying).await? {
            Ok(()) => {
                file.finish()?;
                kinds += 1;
            }
            Err(err) => {
                file.discard()?;
                complain!("redbutton: {} skipped: {err}", kind.plural_group());
                missing += 1;
            }
        }
    }
    Ok((kinds, missing))
}

/// Writes each object of a kind as it is read. The outer error ends the capture; the inner one only
/// skips the kind.
async fn copy_objects(
    reader: &KubeReader,
    kind: Kind,
    file: &mut ListFile<'_>,
) -> Result<Result<(), ReaderError>, FileError> {
    let mut objects = match reader.objects(kind).await {
        Ok(objects) => objects,
        Err(err) => return Ok(Err(err)),
    };
    loop {
        match objects.next().await {
            Ok(Some(object)) => file.push(&object.to_string())?,
            end => return Ok(end.map(drop)),
        }
    }
}

/// Like `write_objects`, for the other watched kinds. Forbidden kinds do not count as missing.
async fn write_other_kinds(
    output: &mut Output,
    snapshot: &Snapshot,
    reader: &KubeReader,
) -> Result<(usize, usize), FileError> {
    let mut kinds = 0;
    let mut missing = 0;
    let lists =
        stream::iter(snapshot.inventory.discovered_kinds()).map(|(kind, state)| async move {
            let is_empty = snapshot
                .inventory
                .custom(&kind.name)
                .is_none_or(|table| table.is_empty());
            let items = match state {
                ReadState::Listed if is_empty => Ok(Vec::new()),
                ReadState::Listed => reader
                    .list_other(&kind)
                    .await
                    .map_err(|err| err.to_string()),
                ReadState::Core | ReadState::Forbidden | ReadState::NotWatched(_) => return None,
                unread => Err(unread.incomplete_reason().unwrap_or_default()),
            };
            Some((kind, items))
        });
    let mut lists = lists.buffer_unordered(CONCURRENT_LISTS);
    let what = "Kubernetes (custom resources)";
    while let Some(list) = snapshot.wait_line().during(what, lists.next()).await {
        let Some((kind, items)) = list else { continue };
        match items {
            Ok(items) => {
                let mut file =
                    output.list(&kind.plural_group(), &kind.api_version(), &kind.kind)?;
                items.iter().try_for_each(|item| file.push(item))?;
                file.finish()?;
                kinds += 1;
            }
            Err(err) => {
                complain!("redbutton: {} skipped: {err}", kind.name);
                missing += 1;
            }
        }
    }
    Ok((kinds, missing))
}

/// Reads the applications from each Argo CD API. Returns them by instance name, with the number of
/// failed reads.
async fn applications(snapshot: &Snapshot, ctx: &Ctx) -> (BTreeMap<Text, Vec<Captured>>, usize) {
    let mut captured = BTreeMap::<Text, Vec<_>>::new();
    let mut unread = 0;
    let record = snapshot.inventory.read_record();
    for instance in &ctx.config.argocd {
        let is_of_instance = |app: &&App| app.via == AppVia::Api && *app.instance == instance.name;
        let apps = snapshot.inventory.apps.iter().map(|app| &**app);
        let apps: Vec<&App> = apps.filter(is_of_instance).collect();
        let backend = Backend::Argo(instance.name.as_str().into());
        let failure = record
            .unanswered
            .iter()
            .find(|entry| entry.backend == backend && entry.part == Part::All);
        let read = async {
            if let Some(failure) = failure {
                return Err(failure.reason.clone());
            }
            let settings = backends::argo_settings(ctx, instance).await;
            argocd::capture(&settings.map_err(|err| err.to_string())?, &apps).await
        };
        let results = snapshot
            .wait_line()
            .during(&backend.to_string(), read)
            .await;
        for result in results.unwrap_or_else(|err| vec![Err(err)]) {
            match result {
                Ok(app) => captured
                    .entry(instance.name.as_str().into())
                    .or_default()
                    .push(app),
                Err(err) => {
                    complain!(
                        "redbutton: skipped data of Argo CD {}: {err}",
                        instance.name
                    );
                    unread += 1;
                }
            }
        }
    }
    (captured, unread)
}

/// Says why no alerts were read, if there is a server.
fn print_missing_alerts(snapshot: &Snapshot) {
    let monitoring = snapshot.inventory.monitoring();
    if monitoring.alerts.is_some() {
        return;
    }
    for (server, status) in monitoring.servers() {
        if let SourceState::Refused { why, .. }
        | SourceState::Unreachable { why, .. }
        | SourceState::Limited { why, .. } = &status.state
        {
            complain!("redbutton: skipped the alerts of {}: {why}", server.name());
        }
    }
}

/// Writes the responses of the metrics API and of the kubelets.
async fn write_usage(
    output: &mut Output,
    snapshot: &Snapshot,
    reader: &KubeReader,
) -> Result<(), FileError> {
    let nodes: Vec<Text> = snapshot
        .inventory
        .nodes
        .keys()
        .map(|key| key.name.clone())
        .collect();
    let mut files = reader.usage_files(&nodes);
    while let Some((file, text)) = files.next().await {
        match serde_json::from_str(&text) {
            Ok(usage) => output.write_json(&file, usage)?,
            Err(_) => output.write_text(&file, &text, &[])?,
        }
    }
    Ok(())
}

/// Writes Argo CD, Proxmox VE, probes, alerts and the cluster's identity.
fn write_extras(
    output: &mut Output,
    snapshot: &Snapshot,
    argocd: BTreeMap<Text, Vec<Captured>>,
) -> Result<(), FileError> {
    let mut extras = CaptureExtras::of(&snapshot.inventory, snapshot.now);
    extras.argocd = argocd;
    let file = "redbutton.json";
    let extras = serde_json::to_value(&extras)
        .map_err(|err| FileError::new(&output.path(file), err.into()))?;
    output.write_json(file, extras)
}

/// Writes what the diagnoses read on demand.
fn write_details(output: &mut Output, snapshot: &Snapshot) -> Result<(), FileError> {
    let file = "details.json";
    let details = CaptureDetails::of(&snapshot.inventory, &snapshot.logs);
    let text = serde_json::to_string_pretty(&details)
        .map_err(|err| FileError::new(&output.path(file), err.into()))?;
    output.write_masked(file, &text)
}

/// Writes and frees the logs that were read. Returns their number.
fn write_logs(output: &mut Output, logs: LogBook) -> Result<usize, FileError> {
    for (key, text) in logs.iter() {
        let name = if key.previous {
            format!("{}.previous.log", key.container)
        } else {
            format!("{}.log", key.container)
        };
        let file = format!("logs/{}/{}/{name}", key.namespace, key.pod);
        output.write_text(&file, text, logs.times(key))?;
    }
    Ok(logs.len())
}
