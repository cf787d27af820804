//! Passes a change on from an Application or an ApplicationSet to the Applications that it renders.

use serde_json::Value;

use super::{
    app_diff::{AppDiff, Presence, UNEXPANDED, doubt},
    sets,
    walk::RepoDiff,
};
use crate::{
    domain::{
        declared::manifest::{is_application, kind, namespace},
        edit::{EditOp, FieldEdit, FieldPath},
        fate::{Desired, ObjectOptions, fate_under},
        json::{items, name},
    },
    gitops::{patch::verify::is_same_object, source::application::AppSource},
};

/// What a parent does to one of its Applications.
enum ChildChange {
    /// `old` is null if the parent did not have it.
    Applies {
        old: Value,
        new: Value,
    },
    Drops {
        old: Value,
        is_deleted: bool,
    },
}

impl ChildChange {
    const fn manifest(&self) -> &Value {
        match self {
            Self::Applies { new: manifest, .. } | Self::Drops { old: manifest, .. } => manifest,
        }
    }
}

fn applications(objects: &[Value]) -> impl Iterator<Item = &Value> {
    objects
        .iter()
        .filter(|object| is_application(object) && !name(object).is_empty())
}

/// Whether Argo CD has yet to apply an earlier change to a child.
fn is_behind(parent: &Value, child: &Value) -> bool {
    items(&parent["status"]["resources"])
        .iter()
        .any(|resource| {
            resource["kind"] == kind(child)
                && resource["name"] == name(child)
                && resource["status"] == "OutOfSync"
        })
}

fn changes(parent: &AppDiff) -> Vec<ChildChange> {
    let Some([before, Ok(after)]) = &parent.builds else {
        return Vec::new();
    };
    let before = before.as_ref().map_or(&[][..], |build| &build.objects);
    let policies = parent.policies();
    let mut changes = Vec::new();
    for old in applications(before) {
        let new = applications(&after.objects).find(|new| is_same_object(old, new));
        // An ApplicationSet pays no heed to the annotations of its Applications.
        let options = |manifest| {
            if parent.is_set() {
                ObjectOptions::default()
            } else {
                ObjectOptions::from_manifest(manifest)
            }
        };
        let manifest = new.map(options);
        let desired = match &manifest {
            Some(manifest) => Desired::Same(manifest),
            None if parent.shows_removal(old) => Desired::Removed,
            None => continue,
        };
        let is_deleted = fate_under(&policies, Some(&options(old)), desired).is_deletion();
        if is_deleted || new.is_none() {
            changes.push(ChildChange::Drops {
                old: old.clone(),
                is_deleted,
            });
        }
    }
    for new in applications(&after.objects) {
        let old = applications(before)
            .find(|old| is_same_object(old, new))
            .cloned()
            .unwrap_or_default();
        if old["spec"] != new["spec"]
            || old[UNEXPANDED] != new[UNEXPANDED]
            || is_behind(&parent.old, new)
        {
            changes.push(ChildChange::Applies {
                old,
                new: new.clone(),
            });
        }
    }
    changes
}

/// Makes the change between two manifests that were not expanded in full to the live one.
fn changed_live(live: &Value, old: &Value, new: &Value) -> Option<Value> {
    let spec = FieldPath::of(&["spec"]);
    let mut edits = Vec::new();
    differences(&spec, &old["spec"], &new["spec"], &mut edits);
    let mut changed = live.clone();
    edits
        .iter()
        .try_for_each(|edit| edit.apply(&mut changed))
        .ok()?;
    Some(changed)
}

fn differences(path: &FieldPath, old: &Value, new: &Value, edits: &mut Vec<FieldEdit>) {
    let mut add = |path, op| edits.push(FieldEdit { path, op });
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            for key in old.keys().filter(|key| !new.contains_key(*key)) {
                add(path.clone().keys(&[key]), EditOp::Remove);
            }
            for (key, value) in new {
                differences(
                    &path.clone().keys(&[key]),
                    old.get(key).unwrap_or_default(),
                    value,
                    edits,
                );
            }
        }
        (old, new) if old != new => add(path.clone(), EditOp::Set(new.clone())),
        _ => {}
    }
}

impl RepoDiff {
    /// Returns the positions of the Applications that have to be rendered again.
    pub(super) fn update_children(&mut self, parent: usize) -> Vec<usize> {
        if self.apps[parent].presence == Presence::Directory {
            return Vec::new();
        }
        let mut pending = Vec::new();
        for change in changes(&self.apps[parent]) {
            for at in self.find_or_add(parent, &change) {
                let state = |app: &AppDiff| {
                    (
                        app.old["spec"].clone(),
                        app.new["spec"].clone(),
                        app.is_deleted,
                        app.has_unknown_change,
                    )
                };
                let known = state(&self.apps[at]);
                self.update_child(parent, at, &change);
                if state(&self.apps[at]) != known {
                    pending.push(at);
                }
            }
        }
        pending
    }

    /// Returns the Applications that a manifest stands for. A generator that was not run can make several of one.
    fn find_or_add(&mut self, parent: usize, change: &ChildChange) -> Vec<usize> {
        let parent = &self.apps[parent];
        let wanted = change.manifest();
        let is_live = parent.presence == Presence::Live;
        let alike = self.apps.iter().enumerate().filter(|(_, app)| {
            (app.presence == Presence::Live) == is_live && kind(app.manifest()) == kind(wanted)
        });
        if is_live && sets::is_named_by_path(wanted) {
            let generated = alike.clone().filter(|(_, app)| {
                items(&app.old["metadata"]["ownerReferences"])
                    .iter()
                    .any(|owner| owner["name"] == parent.name())
                    && AppSource::directories(&app.old) == AppSource::directories(wanted)
            });
            let found: Vec<usize> = generated.map(|(at, _)| at).collect();
            if !found.is_empty() {
                return found;
            }
        }
        let old = match change {
            ChildChange::Applies { old, .. } | ChildChange::Drops { old, .. } => old,
        };
        // The overlays of several clusters may use one name.
        let best = alike
            .filter(|(_, app)| {
                app.name() == name(wanted)
                    && ["", namespace(wanted)].contains(&namespace(app.manifest()))
            })
            .max_by_key(|(_, app)| {
                (
                    app.old["spec"] == old["spec"],
                    app.new["spec"] == wanted["spec"],
                )
            });
        match (best, change) {
            (Some((at, _)), _) => vec![at],
            // What was never created is not deleted.
            (None, ChildChange::Drops { .. }) if is_live => Vec::new(),
            (None, _) => {
                self.apps.push(AppDiff::default());
                vec![self.apps.len() - 1]
            }
        }
    }

    fn update_child(&mut self, parent: usize, at: usize, change: &ChildChange) {
        let presence = self.apps[parent].presence;
        let is_still_rendered = self.is_rendered(change.manifest());
        let child = &mut self.apps[at];
        let (ChildChange::Applies { old, .. } | ChildChange::Drops { old, .. }) = change;
        if presence != Presence::Live && (!old.is_null() || child.presence == Presence::Unlisted) {
            child.old = old.clone();
        }
        child.parent = Some(parent);
        child.presence = presence;
        match change {
            ChildChange::Applies { old, new } => {
                let is_unexpanded = doubt(new).is_some() && !child.old.is_null();
                let exact = if is_unexpanded && presence == Presence::Live {
                    changed_live(&child.old, old, new)
                } else {
                    None
                };
                child.has_unknown_change = is_unexpanded && old[UNEXPANDED] != new[UNEXPANDED];
                child.new = exact.unwrap_or_else(|| new.clone());
                if let Some(status) = child.old.get("status") {
                    child.new["status"] = status.clone();
                }
            }
            ChildChange::Drops { is_deleted, .. } => {
                child.is_deleted = *is_deleted;
                // One that is left behind goes on syncing.
                let goes_on = !is_deleted
                    && AppSource::directories(&child.old)
                        .iter()
                        .all(|dir| self.trees[1].has_directory(dir));
                if !is_still_rendered {
                    child.new = if goes_on {
                        child.old.clone()
                    } else {
                        Value::Null
                    };
                }
            }
        }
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
}
