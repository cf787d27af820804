//! Former public names, kept so that existing programs compile.
//!
//! Enums are re-exported, because `use Old::Variant` does not work through a type alias.

#[deprecated(note = "renamed to `ProgressLogError`")]
pub use super::ProgressLogError as ScribeError;

/// Former name of [`History`](super::History).
#[deprecated(note = "renamed to `History`")]
pub type Past = super::History;

/// Former name of [`ProgressLog`](super::ProgressLog).
#[deprecated(note = "renamed to `ProgressLog`")]
pub type Scribe = super::ProgressLog;

/// Former name of [`InFlight`](super::InFlight).
#[deprecated(note = "renamed to `InFlight`")]
pub type UnderWay = super::InFlight;
