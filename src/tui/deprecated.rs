//! Former public names, kept so that existing programs compile.
//!
//! Enums are re-exported, because `use Old::Variant` does not work through a type alias.

#[deprecated(note = "renamed to `StartMode`")]
pub use super::StartMode as Opening;

#[deprecated(note = "renamed to `Background`")]
pub use super::Background as Ground;

/// Former name of [`ContextSwitch`](super::ContextSwitch).
#[deprecated(note = "renamed to `ContextSwitch`")]
pub type Fresh = super::ContextSwitch;

/// Former name of [`ThemePair`](super::ThemePair).
#[deprecated(note = "renamed to `ThemePair`")]
pub type Grounds = super::ThemePair;

impl super::Background {
    /// Former name of [`Self::from_colorfgbg`].
    #[deprecated(note = "renamed to `from_colorfgbg`")]
    #[must_use]
    pub fn told(colorfgbg: Option<&str>) -> Self {
        Self::from_colorfgbg(colorfgbg)
    }
}
