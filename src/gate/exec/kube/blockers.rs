//! Finds what blocks a deletion: a pod that uses a PVC, or a PVC that is bound to a PV.

use serde_json::Value;

use super::{request::get, status::finalizers};
use crate::{
    domain::Kind,
    gate::{KubeWriter, Target, exec::response::Response},
};

/// The finalizers that protect storage in use.
const PVC_PROTECTION: &str = "kubernetes.io/pvc-protection";
const PV_PROTECTION: &str = "kubernetes.io/pv-protection";

/// The blocker, worded to follow "held by". `None` if there is none, or it is not known.
pub(super) async fn blocker(writer: &KubeWriter, target: &Target, found: &Value) -> Option<String> {
    if !found["metadata"]["deletionTimestamp"].is_string() {
        return None;
    }
    let finalizers = finalizers(found);
    let key = &target.object.key;
    if *target.object.kind == *Kind::Claim.as_str() && finalizers.contains(&PVC_PROTECTION) {
        let pods_path = format!("/api/v1/namespaces/{}/pods", key.namespace);
        let Response::Ok(pods) = writer.send(&get(pods_path), false).await else {
            return None;
        };
        return blocking_pods(&pods, &key.name).map(|users| format!("{users} (pvc-protection)"));
    }
    if *target.object.kind == *Kind::Volume.as_str() && finalizers.contains(&PV_PROTECTION) {
        let claim = &found["spec"]["claimRef"];
        let bound = found["status"]["phase"] == "Bound";
        if !bound {
            return None;
        }
        let name = claim["name"].as_str()?;
        let namespace = claim["namespace"].as_str().unwrap_or_default();
        return Some(format!("PVC {namespace}/{name} (pv-protection)"));
    }
    None
}

/// The pods that block a PVC's deletion. Unscheduled and terminating pods do not.
fn blocking_pods(pods: &Value, claim: &str) -> Option<String> {
    let uses = |pod: &&Value| {
        let volumes = pod["spec"]["volumes"].as_array();
        let mut volumes = volumes.into_iter().flatten();
        volumes.any(|volume| volume["persistentVolumeClaim"]["claimName"] == claim)
    };
    let is_active = |pod: &&Value| {
        pod["spec"]["nodeName"].is_string() && pod["metadata"]["deletionTimestamp"].is_null()
    };
    let pods = pods["items"].as_array().into_iter().flatten();
    let blockers: Vec<&Value> = pods.filter(uses).filter(is_active).collect();
    let first = blockers.first()?["metadata"]["name"].as_str()?;
    Some(match blockers.len() {
        1 => format!("pod {first}"),
        count => format!("pod {first} and {} more", count - 1),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn pod(name: &str, claim: &str, terminating: bool) -> Value {
        let mut pod = json!({"metadata": {"name": name}, "spec": {"nodeName": "n1", "volumes": [{"emptyDir": {}}, {"persistentVolumeClaim": {"claimName": claim}}]}});
        if terminating {
            pod["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
        }
        pod
    }

    #[test]
    fn only_scheduled_pods_that_are_not_terminating_block_a_pvc() {
        let blockers = |pods: &[Value]| blocking_pods(&json!({"items": pods}), "data");
        assert_eq!(blockers(&[pod("a", "other", false)]), None);
        assert_eq!(blockers(&[pod("a", "data", true)]), None);
        assert_eq!(blockers(&[pod("a", "data", false)]), Some("pod a".into()));
        let mut unscheduled = pod("a", "data", false);
        unscheduled["spec"]["nodeName"] = Value::Null;
        assert_eq!(blockers(&[unscheduled]), None);
        let three = ["a", "b", "c"].map(|name| pod(name, "data", name == "a"));
        assert_eq!(blockers(&three), Some("pod b and 1 more".into()));
    }
}
