//! A host of an inventory, and how it compares with a guest.

use std::net::IpAddr;

use super::{
    files::Position,
    variable::{Meaning, Variable, words},
};
use crate::domain::{Guest, secret_patterns::has_word};

/// Words for a dictionary whose VMID is that of another guest.
const OTHER_GUEST_WORDS: &str = "template clone source src image base parent from backup";

/// A host with the variables that are in effect for it.
pub(super) struct Host {
    pub name: String,
    pub at: Position,
    /// Its groups and their ancestors.
    pub groups: Vec<String>,
    /// The flattened variables, each with its precedence: a higher number wins.
    pub variables: Vec<(usize, Variable)>,
    /// The files of its inventory that list it or that only arrange groups.
    pub files: Vec<String>,
    /// Whether a group has its name.
    pub is_also_group: bool,
    /// The dictionary that has its VMID, and so its other settings, whatever its name is.
    dictionary: Option<String>,
    identity: GuestIdentity,
}

/// The values by which a host or a play refers to a guest.
#[derive(Default)]
pub(super) struct GuestIdentity {
    id: Option<u32>,
    names: Vec<String>,
    addresses: Vec<IpAddr>,
    node: Option<String>,
}

/// What an identity has in common with a guest. Earlier fields weigh more.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Likeness {
    pub id: bool,
    name: bool,
    address: bool,
    /// It only decides between guests that are otherwise equally alike.
    node: bool,
}

impl Likeness {
    /// Names the value in common that weighs most.
    pub(super) const fn strongest(self) -> &'static str {
        match self {
            Self { id: true, .. } => "VMID",
            Self { name: true, .. } => "name",
            _ => "address",
        }
    }
}

impl GuestIdentity {
    /// Takes a value, if a variable of that meaning identifies a guest.
    pub(super) fn add(&mut self, meaning: Meaning, value: &str) {
        match meaning {
            Meaning::Id => self.id = value.parse().ok().or(self.id),
            Meaning::Node => self.node = Some(value.into()),
            Meaning::Name | Meaning::Address => {
                let address = value.split('/').next().unwrap_or(value);
                match address.parse::<IpAddr>() {
                    Ok(address) if address.is_loopback() => {}
                    Ok(address) => self.addresses.push(address),
                    Err(_) => self.names.push(value.into()),
                }
            }
            Meaning::SizeName | Meaning::Size(..) => {}
        }
    }

    /// Returns `None` if it shares neither the VMID, the name nor an address with the guest.
    pub(super) fn likeness(&self, guest: &Guest) -> Option<Likeness> {
        let mut addresses = guest.known_addresses().flat_map(str::parse::<IpAddr>);
        let likeness = Likeness {
            id: self.id == Some(guest.id),
            name: self
                .names
                .iter()
                .any(|name| is_same_name(name, &guest.name)),
            address: addresses.any(|address| self.addresses.contains(&address)),
            node: self.node.as_deref() == Some(&*guest.node),
        };
        (likeness.id || likeness.name || likeness.address).then_some(likeness)
    }
}

/// Whether two host names are equal, apart from a domain that only one of them has.
fn is_same_name(a: &str, b: &str) -> bool {
    let is_short_for = |short: &str, long: &str| {
        let label = long.split('.').next().unwrap_or(long);
        short.eq_ignore_ascii_case(label)
    };
    !a.is_empty() && (a.eq_ignore_ascii_case(b) || is_short_for(a, b) || is_short_for(b, a))
}

/// Whether a variable only refers to a guest, as `clone_from` and `backup_jobs` do.
pub(super) fn is_of_other_guest(name: &str) -> bool {
    words(name).any(|word| has_word(OTHER_GUEST_WORDS, word))
}

/// Returns the only dictionary with a VMID that is named after a host, or is among its own variables.
fn own_dictionary(host: &str, variables: &[(usize, Variable)], own_level: usize) -> Option<String> {
    let is_id = |name: &str| Meaning::of(name) == Some(Meaning::Id);
    if variables.iter().any(|(_, variable)| is_id(&variable.name)) {
        return None;
    }
    let suffix = format!(".{host}");
    let mut found = variables.iter().filter_map(|(level, variable)| {
        let (dictionary, key) = variable.name.rsplit_once('.')?;
        let is_own =
            *level == own_level && !dictionary.contains('.') && !is_of_other_guest(dictionary);
        (is_id(key) && (is_own || dictionary.ends_with(&suffix))).then_some(dictionary)
    });
    match (found.next(), found.next()) {
        (Some(only), None) => Some(only.to_owned()),
        _ => None,
    }
}

impl Host {
    /// `own_level` is the precedence of the variables that are set for this host alone.
    pub(super) fn new(
        name: String,
        at: Position,
        groups: Vec<String>,
        variables: Vec<(usize, Variable)>,
        own_level: usize,
    ) -> Self {
        let mut host = Self {
            dictionary: own_dictionary(&name, &variables, own_level),
            name,
            at,
            groups,
            variables,
            files: Vec::new(),
            is_also_group: false,
            identity: GuestIdentity::default(),
        };
        host.identity.add(Meaning::Name, &host.name);
        for (_, variable) in &host.variables {
            if let Some(meaning) = Meaning::of(host.key_of(variable))
                && let Some(value) = host.text_of(variable)
            {
                host.identity.add(meaning, &value);
            }
        }
        host
    }

    /// Returns the name that tells what a variable means: without that of the host's own dictionary.
    pub(super) fn key_of<'v>(&self, variable: &'v Variable) -> &'v str {
        let dictionary = self.dictionary.as_deref();
        let key =
            dictionary.and_then(|prefix| variable.name.strip_prefix(prefix)?.strip_prefix('.'));
        key.unwrap_or(&variable.name)
    }

    /// Returns the value of a variable.
    pub(super) fn text_of(&self, variable: &Variable) -> Option<String> {
        variable.text_among(self.variables.iter().map(|(_, other)| other))
    }

    pub(super) fn likeness(&self, guest: &Guest) -> Option<Likeness> {
        self.identity.likeness(guest)
    }

    pub(super) const fn vmid(&self) -> Option<u32> {
        self.identity.id
    }
}
