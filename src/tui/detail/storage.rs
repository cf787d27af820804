//! Details of PVCs, PVs and StorageClasses.

use super::builder::Lines;
use crate::{
    domain::{Claim, Key, Quantity, StorageClass, Store, Volume, short_modes},
    insight::{
        backup::{BackupStatus, Backups, Coverage},
        capacity::Level,
        trends::class_forecasts,
    },
    text::bytes,
    tui::table::kinds::{claim_level, claim_status},
};

impl Lines<'_> {
    pub(crate) fn claim(&mut self, claim: &Claim) {
        let size = |quantity: Quantity| bytes(quantity.value().unsigned_abs());
        self.head("Status");
        let level = claim_level(self.inventory, claim);
        self.field_at("phase", claim_status(claim), level);
        self.field(
            "request",
            format!(
                "{} {} {}",
                size(claim.requested),
                claim.short_modes(),
                claim.volume_mode
            ),
        );
        if !claim.capacity.is_zero() {
            self.field("capacity", size(claim.capacity));
        }
        if let Some(usage) = self.inventory.volume_usage.get(&claim.meta.key) {
            let share = usage.share().unwrap_or_default();
            let level = Level::of(Some(share), 0.8, 0.9);
            self.field_at(
                "used",
                format!(
                    "{:.0} % ({} of {})",
                    share * 100.0,
                    bytes(usage.used),
                    bytes(usage.capacity)
                ),
                level,
            );
        }
        self.forecast(&Store::Claim(claim.meta.key.clone()));
        match claim.class_name() {
            Some(class) => self.link("class", "StorageClass", "", class),
            None => self.field("class", "(default)"),
        }
        self.link("PV", "PersistentVolume", "", &claim.volume);
        self.field("provisioner", claim.provisioner().map_or("", |name| name));
        let pods: Vec<Key> = self
            .inventory
            .pods_of_claim(&claim.meta.key)
            .map(|pod| pod.meta.key.clone())
            .collect();
        let vmis = self.inventory.indexes.vmis_by_claim.get(&claim.meta.key);
        self.head(format!("Used by · {}", pods.len() + vmis.len()));
        for vmi in vmis {
            self.link("VM", "VirtualMachineInstance", &vmi.namespace, &vmi.name);
        }
        for pod in pods {
            self.link("pod", "Pod", &pod.namespace, &pod.name);
        }
        self.last_backup(claim);
        self.conditions(&claim.conditions);
    }

    /// Adds whether the PVC's data is in a backup, with the evidence.
    fn last_backup(&mut self, claim: &Claim) {
        if claim.volume.is_empty() {
            return;
        }
        let backups = Backups::new(self.inventory, self.profile.backup_max_age_days, self.now);
        let Coverage { status, reason, .. } = backups.check(claim);
        let text = format!("{}: {reason}", status.as_str());
        match status {
            BackupStatus::Proven => self.field("backup", text),
            _ => self.field_at("backup", text, Level::Warning),
        }
    }

    pub(crate) fn class(&mut self, class: &StorageClass) {
        self.head("StorageClass");
        self.field("provisioner", &*class.provisioner);
        self.field("binding", &*class.binding);
        self.field("reclaim", &*class.reclaim);
        self.field("expandable", if class.expandable { "yes" } else { "no" });
        self.field("mount opts", class.mount_options.join(" "));
        for (name, value) in class.parameters.iter() {
            self.field(name, &**value);
        }
        self.pools(class_forecasts(self.inventory, class, self.now));
        let keys = self
            .inventory
            .indexes
            .claims_by_class
            .get(&**class.meta.name());
        self.head(format!("PVCs · {}", keys.len()));
        for key in keys {
            self.link("PVC", "PersistentVolumeClaim", &key.namespace, &key.name);
        }
    }

    pub(crate) fn volume(&mut self, volume: &Volume) {
        self.head("Status");
        self.field("phase", &*volume.phase);
        self.field("size", bytes(volume.capacity.value().unsigned_abs()));
        self.field("modes", short_modes(&volume.modes));
        self.field("reclaim", &*volume.reclaim);
        if let Some((server, path)) = volume.backend.nfs() {
            self.field("NFS", format!("{server}:{path}"));
        }
        self.link("class", "StorageClass", "", &volume.class);
        if let Some((claim, _)) = &volume.claim {
            self.link(
                "PVC",
                "PersistentVolumeClaim",
                &claim.namespace,
                &claim.name,
            );
        }
    }
}
