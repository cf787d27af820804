//! The peak memory use of a container, as evidence for its new limit.

use super::failing::container_of;
use crate::{
    domain::{ObjectRef, PeakMemory, Quantity, Text, Time},
    fix::edits::target::declared_object,
    insight::diagnosis::{Cause, causes},
    inventory::Inventory,
    text::age,
};

const MIB: i64 = 1 << 20;
/// A limit that is derived from a peak is a multiple of this.
const GRAIN: i64 = 64 * MIB;
/// The random suffix of a generated name.
const SUFFIX: &str = "[a-z0-9]{5}";
/// The hash of a pod template. It has no vowels, which tells it from the rest of a longer name.
const TEMPLATE_HASH: &str = "[0-9b-df-hj-np-tv-xz]{1,10}";

/// The container whose peak a fix needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PeakQuery {
    pub namespace: Text,
    /// A regular expression for the whole names of the workload's present and former pods.
    pub pods: String,
    pub container: Text,
}

/// What Prometheus answered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Peak {
    /// There is no Prometheus, or the fix needs no peak.
    NotAsked,
    Failed(String),
    NoSamples,
    Found(PeakMemory),
}

/// Returns what to ask Prometheus before the fix for a cause is proposed.
pub(crate) fn peak_query(
    inventory: &Inventory,
    cause: &Cause,
    named: Option<&str>,
) -> Option<PeakQuery> {
    if !matches!(
        &*cause.runbook,
        causes::OOM_KILLED | causes::HEAP_EXHAUSTED | causes::OUT_OF_MEMORY_REPORTED
    ) {
        return None;
    }
    let (pod, container) = container_of(inventory, cause, named)?;
    Some(PeakQuery {
        namespace: pod.meta.namespace().clone(),
        pods: pod_names(&declared_object(inventory, &cause.object), pod.meta.name()),
        container: container.name.clone(),
    })
}

fn pod_names(workload: &ObjectRef, pod: &str) -> String {
    // A dot is the only character of a name that is special.
    let literal = |name: &str| name.replace('.', "[.]");
    let name = literal(&workload.key.name);
    // A long name is cut before the suffix is added, so the failing pod shows the stem.
    let stem = literal(pod.get(..pod.len().saturating_sub(5)).unwrap_or(pod));
    match &*workload.kind {
        "Deployment" | "Rollout" => format!("({name}-{TEMPLATE_HASH}-|{stem}){SUFFIX}"),
        "CronJob" | "DeploymentConfig" => format!("({name}-[0-9]+-|{stem}){SUFFIX}"),
        "DaemonSet" | "Job" | "ReplicaSet" => format!("{stem}{SUFFIX}"),
        "StatefulSet" => format!("{name}-[0-9]+"),
        _ => literal(pod),
    }
}

impl Peak {
    /// Returns the peak if it is clearly above the limit, and so was reached under a higher one.
    fn above(&self, limit: Quantity) -> Option<i64> {
        let Self::Found(peak) = self else {
            return None;
        };
        let bytes = i64::try_from(peak.bytes).ok()?;
        (bytes - limit.value() > limit.value() / 20).then_some(bytes)
    }

    /// Returns the limit that the peak calls for, and how it follows. A peak within the limit gives
    /// none, because the limit capped it.
    pub(super) fn new_limit(&self, limit: Quantity) -> Option<(Quantity, String)> {
        let peak = self.above(limit)?;
        let wanted = peak.saturating_add(peak / 4 + GRAIN - 1) / GRAIN * GRAIN;
        let basis = "that peak plus a quarter, rounded up";
        Some((Quantity::whole(wanted), basis.into()))
    }

    /// Returns the sentence that quotes the peak, or says why there is none.
    pub(super) fn describe(&self, limit: Quantity, now: Time) -> Option<String> {
        Some(match self {
            Self::NotAsked => return None,
            Self::Failed(reason) => {
                format!("Its peak is unknown, because Prometheus could not be read: {reason}.")
            }
            Self::NoSamples => "Prometheus has no samples of its memory use.".into(),
            Self::Found(peak) => format!(
                "Prometheus saw a peak of {}Mi in the last {}{}.",
                peak.bytes >> 20,
                age(Some(peak.since), now),
                match self.above(limit) {
                    Some(_) => ", which is more than this limit allows",
                    None =>
                        ", which is only a lower bound: the limit caps it, and scrapes miss spikes",
                }
            ),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pod_names_match_former_pods_but_not_other_workloads() {
        for (kind, pod, former, other) in [
            (
                "Deployment",
                "web-7d9c5b-x2x9q",
                "web-66f4d8c7b9-k8s7p",
                "web-worker-k8s7p",
            ),
            ("StatefulSet", "web-0", "web-12", "web-db-0"),
            ("DaemonSet", "web-x2x9q", "web-k8s7p", "web-7d9c5b-x2x9q"),
            (
                "CronJob",
                "web-2911-x2x9q",
                "web-2910-k8s7p",
                "web-db-2910-k8s7p",
            ),
            ("Pod", "web.a", "web.a", "web-a"),
        ] {
            let names = pod_names(&ObjectRef::new(kind, "shop", "web"), pod);
            let names = regex::Regex::new(&format!("^(?:{names})$")).unwrap();
            let matched = [pod, former, other].map(|name| names.is_match(name));
            assert_eq!(matched, [true, true, false], "{kind}");
        }
    }
}
