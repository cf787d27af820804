//! The source and the span of a trend.

use crate::{
    domain::{Time, seconds_between},
    inventory::Inventory,
    text::age,
};

/// Seconds within which a kubelet measures each mounted volume again.
const SAMPLE_SECS: i64 = 120;

/// Returns ` (5m ago)` for a kubelet's sample that should have been followed by another, and else nothing.
pub(crate) fn age_remark(at: Option<Time>, now: Time) -> String {
    match at {
        Some(at) if seconds_between(at, now) > SAMPLE_SECS => {
            format!(" ({} ago)", age(Some(at), now))
        }
        _ => String::new(),
    }
}

/// Returns `usage sampled 5m ago` if the CPU and memory of the nodes and pods are that old. They are
/// sampled together.
pub(crate) fn old_usage(inventory: &Inventory, now: Time) -> Option<String> {
    let samples = inventory.node_usage.values();
    let oldest = samples.filter_map(|usage| usage.at).min()?;
    (seconds_between(oldest, now) > SAMPLE_SECS)
        .then(|| format!("usage sampled {} ago", age(Some(oldest), now)))
}

/// The samples that a trend rests on, with the time of the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Basis {
    Prometheus(Time),
    Own(Time),
}

impl Basis {
    pub(crate) const fn since(self) -> Time {
        match self {
            Self::Prometheus(since) | Self::Own(since) => since,
        }
    }

    /// Returns the name of the source in machine-readable output.
    pub(crate) const fn source(self) -> &'static str {
        match self {
            Self::Prometheus(_) => "prometheus",
            Self::Own(_) => "own",
        }
    }

    /// Returns `Prometheus, last 7d` or `measured here, last 30m`.
    pub(crate) fn describe(self, now: Time) -> String {
        match self {
            Self::Prometheus(since) => format!("Prometheus, last {}", age(Some(since), now)),
            Self::Own(since) => format!("measured here, last {}", age(Some(since), now)),
        }
    }

    /// Describes several at once: each source with its oldest sample.
    pub(crate) fn describe_all(all: impl Iterator<Item = Self> + Clone, now: Time) -> String {
        let oldest = |is_own: bool| {
            let of_source = all
                .clone()
                .filter(|basis| matches!(basis, Self::Own(_)) == is_own);
            Some(of_source.min_by_key(|basis| basis.since())?.describe(now))
        };
        let sources: Vec<String> = [false, true].into_iter().filter_map(oldest).collect();
        sources.join("; ")
    }
}
