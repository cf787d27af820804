//! Renders the Helm charts of a directory as its Applications do, or else with their own values.

use std::{collections::BTreeSet, path::Path};

use serde_json::{Value, json};

use super::overlays::Overlays;
use crate::{
    domain::{
        edit::{FieldPath, PathStep},
        fate::is_skipped,
        json::name,
    },
    gitops::{
        error::SourceError,
        helm::{Chart, local_dependencies},
        kustomize,
        repository::{
            checkouts::Checkouts,
            draft::{child, file_name},
        },
        source::{application::AppSource, target::kind},
    },
};

/// The longest name that Helm accepts for a release.
const MAX_NAME_LENGTH: usize = 53;

/// Renders each release once. Paths in its interface are relative to the directory of the overlays.
pub(crate) struct Releases<'a> {
    overlays: &'a Overlays,
    checkouts: Checkouts,
    /// The charts that something else renders, relative to the root of the checkout.
    used: BTreeSet<String>,
    /// The name and the spec of each Application that was rendered.
    seen: BTreeSet<String>,
}

/// The output of a chart.
pub(crate) struct Release {
    /// The chart's directory, or its name if it is not in the checkout.
    pub chart: String,
    pub objects: Vec<Value>,
    /// For each object, its template or else the values file, if the checkout has either.
    files: Vec<Option<String>>,
}

/// A chart that was not rendered.
pub(crate) struct Unrendered {
    /// The chart's directory, or its name if it is not in the checkout.
    pub chart: String,
    pub reason: String,
}

impl<'a> Releases<'a> {
    /// Prepares to render the charts in these directories, and those that the cache has.
    pub(crate) fn new(overlays: &'a Overlays, charts: &[String]) -> Self {
        let draft = &overlays.draft;
        let mut used = overlays.charts.clone();
        for chart in charts {
            used.extend(local_dependencies(draft, &overlays.in_checkout(chart)));
        }
        let checkouts = Checkouts {
            only: Some(draft.checkout.clone()),
            charts: draft.helm.cache.clone(),
            ..Checkouts::default()
        };
        Self {
            overlays,
            checkouts,
            used,
            seen: BTreeSet::new(),
        }
    }

    /// Renders the charts that an Application takes from the directory or from a Helm repository.
    pub(crate) fn of_application(&mut self, app: &Value) -> Vec<Result<Release, Unrendered>> {
        if !self.seen.insert(format!("{} {}", name(app), app["spec"])) {
            return Vec::new();
        }
        let mut releases = Vec::new();
        for source in AppSource::all(app) {
            let chart = match (source.chart(), self.chart_of(&source)) {
                (Some(name), _) => name.to_owned(),
                (None, Some(dir)) => {
                    let shown = self.overlays.shown(&dir);
                    self.used.insert(dir);
                    shown
                }
                (None, None) => continue,
            };
            let what = format!("the Helm chart of Application {}", name(app));
            releases.push(self.render(app, &source, chart, &what));
        }
        releases
    }

    /// Renders a chart with its own values, unless it is a library or something else renders it.
    pub(crate) fn with_defaults(&self, chart: &str) -> Option<Result<Release, Unrendered>> {
        let dir = self.overlays.in_checkout(chart);
        let metadata = self.overlays.draft.documents(&child(&dir, "Chart.yaml"));
        let is_library = |metadata: &Value| metadata["type"] == "library";
        if self.used.contains(&dir) || metadata.is_ok_and(|all| all.iter().any(is_library)) {
            return None;
        }
        let app = json!({
            "metadata": {"name": release_name(&dir)},
            "spec": {"source": {"path": dir}, "destination": {"namespace": "default"}},
        });
        let source = AppSource::all(&app).pop()?;
        Some(self.render(&app, &source, self.overlays.shown(&dir), "a Helm chart"))
    }

    /// Returns the path of a source, if it is a chart in the directory that Argo CD gives to Helm.
    fn chart_of(&self, source: &AppSource) -> Option<String> {
        let (draft, spec) = (&self.overlays.draft, &source.spec);
        let dir = draft.resolve("", source.path()).ok()?;
        let is_chart = draft.is_file(&child(&dir, "Chart.yaml"))
            && (spec["helm"].is_object() || kustomize::file_in(draft, &dir).is_none())
            && !spec["plugin"].is_object()
            && !source.is_reference_only();
        let is_inside = Path::new(&dir).starts_with(self.overlays.in_checkout(""));
        (is_chart && is_inside).then_some(dir)
    }

    fn render(
        &self,
        app: &Value,
        source: &AppSource,
        chart: String,
        what: &str,
    ) -> Result<Release, Unrendered> {
        let checkout = &self.overlays.draft.checkout;
        match Chart::render_source(&self.checkouts, checkout, app, source) {
            Ok(rendered) => {
                let deployed = rendered
                    .into_iter()
                    .filter(|(object, _)| !is_skipped(object));
                let (objects, files) = deployed.unzip();
                Ok(Release {
                    chart,
                    objects,
                    files,
                })
            }
            Err(err) => {
                let cause = match err {
                    SourceError::Untraceable { reason, .. } => reason,
                    SourceError::ToolFailed { tool, message, .. } => {
                        format!("{tool} fails: {message}")
                    }
                    other => other.to_string(),
                };
                let reason = format!("{what}, which is not rendered: {cause}");
                Err(Unrendered { chart, reason })
            }
        }
    }
}

impl Release {
    /// Returns the file and the line that come closest to a field of one of the objects.
    pub(crate) fn locate(
        &self,
        overlays: &Overlays,
        object: usize,
        path: &FieldPath,
    ) -> Option<(String, usize)> {
        let file = self.files.get(object)?.as_ref()?;
        let template = overlays.draft.read(file).ok()?;
        let line = line_in_template(&template, self.objects.get(object)?, path);
        Some((overlays.shown(file), line))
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

/// Follows the keys of a path through the text of a template, which is not YAML yet. It stops where
/// the text does not tell which object or which list item is meant.
pub(in crate::gitops) fn line_in_template(
    template: &str,
    object: &Value,
    path: &FieldPath,
) -> usize {
    let lines: Vec<&str> = template.lines().collect();
    let header = format!("kind: {}", kind(object));
    let mut starts = (0..lines.len()).filter(|at| lines[*at].trim_end() == header);
    let (Some(mut at), None) = (starts.next(), starts.next()) else {
        return 1;
    };
    let (mut value, mut column) = (object, None);
    for step in &path.0 {
        let key = match (step, value.as_array().map(Vec::as_slice)) {
            (PathStep::Key(key), _) => format!("{key}:"),
            (_, Some([only])) => {
                value = only;
                continue;
            }
            _ => break,
        };
        let below = lines.iter().enumerate().skip(at + 1);
        let below = below.take_while(|(_, line)| !line.starts_with("---"));
        let below = below.filter_map(|(at, line)| {
            let code = line.trim_start_matches([' ', '-']);
            let is_key = code.starts_with(char::is_alphabetic);
            is_key.then_some((at, line.len() - code.len(), code))
        });
        let mut inside = below
            .take_while(|(_, indent, _)| column.is_none_or(|parent| *indent > parent))
            .peekable();
        let own = inside.peek().map(|(_, indent, _)| *indent);
        let is_field = |indent, code: &str| Some(indent) == own && code.starts_with(&key);
        let Some((line, ..)) = inside.find(|(_, indent, code)| is_field(*indent, code)) else {
            break;
        };
        (at, column, value) = (line, own, &value[key.trim_end_matches(':')]);
    }
    at + 1
}
