//! A fix before it is a patch.

use serde_json::Value;

use super::{EditError, FieldEdit, FieldPath};
use crate::domain::{BeforeAfter, ObjectRef, Text, distinct, join_truncated};

/// What begins the parts of a summary that name the losses and the other harm.
const DROPS: &str = " (drops ";
const ALSO: &str = " (also ";
const MAX_NAMES: usize = 4;

/// A fix, as edits to the rendered manifest of one object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Proposal {
    /// The object whose manifest changes, by its name in the cluster.
    pub object: ObjectRef,
    /// The change in the imperative, usable as a commit subject.
    pub summary: String,
    /// Why this value was chosen, and the evidence for it.
    pub reason: String,
    /// The edits, in order. The user can change the value of the first, if it sets a scalar.
    pub edits: Vec<FieldEdit>,
    /// A complete manifest to add beside that of `object`, such as a missing NetworkPolicy.
    pub new_manifest: Option<Value>,
    /// What the commit alone does not achieve, such as recreating a PVC whose field is immutable.
    pub notes: Vec<String>,
    /// Whether a note says how the object is recreated, because the edit changes an immutable field.
    pub explains_recreation: bool,
    pub method: PatchMethod,
    /// The runbook and the object of the cause that it must end.
    pub ends: Option<(Text, ObjectRef)>,
    /// A second way to end that cause.
    pub alternative: Option<Box<Self>>,
    /// What stands in for it, in order, if its patch fails a check or takes something away.
    pub fallbacks: Vec<Self>,
    /// What it takes away, which its summary names too.
    pub drops: Vec<String>,
    /// What else it does to objects that work, as in `changes the healthy StatefulSet db`. Its summary says that too.
    pub risks: Vec<String>,
    /// Whether its value is only a usual one, so that a version which has worked is better.
    pub is_guess: bool,
    /// Whether the user has asked for exactly this, so that it may do harm.
    pub is_chosen: bool,
}

/// How a proposal becomes a patch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PatchMethod {
    /// Its edits are traced from the live object to their files.
    Trace,
    Repair(Box<SourceRepair>),
    Revert(Box<Revert>),
    /// The user's editor has already changed the files in the checkout.
    Written,
}

impl PatchMethod {
    /// Whether it repairs a build or lists a missing file, so that more of the user's own manifests get synced.
    pub(crate) const fn repairs_build(&self) -> bool {
        match self {
            Self::Repair(repair) => !repair.paths.is_empty(),
            Self::Revert(revert) => !matches!(revert.scope, RevertScope::Fields(_)),
            Self::Trace | Self::Written => false,
        }
    }
}

/// Edits to the files of an Application, whose objects the cluster need not have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SourceRepair {
    pub app: ObjectRef,
    pub objects: Vec<(ObjectRef, Vec<FieldEdit>)>,
    pub paths: Vec<PathEdit>,
}

/// A change to the paths of one kustomization.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PathEdit {
    pub file: String,
    pub edit: FieldEdit,
    /// In the imperative.
    pub summary: String,
}

/// What returns to an earlier commit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RevertScope {
    /// These fields of rendered objects. An empty path is the whole object.
    Fields(Vec<(ObjectRef, FieldPath)>),
    /// The fewest files of a commit that broke the build.
    Build,
    /// All that such a commit changed.
    Commit,
    /// All files of the Application.
    Files,
}

/// The way back to an earlier commit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Revert {
    pub app: ObjectRef,
    /// The commit to return to, and the one that is taken back.
    pub commits: BeforeAfter<String>,
    pub scope: RevertScope,
    /// The fields that the failure is tied to.
    pub blamed: Vec<(ObjectRef, FieldPath)>,
    /// The PVCs that come back, each with the name of the PV that has its data.
    pub volumes: Vec<(ObjectRef, Text)>,
}

impl Revert {
    pub(crate) const fn new(
        app: ObjectRef,
        commits: BeforeAfter<String>,
        scope: RevertScope,
    ) -> Self {
        Self {
            app,
            commits,
            scope,
            blamed: Vec::new(),
            volumes: Vec::new(),
        }
    }
}

impl Proposal {
    /// Creates a proposal without edits.
    pub(crate) const fn new(object: ObjectRef, summary: String, reason: String) -> Self {
        Self {
            object,
            summary,
            reason,
            edits: Vec::new(),
            new_manifest: None,
            notes: Vec::new(),
            method: PatchMethod::Trace,
            ends: None,
            alternative: None,
            explains_recreation: false,
            fallbacks: Vec::new(),
            drops: Vec::new(),
            risks: Vec::new(),
            is_guess: false,
            is_chosen: false,
        }
    }

    pub(crate) fn chosen(self) -> Self {
        Self {
            is_chosen: true,
            ..self
        }
    }

    /// Adds to what it takes away, and says so in its summary.
    pub(crate) fn dropping(mut self, losses: Vec<String>) -> Self {
        self.drops = distinct(self.drops.into_iter().chain(losses)).collect();
        self.with_harm_in_summary()
    }

    /// Adds to what else it does, and says so in its summary.
    pub(crate) fn risking(mut self, risks: Vec<String>) -> Self {
        self.risks = distinct(self.risks.into_iter().chain(risks)).collect();
        self.with_harm_in_summary()
    }

    /// Whether it may be offered without a choice.
    pub(crate) const fn is_harmless(&self) -> bool {
        self.drops.is_empty() && self.risks.is_empty()
    }

    fn with_harm_in_summary(mut self) -> Self {
        let starts = [DROPS, ALSO]
            .into_iter()
            .filter_map(|start| self.summary.find(start));
        self.summary.truncate(starts.min().unwrap_or(usize::MAX));
        for (start, harm) in [(DROPS, &self.drops), (ALSO, &self.risks)] {
            if !harm.is_empty() {
                self.summary += &format!("{start}{})", join_truncated(harm, MAX_NAMES));
            }
        }
        self
    }

    /// Returns a manifest with the edits.
    pub(crate) fn applied_to(&self, manifest: &Value) -> Result<Value, EditError> {
        let mut edited = manifest.clone();
        self.edits
            .iter()
            .try_for_each(|edit| edit.apply(&mut edited))?;
        Ok(edited)
    }
}
