//! Reads what Git shows about a cause: the manifest that a sync fails on, and the commit behind the failure.

use std::sync::Arc;

use futures::FutureExt;
use tokio::task::spawn_blocking;

use super::{
    FixError, Fixer, application,
    later::LaterCommits,
    search::{Wanted, search},
};
use crate::{
    domain::{
        BeforeAfter, Kind, ObjectRef, SyncStatus, declared::manifest::is_rendered_as, distinct,
        edit::FieldPath, repo_path::file_name,
    },
    gitops::{
        self, SourceError,
        comparison::{AppHistory, Version},
    },
    insight::{
        commits::{
            BlamedCommit, Failure, GeneratedKey, GitTrace, Strength, SyncDefect, failing_since,
            involved, serving_revision,
        },
        diagnosis::{Cause, Diagnosis, causes},
    },
    inventory::Inventory,
    snapshot::manifests::whole::readable,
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
        .filter_map(|object| {
            if object.kind == Kind::App.as_str() {
                Some(object)
            } else {
                application::managing(inventory, &object).ok()?
            }
        });
    let own: Vec<ObjectRef> = own.collect();
    let parent = application::parents(inventory, own.first())
        .into_iter()
        .take(1);
    distinct(own.into_iter().chain(parent))
        .take(MAX_APPS)
        .collect()
}

/// Whether a cause rests on nothing but the status of an Application.
fn is_about(cause: &Cause, app: &ObjectRef) -> bool {
    cause.object == *app
        || cause
            .evidence
            .iter()
            .all(|evidence| evidence.object == *app)
}

fn cannot_build(inventory: &Inventory, cause: &Cause, app: &ObjectRef) -> bool {
    let live = inventory.apps.get(&app.key);
    is_about(cause, app) && live.is_some_and(|live| live.cannot_build())
}

/// Finds the file behind the key of a generated object that a failure names.
fn generated_key(
    history: &mut AppHistory,
    app: &ObjectRef,
    failure: &Failure,
) -> Option<GeneratedKey> {
    let head = history.head.clone();
    let (object, key) = failure.generated_key(|| history.objects_at(&head).ok()?)?;
    let diff = history
        .compare(Version::Empty, Version::Commit(head))
        .ok()?;
    let (file, line) = diff.locate(0, &object, &FieldPath::of(&["data", &key]))?;
    let line = match failure.line_in(&key) {
        Some(named) if file_name(&file) == key => named,
        _ => line,
    };
    let place = (file, line);
    Some(GeneratedKey {
        app: app.clone(),
        object,
        key,
        place,
    })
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
        let manifest = manifest.ok_or_else(|| FixError::NoManifest(app.clone()))?;
        let checkouts = self.checker(inventory).checkouts();
        let done = spawn_blocking(move || {
            AppHistory::open(&checkouts, &manifest)
                .and_then(|mut history| history.as_mut().map(work).transpose())
                .map_err(FixError::from)
        });
        done.await??.ok_or_else(|| FixError::NoHistory(app.clone()))
    }

    /// Returns the diff of an Application's files between two commits. A file whose changed lines may hold a
    /// secret is only named.
    pub(crate) async fn diff_between(
        &self,
        inventory: &Inventory,
        app: &ObjectRef,
        commits: BeforeAfter<String>,
    ) -> Result<String, FixError> {
        let changes = self
            .in_history(inventory, app, move |history| history.changes(&commits))
            .await?;
        let diffs = changes.iter().map(|change| match gitops::inspect(change) {
            Ok(_) => gitops::diff_of(change),
            Err(_) => format!("+++ b/{} (not shown: it may hold a secret)\n", change.file),
        });
        Ok(diffs.collect())
    }

    /// Reads what Git shows about one cause of a diagnosis.
    pub(crate) async fn trace(
        &self,
        inventory: &Inventory,
        diagnosis: &Diagnosis,
        index: usize,
    ) -> Arc<GitTrace> {
        let mut trace = GitTrace::default();
        if !diagnosis.fault || !self.has_checkouts() {
            return trace.into();
        }
        let Some(cause) = diagnosis.causes.get(index) else {
            return trace.into();
        };
        if matches!(&*cause.id, causes::NODE_RETURNED | causes::NODE_MAINTENANCE) {
            return trace.into();
        }
        // Without the pod, nothing tells which commits came after its failure.
        if diagnosis.subject.kind == Kind::Pod.as_str()
            && inventory.exists(&diagnosis.subject).is_absent()
        {
            trace.gap = Some("its pod is gone".into());
            return trace.into();
        }
        let mut apps = applications_of(inventory, diagnosis, cause);
        let mut failure = self.failure(inventory, diagnosis, cause).boxed().await;
        let absent = failure.absent().to_vec();
        // What is missed may have been another Application's.
        let neighbours = inventory.apps.iter().filter(|app| {
            absent
                .iter()
                .any(|object| object.key.namespace == app.namespace)
        });
        apps.extend(neighbours.take(MAX_APPS).map(|app| app.reference()));
        for app in distinct(apps) {
            let read = async {
                if trace.defects.is_empty() && trace.commit.is_none() {
                    self.read_files(inventory, cause, &app, &absent, &mut trace)
                        .await?;
                }
                self.read_commits(inventory, (cause, &failure), &app, &mut trace)
                    .await
            };
            match read.boxed().await {
                Err(FixError::NoHistory(_)) | Ok(()) => {}
                Err(err) if err.missing_checkout().is_some() => {}
                Err(err) => trace.gap = trace.gap.or(Some(err.to_string())),
            }
            let strength = trace.commit.as_ref().map(|commit| commit.link.strength);
            let is_in_manifest = trace.defects.iter().any(|defect| defect.field.is_some());
            if strength == Some(Strength::Proven)
                || strength.is_some() && absent.is_empty()
                || is_in_manifest
                || trace.fix.is_some()
            {
                break;
            }
            failure.add_application(app);
        }
        if let Some(commit) = trace.commit.as_mut()
            && trace.defects.is_empty()
        {
            commit.also_broken = self.also_broken(inventory, commit).boxed().await;
            // The way back restores the entry too, and minds the data.
            trace.paths.take_if(|_| commit.is_removal());
        }
        trace.into()
    }

    async fn failure(
        &self,
        inventory: &Inventory,
        diagnosis: &Diagnosis,
        cause: &Cause,
    ) -> Failure {
        let mut objects = involved(inventory, diagnosis, cause);
        objects.retain(|object| object.kind != "Secret");
        let serving = Vec::from_iter(
            objects
                .iter()
                .filter_map(|object| serving_revision(inventory, object)),
        );
        let live = readable(
            &self.ctx,
            self.reader.as_ref(),
            inventory,
            [objects, serving].concat(),
        )
        .await;
        Failure::new(inventory, diagnosis, cause, &live, self.ctx.now())
    }

    /// Reads what is wrong in the files of an Application: the manifests that its sync fails on, and its paths.
    async fn read_files(
        &self,
        inventory: &Inventory,
        cause: &Cause,
        app: &ObjectRef,
        absent: &[ObjectRef],
        trace: &mut GitTrace,
    ) -> Result<(), FixError> {
        let cannot_build = cannot_build(inventory, cause, app);
        let is_of_manifests = is_about(cause, app) && !NOT_OF_MANIFESTS.contains(&&*cause.id);
        if is_of_manifests || cannot_build {
            trace.defects = self.sync_defects(inventory, app, None).await?;
        }
        // The error of a build may quote any words, also those of an unreachable repository.
        if !is_of_manifests {
            trace.defects.retain(|defect| defect.field.is_none());
            trace
                .defects
                .iter_mut()
                .for_each(|defect| defect.replaces_cause = true);
        }
        if cannot_build && (is_of_manifests || !trace.defects.is_empty()) {
            let commits = self
                .in_history(inventory, app, |history| history.since_last_sync())
                .await?;
            trace.last_sync = commits.map(|commits| (app.clone(), commits));
        }
        // A patch may fail for lack of the object that its error names.
        let error = trace
            .defects
            .first()
            .filter(|defect| defect.field.is_none())
            .map(|defect| defect.message.clone());
        if trace.paths.is_some() || error.is_none() && absent.is_empty() {
            return Ok(());
        }
        let absent = absent.to_vec();
        let paths = self.in_history(inventory, app, move |history| {
            let corrected = history.corrected_paths()?;
            if !corrected.is_empty() {
                return Ok(corrected);
            }
            history.missing_entries(&|declared| {
                let is_it = |object: &ObjectRef| {
                    (&object.kind, &object.key.name) == (&declared.kind, &declared.key.name)
                };
                let is_named = |error: &String| {
                    error.contains(&*declared.kind)
                        && error.contains(&format!("/{}.", declared.key.name))
                };
                absent.iter().any(is_it) || error.iter().any(is_named)
            })
        });
        let paths = paths.await?;
        trace.paths = (!paths.is_empty()).then(|| (app.clone(), paths));
        Ok(())
    }

    /// Searches the commits of an Application. One that is found replaces a commit with a weaker link.
    async fn read_commits(
        &self,
        inventory: &Inventory,
        (cause, failure): (&Cause, &Failure),
        app: &ObjectRef,
        trace: &mut GitTrace,
    ) -> Result<(), FixError> {
        let wanted = match trace.defects.first() {
            Some(defect) if defect.app == *app => Wanted::Defects(trace.defects.clone()),
            Some(defect) => {
                let child = inventory.apps.get(&defect.app.key);
                let synced =
                    child.and_then(|child| child.history.iter().filter_map(|sync| sync.at).max());
                Wanted::Source(defect.app.clone(), synced)
            }
            None if cannot_build(inventory, cause, app) => Wanted::BUILD,
            None => Wanted::Failure(failure.clone().into(), inventory.clone().into()),
        };
        let own = app.clone();
        let failure = failure.clone();
        let mut blamed = Vec::from_iter(
            trace
                .defects
                .iter()
                .filter_map(|defect| defect.field.clone()),
        );
        let found = self.in_history(inventory, app, move |history| {
            let (mut commits, gap) = history.commits()?;
            let later = LaterCommits::split_off(history, &mut commits, (&own, &failure, &wanted))?;
            let found = search(history, &own, &commits, &later.base, &wanted)?;
            let links = found
                .iter()
                .flatten()
                .flat_map(|commit| &commit.link.fields);
            blamed.extend(links.cloned());
            let fix = later.fix(history, &own, &failure, &blamed)?;
            Ok((found, gap, fix, generated_key(history, &own, &failure)))
        });
        let (found, gap, fix, generated) = found.await?;
        trace.fix = trace.fix.take().or(fix);
        trace.generated = trace.generated.take().or(generated);
        trace.gap = trace.gap.take().or(gap);
        let strength =
            |commit: &Option<BlamedCommit>| commit.as_ref().map(|commit| commit.link.strength);
        match found {
            Ok(commit) if strength(&commit) > strength(&trace.commit) => trace.commit = commit,
            Ok(_) => {}
            Err(doubt) => trace.gap = Some(doubt),
        }
        Ok(())
    }

    /// Returns the other objects that a commit changed and that fail since, by their pods or by their manifests.
    async fn also_broken(&self, inventory: &Inventory, commit: &BlamedCommit) -> Vec<ObjectRef> {
        if commit.other_changes().next().is_none() {
            return Vec::new();
        }
        let earlier = Version::Commit(commit.range.before.clone());
        let diff = self.in_history(inventory, &commit.app, |history| {
            history.compare(earlier, Version::Commit(history.head.clone()))
        });
        let mut broken = match diff.await {
            Ok(diff) => self.checker(inventory).newly_broken(diff).await,
            Err(_) => Vec::new(),
        };
        broken.extend(failing_since(
            inventory,
            &self.ctx.profile,
            self.ctx.now(),
            commit.deployed,
        ));
        let others = commit
            .other_changes()
            .filter(|object| broken.iter().any(|live| is_rendered_as(live, object)));
        others.cloned().collect()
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
            .filter(|live| live.sync != SyncStatus::Synced || live.error().is_some())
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
