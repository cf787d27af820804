//! The tool that asks the user for a change. The console plans and makes it.

use std::time::Duration;

use rmcp::{
    RoleServer,
    model::{CallToolResult, JsonObject, ProgressNotificationParam, Tool, ToolAnnotations},
    service::RequestContext,
};
use serde_json::json;

use super::{answer::ToolError, tools::schema};
use crate::{
    changes::requests::{self, ChangeRequest, RequestOutcome},
    context::Ctx,
};

pub(super) const NAME: &str = "request_change";
const DESCRIPTION: &str = "Ask the user to make a change: an action, a command or a fix. The request \
    appears in their running redbutton console, which shows its impact and needs their confirmation. \
    The call waits for the outcome: done, failed, unfinished, unknown, refused or expired. After \
    `refused` and `expired` nothing was changed; do not repeat the request unless the user asks.";
/// Time between two notices of progress, which keep a client from giving up.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

pub(super) fn definition() -> Tool {
    let hints = ToolAnnotations::new().read_only(false).destructive(true);
    Tool::new(NAME, DESCRIPTION, schema::<ChangeRequest>()).annotate(hints.open_world(false))
}

/// Submits a request and waits for its outcome. Cancelling the call withdraws the request.
pub(super) async fn call(
    ctx: &Ctx,
    arguments: JsonObject,
    context: &RequestContext<RoleServer>,
) -> Result<CallToolResult, ToolError> {
    let request: ChangeRequest =
        serde_json::from_value(arguments.into()).map_err(ToolError::arguments)?;
    let client = context.client_info().map(|client| client.name);
    let client = client.unwrap_or_default();
    let outcome = tokio::select! {
        outcome = requests::submit(ctx, &client, request) => outcome,
        () = report_progress(context) => RequestOutcome::Unknown("the call was cancelled".into()),
    };
    Ok(match outcome {
        RequestOutcome::Done(_) => CallToolResult::structured(json!(outcome)),
        _ => CallToolResult::structured_error(json!(outcome)),
    })
}

/// Tells a client that asked for progress that the request still waits, until it cancels the call.
async fn report_progress(context: &RequestContext<RoleServer>) {
    let mut seconds = 0.0;
    while tokio::time::timeout(PROGRESS_INTERVAL, context.ct.cancelled())
        .await
        .is_err()
    {
        seconds += PROGRESS_INTERVAL.as_secs_f64();
        if let Some(token) = context.meta.get_progress_token() {
            let progress = ProgressNotificationParam::new(token, seconds);
            let progress = progress.with_message("waiting for the user's console");
            // a client that has gone cancels the call
            context.peer.notify_progress(progress).await.ok();
        }
    }
}
