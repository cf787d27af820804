//! The files and directories that a kustomization uses.

use std::collections::BTreeSet;

use serde_json::Value;

use super::file::{Kustomization, is_component, is_file, is_remote};
use crate::{
    domain::{
        edit::FieldPath,
        join_truncated,
        json::{items, text},
        redacted,
        repo_path::parent,
    },
    gitops::{
        error::SourceError,
        helm::Chart,
        repository::draft::Draft,
        source::{defects::Defect, place::Place, rendering::BuildOption},
    },
};

/// Fields whose entries are plugin configurations, inline or in files.
const PLUGINS: [&str; 3] = ["generators", "transformers", "validators"];
/// Fields whose files change no other object.
const PLAIN: [&str; 4] = [
    "resources",
    "bases",
    "configMapGenerator",
    "secretGenerator",
];
/// Other fields whose entries name files or directories.
const REFERRING: [&str; 12] = [
    "resources",
    "bases",
    "components",
    "patches",
    "patchesStrategicMerge",
    "patchesJson6902",
    "replacements",
    "configMapGenerator",
    "secretGenerator",
    "configurations",
    "crds",
    "openapi",
];

#[derive(Debug, Default)]
pub(in crate::gitops) struct Inputs {
    /// The directories of the kustomization and of all that it includes.
    pub dirs: BTreeSet<String>,
    pub files: BTreeSet<String>,
    /// The entries of `helmCharts`.
    pub charts: Vec<Place>,
    /// What only the network could provide, as clauses.
    pub unread: Vec<String>,
    /// The number of `unread` that kustomize itself can fetch.
    pub remotes: usize,
    /// The files that only add objects of their own: resources, and the data of generators.
    pub plain: BTreeSet<String>,
    /// Those of them that are manifests.
    pub resources: BTreeSet<String>,
    /// Whether included kustomizations are only listed in `files`.
    is_shallow: bool,
    /// The entries that name nothing.
    pub missing: Vec<(Place, String)>,
    /// The entries that name a file outside their kustomization's directory, which kustomize refuses by default.
    pub outside: Vec<(Place, String)>,
}

impl Inputs {
    pub(in crate::gitops) fn of(
        draft: &Draft,
        dir: &str,
        overrides: Option<&FieldPath>,
    ) -> Result<Self, SourceError> {
        let mut inputs = Self::default();
        inputs.add(draft, dir, overrides)?;
        Ok(inputs)
    }

    /// Returns the files and directories of a kustomization that may be broken, up to its first error.
    pub(in crate::gitops) fn paths_so_far(draft: &Draft, dir: &str) -> Vec<String> {
        let mut inputs = Self::default();
        inputs.add(draft, dir, None).ok();
        inputs.files.into_iter().chain(inputs.dirs).collect()
    }

    /// Returns the paths that a kustomization itself names, up to its first error.
    pub(in crate::gitops) fn direct(draft: &Draft, dir: &str) -> BTreeSet<String> {
        let mut inputs = Self {
            is_shallow: true,
            ..Self::default()
        };
        inputs.add(draft, dir, None).ok();
        for entry in &inputs.charts {
            inputs
                .files
                .extend(Chart::of_entry(draft, entry).ok().and_then(Chart::own_dir));
        }
        inputs.files
    }

    /// Returns the entries that need an option of kustomize.
    pub(in crate::gitops) fn needs(&self, draft: &Draft) -> Vec<(BuildOption, Defect)> {
        let charts = self.charts.iter().take(1).map(|place| {
            (
                BuildOption::Helm,
                draft.defect(place, "it has helmCharts".into()),
            )
        });
        let outside = self.outside.iter().map(|(place, entry)| {
            (
                BuildOption::OutsideFiles,
                draft.defect(
                    place,
                    format!("{entry} is outside the kustomization's directory"),
                ),
            )
        });
        charts.chain(outside).collect()
    }

    /// Returns the directory and the inputs of each kustomization that can be built alone.
    pub(in crate::gitops) fn of_all(draft: &Draft) -> Result<Vec<(String, Self)>, SourceError> {
        let files = draft.all_files()?;
        let dirs = files
            .iter()
            .filter(|file| is_file(file) && !is_component(draft, file))
            .map(|file| parent(file));
        Ok(dirs
            .filter_map(|dir| Some((dir.into(), Self::of(draft, dir, None).ok()?)))
            .collect())
    }

    fn add(
        &mut self,
        draft: &Draft,
        dir: &str,
        overrides: Option<&FieldPath>,
    ) -> Result<(), SourceError> {
        if !self.dirs.insert(dir.into()) {
            return Ok(());
        }
        let kustomization = Kustomization::load(draft, dir, overrides)?;
        let file = &kustomization.file;
        self.files.insert(file.clone());
        for (_, entry) in kustomization.get("helmCharts") {
            if let Ok(chart) = Chart::of_entry(draft, entry) {
                self.files.extend(chart.own_files().map(str::to_owned));
            }
            self.charts.push(entry.clone());
        }
        if kustomization
            .get("helmChartInflationGenerator")
            .next()
            .is_some()
        {
            self.unread.push(format!(
                "helmChartInflationGenerator in {file} is not rendered"
            ));
        }
        for key in REFERRING.into_iter().chain(PLUGINS) {
            let is_plugin = PLUGINS.contains(&key);
            let entries = kustomization.get(key).flat_map(|(value, place)| {
                paths(value).into_iter().map(move |entry| (entry, place))
            });
            for (entry, place) in entries {
                let mut configuration = entry.to_owned();
                if entry.contains('\n') || entry.starts_with('{') {
                    // It is inline.
                } else if is_remote(entry) && !draft.has(dir, entry) {
                    self.unread
                        .push(format!("the remote {} was not fetched", redacted(entry)));
                    self.remotes += 1;
                    continue;
                } else {
                    let path = draft.resolve(dir, entry)?;
                    if draft.is_dir(&path) {
                        if self.is_shallow {
                            self.files.insert(path);
                        } else {
                            self.add(draft, &path, None)?;
                        }
                        continue;
                    }
                    if key == "resources" {
                        self.resources.insert(path.clone());
                    }
                    if PLAIN.contains(&key) {
                        self.plain.insert(path.clone());
                    }
                    if !dir.is_empty() && !path.starts_with(&format!("{dir}/")) {
                        self.outside.push((place.clone(), entry.into()));
                    }
                    if !draft.is_file(&path) && !entry.is_empty() {
                        self.missing.push((place.clone(), entry.into()));
                    }
                    if is_plugin {
                        configuration = draft.read(&path)?;
                    }
                    self.files.insert(path);
                }
                if is_plugin && configuration.contains("://") {
                    self.unread.push(format!(
                        "a plugin in {file} names a URL, which is never fetched"
                    ));
                }
            }
        }
        Ok(())
    }
}

/// Returns the paths in an entry of a kustomization.
fn paths(entry: &Value) -> Vec<&str> {
    let listed = items(&entry["files"]).iter().chain(items(&entry["envs"]));
    // A generator's file may be given as `key=path`.
    let listed = listed.filter_map(|file| text(file).splitn(2, '=').last());
    let single = [entry, &entry["path"], &entry["env"]].into_iter();
    single.filter_map(Value::as_str).chain(listed).collect()
}

/// Notes the other kustomizations that use a changed file, and uncommitted files that this one uses.
pub(in crate::gitops) fn notes(
    draft: &Draft,
    dir: &str,
    overrides: Option<&FieldPath>,
) -> Result<Vec<String>, SourceError> {
    let own = Inputs::of(draft, dir, overrides)?;
    let mut others = Inputs::of_all(draft)?;
    others.retain(|(dir, _)| !own.dirs.contains(dir));
    let mut notes = Vec::new();
    for change in draft
        .changes
        .iter()
        .filter(|change| change.before.is_some())
    {
        let users = others
            .iter()
            .filter(|(_, inputs)| inputs.files.contains(&change.file));
        let users: Vec<&str> = users
            .map(|(dir, _)| if dir.is_empty() { "." } else { dir.as_str() })
            .collect();
        if !users.is_empty() {
            let file = &change.file;
            let users = join_truncated(&users, 5);
            notes.push(format!(
                "{file} is shared: the change also reaches {users}."
            ));
        }
    }
    let charts = own.charts.iter();
    for chart in charts.filter_map(|entry| Chart::of_entry(draft, entry).ok()) {
        notes.extend(chart.caveats(draft));
    }
    notes.dedup();
    let is_changed = |file: &&String| draft.changes.iter().any(|change| change.file == **file);
    let unchanged: Vec<&String> = own.files.iter().filter(|file| !is_changed(file)).collect();
    let dirty = draft.checkout.dirty(&unchanged)?;
    if !dirty.is_empty() {
        notes.push(format!(
            "The source was read with uncommitted changes in {}, which Argo CD does not see.",
            join_truncated(&dirty, 5)
        ));
    }
    Ok(notes)
}
