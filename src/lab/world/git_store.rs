//! The commits and sync state of the Argo CD applications.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, PoisonError},
};

use jiff::Timestamp;
use serde_json::Value;

use super::ObjectKey;

/// The head of the branch at startup, in a lab without a repository of its own.
pub(crate) const REVISION: &str = "3f2c1abd90e1f7a2b6c4d5e8f9012345678abcde";

/// One resource in Git.
#[derive(Clone, Debug)]
pub(crate) struct Item {
    /// The resource as listed in an application's status, without its sync status.
    pub entry: Value,
    /// The resource's manifest.
    pub manifest: Value,
}

impl Item {
    /// Returns the kind, namespace and name.
    pub(crate) fn key(&self) -> (&str, &str, &str) {
        at(&self.entry)
    }

    fn owned_key(&self) -> [String; 3] {
        <[&str; 3]>::from(self.key()).map(str::to_owned)
    }
}

/// Returns the kind, namespace and name of a resource listed in an application's status.
pub(crate) fn at(entry: &Value) -> (&str, &str, &str) {
    let text = |field: &str| entry[field].as_str().unwrap_or_default();
    (text("kind"), text("namespace"), text("name"))
}

/// A commit.
#[derive(Clone, Debug)]
pub(crate) struct Commit {
    /// The commit hash.
    pub revision: String,
    /// All resources in the commit. Commits with identical content share the list.
    pub items: Arc<Vec<Item>>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    /// Commits by application, newest last.
    pub commits: BTreeMap<ObjectKey, Vec<Commit>>,
    /// The hash that the repository gave to [`REVISION`].
    first_synced: Option<String>,
    /// The manifests from the repository as they were last applied, by kind, namespace and name.
    applied: BTreeMap<[String; 3], Value>,
    /// The reason why the head of the branch yields no manifests, by application.
    render_errors: BTreeMap<ObjectKey, String>,
    /// Applications without a webhook, and how many of their commits the controller has fetched.
    fetched: BTreeMap<ObjectKey, usize>,
    /// Projects with an active deny window, and whether that window allows manual syncs.
    denied: BTreeMap<String, bool>,
    /// Applications whose hook never finishes.
    stuck_hooks: BTreeSet<String>,
    /// The time at which drift was first seen, for each application with self-heal.
    drifted: BTreeMap<ObjectKey, Timestamp>,
    /// The last version of the world that the controller has seen.
    seen: u64,
    /// Seconds until self-heal acts.
    heals_after: i64,
}

/// The Git history and the controller's state.
#[derive(Debug, Default)]
pub(crate) struct Git(Mutex<State>);

impl Clone for Git {
    fn clone(&self) -> Self {
        Self(Mutex::new(self.with(|state| state.clone())))
    }
}

impl Git {
    pub(crate) fn with<T>(&self, work: impl FnOnce(&mut State) -> T) -> T {
        work(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Sets how long self-heal waits.
    pub(crate) fn heal_after(&self, seconds: i64) {
        self.with(|state| state.heals_after = seconds);
    }

    /// Returns the application's commit at `revision`, or else the newest one that the controller
    /// has fetched.
    pub(crate) fn commit(&self, app: &ObjectKey, revision: Option<&str>) -> Option<Commit> {
        self.with(|state| {
            let all = state.commits.get(app)?;
            match revision {
                Some(wanted) => all.iter().find(|commit| commit.revision == wanted).cloned(),
                None => {
                    let fetched = state.fetched.get(app).copied().unwrap_or(all.len());
                    all.get(fetched.checked_sub(1)?).cloned()
                }
            }
        })
    }

    /// The head of the branch, whether or not the controller has fetched it.
    pub(crate) fn head(&self, app: &ObjectKey) -> Option<Commit> {
        self.with(|state| state.commits.get(app)?.last().cloned())
    }

    /// Removes the application's webhook, so that the controller sees new commits only when it
    /// fetches.
    pub(crate) fn remove_webhook(&self, app: &ObjectKey) -> bool {
        self.with(|state| {
            let count = state.commits.get(app).map(Vec::len);
            state
                .fetched
                .extend(count.map(|count| (app.clone(), count)));
            count.is_some()
        })
    }

    /// Lets the controller see the head of the branch.
    pub(crate) fn fetch(&self, app: &ObjectKey) {
        self.with(|state| {
            if let Some((fetched, all)) = state.fetched.get_mut(app).zip(state.commits.get(app)) {
                *fetched = all.len();
            }
        });
    }

    /// Resolves a branch name or a hash to a commit hash.
    pub(crate) fn resolve(&self, app: &ObjectKey, target: &str, revision: &str) -> Option<String> {
        let commit = if revision == target || revision.is_empty() {
            self.head(app)
        } else {
            self.commit(app, Some(revision))
        };
        commit.map(|commit| commit.revision)
    }

    /// Pushes a new commit, made by applying `change` to the last one.
    pub(crate) fn push(&self, app: &ObjectKey, change: impl FnOnce(&mut Vec<Item>)) -> bool {
        self.with(|state| {
            let Some(all) = state.commits.get_mut(app) else {
                return false;
            };
            let Some(mut next) = all.last().cloned() else {
                return false;
            };
            change(Arc::make_mut(&mut next.items));
            next.revision = format!(
                "{:032x}{:08x}",
                (all.len() as u128).wrapping_mul(0x9E37_79B9_7F4A_7C15_F39C_C060_5CED_C835),
                all.len()
            );
            all.push(next);
            state.seen = 0;
            true
        })
    }

    /// Adds a commit that was pushed to the repository.
    pub(crate) fn append(&self, app: &ObjectKey, commit: Commit) {
        self.with(|state| {
            state.commits.entry(app.clone()).or_default().push(commit);
            state.seen = 0;
        });
    }

    /// Replaces the simulated history with the repository's. Its newest commit counts as applied.
    pub(crate) fn adopt(&self, app: &ObjectKey, commits: Vec<Commit>) {
        self.with(|state| {
            if let Some(newest) = commits.last() {
                state.first_synced = Some(newest.revision.clone());
                let items = newest.items.iter();
                let applied = items.map(|item| (item.owned_key(), item.manifest.clone()));
                state.applied.extend(applied);
            }
            state.commits.insert(app.clone(), commits);
            state.seen = 0;
        });
    }

    /// Returns the commit that the applications are synced to at startup.
    pub(crate) fn first_synced(&self) -> String {
        let hash = self.with(|state| state.first_synced.clone());
        hash.unwrap_or_else(|| REVISION.into())
    }

    /// Returns a resource's manifest as it was last applied from the repository.
    pub(crate) fn applied(&self, item: &Item) -> Option<Value> {
        self.with(|state| state.applied.get(&item.owned_key()).cloned())
    }

    /// Records that a manifest was applied, if the lab has a repository.
    pub(crate) fn record_applied(&self, item: &Item) {
        self.with(|state| {
            if state.first_synced.is_some() {
                state
                    .applied
                    .insert(item.owned_key(), item.manifest.clone());
            }
        });
    }

    /// Returns the reason why an application's manifests cannot be generated.
    pub(crate) fn render_error(&self, app: &ObjectKey) -> Option<String> {
        self.with(|state| state.render_errors.get(app).cloned())
    }

    /// Sets or clears that reason.
    pub(crate) fn set_render_error(&self, app: &ObjectKey, error: Option<String>) {
        self.with(|state| {
            match error {
                Some(error) => state.render_errors.insert(app.clone(), error),
                None => state.render_errors.remove(app),
            };
            state.seen = 0;
        });
    }

    /// Denies all syncs in a project. Manual syncs are still allowed if `manual` is set.
    pub(crate) fn deny(&self, project: &str, manual: bool) {
        self.with(|state| state.denied.insert(project.to_owned(), manual));
    }

    /// Allows syncs in a project again.
    pub(crate) fn allow(&self, project: &str) {
        self.with(|state| state.denied.remove(project));
    }

    /// If a deny window is active, returns whether it allows manual syncs.
    pub(crate) fn window(&self, project: &str) -> Option<bool> {
        self.with(|state| state.denied.get(project).copied())
    }

    /// Makes the application's next sync wait for a hook, or lets the hook finish.
    pub(crate) fn set_hook_stuck(&self, app: &str, on: bool) {
        self.with(|state| {
            if on {
                state.stuck_hooks.insert(app.to_owned());
            } else {
                state.stuck_hooks.remove(app);
            }
        });
    }

    /// Returns whether the application's hook never finishes.
    pub(crate) fn is_hook_stuck(&self, app: &str) -> bool {
        self.with(|state| state.stuck_hooks.contains(app))
    }

    /// Records whether an application has drifted. Returns whether self-heal is due now.
    pub(crate) fn drift(&self, app: &ObjectKey, differs: bool, now: Timestamp) -> bool {
        self.with(|state| {
            if !differs {
                state.drifted.remove(app);
                return false;
            }
            let since = *state.drifted.entry(app.clone()).or_insert(now);
            now.duration_since(since).as_secs() >= state.heals_after
        })
    }

    /// Returns the applications that have drifted and are waiting for self-heal.
    pub(crate) fn drifting(&self) -> BTreeSet<ObjectKey> {
        self.with(|state| state.drifted.keys().cloned().collect())
    }

    /// Records `version` as seen and returns the version seen before.
    pub(crate) fn replace_seen_version(&self, version: u64) -> u64 {
        self.with(|state| std::mem::replace(&mut state.seen, version))
    }
}
