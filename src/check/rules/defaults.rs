//! Finds the defaults that keep a custom resource OutOfSync. Argo CD compares its lists as a whole, so
//! a field that the server adds to an item is a difference. After a client-side apply it ignores such fields, because
//! they are not in the last applied configuration.

use serde_json::Value;

use super::{Changed, CheckKind, ObjectResult};
use crate::{
    domain::{
        declared::manifest::{annotation, hook, is_custom},
        distinct,
        edit::{EditOp, FieldEdit, FieldPath, PathStep, Repair},
        installation::Ignores,
        join_truncated,
    },
    insight::diagnosis::causes,
};

/// Compares a manifest with what the server would store.
pub(crate) fn filled_in(change: Changed<'_>, stored: &Value) -> Option<ObjectResult> {
    let asks_server = annotation(&change.sync.app, "argocd.argoproj.io/compare-options")
        .contains("ServerSideDiff=true")
        || change.sync.argocd.settings.diffs_on_server;
    if !change.has_option("ServerSideApply")
        || !is_custom(change.after)
        || change.sync.is_live
        || !hook(change.after).is_empty()
        || asks_server
    {
        return None;
    }
    // Defaults that Argo CD has been seen to put up with are no news.
    let known = if change.is_behind() {
        Vec::new()
    } else {
        added_to_items(change.before, stored)
    };
    let mut added = added_to_items(change.after, stored);
    added.retain(|path| known.iter().all(|old| old.key_names() != path.key_names()));
    let ignores = Ignores::of(
        &change.sync.app,
        &change.sync.argocd.settings,
        stored,
        stored,
    );
    added.retain(|path| ignores.covers(path) == Some(false));
    let mut item = added.first()?.clone();
    item.0.pop();
    let names: Vec<&str> =
        distinct(added.iter().filter_map(|path| path.key_names().pop())).collect();
    let reason = format!(
        "the server fills in {} at {item}, so the Application stays OutOfSync. Write these defaults into the manifest",
        join_truncated(&names, 6)
    );
    let edits = added.iter().filter_map(|path| {
        Some(FieldEdit {
            path: path.clone(),
            op: EditOp::Set(path.get(stored)?.clone()),
        })
    });
    let repair = Repair::new("Write out the server's defaults", edits.collect());
    Some(
        change
            .refused(CheckKind::DryRun, reason)
            .warning()
            .at(item)
            .causing(causes::SYNC_CHANGES_NOTHING, Some(repair)),
    )
}

fn added_to_items(manifest: &Value, stored: &Value) -> Vec<FieldPath> {
    let is_added = |path: &FieldPath| {
        let item = path
            .0
            .iter()
            .position(|step| matches!(step, PathStep::Index(_)))
            .map(|at| FieldPath(path.0[..=at].to_vec()));
        path.key_names().first() == Some(&"spec")
            && path.get(manifest).is_none()
            && item.is_some_and(|item| item.get(manifest).is_some())
    };
    FieldPath::leaves(stored)
        .into_iter()
        .map(|(path, _)| path)
        .filter(is_added)
        .collect()
}
