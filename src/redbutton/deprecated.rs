//! Former public names, kept so that existing programs compile.
//!
//! Enums are re-exported, because `use Old::Variant` does not work through a type alias.

use crate::journal::{Journal, Record};

#[deprecated(note = "renamed to `GateError`")]
pub use super::GateError as Shut;

#[deprecated(note = "renamed to `ImpactLevel`")]
pub use super::ImpactLevel as Weight;

#[deprecated(note = "renamed to `Action`")]
pub use super::Action as Verb;

#[deprecated(note = "renamed to `DataAtRisk`")]
pub use super::DataAtRisk as Unsaved;

/// Former name of [`Readers`](super::Readers).
#[deprecated(note = "renamed to `Readers`")]
pub type Eyes<'a> = super::Readers<'a>;

/// Former name of [`ImpactLine`](super::ImpactLine).
#[deprecated(note = "renamed to `ImpactLine`")]
pub type Fact = super::ImpactLine;

/// Former name of [`AffectedObject`](super::AffectedObject).
#[deprecated(note = "renamed to `AffectedObject`")]
pub type Fate = super::AffectedObject;

/// Former name of [`recover`](super::recover()).
#[deprecated(note = "renamed to `recover`")]
pub async fn settle(
    readers: super::Readers<'_>,
    journal: &Journal,
    intent: &Record,
) -> super::Settled {
    super::recover(readers, journal, intent).await
}

impl super::Action {
    /// Former name of [`Self::describe`].
    #[deprecated(note = "renamed to `describe`")]
    #[must_use]
    pub fn words(self) -> String {
        self.describe()
    }
}

impl super::DryRun {
    /// Former name of [`Self::describe`].
    #[deprecated(note = "renamed to `describe`")]
    #[must_use]
    pub fn words(&self) -> String {
        self.describe()
    }
}

impl super::Outcome {
    /// Former name of [`Self::describe`].
    #[deprecated(note = "renamed to `describe`")]
    #[must_use]
    pub fn words(&self) -> String {
        self.describe()
    }
}

impl super::Glass {
    /// Former name of [`Self::locked`].
    #[deprecated(note = "renamed to `locked`")]
    #[must_use]
    pub const fn welded(reason: super::ReadOnly) -> Self {
        Self::locked(reason)
    }
}

impl super::ArgoWriter {
    /// Former name of [`Self::with_timeout`].
    #[deprecated(note = "renamed to `with_timeout`")]
    #[must_use]
    pub const fn with_patience(self, timeout: std::time::Duration) -> Self {
        self.with_timeout(timeout)
    }
}

impl super::KubeWriter {
    /// Former name of [`Self::with_timeout`].
    #[deprecated(note = "renamed to `with_timeout`")]
    #[must_use]
    pub const fn with_patience(self, timeout: std::time::Duration) -> Self {
        self.with_timeout(timeout)
    }
}
