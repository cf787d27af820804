//! Gives the check of SealedSecrets the rest of the repository, and its history.
//!
//! A ciphertext does not show what it was sealed for. That is taken from the oldest of the last ten
//! commits that has it, and from its template, so that it can be moved back.

use std::cell::OnceCell;

use serde_json::Value;

use crate::{
    check::rules::{
        ObjectResult, Syncs,
        secrets::{Holder, Repository, misplaced_values, places_ciphertext},
    },
    domain::declared::manifest::kind,
    gitops::comparison::{Presence, RepoDiff},
    inventory::Inventory,
};

struct SealedSecrets<'a> {
    diff: &'a RepoDiff,
    /// Each with the position of its Application.
    deployed: Vec<(usize, Value)>,
    /// One for each Application.
    histories: Vec<OnceCell<Vec<Vec<Value>>>>,
}

fn is_sealed(manifest: &Value) -> bool {
    kind(manifest) == "SealedSecret"
}

impl<'a> SealedSecrets<'a> {
    fn read(diff: &'a RepoDiff, syncs: &Syncs) -> Self {
        let mut deployed = diff.other_objects();
        deployed.retain(|(_, manifest)| is_sealed(manifest));
        for (index, (app, sync)) in diff.apps.iter().zip(&syncs.all).enumerate() {
            if matches!(app.presence, Presence::Live | Presence::Declared) {
                let sealed = sync.before.values().filter(|manifest| is_sealed(manifest));
                deployed.extend(sealed.map(|manifest| (index, manifest.clone())));
            }
        }
        Self {
            diff,
            deployed,
            histories: vec![OnceCell::new(); diff.apps.len()],
        }
    }
}

impl Repository for SealedSecrets<'_> {
    fn holders(&self) -> Vec<Holder<'_>> {
        let deployed = self.deployed.iter();
        deployed
            .map(|(app, manifest)| Holder {
                app: *app,
                manifest,
            })
            .collect()
    }

    fn history(&self, app: usize) -> &[Vec<Value>] {
        self.histories[app].get_or_init(|| {
            let commits = self.diff.earlier_manifests(&self.diff.apps[app]);
            commits
                .map(|manifests| manifests.into_iter().filter(is_sealed).collect())
                .collect()
        })
    }
}

/// Finds the ciphertexts that the change puts where they cannot be decrypted. Without one that is
/// added or moved, it reads nothing.
pub(super) fn examine(diff: &RepoDiff, syncs: &Syncs, cluster: &Inventory) -> Vec<ObjectResult> {
    let mut changes = syncs
        .changed()
        .filter(|change| places_ciphertext(*change))
        .peekable();
    if changes.peek().is_none() {
        return Vec::new();
    }
    let repository = SealedSecrets::read(diff, syncs);
    changes
        .filter_map(|change| misplaced_values(change, syncs, &repository, cluster))
        .collect()
}
