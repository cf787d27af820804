//! Finds the Applications that a change reaches, and renders each before and after it.

use serde_json::Value;

use super::{
    app_diff::{AppDiff, Presence},
    declared,
    destination::{Destination, IfUnfollowed, Revisions},
    render::{TreeRenderer, is_among},
    sets,
    tree::Tree,
};
use crate::{
    domain::{
        BeforeAfter,
        fate::{Desired, ObjectOptions, SyncPolicy, fate},
        repo_path::parent,
    },
    gitops::{error::SourceError, repository::checkouts::Checkouts},
    par_map::par_map,
};

/// The most levels of an app of apps that are followed.
const MAX_LEVELS: usize = 8;

/// Where the Applications come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AppScope {
    Cluster,
    /// The given ones, without those that they render.
    Given,
    Checkout,
    /// Both, and also the bases of the kustomizations that none of them names.
    Everything,
}

/// What a change means for every Application.
pub(crate) struct RepoDiff {
    pub revisions: Revisions,
    pub destination: Destination,
    pub apps: Vec<AppDiff>,
    pub(super) changed: Vec<String>,
    pub(super) trees: BeforeAfter<Tree>,
    pub(super) checkouts: Checkouts,
}

impl RepoDiff {
    /// Compares the versions. `live` has the manifests of the cluster's Applications and ApplicationSets.
    pub(crate) fn new(
        mut revisions: Revisions,
        scope: AppScope,
        live: Vec<Value>,
        checkouts: Checkouts,
    ) -> Result<Self, SourceError> {
        let head = Tree::open(&revisions.root, &revisions.head)?;
        let mut destination = Destination::Followed;
        if matches!(scope, AppScope::Cluster | AppScope::Everything) {
            destination = revisions.aim_at(&Vec::from_iter(&live), None);
        }
        let reads_checkout = matches!(scope, AppScope::Checkout | AppScope::Everything);
        let mut new = Vec::new();
        if reads_checkout {
            let changed = revisions
                .head
                .changed_since(&revisions.base, &revisions.root)?;
            head.search_changed(&changed, None);
            new = declared::in_files(&head);
            revisions
                .branch
                .urls
                .push(revisions.root.display().to_string());
            let mut aim = |revisions: &mut Revisions, apps: &[AppDiff]| {
                if scope == AppScope::Checkout && destination == Destination::Followed {
                    let mut manifests = Vec::from_iter(apps.iter().map(AppDiff::manifest));
                    // The change itself may lead the last follower to another branch.
                    let mut earlier = Vec::new();
                    if !apps.is_empty()
                        && !revisions.branch.has_follower(&manifests)
                        && let Ok(base) = Tree::open(&revisions.root, &revisions.base)
                    {
                        earlier = declared::in_files(&base);
                    }
                    manifests.extend(earlier.iter().map(AppDiff::manifest));
                    destination = revisions.aim_at(&manifests, Some(&head));
                }
            };
            // A chart is rendered only for a known branch, and may have the only Applications that name it.
            aim(&mut revisions, &new);
            for _ in 0..2 {
                let branch = revisions.branch.clone();
                declared::add_rendered(
                    &mut new,
                    &TreeRenderer {
                        tree: &head,
                        branch: &branch,
                        checkouts: &checkouts,
                        changed: &[],
                    },
                );
                aim(&mut revisions, &new);
                if revisions.branch == branch {
                    break;
                }
            }
        }
        let unchanged = |app: Value| AppDiff {
            old: app.clone(),
            new: app,
            presence: Presence::Live,
            ..AppDiff::default()
        };
        let mut diff = Self {
            changed: revisions
                .head
                .changed_since(&revisions.base, &revisions.root)?,
            trees: BeforeAfter::new(Tree::open(&revisions.root, &revisions.base)?, head),
            apps: live.into_iter().map(unchanged).collect(),
            revisions,
            destination,
            checkouts,
        };
        if reads_checkout {
            diff.add_declared(new, scope);
        }
        let is_ignored = matches!(diff.destination, Destination::Unfollowed { .. })
            && diff.revisions.if_unfollowed == IfUnfollowed::Unchanged;
        if scope != AppScope::Given && !is_ignored {
            diff.add_kustomizations(scope == AppScope::Everything);
        }
        diff.walk(scope);
        Ok(diff)
    }

    fn walk(&mut self, scope: AppScope) {
        let mut pending: Vec<usize> = (0..self.apps.len()).collect();
        for _ in 0..MAX_LEVELS {
            let rendered = par_map(&mut (), pending.clone(), |(), at| {
                self.render_if_reached(&self.apps[at])
            });
            for (at, app) in pending.iter().zip(rendered) {
                match app {
                    Some(app) => self.apps[*at] = app,
                    None => self.apps[*at].builds = None,
                }
            }
            if scope == AppScope::Given {
                return;
            }
            pending = pending
                .into_iter()
                .flat_map(|at| self.update_children(at))
                .collect();
        }
        if scope != AppScope::Everything {
            self.forget_covered_kustomizations();
        }
    }

    pub(super) fn renderer<'a>(&'a self, tree: &'a Tree) -> TreeRenderer<'a> {
        TreeRenderer {
            tree,
            branch: &self.revisions.branch,
            checkouts: &self.checkouts,
            changed: &self.changed,
        }
    }

    /// Adds the Applications of the head, paired with those of the base.
    fn add_declared(&mut self, mut new: Vec<AppDiff>, scope: AppScope) {
        let BeforeAfter {
            before: base,
            after: head,
        } = &self.trees;
        let is_only_documentation = self
            .changed
            .iter()
            .all(|file| file.ends_with(".md") && base.has(parent(file)) && head.has(parent(file)));
        let mut old = if is_only_documentation {
            new.clone()
        } else {
            base.search_changed(&self.changed, Some(head));
            let mut old = declared::in_files(base);
            if new.is_empty() && scope == AppScope::Checkout {
                self.destination = self.revisions.aim_at(
                    &Vec::from_iter(old.iter().map(AppDiff::manifest)),
                    Some(base),
                );
            }
            declared::add_rendered(&mut old, &self.renderer(base));
            old
        };
        for apps in [&mut old, &mut new] {
            apps.retain(|app| self.apps.iter().all(|live| live.name() != app.name()));
        }
        self.apps.extend(paired(old, new));
    }

    pub(super) fn reads(&self, app: &Value, changed: &[String]) -> bool {
        let inputs = self.renderer(&self.trees.after).inputs(app);
        changed.iter().any(|file| is_among(&inputs, file))
    }

    fn render_if_reached(&self, app: &AppDiff) -> Option<AppDiff> {
        let is_generated_here = app.is_set() && sets::reads(&app.new, &self.revisions.branch);
        let is_changed =
            app.is_redefined() || app.is_deleted || app.may_be_deleted || app.has_unknown_change;
        if !(is_changed || is_generated_here || self.reads(&app.new, &self.changed)) {
            return None;
        }
        let rendered = self.rendered(app);
        let generates_the_same = app.is_set()
            && !app.is_deleted
            && rendered
                .both_builds()
                .is_some_and(|BeforeAfter { before, after }| {
                    before.objects == after.objects && after.hides_the_same_as(before)
                });
        (!generates_the_same).then_some(rendered)
    }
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
    new.extend(old.into_iter().map(|app| {
        AppDiff {
            is_deleted: fate(
                &SyncPolicy::pruning(),
                Some(&ObjectOptions::from_manifest(&app.new)),
                Desired::Removed,
            )
            .is_deletion(),
            old: app.new,
            new: Value::Null,
            ..app
        }
    }));
    new
}
