//! The episode of a maintenance. It has the reboots of its node, and lasts until what waited for the
//! node has had time to start.

use super::{
    episode::{Episode, is_data_at_risk, lasting, stored_text},
    log::IncidentLog,
};
use crate::{
    domain::{Kind, Node, Object, ObjectRef, Time, counted, distinct, seconds_between},
    insight::{
        diagnosis::causes,
        health::reboot,
        incidents::{Incident, is_bare_cordon},
        maintenance::{Maintenance, Record},
    },
    inventory::Inventory,
};

/// Seconds after its last sighting in which what waited for the node may start.
const START_SECS: i64 = 240;

/// The state of a node whose maintenance is over.
pub(super) struct Aftermath {
    pub is_working: bool,
    /// Whether what does not work yet still has time.
    pub has_time: bool,
    pub text: String,
}

fn works(inventory: &Inventory, object: &ObjectRef) -> Option<bool> {
    match inventory.object(object)? {
        Object::Workload(workload) => Some(workload.ready >= workload.desired),
        Object::Vm(vm) => Some(vm.ready || vm.status == "Stopped"),
        _ => None,
    }
}

impl Episode {
    pub(crate) fn is_maintenance(&self) -> bool {
        self.cause == causes::NODE_MAINTENANCE
    }

    pub(super) fn node<'a>(&self, inventory: &'a Inventory) -> Option<&'a Node> {
        let [_, _, name] = &self.objects[0];
        Some(inventory.nodes.find("", name)?)
    }

    /// Gives it a title that still holds after its end, and the workloads of the pods that it stops.
    pub(super) fn describe_maintenance(&mut self, incident: &Incident, inventory: &Inventory) {
        let record = self.node(inventory).and_then(Record::of);
        let title = format!("maintenance of {}", incident.root.key.name);
        self.title = stored_text(&record.unwrap_or_default().with_reason(&title));
        let workloads = incident.held_up().map(|object| lasting(inventory, object));
        self.tracking.blocked = distinct(workloads).collect();
    }

    /// Whether it is about the cordon with which a maintenance was prepared.
    pub(super) fn has_prepared(&self, maintenance: &Self) -> bool {
        self.objects[0] == maintenance.objects[0]
            && self.noticed <= maintenance.noticed
            && (self.cause == causes::NODE_CORDONED || is_bare_cordon(&self.id))
    }

    fn has_time_to_start(&self, now: Time) -> bool {
        seconds_between(self.seen, now) < START_SECS
    }

    pub(super) fn aftermath(&self, node: &Node, inventory: &Inventory, now: Time) -> Aftermath {
        let pods = inventory.pods_on(node.meta.name());
        let pods = pods.filter(|pod| !pod.is_finished() && pod.meta.deleting.is_none());
        let pods = Vec::from_iter(pods);
        let ready = pods.iter().filter(|pod| pod.is_ready()).count();
        let blocked = self.tracking.blocked.iter();
        let down = blocked.filter(|object| works(inventory, object) == Some(false));
        let down = down.count();
        let all = counted(pods.len(), "pod");
        let is_ready = reboot::ready_since(node).is_some();
        let state = match pods.len() {
            _ if !is_ready => "the node is not ready".into(),
            count if ready < count => format!("{ready} of {all} ready"),
            _ if down > 0 => format!("{} not ready", counted(down, "workload")),
            0 => "the node is ready, and has no pods".into(),
            _ => format!("the node is ready, with {all}"),
        };
        Aftermath {
            is_working: is_ready && ready == pods.len() && down == 0,
            has_time: is_ready && self.has_time_to_start(now),
            text: match self.count {
                0 => state,
                reboots => format!("{}; {state}", counted(reboots, "reboot")),
            },
        }
    }

    /// Whether it is a maintenance that has just ended, and another episode only shows what is starting.
    fn awaits(&self, other: &Self, inventory: &Inventory, now: Time) -> bool {
        let is_over = || {
            let node = self.node(inventory);
            node.is_some_and(|node| !node.unschedulable)
        };
        if !self.is_maintenance() || !self.has_time_to_start(now) || !is_over() {
            return false;
        }
        let [root, subject] = other.objects();
        if root.kind == Kind::Node.as_str() {
            let passing = [
                causes::NODE_CORDONED,
                causes::NODE_RETURNED,
                causes::NODE_CROWDED,
            ];
            return self.involves(&root) && passing.contains(&&*other.cause);
        }
        !other.has_volumes()
            && !is_data_at_risk(&other.cause)
            && (self.involves(&root) || self.involves(&subject))
    }
}

impl IncidentLog {
    /// Whether a new episode is only a part of the end of a maintenance.
    pub(super) fn is_awaited(&self, next: &Episode, inventory: &Inventory, now: Time) -> bool {
        self.open().any(|known| known.awaits(next, inventory, now))
            && self.open().all(|known| known.id != next.id)
    }

    /// Counts the reboots of a node that went down at a time, if that was during its maintenance.
    pub(super) fn note_planned_reboots(&mut self, node: &Node, down: Time, reboots: u32) -> bool {
        let goes_on = Maintenance::of(node).is_some();
        let recorded_end = Record::of(node).and_then(|record| record.ended);
        let is_own = |known: &&mut Episode| {
            known.is_maintenance()
                && known.is_about(&node.reference())
                && known.ended.is_none()
                && known.began <= down
                && (goes_on || known.seen >= down || recorded_end >= Some(down))
        };
        let Some(maintenance) = self.episodes.iter_mut().rfind(is_own) else {
            return false;
        };
        maintenance.count += reboots;
        true
    }
}
