//! The further volumes of a lab guest, and its configuration at the time of a snapshot or a backup.

use serde_json::{Value, json};

use super::guest::Guest;

/// A mount point or a disk beside a guest's first volume.
#[derive(Debug)]
pub(super) struct Volume {
    /// Its key in the configuration.
    pub key: String,
    /// `STORAGE:NAME`, or a path on the host.
    pub id: String,
    /// The time at which it was attached.
    pub since: i64,
    /// The time since which backups include it.
    pub backed_up_since: Option<i64>,
}

impl Volume {
    /// Returns its value in the configuration at a time.
    pub(super) fn entry(&self, at: i64) -> String {
        let key = &self.key;
        let id = &self.id;
        let is_backed_up = self.backed_up_since.is_some_and(|since| since <= at);
        match (key.starts_with("mp"), is_backed_up) {
            _ if key.starts_with("unused") => id.clone(),
            _ if self.is_on_host() => format!("{id},mp=/srv/{key}"),
            (true, true) => format!("{id},mp=/srv/{key},backup=1,size=8G"),
            (true, false) => format!("{id},mp=/srv/{key},size=8G"),
            (false, true) => format!("{id},size=8G"),
            (false, false) => format!("{id},backup=0,size=8G"),
        }
    }

    fn is_on_host(&self) -> bool {
        self.id.starts_with('/')
    }
}

impl Guest {
    /// Returns whether all its volumes support snapshots.
    pub(super) fn has_snapshot_feature(&self) -> bool {
        !self.quirks.is_on_directory && !self.volumes.iter().any(Volume::is_on_host)
    }

    /// Returns the configuration that a snapshot or a backup of this time has.
    pub(super) fn config_at(&self, at: i64) -> Value {
        let mut config = self.config();
        if let Some(fields) = config.as_object_mut() {
            fields.remove("digest");
            fields.remove("lock");
            if self.quirks.recreated_at.is_some_and(|since| at < since)
                && let Some(Value::String(interface)) = fields.get_mut("net0")
            {
                *interface = interface.replace(&self.mac(), "BC:24:11:77:77:77");
            }
            for volume in &self.volumes {
                if volume.since <= at {
                    fields.insert(volume.key.clone(), json!(volume.entry(at)));
                } else {
                    fields.remove(&volume.key);
                }
            }
        }
        config
    }

    /// Returns the first volume of a snapshot that is on ZFS.
    pub(super) fn zfs_volume_of(&self, snapshot: &str) -> Option<String> {
        let config = self.config_at(self.snapshot(snapshot)?.at);
        let mut entries = config.as_object()?.values().filter_map(Value::as_str);
        let entry = entries.find(|entry| entry.starts_with("local-zfs:"))?;
        entry.split(',').next().map(str::to_owned)
    }

    /// Detaches the volumes that a snapshot of this time lacks, as a rollback does.
    pub(super) fn detach_volumes_after(&mut self, at: i64) {
        self.volumes
            .retain(|volume| volume.since <= at || !volume.is_on_host());
        let newer = self.volumes.iter_mut().filter(|volume| volume.since > at);
        for (nth, volume) in newer.enumerate() {
            volume.key = format!("unused{nth}");
        }
    }
}
