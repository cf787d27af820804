//! Former public names, kept so that existing programs compile.
//!
//! Enums are re-exported, because `use Old::Variant` does not work through a type alias.

#[deprecated(note = "renamed to `ConditionStatus`")]
pub use super::ConditionStatus as Truth;

/// Former name of [`ConditionData`](super::ConditionData).
#[deprecated(note = "renamed to `ConditionData`")]
pub type Said = super::ConditionData;

/// Former name of [`NodeProfile`](super::NodeProfile).
#[deprecated(note = "renamed to `NodeProfile`")]
pub type Blade = super::NodeProfile;

/// Former name of [`join_truncated`](super::join_truncated()).
#[deprecated(note = "renamed to `join_truncated`")]
#[must_use]
pub fn told<S: AsRef<str>>(names: &[S], limit: usize) -> String {
    super::join_truncated(names, limit)
}

impl super::GuestChange {
    /// Former name of [`Self::describe`].
    #[deprecated(note = "renamed to `describe`")]
    #[must_use]
    pub fn words(&self) -> &str {
        self.describe()
    }
}

impl super::PveTask {
    /// Former name of [`Self::describe`].
    #[deprecated(note = "renamed to `describe`")]
    #[must_use]
    pub fn words(&self) -> &str {
        self.describe()
    }
}
