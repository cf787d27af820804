//! Reads and writes what the overview says about the past.

use tokio::task::spawn_blocking;

use crate::{
    domain::Text,
    insight::incidents::life::IncidentLog,
    runtime::{context::Ctx, incident_log, manifests::checkouts_of},
    tui::{Event, EventSender},
};

pub(super) async fn store_incidents(
    ctx: Ctx,
    server: Text,
    mut log: Box<IncidentLog>,
    ui: EventSender,
) {
    let stored = spawn_blocking(move || {
        let path = incident_log::path(&ctx, &server);
        let failure = incident_log::merge(&path, &mut log)
            .err()
            .map(|err| format!("{}: {err}", path.display()));
        Event::StoredIncidents(log, failure)
    });
    if let Ok(event) = stored.await {
        ui.send(event).await.ok();
    }
}

pub(super) async fn read_subjects(ctx: Ctx, commits: Vec<Text>, ui: EventSender) {
    let subjects = spawn_blocking(move || {
        let checkouts = checkouts_of(&ctx, None).unwrap_or_default();
        commits
            .into_iter()
            .filter_map(|id| checkouts.subject_of(&id).map(|subject| (id, subject)))
            .collect()
    });
    ui.send(Event::CommitSubjects(subjects.await.unwrap_or_default()))
        .await
        .ok();
}
