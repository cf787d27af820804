//! Reads what Git shows about a cause: the manifest that a sync fails on, and the commit behind the failure.

use std::sync::Arc;

use futures::FutureExt;
use tokio::task::spawn_blocking;

use super::{
    FixError, Fixer, application,
    search::{Wanted, search},
};
use crate::{
    domain::{Kind, ObjectRef, SyncStatus, distinct},
    gitops::{
        SourceError,
        comparison::{AppHistory, Version},
    },
    insight::{
        commits::{Failure, GitTrace, SyncDefect, involved},
        diagnosis::{Cause, Diagnosis, causes},
    },
    inventory::Inventory,
    runtime::manifests::whole::readable,
};

/// The number of Applications whose histories are read for one cause.
const MAX_APPS: usize = 3;
/// Causes of a failed sync that lie outside its manifests.
const NOT_OF_MANIFESTS: [&str; 9] = [
    causes::ARGOCD_RBAC_FORBIDDEN,
    causes::ARGOCD_REPO_SERVER_DOWN,
    causes::NAMESPACE_TERMINATING,
    causes::PROJECT_MISSING,
    causes::PROJECT_NOT_PERMITTED,
    causes::REPO_AUTH,
    causes::REPO_UNREACHABLE,
    causes::SHARED_RESOURCE_CONFLICT,
    causes::TARGET_REVISION_NOT_FOUND,
];

/// Returns the Applications whose commits may explain a cause, the nearest first.
pub(crate) fn applications_of(
    inventory: &Inventory,
    diagnosis: &Diagnosis,
    cause: &Cause,
) -> Vec<ObjectRef> {
    let own = involved(inventory, diagnosis, cause)
        .into_iter()
        .filter_map(|object| match object.kind == Kind::App.as_str() {
            true => Some(object),
            false => application::managing(inventory, &object).ok()?,
        });
    let own: Vec<ObjectRef> = own.collect();
    let parent = application::parents(inventory, own.first())
        .into_iter()
        .take(1);
    distinct(own.into_iter().chain(parent))
        .take(MAX_APPS)
        .collect()
}

impl Fixer {
    /// Runs some work on the history of an Application, if it has a source in Git. It blocks on Git and on rendering.
    pub(super) async fn in_history<T: Send + 'static>(
        &self,
        inventory: &Inventory,
        app: &ObjectRef,
        work: impl FnOnce(&mut AppHistory) -> Result<T, SourceError> + Send + 'static,
    ) -> Result<T, FixError> {
        let manifest = self
            .manifests(inventory, std::slice::from_ref(app))
            .await?
            .remove(app);
        let (manifest, checkouts) = (
            manifest.ok_or_else(|| FixError::NoManifest(app.clone()))?,
            self.checker(inventory).checkouts(),
        );
        let done = spawn_blocking(move || {
            AppHistory::open(&checkouts, &manifest)
                .and_then(|mut history| history.as_mut().map(work).transpose())
                .map_err(FixError::from)
        });
        done.await??.ok_or_else(|| FixError::NoHistory(app.clone()))
    }

    /// Reads what Git shows about one cause of a diagnosis.
    pub(crate) async fn trace(
        &self,
        inventory: &Inventory,
        diagnosis: &Diagnosis,
        index: usize,
    ) -> Arc<GitTrace> {
        let mut trace = GitTrace::default();
        let Some(cause) = diagnosis
            .causes
            .get(index)
            .filter(|_| diagnosis.fault && self.has_checkouts())
        else {
            return trace.into();
        };
        let apps = applications_of(inventory, diagnosis, cause);
        for at in 0..apps.len() {
            match self
                .trace_in(inventory, (diagnosis, cause), &apps[..=at], &mut trace)
                .boxed()
                .await
            {
                Err(FixError::NoHistory(_)) | Ok(()) => {}
                Err(err) if err.missing_checkout().is_some() => {}
                Err(err) => trace.gap = trace.gap.or(Some(err.to_string())),
            }
            if trace.commit.is_some() || trace.defect.is_some() {
                break;
            }
        }
        trace.into()
    }

    /// Reads the history of the last of some Applications.
    async fn trace_in(
        &self,
        inventory: &Inventory,
        (diagnosis, cause): (&Diagnosis, &Cause),
        apps: &[ObjectRef],
        trace: &mut GitTrace,
    ) -> Result<(), FixError> {
        let [earlier @ .., app] = apps else {
            return Ok(());
        };
        let is_of_sync = cause.object == *app || cause.evidence.iter().all(|it| it.object == *app);
        if is_of_sync && !NOT_OF_MANIFESTS.contains(&&*cause.id) {
            trace.defect = self
                .sync_defects(inventory, app, None)
                .await?
                .into_iter()
                .next();
        }
        let (commits, gap) = self
            .in_history(inventory, app, |history| history.commits())
            .await?;
        trace.gap = trace.gap.take().or(gap);
        if commits.is_empty() {
            return Ok(());
        }
        let wanted = match &trace.defect {
            Some(defect) => Wanted::Defect(defect.clone().into()),
            None => {
                let mut objects = involved(inventory, diagnosis, cause);
                objects.retain(|object| object.kind != "Secret");
                let live = readable(&self.ctx, self.reader.as_ref(), inventory, objects).await;
                let mut failure = Failure::new(inventory, diagnosis, cause, &live);
                earlier
                    .iter()
                    .for_each(|child| failure.add_application(child.clone()));
                Wanted::Failure(failure.into(), inventory.clone().into())
            }
        };
        let own = app.clone();
        match self
            .in_history(inventory, app, move |history| {
                search(history, &own, &commits, &wanted)
            })
            .await?
        {
            Ok(commit) => trace.commit = commit,
            Err(doubt) => trace.gap = Some(doubt),
        }
        Ok(())
    }

    /// Checks the commit that an Application cannot sync, or else another version of its repository.
    pub(super) async fn sync_defects(
        &self,
        inventory: &Inventory,
        app: &ObjectRef,
        version: Option<Version>,
    ) -> Result<Vec<SyncDefect>, FixError> {
        let Some(live) = inventory
            .apps
            .get(&app.key)
            .filter(|it| it.sync != SyncStatus::Synced || it.error().is_some())
        else {
            return Ok(Vec::new());
        };
        // The last good commit tells which fields are new. A sync that never ends succeeds each time.
        for is_since_last_sync in [true, false] {
            let version = version.clone();
            let diff = self.in_history(inventory, app, move |history| {
                let base = if is_since_last_sync {
                    history.last_synced().map(Version::Commit)
                } else {
                    Some(Version::Empty)
                };
                base.map(|base| {
                    history.compare(
                        base,
                        version.unwrap_or_else(|| Version::Commit(history.head.clone())),
                    )
                })
                .transpose()
            });
            if let Some(diff) = diff.await? {
                let defects = self
                    .checker(inventory)
                    .sync_defects(diff, live)
                    .boxed()
                    .await;
                if !defects.is_empty() {
                    return Ok(defects);
                }
            }
        }
        Ok(Vec::new())
    }
}
