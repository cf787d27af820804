//! An object as a checkout declares it.

use glob::{MatchOptions, Pattern};
use serde_json::Value;

/// A manifest in a checkout, with the name and namespace that it is deployed with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Declared {
    pub file: String,
    /// The file, with the last patch that changes it.
    pub origin: String,
    /// Empty if the checkout does not say.
    pub namespace: String,
    pub name: String,
    /// With the patches of the kustomizations above it.
    pub manifest: Value,
}

impl Declared {
    pub(crate) fn kind(&self) -> &str {
        self.text("/kind").unwrap_or_default()
    }

    /// Returns the string at a JSON pointer, unless it is empty.
    pub(crate) fn text(&self, pointer: &str) -> Option<&str> {
        let text = self.manifest.pointer(pointer)?.as_str();
        text.filter(|text| !text.is_empty())
    }

    /// Returns the items of the list at a JSON pointer.
    pub(crate) fn items(&self, pointer: &str) -> &[Value] {
        let list = self.manifest.pointer(pointer).and_then(Value::as_array);
        list.map_or(&[], Vec::as_slice)
    }
}

/// Whether a Git generator in the spec of an ApplicationSet selects a directory, also one inside a
/// matrix or a merge.
pub(crate) fn selects_directory(spec: &Value, directory: &str) -> bool {
    let options = MatchOptions {
        require_literal_separator: true,
        ..MatchOptions::new()
    };
    let mut generators = spec["generators"].as_array().into_iter().flatten();
    generators.any(|generator| {
        let entries = generator["git"]["directories"].as_array().into_iter();
        let mut matching = entries.flatten().filter(|entry| {
            let pattern = entry["path"]
                .as_str()
                .and_then(|path| Pattern::new(path).ok());
            pattern.is_some_and(|pattern| pattern.matches_with(directory, options))
        });
        let is_matched = matching.clone().next().is_some();
        (is_matched && matching.all(|entry| entry["exclude"] != true))
            || selects_directory(&generator["matrix"], directory)
            || selects_directory(&generator["merge"], directory)
    })
}
