//! The released API of `insight::policy` that the program does not use.

use crate::insight::policy::PolicyEvidence;

/// Former name of [`PolicyEvidence`].
#[deprecated(note = "renamed to `PolicyEvidence`")]
pub type Evidence = PolicyEvidence;
