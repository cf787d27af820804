//! The section `[volumes]`.

use schemars::JsonSchema;
use serde::Deserialize;

use super::{Field, Invalid};

/// The volumes that `redbutton volumes keep` leaves alone. In a pattern, `*` matches any text.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct VolumesConfig {
    /// PVCs, as `NAMESPACE/NAME`.
    pub exclude: Vec<String>,
    /// StorageClasses.
    pub exclude_classes: Vec<String>,
}

impl VolumesConfig {
    pub(super) fn validate(&self, field: &Field) -> Result<(), Invalid> {
        let is_key = |pattern: &String| {
            let parts: Vec<&str> = pattern.split('/').collect();
            parts.len() == 2 && !parts.contains(&"")
        };
        match self.exclude.iter().find(|pattern| !is_key(pattern)) {
            Some(pattern) => Err(field.at("exclude").invalid(format!(
                "`{pattern}` names no PVC: expected NAMESPACE/NAME, such as \"cache/*\""
            ))),
            None => Ok(()),
        }
    }
}
