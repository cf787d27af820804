//! The peak memory use of a container, as evidence for its new limit.

use super::failing::container_of;
use crate::{
    domain::{Compute, PeakMemory, Quantity, Text, Time},
    fix::edits::target::declared_object,
    insight::{
        capacity::review::{pod_names, with_headroom},
        diagnosis::{Cause, causes},
    },
    inventory::Inventory,
    text::age,
};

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
        let peak = Quantity::whole(self.above(limit)?);
        let basis = "that peak plus a quarter, rounded up";
        Some((with_headroom(Compute::Memory, peak), basis.into()))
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
