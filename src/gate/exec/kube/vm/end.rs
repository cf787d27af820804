//! Finds out how a guest has ended.

use crate::{
    domain::{Meta, Vmi},
    gate::exec::kube::writer::KubeWriter,
    insight::diagnosis::Attempt,
};

/// What was read of the end of a guest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::gate) enum GuestEnd {
    ShutDown,
    PoweredOff,
    Unknown,
}

impl GuestEnd {
    /// Worded to follow "the guest".
    pub(in crate::gate) const fn describe(self) -> &'static str {
        match self {
            Self::ShutDown => "shut down",
            Self::PoweredOff => "was powered off without a shutdown",
            Self::Unknown => "stopped",
        }
    }
}

impl KubeWriter {
    /// How the guest has ended that ran in a VMI before a change. KubeVirt deletes the VMI within
    /// seconds, and then only its events tell.
    pub(in crate::gate) async fn end_of(&self, before: &Vmi) -> GuestEnd {
        if before.phase != "Running" {
            return GuestEnd::Unknown;
        }
        // KubeVirt may report this as a shutdown.
        if before.spec.has_no_grace_period || before.spec.has_no_acpi && !before.has_agent() {
            return GuestEnd::PoweredOff;
        }
        let Meta { key, uid, .. } = &before.meta;
        let has_failed = match self.read_vmi(key).await {
            Some(vmi) if vmi.meta.uid == *uid && vmi.has_ended() => Some(vmi.phase == "Failed"),
            _ => {
                let events = self.events_of(key, uid).await;
                let attempt = Attempt::new(events.iter().map(|event| &**event).collect());
                attempt.end().map(|end| end.warning)
            }
        };
        match has_failed {
            Some(true) => GuestEnd::PoweredOff,
            Some(false) => GuestEnd::ShutDown,
            None => GuestEnd::Unknown,
        }
    }
}
