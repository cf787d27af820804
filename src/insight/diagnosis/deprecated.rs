//! Former public names, kept so that existing programs compile.

/// Former name of [`LazyRegex`](super::LazyRegex).
#[deprecated(note = "renamed to `LazyRegex`")]
pub type Late = super::LazyRegex;

/// Former name of [`DiagnosisInput`](super::DiagnosisInput).
#[deprecated(note = "renamed to `DiagnosisInput`")]
pub type Case<'a> = super::DiagnosisInput<'a>;
