//! Follows an Argo CD operation until it ends.

use std::time::Duration;

use serde_json::Value;

use crate::{
    domain::{App, AppVia, Operation, Phase, SyncStatus, short_revision},
    gate::{
        Stop, Target,
        exec::{
            response::Response,
            wait::{Progress, Wait, WaitEnd},
        },
        model::outcome::{ProgressFn, WaitResult, with_state},
        operation::AppOperation,
    },
    sources::argocd::application,
};

/// A longer operation continues unobserved: hooks have no time limit.
const OPERATION_TIMEOUT: Duration = Duration::from_secs(15 * 60);
/// Argo CD updates the health and the sync status shortly after an operation ends.
const COMPARISON_TIMEOUT: Duration = Duration::from_secs(5);

/// The reason why the end of an operation was not observed.
#[derive(Debug, thiserror::Error)]
enum WaitError {
    #[error("it no longer exists")]
    Deleted,
    #[error("Argo CD accepted it and continues. The result is no longer awaited")]
    Stopped,
    /// Holds the description of the last failed read.
    #[error("{0}")]
    Unreadable(String),
    /// Holds the last reported progress.
    #[error("it has not finished after {seconds} s: {0}", seconds = OPERATION_TIMEOUT.as_secs())]
    TimedOut(String),
}

/// Reads one Application, through Argo CD's API or through Kubernetes.
pub(in crate::gate::exec) trait AppReader: Sync {
    /// Returns the current state of the Application.
    fn read_app(&self) -> impl Future<Output = Response> + Send;

    /// Returns the managed objects that still exist.
    fn remaining(&self, app: &Value) -> impl Future<Output = Vec<String>> + Send;

    /// Returns the signal by which the user stops waiting.
    fn stop(&self) -> &Stop;
}

/// Waits for the requested operation and describes its result.
pub(in crate::gate::exec) async fn watch_operation(
    reader: &impl AppReader,
    via: AppVia,
    action: AppOperation,
    target: &Target,
    on_progress: ProgressFn<'_>,
) -> WaitResult {
    let name = target.object.short();
    let app = match wait_for_end(reader, via, on_progress).await {
        Ok(object) => wait_for_comparison(reader, via, action, object).await,
        Err(reason) if reader.stop().is_requested() => {
            return WaitResult::Stopped(reason.to_string());
        }
        Err(reason) => {
            return WaitResult::Unknown(format!(
                "Argo CD accepted it, but the result is not known: {reason}"
            ));
        }
    };
    let now = format!("{name} {}", state(&app));
    match (verdict(&app), action) {
        // Argo CD records a terminated operation as failed.
        (Err(message), AppOperation::Terminate) => WaitResult::Reached(with_state(&message, &now)),
        (Ok(counts), AppOperation::Terminate) => WaitResult::Reached(format!(
            "the operation had already succeeded{counts}. Now {now}"
        )),
        (Ok(counts), AppOperation::Sync(options)) if options.dry_run => WaitResult::Reached(
            format!("the dry run succeeded{counts}. Nothing was changed"),
        ),
        // `app.revision` is the revision in Git, not the one that was rolled back to.
        (Ok(counts), AppOperation::Rollback(_)) => {
            let deployed = app.operation.as_ref().map_or("", |op| &op.revision);
            let deployed = short_revision(deployed);
            let sync = app.sync.as_str();
            let health = app.true_health().as_str();
            WaitResult::Reached(format!(
                "the rollback succeeded{counts}. Now {name} is at {deployed}, {sync} and {health}"
            ))
        }
        (Ok(counts), _) => WaitResult::Reached(format!("the sync succeeded{counts}. Now {now}")),
        (Err(message), _) => WaitResult::Failed(with_state(&message, &now)),
    }
}

/// Returns the Application once its operation has ended.
async fn wait_for_end(
    reader: &impl AppReader,
    via: AppVia,
    on_progress: ProgressFn<'_>,
) -> Result<Value, WaitError> {
    let read = || async {
        match reader.read_app().await {
            Response::Ok(object) if object["operation"].is_object() => {
                Progress::Running(progress(&application(&object, via)))
            }
            Response::Ok(object) => Progress::Done(Some(object)),
            Response::Rejected(404, _) => Progress::Done(None),
            Response::Rejected(_, reason) | Response::Unknown(reason) => {
                Progress::Unreadable(format!("it can no longer be read: {reason}"))
            }
        }
    };
    let wait = Wait::at_most(OPERATION_TIMEOUT)
        .stopped_by(reader.stop())
        .reporting_to(on_progress);
    match wait.until(read).await {
        Ok(object) => object.ok_or(WaitError::Deleted),
        Err(_) if reader.stop().is_requested() => Err(WaitError::Stopped),
        Err(last) if last.end == WaitEnd::Unreadable => Err(WaitError::Unreadable(last.state)),
        Err(last) => Err(WaitError::TimedOut(last.state)),
    }
}

/// Returns the Application once it was compared with Git after the operation, or its latest state
/// on timeout.
async fn wait_for_comparison(
    reader: &impl AppReader,
    via: AppVia,
    action: AppOperation,
    object: Value,
) -> App {
    let is_final = |app: &App| {
        app.operation.as_ref().is_some_and(|op| op.dry_run) || was_compared(app, action)
    };
    let ended = application(&object, via);
    if is_final(&ended) {
        return ended;
    }
    let latest = tokio::sync::Mutex::new(ended);
    let read = || async {
        let mut app = latest.lock().await;
        if let Response::Ok(current) = reader.read_app().await {
            *app = application(&current, via);
        }
        if is_final(&app) {
            Progress::Done(app.clone())
        } else {
            Progress::Running(state(&app))
        }
    };
    let compared = Wait::at_most(COMPARISON_TIMEOUT).until(read).await;
    compared.unwrap_or_else(|_| latest.into_inner())
}

/// Whether the sync status was computed after the last operation.
///
/// Timestamps have whole seconds, so an equal one may belong to the previous comparison. It counts
/// only if the status is the one that the action leads to.
fn was_compared(app: &App, action: AppOperation) -> bool {
    let finished = app.operation.as_ref().and_then(|op| op.finished);
    let expected = if matches!(action, AppOperation::Rollback(_)) {
        SyncStatus::OutOfSync
    } else {
        SyncStatus::Synced
    };
    app.reconciled > finished || (app.reconciled == finished && app.sync == expected)
}

fn progress(app: &App) -> String {
    match &app.operation {
        None => "requested, not started".into(),
        Some(operation) if operation.message.is_empty() => operation.phase.as_str().to_lowercase(),
        Some(operation) => operation.message.to_string(),
    }
}

/// Returns the [`resource_counts`] of the last operation if it succeeded, or else its failure.
fn verdict(app: &App) -> Result<String, String> {
    let Some(operation) = &app.operation else {
        return Err("Argo CD has no record of the operation".into());
    };
    let message = if operation.message.is_empty() {
        operation.phase.as_str()
    } else {
        &operation.message
    };
    if operation.phase == Phase::Succeeded {
        return Ok(resource_counts(operation));
    }
    let failures = operation
        .results
        .iter()
        .filter(|result| {
            &*result.status == "SyncFailed" || matches!(&*result.hook_phase, "Failed" | "Error")
        })
        .take(4)
        .map(|result| format!("{} {}: {}", result.kind, result.name, result.message));
    let mut text = match operation.phase {
        Phase::Failed => message.to_owned(),
        _ => format!("{}: {message}", operation.phase.as_str()),
    };
    // The message often includes the first failure already.
    for failure in failures.filter(|failure| !message.contains(failure.as_str())) {
        text.push_str("; ");
        text.push_str(&failure);
    }
    Err(text)
}

/// Counts the resources by result, as in ` (1 applied, 2 pruned)`.
fn resource_counts(operation: &Operation) -> String {
    let count = |status: &str| {
        let results = operation.results.iter();
        results.filter(|result| &*result.status == status).count()
    };
    let parts: Vec<String> = [
        ("Synced", "applied"),
        ("Pruned", "pruned"),
        ("PruneSkipped", "not pruned"),
    ]
    .into_iter()
    .map(|(status, label)| (count(status), label))
    .filter(|(count, _)| *count > 0)
    .map(|(count, label)| format!("{count} {label}"))
    .collect();
    if parts.is_empty() {
        return String::new();
    }
    format!(" ({})", parts.join(", "))
}

/// Describes the Application's state, as a fragment that follows its name.
pub(in crate::gate) fn state(app: &App) -> String {
    let mut text = format!(
        "is {} and {}",
        app.sync.as_str(),
        app.true_health().as_str()
    );
    if !app.revision.is_empty() {
        let short = short_revision(&app.revision);
        text.push_str(&format!(" at {short}"));
    }
    if app.operation_filed {
        text.push_str(", with an operation in progress");
    }
    text
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_status_from_the_second_in_which_a_rollback_ended_may_be_stale() {
        let compared = |status: &str, second: u8, action| {
            let object = json!({"status": {
                "sync": {"status": status},
                "reconciledAt": format!("2026-01-01T00:00:0{second}Z"),
                "operationState": {"phase": "Succeeded", "finishedAt": "2026-01-01T00:00:01Z"},
            }});
            was_compared(&application(&object, AppVia::Api), action)
        };
        assert!(!compared("Synced", 1, AppOperation::Rollback(6)));
        assert!(!compared("OutOfSync", 0, AppOperation::Rollback(6)));
        assert!(compared("OutOfSync", 1, AppOperation::Rollback(6)));
        assert!(compared("Synced", 2, AppOperation::Rollback(6)));
    }

    fn recorded(text: &str) -> App {
        application(&serde_json::from_str(text).unwrap(), AppVia::Api)
    }

    #[test]
    fn operations_recorded_from_a_real_server_are_described() {
        let pruned = recorded(include_str!(
            "../../../../tests/fixtures/recordings/argocd/after-prune.json"
        ));
        assert_eq!(
            verdict(&pruned).unwrap(),
            " (1 applied, 2 pruned, 1 not pruned)"
        );
        assert_eq!(state(&pruned), "is OutOfSync and Healthy at 1e932dd");
        let ended = recorded(include_str!(
            "../../../../tests/fixtures/recordings/argocd/operation-terminated.json"
        ));
        assert_eq!(
            verdict(&ended).unwrap_err(),
            "Operation terminated; Job long-migrate: Terminated"
        );
        let waits = recorded(include_str!(
            "../../../../tests/fixtures/recordings/argocd/prune-waiting.json"
        ));
        assert!(waits.operation_filed);
        assert_eq!(
            progress(&waits),
            "waiting for pruning confirmation of /ConfigMap/goes-confirm"
        );
    }
}
