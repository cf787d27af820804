//! The disks and mount points of a Proxmox VE guest, and which of them a backup holds.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::domain::{Guest, Text};

/// The key of a container's root volume, which every backup holds.
const ROOT: &str = "rootfs";
/// The keys of a VM's disks, without their number.
const DISK_KEYS: [&str; 6] = ["ide", "sata", "scsi", "virtio", "efidisk", "tpmstate"];

/// A disk, a mount point or an unused volume in a guest's configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestVolume {
    /// Its key in the configuration, such as `mp0` or `scsi1`.
    pub key: Text,
    /// `STORAGE:NAME`, or a path on the host.
    pub id: Text,
    /// The path of a mount point in its container; otherwise empty.
    path: Text,
    /// The reason why vzdump skips it, if it does.
    pub exclusion: Option<BackupGap>,
}

/// The reason why a guest's backup does not count for one of its volumes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BackupGap {
    /// A mount point without `backup=1`.
    NotEnabled,
    /// A disk with `backup=0`.
    Disabled,
    BindMount,
    Unused,
    /// It was added or included after the backup was made.
    NotInArchive,
    ArchiveUnreadable,
}

/// What is known about the volumes in a guest's newest usable backup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Archive {
    /// It was not looked into, so only the guest's configuration tells.
    #[default]
    NotRead,
    Unreadable,
    /// The volumes of the configuration that was saved in it, including those that were skipped.
    Volumes(Vec<GuestVolume>),
}

/// A predicate, to follow the name of the volume.
impl fmt::Display for BackupGap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NotEnabled => "is left out of backups: it lacks backup=1",
            Self::Disabled => "is left out of backups: it has backup=0",
            Self::BindMount => "is left out of backups: it is a bind or device mount",
            Self::Unused => "is left out of backups: it is not attached",
            Self::NotInArchive => "is not in the last backup",
            Self::ArchiveUnreadable => "may not be in the last backup, which could not be read",
        })
    }
}

impl fmt::Display for GuestVolume {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let detail = if self.path.is_empty() {
            &self.id
        } else {
            &self.path
        };
        write!(f, "{} ({detail})", self.key)
    }
}

impl GuestVolume {
    /// Returns the volumes among the entries of a configuration.
    pub(crate) fn all_in<'a>(entries: impl Iterator<Item = (&'a str, &'a str)>) -> Vec<Self> {
        let entries: Vec<(&str, &str)> = entries.collect();
        // only OVMF uses the EFI disk, and vzdump skips it otherwise
        let uses_efi = entries.contains(&("bios", "ovmf"));
        entries
            .into_iter()
            .filter(|(key, _)| uses_efi || !key.starts_with("efidisk"))
            .filter_map(|(key, value)| Self::parse(key, value))
            .collect()
    }

    fn parse(key: &str, value: &str) -> Option<Self> {
        let options = || value.trim().split(',');
        let option =
            |name: &str| options().find_map(|entry| entry.strip_prefix(name)?.strip_prefix('='));
        let id = options().find(|entry| !entry.contains('='));
        let id = id.or_else(|| option("volume")).or_else(|| option("file"))?;
        let backup = option("backup").map(is_true);
        let family = key.trim_end_matches(|c: char| c.is_ascii_digit());
        let exclusion = match family {
            ROOT => None,
            _ if family == key => return None,
            "unused" => Some(BackupGap::Unused),
            "mp" if id.starts_with('/') => Some(BackupGap::BindMount),
            "mp" => (backup != Some(true)).then_some(BackupGap::NotEnabled),
            _ if !DISK_KEYS.contains(&family) => return None,
            _ if option("media") == Some("cdrom") || is_cloud_init(id) => return None,
            _ => (backup == Some(false)).then_some(BackupGap::Disabled),
        };
        Some(Self {
            key: key.into(),
            id: id.into(),
            path: option("mp").unwrap_or_default().into(),
            exclusion,
        })
    }

    /// The storage that holds it; `None` for a path on the host, which no snapshot includes.
    pub(crate) fn storage(&self) -> Option<&str> {
        let (storage, _) = self.id.split_once(':')?;
        (!storage.starts_with('/')).then_some(storage)
    }

    pub(crate) fn is_root(&self) -> bool {
        &*self.key == ROOT
    }

    pub(crate) fn is_attached(&self) -> bool {
        self.exclusion != Some(BackupGap::Unused)
    }

    /// Returns the reason why a usable backup of its guest does not count for it.
    pub(crate) fn gap(&self, archive: &Archive) -> Option<BackupGap> {
        let is_copy = |saved: &Self| saved.exclusion.is_none() && saved.id == self.id;
        match archive {
            _ if self.is_root() => None,
            Archive::Volumes(saved) if saved.iter().any(is_copy) => None,
            Archive::Volumes(_) => self.exclusion.or(Some(BackupGap::NotInArchive)),
            Archive::Unreadable => self.exclusion.or(Some(BackupGap::ArchiveUnreadable)),
            Archive::NotRead => self.exclusion,
        }
    }
}

impl Archive {
    /// Parses the configuration file that `vzdump/extractconfig` returns.
    pub(crate) fn parse(file: &str) -> Self {
        Self::Volumes(GuestVolume::all_in(entries_of(file)))
    }
}

/// Returns the entries of a configuration file, up to the sections of snapshots and pending changes.
pub(super) fn entries_of(file: &str) -> impl Iterator<Item = (&str, &str)> {
    let lines = file.lines().take_while(|line| !line.starts_with('['));
    let entries = lines.filter_map(|line| line.split_once(':'));
    entries.map(|(key, value)| (key, value.trim()))
}

impl Guest {
    /// Its volumes; none if its configuration could not be read.
    pub(crate) fn volumes(&self) -> Vec<GuestVolume> {
        GuestVolume::all_in(self.config.iter().map(|(key, value)| (&**key, &**value)))
    }

    /// Its volumes that vzdump skips, or that its last backup does not hold.
    pub(crate) fn unsaved_volumes(&self, archive: &Archive) -> Vec<(GuestVolume, BackupGap)> {
        let with_gap = |volume: GuestVolume| {
            let gap = volume.exclusion.or_else(|| volume.gap(archive))?;
            Some((volume, gap))
        };
        self.volumes().into_iter().filter_map(with_gap).collect()
    }

    /// Whether a backup may lack a volume that the next would include. Only a container's root disk is in
    /// every backup.
    pub(crate) fn may_lack_volume_in_backup(&self) -> bool {
        self.volumes()
            .iter()
            .any(|volume| volume.exclusion.is_none() && !volume.is_root())
    }
}

/// Parses a boolean of a property string.
fn is_true(value: &str) -> bool {
    matches!(&*value.to_ascii_lowercase(), "1" | "on" | "yes" | "true")
}

/// Whether a volume is a cloud-init drive, which Proxmox VE generates at every start.
fn is_cloud_init(id: &str) -> bool {
    let name = id.trim_end_matches(".qcow2").trim_end_matches(".raw");
    name.ends_with("-cloudinit")
}
