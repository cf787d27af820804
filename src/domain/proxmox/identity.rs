//! Tells a guest from another that has had its ID.

use std::collections::BTreeSet;

use super::{guest::Guest, volume::entries_of};
use crate::domain::Time;

/// The values that Proxmox VE generates for each new guest and each clone: the MAC addresses, and the
/// SMBIOS UUID of a VM. A backup has them in its configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct GuestIdentity(BTreeSet<String>);

impl GuestIdentity {
    fn new<'a>(entries: impl Iterator<Item = (&'a str, &'a str)>) -> Self {
        let entries = entries.filter(|(key, _)| key.starts_with("net") || *key == "smbios1");
        let options = entries.flat_map(|(_, value)| value.split(','));
        let options = options.filter_map(|option| option.split_once('='));
        let is_mac =
            |value: &str| value.len() == 17 && value.split(':').all(|byte| byte.len() == 2);
        let unique = options.filter(|(name, value)| *name == "uuid" || is_mac(value));
        Self(
            unique
                .map(|(_, value)| value.to_ascii_lowercase())
                .collect(),
        )
    }

    /// Reads the configuration file that `vzdump/extractconfig` returns.
    pub(crate) fn in_file(file: &str) -> Self {
        Self::new(entries_of(file))
    }

    /// Whether both are of one guest. `None` if either has nothing to compare.
    pub(crate) fn matches(&self, other: &Self) -> Option<bool> {
        (!self.0.is_empty() && !other.0.is_empty()).then(|| !self.0.is_disjoint(&other.0))
    }
}

impl Guest {
    pub(crate) fn identity(&self) -> GuestIdentity {
        GuestIdentity::new(self.config.iter().map(|(key, value)| (&**key, &**value)))
    }

    /// Whether it is known to have had its ID at a time. Its snapshots show that, because neither a
    /// clone nor a restore takes any along.
    pub(crate) fn existed_at(&self, time: Time) -> bool {
        let mut snapshots = self.snapshots.iter().flatten();
        snapshots.any(|snapshot| snapshot.at.is_some_and(|taken| taken <= time))
    }
}
