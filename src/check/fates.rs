//! Turns a comparison into syncs, in which each object has its fate.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use serde_json::Value;

use super::{
    Checker,
    argocd::installation::Instances,
    live::{Listed, listed},
};
use crate::{
    check::rules::{Syncs, no_effect},
    domain::{
        BeforeAfter, Lookup, ObjectRef, Side,
        declared::manifest::{destination_cluster, kind, object_of},
        fate::{
            AppSync, Desired, Fate, LeftBecause, ObjectOptions, Role, SyncPolicy, fate_under,
            is_in_sync,
        },
        json::{items, name},
    },
    gitops::{
        Build, PluginTool,
        comparison::{AppDiff, Presence, RepoDiff},
    },
};

/// Kinds without a namespace that neither their name nor, without a cluster, discovery gives away.
const CLUSTER_SCOPED: [&str; 6] = [
    "APIService",
    "CSIDriver",
    "CustomResourceDefinition",
    "MutatingWebhookConfiguration",
    "SecurityContextConstraints",
    "ValidatingWebhookConfiguration",
];

const UNKNOWN_VERSION: &str = "Argo CD 3.1 and 3.4 read its sync options differently, and the version of this one is not known";

type Manifests = BTreeMap<ObjectRef, Value>;

/// What Git does to an object.
#[derive(Clone, Copy, PartialEq, Eq)]
enum InGit {
    Changed,
    Same,
    Removed,
    Unknown,
}

/// All that is known of the objects of one Application.
struct ObjectEvidence<'a> {
    app: &'a AppDiff,
    /// The last manifests that built, and those that the change removes from a source that was not rendered.
    last: Manifests,
    dropped: BTreeSet<ObjectRef>,
    /// With the manifests that are skipped.
    next: Manifests,
    /// Without a cluster, the last manifests of the objects that it takes over from another Application.
    inherited: Manifests,
    listed: BTreeMap<ObjectRef, Listed>,
    /// Only the objects that differ were read.
    live: BTreeMap<ObjectRef, Lookup<Value>>,
}

impl ObjectEvidence<'_> {
    /// Returns each object with its latest manifest, or else with its names.
    fn objects(&self) -> BTreeMap<&ObjectRef, &Value> {
        let listed = self
            .listed
            .iter()
            .map(|(object, listed)| (object, &listed.manifest));
        listed.chain(&self.last).chain(&self.next).collect()
    }

    fn is_unsynced(&self, object: &ObjectRef) -> bool {
        self.listed
            .get(object)
            .is_some_and(|listed| !listed.is_synced)
    }

    fn in_git(&self, object: &ObjectRef) -> InGit {
        let app = self.app;
        let has_failed = items(&app.old["status"]["conditions"])
            .iter()
            .any(|condition| condition["type"] == "ComparisonError");
        let awaits_pruning = !has_failed
            && self
                .listed
                .get(object)
                .is_some_and(|listed| listed.requires_pruning);
        let is_removed = match (self.last.get(object), self.next.get(object)) {
            (_, Some(_)) if app.has_unknown_change => return InGit::Unknown,
            (last, Some(next)) if last == Some(next) && !self.is_unsynced(object) => {
                return InGit::Same;
            }
            (_, Some(_)) => return InGit::Changed,
            (Some(last), None) => self.dropped.contains(object) || app.shows_removal(last),
            // If both versions were rendered whole, Argo CD renders something else than this machine does.
            (None, None) if app.is_fully_rendered(Side::After) => {
                has_failed || !app.is_fully_rendered(Side::Before)
            }
            (None, None) if app.hides_no_change() && !has_failed && !awaits_pruning => {
                return InGit::Same;
            }
            (None, None) => false,
        };
        if is_removed || awaits_pruning {
            InGit::Removed
        } else {
            InGit::Unknown
        }
    }

    /// Without a word from the cluster, the last manifest stands for the live object.
    fn exists(&self, object: &ObjectRef) -> bool {
        let listed = self.listed.get(object);
        match self.live.get(object) {
            Some(Lookup::Found(_)) => true,
            Some(Lookup::Absent) => listed.is_some_and(Listed::exists),
            Some(Lookup::NotRead(_)) | None => {
                listed.is_some()
                    || self.last.contains_key(object)
                    || self.inherited.contains_key(object)
            }
        }
    }

    fn found(&self, object: &ObjectRef) -> Option<&Value> {
        self.live.get(object)?.as_ref().found()
    }

    /// Whether the cluster is known to have the new manifest already, as after a revert.
    fn matches_cluster(&self, object: &ObjectRef) -> bool {
        match (self.found(object), self.next.get(object)) {
            // Only an object that was read whole has a UID. One that Argo CD does not list lacks its tracking.
            (Some(live), Some(next)) => {
                live["metadata"]["uid"].is_string()
                    && self.listed.contains_key(object)
                    && is_in_sync(live, next)
            }
            _ => false,
        }
    }
}

impl Checker {
    /// Returns one sync for each Application, in their order. That of one which syncs nothing is empty.
    pub(crate) async fn syncs_of(&self, diff: &RepoDiff) -> Syncs {
        let instances = Box::pin(self.instances(diff)).await;
        let syncs: Vec<_> = (0..diff.apps.len())
            .map(|at| self.sync_of(diff, at, &instances))
            .collect();
        let all: Vec<AppSync> = join_all(syncs)
            .await
            .into_iter()
            .map(Option::unwrap_or_default)
            .collect();
        let mut others = Vec::new();
        let mut opaque_namespaces = BTreeSet::new();
        if !self.has_cluster && all.iter().any(|sync| sync.before != sync.after) {
            others = diff.other_objects();
            others.retain(|(app, _)| destination_cluster(&diff.apps[*app].new).is_empty());
            opaque_namespaces = diff.opaque_namespaces();
        }
        let is_partial =
            |app: &AppDiff| app.builds.is_some() && !app.is_fully_rendered(Side::After);
        Syncs {
            all,
            opaque_namespaces,
            others: others
                .into_iter()
                .map(|(app, object)| (diff.apps[app].name().into(), self.scoped(object)))
                .collect(),
            is_partial: diff.apps.iter().any(is_partial),
        }
    }

    async fn sync_of(&self, diff: &RepoDiff, at: usize, instances: &Instances) -> Option<AppSync> {
        let app = &diff.apps[at];
        let BeforeAfter { before, after } = app.builds.as_ref()?;
        if app.is_set() {
            return Some(generated_sync(diff, at));
        }
        if app.cannot_sync() && !app.is_deleted {
            return None;
        }
        let is_deployed = matches!(app.presence, Presence::Live | Presence::Declared);
        let mut sync = AppSync {
            app: app.manifest().clone(),
            argocd: instances.of(app.manifest()),
            has_chart: app.uses(PluginTool::Helm),
            is_read: self.has_cluster && app.presence == Presence::Live,
            after: self.by_name(after.iter().flat_map(|build| &build.objects)),
            is_automatic: is_deployed && app.is_automatic(),
            prunes: is_deployed && app.prunes(),
            is_here: destination_cluster(app.manifest()).is_empty()
                && if self.has_cluster {
                    app.presence == Presence::Live
                } else {
                    app.presence != Presence::Directory
                },
            is_exact: is_deployed
                && app.unexpanded().is_none()
                && after
                    .as_ref()
                    .is_ok_and(|build| build.approximation.is_none()),
            ..AppSync::default()
        };
        let with_skipped = |build: &Build| self.by_name(build.objects.iter().chain(&build.skipped));
        let mut evidence = ObjectEvidence {
            app,
            last: before.as_ref().map(with_skipped).unwrap_or_default(),
            dropped: BTreeSet::new(),
            next: after.as_ref().map(with_skipped).unwrap_or_default(),
            inherited: Manifests::new(),
            listed: if app.presence == Presence::Live {
                listed(&app.old)
            } else {
                BTreeMap::new()
            },
            live: BTreeMap::new(),
        };
        for pvc in &app.dropped_pvcs {
            evidence.dropped.insert(object_of(&pvc.manifest));
            evidence
                .last
                .entry(object_of(&pvc.manifest))
                .or_insert_with(|| pvc.manifest.clone());
        }
        drop_excluded(&mut sync, &mut evidence);
        if !self.has_cluster && is_deployed {
            evidence.inherited = self.inherited(diff, &evidence);
        }
        if self.has_cluster && sync.is_here && !self.is_elsewhere(&app.old, &evidence.listed) {
            let mut objects = evidence.objects();
            objects.retain(|object, _| {
                app.is_deleted || app.may_be_deleted || evidence.in_git(object) != InGit::Same
            });
            evidence.live = self.live_objects(objects.into_values().collect()).await;
        }
        add_ignored(&mut sync, &evidence);
        let policies = app.policies(sync.argocd.version);
        self.add_fates(&mut sync, &evidence, &policies);
        self.add_tracked(&mut sync, &policies, app.old.is_null());
        Some(sync)
    }

    fn inherited(&self, diff: &RepoDiff, evidence: &ObjectEvidence<'_>) -> Manifests {
        let is_new = |object: &ObjectRef| {
            evidence.next.contains_key(object) && !evidence.last.contains_key(object)
        };
        if !evidence.next.keys().any(is_new) {
            return Manifests::new();
        }
        let cluster = destination_cluster(&evidence.app.new);
        let neighbours = diff.apps.iter().filter(|other| {
            other.presence == Presence::Declared && destination_cluster(&other.old) == cluster
        });
        let builds = neighbours.filter_map(|other| other.build(Side::Before));
        let mut all = self.by_name(builds.flat_map(|build| &build.objects));
        all.retain(|object, _| is_new(object));
        all
    }

    fn add_fates(
        &self,
        sync: &mut AppSync,
        evidence: &ObjectEvidence<'_>,
        policies: &[SyncPolicy],
    ) {
        let app = evidence.app;
        let mut starts_sync = app.is_deleted || !sync.is_automatic;
        let mut may_be_idle = !starts_sync;
        for (object, manifest) in evidence.objects() {
            let last = evidence.last.get(object);
            let found = evidence.found(object);
            let in_git = evidence.in_git(object);
            let is_taken_over =
                found.is_some_and(|live| self.other_owner(&app.old, live).is_some());
            let exists = evidence.exists(object) && !(is_taken_over && in_git == InGit::Removed);
            // A live object can have options that its manifest has lost.
            let known = if sync.is_here && found.is_none() {
                self.in_inventory(manifest)
            } else {
                None
            };
            let inherited = evidence.inherited.get(object);
            let running = found
                .or(known.as_ref())
                .or(last)
                .or(inherited)
                .unwrap_or(manifest);
            let live = exists.then(|| ObjectOptions::from_manifest(running));
            let next = ObjectOptions::from_manifest(evidence.next.get(object).unwrap_or(running));
            let desired = match in_git {
                InGit::Changed => Desired::Changed(&next),
                InGit::Same => Desired::Same(&next),
                InGit::Removed => Desired::Removed,
                InGit::Unknown => Desired::Unknown,
            };
            // Argo CD does not compare hooks, and without pruning it leaves extra objects alone.
            let is_compared = live.as_ref().unwrap_or(&next).role == Role::Resource
                || next.role == Role::Resource;
            let ignored = sync.ignored.get(object).filter(|ignored| ignored.is_whole);
            let may_differ = match in_git {
                InGit::Changed => {
                    is_compared
                        && !evidence.matches_cluster(object)
                        && ignored.is_none_or(|ignored| !ignored.doubtful.is_empty())
                }
                InGit::Unknown => is_compared,
                InGit::Removed => exists && sync.prunes,
                InGit::Same => false,
            };
            starts_sync |= may_differ;
            may_be_idle &= !may_differ || ignored.is_some();
            let mut fate = fate_under(policies, live.as_ref(), desired);
            if fate == Fate::Unknown && in_git != InGit::Unknown {
                sync.doubts.insert(object.clone(), UNKNOWN_VERSION);
            }
            if app.may_be_deleted
                && fate_under(&[SyncPolicy::deletion(&app.old)], live.as_ref(), desired)
                    .may_delete()
            {
                fate = Fate::Unknown;
                sync.doubts.insert(object.clone(), UNKNOWN_VERSION);
            }
            sync.fates.insert(object.clone(), fate);
            let is_lost_on_arrival = inherited.is_some() && fate.may_delete();
            if last.is_some() || is_lost_on_arrival || !evidence.next.contains_key(object) {
                sync.before
                    .insert(object.clone(), last.unwrap_or(running).clone());
            } else if let Some(live) = found
                && !is_taken_over
                && !evidence.listed.contains_key(object)
                && next.role == Role::Resource
            {
                sync.adopted.insert(object.clone(), live.clone());
            }
            if evidence.is_unsynced(object) {
                sync.unsynced.insert(object.clone());
            }
            if evidence.live.contains_key(object) && !evidence.exists(object) {
                sync.absent.insert(object.clone());
            }
        }
        sync.is_idle = may_be_idle;
        if !starts_sync && !app.may_be_deleted {
            for (object, fate) in &mut sync.fates {
                let may_be_replaced =
                    sync.after.contains_key(object) && sync.doubts.remove(object).is_some();
                if may_be_replaced || matches!(fate, Fate::Recreated(_)) {
                    *fate = Fate::Left(LeftBecause::Unchanged);
                }
            }
        }
    }

    fn by_name<'v>(&self, objects: impl Iterator<Item = &'v Value>) -> Manifests {
        let scoped = objects.map(|object| self.scoped(object.clone()));
        scoped.map(|object| (object_of(&object), object)).collect()
    }

    /// Removes the namespace from an object that cannot have one.
    fn scoped(&self, mut object: Value) -> Value {
        let name = object_of(&object).kind;
        let by_name = || {
            CLUSTER_SCOPED.contains(&&*name)
                || name.ends_with("Class")
                || name
                    .strip_prefix("Cluster")
                    .is_some_and(|rest| rest.starts_with(char::is_uppercase))
        };
        if self
            .inventory
            .api_kind(&name)
            .map_or_else(by_name, |known| !known.namespaced)
            && let Some(metadata) = object["metadata"].as_object_mut()
        {
            metadata.shift_remove("namespace");
        }
        object
    }
}

/// Takes out the manifests that Argo CD neither applies nor prunes.
fn drop_excluded(sync: &mut AppSync, evidence: &mut ObjectEvidence<'_>) {
    let manifests = evidence.last.iter().chain(&evidence.next);
    let excluded: BTreeSet<ObjectRef> = manifests
        .filter(|(_, manifest)| no_effect::is_excluded(sync, manifest) == Some(true))
        .map(|(object, _)| object.clone())
        .collect();
    for object in excluded {
        let last = evidence.last.remove(&object);
        evidence.next.remove(&object);
        if let Some(manifest) = sync.after.remove(&object)
            && last.as_ref() != Some(&manifest)
        {
            sync.excluded.insert(object, manifest);
        }
    }
}

/// Finds the changed fields that Argo CD ignores in the objects that exist.
fn add_ignored(sync: &mut AppSync, evidence: &ObjectEvidence<'_>) {
    for (object, last) in &evidence.last {
        let live = evidence.found(object).unwrap_or_default();
        if let Some(next) = sync.after.get(object).filter(|next| *next != last)
            && evidence.exists(object)
            && let Some(mut ignored) = no_effect::ignored_change(sync, [last, next], live)
        {
            ignored.is_whole &= !evidence.is_unsynced(object);
            if no_effect::respects_ignored(&sync.app) {
                let applied = no_effect::with_old_values(next, last, &ignored);
                sync.after.insert(object.clone(), applied);
            }
            sync.ignored.insert(object.clone(), ignored);
        }
    }
}

/// Returns the fates of the Applications that an ApplicationSet deletes, or may.
fn generated_sync(diff: &RepoDiff, at: usize) -> AppSync {
    let set = &diff.apps[at];
    let is_known = set.new.is_null() || set.hides_no_change();
    let mut sync = AppSync {
        app: set.manifest().clone(),
        ..AppSync::default()
    };
    for child in &diff.apps {
        let mut owners = items(&child.old["metadata"]["ownerReferences"]).iter();
        let is_owned =
            owners.any(|owner| kind(owner) == kind(&sync.app) && owner["name"] == name(&sync.app));
        let desired = if child.parent == Some(at) && child.is_deleted {
            Desired::Removed
        } else if is_owned && !is_known {
            Desired::Unknown
        } else {
            continue;
        };
        sync.fates.insert(
            object_of(&child.old),
            fate_under(
                &set.policies(None),
                Some(&ObjectOptions::default()),
                desired,
            ),
        );
    }
    sync
}
