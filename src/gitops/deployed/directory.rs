//! Chooses the kustomizations and the charts of a directory, and has each rendered as a source.

use std::{collections::BTreeSet, path::Path};

use serde_json::{Value, json};

use super::rendered::Rendered;
use crate::{
    domain::{
        edit::FieldPath,
        json::name,
        repo_path::{file_name, is_within, parent, relative},
    },
    gitops::{
        cache::without_schemas,
        charts::ChartCache,
        error::SourceError,
        helm::{Chart, local_dependencies},
        kustomize::{self, Inputs, RENDERERS},
        manifests::Manifests,
        origin,
        repository::{
            checkout::Checkout,
            checkouts::Checkouts,
            draft::{Draft, child},
        },
        source::{
            Source,
            application::{AppSource, PluginTool},
        },
    },
};

/// The longest name that Helm accepts for a release.
const MAX_NAME_LENGTH: usize = 53;

/// A directory, and what has been rendered from it. Paths in its interface are relative to it.
pub(crate) struct DeployedDirectory {
    /// The directory's checkout stands for every repository.
    checkouts: Checkouts,
    draft: Draft,
    /// The directory. This and the paths below are relative to the root of its checkout.
    dir: String,
    /// The files that any kustomization uses.
    used_files: BTreeSet<String>,
    /// The charts that a kustomization, an Application or another chart renders.
    used_charts: BTreeSet<String>,
    /// The name and the spec of each Application that was rendered.
    applications: BTreeSet<String>,
}

/// A kustomization or a chart that was not rendered, or only in part.
pub(crate) struct Unrendered {
    /// Its directory, or the name of a chart that is not in the checkout.
    pub name: String,
    pub reason: String,
}

impl DeployedDirectory {
    /// `dir` is canonical, and need not be in a Git checkout. `charts` are the directories of its charts.
    pub(crate) fn new(dir: &Path, charts: &[String], cache: ChartCache) -> Self {
        let root = dir.ancestors().find(|root| root.join(".git").exists());
        let root = root.unwrap_or(dir);
        let checkouts = Checkouts {
            only: Some(Checkout::at(root)),
            charts: cache,
            ..Checkouts::default()
        };
        let mut directory = Self {
            draft: checkouts.draft(Checkout::at(root), &Value::Null),
            checkouts,
            dir: dir
                .strip_prefix(root)
                .unwrap_or(dir)
                .to_string_lossy()
                .into(),
            used_files: BTreeSet::new(),
            used_charts: BTreeSet::new(),
            applications: BTreeSet::new(),
        };
        for chart in charts {
            let dependencies = local_dependencies(&directory.draft, &directory.in_checkout(chart));
            directory.used_charts.extend(dependencies);
        }
        directory
    }

    /// Renders the kustomizations beside `files`: those in `only`, or else those that no other includes.
    pub(crate) fn kustomizations<'a>(
        &mut self,
        files: impl Iterator<Item = &'a String>,
        only: Option<&BTreeSet<String>>,
    ) -> Vec<Result<Rendered, Unrendered>> {
        let files: Vec<String> = files.map(|file| child(&self.dir, file)).collect();
        let mut dirs: BTreeSet<&str> = files.iter().map(|file| parent(file)).collect();
        if let Some(only) = only {
            dirs.retain(|dir| only.iter().any(|one| self.in_checkout(one) == *dir));
        }
        let mut results = Vec::new();
        let mut candidates = Vec::new();
        let mut included = BTreeSet::new();
        for dir in dirs {
            let Some(file) = kustomize::file_in(&self.draft, dir) else {
                continue;
            };
            match Inputs::of(&self.draft, dir, None) {
                Ok(inputs) => {
                    self.used_files.extend(inputs.files.iter().cloned());
                    let charts = inputs.charts.iter();
                    let charts =
                        charts.filter_map(|entry| Chart::of_entry(&self.draft, entry).ok());
                    self.used_charts.extend(charts.filter_map(Chart::own_dir));
                    included.extend(inputs.dirs.into_iter().filter(|other| other != dir));
                    if !kustomize::is_component(&self.draft, &file) {
                        candidates.push((file, inputs.files));
                    }
                }
                // Its patches cannot be told from its resources.
                Err(err) => {
                    let below = files.iter().filter(|file| is_within(dir, file));
                    self.used_files.extend(below.cloned());
                    results.push(Err(self.unrendered(dir, format!("not rendered: {err}"))));
                }
            }
        }
        for (file, inputs) in &candidates {
            let dir = parent(file);
            if only.is_none() && included.contains(dir) {
                continue;
            }
            match self.kustomization(file, inputs) {
                Ok((rendered, gap)) => {
                    results.extend(gap.map(|reason| Err(self.unrendered(dir, reason))));
                    results.push(Ok(rendered));
                }
                Err(err) => results.push(Err(self.unrendered(dir, format!("not rendered: {err}")))),
            }
        }
        if results.is_empty()
            && let Some((file, _)) = candidates.first()
        {
            let reason = "not rendered: the kustomizations include each other";
            results.push(Err(self.unrendered(parent(file), reason.into())));
        }
        results
    }

    /// Renders a kustomization, if possible without the schemas of CRDs. Says why if it was read only in part.
    fn kustomization(
        &self,
        file: &str,
        inputs: &BTreeSet<String>,
    ) -> Result<(Rendered, Option<String>), SourceError> {
        let source = Manifests::Kustomization {
            dir: parent(file).into(),
            overrides: None,
        };
        let mut draft = self.draft.clone();
        for input in inputs {
            if let Some(text) = draft
                .read(input)
                .ok()
                .and_then(|text| without_schemas(&text))
            {
                draft.store(input, text)?;
            }
        }
        let mut rendering = source.render(&draft, &RENDERERS);
        // A patch may need a part of a schema.
        let is_complete = rendering
            .as_ref()
            .is_ok_and(|rendering| rendering.skipped.is_none());
        if !is_complete && !draft.changes.is_empty() {
            draft.changes.clear();
            rendering = source.render(&draft, &RENDERERS);
        }
        let rendering = rendering?;
        let gap = rendering
            .skipped
            .map(|reason| format!("read without {}, so only in part: {reason}", rendering.tool));
        let name = self.shown(parent(file));
        let rendered =
            Rendered::kustomization(name, file.into(), rendering.objects, source.traced(&draft));
        Ok((rendered, gap))
    }

    /// Whether a kustomization uses a file, as a resource, a patch or otherwise.
    pub(crate) fn uses(&self, file: &str) -> bool {
        self.used_files.contains(&child(&self.dir, file))
    }

    /// Renders the charts that an Application takes from the directory or from a Helm repository, once.
    pub(crate) fn charts_of(&mut self, app: &Value) -> Vec<Result<Rendered, Unrendered>> {
        if !self
            .applications
            .insert(format!("{} {}", name(app), app["spec"]))
        {
            return Vec::new();
        }
        let what = format!("the Helm chart of Application {}", name(app));
        let mut results = Vec::new();
        for source in AppSource::all(app) {
            if let Some(chart) = source.chart() {
                results.push(self.chart(app, &source, chart.into(), &what));
            } else if let Some(dir) = self.local_chart(&source) {
                results.push(self.chart(app, &source, self.shown(&dir), &what));
                self.used_charts.insert(dir);
            }
        }
        results
    }

    /// Renders a chart with its own values, unless it is a library or something else renders it.
    pub(crate) fn chart_with_defaults(&self, chart: &str) -> Option<Result<Rendered, Unrendered>> {
        let dir = self.in_checkout(chart);
        let metadata = self.draft.documents(&child(&dir, "Chart.yaml"));
        let is_library = |metadata: &Value| metadata["type"] == "library";
        if self.used_charts.contains(&dir) || metadata.is_ok_and(|all| all.iter().any(is_library)) {
            return None;
        }
        // `helm` chooses the tool, even if the directory has a kustomization too.
        let app = json!({
            "metadata": {"name": release_name(&dir)},
            "spec": {"source": {"path": dir, "helm": {}}, "destination": {"namespace": "default"}},
        });
        let source = AppSource::all(&app).pop()?;
        Some(self.chart(&app, &source, self.shown(&dir), "a Helm chart"))
    }

    /// Returns the path of a source, if it is a chart in the directory that Argo CD gives to Helm.
    fn local_chart(&self, source: &AppSource) -> Option<String> {
        let dir = self.draft.resolve("", source.path()).ok()?;
        let is_chart = self.draft.is_file(&child(&dir, "Chart.yaml"))
            && origin::tool_for(&self.draft, source, &dir) == PluginTool::Helm
            && !source.spec["plugin"].is_object()
            && !source.is_reference_only();
        (is_chart && is_within(&self.dir, &dir)).then_some(dir)
    }

    fn chart(
        &self,
        app: &Value,
        source: &AppSource,
        name: String,
        what: &str,
    ) -> Result<Rendered, Unrendered> {
        let origin = origin::open(&self.checkouts, app, source);
        let cause = match origin.and_then(|origin| origin.source.build(&origin.draft)) {
            Ok(build) => return Ok(Rendered::chart(name, build)),
            Err(SourceError::Untraceable { reason, .. }) => reason,
            Err(SourceError::ToolFailed { tool, message, .. }) => {
                format!("{tool} fails: {message}")
            }
            Err(other) => other.to_string(),
        };
        let reason = format!("{what}, which is not rendered: {cause}");
        Err(Unrendered { name, reason })
    }

    /// Returns the file and the line that decide a field of the object at `index`.
    pub(crate) fn locate(
        &self,
        rendered: &Rendered,
        index: usize,
        path: &FieldPath,
    ) -> Option<(String, usize)> {
        let (file, line) = rendered.locate(&self.draft, index, path)?;
        Some((self.shown(&file), line))
    }

    fn unrendered(&self, dir: &str, reason: String) -> Unrendered {
        Unrendered {
            name: self.shown(dir),
            reason,
        }
    }

    /// Makes a path from the directory relative to the root.
    fn in_checkout(&self, path: &str) -> String {
        child(&self.dir, path).trim_end_matches('/').into()
    }

    /// Makes a path from the root relative to the directory.
    fn shown(&self, path: &str) -> String {
        if path == self.dir {
            ".".into()
        } else {
            relative(&self.dir, path)
        }
    }
}

/// Names a release after its directory, as an ApplicationSet usually does.
fn release_name(dir: &str) -> String {
    let name = file_name(dir).to_lowercase();
    let name = name.replace(|c: char| !c.is_ascii_alphanumeric(), "-");
    match name.trim_matches('-') {
        name if name.is_empty() || name.len() > MAX_NAME_LENGTH => "release-name".into(),
        name => name.into(),
    }
}
