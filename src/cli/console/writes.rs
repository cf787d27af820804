//! Changes requested by the UI, and their journal records.

use std::path::Path;

use tokio::sync::mpsc;

use super::writer::Writer;
use crate::{
    cli::Ctx,
    domain::Time,
    journal::{EntryKind, Journal, Record, Scribe, ScribeError},
    redbutton::{Confirmed, DryRun, Eyes, Plan, Stop, settle},
    sources::kube::KubeReader,
    tui::{Msg, NOTED},
};

/// Dry-runs a plan, and adds the other changes in progress on the same objects.
pub(super) async fn preflight(ctx: Ctx, plan: Box<Plan>, tx: mpsc::Sender<Msg>) {
    let stop = Stop::default();
    let (mut plan, said) = match Writer::of(&ctx, &plan, stop).await {
        Ok(writer) => writer.preflight(*plan).await,
        Err(why) => (*plan, DryRun::Unknown(why)),
    };
    match crate::cli::commands::journal::of(&ctx).under_way() {
        Ok(under_way) => plan.beside(&under_way),
        // the user sees this error before any change, because the intent cannot be written either
        Err(why) => tracing::warn!(%why, "the journal cannot be read"),
    }
    tx.send(Msg::Preflighted(Box::new(plan), said)).await.ok();
}

/// A confirmed change, with the user who confirmed it and its ID in the UI.
pub(super) struct Deed {
    pub id: u64,
    pub confirmed: Confirmed,
    pub who: String,
    /// Triggered from the UI to stop the change.
    pub stop: Stop,
}

/// Executes a confirmed change and reports progress.
pub(super) async fn execute(ctx: Ctx, journal: Journal, deed: Deed, tx: mpsc::Sender<Msg>) {
    let id = deed.id;
    let progress = tx.clone();
    // if the UI's queue is full, drop this message; the next one replaces it
    let tell = move |words: String| drop(progress.try_send(Msg::Progress(id, words)));
    let outcome = match Writer::of(&ctx, deed.confirmed.plan(), deed.stop).await {
        Ok(writer) => {
            let outcome = writer
                .execute(deed.confirmed, &journal, &deed.who, &tell)
                .await;
            if matches!(writer, Writer::Pve(_)) {
                ctx.guests_changed.send_replace(());
            }
            outcome
        }
        Err(why) => Err(format!("nothing was done: {why}")),
    };
    tx.send(Msg::Outcome(id, outcome)).await.ok();
}

/// Determines the outcome of interrupted changes.
pub(super) async fn settle_all(
    ctx: Ctx,
    reader: Option<KubeReader>,
    journal: Journal,
    intents: Vec<Record>,
    tx: mpsc::Sender<Msg>,
) {
    let mut proxmox = Vec::new();
    for one in &ctx.config.proxmox {
        let about = [format!("lxc/{}/", one.name), format!("qemu/{}/", one.name)];
        let concerned = intents
            .iter()
            .flat_map(|intent| &intent.objects)
            .any(|line| about.iter().any(|start| line.starts_with(start)));
        // an installation whose token cannot be resolved is treated as not configured
        if concerned && let Ok(settings) = crate::cli::backends::proxmox_settings(&ctx, one).await {
            proxmox.push(settings);
        }
    }
    let eyes = Eyes {
        kube: reader.as_ref(),
        proxmox: &proxmox,
    };
    let mut found = Vec::new();
    for intent in &intents {
        found.push(settle(eyes, &journal, intent).await);
    }
    tx.send(Msg::Settled(found)).await.ok();
}

/// Appends a record to the journal, and notifies the user if that fails.
pub(super) async fn record(journal: Journal, record: Box<Record>, tx: mpsc::Sender<Msg>) {
    if let Err(why) = journal.append(&record) {
        tx.send(Msg::Notice(format!("the journal cannot be written: {why}")))
            .await
            .ok();
    }
}

/// Opens PROGRESS.md when the console starts, so that content lost later is detected.
pub(super) fn scribe(ctx: &Ctx) -> Option<Result<Scribe, ScribeError>> {
    let path = ctx.config.journal.progress.as_deref()?;
    let path = crate::config::expand(path);
    Some(Scribe::open(Path::new(&path)))
}

/// Appends an entry to PROGRESS.md and records that in the journal.
pub(super) fn note(
    scribe: &mut Option<Result<Scribe, ScribeError>>,
    journal: &Journal,
    entry: (&str, &str),
) -> String {
    let (task, description) = entry;
    let now = Time::now();
    let date = now.strftime("%Y-%m-%d").to_string();
    let written = match scribe {
        None => return "no PROGRESS.md is configured".into(),
        Some(Err(why)) => return why.to_string(),
        Some(Ok(scribe)) => scribe.append(&date, task, description),
    };
    let line = match written {
        Ok(line) => line,
        Err(why) => return why.to_string(),
    };
    let id = format!("note-{}", now.as_nanosecond());
    let record = Record {
        reason: line.clone(),
        ..Record::new(EntryKind::Note, &id, &now.to_string())
    };
    match journal.append(&record) {
        Ok(()) => format!("{NOTED}: {line}"),
        Err(why) => format!("{NOTED}, but the journal cannot be written: {why}"),
    }
}
