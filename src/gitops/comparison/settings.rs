//! Finds what a checkout says about Argo CD itself.

use serde_json::Value;

use super::{declared::placed, walk::RepoDiff};
use crate::{gitops::manifests::is_manifest_file, yaml};

impl RepoDiff {
    /// Returns the documents of the files that have one of some words, as they are written.
    pub(crate) fn documents_with(&self, words: &[&str], only_changed: bool) -> Vec<Value> {
        let head = &self.trees.after;
        let files = if only_changed {
            self.changed.iter().cloned().collect()
        } else {
            head.search(words)
        };
        let texts = files
            .iter()
            .filter(|file| is_manifest_file(file))
            .map(|file| head.read(file));
        texts
            .filter(|text| words.iter().any(|word| text.contains(word)))
            .flat_map(|text| yaml::readable_documents(&text))
            .collect()
    }

    /// Returns the AppProjects in the files after the change.
    pub(crate) fn declared_projects(&self) -> Vec<Value> {
        let declared = self.trees.after.applications().iter();
        let projects = declared.filter(|object| object.is_argocd("AppProject"));
        projects.map(placed).collect()
    }
}
