//! The charts that a kustomization lists under `helmCharts`.

use serde_json::Value;

use super::{
    chart::{Chart, ReleaseDeclaration, ValuesFile, kustomization},
    values::scalar_text,
};
use crate::{
    domain::{
        json::{items, text},
        repo_path::parent,
    },
    gitops::{
        charts::Remote,
        error::SourceError,
        repository::draft::{Draft, child},
        source::place::Place,
    },
};

impl Chart {
    /// Opens the chart of an entry. As in kustomize, a copy in the chart home comes first.
    pub(in crate::gitops) fn of_entry(draft: &Draft, place: &Place) -> Result<Self, SourceError> {
        let root = kustomization(draft, place)?;
        let entry = place.path.get(&root).unwrap_or(&Value::Null);
        let dir = parent(place.file.as_deref().unwrap_or_default());
        let name = text(&entry["name"]);
        let repository = text(&entry["repo"]);
        let version = scalar_text(&entry["version"]).unwrap_or_default();
        let home = root["helmGlobals"]["chartHome"].as_str();
        let home = home.unwrap_or("charts");
        let mut chart = Self::new(ReleaseDeclaration::Entry(place.clone(), name.into()));

        let is_wanted = |copy: &String| {
            let metadata = draft.documents(&child(copy, "Chart.yaml"));
            let has_version = |metadata: &Value| {
                let own = scalar_text(&metadata["version"]).unwrap_or_default();
                version.is_empty() || own.trim_start_matches('v') == version.trim_start_matches('v')
            };
            metadata.is_ok_and(|documents| documents.iter().any(has_version))
        };
        let plain = draft.resolve(dir, &child(home, name));
        let versioned = draft.resolve(dir, &format!("{home}/{name}-{version}/{name}"));
        if repository.is_empty() {
            chart.dir = plain?;
            if !draft.is_file(&child(&chart.dir, "Chart.yaml")) {
                let reason = format!("it has no repo, and {} has no Chart.yaml", chart.dir);
                return Err(chart.untraceable(reason));
            }
        } else if let Some(copy) = [versioned, plain].into_iter().flatten().find(is_wanted) {
            chart.dir = copy;
        } else {
            chart.use_cache(draft, Remote::new(repository, name, &version));
        }

        let open = |path: &Value| {
            if text(path).contains("://") {
                return Err(
                    chart.untraceable("one of its values files is a URL, which is not read")
                );
            }
            let file = draft.resolve(dir, text(path))?;
            Ok(ValuesFile {
                file,
                checkout: None,
            })
        };
        let inline = entry["valuesInline"].as_object();
        let has_inline = inline.is_some_and(|values| !values.is_empty());
        let merge = text(&entry["valuesMerge"]);
        let mut files = Vec::new();
        match entry["valuesFile"].as_str() {
            _ if has_inline && merge == "replace" => {}
            Some(_) => files.push(open(&entry["valuesFile"])?),
            // The chart's own values take the place of the file, and win.
            None if merge == "merge" => files.push(ValuesFile {
                file: child(&chart.dir, "values.yaml"),
                checkout: Some(chart.checkout.as_ref().unwrap_or(draft).clone()),
            }),
            None => {}
        }
        let inline_position = if merge == "merge" { 0 } else { files.len() };
        for path in items(&entry["additionalValuesFiles"]) {
            files.push(open(path)?);
        }
        (chart.files, chart.inline_position) = (files, inline_position);
        Ok(chart)
    }

    /// Returns the values files in the checkout.
    pub(in crate::gitops) fn own_files(&self) -> impl Iterator<Item = &str> {
        let own = self.files.iter().filter(|file| file.checkout.is_none());
        own.map(|file| &*file.file)
    }
}
