//! Variables, and what their names say about a guest. Ansible prescribes none of these names but
//! `ansible_host`, so they are recognized by their words.

use serde_json::Value;

use super::files::Position;
use crate::domain::{GuestKind, GuestResource, secret_patterns::has_word};

const VM_WORDS: [&str; 4] = ["vm", "vms", "qemu", "kvm"];
const CONTAINER_WORDS: [&str; 5] = ["lxc", "lxcs", "ct", "container", "containers"];
/// Further words that may surround a name without changing its meaning.
const NEUTRAL_WORDS: [&str; 10] = [
    "proxmox",
    "pve",
    "guest",
    "target",
    "custom",
    "override",
    "default",
    "resources",
    "hardware",
    "specs",
];
/// Words for a dictionary of settings. `lxc_settings.memory` is a guest's; `settings.memory` may not be.
const DICTIONARY_WORDS: &str = "settings setting config configuration conf cfg options opts params \
    parameters vars spec definition details info data properties";

/// Words that follow the kind of guest in the name of a list.
const LIST_WORDS: &str = "list definitions configs instances to create";

/// A variable of a host or a group.
#[derive(Clone)]
pub(super) struct Variable {
    pub name: String,
    pub value: Value,
    pub at: Position,
}

impl Variable {
    /// Returns the entries of a mapping.
    pub(super) fn all_in(mapping: &Value, at: &Position) -> Vec<Self> {
        let entries = mapping.as_object().into_iter().flatten();
        let variable = |(name, value): (&String, &Value)| Self {
            name: name.clone(),
            value: value.clone(),
            at: at.child(name),
        };
        entries.map(variable).collect()
    }

    /// Returns the items of a list, which have no names.
    pub(super) fn items(&self) -> Vec<Self> {
        let items = self.value.as_array().into_iter().flatten().enumerate();
        let variable = |(index, value): (usize, &Value)| Self {
            name: String::new(),
            value: value.clone(),
            at: self.at.item(index),
        };
        items.map(variable).collect()
    }

    /// Returns its value as text. Of Jinja, only `{{ other }}` is evaluated.
    pub(super) fn text_among<'a>(
        &self,
        mut others: impl Iterator<Item = &'a Self>,
    ) -> Option<String> {
        let text = scalar(&self.value)?;
        let reference = text
            .strip_prefix("{{")
            .and_then(|rest| rest.strip_suffix("}}"));
        let other = reference.and_then(|name| others.find(|other| other.name == name.trim()));
        other.map_or(Some(text), |other| scalar(&other.value))
    }

    /// Returns the values in nested mappings as variables with dotted names, or else itself.
    pub(super) fn flattened(&self) -> Vec<Self> {
        if !self.value.is_object() {
            return vec![self.clone()];
        }
        let children = Self::all_in(&self.value, &self.at);
        let leaves = children.iter().flat_map(Self::flattened);
        let named = leaves.map(|leaf| Self {
            name: format!("{}.{}", self.name, leaf.name),
            ..leaf
        });
        named.collect()
    }
}

/// What a variable says about a guest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Meaning {
    Id,
    Name,
    Address,
    Node,
    /// The name of an entry in a table of sizes.
    SizeName,
    /// A size, with the multiplier of a number that has no unit.
    Size(GuestResource, u64),
}

impl Meaning {
    pub(super) fn of(name: &str) -> Option<Self> {
        let is_filler = |word: &&str| {
            VM_WORDS.contains(word)
                || CONTAINER_WORDS.contains(word)
                || NEUTRAL_WORDS.contains(word)
        };
        let (dictionary, _) = name.rsplit_once('.').unwrap_or_default();
        let is_of_guest = words(dictionary).any(|word| is_filler(&word));
        let mut core: Vec<&str> = words(name).filter(|word| !is_filler(word)).collect();
        let is_qualified = core.len() < words(name).count();
        if is_of_guest {
            core.retain(|word| {
                !(has_word(DICTIONARY_WORDS, word) && words(dictionary).any(|own| own == *word))
            });
        }
        let unit = core.last().copied().and_then(multiplier);
        if unit.is_some() {
            core.pop();
        }
        Some(match core[..] {
            ["vmid" | "ctid"] => Self::Id,
            ["id"] if is_qualified => Self::Id,
            ["hostname"] => Self::Name,
            ["name"] if is_qualified => Self::Name,
            ["ansible", "host"] | ["ansible", "ssh", "host"] => Self::Address,
            ["ip" | "ipv4"] | ["ip" | "ipv4", "address"] => Self::Address,
            ["node"] => Self::Node,
            ["size" | "flavor" | "flavour"] | ["tshirt", "size"] | ["t", "shirt", "size"] => {
                Self::SizeName
            }
            ["cores" | "cpu" | "cpus" | "vcpu" | "vcpus"] | ["cpu", "cores" | "count"] => {
                Self::Size(GuestResource::Cores, 1)
            }
            ["memory" | "mem" | "ram"] | ["memory" | "ram", "size"] => {
                Self::Size(GuestResource::Memory, unit.unwrap_or(1 << 20))
            }
            ["disk"] | ["disk" | "rootfs", "size"] => {
                Self::Size(GuestResource::Disk, unit.unwrap_or(1 << 30))
            }
            _ => return None,
        })
    }
}

pub(super) fn words(name: &str) -> impl Iterator<Item = &str> {
    name.split(['_', '.', '-'])
}

/// Whether a name such as `pve_lxc_containers` or `vm_list` is that of a list of guests. `vm_sizes` and
/// `docker_containers` are not.
pub(super) fn names_guests(name: &str) -> bool {
    let is_guest = |word: &str| {
        VM_WORDS.contains(&word) || CONTAINER_WORDS.contains(&word) || word == "guests"
    };
    let is_filler = |word: &&str| has_word(DICTIONARY_WORDS, word) || has_word(LIST_WORDS, word);
    let last = words(name).filter(|word| !is_filler(word)).last();
    last.is_some_and(is_guest) && !words(name).any(|word| matches!(word, "docker" | "podman"))
}

/// Whether a variable applies to a kind of guest: `lxc_cores` says nothing about a VM.
pub(super) fn applies_to(name: &str, kind: GuestKind) -> bool {
    let has = |list: &[&str]| words(name).any(|word| list.contains(&word));
    match kind {
        GuestKind::Lxc => has(&CONTAINER_WORDS) || !has(&VM_WORDS),
        GuestKind::Qemu => has(&VM_WORDS) || !has(&CONTAINER_WORDS),
    }
}

/// Returns the bytes of a unit. Proxmox VE counts in powers of two, however the unit is written.
pub(super) fn multiplier(unit: &str) -> Option<u64> {
    match unit.to_ascii_lowercase().as_str() {
        "m" | "mb" | "mi" | "mib" => Some(1 << 20),
        "g" | "gb" | "gi" | "gib" => Some(1 << 30),
        "t" | "tb" | "ti" | "tib" => Some(1 << 40),
        _ => None,
    }
}

/// Returns a string or a number as text.
pub(super) fn scalar(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.trim().to_owned()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}
