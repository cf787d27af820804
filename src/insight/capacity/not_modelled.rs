//! The limits of the scheduler model, and which of them apply to given pods.
//!
//! Beyond those that the output names, the model leaves out scheduler extenders, the scheduler's exact
//! scores, in-place resizes in progress, `host-passthrough` CPUs, the kubelet's CPU and topology managers
//! and cluster autoscalers. A webhook that runs is expected to admit a replacement as it did the pod.

use std::collections::BTreeMap;

use super::{attach_limits, webhooks};
use crate::{
    domain::{CompactSort, Freshness, Kind, Pod, join_truncated},
    inventory::Inventory,
};

/// Scheduling constraints that apply on any cluster and are not modelled.
pub(crate) const NOT_MODELLED: [&str; 2] = ["storage for new PVCs", "custom scheduler profiles"];

/// Returns the constraints that could keep these pods from being scheduled and were not checked.
pub(super) fn of<'a>(inventory: &'a Inventory, pods: impl Iterator<Item = &'a Pod>) -> Vec<String> {
    let pods = Vec::from_iter(pods);
    let mut names: BTreeMap<String, Vec<String>> = BTreeMap::new();
    let mut add =
        |gap: String, pod: &Pod| names.entry(gap).or_default().push(pod.meta.key.to_string());
    for pod in &pods {
        gaps(inventory, pod).for_each(|gap| add(gap.into(), pod));
    }
    for pod in attach_limits::may_stop(inventory, &pods) {
        add("volume attach limits".into(), pod);
    }
    for (hook, pod) in webhooks::unanswered(inventory, &pods) {
        add(
            format!("admission by webhook {hook}, which is left without a ready pod"),
            pod,
        );
    }
    let lines = names.into_iter().map(|(gap, mut names)| {
        names.compact_sort();
        names.dedup();
        format!("{gap} ({})", join_truncated(&names, 2))
    });
    let mut lines: Vec<String> = lines.collect();
    if !matches!(
        inventory.freshness(Kind::Pod),
        Freshness::Live(_) | Freshness::Stale { .. }
    ) {
        lines.push("the requests of pods that could not be read".into());
    }
    if inventory.nodes.is_empty() {
        lines.push("nodes, which could not be read".into());
    }
    lines.extend(inventory.dump_gap());
    lines
}

fn gaps(inventory: &Inventory, pod: &Pod) -> impl Iterator<Item = &'static str> {
    let spec = &pod.spec;
    let lacks_volume = spec.claims().any(|name| {
        let claim = inventory.claims.find(pod.meta.namespace(), name);
        claim.is_none_or(|claim| inventory.volumes.find("", &claim.volume).is_none())
    });
    let mut terms = spec
        .affinity
        .pod_required
        .iter()
        .chain(&spec.affinity.anti_required);
    let lacks_namespaces = inventory.namespaces.is_empty()
        && terms.any(|term| {
            term.namespace_selector
                .as_ref()
                .is_some_and(|requirements| !requirements.is_empty())
        });
    let gaps = [
        (
            !matches!(&*spec.scheduler, "" | "default-scheduler"),
            "the rules of another scheduler",
        ),
        (spec.has_resource_claims, "devices from ResourceClaims"),
        (lacks_volume, "node affinity of PVs that are not known"),
        (
            lacks_namespaces,
            "labels of namespaces that could not be read",
        ),
        (
            pod.meta.runs_vm() && inventory.vmi_of(pod).is_none(),
            "CPU model of VMs that could not be read",
        ),
    ];
    gaps.into_iter()
        .filter_map(|(applies, gap)| applies.then_some(gap))
}
