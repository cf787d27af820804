//! What a change means for one Application or ApplicationSet.

use std::sync::OnceLock;

use serde_json::Value;

use crate::{
    domain::{
        declared::manifest::{auto_prune, kind},
        json::name,
    },
    gitops::{application::AppSource, defects::Defect, rendering::Build, traced::Traced},
};

/// The reason why an Application has no manifests.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum BuildError {
    /// Argo CD fails too.
    #[error("{}", .0.message)]
    Fails(Defect),
    /// They cannot be rendered here.
    #[error("{0}")]
    Unknown(String),
}

pub(crate) type Built = Result<Build, BuildError>;

/// The evidence that an Application is, or will be, in a cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Presence {
    /// The cluster has it, or one that creates it.
    Live,
    #[default]
    Declared,
    /// The checkout has an app of apps, which does not lead to it.
    Unlisted,
    /// It only stands for a kustomization or a chart that no Application names.
    Directory,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct AppDiff {
    /// Its manifest; null if the change adds it.
    pub old: Value,
    /// Null if the change removes it.
    pub new: Value,
    pub presence: Presence,
    /// What it renders before and after; `None` if the change does not reach it.
    pub builds: Option<[Built; 2]>,
    /// What Argo CD last compared and what it will apply, if that is not the same as `builds`.
    pub backlog: Option<[Built; 2]>,
    /// Whether its removal deletes its objects without anyone syncing.
    pub cascades: bool,
    /// The file that declares it, if it was found without rendering.
    pub(super) file: String,
    /// The position of the one that renders it.
    pub(super) parent: Option<usize>,
    pub(super) traces: [OnceLock<Vec<Traced>>; 2],
}

impl AppDiff {
    /// Returns its latest manifest.
    pub(crate) fn manifest(&self) -> &Value {
        if self.new.is_null() {
            &self.old
        } else {
            &self.new
        }
    }

    pub(crate) fn name(&self) -> &str {
        name(self.manifest())
    }

    pub(crate) fn is_set(&self) -> bool {
        kind(self.manifest()) == "ApplicationSet"
    }

    pub(crate) fn is_redefined(&self) -> bool {
        self.old["spec"] != self.new["spec"]
    }

    /// Returns whether it prunes by itself, or `None` without auto-sync. It may sync before or after its
    /// parent has changed its policy.
    pub(crate) fn auto_prune(&self) -> Option<bool> {
        if self.new.is_null() {
            return self.cascades.then_some(true);
        }
        if self.is_set() {
            let policy = self.new["spec"]["syncPolicy"]["applicationsSync"].as_str();
            return Some(!matches!(policy, Some("create-only" | "create-update")));
        }
        auto_prune(&self.old).max(auto_prune(&self.new))
    }

    /// Returns the error that the change causes. One that was there before may be that of a local tool.
    pub(crate) fn new_failure(&self) -> Option<&Defect> {
        let gist = |defect: &Defect| defect.message.replace(char::is_numeric, "");
        match self.builds.as_ref()? {
            [Err(BuildError::Fails(old)), Err(BuildError::Fails(new))]
                if gist(old) == gist(new) =>
            {
                None
            }
            [_, Err(BuildError::Fails(new))] => Some(new),
            _ => None,
        }
    }

    /// Whether Argo CD is sure to sync nothing. A plugin may build what its declared tool does not.
    pub(crate) fn cannot_sync(&self) -> bool {
        self.new_failure().is_some()
            && AppSource::all(&self.new)
                .iter()
                .all(|source| !source.spec["plugin"].is_object())
    }

    /// Whether an object that is no longer rendered here is known to be gone.
    pub(crate) fn shows_removals(&self) -> bool {
        let Some([before, Ok(after)]) = &self.builds else {
            return false;
        };
        after.approximation.is_none()
            || before
                .as_ref()
                .is_ok_and(|before| before.approximation == after.approximation)
    }
}
