//! Proxmox VE symptoms: guests, storages, nodes and backups.

use super::{Symptom, types::symptom};
use crate::{
    domain::{Guest, GuestState, HaState, ObjectRef, Profile, PveState, Text, Time},
    insight::{
        Level,
        health::pve_health::{self, HostFault},
    },
    inventory::Inventory,
};

/// Collects the symptoms of every Proxmox VE host.
pub(super) fn all(inventory: &Inventory, profile: &Profile, found: &mut Vec<Symptom>) {
    for (host, state) in inventory.proxmox.iter() {
        guests(state, host, found);
        not_reporting(state, host, found);
        failed_backups(state, host, found);
        storages(state, host, profile, found);
        nodes(state, host, found);
        hardware(state, profile, found);
    }
}

/// Guests that are down, are full or have a stale lock.
fn guests(state: &PveState, host: &Text, found: &mut Vec<Symptom>) {
    for guest in &state.guests {
        let object = || ObjectRef::new(guest.kind.as_str(), host, &guest.id.to_string());
        if guest.is_down() {
            let (why, since) = why_down(state, guest);
            let what = format!("{} {}", guest.name, guest.status_label());
            found.push(Symptom {
                why,
                since,
                ..symptom(Level::Critical, object(), what)
            });
        } else if let Some((level, problem)) = pve_health::guest_problem(state, guest) {
            let what = format!("{} {problem}", guest.name);
            found.push(symptom(level, object(), what));
        }
    }
}

/// Returns why a guest that is down is a problem, and since when.
fn why_down(state: &PveState, guest: &Guest) -> (String, Option<Time>) {
    match (guest.state(), state.failed_start(guest)) {
        (GuestState::IoError, _) => ("QEMU froze it after a disk error".into(), None),
        (GuestState::Crashed, _) => ("the VM has crashed".into(), None),
        _ if guest.ha_state() == Some(HaState::Error) => {
            ("HA has given up on it (state error)".into(), None)
        }
        (_, Some(start)) => {
            let reason = format!("its start failed: {}", start.failure_reason());
            (reason, start.ended)
        }
        (_, None) => {
            let change = guest.last_change.as_ref();
            let who = change
                .filter(|change| !change.user.is_empty())
                .map(|change| format!("; last {} by {}", change.describe(), change.user));
            let reason = format!("it is {}{}", guest.run_setting(), who.unwrap_or_default());
            (reason, change.and_then(|change| change.at))
        }
    }
}

/// The pools and disks that have a fault, on hosts that are not offline.
fn hardware(state: &PveState, profile: &Profile, found: &mut Vec<Symptom>) {
    for node in state.nodes.iter().filter(|node| node.status != "offline") {
        let components = pve_health::components(state, &node.name, profile);
        let faulty = components.iter();
        for component in
            faulty.filter(|component| component.is_faulty() && !component.shows_in_storage)
        {
            let object = ObjectRef::new("pve-node", &node.host, &node.name);
            let level = component.level.unwrap_or_default();
            found.push(Symptom {
                why: format!("{}: {}", component.title(), component.state),
                ..symptom(level, object, component.fault.what())
            });
        }
    }
}

/// Storages that are full, or inactive on an online host.
#[allow(clippy::cast_precision_loss)] // a ratio, for thresholds
fn storages(state: &PveState, host: &Text, profile: &Profile, found: &mut Vec<Symptom>) {
    let bounds = &profile.thresholds;
    for storage in &state.storages {
        let up = state
            .nodes
            .iter()
            .any(|node| node.name == storage.node && &*node.status == "online");
        if storage.active == Some(false) && up {
            found.push(Symptom {
                why: match state.offline_reason(storage) {
                    Some(reason) => reason.to_owned(),
                    None => format!(
                        "{} cannot reach it or reports no status: run pvesm status there",
                        storage.node
                    ),
                },
                ..symptom(
                    Level::Critical,
                    ObjectRef::new("storage", host, &storage.name),
                    "unreachable",
                )
            });
        }
        let share = storage
            .used
            .zip(storage.total)
            .filter(|(_, total)| *total > 0)
            .map(|(used, total)| used as f64 / total as f64);
        let level = Level::of(share, bounds.storage_warning, bounds.storage_critical);
        if level > Level::Ok {
            let what = format!("{:.0}% full", share.unwrap_or_default() * 100.0);
            found.push(symptom(
                level,
                ObjectRef::new("storage", host, &storage.name),
                what,
            ));
        }
    }
}

/// Offline hosts, and a cluster without quorum.
fn nodes(state: &PveState, host: &Text, found: &mut Vec<Symptom>) {
    for node in state.nodes.iter().filter(|node| &*node.status == "offline") {
        found.push(symptom(
            Level::Critical,
            ObjectRef::new("pve-node", host, &node.name),
            "offline",
        ));
    }
    if state.quorate == Some(false) {
        found.push(Symptom {
            why: "nothing can be changed or started until a majority of hosts is connected: run pvecm status"
                .into(),
            ..symptom(
                Level::Critical,
                ObjectRef::new("pve-node", host, &state.cluster),
                "the cluster has no quorum",
            )
        });
    }
}

/// Hosts whose pvestatd has died or hangs, often on a dead share. The guests may still be running.
fn not_reporting(state: &PveState, host: &Text, found: &mut Vec<Symptom>) {
    for node in state.nodes.iter().filter(|node| state.is_silent(node)) {
        found.push(Symptom {
            why: "it is not offline, so pvestatd has died or hangs on a storage".into(),
            ..symptom(
                Level::Critical,
                ObjectRef::new("pve-node", host, &node.name),
                HostFault::Silent.what(),
            )
        });
    }
}

/// The guests whose backups fail, and each node's newest unresolved job that failed as a whole.
fn failed_backups(state: &PveState, host: &Text, found: &mut Vec<Symptom>) {
    for guest in &state.guests {
        let failures = state.failed_backups_of(guest);
        if let Some((last, first)) = failures.first().zip(failures.last()) {
            let what = format!("{}: {}", guest.name, pve_health::BACKUP_FAILED);
            found.push(Symptom {
                why: last.error_of(guest.id).unwrap_or(&last.status).into(),
                since: first.ended,
                ..symptom(Level::Warning, guest.reference(), what)
            });
        }
    }
    for node in &state.nodes {
        let Some(task) = state.failed_job(&node.name) else {
            continue;
        };
        let reason = match &*task.error {
            "" => format!("vzdump ended with: {}", task.status),
            error => error.to_owned(),
        };
        found.push(Symptom {
            why: reason,
            since: task.ended,
            ..symptom(
                Level::Warning,
                ObjectRef::new("pve-node", host, &node.name),
                HostFault::Backup.what(),
            )
        });
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::{
        domain::{GuestChange, PveNode, PveStorage},
        inventory::Update,
    };

    fn symptoms(state: PveState) -> Vec<String> {
        let mut inventory = Inventory::new();
        inventory.apply(Update::Proxmox("prox".into(), Arc::new(state)));
        let mut found = Vec::new();
        all(&inventory, &Profile::default(), &mut found);
        found
            .into_iter()
            .map(|symptom| format!("{}: {}", symptom.what, symptom.why))
            .collect()
    }

    fn node(status: &str) -> PveNode {
        PveNode {
            name: "a".into(),
            status: status.into(),
            ..PveNode::default()
        }
    }

    #[test]
    fn names_the_user_who_stopped_a_guest() {
        let guest = Guest {
            name: "web".into(),
            node: "a".into(),
            status: "stopped".into(),
            onboot: Some(true),
            last_change: Some(GuestChange {
                task: "vzshutdown".into(),
                at: None,
                user: "root@pam".into(),
            }),
            ..Guest::default()
        };
        let state = PveState {
            guests: vec![guest],
            nodes: vec![node("online")],
            ..PveState::default()
        };
        assert_eq!(
            symptoms(state),
            ["web stopped: it is set to start at boot; last shut down by root@pam"]
        );
    }

    #[test]
    fn a_storage_is_unreachable_only_if_its_host_is_online() {
        let storage = PveStorage {
            name: "nfs".into(),
            node: "a".into(),
            active: Some(false),
            ..PveStorage::default()
        };
        for (status, count) in [("online", 1), ("offline", 0)] {
            let state = PveState {
                nodes: vec![node(status)],
                storages: vec![storage.clone()],
                ..PveState::default()
            };
            let missed = symptoms(state)
                .iter()
                .filter(|text| text.starts_with("unreachable: a cannot reach it"))
                .count();
            assert_eq!(missed, count, "{status}");
        }
    }

    #[test]
    fn reports_lost_quorum_but_not_for_a_single_host() {
        for (quorate, count) in [(Some(false), 1), (Some(true), 0), (None, 0)] {
            let state = PveState {
                cluster: "lab".into(),
                quorate,
                ..PveState::default()
            };
            assert_eq!(symptoms(state).len(), count, "{quorate:?}");
        }
    }
}
