//! An object as a checkout declares it.

use serde_json::Value;

/// A manifest in a checkout, with the name and namespace that it is deployed with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Declared {
    pub file: String,
    /// Empty if the checkout does not say.
    pub namespace: String,
    pub name: String,
    /// As it is written, without patches.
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
