//! Renders an Application from one tree, and finds the paths that it reads.

use std::{io, path::Path};

use serde_json::Value;

use super::{
    app_diff::{BuildError, Built},
    branch::Branch,
    sets,
    tree::Tree,
};
use crate::{
    domain::{
        declared::{
            manifest::{destination_namespace, is_custom, kind, namespace},
            repo_path::{is_within, join},
        },
        fate::is_skipped,
        json::{items, text},
    },
    gitops::{
        application::AppSource,
        checkouts::Checkouts,
        defects::{Defect, defect_in},
        draft::file_name,
        error::SourceError,
        kustomize::Inputs,
        origin::{self, Origin},
        rendering::Build,
        survey::unlisted,
    },
};

pub(super) struct TreeRenderer<'a> {
    pub tree: &'a Tree,
    pub branch: &'a Branch,
    pub checkouts: &'a Checkouts,
    /// The files that are suspected of an error.
    pub changed: &'a [String],
}

impl TreeRenderer<'_> {
    pub(super) fn open(&self, app: &Value, source: &AppSource) -> Result<Origin, SourceError> {
        let checkouts = Checkouts {
            only: Some(self.tree.checkout.clone()),
            ..self.checkouts.clone()
        };
        origin::open(&checkouts, app, source)
    }

    /// Returns the files and directories that an Application reads, or would if they existed.
    pub(super) fn inputs(&self, app: &Value) -> Vec<String> {
        let (sources, mut paths) = (AppSource::all(app), Vec::new());
        if !sources.iter().any(|source| self.branch.has(source)) {
            return paths;
        }
        for source in sources.iter().filter(|source| !source.is_reference_only()) {
            let dir = join("", source.path()).filter(|_| self.branch.has(source));
            paths.extend(values_files(source, dir.as_deref()));
            let Some(dir) = dir else { continue };
            let read = self
                .open(app, source)
                .ok()
                .and_then(|Origin { draft, source, .. }| {
                    Some([source.inputs(&draft)?, draft.links().into_keys().collect()].concat())
                });
            paths.extend(read.unwrap_or_else(|| Inputs::paths_so_far(&self.tree.draft(), &dir)));
            paths.push(dir);
        }
        paths
    }

    pub(super) fn build(&self, app: &Value) -> Built {
        if kind(app) == "ApplicationSet" {
            return sets::build(app, self.tree, self.branch, self.changed);
        }
        let sources = AppSource::all(app);
        if let Some(other) = sources
            .iter()
            .find(|source| source.chart().is_none() && !self.branch.has(source))
        {
            return Err(BuildError::Unknown(format!(
                "{} at {} is not on this branch",
                other.describe(),
                other.revision()
            )));
        }
        let mut all = Build::default();
        for source in sources.iter().filter(|source| !source.is_reference_only()) {
            let build = self
                .build_source(app, source)
                .map_err(|err| self.explain(app, err))?;
            all.objects.extend(
                build
                    .objects
                    .into_iter()
                    .flat_map(unlisted)
                    .filter(|object| object["metadata"].is_object() && !is_skipped(object)),
            );
            all.templates.extend(build.templates);
            all.needs.extend(build.needs);
            all.ignored.extend(build.ignored);
            all.approximation = all.approximation.or(build.approximation);
        }
        for object in &mut all.objects {
            if namespace(object).is_empty() {
                object["metadata"]["namespace"] = destination_namespace(app).into();
            }
            if !is_custom(object)
                && let Some(spec) = object.get_mut("spec")
            {
                parse_modes(spec);
            }
        }
        Ok(all)
    }

    fn build_source(&self, app: &Value, source: &AppSource) -> Result<Build, SourceError> {
        let path = source.path();
        if source.chart().is_none() && !self.tree.has_directory(path) {
            let message = format!("its path {path} does not exist");
            return Err(SourceError::Defect(Defect {
                message,
                ..Defect::default()
            }));
        }
        let origin = self.open(app, source)?;
        let mut build = origin.source.build(&origin.draft)?;
        if source.spec["plugin"].is_object() {
            build.needs.clear();
            build.approximation = Some("its plugin was not run".into());
        } else if build.templates.is_empty() {
            // Only charts are rendered with that file.
            build.approximation = build
                .approximation
                .or_else(|| origin::parameter_file(&origin.draft, source));
        }
        Ok(build)
    }

    /// Tells an error of the files from one of this machine, and finds its place.
    fn explain(&self, app: &Value, err: SourceError) -> BuildError {
        let inputs = self.inputs(app);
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
            SourceError::ToolFailed { message, .. } => message,
            SourceError::Read { file, source }
                if source.kind() == io::ErrorKind::NotFound && !Path::new(&file).is_absolute() =>
            {
                format!("{file} does not exist")
            }
            SourceError::Yaml { .. }
            | SourceError::Invalid { .. }
            | SourceError::Outside { .. } => err.to_string(),
            SourceError::Untraceable { reason, .. } => return BuildError::Unknown(reason),
            other => return BuildError::Unknown(other.to_string()),
        };
        let suspects = self
            .changed
            .iter()
            .filter(|file| inputs.iter().any(|path| is_within(path, file)) && self.tree.has(file));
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
        let (contents, mention) = (self.tree.read(file), message.split_once(file_name(file)));
        let own =
            defect_in(file, &contents).filter(|_| mention.is_some() && !contents.contains("{{"));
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
        .or_else(|| number(text.split_once("line ")?.1))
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
                Some(borrowed) => join("", borrowed.split_once('/')?.1),
                None if text(path).starts_with('/') => dir.and(join("", text(path))),
                None => join(dir?, text(path)),
            }?;
            Some(
                path.split('/')
                    .take_while(|part| !part.contains(['$', '*', '?', '[']))
                    .collect::<Vec<_>>()
                    .join("/"),
            )
        });
    paths.collect()
}

/// Kubernetes reads `0644` as an octal number, while this program's parser leaves it a string.
fn parse_modes(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(parse_modes),
        Value::Object(fields) => {
            for (key, field) in fields {
                let digits = text(field)
                    .strip_prefix('0')
                    .filter(|_| key == "defaultMode" || key == "mode");
                match digits.and_then(|digits| u32::from_str_radix(digits, 8).ok()) {
                    Some(mode) => *field = mode.into(),
                    None => parse_modes(field),
                }
            }
        }
        _ => {}
    }
}
