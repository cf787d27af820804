//! An Application that a checkout declares, or that one of its ApplicationSets generates.

use serde_json::Value;

use super::{Declared, Documents, application_set, repo_path::join};
use crate::domain::json::{items, text};

/// An Application as it would be in the cluster.
#[derive(Clone, Debug)]
pub(crate) struct DeclaredApp<'a> {
    /// The Application itself, or its ApplicationSet.
    pub by: &'a Declared,
    /// A field that the checkout does not decide is null.
    pub manifest: Value,
    /// The file that a Git file generator took the parameters from.
    pub parameter_file: Option<String>,
    /// What else decides whether it is generated, and how.
    pub unknown: Option<String>,
}

impl<'a> DeclaredApp<'a> {
    /// Returns the Applications that the objects are or generate from the files.
    pub(crate) fn all(objects: &'a [Declared], files: &[&Documents]) -> Vec<Self> {
        let mut all = Vec::new();
        for by in objects {
            if by.is_argocd("Application") {
                all.push(Self {
                    by,
                    manifest: by.manifest.clone(),
                    parameter_file: None,
                    unknown: None,
                });
            } else if by.is_argocd("ApplicationSet") {
                let generated = application_set::generate(&by.manifest, files).into_iter();
                all.extend(generated.map(|one| Self {
                    by,
                    manifest: one.manifest,
                    parameter_file: one.parameter_file,
                    unknown: one.unknown,
                }));
            }
        }
        all
    }

    pub(crate) fn is_generated(&self) -> bool {
        self.by.kind() == "ApplicationSet"
    }

    /// Empty if the checkout does not decide it.
    pub(crate) fn name(&self) -> &str {
        if self.is_generated() {
            text(&self.manifest["metadata"]["name"])
        } else {
            &self.by.name
        }
    }

    /// The namespace of its destination.
    pub(crate) fn namespace(&self) -> &str {
        text(&self.manifest["spec"]["destination"]["namespace"])
    }

    /// Returns each source that has a path, with that directory.
    pub(crate) fn directories(&self) -> Vec<(String, &Value)> {
        let spec = &self.manifest["spec"];
        let sources = match items(&spec["sources"]) {
            [] => std::slice::from_ref(&spec["source"]),
            sources => sources,
        };
        let directories = sources.iter().filter_map(|source| {
            let path = source["path"].as_str().filter(|path| !path.is_empty())?;
            Some((join("", path)?, source))
        });
        directories.collect()
    }

    pub(crate) fn is_automated(&self) -> bool {
        super::manifest::auto_prune(&self.manifest).is_some()
    }

    /// Whether it has a sync option, such as `CreateNamespace=true`.
    pub(crate) fn has_option(&self, option: &str) -> bool {
        let options = items(&self.manifest["spec"]["syncPolicy"]["syncOptions"]);
        options.iter().any(|one| *one == option)
    }
}
