//! Finds a ciphertext under a name, a namespace or a scope that it was not sealed for.
//!
//! A ciphertext does not show what it was sealed for. Where Git first had it does, and so does the
//! template that kubeseal wrote with it.

use serde_json::Value;

use super::{
    ciphertext::{ciphertexts, field_of},
    scope::Binding,
};
use crate::{
    check::rules::{Changed, CheckKind, ObjectResult, Syncs},
    domain::{Conditions, Object, declared::manifest::object_of},
    insight::graph::secrets::Operator,
    inventory::Inventory,
};

/// A manifest from before the change.
#[derive(Clone, Copy)]
pub(crate) struct Holder<'a> {
    /// The position of its Application.
    pub app: usize,
    pub manifest: &'a Value,
}

/// The SealedSecrets that a repository has had.
pub(crate) trait Repository {
    /// Returns those that are deployed before the change.
    fn holders(&self) -> Vec<Holder<'_>>;

    /// Returns those of an Application in each of its earlier commits, the newest first. This is slow.
    fn history(&self, app: usize) -> &[Vec<Value>];
}

fn has(manifest: &Value, ciphertext: &str) -> bool {
    ciphertexts(manifest).any(|(_, own)| own == ciphertext)
}

/// Returns the ciphertexts that a manifest did not have with the same binding, each with its key.
fn placed(change: Changed<'_>) -> impl Iterator<Item = (&String, String)> {
    let is_unmoved = Binding::of(change.before).may_equal(Binding::of(change.after));
    ciphertexts(change.after)
        .filter(move |(_, ciphertext)| !(is_unmoved && has(change.before, ciphertext)))
}

/// Whether a change adds or moves a ciphertext.
pub(crate) fn places_ciphertext(change: Changed<'_>) -> bool {
    placed(change).next().is_some()
}

/// Returns one result for a SealedSecret, because one value that fails keeps the whole Secret from being written.
pub(crate) fn misplaced_values(
    change: Changed<'_>,
    syncs: &Syncs,
    repository: &impl Repository,
    cluster: &Inventory,
) -> Option<ObjectResult> {
    let mut holders = repository.holders();
    holders.push(Holder {
        app: change.index,
        manifest: change.before,
    });
    let results = placed(change).filter_map(|(key, ciphertext)| {
        let mut earlier = holders.clone();
        earlier.retain(|holder| has(holder.manifest, &ciphertext));
        let result = if earlier.is_empty() {
            doubled(change, syncs, &ciphertext).or_else(|| unlike_template(change))
        } else {
            moved(change, &earlier, &ciphertext, repository, cluster)
        };
        Some(result?.at(field_of(key)))
    });
    results.min_by_key(|result| std::cmp::Reverse(result.severity))
}

/// Judges a ciphertext that the repository had before the change.
fn moved(
    change: Changed<'_>,
    holders: &[Holder<'_>],
    ciphertext: &str,
    repository: &impl Repository,
    cluster: &Inventory,
) -> Option<ObjectResult> {
    let binding = Binding::of(change.after);
    let is_bound_alike = |manifest: &Value| Binding::of(manifest).may_equal(binding);
    if holders.iter().any(|holder| is_bound_alike(holder.manifest)) {
        return None;
    }
    let mut origins = oldest(repository, change.index, ciphertext);
    for holder in holders {
        let earliest = oldest(repository, holder.app, ciphertext);
        if earliest.is_empty() {
            origins.push(holder.manifest);
        }
        origins.extend(earliest);
    }
    if origins
        .iter()
        .any(|origin| Binding::recorded(origin).may_equal(binding))
    {
        return None;
    }
    let origin = origins
        .iter()
        .find(|origin| agrees_with_template(origin))
        .or(origins.first())?;
    // The change may repair a SealedSecret that has never worked.
    let is_certain = !origins.iter().any(|origin| is_bound_alike(origin))
        && !holders.iter().all(|holder| fails(holder.manifest, cluster));
    let sealed_for = if is_certain {
        Binding::of(origin)
    } else {
        Binding::recorded(origin)
    };
    let reason = if is_certain {
        format!(
            "its ciphertext was sealed for {sealed_for}, so the controller cannot decrypt it for {binding}. Seal it again"
        )
    } else {
        format!(
            "its ciphertext seems to be sealed for {sealed_for}. If so, the controller cannot decrypt it for {binding}"
        )
    };
    Some(
        change
            .refused(CheckKind::Sealing, reason)
            .certain_if(is_certain),
    )
}

/// Returns the manifests with a ciphertext in the first of an Application's earlier commits that has it.
fn oldest<'r>(repository: &'r impl Repository, app: usize, ciphertext: &str) -> Vec<&'r Value> {
    for manifests in repository.history(app).iter().rev() {
        let found: Vec<&Value> = manifests
            .iter()
            .filter(|manifest| has(manifest, ciphertext))
            .collect();
        if !found.is_empty() {
            return found;
        }
    }
    Vec::new()
}

/// Whether the controller reports that it cannot unseal the SealedSecret of a manifest.
fn fails(manifest: &Value, cluster: &Inventory) -> bool {
    match cluster.object(&object_of(manifest)) {
        Some(Object::Custom(live)) => live.conditions.fails(Operator::SealedSecrets.condition()),
        _ => false,
    }
}

fn agrees_with_template(manifest: &Value) -> bool {
    Binding::recorded(manifest).may_equal(Binding::of(manifest))
}

/// Finds a new ciphertext that the change deploys with two bindings, as two overlays of one base do.
fn doubled(change: Changed<'_>, syncs: &Syncs, ciphertext: &str) -> Option<ObjectResult> {
    let binding = Binding::of(change.after);
    let rank = |change: Changed<'_>| (!agrees_with_template(change.after), change.object());
    let other = syncs.changed().find(|other| {
        other.sync.is_exact
            && has(other.after, ciphertext)
            && !Binding::of(other.after).may_equal(binding)
            && rank(*other) < rank(change)
    })?;
    let reason = format!(
        "it has the same ciphertext as {}, and the controller can decrypt that only for {} or for {binding}. Seal each by itself",
        other.object(),
        Binding::of(other.after)
    );
    Some(change.refused(CheckKind::Sealing, reason))
}

/// Finds a new ciphertext whose template names another place. That proves nothing, because a template can be edited.
fn unlike_template(change: Changed<'_>) -> Option<ObjectResult> {
    let binding = Binding::of(change.after);
    let recorded = Binding::recorded(change.after);
    let was_the_same = !change.before.is_null()
        && Binding::of(change.before).may_equal(binding)
        && Binding::recorded(change.before).may_equal(recorded);
    if recorded.may_equal(binding) || was_the_same {
        return None;
    }
    let reason = format!(
        "its template says that it was sealed for {recorded}. If so, the controller cannot decrypt it for {binding}"
    );
    Some(change.refused(CheckKind::Sealing, reason).warning())
}
