//! Answers questions about the files of a comparison.

use super::{
    app_diff::{AppDiff, Presence},
    declared,
    walk::RepoDiff,
};
use crate::{
    domain::{
        BeforeAfter, ObjectRef, Side,
        declared::{
            manifest::{destination_namespace, kind, namespace, object_of},
            repo_path::is_within,
        },
        edit::FieldPath,
        json::name,
        repo_path::parent,
    },
    gitops::{
        deployed::line_in_template,
        kustomize,
        manifests::{is_manifest_file, place_of},
        source::{
            application::AppSource,
            rendering::BuildOption,
            target::without_hash,
            traced::{Traced, read_objects},
        },
    },
};
use serde_json::Value;
use std::collections::BTreeSet;

impl RepoDiff {
    /// Returns the file and the line of a field of an Application's object. For an object that the change
    /// removes, that is where it was.
    pub(crate) fn locate(
        &self,
        app: usize,
        object: &ObjectRef,
        path: &FieldPath,
    ) -> Option<(String, usize)> {
        let diff = self.apps.get(app)?;
        let dropped = || {
            let pvc = diff
                .dropped_pvcs
                .iter()
                .find(|pvc| object_of(&pvc.manifest) == *object)?;
            Some((pvc.file.clone(), pvc.line))
        };
        [Side::After, Side::Before]
            .into_iter()
            .find_map(|side| self.locate_in(diff, side, object, path))
            .or_else(dropped)
    }

    /// Returns the place of a field of the Application itself, or else a changed file that it reads.
    pub(crate) fn locate_app(&self, app: usize, path: &FieldPath) -> Option<(String, usize)> {
        let app = self.apps.get(app)?;
        let rendered = app
            .parent
            .and_then(|parent| self.locate(parent, &object_of(app.manifest()), path));
        let declared = || {
            self.trees.iter().rev().find_map(|tree| {
                let written = || {
                    tree.applications()
                        .iter()
                        .find(|listed| {
                            listed.kind() == kind(app.manifest()) && listed.name == app.name()
                        })
                        .map(|listed| &listed.path)
                };
                let draft = tree.draft();
                let file = Some(&app.file)
                    .filter(|file| !file.is_empty())
                    .or_else(written)?;
                let objects = read_objects(&draft, file).ok()?;
                let own = objects
                    .iter()
                    .find(|object| name(&object.value) == app.name());
                Some((
                    file.clone(),
                    own.map_or(1, |own| draft.line(file, &own.manifest.join(&path.0))),
                ))
            })
        };
        let changed = || {
            let inputs = self.inputs(app);
            Some((
                self.changed
                    .iter()
                    .find(|file| inputs.iter().any(|path| is_within(path, file)))?
                    .clone(),
                1,
            ))
        };
        rendered.or_else(declared).or_else(changed)
    }

    fn inputs(&self, app: &AppDiff) -> Vec<String> {
        self.renderer(&self.trees.after).inputs(app.manifest())
    }

    fn locate_in(
        &self,
        app: &AppDiff,
        side: Side,
        object: &ObjectRef,
        path: &FieldPath,
    ) -> Option<(String, usize)> {
        let tree = match &app.earlier {
            Some(earlier) if side == Side::Before => earlier,
            _ => self.trees.get(side),
        };
        let build = app.build(side)?;
        let wanted = &object.key;
        let is_it = |kind: &str, name: &str| {
            object.kind.split('.').next() == Some(kind)
                && (wanted.name == name
                    || without_hash(name) == Some(&*wanted.name)
                    || without_hash(&wanted.name) == Some(name))
        };
        let likeness = |manifest: &Value| {
            is_it(kind(manifest), &object_of(manifest).key.name)
                .then(|| wanted.namespace == namespace(manifest))
        };
        let manifest = build
            .objects
            .iter()
            .filter(|object| likeness(object).is_some())
            .max_by_key(|object| likeness(object))?;
        if let Some((_, file)) = build
            .templates
            .iter()
            .find(|(rendered, _)| is_it(&rendered.kind, &rendered.key.name))
        {
            return Some((
                file.clone(),
                line_in_template(&tree.read(file), manifest, path),
            ));
        }
        let all: &Vec<Traced> = app.traces.get(side).get_or_init(|| {
            let renderer = self.renderer(tree);
            let app = *BeforeAfter::new(&app.old, &app.new).get(side);
            let sources = AppSource::all(app)
                .into_iter()
                .filter(|source| !source.is_reference_only());
            sources
                .filter_map(|source| renderer.open(app, &source).ok())
                .flat_map(|origin| origin.source.traced(&origin.draft))
                .collect()
        });
        let traced = all
            .iter()
            .filter(|candidate| likeness(&candidate.value).is_some())
            .max_by_key(|candidate| likeness(&candidate.value))?;
        let place = place_of(all, traced, path);
        let file = place.file.clone()?;
        let draft = self.checkouts.draft(tree.checkout.clone(), &Value::Null);
        let line = draft.line(&file, &place);
        Some((file, line))
    }

    /// Returns a path that an Application reads, and that only the working tree has.
    pub(crate) fn untracked_input(&self, app: &AppDiff) -> Option<String> {
        self.inputs(app)
            .into_iter()
            .find(|path| !self.trees.after.has(path) && self.revisions.root.join(path).exists())
    }

    /// Returns the new manifests beside a kustomization of an Application that no kustomization lists.
    pub(crate) fn unlisted_files(&self, app: &AppDiff) -> Vec<&String> {
        let base = &self.trees.before;
        let head = &self.trees.after;
        let inputs = self.inputs(app);
        let is_beside = |file: &str| {
            inputs
                .iter()
                .any(|input| kustomize::is_file(input) && parent(input) == parent(file))
        };
        let new = self.changed.iter().filter(|file| {
            is_manifest_file(file) && !inputs.contains(file) && is_beside(file) && !base.has(file)
        });
        new.filter(|file| {
            read_objects(&head.draft(), file).is_ok_and(|objects| !objects.is_empty())
        })
        .collect()
    }

    /// Returns the URL and the path of a source that names another repository, while this one has the path.
    pub(crate) fn foreign_source(&self, app: &Value) -> Option<(String, String)> {
        let is_foreign = |source: &AppSource| {
            source.chart().is_none()
                && !matches!(source.path(), "" | "." | "./")
                && !self.revisions.branch.is_in(&source.repository())
                && self.trees.after.has_directory(source.path())
        };
        AppSource::all(app)
            .into_iter()
            .find(is_foreign)
            .map(|source| (source.repository(), source.path().into()))
    }

    /// Whether a file sets a build option for Argo CD. With `is_new`, only the changed files count.
    pub(crate) fn sets_option(&self, option: BuildOption, is_new: bool) -> bool {
        let head = &self.trees.after;
        let mut files = head.search(&["buildOptions", "BuildOptions", "buildoptions"]);
        files.retain(|file| !is_new || self.changed.contains(file));
        files.iter().any(|file| option.is_in(&head.read(file)))
    }

    /// Whether a kustomization needed a build option before the change.
    pub(crate) fn used_option(&self, option: BuildOption) -> bool {
        let draft = self.trees.before.draft();
        let mut files = self
            .trees
            .before
            .files()
            .iter()
            .filter(|file| kustomize::is_file(file));
        files.any(|file| {
            let inputs = kustomize::Inputs::of(&draft, parent(file), None).unwrap_or_default();
            inputs
                .needs(&draft)
                .iter()
                .any(|(needed, _)| *needed == option)
        })
    }

    /// Returns a line of a file after the change.
    pub(crate) fn line_at(&self, (file, line): &(String, usize)) -> String {
        let text = self.trees.after.read(file);
        text.lines()
            .nth(line.saturating_sub(1))
            .unwrap_or_default()
            .into()
    }

    /// Returns the namespaces of the Applications of which [`Self::other_objects`] may lack objects.
    pub(crate) fn opaque_namespaces(&self) -> BTreeSet<String> {
        let head = &self.trees.after;
        let is_plain = |source: &AppSource| {
            let draft = head.draft();
            let has_only_files = || {
                let inputs = kustomize::Inputs::of(&draft, source.path(), None).unwrap_or_default();
                inputs.charts.is_empty() && inputs.unread.is_empty()
            };
            self.revisions.branch.has(source)
                && !source.chooses("plugin")
                && !draft.has(source.path(), "Chart.yaml")
                && has_only_files()
        };
        let reached = self.apps.iter().filter(|app| app.builds.is_some());
        let near = BTreeSet::from_iter(reached.map(|app| destination_namespace(&app.new)));
        let opaque = self.apps.iter().filter(|app| {
            app.builds.is_none()
                && near.contains(destination_namespace(&app.new))
                && !AppSource::all(&app.new).iter().all(is_plain)
        });
        opaque
            .map(|app| destination_namespace(&app.new).into())
            .collect()
    }

    /// Returns what the Applications that were not rendered deploy, as far as the files tell. Each object
    /// has the position of its Application.
    pub(crate) fn other_objects(&self) -> Vec<(usize, Value)> {
        let is_other = |app: &AppDiff| {
            app.builds.is_none() && matches!(app.presence, Presence::Live | Presence::Declared)
        };
        let others = || {
            self.apps
                .iter()
                .enumerate()
                .filter(|(_, app)| is_other(app))
        };
        let inputs: BTreeSet<String> = others().flat_map(|(_, app)| self.inputs(app)).collect();
        let all = self.trees.after.declared_in(&|file| inputs.contains(file));
        let mut objects = Vec::new();
        for (index, app) in others() {
            let dirs = AppSource::directories(&app.new);
            let own = all
                .iter()
                .filter(|object| object.trail.first().is_some_and(|dir| dirs.contains(dir)));
            objects.extend(own.map(|object| (index, declared::placed(object))));
        }
        objects
    }
}
