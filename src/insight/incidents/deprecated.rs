//! Former public names, kept so that existing programs compile.

/// Former name of [`Scan`](super::Scan).
#[deprecated(note = "renamed to `Scan`")]
pub type Survey = super::Scan;

impl super::Consequence {
    /// Former name of [`Self::describe`].
    #[deprecated(note = "renamed to `describe`")]
    #[must_use]
    pub fn words(&self) -> String {
        self.describe()
    }
}
