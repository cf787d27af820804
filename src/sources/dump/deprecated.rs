//! Former public names, kept so that existing programs compile.

/// Former name of [`CaptureExtras`](super::CaptureExtras).
#[deprecated(note = "renamed to `CaptureExtras`")]
pub type Beside = super::CaptureExtras;
