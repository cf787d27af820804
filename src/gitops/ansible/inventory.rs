//! The hosts and groups of an inventory, and the variables that each host gets.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    files::Position, host::Host, listed, variable::Variable, variable_files::VariableFiles,
};
use crate::domain::CompactSort;

/// A range such as `web[01:20]` is not expanded to more hosts than this.
const MAX_RANGE: usize = 1000;

/// The hosts and groups that the inventory files of one directory define.
#[derive(Clone, Default)]
pub(super) struct Inventory {
    hosts: BTreeMap<String, Listing>,
    parents: BTreeMap<String, BTreeSet<String>>,
    group_variables: BTreeMap<String, Vec<Variable>>,
    /// The files that list no host.
    group_files: BTreeSet<String>,
    /// The groups that have a host.
    groups: BTreeSet<String>,
}

/// A host as the inventory files list it.
#[derive(Clone)]
struct Listing {
    /// The first place that gives it variables, or else the first place.
    at: Position,
    files: BTreeSet<String>,
    groups: BTreeSet<String>,
    variables: Vec<Variable>,
}

impl Inventory {
    /// Returns its hosts with their variables.
    pub(super) fn hosts(&self, reader: &mut VariableFiles<'_>) -> Vec<Host> {
        self.hosts
            .iter()
            .map(|(name, listing)| self.host(name, listing, reader))
            .collect()
    }

    /// Returns the guests that the variables of its hosts and groups list.
    pub(super) fn listed_guests(&self, reader: &mut VariableFiles<'_>) -> Vec<Host> {
        let mut of_group = |group: &str| {
            let inline = self.group_variables.get(group).cloned();
            [reader.of("group_vars", group), inline.unwrap_or_default()].concat()
        };
        let shared = of_group("all");
        let groups = self.groups.iter().chain(self.group_variables.keys());
        let mut groups = self.with_ancestors(groups);
        groups.remove("all");
        let mut owners: Vec<_> = groups.iter().map(|group| of_group(group)).collect();
        owners.extend(self.hosts.iter().map(|(name, listing)| {
            [reader.of("host_vars", name), listing.variables.clone()].concat()
        }));
        let owners = owners.iter().chain([&shared]);
        owners
            .flat_map(|variables| listed::guests(variables, &shared))
            .collect()
    }

    /// Records that a file was added. If it lists no host, it only defines groups.
    pub(super) fn record_file(&mut self, name: &str) {
        if !self.hosts.values().any(|host| host.files.contains(name)) {
            self.group_files.insert(name.into());
        }
    }

    pub(super) fn add_group_variables(&mut self, group: &str, variables: Vec<Variable>) {
        let known = self.group_variables.entry(group.into()).or_default();
        known.extend(variables);
    }

    pub(super) fn add_child(&mut self, group: &str, child: &str) {
        let parents = self.parents.entry(child.into()).or_default();
        parents.insert(group.into());
    }

    /// Adds the host or the range of hosts `names` to a group.
    pub(super) fn add_hosts(
        &mut self,
        group: &str,
        names: &str,
        at: &Position,
        variables: &[Variable],
    ) {
        self.groups.insert(group.into());
        for name in expand(names) {
            let listing = self.hosts.entry(name).or_insert_with(|| Listing {
                at: at.clone(),
                files: BTreeSet::new(),
                groups: BTreeSet::new(),
                variables: Vec::new(),
            });
            if listing.variables.is_empty() && !variables.is_empty() {
                listing.at = at.clone();
            }
            listing.files.insert(at.file().name.clone());
            listing.groups.insert(group.into());
            listing.variables.extend_from_slice(variables);
        }
    }

    /// Returns the groups of a host in the order in which their variables apply: `all`, then parents
    /// before their children, then by name.
    fn groups_of(&self, listing: &Listing) -> Vec<String> {
        let mut groups = self.with_ancestors(listing.groups.iter());
        groups.remove("all");
        let mut groups = Vec::from_iter(groups);
        groups.compact_sort_by_cached_key(|group| {
            let ancestors = self.with_ancestors(std::iter::once(group));
            ancestors.iter().filter(|name| *name != "all").count()
        });
        groups.insert(0, "all".into());
        groups
    }

    fn with_ancestors<'a>(&'a self, groups: impl Iterator<Item = &'a String>) -> BTreeSet<String> {
        let mut pending = Vec::from_iter(groups);
        let mut found = BTreeSet::new();
        while let Some(group) = pending.pop() {
            if found.insert(group.clone()) {
                pending.extend(self.parents.get(group).into_iter().flatten());
            }
        }
        found
    }

    /// Applies the variables of a host in Ansible's order of precedence.
    fn host(&self, name: &str, listing: &Listing, reader: &mut VariableFiles<'_>) -> Host {
        let groups = self.groups_of(listing);
        let mut layers = vec![reader.role_tables.clone()];
        let inline = groups.iter().map(|group| self.group_variables.get(group));
        layers.extend(inline.flatten().cloned());
        layers.extend(groups.iter().map(|group| reader.of("group_vars", group)));
        layers.push([listing.variables.clone(), reader.of("host_vars", name)].concat());
        let mut winners: BTreeMap<&String, (usize, &Variable)> = BTreeMap::new();
        for (level, layer) in layers.iter().enumerate() {
            winners.extend(
                layer
                    .iter()
                    .map(|variable| (&variable.name, (level, variable))),
            );
        }
        let variables = winners.into_values().flat_map(|(level, variable)| {
            let leaves = variable.flattened().into_iter();
            leaves.map(move |leaf| (level, leaf))
        });
        let at = listing.at.clone();
        let own_level = layers.len() - 1;
        let mut host = Host::new(name.into(), at, groups, variables.collect(), own_level);
        host.files = listing.files.union(&self.group_files).cloned().collect();
        host.is_also_group = matches!(name, "all" | "ungrouped")
            || self.groups.contains(name)
            || self.parents.values().any(|parents| parents.contains(name));
        host
    }
}

/// Expands a numeric range such as `web[01:03]`, and removes the port of `web:2222`.
fn expand(names: &str) -> Vec<String> {
    let range = || {
        let (before, rest) = names.split_once('[')?;
        let (range, after) = rest.split_once(']')?;
        let (first, last) = range.split_once(':')?;
        let numbers = first.parse::<u32>().ok()?..=last.parse().ok()?;
        let width = first.len();
        let names = numbers.map(|number| format!("{before}{number:0width$}{after}"));
        Some(names.take(MAX_RANGE).collect::<Vec<_>>())
    };
    let without_port = |name: String| match name.split_once(':') {
        Some((host, port)) if port.parse::<u16>().is_ok() => host.to_owned(),
        _ => name,
    };
    let names = range().unwrap_or_else(|| vec![names.to_owned()]);
    names.into_iter().map(without_port).collect()
}
