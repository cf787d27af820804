//! Follows a change along the path of a Secret: what can no longer be decrypted, fetched or renewed.

mod ciphertext;
mod needs;
mod scope;
mod seals;
mod sources;
mod unwritten;

use super::{Changed, CheckKind, ObjectResult, Syncs};
use crate::{
    domain::{
        BeforeAfter, ObjectRef,
        declared::manifest::{kind, namespace},
        distinct, join_truncated, label,
    },
    insight::graph::secrets::{Operator, SOURCE_KINDS},
    inventory::Inventory,
};

pub(crate) use self::{
    ciphertext::malformed_values,
    needs::needed_by,
    seals::{Holder, Repository, misplaced_values, places_ciphertext},
};

/// The most users that a finding names.
const MAX_USERS: usize = 3;

/// Finds the stores, issuers, tokens and writers that only the second version of the cluster lacks.
pub(crate) fn broken_paths(
    syncs: &Syncs,
    versions: &BeforeAfter<Inventory>,
    has_cluster: bool,
) -> Vec<ObjectResult> {
    if !syncs.changed().chain(syncs.removed()).any(is_on_path) {
        return Vec::new();
    }
    let mut results = sources::missing(syncs, versions, has_cluster);
    results.extend(unwritten::secrets(syncs, &versions.after));
    results
}

fn is_on_path(change: Changed<'_>) -> bool {
    let kind = kind(change.manifest());
    Operator::of_writer(kind).is_some()
        || SOURCE_KINDS.contains(&kind)
        || ["Secret", "Ingress", "Gateway"].contains(&kind)
}

/// Names an object, with its namespace unless that is the one of the change.
fn label_from(change: Changed<'_>, object: &ObjectRef) -> String {
    if object.key.namespace == namespace(change.manifest()) {
        label(object)
    } else {
        object.to_string()
    }
}

/// Returns a subject with its verb, such as `Deployment web uses`.
fn users_with_verb(change: Changed<'_>, users: &[ObjectRef], verb: &str) -> String {
    let names: Vec<String> = distinct(users.iter().map(|user| label_from(change, user))).collect();
    let ending = if names.len() == 1 { "s" } else { "" };
    format!("{} {verb}{ending}", join_truncated(&names, MAX_USERS))
}

/// Returns a gap for a change to a writer whose Secrets are in other namespaces, or outside the cluster.
pub(crate) fn not_followed(change: Changed<'_>) -> Option<ObjectResult> {
    let is_such_a_writer = matches!(
        kind(change.after),
        "ClusterExternalSecret" | "ClusterPushSecret" | "PushSecret"
    );
    (is_such_a_writer && change.before["spec"] != change.after["spec"]).then(|| {
        change.not_checked(
            CheckKind::Sealing,
            "the Secrets that it writes are not followed",
        )
    })
}
