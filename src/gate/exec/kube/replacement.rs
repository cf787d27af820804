//! Waits for the pod that replaces a deleted one.

use std::time::Duration;

use crate::{
    domain::{Kind, ObjectRef},
    gate::{
        KubeWriter, Target,
        exec::{response::Response, wait::Progress},
    },
};

/// The time after which a replacement is reported as not ready.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The controller that recreates a pod, if it has one.
pub(in crate::gate) async fn controller_of(writer: &KubeWriter, pod: &Target) -> Option<ObjectRef> {
    let Response::Ok(found) = writer.read(&pod.object).await else {
        return None;
    };
    let mut owners = found["metadata"]["ownerReferences"].as_array()?.iter();
    let owner = owners.find(|owner| owner["controller"] == true)?;
    let kind = Kind::parse(owner["kind"].as_str()?)?;
    let recreates = matches!(kind, Kind::ReplicaSet | Kind::StatefulSet | Kind::DaemonSet);
    let namespace = &pod.object.key.namespace;
    recreates.then_some(ObjectRef::new(
        kind.as_str(),
        namespace,
        owner["name"].as_str()?,
    ))
}

/// Waits until a workload has all its pods ready. The result is worded to follow the report on the old pod.
pub(in crate::gate) async fn wait_for_replacement(
    writer: &KubeWriter,
    controller: &ObjectRef,
) -> Result<String, String> {
    let read = || async {
        let Response::Ok(found) = writer.read(controller).await else {
            return Progress::Done(String::new());
        };
        let count = |path: &str| found.pointer(path).and_then(serde_json::Value::as_i64);
        let wanted = count("/spec/replicas").or_else(|| count("/status/desiredNumberScheduled"));
        let ready = count("/status/readyReplicas").or_else(|| count("/status/numberReady"));
        let wanted = wanted.unwrap_or(0);
        let ready = ready.unwrap_or(0);
        if wanted == 0 {
            return Progress::Done(String::new());
        }
        if ready >= wanted {
            return Progress::Done(". A new pod is running".into());
        }
        Progress::Running(format!(
            ". Its replacement is not ready: {ready} of {wanted} pods are ready"
        ))
    };
    let replaced = writer.wait(TIMEOUT).until(read).await;
    replaced.map_err(|unfinished| unfinished.state)
}
