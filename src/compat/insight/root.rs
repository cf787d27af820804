//! The released API directly in `insight` that the program does not use.
//!
//! Enums are re-exported, because `use Old::Variant` does not work through a type alias.

use crate::insight::timeline::Suspect;

#[deprecated(note = "renamed to `StageStatus`")]
pub use crate::insight::StageStatus as Stand;

/// Former name of [`symptoms`](crate::insight::symptoms).
#[deprecated(note = "renamed to `symptoms`")]
pub mod troubles {
    use crate::{
        domain::{Profile, Time},
        insight::symptoms::{Symptom, symptoms},
        inventory::Inventory,
    };

    /// Former name of [`Symptom`].
    pub type Trouble = Symptom;

    /// Former name of [`symptoms`].
    #[must_use]
    pub fn troubles(inventory: &Inventory, profile: &Profile, now: Time) -> Vec<Symptom> {
        symptoms(inventory, profile, now)
    }
}

impl Suspect {
    /// Former name of [`Self::describe`].
    #[deprecated(note = "renamed to `describe`")]
    #[must_use]
    pub fn words(&self) -> String {
        self.describe()
    }
}
