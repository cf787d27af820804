//! The released API of `sources::dump` that the program does not use.

use crate::sources::dump::CaptureExtras;

/// Former name of [`CaptureExtras`].
#[deprecated(note = "renamed to `CaptureExtras`")]
pub type Beside = CaptureExtras;
