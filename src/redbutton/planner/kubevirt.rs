//! The actions on KubeVirt VMs and their effect on the guest.

use crate::{
    domain::{Conditions, Vm, Vmi},
    redbutton::Verb,
};

/// Returns the actions available for a VM in its current state.
pub(in crate::redbutton) fn for_vm(vm: &Vm) -> Vec<Verb> {
    match &*vm.status {
        "Stopped" => vec![Verb::Start],
        "Paused" => vec![Verb::Unpause, Verb::RestartMachine, Verb::Stop],
        "Running" => vec![Verb::Migrate, Verb::Pause, Verb::RestartMachine, Verb::Stop],
        "Stopping" | "Terminating" => Vec::new(),
        _ => vec![Verb::Stop],
    }
}

/// Returns the actions available for a VMI in its current state.
pub(in crate::redbutton) fn for_vmi(vmi: &Vmi) -> Vec<Verb> {
    if &*vmi.phase != "Running" {
        Vec::new()
    } else if vmi.conditions.as_slice().holds("Paused") {
        vec![Verb::Unpause]
    } else {
        vec![Verb::Migrate, Verb::Pause]
    }
}

/// The effect of a change on a guest.
pub(super) struct Effect {
    pub text: &'static str,
    /// The plural wording.
    pub several: &'static str,
    /// The guest is unavailable for a time.
    pub is_outage: bool,
}

/// Returns the effect of an action on the guest.
pub(super) const fn impact(verb: Verb) -> Option<Effect> {
    let (text, several, is_outage) = match verb {
        Verb::Start => ("the guest boots", "boot", false),
        Verb::Stop => (
            "the guest is shut down and stays down until it is started",
            "are shut down and stay down until they are started",
            true,
        ),
        Verb::RestartMachine => (
            "the guest shuts down and boots again",
            "shut down and boot again",
            true,
        ),
        Verb::Pause => (
            "the guest is paused and does not respond until it is unpaused",
            "are paused and do not respond until they are unpaused",
            true,
        ),
        Verb::Migrate => (
            "the guest live-migrates to another node; it may pause briefly",
            "live-migrate to another node; they may pause briefly",
            false,
        ),
        Verb::Unpause => ("the guest resumes", "resume", false),
        _ => return None,
    };
    Some(Effect {
        text,
        several,
        is_outage,
    })
}

/// Whether an eviction was refused because KubeVirt migrates the VM instead.
pub(in crate::redbutton) fn migrates_instead(code: u16, why: &str) -> bool {
    code == 429 && why.contains("triggered evacuation")
}
