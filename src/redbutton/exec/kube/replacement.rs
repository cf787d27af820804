//! The pod that takes the place of one that went.

use std::time::{Duration, Instant};

use crate::{
    domain::{Kind, ObjectRef},
    redbutton::{KubeWriter, Target, exec::response::Response},
};

/// Time between two looks.
const LOOK: Duration = Duration::from_millis(500);
/// A new pod that is not ready after this is said not to be.
const LONGEST: Duration = Duration::from_secs(60);

/// The workload that makes a pod anew; nothing where none does.
pub(in crate::redbutton) async fn maker(writer: &KubeWriter, pod: &Target) -> Option<ObjectRef> {
    let Response::Ok(found) = writer.read(&pod.object).await else {
        return None;
    };
    let mut owners = found["metadata"]["ownerReferences"].as_array()?.iter();
    let owner = owners.find(|owner| owner["controller"] == true)?;
    let kind = Kind::parse(owner["kind"].as_str()?)?;
    let makes = matches!(kind, Kind::ReplicaSet | Kind::StatefulSet | Kind::DaemonSet);
    let namespace = &pod.object.key.namespace;
    makes.then_some(ObjectRef::new(
        kind.as_str(),
        namespace,
        owner["name"].as_str()?,
    ))
}

/// Waits for a while until a workload has as many ready pods as it wants; says whether it has, to be read
/// behind the end of the old pod.
pub(super) async fn replacement(writer: &KubeWriter, maker: &ObjectRef) -> String {
    let longest = writer.bound(LONGEST);
    let begun = Instant::now();
    loop {
        let Response::Ok(found) = writer.read(maker).await else {
            return String::new();
        };
        let count = |path: &str| found.pointer(path).and_then(serde_json::Value::as_i64);
        let wanted = count("/spec/replicas").or_else(|| count("/status/desiredNumberScheduled"));
        let ready = count("/status/readyReplicas").or_else(|| count("/status/numberReady"));
        let (wanted, ready) = (wanted.unwrap_or(0), ready.unwrap_or(0));
        if wanted == 0 {
            return String::new();
        }
        if ready >= wanted {
            return ", and a new pod runs".into();
        }
        if begun.elapsed() >= longest || writer.stop.is_asked() {
            return format!(", but its replacement is not ready: {ready} of {wanted} are");
        }
        tokio::time::sleep(LOOK).await;
    }
}
