//! The output of `helmCharts`. Helm is run for each entry, so that kustomize never pulls a chart.

use serde_json::Value;

use super::file::Kustomization;
use crate::{
    domain::json::name,
    gitops::{
        error::SourceError,
        helm::Chart,
        repository::draft::Draft,
        source::{
            Source,
            place::Place,
            target::kind,
            traced::{LayerEffect, Traced},
        },
    },
};

/// Renders the chart of an entry.
pub(in crate::gitops) fn inflate(draft: &Draft, entry: &Place) -> Result<Vec<Value>, SourceError> {
    let mut objects = Chart::of_entry(draft, entry)?.objects(draft)?;
    objects.retain(|object| !kind(object).is_empty());
    Ok(objects)
}

/// Adds the objects of each chart. One that cannot be rendered adds only the draft's stand-in.
pub(super) fn trace(draft: &Draft, kustomization: &Kustomization, objects: &mut Vec<Traced>) {
    for (_, entry) in kustomization.get("helmCharts") {
        let chart = Chart::of_entry(draft, entry);
        let Ok(rendering) = chart.and_then(|chart| chart.render(draft, &[])) else {
            continue;
        };
        let mut resources = entry.clone();
        resources.path.0.clear();
        for value in rendering.objects {
            if kind(&value).is_empty() || !value["metadata"].is_object() {
                continue;
            }
            let mut object = Traced::new(value, entry.clone());
            object.record(entry.clone(), LayerEffect::Chart);
            object.listed = Some((resources.key("resources"), String::new()));
            if rendering.skipped.is_some() {
                object.is_approximate = true;
                // The chart may leave out the namespace, and then its patches do too.
                let name = name(&object.value).to_owned();
                object.former.push((String::new(), name));
            }
            objects.push(object);
        }
    }
}
