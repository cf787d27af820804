//! Stores the history of the incidents.

use std::{io, path::PathBuf};

use tokio::task::spawn_blocking;

use crate::{
    context::Ctx,
    domain::{Text, Time},
    insight::incidents::life::IncidentLog,
    stores::incident_log,
    tui::{Event, EventSender},
};

#[derive(Debug, thiserror::Error)]
#[error("the incidents' history is not saved: {}: {source}", path.display())]
pub(super) struct StoreError {
    path: PathBuf,
    source: io::Error,
}

/// Merges a log with the one that is stored for an API server.
pub(super) fn merge(ctx: &Ctx, server: &str, log: &mut IncidentLog) -> Result<(), StoreError> {
    let path = incident_log::path(&ctx.paths.state, server);
    incident_log::merge(&path, log, Time::now()).map_err(|source| StoreError { path, source })
}

pub(super) async fn store_incidents(
    ctx: Ctx,
    server: Text,
    mut log: Box<IncidentLog>,
    ui: EventSender,
) {
    let stored = spawn_blocking(move || {
        let failure = merge(&ctx, &server, &mut log).err();
        Event::StoredIncidents(server, log, failure.map(|err| err.to_string()))
    });
    if let Ok(event) = stored.await {
        ui.send(event).await.ok();
    }
}
