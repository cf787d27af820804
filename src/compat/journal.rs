//! The released API of `journal` that the program does not use.
//!
//! Enums are re-exported, because `use Old::Variant` does not work through a type alias.

use crate::journal::{History, InFlight, ProgressLog};

#[deprecated(note = "renamed to `ProgressLogError`")]
pub use crate::journal::ProgressLogError as ScribeError;

/// Former name of [`History`].
#[deprecated(note = "renamed to `History`")]
pub type Past = History;

/// Former name of [`ProgressLog`].
#[deprecated(note = "renamed to `ProgressLog`")]
pub type Scribe = ProgressLog;

/// Former name of [`InFlight`].
#[deprecated(note = "renamed to `InFlight`")]
pub type UnderWay = InFlight;
