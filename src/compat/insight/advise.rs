//! The released API of `insight::advise` that the program does not use.
//!
//! Enums are re-exported, because `use Old::Variant` does not work through a type alias.

#[deprecated(note = "renamed to `TreePosition`")]
pub use crate::insight::advise::TreePosition as Step;
