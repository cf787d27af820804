//! Detects whether an update changes anything. Sources often report unchanged state, and that must
//! not trigger a redraw or a diagnosis.

use serde_json::Value;

use super::{Inventory, ObjectChange, SourceState, SourceStatus, Update};
use crate::domain::{
    ContainerState, ContainerStatus, Custom, Freshness, Guest, Kind, Node, NodeUsage, Object, Pod,
    PveNode, PveState, PveStorage, PveTask, Text, VolumeUsage,
};

/// No rule distinguishes counts of events or restarts above this.
const RECURRING_COUNT: i32 = 6;

/// An event that recurs after this many seconds had stopped in between, so it counts as a change.
const RECURRENCE_GAP_SECS: i64 = 600;

/// The conditions of a working autoscaler, between which it goes back and forth with the load.
const LOAD_REASONS: [&str; 5] = [
    "ReadyForNewScale",
    "ScaleDownStabilized",
    "ScaleUpStabilized",
    "DesiredWithinRange",
    "TooFewReplicas",
];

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
        Update::Listed { .. } | Update::AppsListed { .. } | Update::SealingKeys(_) => {
            UpdateEffect::Facts
        }
        Update::ArgoCliElsewhere(is_elsewhere) => {
            UpdateEffect::facts_unless(*is_elsewhere == inventory.is_argocd_cli_elsewhere)
        }
        Update::Installations(all) => UpdateEffect::facts_unless(all == inventory.installations()),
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

/// Whether nodes, guests, storages, quorum and tasks are unchanged, apart from their usage.
fn same_pve_status(old: &PveState, new: &PveState) -> bool {
    let same_node = |a: &PveNode, b: &PveNode| {
        (&a.name, &a.status, a.responds, &a.updates) == (&b.name, &b.status, b.responds, &b.updates)
            && (&a.zfs_pools, &a.thin_pools, &a.disks) == (&b.zfs_pools, &b.thin_pools, &b.disks)
    };
    let same_guest = |a: &Guest, b: &Guest| {
        (a.id, &a.status, &a.lock, a.onboot) == (b.id, &b.status, &b.lock, b.onboot)
            && (&a.own_status, &a.pending, &a.archive) == (&b.own_status, &b.pending, &b.archive)
            && (&a.unread_archive, &a.unread_backups) == (&b.unread_archive, &b.unread_backups)
    };
    let same_storage = |a: &PveStorage, b: &PveStorage| {
        (&a.name, a.active, &a.pool) == (&b.name, b.active, &b.pool)
    };
    let same_task = |a: &PveTask, b: &PveTask| {
        (&a.upid, &a.status, &a.error, &a.unread_log)
            == (&b.upid, &b.status, &b.error, &b.unread_log)
    };
    all_same(&old.nodes, &new.nodes, same_node)
        && all_same(&old.guests, &new.guests, same_guest)
        && all_same(&old.storages, &new.storages, same_storage)
        && all_same(&old.tasks, &new.tasks, same_task)
        && old.quorate == new.quorate
        && old.gaps == new.gaps
}

fn all_same<T>(old: &[T], new: &[T], is_same: impl Fn(&T, &T) -> bool) -> bool {
    old.len() == new.len() && old.iter().zip(new).all(|(a, b)| is_same(a, b))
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
            if let Some(Value::Array(conditions)) = rest.body.pointer_mut("/status/conditions") {
                conditions.retain(|one| !LOAD_REASONS.iter().any(|load| one["reason"] == *load));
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
    if !is_down || status.restarts < RECURRING_COUNT {
        return None;
    }
    let end = status.last_termination()?;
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
            ..NodeUsage::default()
        }])
    }

    #[test]
    fn the_load_of_an_autoscaler_is_shown_but_not_diagnosed() {
        let mut inventory = Inventory::new();
        let mut put = |load: u32, replicas: u32, reason: &str| {
            let status = serde_json::json!({"currentMetrics": [load], "desiredReplicas": replicas,
                "conditions": [{"type": "AbleToScale", "reason": reason}]});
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
        assert_eq!(put(40, 1, "ReadyForNewScale"), (1, 1));
        assert_eq!(put(35, 1, "ScaleDownStabilized"), (2, 1));
        assert_eq!(put(90, 2, "ReadyForNewScale"), (3, 2));
        assert_eq!(put(90, 2, "FailedGetScale"), (4, 3));
        assert_eq!(put(90, 2, "ReadyForNewScale"), (5, 4));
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
        let version = inventory.version();
        let facts = inventory.facts();
        inventory.apply(usage(100));
        assert_eq!(inventory.version(), version);
        inventory.apply(usage(200));
        assert_eq!(
            (inventory.version(), inventory.facts()),
            (version + 1, facts)
        );
    }
}
