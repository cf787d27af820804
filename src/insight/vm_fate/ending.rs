//! Whether a guest that is asked to end gets to shut down.

use std::fmt;

use super::Disruption;
use crate::{
    domain::{Hang, Vmi},
    inventory::Inventory,
};

/// How a guest ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    /// It is asked to shut down, and nothing is known to keep it from that.
    Shutdown,
    /// QEMU is killed, at once or at the end of the grace period.
    PowerOff(PowerOff),
}

/// The reason why a guest does not shut down.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PowerOff {
    Forced,
    NoGracePeriod,
    Paused,
    /// It is paused, and QEMU holds the writes that have failed.
    IoError,
    Hung(Hang),
    /// Neither ACPI nor an agent can carry the request.
    NoChannel,
}

impl Ending {
    pub(super) fn of(inventory: &Inventory, vmi: &Vmi, disruption: Disruption) -> Self {
        Self::PowerOff(match inventory.hang_of(vmi) {
            _ if disruption == Disruption::ForcedStop => PowerOff::Forced,
            _ if vmi.phase != "Running" => return Self::Shutdown,
            _ if vmi.spec.has_no_grace_period => PowerOff::NoGracePeriod,
            _ if vmi.has_io_error() => PowerOff::IoError,
            _ if vmi.is_paused() => PowerOff::Paused,
            Some(hang) => PowerOff::Hung(hang),
            None if vmi.spec.has_no_acpi && !vmi.has_agent() => PowerOff::NoChannel,
            None => return Self::Shutdown,
        })
    }

    /// Follows "is" or "are".
    pub(crate) const fn participle(self) -> &'static str {
        match self {
            Self::Shutdown => "shut down",
            Self::PowerOff(_) => "powered off",
        }
    }
}

impl PowerOff {
    /// Whether the guest would shut down if it were unpaused first.
    pub(crate) const fn is_for_a_pause(self) -> bool {
        matches!(self, Self::Paused | Self::IoError)
    }

    /// Whether its VMI is certain to end as `Failed`. KubeVirt expects no shutdown of the others.
    pub(super) const fn fails_vmi(self) -> bool {
        matches!(self, Self::Paused | Self::IoError | Self::Hung(_))
    }
}

/// A clause about the guest.
impl fmt::Display for PowerOff {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Forced => "the stop is forced",
            Self::NoGracePeriod => "it gets no grace period",
            Self::Paused => "it is paused",
            Self::IoError => "a disk error has paused it",
            Self::Hung(Hang::Panic) => "its kernel has panicked",
            Self::Hung(Hang::SilentAgent) => "it seems to hang",
            Self::NoChannel => "it has neither ACPI nor an agent",
        })
    }
}
