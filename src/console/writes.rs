//! Changes requested by the UI, and their journal records.

use std::path::Path;

use super::keeping::ShownChoice;
use crate::{
    domain::Time,
    journal::{EntryKind, Journal, ProgressLog, ProgressLogError, Record},
    redbutton::{Authorized, ChangePlan, DryRun, Readers, Stop, recover_within},
    runtime::{
        backends,
        context::Ctx,
        journal,
        writer::{Writer, executor},
    },
    sources::kube::KubeReader,
    tui::{Event, EventSender},
};

/// Dry-runs a plan, and adds the other changes in progress on the same objects.
pub(super) async fn preflight(ctx: Ctx, mut plan: Box<ChangePlan>, ui: EventSender) {
    let stop = Stop::default();
    let dry_run = match Writer::of(&ctx, &plan, stop).await {
        Ok(writer) => {
            let (checked, dry_run) = writer.preflight(plan.plan).await;
            plan.plan = checked;
            dry_run
        }
        Err(err) => DryRun::Unknown(err.to_string()),
    };
    match journal::of(&ctx).under_way() {
        Ok(in_flight) => plan.beside(&in_flight),
        // the user sees this error before any change, because the intent cannot be written either
        Err(err) => tracing::warn!(%err, "the journal cannot be read"),
    }
    ui.send(Event::DryRunEnded(plan, dry_run)).await.ok();
}

/// A confirmed change, with the user who confirmed it and its ID in the UI.
pub(super) struct ConfirmedChange {
    pub id: u64,
    pub confirmed: Authorized<ChangePlan>,
    pub who: String,
    /// Triggered from the UI to stop the change.
    pub stop: Stop,
}

/// Executes a confirmed change and reports progress.
pub(super) async fn execute(
    ctx: Ctx,
    change: ConfirmedChange,
    keeping: ShownChoice,
    ui: EventSender,
) {
    let id = change.id;
    let progress = ui.clone();
    let on_progress = move |message: String| progress.send_progress(Event::Progress(id, message));
    let outcome = match Writer::of(&ctx, change.confirmed.work(), change.stop).await {
        Ok(writer) => {
            let executor = executor(&ctx, &change.who);
            let outcome = writer
                .execute(change.confirmed.into(), &executor, &on_progress)
                .await;
            if matches!(writer, Writer::Pve(_)) {
                ctx.guests_changed.send_replace(());
            }
            outcome.map_err(|err| err.describe())
        }
        Err(err) => Err(format!("nothing was done: {err}")),
    };
    keeping.refresh(&ui).await;
    ui.send(Event::Outcome(id, outcome)).await.ok();
}

/// Determines the outcome of interrupted changes.
pub(super) async fn recover_all(
    ctx: Ctx,
    reader: Option<KubeReader>,
    journal: Journal,
    intents: Vec<Record>,
    ui: EventSender,
) {
    let mut proxmox = Vec::new();
    for config in &ctx.config.proxmox {
        let prefixes = [
            format!("lxc/{}/", config.name),
            format!("qemu/{}/", config.name),
        ];
        let concerned = intents
            .iter()
            .flat_map(|intent| &intent.objects)
            .any(|line| prefixes.iter().any(|start| line.starts_with(start)));
        // an installation whose token cannot be resolved is treated as not configured
        if concerned && let Ok(settings) = backends::proxmox_settings(&ctx, config).await {
            proxmox.push(settings);
        }
    }
    let readers = Readers {
        kube: reader.as_ref(),
        proxmox: &proxmox,
    };
    let mut found = Vec::new();
    for intent in &intents {
        found.push(recover_within(readers, ctx.timeout(), &journal, intent).await);
    }
    ui.send(Event::Rechecked(found)).await.ok();
}

/// Appends a record to the journal, and notifies the user if that fails.
pub(super) async fn record(journal: Journal, record: Box<Record>, ui: EventSender) {
    if let Err(err) = journal.append(&record) {
        ui.send(Event::Notice(format!(
            "the journal cannot be written: {err}"
        )))
        .await
        .ok();
    }
}

/// Opens PROGRESS.md when the console starts, so that content lost later is detected.
pub(super) fn open_progress_log(ctx: &Ctx) -> Option<Result<ProgressLog, ProgressLogError>> {
    let path = ctx.config.journal.progress.as_deref()?;
    let path = crate::config::expand(path);
    Some(ProgressLog::open(Path::new(&path)))
}

/// Appends an entry to PROGRESS.md and records that in the journal.
pub(super) fn note(
    progress_log: &mut Option<Result<ProgressLog, ProgressLogError>>,
    journal: &Journal,
    entry: (&str, &str),
) -> Event {
    let failed = |notice| Event::Noted {
        is_appended: false,
        notice,
    };
    let (task, description) = entry;
    let now = Time::now();
    let date = now.strftime("%Y-%m-%d").to_string();
    let written = match progress_log {
        None => return failed("no PROGRESS.md is configured".into()),
        Some(Err(err)) => return failed(err.to_string()),
        Some(Ok(log)) => log.append(&date, task, description),
    };
    let line = match written {
        Ok(line) => line,
        Err(err) => return failed(err.to_string()),
    };
    let id = format!("note-{}", now.as_nanosecond());
    let record = Record {
        reason: line.clone(),
        ..Record::new(EntryKind::Note, &id, &now.to_string())
    };
    let notice = match journal.append(&record) {
        Ok(()) => format!("noted: {line}"),
        Err(err) => format!("noted, but the journal cannot be written: {err}"),
    };
    Event::Noted {
        is_appended: true,
        notice,
    }
}
