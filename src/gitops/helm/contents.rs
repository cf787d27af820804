//! The files of a chart and of its dependencies.

use std::{collections::BTreeMap, path::PathBuf};

use serde_json::Value;

use super::{chart::Chart, values::scalar_text};
use crate::{
    domain::json::{items, text},
    gitops::{
        charts::Remote,
        error::SourceError,
        repository::draft::{Draft, child},
    },
};

/// Deeper directories can only come from a cycle of links or dependencies.
const MAX_DEPTH: usize = 16;

#[derive(Default)]
pub(super) struct Contents {
    /// For each path in the chart, the path in the chart's checkout. That of a dependency from the
    /// cache is absolute.
    pub files: BTreeMap<String, String>,
    /// The charts that come from the cache.
    pub cached: Vec<Remote>,
    /// The directories that were read, as paths like those of `files`.
    dirs: Vec<String>,
}

impl Chart {
    pub(super) fn contents(&self, draft: &Draft) -> Result<Contents, SourceError> {
        self.walk(draft, |chart| draft.helm.require(chart).map(Some))
    }

    /// Returns the files and directories of the checkout that decide the output. It needs no cached
    /// chart.
    pub(in crate::gitops) fn paths(&self, draft: &Draft) -> Option<Vec<String>> {
        let contents = self.walk(draft, |_| Ok(None)).ok()?;

        let parameters = self.file_parameters.iter().map(|(_, file)| file);
        let values = self.files.iter().chain(parameters);
        let mut paths: Vec<String> = values.map(|values| values.file.clone()).collect();
        paths.extend(contents.dirs);
        paths.extend(contents.files.into_values());
        Some(paths)
    }

    /// Lists the chart. `locate` returns the directory of a remote chart, or `None` to skip it.
    fn walk(
        &self,
        draft: &Draft,
        locate: impl Fn(&Remote) -> Result<Option<PathBuf>, SourceError>,
    ) -> Result<Contents, SourceError> {
        let home = self.checkout.as_ref().unwrap_or(draft);
        let mut contents = Contents::default();
        if let Some(chart) = &self.remote {
            contents.cached.push(chart.clone());
            if locate(chart)?.is_none() {
                return Ok(contents);
            }
        }
        let mut pending = vec![(String::new(), self.dir.clone())];
        while let Some((inside, path)) = pending.pop() {
            if !home.is_dir(&path) {
                contents.files.insert(inside, path);
                continue;
            }
            if inside.matches('/').count() > MAX_DEPTH {
                return Err(self.untraceable(format!("{path} contains itself")));
            }
            contents.dirs.push(path.clone());
            for entry in home.entries(&path)? {
                pending.push((child(&inside, &entry), home.resolve(&path, &entry)?));
            }
            let is_subchart = inside.rsplit('/').nth(1) == Some("charts")
                && home.is_file(&child(&path, "Chart.yaml"));
            // A packaged chart has its dependencies.
            let is_packaged = self.remote.is_some() || path.starts_with('/');
            if is_packaged || !(inside.is_empty() || is_subchart) {
                continue;
            }
            let mut added: Vec<(String, String)> = Vec::new();
            for dependency in missing_dependencies(home, &path)? {
                let name = text(&dependency["name"]);
                let repository = &dependency["repository"];
                let dir = match text(repository).strip_prefix("file://") {
                    _ if name.contains('/') || text(repository).is_empty() => {
                        let reason = format!("its dependency {name} is not in {path}/charts");
                        return Err(self.untraceable(reason));
                    }
                    Some(relative) => home.resolve(&path, relative)?,
                    None => {
                        let version = scalar_text(&dependency["version"]).unwrap_or_default();
                        let chart = Remote::new(text(repository), name, &version);
                        let dir = locate(&chart)?;
                        contents.cached.push(chart);
                        let Some(dir) = dir else { continue };
                        dir.to_string_lossy().into()
                    }
                };
                if added.iter().any(|(_, known)| *known == dir) {
                    continue;
                }
                // Under aliases, a chart can be used in several versions.
                let mut copy = child(&inside, &format!("charts/{name}"));
                if added.iter().any(|(known, _)| *known == copy) {
                    copy = format!("{copy}-{}", added.len());
                }
                added.push((copy, dir));
            }
            pending.extend(added);
        }
        Ok(contents)
    }

    /// Returns the name of each dependency, and the key of its values.
    pub(super) fn dependency_keys(&self, draft: &Draft) -> Vec<(String, String)> {
        let home = self.checkout.as_ref().unwrap_or(draft);
        let declared = dependencies(home, &self.dir, "Chart.yaml").unwrap_or_default();
        let keys = declared.iter().map(|dependency| {
            let name = text(&dependency["name"]);
            let key = dependency["alias"].as_str().unwrap_or(name);
            (name.to_owned(), key.to_owned())
        });
        keys.collect()
    }
}

fn dependencies(home: &Draft, dir: &str, file: &str) -> Result<Vec<Value>, SourceError> {
    let documents = home.documents(&home.resolve(dir, file)?)?;
    let listed = documents.iter().map(|root| items(&root["dependencies"]));
    Ok(listed.flatten().cloned().collect())
}

/// Returns the directories of the charts that a chart takes from the checkout.
pub(in crate::gitops) fn local_dependencies(home: &Draft, dir: &str) -> Vec<String> {
    let declared = locked_dependencies(home, dir).unwrap_or_default();
    let paths = declared.iter();
    let paths =
        paths.filter_map(|dependency| text(&dependency["repository"]).strip_prefix("file://"));
    paths
        .filter_map(|path| home.resolve(dir, path).ok())
        .collect()
}

/// Returns the dependencies that are not in `charts/`.
fn missing_dependencies(home: &Draft, dir: &str) -> Result<Vec<Value>, SourceError> {
    let vendored = home.entries(&home.resolve(dir, "charts")?);
    let vendored = vendored.unwrap_or_default();
    let mut declared = locked_dependencies(home, dir)?;
    declared.retain(|dependency| {
        let name = text(&dependency["name"]);
        !vendored.iter().any(|entry| {
            entry == name || (entry.starts_with(&format!("{name}-")) && entry.ends_with(".tgz"))
        })
    });
    Ok(declared)
}

/// Returns the dependencies with the versions that `helm dependency build` takes.
fn locked_dependencies(home: &Draft, dir: &str) -> Result<Vec<Value>, SourceError> {
    let optional = |file| dependencies(home, dir, file).unwrap_or_default();
    let mut all = dependencies(home, dir, "Chart.yaml")?;
    lock(&mut all, optional("Chart.lock"));
    let mut former = optional("requirements.yaml");
    lock(&mut former, optional("requirements.lock"));
    all.extend(former);
    Ok(all)
}

/// Replaces each range with its locked version. Helm writes one entry for each dependency, in order,
/// and with the URL in place of a repository's alias.
fn lock(declared: &mut [Value], mut locked: Vec<Value>) {
    for dependency in declared.iter_mut().filter(|entry| entry.is_object()) {
        let has_name = |entry: &Value| entry["name"] == dependency["name"];
        let Some(entry) = locked.iter().position(has_name).map(|at| locked.remove(at)) else {
            continue;
        };
        let [ours, theirs] = [&*dependency, &entry].map(|side| text(&side["repository"]));
        let is_current = ours.starts_with('@')
            || ours.starts_with("alias:")
            || ours.trim_end_matches('/') == theirs.trim_end_matches('/');
        let version = scalar_text(&dependency["version"]).unwrap_or_default();
        if is_current
            && !Remote::new("", "", &version).is_pinned()
            && let Some(version) = scalar_text(&entry["version"])
        {
            dependency["version"] = version.into();
        }
    }
}
