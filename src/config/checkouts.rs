//! The sections `[[repository]]`, `[[plugin]]` and `[check]`.

use std::path::{Path, PathBuf};

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};

use super::{Day, Field, Invalid, expand, values::any_case};

/// A local checkout of a Git repository.
#[derive(Clone, Debug, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct RepositoryConfig {
    /// The repository, as the `repoURL` of its Applications names it. Its HTTPS and SSH forms match
    /// each other.
    pub url: String,
    /// Directory of the checkout. A relative path starts at the directory of this file.
    pub checkout: PathBuf,
}

/// A config management plugin.
#[derive(Clone, Debug, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct PluginConfig {
    /// The `plugin.name` of its sources. Leave it out for sources that name no plugin.
    #[serde(default)]
    pub name: String,
    /// The tool that it runs, if it does no more than that and fills in secrets.
    #[serde(default, deserialize_with = "tool_in_any_case")]
    pub runs: Option<PluginRuns>,
    /// The only files and directories that it reads, from the root of the repository. A push that changes
    /// none of them does not reach its Applications.
    #[serde(default)]
    pub paths: Vec<String>,
    /// Helm: the values files that it passes if they exist, relative to the chart.
    #[serde(default)]
    pub value_files: Vec<String>,
    /// Helm: the variable of `plugin.env` that it passes as values.
    #[serde(default)]
    pub values_variable: String,
}

fn tool_in_any_case<'de, D: Deserializer<'de>>(from: D) -> Result<Option<PluginRuns>, D::Error> {
    any_case(from).map(Some)
}

/// The check of a push.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct CheckConfig {
    /// Accepts until a date that an Application cannot be rendered here. Data that it may delete is still reported.
    pub suppress: Vec<GapSuppression>,
}

/// An Application whose manifests go unchecked.
#[derive(Clone, Debug, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct GapSuppression {
    /// Name of the Application or ApplicationSet; `*` matches any text.
    pub application: String,
    /// Reason for the suppression.
    pub reason: String,
    /// Last day of the suppression, such as `2026-12-31`. After it the gap is reported again.
    pub until: Day,
}

/// The tool that a plugin runs.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum PluginRuns {
    /// `kustomize build`, with or without `--enable-helm`.
    Kustomize,
    /// `helm template`.
    Helm,
    /// It prints the manifests of the directory and its subdirectories.
    Manifests,
}

impl RepositoryConfig {
    /// Returns the directory of the checkout, for an entry of this configuration file.
    pub(crate) fn directory(&self, config_file: &Path) -> PathBuf {
        let base = config_file.parent().unwrap_or(Path::new(""));
        base.join(expand(&self.checkout))
    }
}

/// Returns the first invalid value of `[[plugin]]` as an error.
pub(super) fn validate_plugins(plugins: &[PluginConfig]) -> Result<(), Invalid> {
    for (at, plugin) in plugins.iter().enumerate() {
        let invalid = |key: &str, why: &str| Err(Field::top("plugin").at(at).at(key).invalid(why));
        if plugins[..at].iter().any(|other| other.name == plugin.name) {
            return invalid(
                "name",
                "this plugin is listed twice: expected one table for each",
            );
        }
        let has_values = !plugin.value_files.is_empty() || !plugin.values_variable.is_empty();
        if plugin.runs.is_none() && plugin.paths.is_empty() {
            return invalid(
                "name",
                "this plugin has neither `runs` nor `paths`: expected one of them",
            );
        }
        if has_values && plugin.runs != Some(PluginRuns::Helm) {
            return invalid(
                "runs",
                "`value-files` and `values-variable` are for Helm: expected \"helm\"",
            );
        }
    }
    Ok(())
}

/// Returns the first invalid value of `[[repository]]` as an error.
pub(super) fn validate_repositories(entries: &[RepositoryConfig]) -> Result<(), Invalid> {
    for (at, entry) in entries.iter().enumerate() {
        let invalid =
            |key: &str, why: &str| Err(Field::top("repository").at(at).at(key).invalid(why));
        if entry.url.trim().is_empty() {
            return invalid(
                "url",
                "`url` is empty: expected the `repoURL` of an Application",
            );
        }
        if entry.checkout.as_os_str().is_empty() {
            return invalid(
                "checkout",
                "`checkout` is empty: expected the directory of a clone",
            );
        }
        if entries[..at].iter().any(|other| other.url == entry.url) {
            return invalid(
                "url",
                "this repository is listed twice: expected one checkout for each",
            );
        }
    }
    Ok(())
}
