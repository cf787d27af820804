//! Rates Proxmox VE guests and the hardware of hosts, for symptoms, diagnosis and screens alike.

use crate::{
    domain::{Fill, Guest, GuestKind, GuestState, Lookup, Profile, PveNode, PveState, Text},
    insight::{Level, diagnosis::causes, symptoms::Symptom},
};

/// The share from which the root disk of a container is nearly full.
const DISK_NEARLY_FULL: f64 = 0.90;
/// The share from which it is full: ext4 reserves the last 5 %.
const DISK_FULL: f64 = 0.95;
/// The share from which the memory of a container is full. Proxmox VE does not count the page cache.
const MEMORY_FULL: f64 = 0.95;

/// Proxmox VE does not know what is in use inside a VM, whose memory includes its page cache.
fn is_measured(guest: &Guest) -> bool {
    guest.kind == GuestKind::Lxc && guest.state() == GuestState::Running
}

/// The use of a running container's root disk, and its level.
pub(crate) fn root_disk(guest: &Guest) -> Option<(Fill, Level)> {
    if !is_measured(guest) {
        return None;
    }
    let fill = Fill::of(guest.disk, guest.disk_max)?;
    let level = Level::of(Some(fill.share()), DISK_NEARLY_FULL, DISK_FULL);
    Some((fill, level))
}

/// The use of a running container's memory, and its level.
pub(crate) fn memory(guest: &Guest) -> Option<(Fill, Level)> {
    if !is_measured(guest) {
        return None;
    }
    let fill = Fill::of(guest.memory, guest.memory_max)?;
    let level = Level::of(Some(fill.share()), MEMORY_FULL, f64::INFINITY);
    Some((fill, level))
}

/// The worst problem of a guest other than its run state, in a few words.
pub(crate) fn guest_problem(state: &PveState, guest: &Guest) -> Option<(Level, String)> {
    let full = |what: &str, usage: Option<(Fill, Level)>| {
        let (fill, level) = usage.filter(|(_, level)| *level > Level::Ok)?;
        Some((level, format!("{what} {}", fill.percent_full())))
    };
    let lock = || (Level::Warning, format!("stale lock ({})", guest.lock));
    full("disk", root_disk(guest))
        .or_else(|| state.has_stale_lock(guest).then(lock))
        .or_else(|| full("memory", memory(guest)))
}

/// The state of a guest or a host whose backup has failed.
pub(crate) const BACKUP_FAILED: &str = "the last backup failed";

/// Whether a symptom is the failed backup of a guest.
pub(crate) fn is_failed_backup(symptom: &Symptom) -> bool {
    symptom.object.is_guest() && symptom.what.ends_with(BACKUP_FAILED)
}

/// A fault of a host. Unlike those of other objects, each is an incident of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum HostFault {
    Silent,
    Backup,
    ZfsPool,
    ThinPool,
    Disk,
}

impl HostFault {
    pub(crate) const HARDWARE: [Self; 3] = [Self::ZfsPool, Self::ThinPool, Self::Disk];

    /// The state in its symptom.
    pub(crate) const fn what(self) -> &'static str {
        match self {
            Self::Silent => "reports no guest status",
            Self::Backup => BACKUP_FAILED,
            Self::ZfsPool => "a ZFS pool is not healthy",
            Self::ThinPool => "a thin pool is nearly full",
            Self::Disk => "a disk is failing",
        }
    }

    pub(crate) const fn cause(self) -> &'static str {
        match self {
            Self::Silent => causes::PVE_SILENT,
            Self::Backup => causes::PVE_BACKUP_FAILED,
            Self::ZfsPool => causes::PVE_ZFS_POOL_UNHEALTHY,
            Self::ThinPool => causes::PVE_THIN_POOL_FULL,
            Self::Disk => causes::PVE_DISK_FAILING,
        }
    }

    pub(crate) fn of(symptom: &Symptom) -> Option<Self> {
        if symptom.object.kind != "pve-node" {
            return None;
        }
        let mut all = Self::HARDWARE
            .into_iter()
            .chain([Self::Silent, Self::Backup]);
        all.find(|fault| symptom.what == fault.what())
    }
}

/// A pool or a disk of a host.
pub(crate) struct Component {
    /// The fault that it can have.
    pub fault: HostFault,
    /// `ZFS pool`, `thin pool` or `disk`.
    pub noun: &'static str,
    pub name: Text,
    /// What the host reports of it.
    pub state: String,
    /// `None` if that is no verdict.
    pub level: Option<Level>,
    /// Whether the volumes in it cannot be written.
    pub blocks_writes: bool,
    /// Whether all that is wrong with it shows as a full storage.
    pub shows_in_storage: bool,
}

impl Component {
    pub(crate) fn is_faulty(&self) -> bool {
        self.level > Some(Level::Ok)
    }

    /// Such as `ZFS pool rpool`.
    pub(crate) fn title(&self) -> String {
        format!("{} {}", self.noun, self.name)
    }
}

/// The pools and disks of a host, as far as they were read.
pub(crate) fn components(state: &PveState, node: &str, profile: &Profile) -> Vec<Component> {
    let Some(host) = state.node(node) else {
        return Vec::new();
    };
    let bounds = &profile.thresholds;
    let zfs_pools = found(&host.zfs_pools).iter().map(|pool| Component {
        fault: HostFault::ZfsPool,
        noun: "ZFS pool",
        name: pool.name.clone(),
        state: pool.describe(),
        level: Some(match pool.is_usable() {
            true if pool.is_healthy() => Level::Ok,
            true if pool.data_errors.is_none() => Level::Warning,
            _ => Level::Critical,
        }),
        blocks_writes: !pool.is_usable(),
        shows_in_storage: false,
    });
    let level = |fill: Option<Fill>| {
        let warning = bounds.storage_warning;
        let critical = bounds.storage_critical;
        fill.map(|fill| Level::of(Some(fill.share()), warning, critical))
    };
    let thin_pools = found(&host.thin_pools).iter().map(|pool| {
        let mut storages = state
            .storages
            .iter()
            .filter(|storage| *storage.node == *node);
        let has_storage = storages.any(|storage| storage.pool.as_ref() == Some(&pool.name));
        let data_level = level(pool.data);
        let metadata_level = level(pool.metadata);
        let pool_level = if pool.is_measured() {
            data_level.max(metadata_level)
        } else {
            None
        };
        Component {
            fault: HostFault::ThinPool,
            noun: "thin pool",
            name: pool.name.clone(),
            state: pool.describe(),
            level: pool_level,
            blocks_writes: pool.metadata.is_some_and(Fill::is_exhausted),
            shows_in_storage: has_storage && metadata_level <= Some(Level::Ok),
        }
    });
    let disks = found(&host.disks).iter().map(|disk| Component {
        fault: HostFault::Disk,
        noun: "disk",
        name: disk.path.clone(),
        state: disk.describe(),
        level: disk.is_healthy().map(|is_healthy| {
            if is_healthy {
                Level::Ok
            } else {
                Level::Critical
            }
        }),
        blocks_writes: false,
        shows_in_storage: false,
    });
    zfs_pools.chain(thin_pools).chain(disks).collect()
}

fn found<T>(list: &Lookup<Vec<T>>) -> &[T] {
    match list {
        Lookup::Found(items) => items,
        Lookup::Absent | Lookup::NotRead(_) => &[],
    }
}

/// The kinds of components that were not read, each with the reason.
pub(crate) fn unread_components(host: &PveNode) -> Vec<(&'static str, Text)> {
    let lists = [
        ("ZFS pools", host.zfs_pools.as_ref().map(|_| ())),
        ("thin pools", host.thin_pools.as_ref().map(|_| ())),
        ("disks", host.disks.as_ref().map(|_| ())),
    ];
    let unread = lists.into_iter().filter_map(|(what, list)| match list {
        Lookup::NotRead(reason) => Some((what, reason)),
        Lookup::Found(()) | Lookup::Absent => None,
    });
    unread.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::ThinPool;

    #[test]
    fn an_inactive_thin_pool_is_not_an_empty_one() {
        let level = |metadata_used| {
            let pool = ThinPool {
                name: "pve/data".into(),
                data: Fill::of(Some(0), Some(1000)),
                metadata: Fill::of(Some(metadata_used), Some(100)),
            };
            let host = PveNode {
                name: "pve1".into(),
                thin_pools: Lookup::Found(vec![pool]),
                ..PveNode::default()
            };
            let state = PveState {
                nodes: vec![host],
                ..PveState::default()
            };
            components(&state, "pve1", &Profile::default())[0].level
        };
        assert_eq!(level(0), None);
        assert_eq!(level(1), Some(Level::Ok));
    }
}
