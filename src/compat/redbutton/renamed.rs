//! Former public names, kept so that existing programs compile.
//!
//! Enums are re-exported, because `use Old::Variant` does not work through a type alias.

use crate::{
    journal::{Journal, Record},
    redbutton::{
        AffectedObject, ArgoWriter, DryRun, Glass, ImpactLine, KubeWriter, Outcome, ReadOnly,
        Readers, Settled,
    },
};

#[deprecated(note = "renamed to `GateError`")]
pub use crate::redbutton::GateError as Shut;

#[deprecated(note = "renamed to `ImpactLevel`")]
pub use crate::redbutton::ImpactLevel as Weight;

#[deprecated(note = "renamed to `Action`")]
pub use super::Action as Verb;

#[deprecated(note = "renamed to `DataAtRisk`")]
pub use crate::redbutton::DataAtRisk as Unsaved;

/// Former name of [`Readers`].
#[deprecated(note = "renamed to `Readers`")]
pub type Eyes<'a> = Readers<'a>;

/// Former name of [`ImpactLine`].
#[deprecated(note = "renamed to `ImpactLine`")]
pub type Fact = ImpactLine;

/// Former name of [`AffectedObject`].
#[deprecated(note = "renamed to `AffectedObject`")]
pub type Fate = AffectedObject;

/// Former name of [`recover`](super::recover()).
#[deprecated(note = "renamed to `recover`")]
pub async fn settle(readers: Readers<'_>, journal: &Journal, intent: &Record) -> Settled {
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

impl DryRun {
    /// Former name of [`Self::describe`].
    #[deprecated(note = "renamed to `describe`")]
    #[must_use]
    pub fn words(&self) -> String {
        self.describe()
    }
}

impl Outcome {
    /// Former name of [`Self::describe`].
    #[deprecated(note = "renamed to `describe`")]
    #[must_use]
    pub fn words(&self) -> String {
        self.describe()
    }
}

impl Glass {
    /// Former name of [`Self::locked`].
    #[deprecated(note = "renamed to `locked`")]
    #[must_use]
    pub const fn welded(reason: ReadOnly) -> Self {
        Self::locked(reason)
    }
}

impl ArgoWriter {
    /// Former name of [`Self::with_timeout`].
    #[deprecated(note = "renamed to `with_timeout`")]
    #[must_use]
    pub const fn with_patience(self, timeout: std::time::Duration) -> Self {
        self.with_timeout(timeout)
    }
}

impl KubeWriter {
    /// Former name of [`Self::with_timeout`].
    #[deprecated(note = "renamed to `with_timeout`")]
    #[must_use]
    pub const fn with_patience(self, timeout: std::time::Duration) -> Self {
        self.with_timeout(timeout)
    }
}
