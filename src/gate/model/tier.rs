//! Risk tiers, which decide how a change is confirmed.

use serde::{Deserialize, Serialize};

/// Risk of a change, mildest first.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize,
)]
#[serde(rename_all = "lowercase")]
pub enum Tier {
    /// Changes nothing.
    #[default]
    Observe,
    /// Low risk: a single key.
    Nudge,
    /// Interrupts a service: a single key, usually behind the glass.
    Disrupt,
    /// Deletes something: the name has to be typed.
    Destroy,
    /// Deletes data or many objects: the name has to be typed after a cool-down.
    Catastrophe,
}

impl Tier {
    /// All tiers, mildest first.
    pub(crate) const ALL: [Self; 5] = [
        Self::Observe,
        Self::Nudge,
        Self::Disrupt,
        Self::Destroy,
        Self::Catastrophe,
    ];

    /// Its name in the configuration and in JSON.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Observe => "observe",
            Self::Nudge => "nudge",
            Self::Disrupt => "disrupt",
            Self::Destroy => "destroy",
            Self::Catastrophe => "catastrophe",
        }
    }

    /// Parses a tier's name.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL
            .into_iter()
            .find(|tier| tier.as_str().eq_ignore_ascii_case(name))
    }
}
