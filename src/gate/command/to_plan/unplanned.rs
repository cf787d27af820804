//! Typed commands whose effect on volumes is not computed.

use super::extent::has_flag;
use crate::{
    domain::Kind,
    gate::{
        command::{catalog::invocation::Call, normalize::Command},
        model::data_effect::Exposure,
    },
};

/// The warning for a command that deletes data in a place that is not read.
pub(in crate::gate::command) const UNCHECKED_DATA: &str =
    "it may delete PVCs, and which ones cannot be checked for this command";

/// Built-in kinds outside [`Kind`] that hold no data.
const OTHER_STATELESS: [&str; 8] = [
    "clusterrole",
    "clusterrolebinding",
    "horizontalpodautoscaler",
    "hpa",
    "role",
    "rolebinding",
    "sa",
    "serviceaccount",
];

/// What an approval can do for a command of unknown effect, while some volume is not kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::gate::command) enum Approval {
    /// Nothing suggests a deletion.
    Possible,
    /// The dialog offers none.
    NotOffered,
    /// Such changes are known to delete PVCs, so it is confirmed every time.
    Ignored,
}

/// A reason why it is not known whether a command deletes volumes.
#[derive(Clone, Debug)]
pub(in crate::gate::command) struct Unknown {
    pub reason: String,
    pub approval: Approval,
    /// Whether those volumes are in the cluster that is read.
    pub is_here: bool,
}

impl Unknown {
    pub(super) fn new(reason: impl Into<String>, approval: Approval) -> Self {
        Self {
            reason: reason.into(),
            approval,
            is_here: true,
        }
    }

    pub(super) fn shown(reason: impl Into<String>) -> Self {
        Self::new(reason, Approval::Possible)
    }

    pub(super) fn confirmed(reason: impl Into<String>) -> Self {
        Self::new(reason, Approval::Ignored)
    }

    /// Its impact line, given the exposure of the volumes in the cluster that is read.
    pub(in crate::gate::command) fn describe(&self, exposure: Exposure) -> String {
        let advice = match (self.is_here, exposure) {
            (true, Exposure::Kept) => "the volumes are kept, so their data stays",
            (true, Exposure::KeptFirst) => "redbutton first sets Retain on the new volumes",
            (true, Exposure::Guarded) => "the guard refuses to delete a PVC whose PV lacks Retain",
            (true, Exposure::Exposed) => "`redbutton volumes keep` protects them",
            (false, _) => "`redbutton volumes keep` protects them in the cluster that it goes to",
        };
        format!(
            "it is not known whether it deletes volumes: {}; {advice}",
            self.reason
        )
    }
}

/// Whether a command deletes objects that may hold data, judged by its words alone.
pub(super) fn deletes_data(command: &Command, call: &Call) -> bool {
    let words = call.words.as_slice();
    command.is_destructive
        && match (call.name, words) {
            ("kubectl", ["delete", arguments @ ..]) => !names_only_stateless_kinds(arguments),
            ("kubectl", _) => {
                has_flag(call, &["--prune"]) || recreates(call) || words.contains(&"delete")
            }
            ("helm", _) => is_uninstall(call),
            ("argocd", ["app" | "appset", verb, ..]) => {
                matches!(*verb, "delete" | "delete-resource" | "rm") || has_flag(call, &["--prune"])
            }
            _ => false,
        }
}

/// Whether kubectl may delete the objects of its manifests, to create them again.
pub(super) fn recreates(call: &Call) -> bool {
    matches!(call.verb.as_str(), "apply" | "replace") && has_flag(call, &["--force"])
}

pub(super) fn is_uninstall(call: &Call) -> bool {
    matches!(call.verb.as_str(), "uninstall" | "delete" | "del" | "un")
}

/// Whether a word names a kind that holds no data.
pub(super) fn is_stateless(word: &str) -> bool {
    let Some(kind) = Kind::typed(word) else {
        let word = word.to_lowercase();
        return OTHER_STATELESS.contains(&word.strip_suffix('s').unwrap_or(&word));
    };
    (kind.resource().builtin || kind == Kind::Route)
        && !matches!(
            kind,
            Kind::Claim | Kind::Volume | Kind::Namespace | Kind::StatefulSet
        )
}

/// Whether the arguments after a verb begin with kinds that hold no data, and name no others.
pub(super) fn names_only_stateless_kinds(arguments: &[&str]) -> bool {
    let mut resources = arguments.iter().filter(|word| !word.contains('='));
    let first = arguments.first().and_then(|first| first.split('/').next());
    first.is_some_and(|kinds| kinds.split(',').all(is_stateless))
        && resources.all(|word| {
            word.split_once('/')
                .is_none_or(|(kind, _)| is_stateless(kind))
        })
}
