//! What is known of an operation before it has a target.

use super::Operation;
use crate::gate::{Tier, model::stakes::Stakes};

/// The constant facts of an operation.
#[derive(Clone, Copy, Debug)]
pub(in crate::gate) struct Spec {
    /// Its name in the configuration and in the log.
    pub name: &'static str,
    /// The title of its dialog. `{}` stands for its targets, and `{value}` for its parameter or its way.
    pub title: &'static str,
    /// Its lowest tier. Its plan or the configuration may raise it.
    pub tier: Tier,
    /// The kinds that offer it in some state, or a description of what does.
    pub kinds: &'static [&'static str],
    /// What its dialog says is at risk, and how it is undone.
    pub stakes: Stakes,
    pub drift: Drift,
}

/// How an operation makes its target differ from Git.
#[derive(Clone, Copy, Debug)]
pub(in crate::gate) enum Drift {
    /// The object is deleted. Holds what Argo CD "will create".
    Missing(&'static str),
    /// A field that Git may set differs. Holds its description and its path.
    Field(&'static str, &'static [&'static str]),

    /// The size of a PVC differs, which cannot be reverted.
    Size,
    /// The pod template has an annotation that Argo CD leaves alone.
    RestartAnnotation,
    /// Nothing that Git sets.
    None,
}

impl Drift {
    pub(in crate::gate) const DELETED: Self = Self::Missing("it again");
}

/// How an operation is performed on several targets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::gate) enum Batch {
    /// With one call for each target.
    Separate,
    /// As in a drain, where PDBs set the pace.
    Evictions,
    /// Like `Separate`, once another operation has succeeded on all targets.
    After {
        first: Operation,
        if_failed: &'static str,
    },
}
