//! Follows an approved deletion: a cascading deletion of an application, or a sync that prunes.

use std::time::Duration;

use futures::future::join_all;
use serde_json::Value;

use crate::{
    domain::{AppResource, AppVia, join_truncated},
    gate::{
        KubeWriter, Target,
        exec::{
            argocd::operation::{AppReader, watch_operation},
            response::Response,
            wait::{Progress, Wait, WaitEnd},
        },
        model::outcome::{ProgressFn, WaitResult},
        operation::AppOperation,
    },
    sources::argocd::application,
    text::capitalized,
};

/// The polling interval.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The time after which a deletion is reported as blocked.
const TIMEOUT: Duration = Duration::from_secs(120);
/// The maximum number of remaining resources that a message lists.
const MAX_LISTED: usize = 4;

/// Follows the deletion or the sync that was waiting for the approval.
pub(in crate::gate) async fn wait_after_approval(
    reader: &impl AppReader,
    via: AppVia,
    target: &Target,
    on_progress: ProgressFn<'_>,
) -> WaitResult {
    let name = &target.title;
    match reader.read_app().await {
        Response::Ok(found) if found["metadata"]["deletionTimestamp"].is_string() => {
            wait_for_deletion(reader, target, on_progress).await
        }
        Response::Ok(found) if found["operation"].is_object() => {
            watch_operation(
                reader,
                via,
                AppOperation::ApproveDeletion,
                target,
                on_progress,
            )
            .await
        }
        Response::Rejected(404, _) => WaitResult::Reached(format!("{name} no longer exists")),
        Response::Ok(_) => WaitResult::Reached(format!(
            "the deletion of {name} was approved. Nothing is waiting for the approval now"
        )),
        Response::Rejected(_, err) | Response::Unknown(err) => WaitResult::Unknown(format!(
            "the deletion of {name} was approved. The result could not be read: {err}"
        )),
    }
}

/// Waits until an application is deleted. Argo CD deletes it only after the resources that it
/// manages.
async fn wait_for_deletion(
    reader: &impl AppReader,
    target: &Target,
    on_progress: ProgressFn<'_>,
) -> WaitResult {
    let name = &target.title;
    let read = || async {
        match reader.read_app().await {
            Response::Rejected(404, _) => Progress::Done(format!(
                "{name} was deleted, with all the resources that it managed"
            )),
            Response::Ok(found) if found["metadata"]["uid"] != target.uid => Progress::Done(
                format!("{name} was deleted. A new object has the same name"),
            ),
            Response::Ok(found) => {
                Progress::Running(describe_remaining(&reader.remaining(&found).await))
            }
            Response::Rejected(_, err) | Response::Unknown(err) => {
                Progress::Running(format!("it cannot be read: {err}"))
            }
        }
    };
    let wait = Wait::at_most(TIMEOUT)
        .every(POLL_INTERVAL)
        .stopped_by(reader.stop())
        .reporting_to(on_progress);
    let unfinished = match wait.until(read).await {
        Ok(done) => return WaitResult::Reached(done),
        Err(unfinished) => unfinished,
    };
    let remaining = capitalized(&unfinished.state);
    let message = format!("the deletion of {name} was approved. {remaining}");
    match unfinished.end {
        WaitEnd::Stopped => WaitResult::Stopped(message),
        _ => WaitResult::Blocked(message),
    }
}

fn describe_remaining(remaining: &[String]) -> String {
    match remaining {
        [] => "its resources are deleted, and the application is deleted next".into(),
        remaining => format!("remaining: {}", join_truncated(remaining, MAX_LISTED)),
    }
}

/// Returns the resources of an application that still exist in the cluster.
pub(super) async fn remaining_resources(writer: &KubeWriter, app: &Value) -> Vec<String> {
    let app = application(app, AppVia::Kubernetes);
    let reads = app
        .resources
        .iter()
        .map(|resource| name_if_exists(writer, resource));
    join_all(reads).await.into_iter().flatten().collect()
}

async fn name_if_exists(writer: &KubeWriter, resource: &AppResource) -> Option<String> {
    let response = writer.read(&resource.reference()).await;
    matches!(response, Response::Ok(_)).then(|| format!("{} {}", resource.kind, resource.name))
}
