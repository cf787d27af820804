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
        CacheMode, ChartCache, Checkouts, Defect, DeployedDirectory, Rendered, Unrendered,
        comparison::DeployedPaths, header_defect, is_kustomization, mistyped_in, without_schemas,
    },
    insight::diagnosis::guest_logs,
    inventory::Inventory,
    sources::{
        config_data::SecretAccess,
        dump::{self, Dump, DumpError, DumpProgress, Skipped},
    },
    text_file,
    yaml::{self, edit::Lines},
};
use charts::ChartDir;
use manifest::Manifest;

pub(crate) use checkouts::checkouts_of;
pub(crate) use policy::{Located, Source, judge_all};

/// The manifests of a checkout.
pub(crate) struct Manifests {
    root: PathBuf,
    /// The JSON and YAML files, by their path from the root.
    texts: BTreeMap<String, String>,
    /// The index of each file with plain manifests, which is built for its first finding.
    lines: BTreeMap<String, OnceCell<Lines>>,
    directory: Option<DeployedDirectory>,
    charts: Vec<ChartDir>,
    outputs: Vec<Output>,
    all: Vec<Manifest>,
    /// What could not be read or rendered.
    skipped: Vec<Skipped>,
    /// The files, kustomizations and charts that no Application deploys.
    undeployed: BTreeSet<String>,
    /// The files that are not valid manifests. A patch need not be one.
    defects: Vec<Defect>,
}

/// The output of a kustomization or a chart.
struct Output {
    rendered: Rendered,
    /// The position of a chart's Application among the manifests.
    application: Option<usize>,
}

/// Reads a dump. If it is a checkout, its objects are the rendered manifests.
pub(crate) fn read_dump(
    path: &Path,
    secrets: &SecretAccess,
    charts: CacheMode,
) -> Result<(Dump, Option<Manifests>), DumpError> {
    let read = |progress: &DumpProgress| read_watched(path, progress, secrets, charts);
    let (mut dump, manifests) = with_progress(path, read)?;
    let hangs = guest_logs::hangs(&dump.inventory, &dump.logs, dump.now);
    dump.inventory.set_hangs(hangs);
    Ok((dump, manifests))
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
            directory: None,
            charts: Vec::new(),
            outputs: Vec::new(),
            all: Vec::new(),
            skipped,
            undeployed: BTreeSet::new(),
            defects: Vec::new(),
        };
        checkout.take_charts();
        let has_charts = !checkout.charts.is_empty();
        let is_kustomized = checkout.texts.keys().any(|file| is_kustomization(file));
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
            if is_kustomization(file) {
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
                text_file::read(&path).unwrap_or_default()
            } else {
                String::new()
            };
            let defect = if text.contains("{{") {
                None
            } else {
                mistyped_in(file, &without_schemas(&written).unwrap_or(written))
            };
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
                    why: if text.contains("{{") {
                        "a template, which is not rendered".into()
                    } else {
                        err.to_string()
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
            for chart in self.chart_paths() {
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
        let mut directory = DeployedDirectory::new(&dir, &self.chart_paths(), cache);
        let sources = deployed.as_ref().map(|paths| &paths.sources);
        let kustomizations = directory.kustomizations(self.texts.keys(), sources);
        if let Some(deployed) = &deployed {
            self.keep_deployed(deployed);
        }
        self.all.retain(|manifest| !directory.uses(&manifest.file));
        // A file that kustomize has accepted is a patch, unless its defect is in the output too.
        if kustomizations.iter().all(Result::is_ok) {
            let objects = kustomizations
                .iter()
                .flatten()
                .flat_map(|rendered| &rendered.objects);
            let messages: Vec<String> = objects
                .filter_map(header_defect)
                .map(|(_, message)| message)
                .collect();
            self.defects.retain(|defect| {
                !directory.uses(&defect.file) || messages.contains(&defect.message)
            });
        }
        for result in kustomizations {
            self.add_output(result, None);
        }
        self.render_charts(&mut directory, deployed.as_ref());
        self.directory = Some(directory);
    }

    fn add_output(&mut self, result: Result<Rendered, Unrendered>, application: Option<usize>) {
        let rendered = match result {
            Ok(rendered) => rendered,
            Err(Unrendered { name, reason }) => return self.skip(&name, reason),
        };
        let destination = application.map(|at| self.all[at].text("/spec/destination/namespace"));
        let namespace = destination.unwrap_or_default().to_owned();
        for mut manifest in Manifest::all_in(&rendered.name, &rendered.objects) {
            manifest.output = Some(self.outputs.len());
            if !namespace.is_empty() {
                manifest.default_namespace(&namespace);
            }
            self.all.push(manifest);
        }
        self.outputs.push(Output {
            rendered,
            application,
        });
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
            if !namespace.is_empty() {
                for path in paths.filter_map(Value::as_str) {
                    let path = Path::new(path);
                    destinations.push((
                        path.strip_prefix(".").unwrap_or(path).to_owned(),
                        namespace.to_owned(),
                    ));
                }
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
        let own = &manifest.file;
        let Some(at) = manifest.output else {
            let text = self.texts.get(own)?;
            let lines = self.lines.get(own)?.get_or_init(|| Lines::of(text));
            return Some(Source {
                file: own.clone(),
                line: lines.line(manifest.document, &manifest.in_document(path)),
                kustomization: None,
                chart: None,
            });
        };
        let Output {
            rendered,
            application,
        } = self.outputs.get(at)?;
        let in_application = || {
            let application = self.all.get((*application)?)?;
            let source = self.locate(application, FieldPath::of(&["spec", "source"]))?;
            Some((source.file, source.line))
        };
        let in_files = self
            .directory
            .as_ref()?
            .locate(rendered, manifest.document, &path);
        let (file, line) = in_files.or_else(in_application)?;
        Some(Source {
            file,
            line,
            kustomization: (!rendered.is_chart()).then(|| own.clone()),
            chart: rendered.is_chart().then(|| own.clone()),
        })
    }
}
