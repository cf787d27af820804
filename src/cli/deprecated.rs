//! Former public names, kept so that existing programs compile.

/// Former name of [`Snapshot`](super::Snapshot).
#[deprecated(note = "renamed to `Snapshot`")]
pub type Scene = super::Snapshot;
