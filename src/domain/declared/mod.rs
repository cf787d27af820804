//! Objects as a checkout declares them.

mod app;
pub(crate) mod application_set;
pub(crate) mod manifest;
mod parameters;
pub(crate) mod repo_path;

use std::collections::BTreeMap;

use serde_json::Value;

use super::json::items;

pub(crate) use self::app::DeclaredApp;

/// Every file of a repository by its path from the top, with its documents if it was parsed.
pub(crate) type Documents = BTreeMap<String, Vec<Value>>;

/// A manifest in a checkout, with the name and namespace that it is deployed with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Declared {
    /// The file, from the directory that was surveyed.
    pub file: String,
    /// The file, with the last patch that changes it.
    pub origin: String,
    /// The file, from the top of the repository.
    pub path: String,
    /// The directories that lead to it, from the top of the repository: first an Application's source
    /// or the outermost kustomization, last the kustomization that lists the file.
    pub trail: Vec<String>,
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

    /// Whether it is one of Argo CD's own objects of this kind.
    pub(crate) fn is_argocd(&self, kind: &str) -> bool {
        let version = self.text("/apiVersion").unwrap_or_default();
        self.kind() == kind && version.starts_with("argoproj.io/")
    }

    /// Returns the string at a JSON pointer, unless it is empty.
    pub(crate) fn text(&self, pointer: &str) -> Option<&str> {
        let text = self.manifest.pointer(pointer)?.as_str();
        text.filter(|text| !text.is_empty())
    }

    /// Returns the items of the list at a JSON pointer.
    pub(crate) fn items(&self, pointer: &str) -> &[Value] {
        self.manifest.pointer(pointer).map_or(&[], items)
    }
}
