//! Builds a kustomization for the check of a push. A part that cannot be rendered hides neither the
//! objects nor the errors of the kustomization's own files.

use std::collections::BTreeSet;

use super::{
    evaluate::trace,
    file::{Kustomization, is_file},
    inputs::Inputs,
    render::{NotBuilt, Parts, RENDERERS, attempt},
};
use crate::{
    domain::{
        edit::FieldPath,
        json::{items, name, text},
    },
    gitops::{
        error::SourceError,
        helm::Chart,
        repository::draft::Draft,
        source::{
            application::PluginTool,
            defects::{Defect, syntax_error_in},
            rendering::Build,
            target::kind,
            traced::{LayerEffect, Traced},
        },
    },
};

/// A part of the errors with which kustomize refuses to run a plugin, which Argo CD may have.
const NEEDS_PLUGIN: &str = "external plugin";

/// If kustomize cannot be run, the objects come from reading the files.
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
    let top = Kustomization::load(draft, dir, overrides)?;
    let fetches = inputs.remotes > 0
        && inputs.remotes == inputs.unread.len()
        && draft.helm.cache.fetching_run().is_some();
    let (tool, result) = attempt(
        draft,
        &top,
        &inputs,
        &RENDERERS,
        if fetches {
            Parts::Fetched
        } else {
            Parts::Local
        },
    )?;
    let failure = |tool, message| match not_a_manifest(draft, &inputs) {
        Some(defect) => SourceError::Defect(defect),
        None => SourceError::ToolFailed {
            what: dir.into(),
            tool,
            message,
        },
    };
    let mut build = Build {
        needs: inputs.needs(draft),
        tools: vec![PluginTool::Kustomize],
        ..Build::default()
    };
    build
        .tools
        .extend((!inputs.charts.is_empty()).then_some(PluginTool::Helm));
    let reason = match result {
        Ok(objects) => {
            if fetches || !inputs.charts.is_empty() {
                build.own = Some(own_objects(
                    &trace(draft, dir, overrides).unwrap_or_default(),
                ));
            }
            build.objects = objects;
            return Ok(build);
        }
        Err(NotBuilt::Chart(
            err @ (SourceError::ToolFailed { .. }
            | SourceError::ChartNotPulled {
                is_absent: true, ..
            }),
        )) => return Err(err),
        Err(NotBuilt::Failed(message)) if fetches && is_download_error(&message) => {
            format!("a remote base could not be fetched: {message}")
        }
        Err(NotBuilt::Failed(message)) if !message.contains(NEEDS_PLUGIN) => {
            return Err(failure(tool, message));
        }
        Err(reason) => reason.to_string(),
    };
    let charts = inputs
        .charts
        .iter()
        .filter_map(|entry| Chart::of_entry(draft, entry).ok());
    for chart in charts {
        if let Some(defect) = chart
            .own_files()
            .find_map(|file| syntax_error_in(file, &draft.read(file).ok()?))
        {
            return Err(SourceError::Defect(defect));
        }
    }
    if let (tool, Err(NotBuilt::Failed(message))) =
        attempt(draft, &top, &inputs, &RENDERERS, Parts::Own)?
    {
        return Err(failure(tool, message));
    }
    let traced = match trace(draft, dir, overrides) {
        Ok(traced) => traced,
        Err(err @ SourceError::Yaml { .. }) => return Err(err),
        Err(_) => {
            return Err(SourceError::Untraceable {
                what: dir.into(),
                reason,
            });
        }
    };
    build.own = Some(own_objects(&traced));
    build.objects = traced.into_iter().map(|object| object.value).collect();
    build.add_unrendered(reason, shaping_inputs(draft, &top, &inputs));
    Ok(build)
}

/// Whether an error may be that of this machine's network or credentials. A missing ref is not.
fn is_download_error(message: &str) -> bool {
    ["://", "git", "download"]
        .iter()
        .any(|sign| message.contains(sign))
        && !message.contains("find remote ref")
}

/// Returns the kind and the name of each object that no chart renders.
fn own_objects(traced: &[Traced]) -> BTreeSet<(String, String)> {
    let own = traced.iter().filter(|object| {
        object
            .layers
            .iter()
            .all(|layer| layer.effect != LayerEffect::Chart)
    });
    own.map(|object| (kind(&object.value).into(), name(&object.value).into()))
        .collect()
}

/// Finds a resource that is only text. kustomize would quote that text, which may be a secret.
fn not_a_manifest(draft: &Draft, inputs: &Inputs) -> Option<Defect> {
    inputs.dirs.iter().find_map(|dir| {
        let kustomization = Kustomization::load(draft, dir, None).ok()?;
        let mut resources = kustomization.get("resources");
        resources.find_map(|(entry, _)| {
            let file = draft.resolve(dir, text(entry)).ok()?;
            let is_text = draft
                .documents(&file)
                .ok()?
                .iter()
                .any(|document| document.is_string());
            is_text.then(|| Defect {
                message: format!("{} is not a manifest", text(entry)),
                file,
                line: 1,
            })
        })
    })
}

/// Returns all that can change which objects the charts and the remote parts render.
fn shaping_inputs(draft: &Draft, top: &Kustomization, inputs: &Inputs) -> Vec<String> {
    let mut texts = Vec::new();
    for dir in &inputs.dirs {
        let Ok(loaded) = Kustomization::load(draft, dir, None) else {
            continue;
        };
        let mut value = if *dir == top.dir {
            top.to_value()
        } else {
            loaded.to_value()
        };
        let is_plain = |entry| {
            draft
                .resolve(dir, text(entry))
                .is_ok_and(|path| inputs.plain.contains(&path))
        };
        let others: Vec<_> = items(&value["resources"])
            .iter()
            .filter(|entry| !is_plain(entry))
            .cloned()
            .collect();
        value["resources"] = others.into();
        for key in [
            "images",
            "replicas",
            "configMapGenerator",
            "secretGenerator",
        ] {
            value[key].take();
        }
        value.sort_all_objects();
        texts.push(value.to_string());
    }
    let charts = inputs
        .charts
        .iter()
        .filter_map(|entry| Chart::of_entry(draft, entry).ok()?.paths(draft));
    let files = inputs
        .files
        .difference(&inputs.plain)
        .cloned()
        .chain(charts.flatten());
    texts.extend(
        files
            .filter(|file| !is_file(file))
            .filter_map(|file| draft.read(&file).ok()),
    );
    texts
}
