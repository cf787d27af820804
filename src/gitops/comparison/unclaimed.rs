//! The changed files that no Application renders, and the kustomizations that read them.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{
    app_diff::{AppDiff, DroppedPvc, Presence},
    declared,
    render::is_among,
    running::written_pvcs,
    sets,
    tree::Tree,
    walk::RepoDiff,
};
use crate::{
    domain::{
        BeforeAfter, ObjectRef, Side,
        declared::manifest::{kind, object_of},
        json::name,
        repo_path::{file_name, parent},
    },
    gitops::{
        kustomize::{self, Inputs},
        manifests::is_manifest_file,
        repository::draft::child,
        source::{application::AppSource, defects::Defect, traced::read_objects},
    },
};

/// Returns the kustomizations that read a changed file, each with whether another includes it.
pub(super) fn kustomizations_reading(tree: &Tree, changed: &[String]) -> BTreeMap<String, bool> {
    let draft = tree.draft();
    let candidates = tree.kustomizations_reaching(changed.iter());
    let files = candidates.iter();
    let named: Vec<(&str, Vec<String>)> = files
        .map(|file| {
            (
                parent(file),
                Vec::from_iter(Inputs::direct(&draft, parent(file))),
            )
        })
        .collect();
    let reads_changed = |(dir, paths): &&(&str, Vec<String>)| {
        let own: Vec<String> = paths
            .iter()
            .filter(|path| kustomize::file_in(&draft, path).is_none())
            .cloned()
            .collect();
        changed
            .iter()
            .any(|file| is_among(&own, file) || kustomize::is_file(file) && parent(file) == *dir)
    };
    let mut pending: Vec<&str> = named
        .iter()
        .filter(reads_changed)
        .map(|(dir, _)| *dir)
        .collect();
    let mut found = BTreeMap::new();
    while let Some(dir) = pending.pop() {
        if found.contains_key(dir) {
            continue;
        }
        let including: Vec<&str> = named
            .iter()
            .filter(|(_, paths)| paths.iter().any(|path| path == dir))
            .map(|(other, _)| *other)
            .collect();
        found.insert(dir.to_owned(), !including.is_empty());
        pending.extend(including);
    }
    found.retain(|dir, _| {
        kustomize::file_in(&draft, dir).is_some_and(|file| !kustomize::is_component(&draft, &file))
    });
    found
}

/// Whether a file is a manifest, or is there to render some.
fn is_for_manifests(tree: &Tree, file: &str) -> bool {
    let name = file_name(file);
    let in_chart = || {
        let mut dirs = file
            .match_indices('/')
            .map(|(end, _)| &file[..end])
            .chain([""]);
        dirs.any(|dir| tree.has(&child(dir, "Chart.yaml")))
    };
    let has_object = || {
        let text = tree.read(file);
        text.contains("apiVersion") && text.contains("kind")
    };
    let is_submodule = tree.has_directory(file) && tree.files().contains(file);
    tree.has(file)
        && (is_submodule
            || kustomize::is_file(file)
            || [".jsonnet", ".libsonnet"]
                .iter()
                .any(|end| name.ends_with(end))
            || name.ends_with(".tpl") && in_chart()
            || is_manifest_file(file) && (name.contains("values") || in_chart() || has_object()))
}

/// Returns the objects with data in a file. In a template, only its PVCs are found.
fn volumes_in(tree: &Tree, file: &str, has_data: fn(&Value) -> bool) -> Vec<DroppedPvc> {
    let draft = tree.draft();
    let text = tree.read(file);
    let objects = read_objects(&draft, file).ok();
    let Some(objects) = objects.filter(|objects| !objects.is_empty() && !text.contains("name: {{"))
    else {
        return written_pvcs(file, &text, "");
    };
    let volumes = objects.into_iter().filter(|object| has_data(&object.value));
    let written = volumes.map(|object| DroppedPvc {
        line: draft.line(file, &object.manifest),
        manifest: object.value,
        file: file.into(),
    });
    written.collect()
}

impl RepoDiff {
    /// Returns the objects with data that leave their directory, in the files that no build accounts for.
    pub(crate) fn unrendered_removals(&self, has_data: fn(&Value) -> bool) -> Vec<DroppedPvc> {
        let is_accounted = |app: &&AppDiff| {
            app.cannot_sync()
                || !app.new.is_null()
                    && app.is_fully_rendered(Side::Before)
                    && app.is_fully_rendered(Side::After)
        };
        let accounted = self.apps.iter().filter(is_accounted);
        let claimed: BTreeSet<&String> = accounted.flat_map(|app| self.claimed_by(app)).collect();
        let volumes = |tree: &Tree| -> Vec<DroppedPvc> {
            let files = self.changed.iter();
            files
                .filter(|file| !claimed.contains(file) && is_manifest_file(file) && tree.has(file))
                .filter(|file| !self.trees.after.hides(file))
                .flat_map(|file| volumes_in(tree, file, has_data))
                .collect()
        };
        let before = volumes(&self.trees.before);
        if before.is_empty() {
            return before;
        }
        let after = volumes(&self.trees.after);
        let remains = |volume: &DroppedPvc| {
            let beside = |all: &[DroppedPvc]| -> Vec<ObjectRef> {
                let near = all
                    .iter()
                    .filter(|pvc| parent(&pvc.file) == parent(&volume.file));
                near.map(|pvc| object_of(&pvc.manifest)).collect()
            };
            let remaining = beside(&after);
            // A name that is a template may only have been written in another way.
            remaining.contains(&object_of(&volume.manifest))
                || name(&volume.manifest).contains("{{") && remaining.len() >= beside(&before).len()
                || self.still_renders(volume)
        };
        before.iter().filter(|pvc| !remains(pvc)).cloned().collect()
    }

    /// Whether an Application that has read a file still has its object, as when that file was a patch.
    fn still_renders(&self, volume: &DroppedPvc) -> bool {
        let is_it = |object: &Value| {
            (kind(object), name(object)) == (kind(&volume.manifest), name(&volume.manifest))
        };
        self.apps.iter().any(|app| {
            app.build(Side::After)
                .is_some_and(|after| after.objects.iter().any(is_it))
                && self.claimed_by(app).contains(&volume.file)
        })
    }

    /// Returns the changed files that an Application's builds account for.
    pub(super) fn claimed_by(&self, app: &AppDiff) -> BTreeSet<&String> {
        let mut paths = app.declared_in.clone();
        paths.push(app.file.clone());
        let Some(builds) = &app.builds else {
            if app.is_set() && sets::reads(&app.new, &self.revisions.branch) {
                paths.extend(sets::inputs(&app.new, &self.trees.after));
            }
            return self
                .changed
                .iter()
                .filter(|file| paths.contains(file))
                .collect();
        };
        let mut unrendered = Vec::new();
        for ((tree, manifest), built) in self
            .trees
            .iter()
            .zip([&app.old, &app.new])
            .zip(builds.iter())
        {
            let inputs = if app.is_set() {
                sets::inputs(manifest, tree)
            } else {
                self.renderer(tree).inputs(manifest)
            };
            // The report says that it fails or was not rendered, which covers all its files.
            if app.was_broken
                || !built
                    .as_ref()
                    .is_ok_and(|build| build.approximation.is_none())
            {
                unrendered.extend(inputs.iter().cloned());
            }
            paths.extend(inputs);
        }
        // These files go with their Application.
        if app.new.is_null() {
            unrendered.extend(AppSource::directories(&app.old));
        }
        self.changed
            .iter()
            .filter(|file| paths.contains(file) || is_among(&unrendered, file))
            .collect()
    }

    /// Returns the changed manifests that no known Application renders.
    pub(crate) fn unclaimed(&self) -> Vec<&String> {
        let claimed = |is_directory: bool| -> BTreeSet<&String> {
            let apps = self
                .apps
                .iter()
                .filter(|app| (app.presence == Presence::Directory) == is_directory);
            apps.flat_map(|app| self.claimed_by(app)).collect()
        };
        let by_applications = claimed(false);
        let by_kustomizations = claimed(true);
        let others = self
            .changed
            .iter()
            .filter(|file| !by_applications.contains(file));
        others
            .filter(|file| {
                by_kustomizations.contains(file) && !file.ends_with(".md")
                    || self.trees.iter().any(|tree| is_for_manifests(tree, file))
            })
            .collect()
    }

    /// Returns the files that may be meant to declare the Application of an unclaimed file.
    pub(crate) fn mistyped_applications(&self) -> Vec<Defect> {
        declared::mistyped(&self.trees.after)
    }

    /// Adds the kustomizations that read a changed file, and that no Application is going to build.
    pub(super) fn add_kustomizations(&mut self, with_bases: bool) {
        if self.changed.iter().all(|file| file.ends_with(".md")) {
            return;
        }
        let BeforeAfter {
            before: base,
            after: head,
        } = &self.trees;
        let branch = &self.revisions.branch;
        let followers = self.apps.iter().filter(|app| {
            AppSource::all(&app.new)
                .iter()
                .any(|source| branch.has(source))
        });
        let existed = |dir: &str| kustomize::file_in(&base.draft(), dir).is_some();
        let mut named = BTreeSet::new();
        for app in followers {
            let mut dirs = AppSource::directories(&app.new);
            // A plugin may create files first, so only a kustomization that built without it can be judged.
            if self.has_undeclared_plugin(&app.new) {
                dirs.retain(|dir| !existed(dir));
            }
            named.extend(dirs);
        }
        let mut added = Vec::new();
        for (dir, is_included) in kustomizations_reading(head, &self.changed) {
            if !named.contains(&dir) && (with_bases || !is_included) {
                let mut app = declared::for_directory(&dir, branch);
                if existed(&dir) {
                    app.old = app.new.clone();
                }
                added.push(app);
            }
        }
        self.apps.extend(added);
    }

    /// Whether a kustomization is new and lies apart from all that the Applications read, as a template does.
    pub(crate) fn is_set_apart(&self, app: &AppDiff) -> bool {
        let parents = |app: &AppDiff| -> Vec<String> {
            let dirs = AppSource::directories(app.manifest()).into_iter();
            dirs.map(|dir| parent(&dir).into()).collect()
        };
        let known = self
            .apps
            .iter()
            .filter(|one| one.presence != Presence::Directory);
        let deployed = BTreeSet::from_iter(known.flat_map(parents));
        app.presence == Presence::Directory
            && app.old.is_null()
            && !deployed.is_empty()
            && parents(app).iter().all(|dir| !deployed.contains(dir))
    }

    fn has_undeclared_plugin(&self, app: &Value) -> bool {
        AppSource::all(app).iter().any(|source| {
            let declared = self.checkouts.plugin_of(source);
            source.spec["plugin"].is_object() && declared.is_none_or(|plugin| plugin.tool.is_none())
        })
    }

    /// Drops the results of the kustomizations that build, and whose changed files Applications render too.
    pub(crate) fn forget_covered_kustomizations(&mut self) {
        if self
            .apps
            .iter()
            .all(|app| app.presence != Presence::Directory)
        {
            return;
        }
        let unclaimed = self.unclaimed();
        let is_covered = |app: &AppDiff| {
            app.presence == Presence::Directory
                && app.new_failure().is_none()
                && self
                    .claimed_by(app)
                    .iter()
                    .all(|file| !unclaimed.contains(file))
        };
        let covered: Vec<usize> = (0..self.apps.len())
            .filter(|at| is_covered(&self.apps[*at]))
            .collect();
        for at in covered {
            self.apps[at].builds = None;
        }
    }
}
