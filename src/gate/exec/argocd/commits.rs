//! Names the commits that a sync or a rollback deploys, and the objects that a rollback changes.

use serde_json::Value;

use super::{
    manifests::Rendered,
    revisions::Revisions,
    verify::{AppClient, history_entry},
};
use crate::{
    domain::{join_truncated, json::items, redacted},
    gate::{
        ImpactLevel, ImpactLine,
        exec::response::Response,
        operation::{AppOperation, Operation},
    },
};

/// Returns the lines for one Application, as far as its client can read them.
pub(super) async fn describe(
    client: &impl AppClient,
    operation: Operation,
    app: &Value,
) -> Vec<ImpactLine> {
    let mut lines = Vec::new();
    if operation.sync_options().is_some()
        && let Some(compared) = Revisions::compared(app)
    {
        let text = format!("it syncs revision {}", title(client, &compared).await);
        lines.push(
            ImpactLine::new(ImpactLevel::Plain, text)
                .with_plural("sync the revision that was compared"),
        );
    }
    if let Operation::App(AppOperation::Rollback(id)) = operation
        && let Some(earlier) = history_entry(app, id).and_then(Revisions::of)
        && let Some(present) = items(&app["status"]["history"])
            .last()
            .and_then(Revisions::of)
    {
        let (from, to, changed) = tokio::join!(
            title(client, &present),
            title(client, &earlier),
            changed(client, &present, &earlier)
        );
        lines.push(ImpactLine::new(
            ImpactLevel::Plain,
            format!("it goes from {from} to {to}"),
        ));
        lines.push(match changed.as_deref() {
            Some([]) => ImpactLine::new(
                ImpactLevel::Plain,
                "its manifests are the same in both revisions",
            ),
            Some(names) => ImpactLine::new(
                ImpactLevel::Caution,
                format!("it changes {}", join_truncated(names, 8)),
            ),
            None => ImpactLine::new(
                ImpactLevel::Unknown,
                "which objects it changes: the manifests were not read",
            ),
        });
    }
    lines
}

/// A revision, with the subject of its commit if that can be read.
async fn title(client: &impl AppClient, revisions: &Revisions) -> String {
    let short = revisions.short();
    if let Revisions::Single(revision) = revisions
        && let Some(Response::Ok(commit)) = client.commit(revision).await
        && let Some(subject) = commit["message"]
            .as_str()
            .and_then(|message| message.lines().next())
    {
        return format!("{short} \"{}\"", redacted(subject));
    }
    short
}

async fn changed(client: &impl AppClient, from: &Revisions, to: &Revisions) -> Option<Vec<String>> {
    let read = async |at| {
        Some(Rendered::from_response(
            &client.manifests(Some(at)).await?.into_result().ok()?,
        ))
    };
    Some(read(to).await?.changed_since(&read(from).await?))
}
