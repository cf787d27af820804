//! Merges Argo CD applications from two sources: Application objects in the cluster, and Argo CD
//! APIs, which may belong to other clusters. The same application is stored once; different
//! applications with the same name are both kept.

use std::{collections::BTreeSet, sync::Arc};

use super::{Inventory, SourceId, SourceState};
use crate::domain::{
    App, AppVia, Key, Kind, Operation, SyncStatus, Time, key_of_instance, namespace_there,
};

/// Instance name used in the key of an Application object whose plain key is taken by an
/// application from an Argo CD API.
const CLUSTER_INSTANCE: &str = "cluster";

impl Inventory {
    /// Whether details of the application can be fetched from Argo CD. For an application from a
    /// dump they cannot, because Argo CD would return its current state.
    pub fn can_ask_about(&self, app: &App) -> bool {
        app.via == AppVia::Api && !self.sources.contains_key(&SourceId::Dump)
    }

    /// Stores an application without replacing a different one of the same name.
    pub(super) fn put_app(&mut self, app: Arc<App>) {
        let key = &app.meta.key;
        if app.via == AppVia::Api && self.awaited_apps.values().any(|keys| keys.contains(key)) {
            for keys in Arc::make_mut(&mut self.awaited_apps).values_mut() {
                keys.remove(key);
            }
        }
        if self.is_provided_by_api(&app) {
            return;
        }
        self.remove_duplicate_object(&app);
        let existing = self.apps.get(&app.meta.key).cloned();
        let different =
            existing.filter(|existing| existing.via != app.via && !is_same(existing, &app));
        match different {
            None => self.insert(app),
            Some(_) if app.via == AppVia::Kubernetes => self.insert(with_cluster_key(&app)),
            Some(object) => {
                self.insert(with_cluster_key(&object));
                self.insert(app);
            }
        }
    }

    /// Removes the Application object that duplicates `app`, if `app` comes from an additional Argo
    /// CD instance and so has a different key.
    fn remove_duplicate_object(&mut self, app: &App) {
        let plain_key = Key::new(app.namespace_there(), &app.meta.key.name);
        let is_its_object = |existing: &Arc<App>| {
            existing.via == AppVia::Kubernetes && existing.meta.uid == app.meta.uid
        };
        if plain_key != app.meta.key && self.apps.get(&plain_key).is_some_and(is_its_object) {
            self.remove(Kind::App, &plain_key);
        }
    }

    fn insert(&mut self, mut app: Arc<App>) {
        let existing = self.apps.get(&app.meta.key);
        let existing = existing.filter(|existing| is_same(existing, &app));
        let synced = app
            .operation
            .as_ref()
            .is_some_and(|operation| !operation.dry_run);
        match existing.and_then(|existing| last_sync(existing)) {
            // The common case: there is no self-heal count to carry over.
            Some(previous) if synced && previous.self_heals == 0 => {}
            Some(previous) => carry_over_last_sync(Arc::make_mut(&mut app), previous.clone()),
            None if has_finished_dry_run(&app) => Arc::make_mut(&mut app).operation = None,
            None => {}
        }
        self.track_drift(&app);
        let old = self.apps.put(app.clone());
        self.changes.apps += u64::from(!old.as_ref().is_some_and(|old| is_refresh(old, &app)));
        if let Some(old) = old {
            self.indexes.app(&old, false);
        }
        self.indexes.app(&app, true);
    }

    /// Records the time at which an application goes from Synced to OutOfSync, before its new
    /// version is stored.
    fn track_drift(&mut self, app: &App) {
        let key = &app.meta.key;
        let before = self.apps.get(key).filter(|before| is_same(before, app));
        match (before.map(|before| before.sync), app.sync, app.reconciled) {
            (Some(SyncStatus::Synced), SyncStatus::OutOfSync, Some(compared)) => {
                Arc::make_mut(&mut self.drifts).insert(key.clone(), compared);
            }
            (None, ..) | (_, SyncStatus::Synced, _) if self.drifts.contains_key(key) => {
                Arc::make_mut(&mut self.drifts).remove(key);
            }
            _ => {}
        }
    }

    /// Returns when an application went OutOfSync, if that change was watched. The time is that of
    /// Argo CD's last full comparison before it, at most one refresh interval early.
    pub(crate) fn drift_seen(&self, app: &Key) -> Option<Time> {
        self.drifts.get(app).copied()
    }

    /// Handles the deletion of an Application object. Applications read from an Argo CD API are
    /// removed only by that source.
    pub(super) fn remove_app_object(&mut self, key: &Key) {
        let cluster_key = key_of_instance(key, CLUSTER_INSTANCE);
        for key in [key, &cluster_key] {
            if !self.is_by_api(key) {
                self.remove(Kind::App, key);
            }
        }
    }

    /// Whether `key` belongs to an Application object that is missing from the latest Kubernetes
    /// list.
    pub(super) fn is_unlisted_object(&self, key: &Key, listed: &BTreeSet<Key>) -> bool {
        let plain_key = Key::new(namespace_there(key), &key.name);
        !self.is_by_api(key) && !listed.contains(&plain_key)
    }

    fn is_by_api(&self, key: &Key) -> bool {
        self.apps.get(key).is_some_and(|app| app.via == AppVia::Api)
    }

    /// Whether an Argo CD API already provides this application, with more detail than its
    /// Kubernetes object.
    fn is_provided_by_api(&self, app: &App) -> bool {
        app.via == AppVia::Kubernetes
            && (self.is_provided_by_other_instance(app)
                || self.apps.get(&app.meta.key).is_some_and(|existing| {
                    let source = self.sources.get(&SourceId::Argo(existing.instance.clone()));
                    existing.via == AppVia::Api
                        && is_same(existing, app)
                        && source.is_some_and(|source| matches!(source.state, SourceState::Live(_)))
                }))
    }

    /// Whether an additional Argo CD instance provides this application, under a key with the
    /// instance name.
    fn is_provided_by_other_instance(&self, app: &App) -> bool {
        self.sources.keys().any(|id| {
            let SourceId::Argo(instance) = id else {
                return false;
            };
            self.apps
                .get(&key_of_instance(&app.meta.key, instance))
                .is_some_and(|existing| existing.meta.uid == app.meta.uid)
        })
    }

    /// Removes the applications of an Argo CD instance that are not in `keys`.
    pub(super) fn keep_apps(&mut self, instance: &str, keys: Vec<Key>) {
        let listed: BTreeSet<Key> = keys.into_iter().collect();
        self.apps_named = !listed.is_empty();
        let deleted: Vec<Key> = self
            .apps
            .iter()
            .filter(|app| *app.instance == *instance && !listed.contains(&app.meta.key))
            .map(|app| app.meta.key.clone())
            .collect();
        for key in deleted {
            self.remove(Kind::App, &key);
        }
        let is_awaited = |key: &Key| self.apps.get(key).is_none_or(|app| app.via != AppVia::Api);
        let awaited = listed.into_iter().filter(is_awaited).collect();
        Arc::make_mut(&mut self.awaited_apps).insert(instance.into(), awaited);
    }
}

/// Whether a new version of an application means the same for the objects that it manages.
fn is_refresh(old: &App, new: &App) -> bool {
    (&old.sources, &old.resources, &old.revision) == (&new.sources, &new.resources, &new.revision)
        && (&old.auto_sync, &old.operation) == (&new.auto_sync, &new.operation)
}

/// Returns the last operation that was not a dry run.
fn last_sync(app: &App) -> Option<&Operation> {
    let operation = app
        .operation
        .as_ref()
        .filter(|operation| !operation.dry_run);
    operation.or(app.before.as_deref())
}

/// Whether the latest operation is a finished dry run, which changed nothing.
fn has_finished_dry_run(app: &App) -> bool {
    let operation = app.operation.as_ref();
    operation.is_some_and(|operation| operation.dry_run && operation.finished.is_some())
}

/// Carries the last observed sync over to a new version of an application. A dry run is shown while
/// it runs, because it can hang; afterwards the last sync is shown again.
fn carry_over_last_sync(app: &mut App, previous: Operation) {
    if has_finished_dry_run(app) {
        app.operation = Some(previous);
        return;
    }
    if let Some(current) = &mut app.operation {
        current.follow_on(&previous);
    }
    if app.operation.as_ref().is_none_or(|current| current.dry_run) {
        app.before = Some(Box::new(previous));
    }
}

/// Whether two applications with the same name are the same. An empty UID matches any, because a
/// list may omit UIDs.
fn is_same(left: &App, right: &App) -> bool {
    let left = &left.meta.uid;
    let right = &right.meta.uid;
    left == right || left.is_empty() || right.is_empty()
}

/// Returns a copy of an Application object with `CLUSTER_INSTANCE` in its key.
fn with_cluster_key(object: &App) -> Arc<App> {
    let mut out = object.clone();
    out.meta.key = key_of_instance(&object.meta.key, CLUSTER_INSTANCE);
    out.into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::{ObjectChange, SourceStatus, Update};

    fn app(uid: &str, via: AppVia) -> Arc<App> {
        let mut app = App {
            via,
            ..App::default()
        };
        app.meta.key = Key::new("argocd", "web");
        app.meta.uid = uid.into();
        if via == AppVia::Api {
            app.instance = "first".into();
        }
        app.into()
    }

    fn inventory() -> Inventory {
        let mut inventory = Inventory::new();
        let status = SourceStatus {
            state: SourceState::Live(Time::UNIX_EPOCH),
            ..SourceStatus::default()
        };
        inventory.apply(Update::Source(SourceId::Argo("first".into()), status));
        inventory
    }

    fn keys(inventory: &Inventory) -> Vec<String> {
        let mut keys: Vec<String> = inventory
            .apps
            .iter()
            .map(|app| format!("{} {:?}", app.meta.key.namespace, app.via))
            .collect();
        keys.sort();
        keys
    }

    #[test]
    fn app_of_an_additional_instance_is_listed_once_in_either_order() {
        let object = app("a", AppVia::Kubernetes);
        let mut from_api = app("a", AppVia::Api);
        Arc::make_mut(&mut from_api).meta.key = Key::new("argocd@first", "web");
        for order in [[&object, &from_api], [&from_api, &object]] {
            let mut inventory = inventory();
            for app in order {
                inventory.put_app(app.clone());
            }
            assert_eq!(keys(&inventory), ["argocd@first Api"]);
        }
    }

    #[test]
    fn different_apps_with_the_same_name_are_both_kept() {
        let object = app("a", AppVia::Kubernetes);
        let other = app("b", AppVia::Api);
        let both = ["argocd Api", "argocd@cluster Kubernetes"];
        for order in [[&object, &other], [&other, &object]] {
            let mut inventory = inventory();
            for app in order {
                inventory.put_app(app.clone());
            }
            assert_eq!(keys(&inventory), both);
            // Deleting the object keeps the other application.
            let deletion = ObjectChange::Gone(Kind::App, Key::new("argocd", "web"));
            inventory.apply(Update::Changes(vec![deletion]));
            assert_eq!(keys(&inventory), ["argocd Api"]);
        }
    }

    #[test]
    fn finished_dry_run_does_not_count_as_a_sync() {
        let requested = || app("a", AppVia::Api);
        let with_operation = |message: &str, dry_run: bool, ended: bool| {
            let mut updated = app("a", AppVia::Api);
            Arc::make_mut(&mut updated).operation = Some(Operation {
                message: message.into(),
                finished: ended.then_some(Time::UNIX_EPOCH),
                dry_run,
                ..Operation::default()
            });
            updated
        };
        let mut inventory = inventory();
        let mut shown_message = |app: Arc<App>| {
            inventory.put_app(app);
            let stored = inventory.apps.get(&Key::new("argocd", "web"));
            let operation = stored.and_then(|stored| stored.operation.clone());
            operation.map(|operation| operation.message.to_string())
        };
        // No sync has been seen yet.
        assert_eq!(shown_message(with_operation("tried", true, true)), None);
        assert_eq!(
            shown_message(with_operation("synced", false, true)).as_deref(),
            Some("synced")
        );
        // Argo CD drops the last operation when a new one is requested.
        assert_eq!(shown_message(requested()), None);
        // A running dry run is shown, because it can hang.
        assert_eq!(
            shown_message(with_operation("trying", true, false)).as_deref(),
            Some("trying")
        );
        assert_eq!(
            shown_message(with_operation("trying", true, false)).as_deref(),
            Some("trying")
        );
        assert_eq!(
            shown_message(with_operation("tried", true, true)).as_deref(),
            Some("synced")
        );
        assert_eq!(
            shown_message(with_operation("tried", true, true)).as_deref(),
            Some("synced")
        );
    }

    #[test]
    fn same_app_is_stored_once_and_the_api_version_wins() {
        let mut inventory = inventory();
        for via in [AppVia::Kubernetes, AppVia::Api, AppVia::Kubernetes] {
            inventory.put_app(app("a", via));
        }
        assert_eq!(keys(&inventory), ["argocd Api"]);
        inventory.apply(Update::AppsListed {
            instance: "first".into(),
            keys: Vec::new(),
        });
        assert!(keys(&inventory).is_empty());
    }
}
