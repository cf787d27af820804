//! The released API of `insight::diagnosis` that the program does not use.

use crate::insight::diagnosis::{DiagnosisInput, LazyRegex};

/// Former name of [`LazyRegex`].
#[deprecated(note = "renamed to `LazyRegex`")]
pub type Late = LazyRegex;

/// Former name of [`DiagnosisInput`].
#[deprecated(note = "renamed to `DiagnosisInput`")]
pub type Case<'a> = DiagnosisInput<'a>;
