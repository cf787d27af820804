//! Details of a Proxmox VE storage and its content, and of a probed endpoint.

use super::{DetailLine, Lines};
use crate::{
    domain::{Backup, Guest, ObjectRef, ProbeOutcome, PveState, PveStorage},
    insight::capacity::Level,
    tui::{
        table::kinds::probe_past,
        text::{age, bytes},
    },
};

/// Maximum number of probe results listed.
const RESULTS: usize = 20;
/// Maximum number of backups listed.
const BACKUPS: usize = 20;

impl Lines<'_> {
    /// Adds the details of a storage, for each host that has one with this name.
    pub(super) fn pve_storage(&mut self, object: &ObjectRef) {
        let Some(state) = self.inventory.proxmox.get(&object.key.namespace) else {
            return self.note("Not found. It may have been deleted.", Level::Warning);
        };
        let name = &*object.key.name;
        let own: Vec<&PveStorage> = state
            .storages
            .iter()
            .filter(|one| &*one.name == name)
            .collect();
        if own.is_empty() {
            return self.note("Not found. It may have been deleted.", Level::Warning);
        }
        for one in own {
            self.storage_status(one);
        }
        self.disks_on(state, name);
        self.backups_on(state, name);
    }

    fn storage_status(&mut self, one: &PveStorage) {
        self.head(format!("On {}", one.node));
        match one.active {
            Some(false) => self.field_at("state", "cannot be reached", Level::Critical),
            _ => self.field("state", "active"),
        }
        if let Some((used, total)) = one.used.zip(one.total) {
            let free = total.saturating_sub(used);
            let words = format!("{} of {}, {} free", bytes(used), bytes(total), bytes(free));
            self.field("used", words);
        }
        self.field("type", &*one.kind);
        self.field("shared", if one.shared { "by all hosts" } else { "no" });
        self.field("content", one.content.join("  "));
    }

    /// Adds the guests whose configuration has disks on this storage.
    fn disks_on(&mut self, state: &PveState, storage: &str) {
        let start = format!("{storage}:");
        let disks = |guest: &Guest| -> Vec<String> {
            let own = guest.config.iter();
            own.filter(|(_, value)| value.starts_with(&start))
                .map(|(name, value)| {
                    let size = value.split(',').find_map(|part| part.strip_prefix("size="));
                    format!("{name} {}", size.unwrap_or_default())
                })
                .collect()
        };
        let found: Vec<(&Guest, Vec<String>)> = state
            .guests
            .iter()
            .map(|guest| (guest, disks(guest)))
            .filter(|(_, disks)| !disks.is_empty())
            .collect();
        self.head(format!("Guests with disks here · {}", found.len()));
        for (guest, disks) in found {
            self.out.push(DetailLine::Link(
                guest.name.to_string(),
                ObjectRef::new(guest.kind.as_str(), &guest.host, &guest.id.to_string()),
                disks.join("  "),
                crate::tui::table::kinds::guest_level(guest),
            ));
        }
    }

    fn backups_on(&mut self, state: &PveState, storage: &str) {
        let mut found: Vec<(&Guest, &Backup)> = state
            .guests
            .iter()
            .flat_map(|guest| guest.backups.iter().map(move |one| (guest, one)))
            .filter(|(_, one)| &*one.storage == storage)
            .collect();
        if found.is_empty() {
            return;
        }
        found.sort_by_key(|(_, one)| std::cmp::Reverse(one.at));
        let size: u64 = found.iter().filter_map(|(_, one)| one.size).sum();
        self.head(format!("Backups · {} · {}", found.len(), bytes(size)));
        for (guest, one) in found.into_iter().take(BACKUPS) {
            let size = one.size.map_or_else(String::new, bytes);
            let mut words = format!("{:>4} ago {size:>9}", age(one.at, self.now));
            if let Some(defect) = guest.backup_defect(one) {
                words.push_str(&format!(" not usable: it {defect}"));
            }
            self.field(&guest.name, words);
        }
    }

    /// Adds the details of a probed endpoint.
    pub(super) fn probe(&mut self, object: &ObjectRef) {
        let inventory = self.inventory;
        let mut all = inventory.probes.iter();
        let Some(one) = all.find(|one| one.name == object.key.name) else {
            return self.note("Not found. It may have been deleted.", Level::Warning);
        };
        self.head("Status");
        self.field("target", &*one.target);
        self.field("history", probe_past(one));
        if let Some(until) = one.certificate_until {
            let date = until.strftime("%Y-%m-%d").to_string();
            self.field("certificate", format!("valid until {date}"));
        }
        self.head(format!("Results · {}", one.history.len()));
        for past in one.history.iter().rev().take(RESULTS) {
            let level = match past.outcome {
                ProbeOutcome::Open(_) => Level::Ok,
                _ => Level::Critical,
            };
            let when = format!("{:>4} ago", age(Some(past.at), self.now));
            self.field_at(&when, past.outcome.to_string(), level);
        }
    }
}
