//! Finds a store, an issuer, a token or a token's key that is missing only after a change.

use std::collections::BTreeMap;

use super::{
    label_from,
    needs::{self, Need},
    users_with_verb,
};
use crate::{
    check::rules::{
        Changed, CheckKind, ObjectResult, Syncs,
        references::{Removal, generators},
    },
    domain::{BeforeAfter, Kind, Lookup, ObjectRef, edit::FieldPath, join_truncated, label},
    insight::graph::{
        Graph,
        secrets::{SOURCE_KINDS, Writer, Writing},
    },
    inventory::Inventory,
};

/// The most keys of a Secret that a finding lists.
const MAX_KEYS: usize = 5;

struct Comparison<'a> {
    syncs: &'a Syncs,
    before: &'a Inventory,
    after: &'a Inventory,
    earlier_needs: Vec<Need>,
    has_cluster: bool,
}

pub(super) fn missing(
    syncs: &Syncs,
    versions: &BeforeAfter<Inventory>,
    has_cluster: bool,
) -> Vec<ObjectResult> {
    let BeforeAfter { before, after } = versions;
    let comparison = Comparison {
        syncs,
        before,
        after,
        earlier_needs: needs::all(before, versions),
        has_cluster,
    };
    let mut by_object: BTreeMap<ObjectRef, Vec<Need>> = BTreeMap::new();
    for need in needs::all(after, versions) {
        by_object.entry(need.object.clone()).or_default().push(need);
    }
    let mut results = Vec::new();
    for (object, needs) in &by_object {
        if is_provided(after, object) {
            results.extend(needs.iter().filter_map(|need| comparison.missing_key(need)));
        } else if let Some(removal) = Removal::of(object, syncs) {
            results.extend(removed(removal, needs));
        } else {
            results.extend(needs.iter().filter_map(|need| comparison.dangling(need)));
        }
    }
    results
}

/// Whether an object exists, or is a Secret that a writer creates.
fn is_provided(inventory: &Inventory, object: &ObjectRef) -> bool {
    let creates = |writer: Writer<'_>| writer.writing() != Writing::Merges;
    let is_created = || {
        let writers = Graph::new(inventory).writers_of(&object.key);
        writers
            .into_iter()
            .filter_map(|writer| Writer::of(writer))
            .any(creates)
    };
    inventory.exists(object).found().is_some()
        || object.kind == Kind::Secret.as_str() && is_created()
}

/// Returns the keys of a Secret, if it or its writers tell them all.
fn keys_of(inventory: &Inventory, secret: &ObjectRef) -> Option<Vec<String>> {
    if let Some(data) = inventory.secret_data(&secret.key).found() {
        return Some(data.values.keys().map(ToString::to_string).collect());
    }
    let [writer] = Graph::new(inventory).writers_of(&secret.key)[..] else {
        return None;
    };
    let writer = Writer::of(writer).filter(|writer| writer.writing() == Writing::Owns)?;
    Some(writer.keys()?.into_iter().map(String::from).collect())
}

/// Returns the keys that a Secret has, if they are known and lack the needed one.
fn other_keys(inventory: &Inventory, need: &Need) -> Option<Vec<String>> {
    if need.key.is_empty() {
        return None;
    }
    keys_of(inventory, &need.object).filter(|keys| !keys.is_empty() && !keys.contains(&need.key))
}

/// Returns one result for all users of an object.
fn removed(removal: Removal<'_>, needs: &[Need]) -> Option<ObjectResult> {
    let first = needs.first()?;
    let users: Vec<ObjectRef> = needs.iter().map(|need| need.user.clone()).collect();
    let reason = format!(
        "{} {}, which this change removes",
        users_with_verb(removal.change, &users, "need"),
        label(&first.object)
    );
    let result = removal.change.refused(CheckKind::Diagnosis, reason);
    let is_certain = removal.is_certain && needs.iter().any(Need::is_certain);
    Some(ObjectResult {
        object: first.user.clone(),
        ..result.at(FieldPath::default()).certain_if(is_certain)
    })
}

/// Returns the field of a reference that is to blame: the name, or else the reference itself.
fn field_in(change: Changed<'_>, need: &Need, leaf: &str) -> FieldPath {
    let reference: FieldPath = need.field.parse().unwrap_or_default();
    let field = reference.clone().keys(&[leaf]);
    match field.get(change.after) {
        Some(_) => field,
        None => reference,
    }
}

impl Comparison<'_> {
    fn changed(&self, object: &ObjectRef) -> Option<Changed<'_>> {
        let change = self.syncs.find(object)?;
        (change.before != change.after).then_some(change)
    }

    fn earlier_needs_of<'s>(&'s self, need: &'s Need) -> impl Iterator<Item = &'s Need> {
        self.earlier_needs
            .iter()
            .filter(|old| old.object == need.object)
    }

    /// Judges a reference to an object that the change does not remove, and that was not found.
    fn dangling(&self, need: &Need) -> Option<ObjectResult> {
        let change = self.changed(&need.user)?;
        // Without a cluster, what others have been using is taken to exist.
        let is_known = self
            .earlier_needs_of(need)
            .any(|old| old.user == need.user || !self.has_cluster);
        if is_known || !change.sync.is_exact {
            return None;
        }
        let is_secret = need.object.kind == Kind::Secret.as_str();
        let is_misspelt = !is_secret && !SOURCE_KINDS.contains(&&*need.object.kind);
        let state = match self.after.exists(&need.object) {
            _ if !self.has_cluster => "was not found in Git",
            Lookup::NotRead(reason) if !is_misspelt => {
                // If the operator is not installed, the dry run says so.
                self.after.api_kind(&need.object.kind)?;
                let reason = format!("{} was not read: {reason}", label(&need.object));
                return Some(change.not_checked(CheckKind::Diagnosis, reason));
            }
            _ => "is neither in Git nor in the cluster",
        };
        let reason = format!(
            "{} needs {}, which {state}{}",
            label(&need.user),
            label_from(change, &need.object),
            self.hint(need)
        );
        let may_be_generated =
            is_secret && !generators(self.syncs, &need.object.key.namespace, &need.user).is_empty();
        let is_certain =
            self.has_cluster && !self.syncs.is_partial && !may_be_generated && !need.is_guess;
        let result = change.refused(CheckKind::Diagnosis, reason);
        Some(
            result
                .at(field_in(change, need, "name"))
                .certain_if(is_certain),
        )
    }

    /// Returns a sentence on the store or the issuer of that name and the other kind, if there is one.
    fn hint(&self, need: &Need) -> String {
        let Some(other) = &need.other_kind else {
            return String::new();
        };
        if !is_provided(self.after, other)
            && !self.earlier_needs.iter().any(|old| old.object == *other)
        {
            return String::new();
        }
        let advice = match &*other.kind {
            _ if !need.field.starts_with("metadata") => {
                format!("set kind: {} in {}", other.kind, need.field)
            }
            "Issuer" => "name it in the annotation cert-manager.io/issuer".to_owned(),
            _ => "name it in the annotation cert-manager.io/cluster-issuer".to_owned(),
        };
        if is_provided(self.after, other) {
            format!(". {} exists: {advice}", label(other))
        } else {
            format!(". If you mean {}, {advice}", label(other))
        }
    }

    fn missing_key(&self, need: &Need) -> Option<ObjectResult> {
        let keys = other_keys(self.after, need)?;
        let was_needed = self
            .earlier_needs_of(need)
            .any(|old| old.user == need.user && old.key == need.key);
        if was_needed && other_keys(self.before, need).is_some() {
            return None;
        }
        let change = if was_needed {
            self.syncs.changed().find(|change| {
                let written = Writer::declared(change.after).and_then(|writer| writer.secret());
                change.sync.is_here && written.unwrap_or_else(|| change.object()) == need.object
            })?
        } else {
            self.changed(&need.user)?
        };
        let reason = format!(
            "{} needs the key {} of {}, which has only {}",
            label_from(change, &need.user),
            need.key,
            label_from(change, &need.object),
            join_truncated(&keys, MAX_KEYS)
        );
        let mut result = change.refused(CheckKind::Diagnosis, reason);
        if !was_needed {
            result = result.at(field_in(change, need, "key"));
        }
        Some(ObjectResult {
            object: need.user.clone(),
            ..result.certain_if(need.is_certain())
        })
    }
}
