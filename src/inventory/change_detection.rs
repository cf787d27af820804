//! Detects whether an update changes anything. Sources often report unchanged state, and that must
//! not trigger a redraw or a diagnosis.

use super::{Inventory, ObjectChange, SourceState, SourceStatus, Update};
use crate::domain::{
    ContainerState, ContainerStatus, Custom, Freshness, Kind, Node, NodeUsage, Object, Pod,
    PveState, Text, VolumeUsage,
};

/// No rule distinguishes counts of events or restarts above this.
const RECURRING_COUNT: i32 = 6;

/// An event that recurs after this many seconds had stopped in between, so it counts as a change.
const RECURRENCE_GAP_SECS: i64 = 600;

/// The effect of an update on the inventory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UpdateEffect {
    /// Only a last-contact time changed.
    None,
    /// A recurring event occurred again, a node sent a heartbeat, or an autoscaler measured the load.
    Repeats,
    /// A container crashed again in the same way. Only its log may say something new.
    SameCrash,
    /// Only usage figures changed.
    Usage,
    /// Something changed that a diagnosis may depend on.
    Facts,
}

impl UpdateEffect {
    fn facts_unless(same: bool) -> Self {
        if same { Self::None } else { Self::Facts }
    }

    fn usage_unless(same: bool) -> Self {
        if same { Self::None } else { Self::Usage }
    }
}

/// Returns the effect that `update` will have on `inventory`. Call it before applying the update.
pub(super) fn effect_of(inventory: &Inventory, update: &Update) -> UpdateEffect {
    match update {
        Update::Source(id, status) => UpdateEffect::facts_unless(
            inventory
                .sources
                .get(id)
                .is_some_and(|old| same_status(old, status)),
        ),
        Update::Identity(identity) => UpdateEffect::facts_unless(*inventory.identity == *identity),
        Update::Freshness(kind, new) => {
            UpdateEffect::facts_unless(same_freshness(inventory.freshness(*kind), new))
        }
        Update::Changes(changes) if changes.is_empty() => UpdateEffect::None,
        Update::Changes(changes) => {
            let all = |test: fn(&Inventory, &Object) -> bool| {
                changes.iter().all(|change| match change {
                    ObjectChange::Put(object) => test(inventory, object),
                    _ => false,
                })
            };
            if all(Inventory::is_repeat) {
                UpdateEffect::Repeats
            } else if all(Inventory::is_same_crash) {
                UpdateEffect::SameCrash
            } else {
                UpdateEffect::Facts
            }
        }
        Update::Listed { .. }
        | Update::AppsListed { .. }
        | Update::ProxmoxDetails(..)
        | Update::SealingKeys(_) => UpdateEffect::Facts,
        Update::Timeout(_) => UpdateEffect::None,
        Update::PodRows(_) => {
            UpdateEffect::facts_unless(inventory.freshness(Kind::Pod).is_complete())
        }
        Update::NodeUsage(usage) => UpdateEffect::usage_unless(
            usage.len() == inventory.node_usage.len()
                && usage.iter().all(|row| same_node_usage(inventory, row)),
        ),
        Update::PodUsage(usage) => UpdateEffect::usage_unless(*inventory.pod_usage == *usage),
        Update::NodeFill { node, volumes } => UpdateEffect::usage_unless(
            inventory.measured_nodes.contains(node)
                && volumes.iter().all(|row| same_volume_usage(inventory, row)),
        ),
        Update::Proxmox(name, state) => match inventory.proxmox.get(name) {
            Some(old) if old == state => UpdateEffect::None,
            Some(old) if same_pve_status(old, state) => UpdateEffect::Usage,
            _ => UpdateEffect::Facts,
        },
        Update::Probes(probes) => UpdateEffect::facts_unless(*inventory.probes == *probes),
    }
}

pub(super) fn same_status(old: &SourceStatus, new: &SourceStatus) -> bool {
    let same_state = match (&old.state, &new.state) {
        (SourceState::Live(_), SourceState::Live(_)) => true,
        (SourceState::Limited { why: old, .. }, SourceState::Limited { why: new, .. }) => {
            old == new
        }
        (old, new) => old == new,
    };
    same_state && old.version == new.version && old.address == new.address
}

fn same_freshness(old: &Freshness, new: &Freshness) -> bool {
    match (old, new) {
        (Freshness::Live(_), Freshness::Live(_)) => true,
        (old, new) => old == new,
    }
}

fn same_node_usage(inventory: &Inventory, row: &NodeUsage) -> bool {
    inventory
        .node_usage
        .get(&row.node)
        .is_some_and(|old| (old.cpu, old.memory) == (row.cpu, row.memory))
}

fn same_volume_usage(inventory: &Inventory, row: &VolumeUsage) -> bool {
    let amounts = |row: &VolumeUsage| (row.used, row.capacity, row.available);
    inventory
        .volume_usage
        .get(&row.claim)
        .is_some_and(|old| amounts(old) == amounts(row))
}

/// Whether the states of nodes, guests, storages, quorum and tasks are unchanged.
fn same_pve_status(old: &PveState, new: &PveState) -> bool {
    let same_nodes = old.nodes.len() == new.nodes.len()
        && old
            .nodes
            .iter()
            .zip(&new.nodes)
            .all(|(a, b)| (&a.name, &a.status) == (&b.name, &b.status));
    let same_guests = old.guests.len() == new.guests.len()
        && old.guests.iter().zip(&new.guests).all(|(a, b)| {
            (a.id, &a.status, &a.lock, a.onboot) == (b.id, &b.status, &b.lock, b.onboot)
        });
    let same_storages = old.storages.len() == new.storages.len()
        && old
            .storages
            .iter()
            .zip(&new.storages)
            .all(|(a, b)| (&a.name, a.active) == (&b.name, b.active));
    same_nodes
        && same_guests
        && same_storages
        && old.quorate == new.quorate
        && old.gaps == new.gaps
        && old.tasks.len() == new.tasks.len()
        && old
            .tasks
            .iter()
            .zip(&new.tasks)
            .all(|(a, b)| (&a.upid, &a.status, &a.error) == (&b.upid, &b.status, &b.error))
}

impl Inventory {
    /// Whether the update of an object only repeats what is already known.
    pub(super) fn is_repeat(&self, object: &Object) -> bool {
        match object {
            Object::Node(node) => self.is_heartbeat(node),
            Object::Custom(custom) => self.is_measurement(custom),
            Object::Event(event) => self.events.get(&event.meta.key).is_some_and(|existing| {
                let gap = existing
                    .last
                    .zip(event.last)
                    .map(|(before, now)| now.duration_since(before).as_secs());
                existing.count >= RECURRING_COUNT
                    && existing.message == event.message
                    && gap.is_some_and(|gap| gap < RECURRENCE_GAP_SECS)
            }),
            _ => false,
        }
    }

    /// Whether a pod differs from the stored one only by another crash with the same ending.
    pub(super) fn is_same_crash(&self, object: &Object) -> bool {
        let Object::Pod(new) = object else {
            return false;
        };
        if new.is_ready() {
            return false;
        }
        let old = self.pods.get(&new.meta.key);
        old.filter(|old| old.statuses != new.statuses)
            .is_some_and(|old| {
                let mut before = Pod::clone(old);
                before
                    .meta
                    .resource_version
                    .clone_from(&new.meta.resource_version);
                for (old, new) in before.statuses.iter_mut().zip(&new.statuses) {
                    if crash(old).is_some_and(|ending| crash(new) == Some(ending)) {
                        old.clone_from(new);
                    }
                }
                before == **new
            })
    }

    /// Whether an autoscaler differs from the stored one only by the load, which it writes every 15 s.
    fn is_measurement(&self, new: &Custom) -> bool {
        let without_load = |autoscaler: &Custom| {
            let mut rest = autoscaler.clone();
            rest.meta.resource_version = Text::new();
            if let Some(load) = rest.body.pointer_mut("/status/currentMetrics") {
                load.take();
            }
            rest
        };
        let old = || self.custom(&new.kind)?.get(&new.meta.key);
        new.kind == Kind::Autoscaler.as_str()
            && old().is_some_and(|old| without_load(old) == without_load(new))
    }

    /// Whether a node differs from the stored one only by its heartbeat.
    fn is_heartbeat(&self, node: &Node) -> bool {
        self.nodes.get(&node.meta.key).is_some_and(|existing| {
            let mut before = Node {
                heartbeat: node.heartbeat,
                ..(**existing).clone()
            };
            before
                .meta
                .resource_version
                .clone_from(&node.meta.resource_version);
            before == *node
        })
    }
}

/// Returns the image of a container in a crash loop, and how it ended. One that runs may have recovered.
fn crash(status: &ContainerStatus) -> Option<(&Text, &Text, i32, &Text)> {
    let is_down = match &status.state {
        ContainerState::Waiting { reason, .. } => reason == "CrashLoopBackOff",
        ContainerState::Terminated(_) => true,
        ContainerState::Running(_) | ContainerState::Unknown => false,
    };
    let end = status
        .last_termination()
        .filter(|_| is_down && status.restarts >= RECURRING_COUNT)?;
    Some((&status.image_id, &end.reason, end.exit_code, &end.message))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::{Quantity, Time},
        inventory::SourceId,
    };

    fn at(second: i64) -> Time {
        Time::from_second(second).unwrap()
    }

    fn live(second: i64) -> Update {
        let status = SourceStatus {
            state: SourceState::Live(at(second)),
            ..SourceStatus::default()
        };
        Update::Source(SourceId::Kube, status)
    }

    fn usage(cpu: i64) -> Update {
        Update::NodeUsage(vec![NodeUsage {
            node: "a".into(),
            cpu: Quantity::from_milli(cpu),
            memory: Quantity::ZERO,
        }])
    }

    #[test]
    fn the_load_of_an_autoscaler_is_shown_but_not_diagnosed() {
        let mut inventory = Inventory::new();
        let mut put = |load: u32, replicas: u32| {
            let status = serde_json::json!({"currentMetrics": [load], "desiredReplicas": replicas});
            let autoscaler = Custom {
                kind: Kind::Autoscaler.as_str().into(),
                body: serde_json::json!({"status": status}),
                ..Custom::default()
            };
            inventory.apply(Update::Changes(vec![ObjectChange::Put(Object::Custom(
                autoscaler.into(),
            ))]));
            (inventory.version(), inventory.facts())
        };
        assert_eq!(
            [put(40, 1), put(45, 1), put(90, 2)],
            [(1, 1), (2, 1), (3, 2)]
        );
    }

    #[test]
    fn renewed_contact_is_not_a_change_but_losing_a_source_is() {
        let mut inventory = Inventory::new();
        inventory.apply(live(1));
        let before = (inventory.version(), inventory.facts());
        inventory.apply(live(3));
        assert_eq!((inventory.version(), inventory.facts()), before);
        // The last-contact time is still updated; it is shown once the source is lost.
        assert_eq!(
            inventory.sources[&SourceId::Kube].state,
            SourceState::Live(at(3))
        );
        let lost = SourceStatus {
            state: SourceState::Stale {
                since: at(3),
                why: "gone".into(),
                retry: None,
            },
            ..SourceStatus::default()
        };
        inventory.apply(Update::Source(SourceId::Kube, lost));
        assert_ne!(inventory.facts(), before.1);
    }

    #[test]
    fn usage_change_redraws_but_does_not_trigger_a_diagnosis() {
        let mut inventory = Inventory::new();
        inventory.apply(usage(100));
        let (version, facts) = (inventory.version(), inventory.facts());
        inventory.apply(usage(100));
        assert_eq!(inventory.version(), version);
        inventory.apply(usage(200));
        assert_eq!(
            (inventory.version(), inventory.facts()),
            (version + 1, facts)
        );
    }
}
