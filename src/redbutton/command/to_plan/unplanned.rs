//! Typed commands that may delete PVCs, but whose objects cannot be worked out in advance.

use super::as_plan;
use crate::{
    domain::{Kind, Profile, Time},
    inventory::Inventory,
    redbutton::command::{Judgement, Verdict},
};

/// The warning in the confirmation dialog of such a command.
pub(in crate::redbutton::command) const UNCHECKED_DATA: &str =
    "it may delete PVCs, and which ones cannot be checked for this command";

/// Whether a command may delete PVCs that no plan can list, such as `kubectl delete -f`, `helm
/// uninstall` or a deletion inside a shell line. Such a command needs the typed override.
pub(in crate::redbutton::command) fn may_delete_unlisted_pvcs(judgement: &Judgement) -> bool {
    let mut parts = judgement
        .parts
        .iter()
        .filter(|part| part.verdict == Verdict::Destructive);
    parts.any(|part| may_delete_pvcs(&part.command))
        && as_plan(
            judgement,
            &Inventory::new(),
            &Profile::default(),
            Time::UNIX_EPOCH,
        )
        .is_none()
}

/// Whether a command deletes objects that may hold data.
pub(super) fn may_delete_pvcs(command: &str) -> bool {
    let words: Vec<&str> = command
        .split_whitespace()
        .map(|word| word.trim_matches(['\'', '"']))
        .collect();
    let has = |wanted: &str| {
        words
            .iter()
            .any(|word| word.split('=').next() == Some(wanted))
    };
    let runs = |tool: &str| {
        words
            .iter()
            .any(|word| word.rsplit('/').next() == Some(tool))
    };
    if runs("kubectl") || runs("oc") {
        let after_delete = words.iter().skip_while(|word| **word != "delete").skip(1);
        let arguments: Vec<&str> = after_delete.copied().collect();
        has("--prune")
            || ((has("replace") || has("apply")) && has("--force"))
            || (has("delete") && !names_only_stateless_kinds(&arguments))
    } else if runs("helm") {
        ["uninstall", "delete", "del", "un"].into_iter().any(has)
    } else {
        runs("argocd")
            && (has("app") || has("appset"))
            && ["delete", "delete-resource", "--prune"]
                .into_iter()
                .any(has)
    }
}

/// Whether a word names a kind that holds no data.
pub(super) fn is_stateless(word: &str) -> bool {
    Kind::typed(word).is_some_and(|kind| {
        (kind.resource().builtin || kind == Kind::Route)
            && !matches!(
                kind,
                Kind::Claim | Kind::Volume | Kind::Namespace | Kind::StatefulSet
            )
    })
}

/// Whether the arguments of `delete` begin with kinds that hold no data, and name no others.
fn names_only_stateless_kinds(arguments: &[&str]) -> bool {
    let mut resources = arguments
        .iter()
        .filter(|word| !word.starts_with('-') && !word.contains('='));
    let first = arguments.first().and_then(|first| first.split('/').next());
    first.is_some_and(|kinds| kinds.split(',').all(is_stateless))
        && resources.all(|word| {
            word.split_once('/')
                .is_none_or(|(kind, _)| is_stateless(kind))
        })
}
