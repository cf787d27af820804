//! The actions on KubeVirt VMs and their effect on the guest.

use crate::{
    domain::{Conditions, Vm, Vmi},
    redbutton::Action,
};

/// Returns the actions available for a VM in its current state.
pub(in crate::redbutton) fn for_vm(vm: &Vm) -> Vec<Action> {
    match &*vm.status {
        "Stopped" => vec![Action::Start],
        "Paused" => vec![Action::Unpause, Action::RestartMachine, Action::Stop],
        "Running" => vec![
            Action::Migrate,
            Action::Pause,
            Action::RestartMachine,
            Action::Stop,
        ],
        "Stopping" | "Terminating" => Vec::new(),
        _ => vec![Action::Stop],
    }
}

/// Returns the actions available for a VMI in its current state.
pub(in crate::redbutton) fn for_vmi(vmi: &Vmi) -> Vec<Action> {
    if &*vmi.phase != "Running" {
        Vec::new()
    } else if vmi.conditions.as_slice().holds("Paused") {
        vec![Action::Unpause]
    } else {
        vec![Action::Migrate, Action::Pause]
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
pub(super) const fn impact(action: Action) -> Option<Effect> {
    let (text, several, is_outage) = match action {
        Action::Start => ("the guest boots", "boot", false),
        Action::Stop => (
            "the guest is shut down and stays down until it is started",
            "are shut down and stay down until they are started",
            true,
        ),
        Action::RestartMachine => (
            "the guest shuts down and boots again",
            "shut down and boot again",
            true,
        ),
        Action::Pause => (
            "the guest is paused and does not respond until it is unpaused",
            "are paused and do not respond until they are unpaused",
            true,
        ),
        Action::Migrate => (
            "the guest live-migrates to another node; it may pause briefly",
            "live-migrate to another node; they may pause briefly",
            false,
        ),
        Action::Unpause => ("the guest resumes", "resume", false),
        _ => return None,
    };
    Some(Effect {
        text,
        several,
        is_outage,
    })
}

/// Whether an eviction was refused because KubeVirt migrates the VM instead.
pub(in crate::redbutton) fn migrates_instead(code: u16, message: &str) -> bool {
    code == 429 && message.contains("triggered evacuation")
}
