//! Former public names, kept so that existing programs compile.

use crate::{domain::Profile, inventory::Inventory};

/// Former name of [`NodeCapacity`](super::NodeCapacity).
#[deprecated(note = "renamed to `NodeCapacity`")]
pub type Blade = super::NodeCapacity;

/// Former name of [`Placement`](super::Placement).
#[deprecated(note = "renamed to `Placement`")]
pub type Landing = super::Placement;

/// Former name of [`WorkloadRequest`](super::WorkloadRequest).
#[deprecated(note = "renamed to `WorkloadRequest`")]
pub type Wish = super::WorkloadRequest;

/// Former name of [`nodes`](super::nodes()).
#[deprecated(note = "renamed to `nodes`")]
#[must_use]
pub fn blades(inventory: &Inventory, profile: &Profile) -> Vec<super::NodeCapacity> {
    super::nodes(inventory, profile)
}

impl super::Loss {
    /// Former name of [`Self::describe`].
    #[deprecated(note = "renamed to `describe`")]
    #[must_use]
    pub fn words(&self) -> String {
        self.describe()
    }
}
