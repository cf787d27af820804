//! The manifests that a source renders.

use std::{
    collections::BTreeSet,
    hash::{DefaultHasher, Hash, Hasher},
};

use serde_json::Value;

use super::{application::PluginTool, defects::Defect, target::Identity};
use crate::{
    domain::{ObjectRef, installation::Settings},
    gitops::error::SourceError,
};

/// A program and the arguments with which it renders a kustomization.
pub(in crate::gitops) type Renderer = (&'static str, &'static str);

/// The manifests of a source.
#[derive(Clone, Debug)]
pub(in crate::gitops) struct Rendering {
    pub objects: Vec<Value>,
    /// The name of the check, such as `kustomize build`.
    pub tool: String,
    /// Why the tool did not run. The objects then come from reading the files.
    pub skipped: Option<String>,
}

impl Rendering {
    pub(in crate::gitops) fn object(&self, id: &Identity) -> Result<&Value, SourceError> {
        let object = self.objects.iter().find(|object| id.matches(object));
        object.ok_or_else(|| SourceError::NotFound {
            object: id.object.clone(),
            searched: format!("the output of {}", self.tool),
        })
    }
}

/// The manifests of a source, with what Argo CD needs for them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Build {
    pub objects: Vec<Value>,
    /// The template of each object of a chart, or else its values file.
    pub(in crate::gitops) templates: Vec<(ObjectRef, String)>,
    /// Why Argo CD may render more, or something else.
    pub approximation: Option<String>,
    /// Whether some of the objects were not rendered as Argo CD does. Otherwise only whole sources are missing.
    pub is_approximate: bool,
    /// The programs that render it.
    pub(in crate::gitops) tools: Vec<PluginTool>,
    /// A hash of what decides the part that was not rendered.
    pub(in crate::gitops) unrendered_inputs: u64,
    /// The sources whose own files were read, each with the objects of those files.
    pub(in crate::gitops) sources: Vec<(String, BTreeSet<ObjectRef>)>,
    /// The objects of a kustomization that come from its own files, if others come from elsewhere.
    pub(in crate::gitops) own: Option<BTreeSet<(String, String)>>,
    /// The manifests with `hook: Skip`, which are neither applied nor pruned.
    pub skipped: Vec<Value>,
    /// The build options without which kustomize refuses it.
    pub needs: Vec<(BuildOption, Defect)>,
    /// The files that look like manifests, and that Argo CD passes over.
    pub ignored: Vec<Defect>,
}

impl Build {
    /// Records a part that was not rendered, with all that decides its objects.
    pub(in crate::gitops) fn add_unrendered(&mut self, reason: String, inputs: impl Hash) {
        self.approximation.get_or_insert(reason);
        let mut hasher = DefaultHasher::new();
        (self.unrendered_inputs, inputs).hash(&mut hasher);
        self.unrendered_inputs = hasher.finish();
    }

    /// Whether what was not rendered is the same in both.
    pub(crate) const fn hides_the_same_as(&self, other: &Self) -> bool {
        self.unrendered_inputs == other.unrendered_inputs
    }
}

/// An option of kustomize that Argo CD does not pass by default.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BuildOption {
    Helm,
    OutsideFiles,
}

impl BuildOption {
    pub(crate) const fn flag(self) -> &'static str {
        match self {
            Self::Helm => "--enable-helm",
            Self::OutsideFiles => "--load-restrictor LoadRestrictionsNone",
        }
    }

    pub(crate) const fn is_set_in(self, settings: &Settings) -> bool {
        match self {
            Self::Helm => settings.enables_helm,
            Self::OutsideFiles => settings.loads_outside_files,
        }
    }

    pub(crate) fn is_in(self, options: &str) -> bool {
        self.flag()
            .rsplit(' ')
            .next()
            .is_some_and(|word| options.contains(word))
    }
}
