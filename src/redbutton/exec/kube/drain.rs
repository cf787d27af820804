//! Evicts the pods that a plan showed, retries those that a PDB blocks, and waits until they are
//! deleted.

use std::time::{Duration, Instant};

use futures::future::join_all;
use serde_json::Value;

use super::{
    readiness::has_ended,
    request::{evict, get},
    status,
};
use crate::{
    domain::told,
    insight::diagnosis::unplaced,
    redbutton::{
        DryRun, KubeWriter, Target,
        exec::response::Response,
        model::outcome::{ProgressFn, WaitResult},
        planner::kubevirt,
    },
};

/// The polling interval.
const LOOK: Duration = Duration::from_millis(500);
/// The delay before a blocked eviction is retried, as in kubectl.
const AGAIN: Duration = Duration::from_secs(5);
/// The time after which a drain is no longer awaited.
const LONGEST: Duration = Duration::from_secs(15 * 60);

/// The label that names the VM of a launcher pod.
const MACHINE: &str = "vm.kubevirt.io/name";
/// The maximum number of pods that a progress message lists.
const NAMED: usize = 2;

/// The state of one eviction.
enum Stage {
    /// Not yet sent, or blocked for this reason.
    Held(String),
    /// Accepted, or KubeVirt is migrating the VM. The text says what the pod is waiting for, if
    /// anything.
    Going(String),
    Gone,
    /// Refused permanently, with the reason.
    Stays(String),
}

/// Dry-runs the evictions of a drain. A blocked eviction does not refuse the drain, since a PDB may allow it
/// later.
pub(super) async fn try_evictions(writer: &KubeWriter, pods: &[Target]) -> DryRun {
    let calls: Vec<_> = pods.iter().map(evict).collect();
    let answers = join_all(calls.iter().map(|call| writer.send(call, true))).await;
    let mut refused = Vec::new();
    for (pod, answer) in pods.iter().zip(answers) {
        match answer {
            Response::Ok(_) | Response::Rejected(404, _) => {}
            Response::Rejected(code, why) if kubevirt::migrates_instead(code, &why) => {}
            Response::Rejected(_, why) => refused.push((pod, Stage::Held(bare(&why).to_owned()))),
            Response::Unknown(why) => return DryRun::Unknown(why),
        }
    }
    if refused.is_empty() {
        return DryRun::Passed;
    }
    DryRun::Partly(format!(
        "cordon accepted; {} of {} evictions refused now: {}",
        refused.len(),
        pods.len(),
        named(&refused, Stage::held)
    ))
}

/// Whether the node was uncordoned during the drain.
async fn is_opened(writer: &KubeWriter, node: &Target) -> bool {
    let answer = writer.read(&node.object).await;
    matches!(answer, Response::Ok(found) if found["spec"]["unschedulable"] != true)
}

/// Evicts pods and waits until they are deleted. A drain stops if its node is uncordoned.
pub(super) async fn empty(
    writer: &KubeWriter,
    node: Option<&Target>,
    pods: &[Target],
    on_progress: ProgressFn<'_>,
) -> WaitResult {
    let mut pods: Vec<(&Target, Stage)> = pods
        .iter()
        .map(|pod| (pod, Stage::Held(String::new())))
        .collect();
    let longest = writer.bound(LONGEST);
    let begun = Instant::now();
    let mut asked: Option<Instant> = None;
    loop {
        if writer.stop.is_asked() {
            return stopped("no more pods are evicted", &pods);
        }
        if asked.is_none_or(|at| at.elapsed() >= AGAIN) {
            if let Some(node) = node
                && is_opened(writer, node).await
            {
                return stopped("the node was uncordoned", &pods);
            }
            for (pod, stage) in &mut pods {
                if matches!(stage, Stage::Held(_)) {
                    *stage = ask(writer, pod).await;
                }
            }
            asked = Some(Instant::now());
        }
        for (pod, stage) in &mut pods {
            if matches!(stage, Stage::Gone) {
                continue;
            }
            match (left(writer, pod).await, &mut *stage) {
                (None, _) => *stage = Stage::Gone,
                (Some(found), Stage::Going(why)) => *why = waits_for(writer, pod, &found).await,
                _ => {}
            }
        }
        let waits = pods
            .iter()
            .any(|(_, stage)| matches!(stage, Stage::Held(_) | Stage::Going(_)));
        if !waits || begun.elapsed() >= longest {
            return ended(node.is_some(), &pods, begun.elapsed());
        }
        on_progress(progress(&pods));
        tokio::time::sleep(LOOK).await;
    }
}

impl Stage {
    /// Why the eviction is blocked.
    const fn held(&self) -> Option<&String> {
        match self {
            Self::Held(why) => Some(why),
            _ => None,
        }
    }
}

/// Sends one eviction. After a lost response it is not resent: polling shows whether the pod ends.
async fn ask(writer: &KubeWriter, pod: &Target) -> Stage {
    match writer.send(&evict(pod), false).await {
        Response::Ok(_) | Response::Unknown(_) => Stage::Going(String::new()),
        Response::Rejected(404, _) => Stage::Gone,
        Response::Rejected(code, why) if kubevirt::migrates_instead(code, &why) => {
            Stage::Going(String::new())
        }
        // a PDB blocks it for now
        Response::Rejected(429, why) => Stage::Held(bare(&why).to_owned()),
        Response::Rejected(code, why) => Stage::Stays(format!("{why} ({code})")),
    }
}

/// Returns the pod, unless it was deleted, recreated or has finished. A migrated VM leaves a
/// finished pod behind.
async fn left(writer: &KubeWriter, pod: &Target) -> Option<Value> {
    match writer.read(&pod.object).await {
        Response::Ok(found) if found["metadata"]["uid"] != pod.uid || has_ended(&found) => None,
        Response::Ok(found) => Some(found),
        Response::Rejected(404, _) => None,
        Response::Rejected(..) | Response::Unknown(_) => Some(Value::Null),
    }
}

/// Describes what an evicted pod is waiting for. A launcher pod stays until its VM runs elsewhere.
async fn waits_for(writer: &KubeWriter, pod: &Target, found: &Value) -> String {
    if found["metadata"]["deletionTimestamp"].is_string() {
        return match status::finalizers(found).as_slice() {
            [] => String::new(),
            held => format!("held by {}", held.join(", ")),
        };
    }
    let Some(machine) = found["metadata"]["labels"][MACHINE].as_str() else {
        return String::new();
    };
    let place = format!(
        "/api/v1/namespaces/{}/pods?labelSelector={MACHINE}%3D{machine}",
        pod.object.key.namespace
    );
    let Response::Ok(pods) = writer.send(&get(place), false).await else {
        return "its VM is migrating".into();
    };
    let mut pods = pods["items"].as_array().into_iter().flatten();
    match pods.find_map(refusal) {
        Some(why) => format!("its VM cannot be scheduled on another node: {why}"),
        None => "its VM is migrating".into(),
    }
}

/// Returns the reason why a pod is unschedulable, if it is.
fn refusal(pod: &Value) -> Option<String> {
    let conditions = pod["status"]["conditions"].as_array()?;
    let refused = |one: &&Value| one["type"] == "PodScheduled" && one["status"] == "False";
    let message = conditions.iter().find(refused)?["message"].as_str()?;
    Some(unplaced(message))
}

/// An admission webhook's message without the webhook's name.
fn bare(why: &str) -> &str {
    why.split_once(" denied the request: ")
        .map_or(why, |(_, why)| why)
}

fn count(pods: &[(&Target, Stage)], which: impl Fn(&Stage) -> bool) -> usize {
    pods.iter().filter(|(_, stage)| which(stage)).count()
}

fn stopped(why: &str, pods: &[(&Target, Stage)]) -> WaitResult {
    WaitResult::Stopped(format!("{why}; {}", progress(pods)))
}

fn progress(pods: &[(&Target, Stage)]) -> String {
    let gone = count(pods, |stage| matches!(stage, Stage::Gone));
    let mut words = format!("{gone} of {} pods evicted", pods.len());
    let held = named(pods, Stage::held);
    let late = named(pods, |stage| match stage {
        Stage::Going(why) if !why.is_empty() => Some(why),
        _ => None,
    });
    for (what, names) in [("blocked", held), ("remaining", late)] {
        if !names.is_empty() {
            words.push_str(&format!(", {what}: {names}"));
        }
    }
    words
}

/// The first pods in a state, each with its reason, and the number of the others.
fn named<'p>(
    pods: &'p [(&Target, Stage)],
    why: impl Fn(&'p Stage) -> Option<&'p String>,
) -> String {
    let all: Vec<String> = pods
        .iter()
        .filter_map(|(pod, stage)| {
            let why = why(stage)?;
            Some(format!("{} ({why})", pod.object.key.name))
        })
        .collect();
    told(&all, NAMED)
}

fn ended(is_drain: bool, pods: &[(&Target, Stage)], took: Duration) -> WaitResult {
    let stay: Vec<String> = pods
        .iter()
        .filter_map(|(pod, stage)| {
            let why = match stage {
                Stage::Gone => return None,
                Stage::Going(why) if why.is_empty() => "still terminating",
                Stage::Going(why) | Stage::Held(why) | Stage::Stays(why) => why,
            };
            Some(format!("{}: {why}", pod.object.key))
        })
        .collect();
    if stay.is_empty() {
        return WaitResult::Reached(match pods.len() {
            0 => "no pod had to be evicted".into(),
            1 => "1 pod was evicted".into(),
            all => format!("all {all} pods were evicted"),
        });
    }
    let words = format!(
        "{}after {} s, {} of {} pods remain: {}",
        if is_drain { "cordoned, but " } else { "" },
        took.as_secs(),
        stay.len(),
        pods.len(),
        stay.join("; ")
    );
    if count(pods, |stage| matches!(stage, Stage::Going(_))) == 0 {
        WaitResult::Failed(words)
    } else {
        WaitResult::Open(words)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::ObjectRef;
    use serde_json::json;

    #[test]
    fn who_is_left_is_named_with_the_reason_that_the_cluster_gives() {
        let of = |name: &str| Target::new(ObjectRef::new("Pod", "vms", name), name, "1");
        let (a, b, c) = (of("a"), of("b"), of("c"));
        let message = "0/3 nodes are available: 1 node(s) were unschedulable, 2 Insufficient cpu. no new claims to deallocate, preemption: 0/3 nodes are available: 3 Preemption is not helpful for scheduling.";
        let pod = json!({"status": {"conditions": [{"type": "PodScheduled", "status": "False", "message": message}]}});
        let why = refusal(&pod).unwrap();
        let stages = [
            (&a, Stage::Gone),
            (&b, Stage::Going(why)),
            (&c, Stage::Going(String::new())),
        ];
        assert_eq!(
            progress(&stages),
            "1 of 3 pods evicted, remaining: b (1 node(s) were unschedulable, 2 Insufficient cpu)"
        );
        let stages = [(&a, Stage::Held("budget".into())), (&b, Stage::Gone)];
        assert_eq!(progress(&stages), "1 of 2 pods evicted, blocked: a (budget)");
    }
}
