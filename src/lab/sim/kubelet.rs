//! The simulated kubelets, which start, crash and stop containers.

use std::collections::BTreeSet;

use jiff::{Span, Timestamp};
use serde_json::{Value, json};

use super::democratic_csi;
use crate::lab::{
    objects::{event, list, stamp, text},
    scenario::faults::{Crash, crash_of},
    world::World,
};

/// The initial and maximum restart back-off in seconds. It doubles after each crash.
const BACK_OFF: [i64; 2] = [10, 300];
/// Seconds that a pod takes to terminate.
const TERMINATION_SECONDS: i64 = 2;
/// Seconds that a failing container runs before it exits.
const CRASH_AFTER_SECONDS: i64 = 4;
/// Seconds after which a kubelet renews its lease.
const RENEW: i64 = 10;

/// Runs one step of all kubelets.
pub(super) fn tick(world: &World, at: Timestamp) {
    let faulty = world.faulty_namespaces();
    for pod in world.shared("Pod", |pod| has_work(pod, &faulty)) {
        kubelet(world, &pod, at);
    }
    let due = |lease: &Value| {
        let last: Option<Timestamp> = text(lease, "/spec/renewTime").parse().ok();
        last.is_none_or(|last| at.as_second() - last.as_second() >= RENEW)
    };
    for lease in world.matching("Lease", due) {
        let namespace = text(&lease, "/metadata/namespace");
        let name = text(&lease, "/metadata/name");
        world.edit("Lease", namespace, name, |stored| {
            stored["spec"]["renewTime"] = json!(at.strftime("%Y-%m-%dT%H:%M:%S.%6fZ").to_string());
        });
    }
}

/// Whether a pod is ready.
pub(super) fn is_ready(pod: &Value) -> bool {
    pod["status"]["conditions"]
        .as_array()
        .into_iter()
        .flatten()
        .any(|condition| condition["type"] == "Ready" && condition["status"] == "True")
}

/// Returns the fault that affects a pod's controller.
fn fault_of(world: &World, pod: &Value) -> Option<String> {
    let namespace = text(pod, "/metadata/namespace");
    // Only what identifies the owner and its own owner is copied.
    let owner = |object: &Value| {
        let owner = &object["metadata"]["ownerReferences"][0];
        world.read(text(owner, "/kind"), namespace, text(owner, "/name"), |found| {
            let name = &found["metadata"]["name"];
let owners = &found["metadata"]["ownerReferences"];
            json!({"kind": found["kind"], "metadata": {"namespace": namespace, "name": name, "ownerReferences": owners}})
        })
    };
    let controller = owner(pod)?;
    // A ReplicaSet has the fault of its Deployment.
    world.fault(&owner(&controller).unwrap_or(controller))
}

/// Returns whether the kubelet may have work to do for a pod. A ready pod is affected only by a
/// fault of its controller.
fn has_work(pod: &Value, faulty_namespaces: &BTreeSet<String>) -> bool {
    !pod["metadata"]["deletionTimestamp"].is_null()
        || !pod["metadata"]["ownerReferences"].is_null()
            && faulty_namespaces.contains(text(pod, "/metadata/namespace"))
        || !is_ready(pod)
}

/// Runs one kubelet step for a pod: starts or crashes its containers, or removes it if it was
/// deleted.
fn kubelet(world: &World, pod: &Value, at: Timestamp) {
    let namespace = text(pod, "/metadata/namespace");
    let name = text(pod, "/metadata/name");
    if let Ok(since) = text(pod, "/metadata/deletionTimestamp").parse::<Timestamp>() {
        if at.as_second() - since.as_second() >= TERMINATION_SECONDS
            && let Some(kind) = crate::lab::kube::kinds::of_kind("Pod")
        {
            world.remove(kind, namespace, name);
        }
        return;
    }
    if pod["spec"]["nodeName"].is_null()
        || matches!(text(pod, "/status/phase"), "Succeeded" | "Failed")
    {
        return;
    }
    match fault_of(world, pod).and_then(|fault| crash_of(&fault)) {
        None => run(world, pod, at),
        Some(crash) => fail(world, pod, crash, at),
    }
}

fn first_container(pod: &Value) -> (&str, &str) {
    (
        text(pod, "/spec/containers/0/name"),
        text(pod, "/spec/containers/0/image"),
    )
}

fn conditions(ready: bool, at: &str) -> Value {
    let status = if ready { "True" } else { "False" };
    let mut ready_condition = json!({"type": "Ready", "status": status, "lastTransitionTime": at});
    if !ready {
        ready_condition["reason"] = json!("ContainersNotReady");
        ready_condition["message"] = json!("containers with unready status");
    }
    json!([{"type": "PodScheduled", "status": "True", "lastTransitionTime": at}, {"type": "Initialized", "status": "True", "lastTransitionTime": at}, {"type": "ContainersReady", "status": status, "lastTransitionTime": at}, ready_condition])
}

/// Returns a pod IP that depends only on the name.
fn address(name: &str) -> String {
    let hash = crate::lab::world::digest(name);
    format!("10.128.{}.{}", hash % 4, 10 + hash / 4 % 240)
}

fn run(world: &World, pod: &Value, at: Timestamp) {
    if is_ready(pod) {
        return;
    }
    let namespace = text(pod, "/metadata/namespace");
    let name = text(pod, "/metadata/name");
    let time = stamp(at);
    let before = &pod["status"]["containerStatuses"][0];
    let has_crashed = before["state"]["waiting"]["reason"] == "CrashLoopBackOff";
    let restarts = before["restartCount"].as_i64().unwrap_or(0) + i64::from(has_crashed);
    let address = address(name);
    let node = world.find("Node", "", text(pod, "/spec/nodeName"));
    let host = node.map_or(Value::Null, |node| {
        node["status"]["addresses"][0]["address"].clone()
    });
    world.edit("Pod", namespace, name, |pod| {
        let last = pod["status"]["containerStatuses"][0]["lastState"].clone();
        let statuses: Vec<Value> = pod["spec"]["containers"].as_array().into_iter().flatten().map(|container| json!({"name": container["name"], "image": container["image"], "imageID": container["image"], "ready": true, "started": true, "restartCount": restarts, "state": {"running": {"startedAt": time}}, "lastState": if last.is_null() { json!({}) } else { last.clone() }})).collect();
        pod["status"] = json!({"phase": "Running", "qosClass": "Burstable", "podIP": address, "podIPs": [{"ip": address}], "hostIP": host, "startTime": time, "conditions": conditions(true, &time), "containerStatuses": statuses});
        let sidecars: Vec<Value> = native_sidecars(pod).map(|container| running(container, &time)).collect();
        if !sidecars.is_empty() {
            pod["status"]["initContainerStatuses"] = json!(sidecars);
        }
    });
    let (container, image) = first_container(pod);
    event(
        world,
        pod,
        false,
        "Pulled",
        &format!("Container image \"{image}\" already present on machine"),
        at,
    );
    event(
        world,
        pod,
        false,
        "Started",
        &format!("Started container {container}"),
        at,
    );
    if democratic_csi::runs_in(pod) {
        return democratic_csi::start(world, pod, at);
    }
    for spec in list(pod, "/spec/containers")
        .iter()
        .chain(native_sidecars(pod))
    {
        let container = text(spec, "/name");
        let log = format!("{time} {container} starting\n{time} {container} is ready to serve\n");
        world.set_log(namespace, name, container, false, &log);
    }
}

fn native_sidecars(pod: &Value) -> impl Iterator<Item = &Value> {
    let all = list(pod, "/spec/initContainers").iter();
    all.filter(|container| container["restartPolicy"] == "Always")
}

fn running(container: &Value, since: &str) -> Value {
    json!({"name": container["name"], "image": container["image"], "imageID": container["image"], "ready": true, "started": true, "restartCount": 0, "state": {"running": {"startedAt": since}}, "lastState": {}})
}

/// Whether a pod's fault affects a container: the first one, and all CSI sidecars.
fn is_affected(pod: &Value, container: &Value) -> bool {
    let (first, _) = first_container(pod);
    container["name"] == first || democratic_csi::is_sidecar(container)
}

/// Returns a pod's container statuses. `failing` gives that of an affected one from its name and image.
fn statuses_with_failure(pod: &Value, failing: impl Fn(&str, &str) -> Value, since: &str) -> Value {
    let status = |container: &Value| {
        if is_affected(pod, container) {
            failing(text(container, "/name"), text(container, "/image"))
        } else {
            running(container, since)
        }
    };
    list(pod, "/spec/containers").iter().map(status).collect()
}

fn fail(world: &World, pod: &Value, crash: &Crash, at: Timestamp) {
    match crash {
        Crash::Exit { code, reason, log } => exit(world, pod, (*code, reason, log), at),
        Crash::Wait {
            reason,
            message,
            event,
        } => wait(world, pod, (reason, message, event), at),
    }
}

/// Restarts the container and lets it exit again once its back-off has elapsed.
fn exit(world: &World, pod: &Value, (code, reason, log): (i64, &str, &str), at: Timestamp) {
    let namespace = text(pod, "/metadata/namespace");
    let name = text(pod, "/metadata/name");
    let (container, _) = first_container(pod);
    let status = &pod["status"]["containerStatuses"][0];
    let restarts = status["restartCount"].as_i64().unwrap_or(0);
    let pause = BACK_OFF[0]
        .checked_shl(u32::try_from(restarts.clamp(0, 8)).unwrap_or_default())
        .map_or(BACK_OFF[1], |pause| pause.min(BACK_OFF[1]));
    let last: Option<Timestamp> = text(status, "/lastState/terminated/finishedAt")
        .parse()
        .ok();
    let due = last.is_none_or(|last| at.as_second() - last.as_second() >= pause);
    if !due && text(status, "/state/waiting/reason") == "CrashLoopBackOff" {
        return;
    }
    let ended = stamp(at);
    let began = stamp(
        at.checked_sub(Span::new().seconds(CRASH_AFTER_SECONDS))
            .unwrap_or(at),
    );
    let uid = text(pod, "/metadata/uid");
    let since = match text(pod, "/status/startTime") {
        "" => ended.as_str(),
        since => since,
    };
    let failing = |container: &str, image: &str| {
        let message = format!(
            "back-off 5m0s restarting failed container={container} pod={name}_{namespace}({uid})"
        );
        json!({"name": container, "image": image, "imageID": image, "ready": false, "started": false, "restartCount": restarts + 1, "state": {"waiting": {"reason": "CrashLoopBackOff", "message": message}}, "lastState": {"terminated": {"exitCode": code, "reason": reason, "startedAt": began, "finishedAt": ended}}})
    };
    // Keep the time at which the pod first became unready.
    let unready = if is_ready(pod) || pod["status"]["conditions"].is_null() {
        conditions(false, &ended)
    } else {
        pod["status"]["conditions"].clone()
    };
    world.edit("Pod", namespace, name, |stored| {
        stored["status"] = json!({"phase": "Running", "qosClass": "Burstable", "podIP": address(name), "podIPs": [{"ip": address(name)}], "startTime": since, "conditions": unready, "containerStatuses": statuses_with_failure(pod, failing, since)});
    });
    let log = log.replace("{klog}", &democratic_csi::klog_header(at));
    for failed in list(pod, "/spec/containers")
        .iter()
        .filter(|own| is_affected(pod, own))
    {
        for previous in [true, false] {
            world.set_log(namespace, name, text(failed, "/name"), previous, &log);
        }
    }
    if democratic_csi::runs_in(pod) {
        democratic_csi::fail_probe(world, pod, at);
    }
    event(
        world,
        pod,
        true,
        "BackOff",
        &format!(
            "Back-off restarting failed container {container} in pod {name}_{namespace}({uid})"
        ),
        at,
    );
}

/// Keeps the container in the waiting state.
fn wait(
    world: &World,
    pod: &Value,
    (reason, message, event_message): (&str, &str, &str),
    at: Timestamp,
) {
    let (_, image) = first_container(pod);
    if text(pod, "/status/containerStatuses/0/state/waiting/reason") == reason {
        return;
    }
    let time = stamp(at);
    let message = message.replace("{image}", image);
    let tag = image.rsplit_once(':').map_or("latest", |(_, tag)| tag);
    let failing = |container: &str, image: &str| json!({"name": container, "image": image, "imageID": "", "ready": false, "started": false, "restartCount": 0, "state": {"waiting": {"reason": reason, "message": message}}, "lastState": {}});
    let namespace = text(pod, "/metadata/namespace");
    let name = text(pod, "/metadata/name");
    world.edit("Pod", namespace, name, |stored| {
        stored["status"] = json!({"phase": "Pending", "qosClass": "Burstable", "startTime": time, "conditions": conditions(false, &time), "containerStatuses": statuses_with_failure(pod, failing, &time)});
    });
    event(
        world,
        pod,
        true,
        "Failed",
        &event_message
            .replace("{image}", image)
            .replace("{tag}", tag),
        at,
    );
}
