//! Explains a sync that fails or never ends, by the check of the commit that Argo CD has.

use super::{CheckReport, Checker, builds, findings::locate, repairs::quote_as_written};
use crate::{
    check::rules::{ObjectResult, features::withdraws},
    domain::{
        App, ObjectRef, Phase, SyncStatus,
        declared::manifest::{is_rendered_as, object_of},
        edit::Repair,
    },
    gitops::comparison::RepoDiff,
    insight::{commits::SyncDefect, diagnosis::causes},
};

impl Checker {
    /// Returns the objects that have a fault only in the second version of a comparison, and the Services that have
    /// lost a port which one of them routes to.
    pub(crate) async fn newly_broken(&self, diff: RepoDiff) -> Vec<ObjectRef> {
        let syncs = self.syncs_of(&diff).await;
        let versions = self.versions(&syncs).await;
        let faults = self.new_faults(&syncs, &versions).into_iter();
        let backends = faults.filter_map(|fault| fault.backend).filter(|service| {
            let change = syncs.find(service);
            change.is_some_and(|change| withdraws(change.before, change.after))
        });
        let results = self.diagnose(&syncs, &versions).into_iter();
        results
            .map(|result| result.object)
            .chain(backends)
            .collect()
    }

    /// Returns what keeps the only Application of a comparison from being Synced, the worst first.
    pub(crate) async fn sync_defects(&self, mut diff: RepoDiff, app: &App) -> Vec<SyncDefect> {
        let mut report = CheckReport::default();
        self.apply_build_options(&mut diff, &mut report).await;
        builds::describe(&diff, 0, &mut report);
        if let Some(failure) = report
            .findings
            .into_iter()
            .find(|finding| finding.is_failure())
        {
            // If Argo CD builds it, the error is that of a local tool.
            return Vec::from_iter(app.error().map(|_| SyncDefect {
                app: app.reference(),
                field: None,
                place: failure.file.zip(failure.line),
                cause: causes::MANIFEST_GENERATION_ERROR,
                message: failure.message,
                repair: None,
                replaces_cause: false,
            }));
        }
        let mut syncs = self.syncs_of(&diff).await;
        let is_synced = |object: &ObjectRef| {
            app.resources.iter().any(|resource| {
                resource.sync == SyncStatus::Synced && is_rendered_as(&resource.reference(), object)
            })
        };
        for sync in &mut syncs.all {
            let settled = sync.after.values().filter(|manifest| {
                is_synced(&object_of(manifest)) && manifest["metadata"]["ownerReferences"].is_null()
            });
            sync.before
                .extend(settled.map(|manifest| (object_of(manifest), manifest.clone())));
        }
        let has_failed = app.error().is_some()
            || app.is_retrying()
            || app
                .operation
                .as_ref()
                .is_some_and(|sync| matches!(sync.phase, Phase::Failed | Phase::Error));
        let mut results = self.examine(&syncs).await;
        results.retain(|result| match result.cause {
            Some(causes::SYNC_CHANGES_NOTHING | causes::STALE_OWNER) => {
                result.is_refusal() && !has_failed
            }
            _ => result.fails_sync(),
        });
        quote_as_written(&mut results, &diff);
        results.sort_by_key(|result| std::cmp::Reverse(result.severity));
        let defect = |result: &ObjectResult| SyncDefect {
            app: app.reference(),
            place: locate(&diff, result.sync, &result.place),
            field: Some(result.place.clone()),
            cause: result.cause.unwrap_or(causes::MANIFEST_REFUSED),
            message: result.message(),
            replaces_cause: app
                .operation
                .as_ref()
                .is_some_and(|sync| sync.revision != app.revision),
            repair: result.repair.as_ref().and(
                results
                    .iter()
                    .filter(|other| other.object == result.object)
                    .filter_map(|other| other.repair.clone())
                    .reduce(Repair::and),
            ),
        };
        results.iter().map(defect).collect()
    }
}
