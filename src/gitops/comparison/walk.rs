//! Finds the Applications that a change reaches, and renders each before and after it.

use super::{
    app_diff::{AppDiff, BuildError, Built, Presence},
    branch::Branch,
    declared,
    render::TreeRenderer,
    sets,
    tree::{Tree, Version},
};
use crate::domain::json::items;
use crate::{
    domain::{
        declared::{
            manifest::{is_application, kind, namespace, sync_option},
            repo_path::is_within,
        },
        json::{name, texts},
    },
    gitops::{
        application::AppSource, checkouts::Checkouts, error::SourceError, verify::is_same_object,
    },
    par_map::par_map,
};
use serde_json::Value;
use std::{
    collections::{BTreeMap, btree_map::Entry},
    path::PathBuf,
};

/// The most levels of an app of apps that are followed.
const MAX_LEVELS: usize = 8;

/// Two versions of a checkout, and the branch that goes from one to the other.
#[derive(Clone, Debug)]
pub(crate) struct Revisions {
    pub root: PathBuf,
    pub base: Version,
    pub head: Version,
    pub branch: Branch,
    /// Whether a branch that no Application follows is judged as the one that most do.
    pub may_be_merged: bool,
}

/// Where the Applications come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AppScope {
    Cluster,
    /// The given ones, without those that they render.
    Given,
    Checkout,
    /// Both, and every kustomization that none of them names.
    Everything,
}

/// What a change means for every Application.
pub(crate) struct RepoDiff {
    pub revisions: Revisions,
    pub apps: Vec<AppDiff>,
    pub(super) changed: Vec<String>,
    /// Before and after.
    pub(super) trees: [Tree; 2],
    pub(super) checkouts: Checkouts,
}

impl RepoDiff {
    /// Compares the versions. `live` has the manifests of the cluster's Applications and ApplicationSets.
    pub(crate) fn new(
        revisions: Revisions,
        scope: AppScope,
        live: Vec<Value>,
        checkouts: Checkouts,
    ) -> Result<Self, SourceError> {
        let Revisions {
            root, base, head, ..
        } = &revisions;
        let unchanged = |app: Value| AppDiff {
            old: app.clone(),
            new: app,
            presence: Presence::Live,
            ..AppDiff::default()
        };
        let mut diff = Self {
            changed: head.changed_since(base, root)?,
            trees: [Tree::open(root, base)?, Tree::open(root, head)?],
            apps: live.into_iter().map(unchanged).collect(),
            revisions,
            checkouts,
        };
        if diff.revisions.may_be_merged {
            diff.revisions
                .branch
                .adopt_name(&Vec::from_iter(diff.apps.iter().map(AppDiff::manifest)));
        }
        if matches!(scope, AppScope::Checkout | AppScope::Everything) {
            diff.add_declared(scope);
        }
        let mut pending: Vec<usize> = (0..diff.apps.len()).collect();
        for _ in 0..MAX_LEVELS {
            let builds = par_map(&mut (), pending.clone(), |(), at| {
                diff.builds_of(&diff.apps[at])
            });
            for (at, builds) in pending.iter().zip(builds) {
                diff.apps[*at].builds = builds;
            }
            pending = pending
                .into_iter()
                .filter(|_| scope != AppScope::Given)
                .flat_map(|at| diff.update_children(at))
                .collect();
        }
        Ok(diff)
    }

    pub(super) fn renderer<'a>(&'a self, tree: &'a Tree) -> TreeRenderer<'a> {
        TreeRenderer {
            tree,
            branch: &self.revisions.branch,
            checkouts: &self.checkouts,
            changed: &self.changed,
        }
    }

    fn add_declared(&mut self, scope: AppScope) {
        let mut sides = par_map(&mut (), self.trees.iter().collect(), |(), tree| {
            declared::in_files(tree)
        });
        self.revisions
            .branch
            .urls
            .push(self.revisions.root.display().to_string());
        // Charts are rendered only for a known branch, and may have the only Applications that name it.
        for _ in 0..2 {
            let known = self.revisions.branch.clone();
            for (apps, tree) in sides.iter_mut().zip(&self.trees) {
                declared::add_from_charts(apps, &self.renderer(tree));
            }
            for (apps, tree) in sides
                .iter()
                .zip(&self.trees)
                .filter(|(apps, _)| scope == AppScope::Checkout && !apps.is_empty())
                .take(1)
            {
                let manifests: Vec<&Value> = apps.iter().map(AppDiff::manifest).collect();
                self.revisions.branch.adopt_url(&manifests, tree);
                if self.revisions.may_be_merged {
                    self.revisions.branch.adopt_name(&manifests);
                }
            }
            if known == self.revisions.branch {
                break;
            }
        }
        let is_bare = self.revisions.may_be_merged && sides.iter().all(Vec::is_empty);
        let live: Vec<String> = self
            .apps
            .iter()
            .flat_map(|app| declared::directories(&app.new))
            .collect();
        for (apps, tree) in sides.iter_mut().zip(&self.trees) {
            apps.retain(|app| self.apps.iter().all(|live| live.name() != app.name()));
            if scope == AppScope::Everything || is_bare {
                declared::add_kustomizations(apps, &live, &self.renderer(tree));
            }
        }
        let (new, old) = (
            sides.pop().unwrap_or_default(),
            sides.pop().unwrap_or_default(),
        );
        self.apps.extend(paired(old, new));
    }

    fn reads(&self, app: &Value, changed: &[String]) -> bool {
        let inputs = self.renderer(&self.trees[1]).inputs(app);
        changed
            .iter()
            .any(|file| inputs.iter().any(|path| is_within(path, file)))
    }

    fn removes_directory(&self) -> bool {
        self.changed
            .iter()
            .any(|file| !self.trees[1].has(crate::gitops::draft::parent(file)))
    }

    fn builds_of(&self, app: &AppDiff) -> Option<[Built; 2]> {
        let is_generated_here = app.is_set() && sets::reads(&app.new, &self.revisions.branch);
        if !(app.is_redefined() || is_generated_here || self.reads(&app.new, &self.changed)) {
            return None;
        }
        let build = |side: usize, manifest| self.renderer(&self.trees[side]).build(manifest);
        match [build(0, &app.old), build(1, &app.new)] {
            [Ok(before), Ok(after)]
                if app.is_set()
                    && before.objects == after.objects
                    && (after.approximation.is_none()
                        || !app.is_redefined() && !self.removes_directory()) =>
            {
                None
            }
            builds => Some(builds),
        }
    }

    /// Passes on the changes to the Applications that one renders. Returns those to render again.
    fn update_children(&mut self, at: usize) -> Vec<usize> {
        let parent = &self.apps[at];
        let Some([before, Ok(after)]) = &parent.builds else {
            return Vec::new();
        };
        if parent.presence == Presence::Directory
            || parent.is_set() && after.approximation.is_some()
        {
            return Vec::new();
        }
        let children = |objects: &[Value]| {
            Vec::from_iter(
                objects
                    .iter()
                    .filter(|object| is_application(object) && !name(object).is_empty())
                    .cloned(),
            )
        };
        let (before, after) = (
            children(before.as_ref().map_or(&[], |build| &build.objects)),
            children(&after.objects),
        );
        let mut changes: Vec<[Value; 2]> = after
            .iter()
            .map(|new| {
                [
                    before
                        .iter()
                        .find(|old| is_same_object(old, new))
                        .cloned()
                        .unwrap_or_default(),
                    new.clone(),
                ]
            })
            .collect();
        let removed = before
            .iter()
            .filter(|old| parent.shows_removals() && !self.is_rendered(old));
        changes.extend(removed.map(|old| [old.clone(), Value::Null]));
        changes.retain(|[old, new]| old["spec"] != new["spec"]);
        changes
            .into_iter()
            .filter_map(|change| self.update_child(at, change))
            .collect()
    }

    /// Whether any Application renders an object after the change.
    fn is_rendered(&self, object: &Value) -> bool {
        let builds = self
            .apps
            .iter()
            .filter_map(|app| app.builds.as_ref()?[1].as_ref().ok());
        builds
            .flat_map(|build| &build.objects)
            .any(|other| is_same_object(object, other))
    }

    fn update_child(&mut self, parent: usize, [old, mut new]: [Value; 2]) -> Option<usize> {
        let (presence, prunes) = (
            self.apps[parent].presence,
            self.apps[parent].auto_prune() == Some(true),
        );
        let wanted = if new.is_null() { &old } else { &new };
        let alike = self.apps.iter().enumerate().filter(|(_, app)| {
            let known = app.manifest();
            (kind(known), name(known)) == (kind(wanted), name(wanted))
                && ["", namespace(wanted)].contains(&namespace(known))
                && (app.presence == Presence::Live) == (presence == Presence::Live)
        });
        let at = alike
            .max_by_key(|(_, app)| {
                (
                    app.old["spec"] == old["spec"],
                    app.new["spec"] == new["spec"],
                )
            })
            .map_or(self.apps.len(), |(at, _)| at);
        if at == self.apps.len() {
            self.apps.push(AppDiff::default());
        }
        let child = &mut self.apps[at];
        let known = [&child.old, &child.new].map(|app| app["spec"].clone());
        if presence != Presence::Live && (!old.is_null() || child.presence == Presence::Unlisted) {
            child.old = old;
        }
        if let Some(status) = child.old.get("status").filter(|_| new.is_object()) {
            new["status"] = status.clone();
        }
        child.new = new;
        (child.parent, child.presence) = (Some(parent), presence);
        let cascaded = std::mem::replace(&mut child.cascades, prunes && takes_objects(&child.old));
        (known != [&child.old, &child.new].map(|app| app["spec"].clone())
            || child.new.is_null() && cascaded != child.cascades)
            .then_some(at)
    }

    /// Adds what the next automatic syncs apply beyond the change: Argo CD may be behind, or not in sync.
    pub(crate) fn add_backlog(&mut self) {
        let mut trees = BTreeMap::new();
        for at in 0..self.apps.len() {
            let unknown = |err: SourceError| {
                Some([(); 2].map(|()| Err(BuildError::Unknown(err.to_string()))))
            };
            self.apps[at].backlog = self
                .backlog_of(&self.apps[at], &mut trees)
                .unwrap_or_else(unknown);
        }
    }

    fn backlog_of(
        &self,
        app: &AppDiff,
        trees: &mut BTreeMap<String, Tree>,
    ) -> Result<Option<[Built; 2]>, SourceError> {
        let Revisions {
            root, base, branch, ..
        } = &self.revisions;
        let unknown = |reason: &str| {
            Ok(Some(
                [(); 2].map(|()| Err(BuildError::Unknown(reason.into()))),
            ))
        };
        if app.is_set() && sets::is_opaque(&app.new) {
            return unknown("the push may change what its generators find");
        }
        let followed = AppSource::all(&app.old)
            .into_iter()
            .find(|source| branch.has(source));
        let Some(AppSource { synced, .. }) =
            followed.filter(|_| app.auto_prune().is_some() && !app.new.is_null())
        else {
            return Ok(None);
        };
        let after = || {
            app.builds.as_ref().map_or_else(
                || self.renderer(&self.trees[1]).build(&app.new),
                |[_, after]| after.clone(),
            )
        };
        if synced.is_empty() || !synced.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            // What builds neither there nor here syncs nothing, unless the change reaches it.
            let has_error = items(&app.old["status"]["conditions"])
                .iter()
                .any(|it| it["type"] == "ComparisonError");
            return Ok(match after() {
                Err(BuildError::Fails(_)) if has_error && app.builds.is_none() => None,
                after => Some([
                    Err(BuildError::Unknown("Argo CD has compared no commit".into())),
                    after,
                ]),
            });
        }
        let compared = Version::Commit(synced.clone());
        let is_behind =
            compared != *base && self.reads(&app.old, &base.changed_since(&compared, root)?);
        if !is_behind {
            let is_covered =
                app.builds.is_some() || app.old["status"]["sync"]["status"] == "Synced";
            return Ok((!is_covered)
                .then(after)
                .map(|built| [built.clone(), built]));
        }
        let tree = match trees.entry(synced) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => entry.insert(Tree::open(root, &compared)?),
        };
        Ok(Some([self.renderer(tree).build(&app.old), after()]))
    }
}

/// Whether pruning an Application or an ApplicationSet deletes what it has made.
fn takes_objects(app: &Value) -> bool {
    let has_finalizer = texts(&app["metadata"]["finalizers"])
        .iter()
        .any(|name| name.starts_with(sets::FINALIZER));
    (has_finalizer || kind(app) == "ApplicationSet")
        && sync_option(&Value::Null, app, "Prune").is_empty()
}

/// Pairs the Applications of two trees. The overlays of several clusters may use one name.
fn paired(mut old: Vec<AppDiff>, mut new: Vec<AppDiff>) -> Vec<AppDiff> {
    let tests: [fn(&AppDiff, &AppDiff) -> bool; 3] = [
        |a, b| a.new["spec"] == b.new["spec"],
        |a, b| a.file == b.file,
        |_, _| true,
    ];
    for is_alike in tests {
        for app in new.iter_mut().filter(|app| app.old.is_null()) {
            if let Some(at) = old.iter().position(|was| {
                (was.name(), was.is_set()) == (app.name(), app.is_set()) && is_alike(was, app)
            }) {
                app.old = old.remove(at).new;
            }
        }
    }
    // Its parent may be outside the checkout, and prune it.
    new.extend(old.into_iter().map(|app| AppDiff {
        cascades: takes_objects(&app.new),
        old: app.new,
        new: Value::Null,
        ..app
    }));
    new
}
