//! Tells the faults that a change causes from those that an earlier commit has left.

use futures::{FutureExt, StreamExt, stream};
use serde_json::Value;

use super::{CONCURRENT_OBJECTS, Checker};
use crate::{
    check::rules::{Changed, CheckKind, ObjectResult, Syncs, manifests::changed_immutable},
    domain::declared::manifest::object_of,
    gitops::comparison::RepoDiff,
    insight::diagnosis::causes,
};

impl Checker {
    /// Judges a manifest without regard to the one before it.
    async fn failures_by_itself(
        &self,
        change: Changed<'_>,
        manifest: &Value,
        syncs: &Syncs,
    ) -> Vec<ObjectResult> {
        let alone = Changed {
            before: &Value::Null,
            after: manifest,
            ..change
        };
        let mut results = self.validate(alone, syncs).await;
        results.retain(|result| {
            result.fails_sync()
                || result.is_gap
                || result.cause == Some(causes::SYNC_CHANGES_NOTHING)
        });
        results
    }

    /// Adds the faults of the objects that are not in sync, and marks those that were there before.
    pub(super) async fn add_remaining(
        &self,
        results: &mut Vec<ObjectResult>,
        diff: &RepoDiff,
        syncs: &Syncs,
    ) {
        let may_fail = |change: &Changed<'_>| {
            !change.before.is_null()
                && change.sync.is_exact
                && (!self.has_cluster || change.sync.unsynced.contains(&change.object()))
        };
        let checks: Vec<_> = syncs
            .applied()
            .filter(may_fail)
            .map(|change| {
                async move {
                    (
                        change,
                        self.failures_by_itself(change, change.after, syncs).await,
                    )
                }
                .boxed()
            })
            .collect();
        let judged: Vec<_> = stream::iter(checks)
            .buffered(CONCURRENT_OBJECTS)
            .collect()
            .boxed()
            .await;
        for (change, failures) in judged {
            let is_own = |result: &ObjectResult| {
                result.sync == change.index && result.object == change.object()
            };
            if !results
                .iter()
                .any(|result| is_own(result) && result.fails_sync())
            {
                if failures.iter().any(ObjectResult::fails_sync) {
                    results.retain(|result| !(is_own(result) && result.is_gap));
                }
                // The change's own checks have said the rest, and a gap of the offline check is no news.
                let is_judged = change.before != change.after || !self.has_server();
                let news = failures
                    .into_iter()
                    .filter(|failure| failure.fails_sync() || !is_judged);
                results.extend(news.map(ObjectResult::remaining));
                continue;
            }
            let earlier = self.failures_by_itself(change, change.before, syncs).await;
            for result in results
                .iter_mut()
                .filter(|result| is_own(result) && result.fails_sync())
            {
                let is_same = |old: &ObjectResult| {
                    old.fails_sync()
                        && old.check == result.check
                        && failures.iter().any(|new| new.outcome == old.outcome)
                };
                if earlier.iter().any(is_same) {
                    *result = result.clone().remaining();
                }
            }
        }
        if !self.has_server() {
            doubt_reverts(results, diff, syncs);
        }
    }
}

/// A change of an immutable field may take back one that was never applied.
fn doubt_reverts(results: &mut [ObjectResult], diff: &RepoDiff, syncs: &Syncs) {
    for result in results
        .iter_mut()
        .filter(|result| result.check == CheckKind::Immutable && result.fails_sync())
    {
        let sync = &syncs.all[result.sync];
        let Some(after) = sync.after.get(&result.object) else {
            continue;
        };
        let allows_it = |before: &Value| {
            object_of(before) == result.object
                && changed_immutable(Changed {
                    index: result.sync,
                    sync,
                    before,
                    after,
                })
                .is_none()
        };
        let mut earlier = diff.earlier_manifests(&diff.apps[result.sync]).flatten();
        if earlier.any(|manifest| allows_it(&manifest)) {
            *result = result.clone().warning();
        }
    }
}
