//! What the Ansible files of a checkout say about guests.

use std::{collections::BTreeMap, fmt, path::PathBuf};

use super::guest::Guest;
use crate::domain::{ObjectRef, bytes, join_truncated};

/// The result of looking up guests in the Ansible inventories of the checkouts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct AnsibleSources {
    /// The inventory files that were read.
    pub inventories: Vec<String>,
    /// The reasons why hosts or their variables may be missing.
    pub gaps: Vec<String>,
    /// The guests that an inventory or a playbook names.
    pub guests: BTreeMap<ObjectRef, GuestSource>,
}

/// The places that define a guest.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct GuestSource {
    pub entry: Option<InventoryEntry>,
    /// The plays that apply to it, the most specific first.
    pub plays: Vec<Play>,
}

/// A line in a checkout.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FileLine {
    /// The root of the checkout.
    pub checkout: PathBuf,
    /// The file, relative to the root.
    pub file: String,
    /// The line, from 1.
    pub line: usize,
}

impl fmt::Display for FileLine {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}:{}", self.file, self.line)
    }
}

/// The host of an inventory, or the entry in a variable, that stands for a guest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct InventoryEntry {
    pub host: String,
    pub at: FileLine,
    /// What it has in common with the guest: `VMID`, `name` or `address`.
    pub matched_by: &'static str,
    /// The VMID that it declares, if that is not the guest's.
    pub other_id: Option<u32>,
    /// The sizes that take precedence. A resource has several if the variables disagree.
    pub sizes: Vec<DeclaredSize>,
}

/// A play that applies to a guest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Play {
    pub at: FileLine,
    /// The `VARIABLE=HOST` that makes it apply, if a variable selects its hosts.
    pub extra_variable: Option<String>,
}

impl fmt::Display for Play {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.extra_variable {
            Some(variable) => write!(out, "{} (with -e {variable})", self.at),
            None => self.at.fmt(out),
        }
    }
}

/// A playbook that can be run for the host of one guest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PlaybookRun {
    /// The title of the guest.
    pub guest: String,
    /// Its host, whose name Ansible can take for neither a pattern nor a group.
    pub entry: InventoryEntry,
    /// The directory to run in, where Ansible looks for its configuration.
    pub directory: PathBuf,
    /// The playbook and the inventories, as they are reached from that directory.
    pub playbook: String,
    pub inventories: Vec<String>,
    /// How its plays select the host, in a few words.
    pub selection: String,
    /// The variable that must name the host.
    pub host_variable: Option<String>,
    /// The host patterns of its other plays.
    pub skipped: Vec<String>,
    /// The tasks that were seen to run for real in a check.
    pub unchecked_tasks: Vec<FileLine>,
    /// The tasks that were seen to act on another host.
    pub delegated_tasks: Vec<FileLine>,
    /// The first place at which it was seen to ask a question.
    pub prompt: Option<FileLine>,
    /// A hash of the files that it may read.
    pub digest: u64,
}

/// The size that a variable gives to a resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DeclaredSize {
    pub resource: GuestResource,
    /// Cores or bytes; `None` if only Ansible can compute it.
    pub amount: Option<u64>,
    /// The variable, such as `vm_sizes.large.memory`.
    pub variable: String,
    pub at: FileLine,
}

/// A resource of a guest that has a size.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum GuestResource {
    Cores,
    Memory,
    Disk,
}

impl GuestResource {
    pub(crate) const ALL: [Self; 3] = [Self::Cores, Self::Memory, Self::Disk];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Cores => "cores",
            Self::Memory => "memory",
            Self::Disk => "disk",
        }
    }

    /// Formats an amount. Memory is exact, in the unit in which Proxmox VE sets it.
    pub(crate) fn format(self, amount: u64) -> String {
        match self {
            Self::Cores => amount.to_string(),
            Self::Memory => format!("{} Mi", amount >> 20),
            Self::Disk => bytes(amount),
        }
    }

    /// Returns the amount that a guest is configured with, if it was read.
    pub(crate) fn of(self, guest: &Guest) -> Option<u64> {
        let number = |key| guest.setting(key)?.parse::<u64>().ok();
        match self {
            // Without `cores`, a container may use all those of its host.
            Self::Cores => number("cores"),
            Self::Memory => number("memory").map(|mib| mib << 20).or(guest.memory_max),
            Self::Disk => guest.disk_max.filter(|size| *size > 0),
        }
    }
}

impl Guest {
    /// Returns the reference to it.
    pub(crate) fn reference(&self) -> ObjectRef {
        ObjectRef::new(self.kind.as_str(), &self.host, &self.id.to_string())
    }

    /// Returns a value of its configuration.
    pub(crate) fn setting(&self, key: &str) -> Option<&str> {
        let mut settings = self.config.iter();
        settings.find_map(|(name, value)| (&**name == key).then_some(&**value))
    }

    /// Returns the addresses that it reports, and the static ones of its configuration.
    pub(crate) fn known_addresses(&self) -> impl Iterator<Item = &str> {
        let interfaces = self.config.iter();
        let configured = interfaces
            .filter(|(name, _)| name.starts_with("net") || name.starts_with("ipconfig"))
            .flat_map(|(_, options)| options.split(','))
            .filter_map(|option| option.strip_prefix("ip=").or(option.strip_prefix("ip6=")))
            .filter_map(|address| address.split_once('/').map(|(ip, _)| ip));
        let reported = self.addresses.iter().flatten().map(|address| &**address);
        reported.chain(configured)
    }
}

impl GuestSource {
    /// Returns the place to edit: the inventory entry, or else the first play.
    pub(crate) fn place(&self) -> Option<&FileLine> {
        let entry = self.entry.as_ref().map(|entry| &entry.at);
        entry.or(self.plays.first().map(|play| &play.at))
    }

    /// Names the entry and at most `limit` playbooks.
    pub(crate) fn describe(&self, limit: usize) -> String {
        let entry = match &self.entry {
            Some(entry) => {
                let other_id = entry.other_id.map(|id| format!(", but with VMID {id}"));
                let matched_by = entry.matched_by;
                let other_id = other_id.unwrap_or_default();
                format!(
                    "{} in {} (same {matched_by}{other_id})",
                    entry.host, entry.at
                )
            }
            None => "no inventory entry was found".to_owned(),
        };
        let plays: Vec<String> = self.plays.iter().map(Play::to_string).collect();
        match plays.len() {
            0 => entry,
            1 => format!("{entry}; playbook {}", plays.concat()),
            _ => format!("{entry}; playbooks {}", join_truncated(&plays, limit)),
        }
    }
}
