//! The steps before a cleared command starts.

use crate::{
    changes::writer::{DryRunError, WriteConnection, executor},
    context::Ctx,
    gate::{NotStarted, Running, command::ClearedCommand},
};

/// The reason why a cleared command must not start.
#[derive(Debug, thiserror::Error)]
pub(crate) enum BeginError {
    #[error(transparent)]
    Recheck(#[from] DryRunError),
    #[error(transparent)]
    NotStarted(#[from] NotStarted),
}

/// Checks that a command still does what was confirmed, and journals its intent.
pub(crate) async fn begin(
    cleared: &ClearedCommand,
    who: &str,
    ctx: &Ctx,
) -> Result<Running, BeginError> {
    if let Some(plan) = cleared.plan() {
        WriteConnection::recheck(ctx, plan).await?;
    }
    let running = cleared.begin(&executor(ctx, who)).await?;
    // Without its record, a drain only rings more.
    if let Err(err) = WriteConnection::start_maintenances(ctx, cleared).await {
        tracing::warn!(%err, "the maintenance is not recorded");
    }
    Ok(running)
}
