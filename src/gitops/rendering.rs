//! The manifests that a source renders.

use serde_json::Value;

use super::{error::SourceError, target::Identity};

/// A program and the arguments with which it renders a kustomization.
pub(super) type Renderer = (&'static str, &'static str);

/// The manifests of a source.
#[derive(Clone, Debug)]
pub(super) struct Rendering {
    pub objects: Vec<Value>,
    /// The name of the check, such as `kustomize build`.
    pub tool: String,
    /// Why the tool did not run. The objects then come from reading the files.
    pub skipped: Option<String>,
}

impl Rendering {
    pub(super) fn object(&self, id: &Identity) -> Result<&Value, SourceError> {
        let object = self.objects.iter().find(|object| id.matches(object));
        object.ok_or_else(|| SourceError::NotFound {
            object: id.object.clone(),
            searched: format!("the output of {}", self.tool),
        })
    }
}
