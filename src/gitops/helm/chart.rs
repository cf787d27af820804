//! A chart, and the values files and options that an Application gives it.

use std::{cell::OnceCell, collections::BTreeMap};

use serde_json::Value;

use crate::{
    domain::edit::FieldPath,
    gitops::{
        application::AppSource,
        checkouts::Checkouts,
        draft::{Draft, child},
        error::SourceError,
        origin::Origin,
        place::Place,
        source::untraceable,
        target::{items, name, text},
    },
};

/// Deeper directories can only come from a cycle of links or dependencies.
const MAX_DEPTH: usize = 16;

/// A file that the Application names.
pub(super) struct ValuesFile {
    pub file: String,
    /// Its checkout, if that is not the one that is edited.
    pub checkout: Option<Draft>,
}

impl ValuesFile {
    pub(super) fn read(&self, draft: &Draft) -> Result<String, SourceError> {
        self.checkout.as_ref().unwrap_or(draft).read(&self.file)
    }
}

pub(in crate::gitops) struct Chart {
    pub(super) source: AppSource,
    pub(super) dir: String,
    /// The chart's checkout, if that is not the one that is edited.
    pub(super) checkout: Option<Draft>,
    /// The `valueFiles`; a later one wins.
    pub(super) files: Vec<ValuesFile>,
    /// The `fileParameters`, with their keys.
    pub(super) file_parameters: Vec<(String, ValuesFile)>,
    /// The fields that differ between two runs, as JSON pointers into the list of objects, with the
    /// values of the first run.
    pub(super) random: OnceCell<Vec<(String, Value)>>,
}

impl Chart {
    /// Opens the chart of `source`, whose checkout is `home`. The checkout to edit is that of the
    /// last values file, which overrides the others.
    pub(in crate::gitops) fn open(
        checkouts: &Checkouts,
        home: Draft,
        source: &AppSource,
    ) -> Result<Origin, SourceError> {
        let mut chart = Self {
            source: source.clone(),
            dir: home.resolve("", source.path())?,
            checkout: None,
            files: Vec::new(),
            file_parameters: Vec::new(),
            random: OnceCell::new(),
        };
        let may_be_missing = chart.option(&home, "ignoreMissingValueFiles")?.1 == true;
        let mut found = Vec::new();
        for path in items(&chart.option(&home, "valueFiles")?.1) {
            let (file, draft, source) = chart.resolve(checkouts, &home, text(path))?;
            if !may_be_missing || draft.is_file(&file) {
                found.push((file, draft, source));
            }
        }
        let (edited, edited_source) = match found.last() {
            Some((_, draft, source)) => (draft.clone(), source.clone()),
            None => (home.clone(), source.clone()),
        };
        let other = |draft: Draft| (draft.checkout != edited.checkout).then_some(draft);
        for parameter in items(&chart.option(&home, "fileParameters")?.1) {
            let (file, draft, _) = chart.resolve(checkouts, &home, text(&parameter["path"]))?;
            let (key, checkout) = (text(&parameter["name"]).into(), other(draft));
            chart
                .file_parameters
                .push((key, ValuesFile { file, checkout }));
        }
        for (file, draft, _) in found {
            let checkout = other(draft);
            chart.files.push(ValuesFile { file, checkout });
        }
        chart.checkout = other(home);
        Ok(Origin {
            draft: edited,
            source: Box::new(chart),
            app_source: Some(edited_source),
            notes: Vec::new(),
        })
    }

    /// Finds a file by its path from the chart, from the root (`/…`) or in another source (`$ref/…`).
    fn resolve(
        &self,
        checkouts: &Checkouts,
        home: &Draft,
        path: &str,
    ) -> Result<(String, Draft, AppSource), SourceError> {
        if path.contains("://") || path.contains(['*', '?', '[']) {
            let reason = "one of its values files is a URL or a pattern, which is not read";
            return Err(self.untraceable(reason));
        }
        let path = self.substitute(home, path);
        let sources = AppSource::all(&home.application);
        let referenced = path.strip_prefix('$').and_then(|path| path.split_once('/'));
        let Some((reference, path)) = referenced else {
            let dir = if path.starts_with('/') { "" } else { &self.dir };
            let file = home.resolve(dir, path.trim_start_matches('/'))?;
            return Ok((file, home.clone(), self.source.clone()));
        };
        let source = sources
            .iter()
            .find(|source| source.spec["ref"] == reference);
        let source =
            source.ok_or_else(|| self.untraceable(format!("no source has the ref {reference}")))?;
        let (checkout, _) = checkouts.choose(source, &sources)?;
        let draft = Draft::new(checkout, Some(&home.application));
        Ok((draft.resolve("", path)?, draft, source.clone()))
    }

    /// Returns the place and the value of a Helm option. As in Argo CD, `.argocd-source` files in
    /// the chart override the Application.
    pub(super) fn option(&self, draft: &Draft, key: &str) -> Result<(Place, Value), SourceError> {
        let home = self.checkout.as_ref().unwrap_or(draft);
        let own = format!(".argocd-source-{}.yaml", name(&draft.application));
        for file in [&*own, ".argocd-source.yaml"] {
            let file = home.resolve(&self.dir, file)?;
            if !home.is_file(&file) {
                continue;
            }
            let documents = home.documents(&file)?;
            if let Some(value) = documents.first().and_then(|root| root["helm"].get(key)) {
                if self.checkout.is_some() {
                    return Err(self
                        .untraceable(format!("{file} overrides the values of another checkout")));
                }
                return Ok((
                    Place::document(&file, 0).key("helm").key(key),
                    value.clone(),
                ));
            }
        }
        let path: FieldPath = self.source.field.clone().keys(&["helm", key]);
        let value = path.get(&draft.application).cloned().unwrap_or_default();
        Ok((Place::in_application(path), value))
    }

    /// Replaces the variables of Argo CD's build environment.
    pub(super) fn substitute(&self, draft: &Draft, input: &str) -> String {
        let (source, application) = (&self.source, &draft.application);
        let short = |length| source.synced.get(..length).unwrap_or_default();
        let repository = source.repository();
        // A name comes before the names that it starts with.
        let variables = [
            (
                "NAMESPACE",
                text(&application["spec"]["destination"]["namespace"]),
            ),
            ("NAME", name(application)),
            ("PROJECT_NAME", text(&application["spec"]["project"])),
            ("REVISION_SHORT_8", short(8)),
            ("REVISION_SHORT", short(7)),
            ("REVISION", source.synced.as_str()),
            ("SOURCE_PATH", source.path()),
            ("SOURCE_REPO_URL", repository.as_str()),
            ("SOURCE_TARGET_REVISION", source.revision()),
        ];
        variables
            .iter()
            .fold(input.to_owned(), |output, (name, value)| {
                let output = output.replace(&format!("${{ARGOCD_APP_{name}}}"), value);
                output.replace(&format!("$ARGOCD_APP_{name}"), value)
            })
    }

    /// Returns the files of the chart and its `file://` dependencies: for each path in the chart,
    /// the path in its checkout.
    pub(super) fn contents(&self, draft: &Draft) -> Result<BTreeMap<String, String>, SourceError> {
        let home = self.checkout.as_ref().unwrap_or(draft);
        let mut files = BTreeMap::new();
        let mut pending = vec![(String::new(), self.dir.clone())];
        while let Some((inside, path)) = pending.pop() {
            if !home.is_dir(&path) {
                files.insert(inside, path);
                continue;
            }
            if inside.matches('/').count() > MAX_DEPTH {
                return Err(self.untraceable(format!("{path} contains itself")));
            }
            for entry in home.entries(&path)? {
                pending.push((child(&inside, &entry), home.resolve(&path, &entry)?));
            }
            let is_subchart = inside.rsplit('/').nth(1) == Some("charts")
                && home.is_file(&child(&path, "Chart.yaml"));
            if inside.is_empty() || is_subchart {
                for (name, dir) in self.local_dependencies(home, &path)? {
                    pending.push((child(&inside, &format!("charts/{name}")), dir));
                }
            }
        }
        Ok(files)
    }

    /// Returns the name and directory of each dependency that is not in `charts/`.
    fn local_dependencies(
        &self,
        home: &Draft,
        dir: &str,
    ) -> Result<Vec<(String, String)>, SourceError> {
        let metadata = home.documents(&home.resolve(dir, "Chart.yaml")?)?;
        let vendored = home
            .entries(&home.resolve(dir, "charts")?)
            .unwrap_or_default();
        let mut local = Vec::new();
        for dependency in metadata
            .iter()
            .flat_map(|root| items(&root["dependencies"]))
        {
            let name = text(&dependency["name"]);
            let is_copy = |entry: &String| {
                entry == name || (entry.starts_with(&format!("{name}-")) && entry.ends_with(".tgz"))
            };
            match text(&dependency["repository"]).strip_prefix("file://") {
                _ if vendored.iter().any(is_copy) => {}
                Some(path) if !name.contains('/') => {
                    local.push((name.into(), home.resolve(dir, path)?))
                }
                _ => {
                    return Err(self.untraceable(format!(
                        "its dependency {name} is not in the checkout, and charts are never \
                         downloaded; run helm dependency build in {dir}"
                    )));
                }
            }
        }
        Ok(local)
    }

    pub(super) fn untraceable(&self, reason: impl AsRef<str>) -> SourceError {
        untraceable(&self.source, reason.as_ref())
    }
}
