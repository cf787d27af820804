//! Follows an approved deletion: a cascading deletion of an application, or a sync that prunes.

use std::time::Duration;

use futures::future::join_all;
use serde_json::Value;
use tokio::time::Instant;

use crate::{
    domain::{AppResource, AppVia, told},
    redbutton::{
        KubeWriter, Target, Verb,
        exec::{
            argocd::operation::{Looks, watch_operation},
            response::Response,
        },
        model::outcome::{ProgressFn, WaitResult},
    },
    sources::argocd::application,
};

/// The polling interval.
const LOOK: Duration = Duration::from_secs(1);
/// The time after which a deletion is reported as blocked.
const LONGEST: Duration = Duration::from_secs(120);
/// The maximum number of remaining resources that a message lists.
const NAMED: usize = 4;

/// Follows the deletion or the sync that was waiting for the approval.
pub(in crate::redbutton) async fn approved(
    reader: &impl Looks,
    via: AppVia,
    target: &Target,
    on_progress: ProgressFn<'_>,
) -> WaitResult {
    let name = &target.title;
    match reader.look_again().await {
        Response::Ok(found) if found["metadata"]["deletionTimestamp"].is_string() => {
            gone(reader, target, on_progress).await
        }
        Response::Ok(found) if found["operation"].is_object() => {
            watch_operation(reader, via, Verb::ApproveDeletion, target, on_progress).await
        }
        Response::Rejected(404, _) => WaitResult::Reached(format!("{name} no longer exists")),
        Response::Ok(_) => WaitResult::Reached(format!(
            "the deletion of {name} is approved; nothing is waiting for the approval now"
        )),
        Response::Rejected(_, why) | Response::Unknown(why) => WaitResult::Open(format!(
            "the deletion of {name} is approved; the result could not be read: {why}"
        )),
    }
}

/// Waits until an application is deleted. Argo CD deletes it only after the resources that it
/// manages.
async fn gone(reader: &impl Looks, target: &Target, on_progress: ProgressFn<'_>) -> WaitResult {
    let name = &target.title;
    let begun = Instant::now();
    loop {
        let left = match reader.look_again().await {
            Response::Rejected(404, _) => {
                return WaitResult::Reached(format!("{name} was deleted, with all the resources that it managed"));
            }
            Response::Ok(found) if found["metadata"]["uid"] != target.uid => {
                return WaitResult::Reached(format!("{name} was deleted; a new object has the same name"));
            }
            Response::Ok(found) => still_there(&reader.left(&found).await),
            Response::Rejected(_, why) | Response::Unknown(why) => {
                format!("it cannot be read: {why}")
            }
        };
        let words = format!("the deletion of {name} is approved; {left}");
        if reader.stop().is_asked() {
            return WaitResult::Stopped(words);
        }
        if begun.elapsed() >= LONGEST {
            return WaitResult::Held(words);
        }
        on_progress(left);
        tokio::time::sleep(LOOK).await;
    }
}

fn still_there(left: &[String]) -> String {
    match left {
        [] => "its resources are deleted, and the application is deleted next".into(),
        left => format!("remaining: {}", told(left, NAMED)),
    }
}

/// Returns the resources of an application that still exist in the cluster.
pub(super) async fn left_of(writer: &KubeWriter, app: &Value) -> Vec<String> {
    let app = application(app, AppVia::Kubernetes);
    let looks = app.resources.iter().map(|one| is_left(writer, one));
    join_all(looks).await.into_iter().flatten().collect()
}

async fn is_left(writer: &KubeWriter, one: &AppResource) -> Option<String> {
    let answer = writer.read(&one.reference()).await;
    matches!(answer, Response::Ok(_)).then(|| format!("{} {}", one.kind, one.name))
}
