//! Backs up a Proxmox VE guest with vzdump.

use std::cmp::Reverse;

use super::{plan::target, terms::ON_HOST};
use crate::{
    domain::{
        Archive, CompactSort, Guest, GuestBackup, GuestKind, GuestState, ObjectRef, PveStorage,
        Time,
    },
    gate::{
        DataAtRisk, ImpactLevel, ImpactLine, Refusal, Target, Tier,
        model::stakes::Stakes,
        operation::{
            guided::Guided,
            spec::{Drift, Spec},
            step::{Call, Inputs, PveTaskStart, Step, Ways},
        },
    },
    text::{bytes, shell_word},
};

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "guest.backup",
        title: "back up {}",
        tier: Tier::Disrupt,
        kinds: &["lxc", "qemu"],
        stakes: Stakes::deletes_nothing(
            "delete the backup; if it is protected, remove the protection first",
        ),
        drift: Drift::None,
    },
    label: "back up now",
    is_listed: |_, _| true,
    ways,
};

/// One way for each storage that can hold backups: first that of the guest's newest one, then shared
/// ones, then by free space.
fn ways(inputs: &Inputs<'_>, object: &ObjectRef) -> Ways {
    let inventory = inputs.inventory;
    let Some(guest) = inventory.guest(object) else {
        return vec![Err(Refusal::Gone(object.clone()).to_string())];
    };
    if !guest.lock.is_empty() {
        let locked = Refusal::Locked(guest.title(), guest.lock.to_string());
        return vec![Err(locked.to_string())];
    }
    if guest.state() == GuestState::Unknown {
        return vec![Err(format!("the state of {} is not known", guest.title()))];
    }
    let host = inventory.proxmox.get(&object.key.namespace);
    let mut storages: Vec<&PveStorage> = host
        .into_iter()
        .flat_map(|host| &host.storages)
        .filter(|storage| storage.shared || storage.node == guest.node)
        .filter(|storage| storage.content.iter().any(|content| &**content == "backup"))
        .collect();
    if storages.is_empty() {
        let node = &guest.node;
        return vec![Err(format!(
            "no storage with the content type backup is visible on {node}"
        ))];
    }
    let usual = guest.newest_usable().map(|backup| &backup.storage);
    storages.compact_sort_by_key(|storage| {
        Reverse((Some(&storage.name) == usual, storage.shared, free(storage)))
    });
    let way = |storage: &PveStorage| match storage.active {
        Some(false) => Err(format!("storage {} is not active", storage.name)),
        _ => Ok(vzdump(guest, target(inventory, guest, object), storage)),
    };
    storages.into_iter().map(way).collect()
}

fn free(storage: &PveStorage) -> Option<u64> {
    Some(storage.total?.saturating_sub(storage.used?))
}

fn vzdump(guest: &Guest, target: Target, storage: &PveStorage) -> Step {
    let id = guest.id;
    let title = guest.title();
    let name = &*storage.name;
    let mut options = vec![
        ("storage", name.to_owned()),
        ("mode", "snapshot".to_owned()),
        // by default vzdump then prunes the guest's older backups
        ("remove", "0".to_owned()),
    ];
    // Proxmox Backup Server compresses by itself
    if &*storage.kind != "pbs" {
        options.push(("compress", "zstd".to_owned()));
    }
    let flags: Vec<String> = options
        .iter()
        .map(|(option, value)| format!("--{option} {}", shell_word(value)))
        .collect();
    let node = shell_word(&guest.node);
    let command = format!("vzdump {id} {}{ON_HOST}{node}", flags.join(" "));
    options.push(("vmid", id.to_string()));
    let skipped = guest.unsaved_volumes(&Archive::NotRead);
    let skipped: Vec<&str> = skipped.iter().map(|(volume, _)| &*volume.key).collect();
    let done = if skipped.is_empty() {
        format!("{title} was backed up to {name}")
    } else {
        format!(
            "{title} was backed up to {name}, without {}",
            skipped.join(", ")
        )
    };
    Step {
        way: format!("vzdump to {name}"),
        at_risk: DataAtRisk::Nothing,
        target,
        command,
        impact: impact(guest, storage),
        call: Call::GuestBackup(PveTaskStart {
            path: format!("/nodes/{}/vzdump", guest.node),
            form: options,
            storage: storage.name.clone(),
            privileges: vec![
                (format!("/vms/{id}"), "VM.Backup"),
                (format!("/storage/{name}"), "Datastore.AllocateSpace"),
            ],
            done,
        }),
    }
}

fn impact(guest: &Guest, storage: &PveStorage) -> Vec<ImpactLine> {
    let title = guest.title();
    let name = &storage.name;
    let plain = |text: String| ImpactLine::new(ImpactLevel::Plain, text);
    let caution = |text: String| ImpactLine::new(ImpactLevel::Caution, text);
    let mut lines = vec![
        plain(format!("{title} is locked while it is backed up to {name}")),
        ImpactLine::detail("no older backup is pruned"),
    ];
    let skipped = guest.unsaved_volumes(&Archive::NotRead).into_iter();
    lines.extend(skipped.map(|(volume, gap)| caution(format!("{title}: {volume} {gap}"))));
    if guest.config.is_empty() {
        let text = format!("the volumes of {title} could not be read: some may be left out");
        lines.push(ImpactLine::new(ImpactLevel::Unknown, text));
    }
    match (free(storage), guest.disk_max) {
        (Some(free), Some(size)) if free < size => lines.push(caution(format!(
            "storage {name} has {} free, less than the disk of {title} ({})",
            bytes(free),
            bytes(size)
        ))),
        (Some(free), _) => lines.push(ImpactLine::detail(format!(
            "storage {name} has {} free",
            bytes(free)
        ))),
        (None, _) => {}
    }
    if guest.kind == GuestKind::Lxc && guest.state().is_powered_on() {
        lines.push(caution(
            "a container whose storage has no snapshots is suspended for part of the backup".into(),
        ));
    }
    if !storage.shared {
        lines.push(caution(format!(
            "storage {name} is on the guest's own host"
        )));
    }
    lines
}

/// Returns the reason why the guest cannot count as backed up yet. `outdated` is the time of a backup
/// that was not enough.
pub(in crate::gate::operation) fn unproven(
    guest: &Guest,
    outdated: Option<Time>,
) -> Option<String> {
    match guest.backup_status() {
        GuestBackup::Usable(at) if Some(at) <= outdated => {
            Some("its new backup is not listed".into())
        }
        GuestBackup::Usable(_) => guest
            .task_lock()
            .map(|lock| format!("it is locked ({lock})")),
        GuestBackup::Missing(defect) => {
            Some(format!("it has {}", GuestBackup::describe_missing(defect)))
        }
        GuestBackup::Unknown => Some("its backups could not be read".into()),
    }
}
