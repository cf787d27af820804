//! What a change means for one Application or ApplicationSet.

use std::sync::{Arc, OnceLock};

use serde_json::Value;

use super::tree::Tree;
use crate::{
    domain::{
        BeforeAfter, ObjectRef, Side,
        declared::manifest::{auto_prune, is_rendered_as, kind, object_of},
        fate::SyncPolicy,
        installation::Release,
        json::name,
    },
    gitops::source::{
        application::{AppSource, PluginTool},
        defects::Defect,
        rendering::Build,
        traced::Traced,
    },
};

/// The field of a generated manifest that says what was not expanded. No server is given such a manifest.
pub(super) const UNEXPANDED: &str = "unexpanded";

/// Returns why a generated Application is not known in full.
pub(super) fn doubt(app: &Value) -> Option<&str> {
    app[UNEXPANDED]["reason"].as_str()
}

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

/// A PVC, or an object with PVCs, as it is written in a file, perhaps with a template for its name.
#[derive(Clone, Debug)]
pub(crate) struct DroppedPvc {
    pub manifest: Value,
    pub file: String,
    pub line: usize,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct AppDiff {
    /// Its manifest; null if the change adds it.
    pub old: Value,
    /// Null if the change removes it.
    pub new: Value,
    pub presence: Presence,
    /// What it last rendered, and what it renders after the change; `None` if the change does not reach it.
    pub builds: Option<BeforeAfter<Built>>,
    /// Whether it failed to build before the change, so that `builds` begins with an earlier commit.
    pub was_broken: bool,
    /// Whether its build fails after the change for a reason that it had before.
    pub still_fails: bool,
    /// The PVCs whose manifests the change removes from a source that was not rendered.
    pub dropped_pvcs: Vec<DroppedPvc>,
    /// Whether it is deleted without anyone syncing. With a `new`, something creates it again.
    pub is_deleted: bool,
    /// Whether its parent deletes it if Argo CD is too old for the parent's `Prune` or `Delete`.
    pub may_be_deleted: bool,
    /// Whether the change may alter a field that its ApplicationSet fills in, and that was not expanded.
    pub has_unknown_change: bool,
    /// The position of the one that renders it.
    pub parent: Option<usize>,
    /// The files of that earlier commit.
    pub(super) earlier: Option<Arc<Tree>>,
    /// The file that declares it, if it was found without rendering.
    pub(super) file: String,
    /// The files from which Helm has rendered it, if no Application does.
    pub(super) declared_in: Vec<String>,
    pub(super) traces: BeforeAfter<OnceLock<Vec<Traced>>>,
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

    /// Returns what it renders on one side of the change, unless that was not built or has failed.
    pub(crate) fn build(&self, side: Side) -> Option<&Build> {
        self.builds.as_ref()?.get(side).as_ref().ok()
    }

    /// Returns what it renders before and after the change, if both have built.
    pub(crate) fn both_builds(&self) -> Option<BeforeAfter<&Build>> {
        Some(BeforeAfter::new(
            self.build(Side::Before)?,
            self.build(Side::After)?,
        ))
    }

    /// Whether all of its sources were rendered on one side of the change.
    pub(crate) fn is_fully_rendered(&self, side: Side) -> bool {
        self.build(side)
            .is_some_and(|build| build.approximation.is_none())
    }

    /// Whether a program renders any of its sources after the change.
    pub(crate) fn uses(&self, tool: PluginTool) -> bool {
        self.build(Side::After)
            .is_some_and(|build| build.tools.contains(&tool))
    }

    /// Returns the error of its build after the change, whether or not that is new.
    fn failure(&self) -> Option<&Defect> {
        match &self.builds.as_ref()?.after {
            Err(BuildError::Fails(defect)) => Some(defect),
            _ => None,
        }
    }

    pub(crate) fn is_set(&self) -> bool {
        kind(self.manifest()) == "ApplicationSet"
    }

    pub(crate) fn is_redefined(&self) -> bool {
        self.old["spec"] != self.new["spec"]
    }

    /// Whether something happens to its objects without anyone syncing.
    pub(crate) fn is_automatic(&self) -> bool {
        self.is_deleted
            || !self.new.is_null()
                && (self.is_set() || self.versions().any(|app| auto_prune(app).is_some()))
    }

    /// Returns its manifests that may sync the new commit. It may sync before its parent has changed its policy.
    fn versions(&self) -> impl Iterator<Item = &Value> {
        let has_same_sources = ["source", "sources", "destination", "generators", "template"]
            .iter()
            .all(|field| self.old["spec"][field] == self.new["spec"][field]);
        has_same_sources
            .then_some(&self.old)
            .into_iter()
            .chain([&self.new])
    }

    /// Returns all that may happen to it, in order.
    pub(crate) fn policies(&self, argocd: Option<Release>) -> Vec<SyncPolicy> {
        let mut policies = Vec::new();
        if self.is_deleted {
            policies.push(SyncPolicy::deletion(&self.old));
        }
        if !self.new.is_null() {
            let is_empty = self.build(Side::After).is_some_and(|after| {
                after.objects.is_empty()
                    && after.skipped.is_empty()
                    && after.approximation.is_none()
            });
            policies.extend(
                self.versions()
                    .map(|app| SyncPolicy::automatic(app, !is_empty)),
            );
        }
        policies
            .into_iter()
            .map(|policy| policy.on_argocd(argocd))
            .collect()
    }

    /// Whether it deletes what Git no longer has, without anyone syncing.
    pub(crate) fn prunes(&self) -> bool {
        self.is_deleted || self.policies(None).iter().any(SyncPolicy::prunes)
    }

    pub(crate) fn begins_to_prune(&self) -> bool {
        !self.old.is_null()
            && auto_prune(&self.old) != Some(true)
            && auto_prune(&self.new) == Some(true)
    }

    /// Returns why its ApplicationSet does not tell all of its fields.
    pub(crate) fn unexpanded(&self) -> Option<&str> {
        doubt(self.manifest())
    }

    /// Returns the error that the change causes.
    pub(crate) fn new_failure(&self) -> Option<&Defect> {
        if self.still_fails {
            None
        } else {
            self.failure()
        }
    }

    /// Whether Argo CD is sure to sync nothing. A plugin may build what its declared tool does not.
    pub(crate) fn cannot_sync(&self) -> bool {
        self.failure().is_some()
            && AppSource::all(&self.new)
                .iter()
                .all(|source| !source.spec["plugin"].is_object())
    }

    /// Whether the part that was not rendered is the same before and after the change.
    pub(crate) fn hides_no_change(&self) -> bool {
        self.both_builds()
            .is_some_and(|builds| builds.after.hides_the_same_as(builds.before))
            && !self.has_unknown_change
    }

    /// Whether the last build has an object.
    pub(crate) fn had_rendered(&self, object: &ObjectRef) -> bool {
        let is_it = |manifest| is_rendered_as(object, &object_of(manifest));
        self.build(Side::Before)
            .is_some_and(|before| before.objects.iter().any(is_it))
    }

    /// Whether an object that was rendered before, and is not now, has left Git.
    pub(crate) fn shows_removal(&self, manifest: &Value) -> bool {
        let Some(BeforeAfter { before, after }) = self.both_builds() else {
            return false;
        };
        let object = object_of(manifest);
        let is_from_read_source = before.sources.iter().any(|(source, objects)| {
            objects.iter().any(|own| is_rendered_as(&object, own))
                && after.sources.iter().any(|(other, _)| other == source)
        });
        after.approximation.is_none() || after.hides_the_same_as(before) || is_from_read_source
    }
}
