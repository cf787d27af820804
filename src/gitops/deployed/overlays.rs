//! Renders the kustomizations of a directory that no other includes.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use serde_json::Value;

use crate::{
    domain::{ObjectRef, edit::FieldPath, json::name},
    gitops::{
        cache::without_schemas,
        charts::{ChartCache, Workspace},
        error::SourceError,
        helm::Chart,
        kustomize::{self, Inputs, RENDERERS},
        manifests::place_of,
        repository::{
            checkout::Checkout,
            draft::{Draft, child, parent},
        },
        source::{
            rendering::Rendering,
            target::{kind, namespace, reference, without_hash},
            traced::Traced,
        },
    },
};

/// The top-level kustomizations of a directory. Paths in its interface are relative to that
/// directory.
pub(crate) struct Overlays {
    pub(super) draft: Draft,
    /// The directory, relative to the root of its checkout.
    dir: String,
    /// The files that any kustomization uses, relative to the root.
    used: BTreeSet<String>,
    /// The directories of the charts that any kustomization renders, relative to the root.
    pub(super) charts: BTreeSet<String>,
    pub rendered: Vec<Overlay>,
    /// The kustomizations that were not rendered, or only in part, each with the reason.
    pub incomplete: Vec<(String, String)>,
}

/// A rendered kustomization.
pub(crate) struct Overlay {
    pub dir: String,
    pub objects: Vec<Value>,
    traced: Vec<Traced>,
    /// The position of each object in `traced`.
    positions: BTreeMap<ObjectRef, usize>,
}

impl Overlays {
    /// Whether a file is a kustomization, by its name.
    pub(crate) fn is_kustomization(file: &str) -> bool {
        kustomize::is_file(file)
    }

    /// Renders the kustomizations in the directories of `files`. `dir` is canonical, and need not
    /// be in a Git checkout. With `only`, just those directories are rendered. The schemas of CRDs may be left out.
    pub(crate) fn render<'a>(
        dir: &Path,
        files: impl Iterator<Item = &'a str>,
        cache: &ChartCache,
        only: Option<&BTreeSet<String>>,
    ) -> Self {
        let root = dir.ancestors().find(|root| root.join(".git").exists());
        let root = root.unwrap_or(dir);
        let mut draft = Draft::new(Checkout::at(root), None);
        draft.helm = Workspace::new(cache);
        let mut all = Self {
            draft,
            dir: dir
                .strip_prefix(root)
                .unwrap_or(dir)
                .to_string_lossy()
                .into(),
            used: BTreeSet::new(),
            charts: BTreeSet::new(),
            rendered: Vec::new(),
            incomplete: Vec::new(),
        };
        let files: Vec<String> = files.map(|file| child(&all.dir, file)).collect();
        let dirs: BTreeSet<&str> = files
            .iter()
            .map(|file| parent(file))
            .filter(|dir| {
                only.is_none_or(|only| only.iter().any(|one| all.in_checkout(one) == *dir))
            })
            .collect();
        let (mut candidates, mut included) = (Vec::new(), BTreeSet::new());
        for dir in dirs {
            let Some(file) = kustomize::file_in(&all.draft, dir) else {
                continue;
            };
            match Inputs::of(&all.draft, dir, None) {
                Ok(inputs) => {
                    all.used.extend(inputs.files.iter().cloned());
                    let charts = inputs.charts.iter();
                    let charts = charts.filter_map(|entry| Chart::of_entry(&all.draft, entry).ok());
                    all.charts.extend(charts.filter_map(Chart::own_dir));
                    included.extend(inputs.dirs.into_iter().filter(|other| other != dir));
                    if !kustomize::is_component(&all.draft, &file) {
                        candidates.push((dir, inputs.files));
                    }
                }
                // Its patches cannot be told from its resources.
                Err(err) => {
                    let below = files.iter().filter(|file| Path::new(file).starts_with(dir));
                    all.used.extend(below.cloned());
                    all.incomplete
                        .push((all.shown(dir), format!("not rendered: {err}")));
                }
            }
        }
        for (dir, files) in candidates
            .iter()
            .filter(|(dir, _)| only.is_some() || !included.contains(*dir))
        {
            if let Err(err) = all.add(dir, files) {
                all.incomplete
                    .push((all.shown(dir), format!("not rendered: {err}")));
            }
        }
        // Kustomizations that include each other have no top level.
        if all.rendered.is_empty() && all.incomplete.is_empty() && !candidates.is_empty() {
            let reason = "not rendered: the kustomizations include each other";
            all.incomplete
                .push((all.shown(candidates[0].0), reason.into()));
        }
        all
    }

    fn add(&mut self, dir: &str, files: &BTreeSet<String>) -> Result<(), SourceError> {
        let mut lean = self.draft.clone();
        for file in files {
            if let Some(text) = lean.read(file).ok().and_then(|text| without_schemas(&text)) {
                lean.store(file, text)?;
            }
        }
        let mut built = build(&lean, dir);
        // A patch may need a part of a schema.
        let is_complete = built
            .as_ref()
            .is_ok_and(|(rendering, _)| rendering.skipped.is_none());
        if !is_complete && !lean.changes.is_empty() {
            built = build(&self.draft, dir);
        }
        let (rendering, traced) = built?;
        let references = traced.iter().map(|object| reference(&object.value));
        let positions = references
            .enumerate()
            .rev()
            .map(|(at, object)| (object, at))
            .collect();
        let dir = self.shown(dir);
        if let Some(reason) = rendering.skipped {
            let reason = format!("read without {}, so only in part: {reason}", rendering.tool);
            self.incomplete.push((dir.clone(), reason));
        }
        self.rendered.push(Overlay {
            dir,
            objects: rendering.objects,
            traced,
            positions,
        });
        Ok(())
    }

    /// Whether a kustomization uses a file, as a resource, a patch or otherwise.
    pub(crate) fn uses(&self, file: &str) -> bool {
        self.used.contains(&child(&self.dir, file))
    }

    /// Returns the file and the line that decide a field of an overlay's object.
    pub(crate) fn locate(
        &self,
        dir: &str,
        object: usize,
        path: &FieldPath,
    ) -> Option<(String, usize)> {
        let overlay = self.rendered.iter().find(|overlay| overlay.dir == dir)?;
        let object = overlay.objects.get(object)?;
        let names = [Some(name(object)), without_hash(name(object))];
        let traced = names.into_iter().flatten().find_map(|name| {
            let reference = ObjectRef::new(kind(object), namespace(object), name);
            overlay.traced.get(*overlay.positions.get(&reference)?)
        });
        let Some(traced) = traced else {
            let dir = self.draft.resolve(&self.dir, dir).ok()?;
            return Some((self.shown(&kustomize::file_in(&self.draft, &dir)?), 1));
        };
        let place = place_of(&overlay.traced, traced, path);
        let file = place.file.as_ref()?;
        Some((self.shown(file), self.draft.line(file, &place)))
    }

    /// Makes a path from the directory relative to the root.
    pub(super) fn in_checkout(&self, path: &str) -> String {
        child(&self.dir, path).trim_end_matches('/').into()
    }

    /// Makes a path from the root relative to the directory.
    pub(super) fn shown(&self, path: &str) -> String {
        let bases = Path::new(&self.dir).ancestors().enumerate();
        let mut relative = bases.filter_map(|(up, base)| {
            let rest = Path::new(path).strip_prefix(base).ok()?;
            Some(format!("{}{}", "../".repeat(up), rest.display()))
        });
        let shown = relative.next().filter(|shown| !shown.is_empty());
        shown.unwrap_or_else(|| ".".into())
    }
}

/// Renders and traces a kustomization.
fn build(draft: &Draft, dir: &str) -> Result<(Rendering, Vec<Traced>), SourceError> {
    let trace = || kustomize::trace(draft, dir, None);
    let read = || Ok(trace()?.into_iter().map(|object| object.value).collect());
    let rendering = kustomize::render(draft, dir, None, &RENDERERS, read)?;
    // Without a trace, the objects are reported at the kustomization.
    Ok((rendering, trace().unwrap_or_default()))
}
