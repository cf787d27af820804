//! An operation of Argo CD, followed to its end.

use std::time::Duration;

use serde_json::Value;
use tokio::time::Instant;

use crate::{
    domain::{App, AppVia, Operation, Phase, SyncStatus, short_revision},
    redbutton::{
        Action, Stop, Target,
        exec::response::Response,
        model::outcome::{ProgressFn, WaitResult},
    },
    sources::argocd::application,
};

/// Time between two looks at an operation.
const LOOK: Duration = Duration::from_millis(500);
/// An operation that takes longer is left to itself: hooks may take as long as they like.
const LONGEST: Duration = Duration::from_secs(15 * 60);
/// A server that cannot be read for so long is waited for no longer.
const SILENCE: Duration = Duration::from_secs(60);
/// Health and comparison are written a moment after the operation's end.
const AFTER: Duration = Duration::from_secs(5);

/// How an application is read again.
pub(in crate::redbutton::exec) trait Looks: Sync {
    /// The application as it is now.
    fn look_again(&self) -> impl Future<Output = Response> + Send;

    /// What is still there of all that it manages.
    fn left(&self, app: &Value) -> impl Future<Output = Vec<String>> + Send;

    /// Whether its end is not waited for any more.
    fn stop(&self) -> &Stop;
}

/// Follows what was filed, and says what came of it.
pub(in crate::redbutton::exec) async fn watch_operation(
    reader: &impl Looks,
    via: AppVia,
    action: Action,
    target: &Target,
    on_progress: ProgressFn<'_>,
) -> WaitResult {
    let name = target.object.short();
    let app = match follow(reader, via, on_progress).await {
        Ok(app) => app,
        Err(reason) if reader.stop().is_requested() => return WaitResult::Stopped(reason),
        Err(reason) => {
            return WaitResult::Unknown(format!(
                "Argo CD accepted it, but the result is not known: {reason}"
            ));
        }
    };
    let now = state(&app);
    match (verdict(&app), action) {
        // an operation that was terminated counts as failed
        (Err(words), Action::Terminate) => {
            let words = words.strip_prefix("Failed: ").unwrap_or(&words);
            WaitResult::Reached(format!("{words}; {name} {now}"))
        }
        (Ok(words), Action::Terminate) => {
            WaitResult::Reached(format!("it had already ended: {words}; {name} {now}"))
        }
        (Ok(words), Action::Sync(options)) if options.dry_run => {
            WaitResult::Reached(format!("dry run: {words}"))
        }
        // what it is compared with is another revision than a rollback brought
        (Ok(words), Action::Rollback(_)) => {
            let brought = app
                .operation
                .as_ref()
                .map_or("", |operation| &operation.revision);
            let brought = short_revision(brought);
            let (sync, health) = (app.sync.as_str(), app.true_health().as_str());
            WaitResult::Reached(format!(
                "{name} is at {brought}, {sync} and {health}: {words}"
            ))
        }
        (Ok(words), _) => WaitResult::Reached(format!("{words}; {name} {now}")),
        (Err(words), _) => WaitResult::Failed(format!("{words}; now it {now}")),
    }
}

/// Follows the operation that is filed to its end, and waits until what came of it was compared. Gives the
/// application after it.
///
/// # Errors
/// Why that cannot be told.
async fn follow(
    reader: &impl Looks,
    via: AppVia,
    on_progress: ProgressFn<'_>,
) -> Result<App, String> {
    let begun = Instant::now();
    let mut heard = begun;
    let mut message = String::new();
    let mut last_words = String::new();
    while begun.elapsed() < LONGEST {
        match reader.look_again().await {
            Response::Ok(found) if found["operation"].is_object() => {
                heard = Instant::now();
                let words = progress(&application(&found, via));
                if words != message {
                    on_progress(words.clone());
                    message = words;
                }
            }
            Response::Ok(found) => return Ok(compared(reader, via, found).await),
            Response::Rejected(404, _) => return Err("it is gone".into()),
            Response::Rejected(_, reason) | Response::Unknown(reason) => last_words = reason,
        }
        if reader.stop().is_requested() {
            return Err("Argo CD accepted it and continues; the result is not awaited".into());
        }
        if heard.elapsed() > SILENCE {
            return Err(format!("it cannot be read any more: {last_words}"));
        }
        tokio::time::sleep(LOOK).await;
    }
    let still = if message.is_empty() {
        "filed"
    } else {
        &message
    };
    Err(format!(
        "it has not finished after {} s: {still}",
        LONGEST.as_secs()
    ))
}

/// The application once it was compared after its operation's end, or as it is when that takes long.
async fn compared(reader: &impl Looks, via: AppVia, mut found: Value) -> App {
    let end = Instant::now() + AFTER;
    loop {
        let app = application(&found, via);
        let finished = app
            .operation
            .as_ref()
            .and_then(|operation| operation.finished);
        let dry = app
            .operation
            .as_ref()
            .is_some_and(|operation| operation.dry_run);
        // times have whole seconds: an equal one may be of the comparison before
        let compared = app.reconciled > finished
            || (app.reconciled == finished && app.sync == SyncStatus::Synced);
        if dry || compared || Instant::now() >= end {
            return app;
        }
        tokio::time::sleep(LOOK).await;
        if let Response::Ok(again) = reader.look_again().await {
            found = again;
        }
    }
}

fn progress(app: &App) -> String {
    match &app.operation {
        None => "requested, not started".into(),
        Some(operation) if operation.message.is_empty() => operation.phase.as_str().to_lowercase(),
        Some(operation) => operation.message.to_string(),
    }
}

/// What an operation came to: good words, or why it failed.
fn verdict(app: &App) -> Result<String, String> {
    let Some(operation) = &app.operation else {
        return Err("Argo CD has no record of the operation".into());
    };
    let words = if operation.message.is_empty() {
        operation.phase.as_str()
    } else {
        &operation.message
    };
    if operation.phase == Phase::Succeeded {
        return Ok(format!("{words}{}", counted(operation)));
    }
    let failed: Vec<String> = operation
        .results
        .iter()
        .filter(|result| {
            &*result.status == "SyncFailed" || matches!(&*result.hook_phase, "Failed" | "Error")
        })
        .take(4)
        .map(|result| format!("{} {}: {}", result.kind, result.name, result.message))
        .collect();
    let mut text = format!("{}: {words}", operation.phase.as_str());
    // the message often has the first of them already
    for item in failed.iter().filter(|text| !words.contains(text.as_str())) {
        text.push_str("; ");
        text.push_str(item);
    }
    Err(text)
}

/// How many resources ended how.
fn counted(operation: &Operation) -> String {
    let count = |status: &str| {
        operation
            .results
            .iter()
            .filter(|result| &*result.status == status)
            .count()
    };
    let parts: Vec<String> = [
        ("Synced", "applied"),
        ("Pruned", "pruned"),
        ("PruneSkipped", "not pruned"),
    ]
    .into_iter()
    .map(|(status, word)| (count(status), word))
    .filter(|(count, _)| *count > 0)
    .map(|(count, word)| format!("{count} {word}"))
    .collect();
    if parts.is_empty() {
        String::new()
    } else {
        format!(", {}", parts.join(", "))
    }
}

/// Why nothing came of a switch that was taken: a server that does not know it drops it without a word.
pub(in crate::redbutton::exec) fn dropped(action: Action, answer: &Value) -> Option<&'static str> {
    let Action::AutoSync(on) = action else {
        return None;
    };
    let is_on = application(answer, AppVia::Api).auto_sync.is_some();
    (is_on != on).then_some(
        "this Argo CD does not know `automated.enabled`: nothing changed; `argocd app set NAME --sync-policy none` forgets prune and self-heal",
    )
}

/// What was done to an application, where that is over at once; `now` is how it is, after its name.
pub(in crate::redbutton) fn done(action: Action, target: &Target, now: String) -> String {
    let name = target.object.short();
    match action {
        Action::AutoSync(on) => format!("auto-sync of {name} is {}", if on { "on" } else { "off" }),
        _ => now,
    }
}

/// How an application is now, to be read after its name.
pub(in crate::redbutton) fn state(app: &App) -> String {
    let mut words = format!(
        "is {} and {}",
        app.sync.as_str(),
        app.true_health().as_str()
    );
    if !app.revision.is_empty() {
        let short = short_revision(&app.revision);
        words.push_str(&format!(" at {short}"));
    }
    if app.operation_filed {
        words.push_str(", an operation is in progress");
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    fn recorded(text: &str) -> App {
        application(&serde_json::from_str(text).unwrap(), AppVia::Api)
    }

    #[test]
    fn what_a_real_server_wrote_is_read_as_it_was_meant() {
        let pruned = recorded(include_str!(
            "../../../../tests/recordings/argocd/after-prune.json"
        ));
        assert_eq!(
            verdict(&pruned).unwrap(),
            "successfully synced (all tasks run), 1 applied, 2 pruned, 1 not pruned"
        );
        assert_eq!(state(&pruned), "is OutOfSync and Healthy at 1e932dd");
        let ended = recorded(include_str!(
            "../../../../tests/recordings/argocd/operation-terminated.json"
        ));
        assert_eq!(
            verdict(&ended).unwrap_err(),
            "Failed: Operation terminated; Job long-migrate: Terminated"
        );
        let waits = recorded(include_str!(
            "../../../../tests/recordings/argocd/prune-waiting.json"
        ));
        assert!(waits.operation_filed);
        assert_eq!(
            progress(&waits),
            "waiting for pruning confirmation of /ConfigMap/goes-confirm"
        );
    }
}
