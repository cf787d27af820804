//! A chart, and the values files and options that a release gives it.

use serde_json::{Value, json};

use crate::{
    domain::{
        edit::FieldPath,
        json::{items, name, text},
        repo_path::file_name,
    },
    gitops::{
        charts::{CacheMode, Remote},
        error::SourceError,
        repository::{checkout::Checkout, checkouts::Checkouts, draft::Draft},
        source::{
            application::{AppSource, Plugin},
            place::Place,
        },
    },
};

/// The declaration that a chart is rendered.
pub(super) enum ReleaseDeclaration {
    /// A source of an Application, and the plugin that runs Helm for it, if Argo CD does not.
    Source(Box<AppSource>, Option<Plugin>),
    /// An entry of a kustomization's `helmCharts`, and the name of its chart.
    Entry(Place, String),
}

/// A file that the release names.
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
    pub(super) release: ReleaseDeclaration,
    pub(super) dir: String,
    /// The chart's checkout or its directory in the cache, if it is not in the one that is edited.
    pub(super) checkout: Option<Draft>,
    /// Where the chart comes from, if it is not in Git.
    pub(super) remote: Option<Remote>,
    /// The values files; a later one wins.
    pub(super) files: Vec<ValuesFile>,
    /// The number of `files` that the inline values override.
    pub(super) inline_position: usize,
    /// The `fileParameters`, with their keys.
    pub(super) file_parameters: Vec<(String, ValuesFile)>,
}

/// A chart with the checkout to edit, and the source whose repository that is.
pub(in crate::gitops) struct Opened {
    pub chart: Chart,
    pub draft: Draft,
    pub source: AppSource,
}

impl Chart {
    pub(super) const fn new(release: ReleaseDeclaration) -> Self {
        Self {
            release,
            dir: String::new(),
            checkout: None,
            remote: None,
            files: Vec::new(),
            inline_position: 0,
            file_parameters: Vec::new(),
        }
    }

    /// Takes the chart from the cache, which need not have it yet.
    pub(super) fn use_cache(&mut self, draft: &Draft, remote: Remote) {
        let mut home = Draft::new(Checkout::at(&draft.helm.cache.path(&remote)), None);
        home.application.clone_from(&draft.application);
        home.helm = draft.helm.clone();
        (self.checkout, self.remote) = (Some(home), Some(remote));
    }

    /// Opens a source that names a chart in a Helm repository.
    pub(in crate::gitops) fn in_cache(
        checkouts: &Checkouts,
        application: &Value,
        source: &AppSource,
    ) -> Result<Opened, SourceError> {
        let has_manifests = !matches!(source.path(), "" | "." | "./")
            || ["kustomize", "directory", "plugin"]
                .iter()
                .any(|tool| source.spec[tool].is_object());
        let repository = match source.artifact() {
            Some(_) if has_manifests => return Err(SourceError::InRegistry(source.repository())),
            Some((registry, _)) => registry.into(),
            None => source.repository(),
        };
        // For a range, Argo CD reports the version that it took.
        let name = source.chart().unwrap_or_default();
        let remote = |version: &str| Remote::new(&repository, name, version);
        let declared = remote(text(&source.spec["targetRevision"]));
        let synced = remote(&source.synced);
        let is_exact = checkouts.charts.mode == CacheMode::Pinned;
        let remote = if declared.is_pinned() || !synced.is_pinned() || is_exact {
            declared
        } else {
            synced
        };
        let home = Checkout::at(&checkouts.charts.path(&remote));
        let home = checkouts.draft(home, application);
        let mut chart = Self::new(ReleaseDeclaration::Source(Box::new(source.clone()), None));
        chart.remote = Some(remote);
        chart.with_values(checkouts, home, source)
    }

    /// Opens the chart of `source`, whose checkout is `home`.
    pub(in crate::gitops) fn in_git(
        checkouts: &Checkouts,
        home: Draft,
        source: &AppSource,
        plugin: Option<&Plugin>,
    ) -> Result<Opened, SourceError> {
        let mut chart = Self::new(ReleaseDeclaration::Source(
            Box::new(source.clone()),
            plugin.cloned(),
        ));
        chart.dir = home.resolve("", source.path())?;
        chart.with_values(checkouts, home, source)
    }

    /// Finds the files that the source names. The checkout to edit is that of the last values file
    /// in Git, which overrides the others.
    fn with_values(
        mut self,
        checkouts: &Checkouts,
        home: Draft,
        source: &AppSource,
    ) -> Result<Opened, SourceError> {
        let may_be_missing = self.option_value(&home, "ignoreMissingValueFiles")? == true;
        if may_be_missing && let Some(remote) = self.remote.as_ref() {
            // Only the chart can tell which of its files exist. Rendering reports a failure.
            home.helm.require(remote).ok();
        }
        let mut found = Vec::new();
        for path in items(&self.option_value(&home, "valueFiles")?) {
            let (file, draft, source) = self.resolve(checkouts, &home, source, text(path))?;
            if !may_be_missing || draft.is_file(&file) {
                found.push((file, draft, source));
            }
        }
        let in_git = found.iter().rfind(|(.., source)| source.chart().is_none());
        let (mut edited, edited_source) = match in_git {
            Some((_, draft, source)) => (draft.clone(), source.clone()),
            None => (home.clone(), source.clone()),
        };
        edited.helm = home.helm.clone();
        let only_cache = edited_source.chart().is_some();
        let other =
            |draft: Draft| (only_cache || draft.checkout != edited.checkout).then_some(draft);
        for parameter in items(&self.option_value(&home, "fileParameters")?) {
            let path = text(&parameter["path"]);
            let (file, draft, _) = self.resolve(checkouts, &home, source, path)?;
            let key = text(&parameter["name"]).into();
            let checkout = other(draft);
            self.file_parameters
                .push((key, ValuesFile { file, checkout }));
        }
        for (file, draft, _) in found {
            let checkout = other(draft);
            self.files.push(ValuesFile { file, checkout });
        }
        self.inline_position = self.files.len();
        self.checkout = other(home);
        Ok(Opened {
            chart: self,
            draft: edited,
            source: edited_source,
        })
    }

    /// Finds a file by its path from the chart, from the root (`/…`) or in another source (`$ref/…`).
    fn resolve(
        &self,
        checkouts: &Checkouts,
        home: &Draft,
        own: &AppSource,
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
            return Ok((file, home.clone(), own.clone()));
        };
        let source = sources
            .iter()
            .find(|source| source.spec["ref"] == reference);
        let source =
            source.ok_or_else(|| self.untraceable(format!("no source has the ref {reference}")))?;
        let (checkout, _) = checkouts.choose(source, &sources)?;
        let draft = checkouts.draft(checkout, &home.application);
        Ok((draft.resolve("", path)?, draft, source.clone()))
    }

    pub(super) fn option_value(&self, draft: &Draft, key: &str) -> Result<Value, SourceError> {
        self.option(draft, key).map(|(_, value)| value)
    }

    /// Returns the place and the value of a Helm option. As in Argo CD, `.argocd-source` files in
    /// the chart override the Application.
    pub(super) fn option(&self, draft: &Draft, key: &str) -> Result<(Place, Value), SourceError> {
        let source = match &self.release {
            ReleaseDeclaration::Source(source, None) => source,
            ReleaseDeclaration::Source(source, Some(plugin)) => {
                return Ok(plugin_option(draft, source, plugin, key));
            }
            ReleaseDeclaration::Entry(place, _) => return entry_option(draft, place, key),
        };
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
        let path: FieldPath = source.field.clone().keys(&["helm", key]);
        let value = path.get(&draft.application).cloned().unwrap_or_default();
        Ok((Place::in_application(path), value))
    }

    /// Replaces the variables of Argo CD's build environment.
    pub(super) fn substitute(&self, draft: &Draft, input: &str) -> String {
        let ReleaseDeclaration::Source(source, _) = &self.release else {
            return input.into();
        };
        substitute_variables(&draft.application, source, input)
    }

    /// Returns the place that declares the release.
    pub(super) fn release_place(&self) -> Place {
        match &self.release {
            ReleaseDeclaration::Source(source, _) => Place::in_application(source.field.clone()),
            ReleaseDeclaration::Entry(place, _) => place.clone(),
        }
    }

    /// Returns the strongest place for values that is a file of the checkout.
    pub(super) fn values_place(&self) -> Option<Place> {
        let last = self.own_files().last();
        match (last, &self.release) {
            (Some(file), _) => Some(Place::document(file, 0)),
            (None, ReleaseDeclaration::Entry(place, _)) => Some(place.clone()),
            (None, ReleaseDeclaration::Source(..)) => None,
        }
    }

    /// Returns the chart's own `values.yaml`, if it is in the checkout.
    pub(super) fn defaults_file(&self, draft: &Draft) -> Option<String> {
        let file = draft.resolve(&self.dir, "values.yaml").ok();
        file.filter(|file| self.checkout.is_none() && draft.is_file(file))
    }

    /// Returns the chart's directory, if it is in the checkout.
    pub(in crate::gitops) fn own_dir(self) -> Option<String> {
        self.checkout.is_none().then_some(self.dir)
    }

    /// Returns the name of the chart, or of its directory.
    pub(super) fn name(&self) -> &str {
        match (&self.remote, &self.release) {
            (Some(remote), _) => &remote.name,
            (None, ReleaseDeclaration::Entry(_, name)) => name,
            (None, ReleaseDeclaration::Source(..)) => file_name(&self.dir),
        }
    }

    pub(super) fn describe(&self) -> String {
        match &self.release {
            ReleaseDeclaration::Source(source, _) => source.describe(),
            ReleaseDeclaration::Entry(place, name) => {
                let file = place.file.as_deref().unwrap_or_default();
                format!("the chart {name} in {file}")
            }
        }
    }

    pub(super) fn untraceable(&self, reason: impl AsRef<str>) -> SourceError {
        SourceError::Untraceable {
            what: self.describe(),
            reason: reason.as_ref().into(),
        }
    }
}

/// Replaces the variables of the build environment of a source.
pub(in crate::gitops) fn substitute_variables(
    application: &Value,
    source: &AppSource,
    input: &str,
) -> String {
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

/// Returns what the configuration says that a plugin passes to Helm.
fn plugin_option(draft: &Draft, source: &AppSource, plugin: &Plugin, key: &str) -> (Place, Value) {
    let variable = source.field.clone().keys(&["plugin", "env"]);
    let variable = variable.item("name", plugin.values_variable.as_str());
    let path = variable.keys(&["value"]);
    let value = match key {
        "valueFiles" => json!(plugin.value_files),
        "ignoreMissingValueFiles" => true.into(),
        "values" => path.get(&draft.application).cloned().unwrap_or_default(),
        _ => Value::Null,
    };
    (Place::in_application(path), value)
}

/// Returns the field of a kustomization's entry that corresponds to an Application's option.
fn entry_option(draft: &Draft, entry: &Place, key: &str) -> Result<(Place, Value), SourceError> {
    let root = kustomization(draft, entry)?;
    let place = entry.key(match key {
        "valuesObject" => "valuesInline",
        key => key,
    });
    let value = match (place.path.get(&root), key) {
        (Some(value), _) => value.clone(),
        (None, "namespace") => root["namespace"].clone(),
        (None, "releaseName") => {
            let template = entry.key("nameTemplate").path.get(&root).cloned();
            // Helm's name for a release that is only rendered.
            template.unwrap_or_else(|| "release-name".into())
        }
        (None, _) => Value::Null,
    };
    Ok((place, value))
}

/// Returns the kustomization that has an entry.
pub(super) fn kustomization(draft: &Draft, entry: &Place) -> Result<Value, SourceError> {
    let documents = draft.documents(entry.file.as_deref().unwrap_or_default())?;
    let document = documents.into_iter().nth(entry.document);
    Ok(document.unwrap_or_default())
}
