//! Former public names, kept so that existing programs compile.

/// Former name of [`KubeconfigRef`](super::KubeconfigRef).
#[deprecated(note = "renamed to `KubeconfigRef`")]
pub type Pointer = super::KubeconfigRef;
