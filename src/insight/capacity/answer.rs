//! The result of a what-if simulation.

use super::{Cluster, Level, NodeCapacity};
use crate::domain::{CompactSort, Quantity};

/// The result of simulating a workload request.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Answer {
    /// The overall assessment: the highest level among `reasons`.
    pub level: Level,
    /// Objections, worst first, followed by informational notes.
    pub reasons: Vec<Reason>,
    /// The requests of one replica as the scheduler counts them: CPU in cores and memory in bytes.
    pub each: [Quantity; 2],
    /// The fraction of the cluster's CPU and memory that all replicas request (1.0 = all).
    pub share: [f64; 2],
    /// Every node before and after the deployment.
    pub landings: Vec<Placement>,
    /// The cluster before the deployment.
    pub before: Cluster,
    /// The cluster with the replicas that can be scheduled.
    pub after: Cluster,
    /// Number of replicas that cannot be scheduled.
    pub homeless: usize,
}

/// A node and the number of replicas scheduled on it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Placement {
    /// Number of replicas scheduled on this node.
    pub count: usize,
    /// The node before the deployment.
    pub before: NodeCapacity,
    /// The node after the deployment.
    pub after: NodeCapacity,
}

/// An objection to a workload request, or an informational note.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reason {
    /// The severity; `Ok` for an informational note.
    pub level: Level,
    /// The message.
    pub text: String,
}

impl Answer {
    /// Returns `GO`, `CAUTION` or `NO-GO`.
    pub const fn verdict(&self) -> &'static str {
        match self.level {
            Level::Off | Level::Ok => "GO",
            Level::Warning => "CAUTION",
            Level::Critical => "NO-GO",
        }
    }

    /// Describes the larger of the CPU and memory shares, as in `25 % of the cluster's memory`.
    pub fn consumes(&self) -> String {
        let [cpu, memory] = self.share;
        let (share, resource) = if cpu > memory {
            (cpu, "CPU")
        } else {
            (memory, "memory")
        };
        let percent = share * 100.0;
        if percent < 1.0 {
            format!("less than 1% of the cluster's {resource}")
        } else {
            format!("{percent:.0}% of the cluster's {resource}")
        }
    }

    pub(super) fn add_reason(&mut self, level: Level, text: impl Into<String>) {
        let text = text.into();
        self.level = self.level.max(level);
        self.reasons.push(Reason { level, text });
        self.reasons
            .compact_sort_by_key(|reason| std::cmp::Reverse(reason.level));
    }
}
