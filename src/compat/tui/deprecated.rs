//! Former public names, kept so that existing programs compile.
//!
//! Enums are re-exported, because `use Old::Variant` does not work through a type alias.

pub use crate::text::{bytes, clean, seconds, wrap};

#[deprecated(note = "renamed to `StartMode`")]
pub use crate::tui::StartMode as Opening;

#[deprecated(note = "renamed to `Background`")]
pub use crate::tui::Background as Ground;

/// Former name of [`ContextSwitch`](crate::tui::ContextSwitch).
#[deprecated(note = "renamed to `ContextSwitch`")]
pub type Fresh = crate::tui::ContextSwitch;

/// Former name of [`ThemePair`](crate::tui::ThemePair).
#[deprecated(note = "renamed to `ThemePair`")]
pub type Grounds = crate::tui::ThemePair;

impl crate::tui::Background {
    /// Former name of [`Self::from_colorfgbg`].
    #[deprecated(note = "renamed to `from_colorfgbg`")]
    #[must_use]
    pub fn told(colorfgbg: Option<&str>) -> Self {
        Self::from_colorfgbg(colorfgbg)
    }
}
