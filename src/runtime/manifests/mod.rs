//! Reads a `--dump` path that holds manifests that were never applied, such as a Git checkout.

mod charts;
mod checkouts;
mod manifest;
mod policy;
pub(crate) mod whole;

use std::{
    cell::OnceCell,
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

use serde_json::Value;

use super::dump_input::with_progress;
use crate::{
    config::chart_cache,
    domain::{edit::FieldPath, fate::is_skipped},
    gitops::{
        CacheMode, ChartCache, Checkouts, Defect, Overlays, comparison::DeployedPaths,
        header_defect, mistyped_in, without_schemas,
    },
    inventory::Inventory,
    sources::{
        config_data::SecretAccess,
        dump::{self, Dump, DumpError, DumpProgress, Skipped},
    },
    yaml::{self, edit::Lines},
};
use charts::{ChartDir, Rendered};
use manifest::{Manifest, Renderer};

pub(crate) use checkouts::checkouts_of;
pub(crate) use policy::{Located, Source, judge_all};

/// The manifests of a checkout.
pub(crate) struct Manifests {
    root: PathBuf,
    /// The JSON and YAML files, by their path from the root.
    texts: BTreeMap<String, String>,
    /// The index of each file with plain manifests, which is built for its first finding.
    lines: BTreeMap<String, OnceCell<Lines>>,
    overlays: Option<Overlays>,
    charts: Vec<ChartDir>,
    releases: Vec<Rendered>,
    all: Vec<Manifest>,
    /// What could not be read or rendered.
    skipped: Vec<Skipped>,
    /// The files, kustomizations and charts that no Application deploys.
    undeployed: BTreeSet<String>,
    /// The files that are not valid manifests. A patch need not be one.
    defects: Vec<Defect>,
}

/// Reads a dump. If it is a checkout, its objects are the rendered manifests.
pub(crate) fn read_dump(
    path: &Path,
    secrets: &SecretAccess,
    charts: CacheMode,
) -> Result<(Dump, Option<Manifests>), DumpError> {
    with_progress(path, |progress| {
        read_watched(path, progress, secrets, charts)
    })
}

fn read_watched(
    path: &Path,
    progress: &DumpProgress,
    secrets: &SecretAccess,
    charts: CacheMode,
) -> Result<(Dump, Option<Manifests>), DumpError> {
    let read = match dump::read_watched(path, progress, secrets) {
        // Looking for manifests would run into the same limit.
        Err(err) if progress.is_over_limit() => return Err(err),
        read => read,
    };
    let is_cluster = read.as_ref().is_ok_and(|dump| has_state(&dump.inventory));
    let Some(mut manifests) = (!is_cluster)
        .then(|| Manifests::read(path, charts))
        .flatten()
    else {
        return Ok((read?, None));
    };
    if let Ok(dump) = &read {
        manifests.add_unreadable(&dump.skipped);
    }
    let mut dump = dump::of_manifests(path, manifests.all.iter().map(Manifest::with_file));
    dump.skipped.extend(manifests.skipped.iter().cloned());
    Ok((dump.summarized(), Some(manifests)))
}

/// Whether a dump clearly comes from running systems, which saves reading a large one twice.
fn has_state(inventory: &Inventory) -> bool {
    inventory.pods.iter().any(|pod| !pod.meta.uid.is_empty())
        || inventory
            .nodes
            .iter()
            .any(|node| !node.conditions.is_empty())
        || !inventory.events.is_empty()
        || !inventory.proxmox.is_empty()
}

impl Manifests {
    /// Returns `None` if the path cannot be read, or its objects come from a cluster.
    pub(crate) fn read(path: &Path, mode: CacheMode) -> Option<Self> {
        let mut texts = BTreeMap::new();
        let skipped = dump::texts(path, &mut |name, text| {
            let text = without_schemas(text).unwrap_or_else(|| text.to_owned());
            texts.insert(name.to_owned(), text);
        })
        .ok()?;
        let mut checkout = Self {
            root: path.into(),
            texts,
            lines: BTreeMap::new(),
            overlays: None,
            charts: Vec::new(),
            releases: Vec::new(),
            all: Vec::new(),
            skipped,
            undeployed: BTreeSet::new(),
            defects: Vec::new(),
        };
        checkout.take_charts();
        let has_charts = !checkout.charts.is_empty();
        let is_kustomized = checkout
            .texts
            .keys()
            .any(|file| Overlays::is_kustomization(file));
        checkout.parse_files();
        // A repository often has a few manifests that were exported from a cluster.
        let applied = checkout
            .all
            .iter()
            .filter(|manifest| manifest.was_applied())
            .count();
        let is_checkout = match (applied, checkout.all.len()) {
            (0, all) => all > 0 || !checkout.defects.is_empty() || has_charts || is_kustomized,
            (applied, all) => {
                applied * 2 < all && (has_charts || is_kustomized || path.join(".git").exists())
            }
        };
        if !is_checkout {
            return None;
        }
        checkout.render(is_kustomized, mode);
        checkout.all.retain(|manifest| !is_skipped(&manifest.value));
        for Defect {
            file,
            line,
            message,
        } in std::mem::take(&mut checkout.defects)
        {
            checkout.skip(&file, format!("line {line}: {message}"));
        }
        checkout.default_namespaces();
        Some(checkout)
    }

    fn skip(&mut self, file: &str, reason: String) {
        let file = if file.is_empty() { "." } else { file }.into();
        self.skipped.push(Skipped { file, why: reason });
    }

    /// Adds the files that only the dump reader can tell are broken: those that are not text, and
    /// lists that were cut off. It also fails on patches and templates, which are not broken.
    fn add_unreadable(&mut self, skipped: &[Skipped]) {
        let is_new = |entry: &&Skipped| {
            let mut known = self.skipped.iter();
            let text = self.texts.get(&entry.file);
            text.is_none_or(|text| text.lines().any(|line| line.starts_with("items:")))
                && !self.charts.iter().any(|chart| chart.owns(&entry.file))
                && !known.any(|known| {
                    known.file == "." || Path::new(&entry.file).starts_with(&known.file)
                })
        };
        let unreadable: Vec<Skipped> = skipped.iter().filter(is_new).cloned().collect();
        self.skipped.extend(unreadable);
    }

    fn parse_files(&mut self) {
        for (file, text) in &self.texts {
            // Other programs' files need not be valid YAML.
            if Overlays::is_kustomization(file) {
                continue;
            }
            // The reader of dumps leaves out the parts of a file that it does not take for manifests.
            let path = if self.root.is_dir() {
                self.root.join(file)
            } else {
                self.root.clone()
            };
            let is_manifest = path.is_file()
                && path
                    .extension()
                    .is_some_and(|end| end == "yaml" || end == "yml");
            let written = if is_manifest {
                std::fs::read_to_string(path).unwrap_or_default()
            } else {
                String::new()
            };
            let defect = mistyped_in(file, &without_schemas(&written).unwrap_or(written))
                .filter(|_| !text.contains("{{"));
            self.defects.extend(defect.clone());
            if !text.contains("apiVersion") {
                continue;
            }
            match yaml::edit::documents(text) {
                Ok(documents) => {
                    self.all.extend(Manifest::all_in(file, &documents));
                    self.lines.insert(file.clone(), OnceCell::new());
                }
                Err(_) if defect.is_some() => {}
                Err(err) => self.skipped.push(Skipped {
                    file: file.clone(),
                    why: match text.contains("{{") {
                        true => "a template, which is not rendered".into(),
                        false => err.to_string(),
                    },
                }),
            }
        }
    }

    /// Replaces the files that kustomizations use with what they render, and adds the charts.
    fn render(&mut self, is_kustomized: bool, mode: CacheMode) {
        let Some(dir) = self.root.canonicalize().ok().filter(|dir| dir.is_dir()) else {
            if is_kustomized {
                self.all.clear();
                self.skip("", "kustomizations are rendered only in a directory".into());
            }
            let charts = self.charts.iter().map(|chart| chart.path.clone());
            for chart in charts.collect::<Vec<_>>() {
                self.skip(
                    &chart,
                    "a Helm chart, which is rendered only in a directory".into(),
                );
            }
            return;
        };
        let cache = ChartCache {
            dir: chart_cache(),
            mode,
            run: None,
        };
        let deployed = DeployedPaths::of(
            &dir,
            &Checkouts {
                charts: cache.clone(),
                ..Checkouts::default()
            },
        );
        let overlays = Overlays::render(
            &dir,
            self.texts.keys().map(String::as_str),
            &cache,
            deployed.as_ref().map(|paths| &paths.sources),
        );
        if let Some(deployed) = &deployed {
            self.keep_deployed(deployed);
        }
        self.all.retain(|manifest| !overlays.uses(&manifest.file));
        // What kustomize has taken is a patch, or is in its output.
        let rendered: Vec<String> = overlays
            .rendered
            .iter()
            .flat_map(|overlay| &overlay.objects)
            .filter_map(|object| Some(header_defect(object)?.1))
            .collect();
        self.defects.retain(|defect| {
            !overlays.uses(&defect.file)
                || !overlays.incomplete.is_empty()
                || rendered.contains(&defect.message)
        });
        for overlay in &overlays.rendered {
            let objects = Manifest::all_in(&overlay.dir, &overlay.objects).into_iter();
            self.all.extend(objects.map(|manifest| Manifest {
                renderer: Some(Renderer::Kustomization),
                ..manifest
            }));
        }
        for (dir, reason) in &overlays.incomplete {
            self.skip(dir, reason.clone());
        }
        self.render_charts(&overlays, deployed.as_ref());
        self.overlays = Some(overlays);
    }

    fn keep_deployed(&mut self, deployed: &DeployedPaths) {
        let unused = self
            .all
            .extract_if(.., |manifest| !deployed.files.contains(&manifest.file));
        self.undeployed.extend(unused.map(|manifest| manifest.file));
        let unused = self.skipped.extract_if(.., |skipped| {
            self.texts.contains_key(&skipped.file) && !deployed.files.contains(&skipped.file)
        });
        self.undeployed.extend(unused.map(|skipped| skipped.file));
        let unused = self
            .defects
            .extract_if(.., |defect| !deployed.files.contains(&defect.file));
        self.undeployed.extend(unused.map(|defect| defect.file));
    }

    pub(crate) fn undeployed(&self) -> Vec<String> {
        self.undeployed.iter().cloned().collect()
    }

    /// Gives manifests without a namespace that of the Application with the closest path.
    fn default_namespaces(&mut self) {
        let mut destinations = Vec::new();
        for app in self
            .all
            .iter()
            .filter(|manifest| manifest.text("/kind") == "Application")
        {
            let spec = &app.value["spec"];
            let sources = spec["sources"].as_array().into_iter().flatten();
            let paths = sources
                .chain([&spec["source"]])
                .map(|source| &source["path"]);
            let namespace = app.text("/spec/destination/namespace");
            for path in paths
                .filter_map(Value::as_str)
                .filter(|_| !namespace.is_empty())
            {
                let path = Path::new(path);
                destinations.push((
                    path.strip_prefix(".").unwrap_or(path).to_owned(),
                    namespace.to_owned(),
                ));
            }
        }
        for manifest in &mut self.all {
            let above = destinations
                .iter()
                .filter(|(path, _)| Path::new(&manifest.file).starts_with(path));
            let closest = above.max_by_key(|(path, _)| path.components().count());
            manifest.default_namespace(closest.map_or("default", |(_, namespace)| namespace));
        }
    }

    /// Returns the place that decides a field of a manifest.
    fn locate(&self, manifest: &Manifest, path: FieldPath) -> Option<Source> {
        let (own, document) = (&manifest.file, manifest.document);
        let (file, line) = match manifest.renderer {
            None => {
                let text = self.texts.get(own)?;
                let lines = self.lines.get(own)?.get_or_init(|| Lines::of(text));
                (
                    own.clone(),
                    lines.line(document, &manifest.in_document(path)),
                )
            }
            Some(Renderer::Kustomization) => {
                self.overlays.as_ref()?.locate(own, document, &path)?
            }
            Some(Renderer::Chart(at)) => {
                let Rendered {
                    release,
                    application,
                } = self.releases.get(at)?;
                let in_application = || {
                    let application = self.all.get((*application)?)?;
                    let source = self.locate(application, FieldPath::of(&["spec", "source"]))?;
                    Some((source.file, source.line))
                };
                let in_chart = release.locate(self.overlays.as_ref()?, document, &path);
                in_chart.or_else(in_application)?
            }
        };
        let is_chart = matches!(manifest.renderer, Some(Renderer::Chart(_)));
        let is_overlay = manifest.renderer == Some(Renderer::Kustomization);
        Some(Source {
            file,
            line,
            kustomization: is_overlay.then(|| own.clone()),
            chart: is_chart.then(|| own.clone()),
        })
    }
}
