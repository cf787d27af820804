//! Decodes the kubelet stats summary: disk usage of PVCs.

use serde::Deserialize;

use crate::{
    domain::{Key, VolumeUsage},
    inventory::Update,
    sources::kube::wire::null,
};

#[derive(Deserialize)]
struct Summary {
    node: NodeStats,
    #[serde(default, deserialize_with = "null")]
    pods: Vec<PodStats>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct NodeStats {
    node_name: String,
}

#[derive(Deserialize)]
struct PodStats {
    #[serde(default, deserialize_with = "null")]
    volume: Vec<VolumeStats>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct VolumeStats {
    #[serde(default)]
    pvc_ref: Option<ClaimRef>,
    // Not `#[serde(flatten)]`, which would first copy every volume of every pod into a tree.
    time: Option<String>,
    available_bytes: Option<u64>,
    capacity_bytes: Option<u64>,
    used_bytes: Option<u64>,
}

#[derive(Deserialize)]
struct ClaimRef {
    name: String,
    namespace: String,
}

/// Converts a kubelet summary to an update. Returns `None` if the text is not a summary.
pub(crate) fn summary_update(text: &str) -> Option<Update> {
    let summary: Summary = serde_json::from_str(text).ok()?;
    let node = summary.node.node_name.into();
    let volumes = summary
        .pods
        .iter()
        .flat_map(|pod| &pod.volume)
        .filter_map(volume)
        .collect();
    Some(Update::NodeFill { node, volumes })
}

fn volume(stats: &VolumeStats) -> Option<VolumeUsage> {
    let claim = stats.pvc_ref.as_ref()?;
    Some(VolumeUsage {
        claim: Key::new(&claim.namespace, &claim.name),
        used: stats.used_bytes?,
        capacity: stats.capacity_bytes.unwrap_or_default(),
        available: stats.available_bytes.unwrap_or_default(),
        at: stats.time.as_deref().and_then(|time| time.parse().ok()),
    })
}
