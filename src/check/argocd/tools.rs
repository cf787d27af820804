//! Compares the local kustomize and Helm with those of Argo CD.

use std::collections::BTreeSet;

use crate::check::report::CheckReport;
use crate::{
    check::rules::Syncs,
    domain::{edit::FieldPath, fate::AppSync},
    gitops::{PluginTool, comparison::RepoDiff, local_version},
};

/// Adds a gap for each Application that another version may render differently.
pub(in crate::check) fn compare_versions(diff: &RepoDiff, syncs: &Syncs, report: &mut CheckReport) {
    for (tool, name) in [
        (PluginTool::Kustomize, "kustomize"),
        (PluginTool::Helm, "Helm"),
    ] {
        let mut local = None;
        for (at, (app, sync)) in diff.apps.iter().zip(&syncs.all).enumerate() {
            let theirs = match tool {
                PluginTool::Helm => sync.argocd.helm,
                PluginTool::Kustomize | PluginTool::Manifests => sync.argocd.kustomize,
            };
            if let Some(theirs) = theirs
                && app.uses(tool)
                && changes_structure(sync)
                && let Some(ours) = *local.get_or_insert_with(|| local_version(tool))
                && ours != theirs
            {
                let gap = format!(
                    "Application {} was rendered with {name} {ours}, but Argo CD has {theirs}, which may render it differently",
                    app.name()
                );
                report.add_standing_gap(at, app.name(), gap);
            }
        }
    }
}

/// Whether a change adds or removes an object or a field. One that only sets values is rendered as before.
fn changes_structure(sync: &AppSync) -> bool {
    let fields = |manifest| -> BTreeSet<String> {
        let leaves = FieldPath::leaves(manifest).into_iter();
        leaves.map(|(path, _)| path.to_string()).collect()
    };
    !sync.before.keys().eq(sync.after.keys())
        || sync
            .before
            .values()
            .zip(sync.after.values())
            .any(|(old, new)| old != new && fields(old) != fields(new))
}
