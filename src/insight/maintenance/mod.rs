//! The maintenance of a node, from a confirmed drain until the node is uncordoned.
//!
//! The drain writes a [`Record`] to the node, so that every console and subcommand on any machine
//! knows what was expected. Everything else follows from the objects.

mod progress;
mod record;
mod vms;

pub(crate) use progress::Blocker;
pub(crate) use record::{DrainForecast, Record, workload_name};
pub(crate) use vms::{former_node, vms_to_move_back};

use crate::{
    domain::{ConditionStatus, Conditions, Node, Pod, Time, seconds_between},
    insight::{health::reboot, upgrades::node_update},
    inventory::Inventory,
};

/// Seconds by which the user's clock may differ from the cluster's.
const SKEW_SECONDS: i64 = 120;

/// A maintenance that goes on.
#[derive(Clone, Debug)]
pub(crate) struct Maintenance<'a> {
    pub node: &'a Node,
    pub record: Record,
}

impl<'a> Maintenance<'a> {
    /// `kubectl uncordon` leaves the record behind, which says nothing about a later cordon.
    pub(crate) fn of(node: &'a Node) -> Option<Self> {
        if !node.unschedulable {
            return None;
        }
        let record = Record::of(node)?;
        let is_later_cordon = node_update::cordoned_since(node)
            .is_some_and(|at| seconds_between(record.since, at) > SKEW_SECONDS);
        (record.ended.is_none() && !is_later_cordon).then_some(Self { node, record })
    }

    pub(crate) fn all(inventory: &'a Inventory) -> impl Iterator<Item = Self> {
        inventory.nodes.iter().filter_map(|node| Self::of(node))
    }

    /// Says that the node with this name or label is in maintenance, and why.
    pub(crate) fn title(&self, node: &str) -> String {
        self.record
            .with_reason(&format!("{node} is in maintenance"))
    }

    /// Whether something happened after its start.
    pub(crate) fn covers(&self, at: Option<Time>) -> bool {
        at.is_some_and(|at| seconds_between(at, self.record.since) <= SKEW_SECONDS)
    }

    /// Returns since when the node is not ready. One that failed before the drain is a fault of its own.
    pub(crate) fn down_since(&self) -> Option<Time> {
        let ready = self.node.conditions.as_slice().condition("Ready")?;
        let since = ready.since.time()?;
        (ready.status != ConditionStatus::True && since >= self.record.since).then_some(since)
    }

    /// Whether the node is down, or has only just come back.
    pub(crate) fn is_rebooting(&self, now: Time) -> bool {
        let is_recent = |back: Time| {
            back > self.record.since && seconds_between(back, now) < reboot::RETURN_SECONDS
        };
        self.down_since().is_some() || reboot::ready_since(self.node).is_some_and(is_recent)
    }

    /// Whether the API server goes down with the node.
    pub(crate) fn has_only_api_server(&self, inventory: &Inventory) -> bool {
        let is_control_plane = |node: &Node| {
            let roles = node.roles();
            roles.contains(&"control-plane") || roles.contains(&"master")
        };
        let servers = inventory.nodes.iter().filter(|node| is_control_plane(node));
        is_control_plane(self.node) && servers.count() == 1
    }

    fn hosts(&self, pod: &Pod) -> bool {
        pod.node.as_ref() == Some(self.node.meta.name())
    }

    /// Whether a new pod cannot start, as the dialog has said. A Job that starts meanwhile only waits.
    pub(crate) fn keeps_waiting(&self, inventory: &Inventory, pod: &Pod) -> bool {
        if pod.phase != "Pending" || !self.covers(pod.meta.created.time()) {
            return false;
        }
        let Some(workload) = workload_name(inventory, pod) else {
            return false;
        };
        let forecast = &self.record.forecast;
        let is_job = pod
            .meta
            .controller()
            .is_some_and(|owner| owner.kind == "Job");
        // The scheduler does not get as far as the cordon if, for example, a PVC is missing.
        let scheduled = pod.conditions.as_slice().condition("PodScheduled");
        let meets_cordon = pod.node.is_none()
            && scheduled.is_none_or(|condition| condition.message.contains("unschedulable"));
        forecast.blocked.contains(&workload)
            || meets_cordon && (is_job || forecast.unscheduled.contains(&workload))
    }

    /// Whether the drain or the reboot is why a pod does not work.
    pub(crate) fn explains(&self, inventory: &Inventory, pod: &Pod, now: Time) -> bool {
        if !self.hosts(pod) {
            return self.keeps_waiting(inventory, pod);
        }
        let is_within = |at, limit| seconds_between(at, now) < limit;
        self.down_since().is_some()
            || self.covers(pod.meta.deleting.time())
            || self.covers(reboot::returning_since(inventory, pod, is_within))
    }
}
