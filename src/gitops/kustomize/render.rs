//! Runs kustomize on a temporary copy of a draft.

use std::{fs, io, os::unix::fs::symlink, path::Path, process::Command};

use serde_json::{Value, json};

use super::{charts::inflate, file::Kustomization, inputs::Inputs};
use crate::{
    domain::edit::FieldPath,
    gitops::{
        draft::{Draft, child, parent},
        error::SourceError,
        rendering::{Renderer, Rendering},
        tool,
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
    let mut tool = "kustomize build".to_owned();
    let mut skipped = "none of kustomize, oc and kubectl is installed".to_owned();
    if let Some(reason) = inputs.unread.first() {
        skipped.clone_from(reason);
    } else if let Some(err) = inputs
        .charts
        .iter()
        .find_map(|entry| inflate(draft, entry).err())
    {
        skipped = err.to_string();
    } else {
        let copy = tool::private_dir()?;
        fill(
            copy.path(),
            draft,
            &inputs,
            &Kustomization::load(draft, dir, overrides)?,
        )?;
        for renderer in renderers {
            let Some(result) = run(*renderer, copy.path(), dir, inputs.reaches_out) else {
                continue;
            };
            tool = format!("{} {}", renderer.0, renderer.1);
            match result {
                Ok(objects) => {
                    return Ok(Rendering {
                        objects,
                        tool,
                        skipped: None,
                    });
                }
                Err(message) => skipped = format!("it fails: {message}"),
            }
            break;
        }
    }
    Ok(Rendering {
        objects: read()?,
        tool,
        skipped: Some(skipped),
    })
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
            if draft.on_disk(&path).is_symlink() {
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
    for file in files.iter().filter(|file| draft.on_disk(file).is_file()) {
        create(file, &|to| fs::write(to, fs::read(draft.on_disk(file))?))?;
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
