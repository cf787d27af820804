//! StorageClass usage.

use crate::{
    domain::{Claim, CompactSort, Profile, Quantity, StorageClass, Text, bytes},
    inventory::Inventory,
};

/// The usage of one StorageClass.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ClassUse {
    /// The name of the StorageClass.
    pub class: Text,
    /// Number of PVCs of this class.
    pub claims: usize,
    /// Number of those PVCs that are not bound.
    pub unbound: usize,
    /// Total provisioned size of its volumes, in bytes.
    pub given: u64,
    /// Used and total bytes, if any source reports them.
    pub fill: Option<(u64, u64)>,
    /// Access modes of its PVCs, such as `RWO RWX`.
    pub modes: String,
}

impl ClassUse {
    /// Formats how much is taken, of the total capacity if that is reported.
    pub(crate) fn describe_amount(&self) -> String {
        match self.fill {
            Some((taken, all)) => format!("{} of {}", bytes(taken), bytes(all)),
            None => format!("{} bound", bytes(self.given)),
        }
    }

    /// Returns the used fraction (1.0 = full).
    #[allow(clippy::cast_precision_loss)] // only a ratio
    pub(crate) fn share(&self) -> Option<f64> {
        let (used, total) = self.fill?;
        (total > 0).then(|| used as f64 / total as f64)
    }
}

/// Returns the usage of every StorageClass, sorted by name.
pub(crate) fn classes(inventory: &Inventory, profile: &Profile) -> Vec<ClassUse> {
    inventory
        .classes
        .iter()
        .map(|class| class_use(inventory, profile, class))
        .collect()
}

fn class_use(inventory: &Inventory, profile: &Profile, class: &StorageClass) -> ClassUse {
    let name = class.meta.name();
    let claims: Vec<&Claim> = inventory
        .indexes
        .claims_by_class
        .get(&**name)
        .iter()
        .filter_map(|key| inventory.claims.get(key).map(|claim| &**claim))
        .collect();
    let provisioned: Quantity = claims.iter().map(|claim| claim.capacity).sum();
    let provisioned = provisioned.value().unsigned_abs();
    let mut modes: Vec<String> = claims
        .iter()
        .flat_map(|claim| {
            let modes = claim.short_modes();
            modes.split(',').map(str::to_owned).collect::<Vec<_>>()
        })
        .collect();
    modes.compact_sort();
    modes.dedup();
    ClassUse {
        class: name.clone(),
        unbound: claims
            .iter()
            .filter(|claim| &*claim.phase != "Bound")
            .count(),
        fill: shared_file_system_usage(inventory, &claims)
            .or_else(|| usage_from_profile(profile, name, provisioned))
            .or_else(|| usage_from_driver(inventory, name, provisioned)),
        claims: claims.len(),
        given: provisioned,
        modes: modes.join(" "),
    }
}

/// Returns the usage of a shared file system, as with NFS. A volume far larger than its PVC is part
/// of one, so the kubelet's figures for it apply to the whole class.
fn shared_file_system_usage(inventory: &Inventory, claims: &[&Claim]) -> Option<(u64, u64)> {
    claims
        .iter()
        .filter_map(|claim| {
            let usage = inventory.volume_usage.get(&claim.meta.key)?;
            let given = claim.capacity.value().unsigned_abs();
            (given > 0 && usage.capacity / 2 > given).then_some((usage.used, usage.capacity))
        })
        .max_by_key(|(_, all)| *all)
}

fn usage_from_profile(profile: &Profile, class: &str, provisioned: u64) -> Option<(u64, u64)> {
    let total: Quantity = profile.storage.get(class)?.capacity.parse().ok()?;
    Some((provisioned, total.value().unsigned_abs()))
}

/// Computes the total as the provisioned size plus the free capacity that the CSI driver reports
/// for each topology segment.
fn usage_from_driver(inventory: &Inventory, class: &str, provisioned: u64) -> Option<(u64, u64)> {
    let mut segments = inventory
        .storage_capacities
        .iter()
        .filter(|segment| &*segment.class == class)
        .peekable();
    segments.peek()?;
    let free: Quantity = segments.map(|segment| segment.capacity).sum();
    Some((provisioned, provisioned + free.value().unsigned_abs()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::{Key, Object, StorageCapacity, VolumeUsage};

    fn inventory() -> Inventory {
        let mut inventory = Inventory::new();
        let mut class = StorageClass::default();
        class.meta.key = Key::new("", "nfs");
        inventory.put(Object::StorageClass(class.into()));
        for (namespace, name, phase, size) in [
            ("media", "plex", "Bound", "10Gi"),
            ("media", "waits", "Pending", "0"),
            ("other", "db", "Bound", "6Gi"),
        ] {
            let mut claim = Claim {
                class: Some("nfs".into()),
                phase: phase.into(),
                capacity: size.parse().unwrap(),
                modes: vec!["ReadWriteMany".into()],
                ..Claim::default()
            };
            claim.meta.key = Key::new(namespace, name);
            inventory.put(Object::Claim(claim.into()));
        }
        inventory
    }

    fn first_class(inventory: &Inventory, profile: &Profile) -> ClassUse {
        classes(inventory, profile).remove(0)
    }

    #[test]
    fn class_usage_comes_from_the_best_available_source() {
        let mut inventory = inventory();
        let mut profile = Profile::default();
        let gib = 1_u64 << 30;
        let found = first_class(&inventory, &profile);
        assert_eq!((found.claims, found.unbound, found.given), (3, 1, 16 * gib));
        assert_eq!((found.modes.as_str(), found.fill), ("RWX", None));

        let mut left = StorageCapacity {
            class: "nfs".into(),
            capacity: "84Gi".parse().unwrap(),
            ..StorageCapacity::default()
        };
        left.meta.key = Key::new("csi", "one");
        inventory.put(Object::StorageCapacity(left.into()));
        let found = first_class(&inventory, &profile);
        assert_eq!(found.fill, Some((16 * gib, 100 * gib)));

        profile.storage.entry("nfs".into()).or_default().capacity = "32Gi".into();
        assert_eq!(first_class(&inventory, &profile).share(), Some(0.5));

        let shared = VolumeUsage {
            claim: Key::new("media", "plex"),
            used: 5,
            capacity: 500 * gib,
            ..VolumeUsage::default()
        };
        let rows = std::sync::Arc::make_mut(&mut inventory.volume_usage);
        rows.insert(shared.claim.clone(), shared);
        assert_eq!(
            first_class(&inventory, &profile).fill,
            Some((5, 500 * gib)),
            "one volume on a shared file system reports the usage of the whole class"
        );
    }
}
