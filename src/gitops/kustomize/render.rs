//! Runs kustomize on a temporary copy of a draft.

use std::{fs, io, os::unix::fs::symlink, path::Path, process::Command};

use serde_json::{Value, json};

use super::{charts::inflate, file::Kustomization, inputs::Inputs};
use crate::{
    domain::edit::FieldPath,
    gitops::{
        draft::{Draft, child, parent},
        error::SourceError,
        rendering::{Build, Renderer, Rendering},
        tool,
        version::FileKind,
    },
};

/// The first that is installed is used.
pub(in crate::gitops) const RENDERERS: [Renderer; 3] = [
    ("kustomize", "build"),
    ("oc", "kustomize"),
    ("kubectl", "kustomize"),
];

/// The file in the copy that holds the output of a kustomization's charts.
const CHARTS_FILE: &str = "redbutton-charts.json";

/// Renders a kustomization. If no renderer can, the objects come from `read`.
pub(in crate::gitops) fn render(
    draft: &Draft,
    dir: &str,
    overrides: Option<&FieldPath>,
    renderers: &[Renderer],
    read: impl FnOnce() -> Result<Vec<Value>, SourceError>,
) -> Result<Rendering, SourceError> {
    let inputs = Inputs::of(draft, dir, overrides)?;
    let (tool, result) = attempt(
        draft,
        &Kustomization::load(draft, dir, overrides)?,
        &inputs,
        renderers,
    )?;
    let (objects, skipped) = match result {
        Ok(objects) => (objects, None),
        Err(reason) => (read()?, Some(reason.to_string())),
    };
    Ok(Rendering {
        objects,
        tool,
        skipped,
    })
}

/// Builds a kustomization. If kustomize cannot be run, the objects come from reading the files.
pub(in crate::gitops) fn build(
    draft: &Draft,
    dir: &str,
    overrides: Option<&FieldPath>,
) -> Result<Build, SourceError> {
    let inputs = Inputs::of(draft, dir, overrides)?;
    if let Some((place, entry)) = inputs.missing.first() {
        return Err(SourceError::Defect(
            draft.defect(place, format!("{entry} does not exist")),
        ));
    }
    let (tool, result) = attempt(
        draft,
        &Kustomization::load(draft, dir, overrides)?,
        &inputs,
        &RENDERERS,
    )?;
    let (objects, approximation) = match result {
        Ok(objects) => (objects, None),
        Err(NotBuilt::Chart(err @ SourceError::ToolFailed { .. })) => return Err(err),
        Err(NotBuilt::Failed(message)) if !message.contains(NEEDS_PLUGIN) => {
            return Err(SourceError::ToolFailed {
                what: dir.into(),
                tool,
                message,
            });
        }
        Err(reason) => match super::evaluate::trace(draft, dir, overrides) {
            Ok(traced) => (
                traced.into_iter().map(|object| object.value).collect(),
                Some(reason.to_string()),
            ),
            Err(err @ SourceError::Yaml { .. }) => return Err(err),
            Err(_) => {
                return Err(SourceError::Untraceable {
                    what: dir.into(),
                    reason: reason.to_string(),
                });
            }
        },
    };
    Ok(Build {
        objects,
        approximation,
        needs: inputs.needs(draft),
        ..Build::default()
    })
}

/// A part of the errors with which kustomize refuses to run a plugin, which Argo CD may have.
const NEEDS_PLUGIN: &str = "external plugin";

#[derive(Debug, thiserror::Error)]
enum NotBuilt {
    #[error("none of kustomize, oc and kubectl is installed")]
    NoTool,
    #[error("{0}")]
    Unread(String),
    #[error(transparent)]
    Chart(SourceError),
    #[error("it fails: {0}")]
    Failed(String),
}

/// Runs the first renderer that is installed, and returns its name with the result.
fn attempt(
    draft: &Draft,
    top: &Kustomization,
    inputs: &Inputs,
    renderers: &[Renderer],
) -> Result<(String, Result<Vec<Value>, NotBuilt>), SourceError> {
    let skip = |reason| Ok(("kustomize build".into(), Err(reason)));
    if let Some(reason) = inputs.unread.first() {
        return skip(NotBuilt::Unread(reason.clone()));
    }
    if let Some(err) = inputs
        .charts
        .iter()
        .find_map(|entry| inflate(draft, entry).err())
    {
        return skip(NotBuilt::Chart(err));
    }
    let copy = tool::private_dir()?;
    fill(copy.path(), draft, inputs, top)?;
    for renderer in renderers {
        if let Some(result) = run(*renderer, copy.path(), &top.dir, !inputs.outside.is_empty()) {
            return Ok((
                format!("{} {}", renderer.0, renderer.1),
                result.map_err(NotBuilt::Failed),
            ));
        }
    }
    skip(NotBuilt::NoTool)
}

/// Returns the objects or the error message, or `None` if the program is not installed.
fn run(
    (program, verb): Renderer,
    root: &Path,
    dir: &str,
    reaches_out: bool,
) -> Option<Result<Vec<Value>, String>> {
    let mut command = Command::new(program);
    command.args([verb, "."]).current_dir(root.join(dir));
    if reaches_out {
        command.arg("--load-restrictor=LoadRestrictionsNone");
    }
    // kustomize clones remote bases with git, which this forbids.
    command.env("GIT_ALLOW_PROTOCOL", "none");
    let output = tool::run(&mut command, root, dir)?;
    Some(output.and_then(|output| tool::objects(&output)))
}

/// Copies what a kustomization uses, with the draft's changes and the Application's overrides.
fn fill(
    root: &Path,
    draft: &Draft,
    inputs: &Inputs,
    top: &Kustomization,
) -> Result<(), SourceError> {
    let mut files = inputs.files.clone();
    // A plugin's configuration can name any file below its kustomization.
    let mut dirs = Vec::new();
    for dir in &inputs.dirs {
        if Kustomization::load(draft, dir, None)?
            .get("transformers")
            .next()
            .is_some()
        {
            dirs.push(dir.clone());
        }
    }
    while let Some(dir) = dirs.pop() {
        for path in draft.entries(&dir)?.iter().map(|name| child(&dir, name)) {
            if draft.is_link(&path) {
                continue;
            }
            if draft.is_dir(&path) {
                dirs.push(path);
            } else {
                files.insert(path);
            }
        }
    }
    let create = |file: &str, write: &dyn Fn(&Path) -> io::Result<()>| {
        let created = fs::create_dir_all(root.join(parent(file)));
        created
            .and_then(|()| write(&root.join(file)))
            .map_err(SourceError::Copy)
    };
    for file in files
        .iter()
        .filter(|file| draft.checkout.target_kind(file) == Some(FileKind::File))
    {
        create(file, &|to| fs::write(to, draft.checkout.contents(file)?))?;
    }
    for change in &draft.changes {
        create(&change.file, &|to| fs::write(to, &change.after))?;
    }
    for dir in &inputs.dirs {
        let loaded = Kustomization::load(draft, dir, None)?;
        let kustomization = if *dir == top.dir { top } else { &loaded };
        let mut value = kustomization.to_value();
        let has_charts = kustomization.get("helmCharts").next().is_some();
        if has_charts {
            let mut objects = Vec::new();
            for (_, entry) in kustomization.get("helmCharts") {
                objects.extend(inflate(draft, entry)?);
            }
            let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
            create(&child(dir, CHARTS_FILE), &|to| {
                fs::write(to, list.to_string())
            })?;
            let resources = kustomization
                .get("resources")
                .map(|(entry, _)| entry.clone());
            value["resources"] = resources.chain([Value::from(CHARTS_FILE)]).collect();
            value["helmCharts"] = json!([]);
        }
        if has_charts || kustomization.is_overridden {
            create(&kustomization.file, &|to| fs::write(to, value.to_string()))?;
        }
    }
    for (link, target) in draft.links() {
        create(&link, &|to| symlink(root.join(&target), to))?;
    }
    Ok(())
}
