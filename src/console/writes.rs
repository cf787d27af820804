//! The records that the UI asks for, in the journal and in PROGRESS.md.

use std::path::Path;

use crate::{
    context::{Ctx, backends},
    domain::Time,
    gate::{Readers, recover},
    journal::{EntryKind, Journal, ProgressLog, ProgressLogError, Record},
    sources::kube::KubeReader,
    tui::{Event, EventSender},
};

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
        found.push(recover(readers, ctx.timeout(), &journal, intent).await);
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
