//! The `[console]` section: the first view and the key preset.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Field, Invalid, values::any_case};

/// How the console starts.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct ConsoleConfig {
    /// The view to start with, as the command bar names it. Defaults to the last one of the context.
    pub first_view: Option<String>,
    /// The bundled keys that `[keys]` is applied to.
    #[serde(deserialize_with = "any_case")]
    pub key_preset: KeyPreset,
    /// Whether the terminal's title counts the incidents, and a new critical one rings and notifies. Defaults to true.
    pub notify: Option<bool>,
}

/// A bundled set of keys.
#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum KeyPreset {
    /// The program's own keys.
    #[default]
    Default,
    /// The keys of k9s, where the two differ: s is the shell or scales, l the logs, d the details,
    /// enter lists a workload's pods, and q goes back.
    K9s,
}

impl ConsoleConfig {
    pub(super) fn validate(&self, section: &Field) -> Result<(), Invalid> {
        if self
            .first_view
            .as_deref()
            .is_none_or(crate::text::is_view_name)
        {
            return Ok(());
        }
        let why = "expected one name from the command bar, such as \"pods\" or \"overview\"";
        Err(section.at("first-view").invalid(why))
    }
}
