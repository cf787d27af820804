//! Renders an Application from one tree, and finds the paths that it reads.

use std::{collections::BTreeSet, io, path::Path};

use serde_json::{Value, json};

use super::{
    app_diff::{BuildError, Built, doubt},
    branch::Branch,
    overrides, revisions, sets,
    tree::Tree,
};
use crate::{
    domain::{
        declared::{
            manifest::{annotation, destination_namespace, kind, namespace, object_of},
            repo_path::{is_within, join},
        },
        edit::FieldPath,
        fate::{ObjectOptions, Role},
        json::{items, name, text},
        repo_path::file_name,
    },
    gitops::{
        error::SourceError,
        kustomize::Inputs,
        origin::{self, Origin},
        outline::unlisted,
        repository::checkouts::Checkouts,
        source::{
            application::AppSource,
            defects::{Defect, defect_in, syntax_error_in},
            rendering::Build,
        },
    },
};

const GENERATE_PATHS: &str = "argocd.argoproj.io/manifest-generate-paths";

pub(super) struct TreeRenderer<'a> {
    pub tree: &'a Tree,
    pub branch: &'a Branch,
    pub checkouts: &'a Checkouts,
    /// The files that are suspected of an error.
    pub changed: &'a [String],
}

/// Whether the file is one of the paths, is below one, or is a link or a submodule that leads to one.
pub(super) fn is_among(paths: &[String], file: &str) -> bool {
    paths
        .iter()
        .any(|path| is_within(path, file) || is_within(file, path))
}

impl TreeRenderer<'_> {
    /// Returns checkouts in which the tree stands for every source.
    fn in_tree(&self) -> Checkouts {
        Checkouts {
            only: Some(self.tree.checkout.clone()),
            ..self.checkouts.clone()
        }
    }

    pub(super) fn open(&self, app: &Value, source: &AppSource) -> Result<Origin, SourceError> {
        origin::open(&self.in_tree(), app, source)
    }

    /// Returns the files and directories that an Application reads, or would if they existed.
    pub(super) fn inputs(&self, app: &Value) -> Vec<String> {
        let sources = AppSource::all(app);
        if !sources.iter().any(|source| self.branch.has(source)) {
            return Vec::new();
        }
        let rendering = sources.iter().filter(|source| !source.is_reference_only());
        rendering
            .flat_map(|source| self.source_inputs(app, source))
            .collect()
    }

    fn source_inputs(&self, app: &Value, source: &AppSource) -> Vec<String> {
        let has_path = !source.spec.get("path").is_some_and(Value::is_null);
        let dir = if has_path && self.branch.has(source) {
            join("", source.path())
        } else {
            None
        };
        let mut paths = values_files(source, dir.as_deref());
        let Some(dir) = dir else { return paths };
        if let Some(named) = self.plugin_inputs(app, source, &dir) {
            return [paths, named].concat();
        }
        let key = json!([name(app), app["spec"], source.spec]).to_string();
        let read = || {
            let (app, source) = overrides::apply(&self.tree.draft(), app, source).ok()?;
            let Origin { draft, source, .. } = self.open(&app, &source).ok()?;
            Some([source.inputs(&draft)?, draft.links().into_keys().collect()].concat())
        };
        paths.extend(self.tree.remembered_inputs(key, || {
            read().unwrap_or_else(|| Inputs::paths_so_far(&self.tree.draft(), &dir))
        }));
        paths.extend(overrides::files(app, &dir));
        paths.push(dir);
        paths
    }

    /// Returns the paths that a plugin reads, if the configuration names them. Without its tool,
    /// `manifest-generate-paths` does too: Argo CD renders it again only after a change to those.
    fn plugin_inputs(&self, app: &Value, source: &AppSource, dir: &str) -> Option<Vec<String>> {
        let declared = self.checkouts.plugin_of(source);
        if !source.spec["plugin"].is_object()
            || declared.is_some_and(|plugin| plugin.paths.is_empty())
        {
            return None;
        }
        let paths: Vec<String> = match declared {
            Some(plugin) => plugin
                .paths
                .iter()
                .filter_map(|path| join("", path.trim_start_matches('/')))
                .collect(),
            None => {
                let written = annotation(app, GENERATE_PATHS).split(';').map(str::trim);
                let resolve = |path: &str| match path.strip_prefix('/') {
                    Some(from_root) => join("", from_root),
                    None => join(dir, path),
                };
                written
                    .filter(|path| !path.is_empty())
                    .filter_map(resolve)
                    .collect()
            }
        };
        (!paths.is_empty()).then(|| paths.iter().map(|path| before_pattern(path)).collect())
    }

    /// Like [`Self::build_parts`], where a source that cannot be rendered leaves the whole unknown.
    pub(super) fn build(&self, app: &Value) -> Built {
        let build = self.build_parts(app)?;
        let sources = AppSource::all(app);
        let wanted = sources
            .iter()
            .filter(|source| !source.is_reference_only())
            .count();
        match &build.approximation {
            Some(reason) if build.sources.len() < wanted => {
                Err(BuildError::Unknown(reason.clone()))
            }
            _ => Ok(build),
        }
    }

    /// Renders each source by itself.
    pub(super) fn build_parts(&self, app: &Value) -> Built {
        if kind(app) == "ApplicationSet" {
            return sets::build(app, self.tree, self.branch);
        }
        let sources = AppSource::all(app);
        let mut checkouts = self.in_tree();
        for source in sources
            .iter()
            .filter(|source| source.chart().is_none() && !self.branch.has(source))
        {
            let files = revisions::files_of(
                source,
                self.tree.checkout.root(),
                self.branch,
                self.checkouts,
            );
            checkouts.other_sources.push((source.field.clone(), files));
        }
        let mut all = Build::default();
        for source in sources.iter().filter(|source| !source.is_reference_only()) {
            let place = || json!([name(app), app["spec"]["destination"], source.spec]).to_string();
            match self
                .build_source(&checkouts, app, source)
                .map_err(|err| self.explain(app, source, err))
            {
                Ok(mut build) => {
                    if let Some(reason) = build.approximation.take() {
                        all.is_approximate = true;
                        all.add_unrendered(reason, (place(), build.unrendered_inputs));
                    }
                    add_source(&mut all, build, app, source);
                }
                Err(BuildError::Unknown(reason)) => {
                    let inputs = self.source_inputs(app, source);
                    let changed = self
                        .changed
                        .iter()
                        .filter(|file| is_among(&inputs, file) && !file.ends_with(".md"));
                    let texts: Vec<_> =
                        changed.map(|file| self.tree.contents_or_id(file)).collect();
                    all.add_unrendered(reason, (place(), texts));
                }
                Err(failure) => return Err(failure),
            }
        }
        Ok(all)
    }

    fn build_source(
        &self,
        checkouts: &Checkouts,
        app: &Value,
        source: &AppSource,
    ) -> Result<Build, SourceError> {
        let untraceable = |reason| SourceError::Untraceable {
            what: source.describe(),
            reason,
        };
        if let Some(reason) = doubt(app)
            && FieldPath::leaves(&source.spec)
                .iter()
                .any(|(_, value)| value.is_null())
        {
            return Err(untraceable(format!("its source depends on {reason}")));
        }
        if source.chart().is_some() {
            let origin = origin::open(checkouts, app, source)?;
            return origin.source.build(&origin.draft);
        }
        let (checkout, _) = checkouts.choose(source, &[])?;
        let draft = checkouts.draft(checkout, app);
        if !draft.is_dir(&draft.resolve("", source.path())?) {
            let message = format!("its path {} does not exist", source.path());
            return Err(SourceError::Defect(Defect {
                message,
                ..Defect::default()
            }));
        }
        let (app, source) = overrides::apply(&draft, app, source)?;
        let origin = origin::open(checkouts, &app, &source)?;
        let mut build = origin.source.build(&origin.draft)?;
        if source.spec["plugin"].is_object() {
            build.needs.clear();
            build.add_unrendered("its plugin was not run".into(), ());
        }
        Ok(build)
    }

    /// Tells an error of the files from one of this machine, and finds its place.
    fn explain(&self, app: &Value, source: &AppSource, err: SourceError) -> BuildError {
        let inputs = self.source_inputs(app, source);
        let modules = self.tree.read(".gitmodules");
        let mut modules = modules
            .lines()
            .filter_map(|line| line.trim().strip_prefix("path = "));
        if let Some(module) =
            modules.find(|module| inputs.iter().any(|path| is_within(module, path)))
        {
            return BuildError::Unknown(format!("the submodule {module} is not read"));
        }
        let message = match err {
            SourceError::Defect(defect) => return BuildError::Fails(defect),
            // Without a cluster, Helm compares with a version of its own.
            SourceError::ToolFailed { message, .. }
                if self.checkouts.kube_version.is_empty()
                    && message.contains("requires kubeVersion") =>
            {
                return BuildError::Unknown(
                    "its chart needs the cluster's version of Kubernetes".into(),
                );
            }
            SourceError::ToolFailed { message, .. } => message,
            SourceError::Read { file, source }
                if source.kind() == io::ErrorKind::NotFound && !Path::new(&file).is_absolute() =>
            {
                format!("{file} does not exist")
            }
            SourceError::Yaml { ref source, .. } if source.is_limit() => {
                return BuildError::Unknown(err.to_string());
            }
            SourceError::Yaml { .. }
            | SourceError::Invalid { .. }
            | SourceError::Outside { .. }
            | SourceError::ChartNotPulled {
                is_absent: true, ..
            } => err.to_string(),
            SourceError::Untraceable { reason, .. } => {
                return self.unless_values_fail(app, source, reason);
            }
            other => return self.unless_values_fail(app, source, other.to_string()),
        };
        let suspects = self
            .changed
            .iter()
            .filter(|file| is_among(&inputs, file) && self.tree.has(file));
        let Some(file) = suspects.max_by_key(|file| {
            (
                message.contains(*file),
                message.rfind(file_name(file)),
                inputs.contains(file),
            )
        }) else {
            return BuildError::Fails(Defect {
                message,
                ..Defect::default()
            });
        };
        let contents = self.tree.read(file);
        let is_named = message.contains(file_name(file)) && !contents.contains("{{");
        let own = if is_named {
            defect_in(file, &contents)
        } else {
            None
        };
        let line = message
            .split(file_name(file))
            .skip(1)
            .find_map(line_number)
            .unwrap_or(1);
        BuildError::Fails(own.unwrap_or_else(|| Defect {
            file: file.clone(),
            line,
            message,
        }))
    }

    /// Values that are no YAML fail every chart, so that needs no rendering.
    fn unless_values_fail(&self, app: &Value, source: &AppSource, reason: String) -> BuildError {
        let is_values = |file: &&String| {
            source.spec["plugin"].is_null()
                && (values_files(source, Some(source.path())).contains(file)
                    || ["values.yaml", "Chart.yaml"].contains(&file_name(file)))
        };
        let inputs = self.source_inputs(app, source);
        let mut changed = self
            .changed
            .iter()
            .filter(|file| inputs.contains(file))
            .filter(is_values);
        let defect = changed.find_map(|file| syntax_error_in(file, &self.tree.read(file)));
        defect.map_or(BuildError::Unknown(reason), BuildError::Fails)
    }
}

/// Adds the objects of one source as Argo CD applies them.
fn add_source(all: &mut Build, build: Build, app: &Value, source: &AppSource) {
    let mut own = BTreeSet::new();
    let objects = build.objects.into_iter().flat_map(unlisted);
    for mut object in objects.filter(|object| object["metadata"].is_object()) {
        if namespace(&object).is_empty() {
            object["metadata"]["namespace"] = destination_namespace(app).into();
        }
        let id = (kind(&object).into(), name(&object).into());
        if build.own.as_ref().is_none_or(|own| own.contains(&id)) {
            own.insert(object_of(&object));
        }
        match ObjectOptions::from_manifest(&object).role {
            Role::Resource | Role::Hook { .. } => all.objects.push(object),
            Role::Skipped => all.skipped.push(object),
            Role::Unused => {}
        }
    }
    all.sources.push((source.describe(), own));
    all.tools.extend(build.tools);
    all.templates.extend(build.templates);
    all.needs.extend(build.needs);
    all.ignored.extend(build.ignored);
}

/// Reads `:12` or `… line 12` from what follows the name of a file.
fn line_number(text: &str) -> Option<usize> {
    let number = |text: &str| {
        text.split(|c: char| !c.is_ascii_digit())
            .next()?
            .parse()
            .ok()
    };
    text.strip_prefix(':')
        .and_then(number)
        .or_else(|| text.split_once("line ").and_then(|(_, rest)| number(rest)))
}

/// Returns the files that a source gives to Helm. For a pattern or a variable, it is their directory.
fn values_files(source: &AppSource, dir: Option<&str>) -> Vec<String> {
    let helm = &source.spec["helm"];
    let parameters = items(&helm["fileParameters"])
        .iter()
        .map(|parameter| &parameter["path"]);
    let paths = items(&helm["valueFiles"])
        .iter()
        .chain(parameters)
        .filter_map(|path| {
            let path = match text(path).strip_prefix('$') {
                Some(borrowed) => borrowed
                    .split_once('/')
                    .and_then(|(_, path)| join("", path)),
                None if text(path).starts_with('/') => dir.and(join("", text(path))),
                None => join(dir?, text(path)),
            }?;
            Some(before_pattern(&path))
        });
    paths.collect()
}

/// Cuts a path before its first part with a pattern or a variable.
fn before_pattern(path: &str) -> String {
    let parts = path.split('/');
    Vec::from_iter(parts.take_while(|part| !part.contains(['$', '*', '?', '[']))).join("/")
}
