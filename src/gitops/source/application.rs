//! The sources of an Argo CD Application.

use serde_json::Value;

use crate::{
    domain::{
        edit::{FieldPath, PathStep},
        json::{items, text},
        repo_path::join,
    },
    text::git_url::without_credentials,
};

/// A config management plugin, as the configuration declares.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Plugin {
    /// Empty for the plugin of sources that name none.
    pub name: String,
    /// The tool, if it runs nothing else.
    pub tool: Option<PluginTool>,
    /// All that it reads, if that is known.
    pub paths: Vec<String>,
    /// The values files that it passes to Helm, if they exist.
    pub value_files: Vec<String>,
    /// The variable of the source's `plugin.env` that it passes to Helm as values, or `""`.
    pub values_variable: String,
}

/// The way in which a plugin renders a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PluginTool {
    Kustomize,
    Helm,
    Manifests,
}

/// One source of an Application.
#[derive(Clone, Debug)]
pub(in crate::gitops) struct AppSource {
    /// Its place in the Application: `spec.source` or `spec.sources[1]`.
    pub field: FieldPath,
    pub spec: Value,
    /// The commit that Argo CD last compared the cluster with, or `""`.
    pub synced: String,
}

impl AppSource {
    /// Returns the sources in order. As in Argo CD, `sources` hides `source`.
    pub(in crate::gitops) fn all(application: &Value) -> Vec<Self> {
        let spec = &application["spec"];
        let sync = &application["status"]["sync"];
        let sources = items(&spec["sources"]).iter().enumerate();
        let mut sources: Vec<Self> = sources
            .map(|(index, source)| {
                let mut field = FieldPath::of(&["spec", "sources"]);
                field.0.push(PathStep::Index(index));
                Self {
                    field,
                    spec: source.clone(),
                    synced: text(&sync["revisions"][index]).into(),
                }
            })
            .collect();
        if sources.is_empty() && spec["source"].is_object() {
            sources.push(Self {
                field: FieldPath::of(&["spec", "source"]),
                spec: spec["source"].clone(),
                synced: text(&sync["revision"]).into(),
            });
        }
        sources
    }

    /// Returns the directories of an Application's sources.
    pub(in crate::gitops) fn directories(application: &Value) -> Vec<String> {
        let sources = Self::all(application);
        let with_path = sources.iter().filter(|source| !source.path().is_empty());
        with_path
            .filter_map(|source| join("", source.path()))
            .collect()
    }

    /// The repository's URL, without credentials.
    pub(in crate::gitops) fn repository(&self) -> String {
        without_credentials(text(&self.spec["repoURL"]))
    }

    /// The branch, tag or commit that it follows.
    pub(in crate::gitops) fn revision(&self) -> &str {
        match text(&self.spec["targetRevision"]) {
            "" => "HEAD",
            revision => revision,
        }
    }

    pub(in crate::gitops) fn path(&self) -> &str {
        text(&self.spec["path"])
    }

    /// The name of the chart, if the source is not in Git.
    pub(in crate::gitops) fn chart(&self) -> Option<&str> {
        let named = self.spec["chart"].as_str().filter(|name| !name.is_empty());
        self.artifact().map(|(_, name)| name).or(named)
    }

    /// Splits an `oci://` URL before its last part. It names the artifact itself, whatever `chart` says.
    pub(in crate::gitops) fn artifact(&self) -> Option<(&str, &str)> {
        let url = text(&self.spec["repoURL"]).trim_end_matches('/');
        url.rsplit_once('/')
            .filter(|(registry, _)| registry.starts_with("oci://"))
    }

    /// Whether it selects a tool. Argo CD drops the settings of a tool that are all empty.
    pub(in crate::gitops) fn chooses(&self, tool: &str) -> bool {
        let is_set = |(_, value): &(FieldPath, &Value)| match value {
            Value::Null | Value::Object(_) | Value::Array(_) => false,
            Value::Bool(is_on) => *is_on,
            Value::String(text) => !text.is_empty(),
            Value::Number(_) => true,
        };
        let settings = &self.spec[tool];
        settings.is_object() && (tool == "plugin" || FieldPath::leaves(settings).iter().any(is_set))
    }

    /// Whether it renders nothing, and only lends its files to other sources.
    pub(in crate::gitops) fn is_reference_only(&self) -> bool {
        !text(&self.spec["ref"]).is_empty() && self.path().is_empty() && self.chart().is_none()
    }

    pub(in crate::gitops) fn describe(&self) -> String {
        match (self.chart(), self.path()) {
            (Some(_), _) if self.artifact().is_some() => self.repository(),
            (Some(chart), _) => format!("the chart {chart} of {}", self.repository()),
            (None, "" | ".") => self.repository(),
            (None, path) => format!("{path} of {}", self.repository()),
        }
    }
}
