//! Evicts the pods that a plan showed, retries those that a PDB blocks, and waits until they are
//! deleted.

use std::time::{Duration, Instant};

use futures::future::join_all;
use serde_json::Value;

use super::{readiness::has_ended, request::evict, session::Session, status, vm::VmGuest};
use crate::{
    domain::join_truncated,
    gate::{
        DryRun, KubeWriter, Target,
        exec::{
            response::Response,
            wait::{Progress, WaitEnd},
        },
        model::outcome::{WaitResult, with_sentence},
    },
    text::capitalized,
};

/// The delay before a blocked eviction is retried, as in kubectl.
const RETRY_DELAY: Duration = Duration::from_secs(5);
/// The time after which a drain is no longer awaited.
const TIMEOUT: Duration = Duration::from_secs(15 * 60);

/// The maximum number of pods that a progress message lists.
const MAX_LISTED: usize = 2;

/// The state of one eviction.
enum EvictionState {
    /// Not yet sent, or blocked for this reason.
    Blocked(String),
    /// Accepted, or KubeVirt has taken it over. The text says what the pod is waiting for, if
    /// anything.
    InProgress(String),
    Done,
    /// Refused permanently, with the reason.
    Refused(String),
}

/// Dry-runs the evictions of a drain. A blocked eviction does not refuse the drain, since a PDB may allow it
/// later.
pub(in crate::gate::exec) async fn dry_run_evictions(
    writer: &KubeWriter,
    pods: &[Target],
) -> DryRun {
    let calls: Vec<_> = pods.iter().map(evict).collect();
    let responses = join_all(calls.iter().map(|call| writer.send(call, true))).await;
    let mut refused = Vec::new();
    for (pod, response) in pods.iter().zip(responses) {
        match response {
            Response::Ok(_) | Response::Rejected(404, _) => {}
            Response::Rejected(code, message) if evacuates_instead(code, &message) => {}
            Response::Rejected(_, message) => refused.push((
                pod,
                EvictionState::Blocked(strip_webhook_name(&message).to_owned()),
            )),
            Response::Unknown(err) => return DryRun::Unknown(err),
        }
    }
    if refused.is_empty() {
        return DryRun::Passed;
    }
    DryRun::Partly(format!(
        "cordon accepted; {} of {} evictions refused now: {}",
        refused.len(),
        pods.len(),
        list_pods(&refused, EvictionState::blocked_reason)
    ))
}

/// Whether the node was uncordoned during the drain.
async fn is_uncordoned(writer: &KubeWriter, node: &Target) -> bool {
    let response = writer.read(&node.object).await;
    matches!(response, Response::Ok(found) if found["spec"]["unschedulable"] != true)
}

/// The evictions of a drain or of a batch of pods.
struct Evictions<'a> {
    session: &'a Session<'a>,
    /// The node that is drained.
    node: Option<&'a Target>,
    pods: Vec<(&'a Target, EvictionState)>,
    /// The guest in each pod, if it has one.
    guests: Vec<Option<VmGuest>>,
    last_attempt: Option<Instant>,
}

impl Evictions<'_> {
    /// Sends the evictions that are due, and reads the pods.
    async fn advance(&mut self) -> Progress<()> {
        let writer = self.session.writer;
        if writer.stop.is_requested() {
            return Progress::Running(progress(&self.pods));
        }
        if self
            .last_attempt
            .is_none_or(|at| at.elapsed() >= RETRY_DELAY)
        {
            if let Some(node) = self.node
                && is_uncordoned(writer, node).await
            {
                return Progress::Stuck("the node was uncordoned".into());
            }
            for (pod, stage) in &mut self.pods {
                if matches!(stage, EvictionState::Blocked(_)) {
                    *stage = send_eviction(self.session, pod).await;
                }
            }
            self.last_attempt = Some(Instant::now());
        }
        for ((pod, stage), guest) in self.pods.iter_mut().zip(&self.guests) {
            if matches!(stage, EvictionState::Done) {
                continue;
            }
            match (remaining_pod(writer, pod).await, &mut *stage) {
                (None, _) => *stage = EvictionState::Done,
                (Some(found), EvictionState::InProgress(reason)) => {
                    *reason = waiting_reason(writer, guest.as_ref(), &found).await
                }
                _ => {}
            }
        }
        let pending = count(&self.pods, |stage| {
            matches!(
                stage,
                EvictionState::Blocked(_) | EvictionState::InProgress(_)
            )
        });
        match pending {
            0 => Progress::Done(()),
            _ => Progress::Running(progress(&self.pods)),
        }
    }
}

/// Evicts pods and waits until they are deleted. A drain stops if its node is uncordoned.
pub(in crate::gate) async fn evict_pods(
    session: &Session<'_>,
    node: Option<&Target>,
    pods: &[Target],
) -> WaitResult {
    let writer = session.writer;
    let evictions = tokio::sync::Mutex::new(Evictions {
        session,
        node,
        guests: join_all(pods.iter().map(|pod| VmGuest::of(writer, pod))).await,
        pods: pods
            .iter()
            .map(|pod| (pod, EvictionState::Blocked(String::new())))
            .collect(),
        last_attempt: None,
    });
    let wait = writer.wait(TIMEOUT).reporting_to(session.on_progress);
    let advance = || async { evictions.lock().await.advance().await };
    let ended = wait.until(advance).await;
    let Evictions { pods, guests, .. } = evictions.into_inner();
    match ended.map_err(|unfinished| (unfinished.end, unfinished.state)) {
        Err((WaitEnd::Stopped, _)) => return stopped("no more pods are evicted", &pods),
        Err((WaitEnd::Blocked, reason)) => return stopped(&reason, &pods),
        _ => {}
    }
    let result = final_result(node.is_some(), &pods, wait.elapsed());
    let guests = evicted_guests(&pods, &guests);
    match (VmGuest::summary(writer, &guests).await, result) {
        (Some(vms), WaitResult::Reached(done)) => {
            WaitResult::Reached(with_sentence(&vms, &capitalized(&done)))
        }
        (Some(vms), result) => result.followed_by(&vms),
        (None, result) => result,
    }
}

/// The guests of the pods that are gone.
fn evicted_guests<'g>(
    pods: &[(&Target, EvictionState)],
    guests: &'g [Option<VmGuest>],
) -> Vec<&'g VmGuest> {
    let all = pods.iter().zip(guests);
    let evicted = all.filter(|((_, stage), _)| matches!(stage, EvictionState::Done));
    evicted.filter_map(|(_, guest)| guest.as_ref()).collect()
}

impl EvictionState {
    /// Why the eviction is blocked.
    const fn blocked_reason(&self) -> Option<&String> {
        match self {
            Self::Blocked(reason) => Some(reason),
            _ => None,
        }
    }
}

/// Sends one eviction. After a lost response it is not resent: polling shows whether the pod ends.
async fn send_eviction(session: &Session<'_>, pod: &Target) -> EvictionState {
    match session.exchange(&evict(pod)).await {
        Response::Ok(_) | Response::Unknown(_) => EvictionState::InProgress(String::new()),
        Response::Rejected(404, _) => EvictionState::Done,
        Response::Rejected(code, message) if evacuates_instead(code, &message) => {
            EvictionState::InProgress(String::new())
        }
        // a PDB blocks it for now
        Response::Rejected(429, message) => {
            EvictionState::Blocked(strip_webhook_name(&message).to_owned())
        }
        Response::Rejected(code, message) => EvictionState::Refused(format!("{message} ({code})")),
    }
}

/// Returns the pod, unless it was deleted, recreated or has finished. A migrated VM leaves a
/// finished pod behind.
async fn remaining_pod(writer: &KubeWriter, pod: &Target) -> Option<Value> {
    match writer.read(&pod.object).await {
        Response::Ok(found) if found["metadata"]["uid"] != pod.uid || has_ended(&found) => None,
        Response::Ok(found) => Some(found),
        Response::Rejected(404, _) => None,
        Response::Rejected(..) | Response::Unknown(_) => Some(Value::Null),
    }
}

/// Describes what an evicted pod is waiting for. A launcher pod stays until its VM runs elsewhere.
async fn waiting_reason(writer: &KubeWriter, guest: Option<&VmGuest>, found: &Value) -> String {
    if found["metadata"]["deletionTimestamp"].is_string() {
        return match status::finalizers(found).as_slice() {
            [] => String::new(),
            finalizers => format!("held by {}", finalizers.join(", ")),
        };
    }
    match guest {
        Some(guest) => {
            let (state, _) = guest.evacuation_state(writer).await;
            state
        }
        None => String::new(),
    }
}

/// An admission webhook's message without the webhook's name.
fn strip_webhook_name(message: &str) -> &str {
    message
        .split_once(" denied the request: ")
        .map_or(message, |(_, rest)| rest)
}

fn count(pods: &[(&Target, EvictionState)], predicate: impl Fn(&EvictionState) -> bool) -> usize {
    pods.iter().filter(|(_, stage)| predicate(stage)).count()
}

fn stopped(reason: &str, pods: &[(&Target, EvictionState)]) -> WaitResult {
    WaitResult::Stopped(format!("{reason}. So far: {}", progress(pods)))
}

fn progress(pods: &[(&Target, EvictionState)]) -> String {
    let evicted = count(pods, |stage| matches!(stage, EvictionState::Done));
    let mut message = format!("{evicted} of {} pods evicted", pods.len());
    let blocked = list_pods(pods, EvictionState::blocked_reason);
    let remaining = list_pods(pods, |stage| match stage {
        EvictionState::InProgress(reason) if !reason.is_empty() => Some(reason),
        _ => None,
    });
    for (label, names) in [("blocked", blocked), ("remaining", remaining)] {
        if !names.is_empty() {
            message.push_str(&format!(", {label}: {names}"));
        }
    }
    message
}

/// The first pods in a state, each with its reason, and the number of the others.
fn list_pods<'p>(
    pods: &'p [(&Target, EvictionState)],
    reason_of: impl Fn(&'p EvictionState) -> Option<&'p String>,
) -> String {
    let entries: Vec<String> = pods
        .iter()
        .filter_map(|(pod, stage)| {
            let reason = reason_of(stage)?;
            Some(format!("{} ({reason})", pod.object.key.name))
        })
        .collect();
    join_truncated(&entries, MAX_LISTED)
}

fn final_result(
    is_drain: bool,
    pods: &[(&Target, EvictionState)],
    elapsed: Duration,
) -> WaitResult {
    let remaining: Vec<String> = pods
        .iter()
        .filter_map(|(pod, stage)| {
            let reason = match stage {
                EvictionState::Done => return None,
                EvictionState::InProgress(reason) if reason.is_empty() => "still terminating",
                EvictionState::InProgress(reason)
                | EvictionState::Blocked(reason)
                | EvictionState::Refused(reason) => reason,
            };
            Some(format!("{}: {reason}", pod.object.key))
        })
        .collect();
    if remaining.is_empty() {
        return WaitResult::Reached(match pods.len() {
            0 => "no pod had to be evicted".into(),
            1 => "1 pod was evicted".into(),
            total => format!("all {total} pods were evicted"),
        });
    }
    let message = format!(
        "{}after {} s, {} of {} pods remain: {}",
        if is_drain {
            "the node was cordoned, but "
        } else {
            ""
        },
        elapsed.as_secs(),
        remaining.len(),
        pods.len(),
        remaining.join("; ")
    );
    if count(pods, |stage| matches!(stage, EvictionState::InProgress(_))) == 0 {
        WaitResult::Failed(message)
    } else {
        WaitResult::Unknown(message)
    }
}

/// Whether an eviction was refused because KubeVirt has marked the VMI for evacuation instead.
pub(in crate::gate) fn evacuates_instead(code: u16, message: &str) -> bool {
    code == 429 && message.contains("triggered evacuation")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::ObjectRef;

    #[test]
    fn progress_lists_remaining_pods_with_their_reasons() {
        let pod_target = |name: &str| Target::new(ObjectRef::new("Pod", "vms", name), name, "1");
        let a = pod_target("a");
        let b = pod_target("b");
        let c = pod_target("c");
        let reason = "1 node(s) were unschedulable, 2 Insufficient cpu".to_owned();
        let stages = [
            (&a, EvictionState::Done),
            (&b, EvictionState::InProgress(reason)),
            (&c, EvictionState::InProgress(String::new())),
        ];
        assert_eq!(
            progress(&stages),
            "1 of 3 pods evicted, remaining: b (1 node(s) were unschedulable, 2 Insufficient cpu)"
        );
        let stages = [
            (&a, EvictionState::Blocked("budget".into())),
            (&b, EvictionState::Done),
        ];
        assert_eq!(
            progress(&stages),
            "1 of 2 pods evicted, blocked: a (budget)"
        );
    }
}
