//! Merges Argo CD applications from two sources: Application objects in the cluster, and Argo CD
//! APIs, which may belong to other clusters. The same application is stored once; different
//! applications with the same name are both kept.

use std::{collections::BTreeSet, sync::Arc};

use super::{Inventory, SourceId, SourceState};
use crate::domain::{App, AppVia, Key, Kind, Operation, key_of_instance, namespace_there};

/// Instance name used in the key of an Application object whose plain key is taken by an
/// application from an Argo CD API.
const CLUSTER: &str = "cluster";

impl Inventory {
    /// Whether details of the application can be fetched from Argo CD. For an application from a
    /// dump they cannot, because Argo CD would return its current state.
    #[must_use]
    pub fn can_ask_about(&self, app: &App) -> bool {
        app.via == AppVia::Api && !self.sources.contains_key(&SourceId::Dump)
    }

    /// Stores an application without replacing a different one of the same name.
    pub(super) fn put_app(&mut self, app: Arc<App>) {
        if self.knows_better(&app) {
            return;
        }
        self.give_way_to(&app);
        let held = self.apps.get(&app.meta.key).cloned();
        let another = held.filter(|held| held.via != app.via && !is_same(held, &app));
        match another {
            None => self.insert(app),
            Some(_) if app.via == AppVia::Kubernetes => self.insert(beside(&app)),
            Some(object) => {
                self.insert(beside(&object));
                self.insert(app);
            }
        }
    }

    /// Removes the Application object that duplicates `app`, if `app` comes from an additional Argo
    /// CD instance and so has a different key.
    fn give_way_to(&mut self, app: &App) {
        let own = Key::new(app.namespace_there(), &app.meta.key.name);
        let is_its_object =
            |held: &Arc<App>| held.via == AppVia::Kubernetes && held.meta.uid == app.meta.uid;
        if own != app.meta.key && self.apps.get(&own).is_some_and(is_its_object) {
            self.remove(Kind::App, &own);
        }
    }

    fn insert(&mut self, mut app: Arc<App>) {
        let held = self.apps.get(&app.meta.key);
        let held = held.filter(|held| is_same(held, &app));
        let synced = app.operation.as_ref().is_some_and(|now| !now.dry_run);
        match held.and_then(|held| last_sync(held)) {
            // The common case: there is no self-heal count to carry over.
            Some(before) if synced && before.self_heals == 0 => {}
            Some(before) => follow(Arc::make_mut(&mut app), before.clone()),
            None if is_tried(&app) => Arc::make_mut(&mut app).operation = None,
            None => {}
        }
        if let Some(old) = self.apps.put(app.clone()) {
            self.indexes.app(&old, false);
        }
        self.indexes.app(&app, true);
    }

    /// Handles the deletion of an Application object. Applications read from an Argo CD API are
    /// removed only by that source.
    pub(super) fn app_object_is_gone(&mut self, key: &Key) {
        let beside = key_of_instance(key, CLUSTER);
        for key in [key, &beside] {
            if !self.is_by_api(key) {
                self.remove(Kind::App, key);
            }
        }
    }

    /// Whether `key` belongs to an Application object that is missing from the latest Kubernetes
    /// list.
    pub(super) fn is_unlisted_object(&self, key: &Key, listed: &BTreeSet<Key>) -> bool {
        let own = Key::new(namespace_there(key), &key.name);
        !self.is_by_api(key) && !listed.contains(&own)
    }

    fn is_by_api(&self, key: &Key) -> bool {
        self.apps.get(key).is_some_and(|app| app.via == AppVia::Api)
    }

    /// Whether an Argo CD API already provides this application, with more detail than its
    /// Kubernetes object.
    fn knows_better(&self, app: &App) -> bool {
        app.via == AppVia::Kubernetes
            && (self.is_told_apart(app)
                || self.apps.get(&app.meta.key).is_some_and(|held| {
                    let source = self.sources.get(&SourceId::Argo(held.instance.clone()));
                    held.via == AppVia::Api
                        && is_same(held, app)
                        && source.is_some_and(|source| matches!(source.state, SourceState::Live(_)))
                }))
    }

    /// Whether an additional Argo CD instance provides this application, under a key with the
    /// instance name.
    fn is_told_apart(&self, app: &App) -> bool {
        self.sources.keys().any(|id| {
            let SourceId::Argo(instance) = id else {
                return false;
            };
            self.apps
                .get(&key_of_instance(&app.meta.key, instance))
                .is_some_and(|held| held.meta.uid == app.meta.uid)
        })
    }

    /// Removes the applications of an Argo CD instance that are not in `keys`.
    pub(super) fn keep_apps(&mut self, instance: &str, keys: Vec<Key>) {
        let listed: BTreeSet<Key> = keys.into_iter().collect();
        self.apps_named = !listed.is_empty();
        let gone: Vec<Key> = self
            .apps
            .iter()
            .filter(|app| *app.instance == *instance && !listed.contains(&app.meta.key))
            .map(|app| app.meta.key.clone())
            .collect();
        for key in gone {
            self.remove(Kind::App, &key);
        }
    }
}

/// Returns the last operation that was not a dry run.
fn last_sync(app: &App) -> Option<&Operation> {
    let operation = app.operation.as_ref().filter(|one| !one.dry_run);
    operation.or(app.before.as_deref())
}

/// Whether the latest operation is a finished dry run, which changed nothing.
fn is_tried(app: &App) -> bool {
    let operation = app.operation.as_ref();
    operation.is_some_and(|one| one.dry_run && one.finished.is_some())
}

/// Carries the last observed sync over to a new version of an application. A dry run is shown while
/// it runs, because it can hang; afterwards the last sync is shown again.
fn follow(app: &mut App, before: Operation) {
    if is_tried(app) {
        app.operation = Some(before);
        return;
    }
    if let Some(now) = &mut app.operation {
        now.follow_on(&before);
    }
    if app.operation.as_ref().is_none_or(|now| now.dry_run) {
        app.before = Some(Box::new(before));
    }
}

/// Whether two applications with the same name are the same. An empty UID matches any, because a
/// list may omit UIDs.
fn is_same(one: &App, other: &App) -> bool {
    let (one, other) = (&one.meta.uid, &other.meta.uid);
    one == other || one.is_empty() || other.is_empty()
}

/// Returns a copy of an Application object with `CLUSTER_INSTANCE` in its key.
fn beside(object: &App) -> Arc<App> {
    let mut out = object.clone();
    out.meta.key = key_of_instance(&object.meta.key, CLUSTER);
    out.into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::Time,
        inventory::{Change, SourceStatus, Update},
    };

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
    fn one_that_is_told_apart_is_listed_once_whoever_speaks_first() {
        let (object, mut told) = (app("a", AppVia::Kubernetes), app("a", AppVia::Api));
        Arc::make_mut(&mut told).meta.key = Key::new("argocd@first", "web");
        for order in [[&object, &told], [&told, &object]] {
            let mut inventory = inventory();
            for one in order {
                inventory.put_app(one.clone());
            }
            assert_eq!(keys(&inventory), ["argocd@first Api"]);
        }
    }

    #[test]
    fn an_object_of_the_cluster_and_another_application_of_its_name_are_both_held() {
        let (object, other) = (app("a", AppVia::Kubernetes), app("b", AppVia::Api));
        let both = ["argocd Api", "argocd@cluster Kubernetes"];
        for order in [[&object, &other], [&other, &object]] {
            let mut inventory = inventory();
            for one in order {
                inventory.put_app(one.clone());
            }
            assert_eq!(keys(&inventory), both);
            // Deleting the object keeps the other application.
            let gone = Change::Gone(Kind::App, Key::new("argocd", "web"));
            inventory.apply(Update::Changes(vec![gone]));
            assert_eq!(keys(&inventory), ["argocd Api"]);
        }
    }

    #[test]
    fn a_dry_run_that_has_ended_counts_as_no_sync() {
        let filed = || app("a", AppVia::Api);
        let of = |message: &str, dry_run: bool, ended: bool| {
            let mut one = app("a", AppVia::Api);
            Arc::make_mut(&mut one).operation = Some(Operation {
                message: message.into(),
                finished: ended.then_some(Time::UNIX_EPOCH),
                dry_run,
                ..Operation::default()
            });
            one
        };
        let mut inventory = inventory();
        let mut said = |one: Arc<App>| {
            inventory.put_app(one);
            let held = inventory.apps.get(&Key::new("argocd", "web"));
            let operation = held.and_then(|held| held.operation.clone());
            operation.map(|one| one.message.to_string())
        };
        // No sync has been seen yet.
        assert_eq!(said(of("tried", true, true)), None);
        assert_eq!(said(of("synced", false, true)).as_deref(), Some("synced"));
        // Argo CD drops the last operation when a new one is requested.
        assert_eq!(said(filed()), None);
        // A running dry run is shown, because it can hang.
        assert_eq!(said(of("trying", true, false)).as_deref(), Some("trying"));
        assert_eq!(said(of("trying", true, false)).as_deref(), Some("trying"));
        assert_eq!(said(of("tried", true, true)).as_deref(), Some("synced"));
        assert_eq!(said(of("tried", true, true)).as_deref(), Some("synced"));
    }

    #[test]
    fn one_and_the_same_is_held_once_and_as_the_api_tells_it() {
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
