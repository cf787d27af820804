//! Passes a change on from an Application or an ApplicationSet to the Applications that it renders.

use itertools::Itertools;
use serde_json::Value;

use super::{
    app_diff::{AppDiff, Presence, UNEXPANDED, doubt},
    sets,
    walk::RepoDiff,
};
use crate::{
    domain::{
        Side,
        declared::manifest::{is_application, kind, namespace},
        edit::{EditOp, FieldEdit, FieldPath},
        fate::{Desired, Fate, ObjectOptions, fate_under},
        installation::Release,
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
        fate: Fate,
    },
}

impl ChildChange {
    /// Returns the manifest that the parent rendered before the change, or null.
    const fn old(&self) -> &Value {
        match self {
            Self::Applies { old, .. } | Self::Drops { old, .. } => old,
        }
    }

    /// Returns the latest manifest.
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

fn changes(parent: &AppDiff, argocd: Option<Release>) -> Vec<ChildChange> {
    let Some(after) = parent.build(Side::After) else {
        return Vec::new();
    };
    let before = parent
        .build(Side::Before)
        .map_or(&[][..], |build| &build.objects);
    let policies = parent.policies(argocd);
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
        let fate = fate_under(&policies, Some(&options(old)), desired);
        if fate.is_deletion() || new.is_none() {
            changes.push(ChildChange::Drops {
                old: old.clone(),
                fate,
            });
        }
    }
    // An ApplicationSet updates none of the Applications that share a name.
    let repeated = parent.repeated_names(Side::After);
    for new in applications(&after.objects).filter(|new| !repeated.contains(&name(new))) {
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

impl AppDiff {
    /// Returns the names that an ApplicationSet gives to several Applications.
    pub(crate) fn repeated_names(&self, side: Side) -> Vec<&str> {
        if !self.is_set() {
            return Vec::new();
        }
        let build = self.build(side);
        let all = applications(build.map_or(&[], |build| &build.objects));
        all.filter(|app| doubt(app).is_none())
            .map(name)
            .duplicates()
            .collect()
    }

    /// Makes it the child of the Application at `parent`, which rendered it as `old` before the change.
    fn attach_to(&mut self, parent: usize, presence: Presence, old: &Value) {
        // The cluster's manifest is the best evidence of what runs, and the parent's is the next best.
        // An Application that no parent led to did not run, even if its file was there.
        let parent_knows_best = !old.is_null() || self.presence == Presence::Unlisted;
        if presence != Presence::Live && parent_knows_best {
            self.old = old.clone();
        }
        self.parent = Some(parent);
        self.presence = presence;
    }

    /// Takes over the change from `old` to `new`, which are its manifests as its parent renders them.
    fn apply(&mut self, old: &Value, new: &Value) {
        let is_partly_known = doubt(new).is_some() && !self.old.is_null();
        self.has_unknown_change = is_partly_known && old[UNEXPANDED] != new[UNEXPANDED];
        self.new = if is_partly_known && self.presence == Presence::Live {
            // The live manifest has the values that could not be expanded here.
            changed_live(&self.old, old, new).unwrap_or_else(|| new.clone())
        } else {
            new.clone()
        };
        if let Some(status) = self.old.get("status") {
            self.new["status"] = status.clone();
        }
    }
}

impl RepoDiff {
    /// Returns the positions of the Applications that have to be rendered again.
    pub(super) fn update_children(&mut self, parent: usize) -> Vec<usize> {
        if self.apps[parent].presence == Presence::Directory {
            return Vec::new();
        }
        let mut pending = Vec::new();
        for change in changes(&self.apps[parent], self.checkouts.argocd_version) {
            for at in self.find_or_add(parent, &change) {
                let state = |app: &AppDiff| {
                    (
                        app.old["spec"].clone(),
                        app.new["spec"].clone(),
                        app.is_deleted,
                        app.may_be_deleted,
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
        let old = change.old();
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

    /// Passes the change of a parent on to one of its Applications. Both are positions in `apps`.
    fn update_child(&mut self, parent: usize, child: usize, change: &ChildChange) {
        let presence = self.apps[parent].presence;
        self.apps[child].attach_to(parent, presence, change.old());
        match change {
            ChildChange::Applies { old, new } => self.apps[child].apply(old, new),
            ChildChange::Drops { old, fate } => self.drop_child(child, old, *fate),
        }
    }

    /// Records that a parent has stopped rendering `manifest`, or deletes its Application.
    fn drop_child(&mut self, child: usize, manifest: &Value, fate: Fate) {
        let is_deleted = fate.is_deletion();
        self.apps[child].is_deleted = is_deleted;
        self.apps[child].may_be_deleted = fate == Fate::Unknown;
        if self.is_rendered(manifest) {
            // It has moved to another parent, or its own creates it again.
            return;
        }
        let child = &mut self.apps[child];
        let has_sources = AppSource::directories(&child.old)
            .iter()
            .all(|dir| self.trees.after.has_directory(dir));
        // An Application that is left behind goes on syncing.
        child.new = if !is_deleted && has_sources {
            child.old.clone()
        } else {
            Value::Null
        };
    }

    /// Whether any Application renders an object after the change.
    fn is_rendered(&self, object: &Value) -> bool {
        let builds = self.apps.iter().filter_map(|app| app.build(Side::After));
        builds
            .flat_map(|build| &build.objects)
            .any(|other| is_same_object(object, other))
    }
}
