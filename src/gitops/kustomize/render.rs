//! Runs kustomize on a temporary copy of a draft.

use std::{
    collections::BTreeMap,
    fs,
    hash::{DefaultHasher, Hash, Hasher},
    io,
    os::unix::fs::symlink,
    path::Path,
    process::Command,
};

use serde_json::{Value, json};

use super::{
    charts::inflate,
    file::{Kustomization, is_remote},
    inputs::Inputs,
};
use crate::{
    domain::{
        edit::FieldPath,
        json::text,
        repo_path::{file_name, parent},
    },
    gitops::{
        error::SourceError,
        repository::{
            draft::{Draft, child},
            version::FileKind,
        },
        source::{
            rendering::{Renderer, Rendering},
            tool,
        },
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
        Parts::Local,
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

#[derive(Debug, thiserror::Error)]
pub(super) enum NotBuilt {
    #[error("none of kustomize, oc and kubectl is installed")]
    NoTool,
    #[error("{0}")]
    Unread(String),
    #[error(transparent)]
    Chart(SourceError),
    #[error("it fails: {0}")]
    Failed(String),
}

/// The parts of a kustomization that kustomize is given.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Parts {
    /// All, if none is remote.
    Local,
    /// All, and it fetches the remote ones.
    Fetched,
    /// Only its own resources, without charts, remote parts and whatever may need those.
    Own,
}

/// Runs the first renderer that is installed, and returns its name with the result.
pub(super) fn attempt(
    draft: &Draft,
    top: &Kustomization,
    inputs: &Inputs,
    renderers: &[Renderer],
    parts: Parts,
) -> Result<(String, Result<Vec<Value>, NotBuilt>), SourceError> {
    let skip = |reason| Ok(("kustomize build".into(), Err(reason)));
    if parts == Parts::Local
        && let Some(reason) = inputs.unread.first()
    {
        return skip(NotBuilt::Unread(reason.clone()));
    }
    if parts != Parts::Own
        && let Some(err) = inputs
            .charts
            .iter()
            .find_map(|entry| inflate(draft, entry).err())
    {
        return skip(NotBuilt::Chart(err));
    }
    let check = draft.helm.cache.run.as_ref();
    let copy = tool::private_dir(check)?;
    let files = fill(copy.path(), draft, inputs, top, parts)?;
    let run = |(program, verb): &Renderer| {
        let mut command = Command::new(program);
        command
            .args([verb, "."])
            .current_dir(copy.path().join(&top.dir));
        if !inputs.outside.is_empty() {
            command.arg("--load-restrictor=LoadRestrictionsNone");
        }
        let output = if parts == Parts::Fetched {
            tool::download(&mut command, copy.path(), &top.dir, check)
        } else {
            // kustomize clones remote bases with git, which this forbids.
            tool::run(
                command.env("GIT_ALLOW_PROTOCOL", "none"),
                copy.path(),
                &top.dir,
            )
        };
        let objects = output?.and_then(|output| tool::objects(&output));
        Some((format!("{program} {verb}"), objects))
    };
    let run_first = || renderers.iter().find_map(run);
    let Some((tool, mut objects)) = draft.builds.run_once(files, run_first) else {
        return skip(NotBuilt::NoTool);
    };
    if let Ok(objects) = &mut objects {
        draft.builds.complete(objects);
    }
    Ok((tool, objects.map_err(NotBuilt::Failed)))
}

/// Fields of a kustomization that fetch objects, or fail if an object is missing.
const DEPENDENT: [&str; 15] = [
    "helmCharts",
    "helmChartInflationGenerator",
    "generators",
    "transformers",
    "validators",
    "patches",
    "patchesStrategicMerge",
    "patchesJson6902",
    "replacements",
    "replicas",
    "vars",
    "configMapGenerator",
    "secretGenerator",
    "configurations",
    "openapi",
];

fn keep_own_parts(draft: &Draft, dir: &str, kustomization: &mut Value) {
    let Some(fields) = kustomization.as_object_mut() else {
        return;
    };
    fields.retain(|key, _| !DEPENDENT.contains(&&**key));
    for key in ["resources", "bases", "components", "crds"] {
        if let Some(Value::Array(entries)) = fields.get_mut(key) {
            entries.retain(|entry| !is_remote(text(entry)) || draft.has(dir, text(entry)));
        }
    }
    // kustomize refuses a kustomization that has nothing left.
    fields
        .entry("buildMetadata")
        .or_insert(json!(["originAnnotations"]));
}

/// Copies what a kustomization uses, with the draft's changes and the Application's overrides. Returns
/// a hash of the copy.
fn fill(
    root: &Path,
    draft: &Draft,
    inputs: &Inputs,
    top: &Kustomization,
    parts: Parts,
) -> Result<u64, SourceError> {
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
    let mut contents = BTreeMap::new();
    for file in files
        .into_iter()
        .filter(|file| draft.checkout.target_kind(file) == Some(FileKind::File))
    {
        let bytes = draft.checkout.contents(&file).map_err(SourceError::Copy)?;
        contents.insert(file, bytes);
    }
    for change in &draft.changes {
        contents.insert(change.file.clone(), change.after.clone().into());
    }
    for dir in &inputs.dirs {
        let loaded = Kustomization::load(draft, dir, None)?;
        let kustomization = if *dir == top.dir { top } else { &loaded };
        let mut value = kustomization.to_value();
        let has_charts = kustomization.get("helmCharts").next().is_some();
        if parts == Parts::Own {
            keep_own_parts(draft, dir, &mut value);
        } else if has_charts {
            let mut objects = Vec::new();
            for (_, entry) in kustomization.get("helmCharts") {
                objects.extend(inflate(draft, entry)?);
            }
            let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
            contents.insert(child(dir, CHARTS_FILE), list.to_string().into());
            let resources = kustomization
                .get("resources")
                .map(|(entry, _)| entry.clone());
            value["resources"] = resources.chain([Value::from(CHARTS_FILE)]).collect();
            value["helmCharts"] = json!([]);
        }
        if has_charts || kustomization.is_overridden || parts == Parts::Own {
            contents.insert(kustomization.file.clone(), value.to_string().into());
        }
    }
    shorten_resources(draft, inputs, &mut contents);
    let create = |file: &str, write: &dyn Fn(&Path) -> io::Result<()>| {
        let created = fs::create_dir_all(root.join(parent(file)));
        created
            .and_then(|()| write(&root.join(file)))
            .map_err(SourceError::Copy)
    };
    for (file, bytes) in &contents {
        create(file, &|to| fs::write(to, bytes))?;
    }
    for (link, target) in draft.links() {
        create(&link, &|to| symlink(root.join(&target), to))?;
    }
    let mut hasher = DefaultHasher::new();
    (&top.dir, parts == Parts::Fetched, contents, draft.links()).hash(&mut hasher);
    Ok(hasher.finish())
}

/// Leaves out the schemas of CRDs, unless a patch or a replacement may reach into one.
fn shorten_resources(draft: &Draft, inputs: &Inputs, contents: &mut BTreeMap<String, Vec<u8>>) {
    let may_reach_schema = contents.iter().any(|(file, bytes)| {
        !inputs.resources.contains(file)
            && file_name(file) != CHARTS_FILE
            && String::from_utf8_lossy(bytes).contains("openAPIV3Schema")
    });
    if may_reach_schema {
        return;
    }
    for (file, bytes) in contents {
        if inputs.resources.contains(file)
            && let Ok(text) = str::from_utf8(bytes)
            && let Some(short) = draft.builds.shortened(text)
        {
            *bytes = short.as_bytes().into();
        }
    }
}
