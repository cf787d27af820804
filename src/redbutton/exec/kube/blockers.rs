//! Finds what blocks a deletion: a pod that uses a PVC, or a PVC that is bound to a PV.

use serde_json::Value;

use super::{request::get, status::finalizers};
use crate::{
    domain::Kind,
    redbutton::{KubeWriter, Target, exec::response::Response},
};

/// The finalizers that protect storage in use.
const OF_CLAIMS: &str = "kubernetes.io/pvc-protection";
const OF_VOLUMES: &str = "kubernetes.io/pv-protection";

/// The blocker, worded to follow "held by". `None` if there is none, or it is not known.
pub(super) async fn keeper(writer: &KubeWriter, target: &Target, found: &Value) -> Option<String> {
    if !found["metadata"]["deletionTimestamp"].is_string() {
        return None;
    }
    let finalizers = finalizers(found);
    let key = &target.object.key;
    if *target.object.kind == *Kind::Claim.as_str() && finalizers.contains(&OF_CLAIMS) {
        let place = format!("/api/v1/namespaces/{}/pods", key.namespace);
        let Response::Ok(pods) = writer.send(&get(place), false).await else {
            return None;
        };
        return users(&pods, &key.name).map(|users| format!("{users} (pvc-protection)"));
    }
    if *target.object.kind == *Kind::Volume.as_str() && finalizers.contains(&OF_VOLUMES) {
        let claim = &found["spec"]["claimRef"];
        let bound = found["status"]["phase"] == "Bound";
        let name = claim["name"].as_str().filter(|_| bound)?;
        let namespace = claim["namespace"].as_str().unwrap_or_default();
        return Some(format!("PVC {namespace}/{name} (pv-protection)"));
    }
    None
}

/// The pods that block a PVC's deletion. Unscheduled and terminating pods do not.
fn users(pods: &Value, claim: &str) -> Option<String> {
    let uses = |pod: &&Value| {
        let volumes = pod["spec"]["volumes"].as_array();
        let mut volumes = volumes.into_iter().flatten();
        volumes.any(|one| one["persistentVolumeClaim"]["claimName"] == claim)
    };
    let stays = |pod: &&Value| {
        pod["spec"]["nodeName"].is_string() && pod["metadata"]["deletionTimestamp"].is_null()
    };
    let pods = pods["items"].as_array().into_iter().flatten();
    let keepers: Vec<&Value> = pods.filter(uses).filter(stays).collect();
    let first = keepers.first()?["metadata"]["name"].as_str()?;
    Some(match keepers.len() {
        1 => format!("pod {first}"),
        count => format!("pod {first} and {} more", count - 1),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn pod(name: &str, claim: &str, going: bool) -> Value {
        let mut pod = json!({"metadata": {"name": name}, "spec": {"nodeName": "n1", "volumes": [{"emptyDir": {}}, {"persistentVolumeClaim": {"claimName": claim}}]}});
        if going {
            pod["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
        }
        pod
    }

    #[test]
    fn who_uses_a_claim_keeps_it_unless_he_goes_too() {
        let of = |pods: &[Value]| users(&json!({"items": pods}), "data");
        assert_eq!(of(&[pod("a", "other", false)]), None);
        assert_eq!(of(&[pod("a", "data", true)]), None);
        assert_eq!(of(&[pod("a", "data", false)]), Some("pod a".into()));
        let mut unplaced = pod("a", "data", false);
        unplaced["spec"]["nodeName"] = Value::Null;
        assert_eq!(of(&[unplaced]), None);
        let three = ["a", "b", "c"].map(|name| pod(name, "data", name == "a"));
        assert_eq!(of(&three), Some("pod b and 1 more".into()));
    }
}
