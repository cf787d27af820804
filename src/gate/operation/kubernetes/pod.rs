//! Deletes and evicts pods.

use std::time::Duration;

use futures::future::BoxFuture;
use serde_json::json;

use super::{CommandWords, KubeOperation};
use crate::{
    domain::Object,
    gate::{
        DryRun, OperationPlan, Target, Tier,
        exec::{
            kube::{
                drain::evacuates_instead,
                follow::{Sighting, not_completed},
                object::ObjectSession,
                readiness::has_ended,
                replacement::{controller_of, wait_for_replacement},
                request::{self, KubeCall},
                vm::VmGuest,
            },
            response::Response,
            wait::Progress,
        },
        model::{outcome::WaitResult, stakes::Stakes},
        operation::spec::{Batch, Drift, Spec},
        planner::impact::{self, context::ImpactContext},
    },
    text::shell_word,
};

/// The longest wait for the guest of a launcher pod to leave it.
const EVACUATION_TIMEOUT: Duration = Duration::from_secs(900);

/// An operation on a pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(test, derive(strum::EnumCount))]
pub enum PodOperation {
    /// Deletes it, whatever its PDBs allow.
    Delete,
    /// Deletes it only if its PDBs allow that.
    Evict,
}

impl PodOperation {
    pub(in crate::gate::operation) const fn spec(self) -> Spec {
        match self {
            Self::Delete => Spec {
                name: "pod.delete",
                title: "delete {}",
                tier: Tier::Disrupt,
                kinds: &["Pod"],
                stakes: Stakes::in_impact("a deleted pod cannot be brought back"),
                drift: Drift::DELETED,
            },
            Self::Evict => Spec {
                name: "pod.evict",
                title: "evict {}",
                tier: Tier::Disrupt,
                kinds: &["Pod"],
                stakes: Stakes::in_impact("an evicted pod cannot be brought back"),
                drift: Drift::DELETED,
            },
        }
    }

    pub(in crate::gate::operation) fn offered() -> Vec<Self> {
        vec![Self::Evict, Self::Delete]
    }

    fn request(self, pod: &Target) -> KubeCall {
        match self {
            // a crashing pod gets a new resourceVersion all the time
            Self::Delete => {
                let mut call = request::delete(pod);
                call.body["preconditions"] = json!({"uid": pod.uid});
                call
            }
            Self::Evict => request::evict(pod),
        }
    }
}

impl KubeOperation for PodOperation {
    fn label(&self) -> String {
        match *self {
            Self::Delete => "delete the pod".into(),
            Self::Evict => "evict the pod".into(),
        }
    }

    fn command(&self, words: &CommandWords<'_>) -> String {
        match self {
            Self::Delete => words.verb("delete"),
            Self::Evict => eviction_command(words),
        }
    }

    fn add_impact(&self, plan: &mut OperationPlan, cx: &ImpactContext<'_>, object: &Object) {
        if let Object::Pod(pod) = object {
            impact::pod::of_pod(plan, cx, pod);
        }
    }

    fn batch(&self) -> Batch {
        match self {
            Self::Delete => Batch::Separate,
            Self::Evict => Batch::Evictions,
        }
    }

    fn check<'a>(&'a self, pod: ObjectSession<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            match pod.session.exchange(&self.request(pod.target())).await {
                Response::Rejected(code, message) if evacuates_instead(code, &message) => Ok(()),
                response => response.into_result().map(drop),
            }
        })
    }

    fn run<'a>(&'a self, pod: ObjectSession<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            let client = pod.client();
            let target = pod.target();
            let controller = controller_of(client, target).await;
            let guest = VmGuest::of(client, target).await;
            let state = match pod.session.exchange(&self.request(target)).await {
                Response::Rejected(code, message) if evacuates_instead(code, &message) => {
                    wait_for_evacuation(pod, guest.as_ref()).await?
                }
                response => {
                    pod.accepted(response).await?;
                    pod.follow().until_gone().await?
                }
            };
            Ok(match (controller, guest) {
                (Some(controller), _) => match wait_for_replacement(client, &controller).await {
                    Ok(replaced) => state + &replaced,
                    Err(unready) => return Err(WaitResult::Blocked(state + &unready)),
                },
                (None, Some(guest)) => format!("{state}: {}", guest.outcome(client).await),
                (None, None) => state,
            })
        })
    }
}

/// kubectl has no command that evicts a single pod.
fn eviction_command(words: &CommandWords<'_>) -> String {
    let tool = words.tool;
    let name = &words.name;
    let key = &words.object.key;
    let metadata = json!({"name": &*key.name});
    let body = json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": metadata});
    format!(
        "{tool} create --raw /api/v1/namespaces/{}/pods/{name}/eviction -f - <<< {}",
        shell_word(&key.namespace),
        shell_word(&body.to_string())
    )
}

/// Waits for a launcher pod whose eviction KubeVirt has taken over. It stays until its guest has left.
async fn wait_for_evacuation(
    pod: ObjectSession<'_>,
    guest: Option<&VmGuest>,
) -> Result<String, WaitResult> {
    let followed = pod.follow();
    let read = || async {
        let live = match followed.read().await {
            Sighting::Found(live) => live,
            Sighting::Gone(state) => return Progress::Done(state),
            Sighting::Unreadable(state) => return Progress::Running(state),
        };
        if has_ended(&live.json) {
            return Progress::Done(format!("{} has ended", live.name));
        }
        let Some(guest) = guest else {
            return live.running();
        };
        let (reason, is_held_up) = guest.evacuation_state(pod.client()).await;
        let state = format!("{}: {reason}", live.describe());
        if is_held_up {
            Progress::blocked_by(state)
        } else {
            Progress::Running(state)
        }
    };
    let wait = followed.wait(EVACUATION_TIMEOUT);
    wait.until(read).await.map_err(not_completed)
}
