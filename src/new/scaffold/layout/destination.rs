//! The options that say where the new objects go.

use serde_json::Value;

use crate::{
    domain::{
        json::text,
        repo_path::{inside, join},
    },
    new::scaffold::{ScaffoldError, Syntax},
};

/// Where the new objects go, in the cluster and in Git. What is `None` follows the neighbours.
#[derive(Clone, Debug)]
pub(crate) struct Destination {
    pub name: String,
    pub namespace: String,
    /// Whether the user chose the namespace.
    pub is_namespace_given: bool,
    /// The folder that gets the new directory, from the directory that is written to.
    pub folder: Option<String>,
    /// The name of the overlay.
    pub overlay: Option<String>,
    /// The URL that Argo CD clones, without credentials.
    pub repository: String,
    /// The forms of that URL that the checkout has.
    pub repository_forms: Vec<String>,
    pub revision: Option<String>,
    /// The directory that is written to, relative to the top of the repository; empty for the top.
    pub subdirectory: String,
    pub project: Option<String>,
    pub argocd_namespace: Option<String>,
}

impl Destination {
    pub(super) fn check(&self) -> Result<(), ScaffoldError> {
        Syntax::Name.check("NAME", &self.name)?;
        Syntax::Label.check("--namespace", &self.namespace)?;
        Syntax::Path.check_optional("--folder", self.folder.as_deref())?;
        Syntax::Label.check_optional("--overlay", self.overlay.as_deref())?;
        Syntax::Word.check("--repo-url", &self.repository)?;
        Syntax::Word.check_optional("--revision", self.revision.as_deref())?;
        Syntax::Subdomain.check_optional("--project", self.project.as_deref())?;
        Syntax::Label.check_optional("--argocd-namespace", self.argocd_namespace.as_deref())?;
        Ok(())
    }

    pub(super) fn overlay(&self) -> &str {
        self.overlay.as_deref().unwrap_or("prod")
    }

    /// Returns `--folder` from the top of the repository.
    pub(super) fn folder(&self) -> Option<String> {
        join(&self.subdirectory, self.folder.as_ref()?)
    }

    /// Whether a path from the top is in the directory that is written to, and needs no quoting.
    pub(super) fn can_write(&self, path: &str) -> bool {
        path == self.subdirectory
            || inside(&self.subdirectory, path).is_some_and(|rest| Syntax::Path.accepts(rest))
    }

    /// Whether an Application's source is in this repository.
    pub(super) fn is(&self, source: &Value) -> bool {
        let url = text(&source["repoURL"]);
        url.is_empty() || self.repository_forms.iter().any(|form| form == url)
    }

    /// Like [`Self::is`], but a checkout that never names its own URL may be read through a mirror.
    pub(super) fn may_be(&self, source: &Value) -> bool {
        self.repository_forms.is_empty() || self.is(source)
    }
}
