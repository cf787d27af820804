//! Simulated Git history for each application. A commit holds the manifests of all resources of
//! simulated kinds. Resources of other kinds appear only in the status and are always in sync. The
//! first commits hold the state of the world at startup. Faults are committed to Git too.

use std::{collections::BTreeSet, sync::Arc};

use serde_json::{Value, json};

use crate::lab::{
    kube::kinds::of_kind,
    world::{
        ObjectKey, World,
        git_store::{Commit, Item, at},
    },
};

pub(crate) use crate::lab::world::git_store::REVISION;

/// The commit before [`REVISION`].
pub(crate) const OLDER: &str = "81d0c9e2f4a6b8d0c2e4f6a8b0d2c4e6f8a0b2c4";

/// Returns the namespace and name of an application.
pub(crate) fn app_key(app: &Value) -> ObjectKey {
    let text = |field: &str| {
        app["metadata"][field]
            .as_str()
            .unwrap_or_default()
            .to_owned()
    };
    (text("namespace"), text("name"))
}

/// Returns the manifest that a user would have written to create this object.
fn manifest(object: &Value) -> Value {
    let mut out = json!({"kind": object["kind"], "metadata": {}});
    for field in ["namespace", "name", "labels"] {
        if !object["metadata"][field].is_null() {
            out["metadata"][field] = object["metadata"][field].clone();
        }
    }
    for field in ["spec", "data"] {
        if !object[field].is_null() {
            out[field] = object[field].clone();
        }
    }
    // The PV binder sets this field, not Git.
    if let Some(spec) = out["spec"].as_object_mut() {
        spec.shift_remove("volumeName");
    }
    out
}

/// Commits the current state of the world for applications that have no commit yet.
pub(crate) fn seed_commits(world: &World) {
    for app in world.all("Application") {
        let items: Vec<Item> = app["status"]["resources"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|resource| {
                let (kind, namespace, name) = at(resource);
                let manifest = manifest(&world.find(kind, namespace, name)?);
                let mut entry = resource.clone();
                if let Some(fields) = entry.as_object_mut() {
                    fields.shift_remove("status");
                }
                Some(Item { entry, manifest })
            })
            .collect();
        let items = Arc::new(items);
        let has_images = items.iter().any(|item| image_of(&item.manifest).is_some());
        let older = Commit {
            revision: OLDER.into(),
            items: if has_images {
                Arc::new(items.iter().map(previous_version).collect())
            } else {
                Arc::clone(&items)
            },
        };
        let newest = Commit {
            revision: REVISION.into(),
            items,
        };
        world.git.with(|state| {
            state
                .commits
                .entry(app_key(&app))
                .or_insert_with(|| vec![older, newest]);
        });
    }
}

/// Returns the resource as of the previous commit, in which workloads ran another image.
fn previous_version(item: &Item) -> Item {
    let mut item = item.clone();
    retag(&mut item.manifest, "previous");
    item
}

fn image_of(manifest: &Value) -> Option<&str> {
    manifest["spec"]["template"]["spec"]["containers"][0]["image"].as_str()
}

/// Sets the image tag of a workload's first container.
pub(crate) fn retag(manifest: &mut Value, tag: &str) {
    let Some(current) = image_of(manifest) else {
        return;
    };
    let bare = current.rsplit_once(':').map_or(current, |(bare, _)| bare);
    let image = format!("{bare}:{tag}");
    manifest["spec"]["template"]["spec"]["containers"][0]["image"] = json!(image);
}

/// Runs `work`, which changes the world on purpose (a fault, for example), and commits the changes
/// so that self-heal does not revert them.
pub(crate) fn with_git(world: &World, work: impl FnOnce()) {
    let apps = world.all("Application");
    let differing = |app: &Value| -> BTreeSet<usize> {
        let commit = world.git.commit(&app_key(app), None);
        let items = commit.map_or_else(Arc::default, |commit| commit.items);
        (0..items.len())
            .filter(|nth| differs_from(world, &items[*nth]))
            .collect()
    };
    let before: Vec<BTreeSet<usize>> = apps.iter().map(differing).collect();
    work();
    for (app, before) in apps.iter().zip(before) {
        let new: Vec<usize> = differing(app).difference(&before).copied().collect();
        world.git.with(|state| {
            let commits = state.commits.get_mut(&app_key(app));
            let Some(items) = commits
                .and_then(|all| all.last_mut())
                .map(|commit| Arc::make_mut(&mut commit.items))
            else {
                return;
            };
            for &nth in &new {
                let (kind, namespace, name) = items[nth].key();
                if let Some(object) = world.find(kind, namespace, name) {
                    items[nth].manifest = manifest(&object);
                }
            }
        });
        let head = world.git.head(&app_key(app));
        for item in new.iter().filter_map(|nth| head.as_ref()?.items.get(*nth)) {
            world.git.record_applied(item);
        }
    }
}

/// Returns whether a resource is missing or differs from its manifest in Git.
pub(crate) fn differs_from(world: &World, item: &Item) -> bool {
    let (kind, namespace, name) = item.key();
    let applied = world
        .git
        .applied(item)
        .filter(|applied| *applied != item.manifest);
    let differs = |live: &Value| {
        let has_dropped_fields = applied.is_some_and(|applied| {
            let mut pruned = live.clone();
            remove_dropped_fields(Some(&applied), &item.manifest, &mut pruned);
            pruned != *live
        });
        has_dropped_fields || !matches_manifest(&item.manifest, live)
    };
    world.read(kind, namespace, name, differs).unwrap_or(true)
}

/// Removes from an object what the manifest had when it was last applied and has lost since, as a
/// three-way merge does.
pub(crate) fn remove_dropped_fields(applied: Option<&Value>, wanted: &Value, live: &mut Value) {
    match (applied, wanted, live) {
        (Some(Value::Object(applied)), Value::Object(wanted), Value::Object(live)) => {
            live.retain(|key, _| wanted.contains_key(key) || !applied.contains_key(key));
            for (key, live) in live {
                if let Some(wanted) = wanted.get(key) {
                    remove_dropped_fields(applied.get(key), wanted, live);
                }
            }
        }
        (Some(Value::Array(applied)), Value::Array(wanted), Value::Array(live)) => {
            let same_name = |(old, new): (&Value, &Value)| old["name"] == new["name"];
            if applied.len() == wanted.len() && applied.iter().zip(wanted).all(same_name) {
                for ((applied, wanted), live) in applied.iter().zip(wanted).zip(live) {
                    remove_dropped_fields(Some(applied), wanted, live);
                }
            } else {
                live.clone_from(wanted);
            }
        }
        _ => {}
    }
}

/// Returns whether an object contains everything in a manifest. Fields added by others are ignored.
pub(crate) fn matches_manifest(wanted: &Value, live: &Value) -> bool {
    match (wanted, live) {
        (Value::Object(wanted), Value::Object(live)) => wanted.iter().all(|(key, value)| {
            value.is_null()
                || live
                    .get(key)
                    .is_some_and(|actual| matches_manifest(value, actual))
        }),
        (Value::Object(wanted), Value::Null) => wanted.is_empty(),
        (Value::Array(wanted), Value::Array(live)) => {
            wanted.len() == live.len()
                && wanted
                    .iter()
                    .zip(live)
                    .all(|(wanted, live)| matches_manifest(wanted, live))
        }
        (wanted, live) => wanted == live,
    }
}

/// The annotation with a resource's own sync options.
pub(crate) const SYNC_OPTIONS: &str = "argocd.argoproj.io/sync-options";

/// Whether an object or a manifest has a sync option of its own.
pub(crate) fn has_option(object: &Value, option: &str) -> bool {
    let options = object["metadata"]["annotations"][SYNC_OPTIONS].as_str();
    options.is_some_and(|all| all.split(',').any(|entry| entry.trim() == option))
}

/// Returns whether a fault writes the application's status.
pub(crate) fn is_scripted(world: &World, app: &Value) -> bool {
    world.fault(app).is_some()
}

/// Returns a resource name as it appears in messages, such as `deployment.apps/homer`.
pub(crate) fn qualified_name(kind: &str, name: &str) -> String {
    let group = of_kind(kind).map_or("", |kind| kind.group);
    let kind = kind.to_lowercase();
    if group.is_empty() {
        format!("{kind}/{name}")
    } else {
        format!("{kind}.{group}/{name}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_fields_that_left_the_manifest_are_removed() {
        let applied =
            json!({"pods": [{"name": "a", "pin": "x"}], "env": [{"name": "A"}, {"name": "B"}]});
        let wanted = json!({"pods": [{"name": "a"}], "env": [{"name": "B"}]});
        let mut live = applied.clone();
        live["pods"][0]["default"] = json!(1);
        remove_dropped_fields(Some(&applied), &wanted, &mut live);
        let expected = json!({"pods": [{"name": "a", "default": 1}], "env": [{"name": "B"}]});
        assert_eq!(live, expected);
    }

    #[test]
    fn added_fields_are_not_a_difference() {
        let wanted = json!({"spec": {"replicas": 1, "ports": [{"port": 80}]}});
        let live = json!({"spec": {"replicas": 1, "ports": [{"port": 80, "nodePort": 3}], "clusterIP": "x"}, "status": {}});
        assert!(matches_manifest(&wanted, &live));
        let scaled = json!({"spec": {"replicas": 2, "ports": [{"port": 80}]}});
        assert!(!matches_manifest(&wanted, &scaled));
    }
}
