//! What comes of an approved deletion: an application that goes with all that it manages, or a sync that
//! prunes.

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

/// Time between two looks.
const LOOK: Duration = Duration::from_secs(1);
/// What is still there after this is held by something.
const LONGEST: Duration = Duration::from_secs(120);
/// Resources that are named while they are left.
const NAMED: usize = 4;

/// Follows what waited for the approval.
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
        Response::Rejected(404, _) => WaitResult::Reached(format!("{name} is gone")),
        Response::Ok(_) => WaitResult::Reached(format!(
            "the deletion of {name} is approved; nothing waits for that now"
        )),
        Response::Rejected(_, why) | Response::Unknown(why) => WaitResult::Open(format!(
            "the deletion of {name} is approved; the result could not be read: {why}"
        )),
    }
}

/// Waits until an application is gone. Argo CD lets it go only after what it manages.
async fn gone(reader: &impl Looks, target: &Target, on_progress: ProgressFn<'_>) -> WaitResult {
    let name = &target.title;
    let begun = Instant::now();
    loop {
        let left = match reader.look_again().await {
            Response::Rejected(404, _) => {
                return WaitResult::Reached(format!("{name} is gone, and all that it managed"));
            }
            Response::Ok(found) if found["metadata"]["uid"] != target.uid => {
                return WaitResult::Reached(format!("{name} is gone; a new object has its name"));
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
        [] => "its resources are gone, and it is deleted next".into(),
        left => format!("still there: {}", told(left, NAMED)),
    }
}

/// The resources of an application that the cluster still has.
pub(super) async fn left_of(writer: &KubeWriter, app: &Value) -> Vec<String> {
    let app = application(app, AppVia::Kubernetes);
    let looks = app.resources.iter().map(|one| is_left(writer, one));
    join_all(looks).await.into_iter().flatten().collect()
}

async fn is_left(writer: &KubeWriter, one: &AppResource) -> Option<String> {
    let answer = writer.read(&one.reference()).await;
    matches!(answer, Response::Ok(_)).then(|| format!("{} {}", one.kind, one.name))
}
