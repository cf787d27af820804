//! The faults of the scenario. They can be turned on and off while the lab runs.

mod catalog;
mod cures;
mod effects;

use jiff::Timestamp;

use crate::lab::{argocd::git::with_git, world::World};
use catalog::Fault;

pub(crate) use catalog::FAULTS;
pub(crate) use catalog::{Crash, crash_of};
pub(crate) use cures::Cures;

/// Turns a fault on or off. Returns whether the fault exists.
pub(crate) fn set(world: &World, name: &str, on: bool, at: Timestamp) -> bool {
    let Some(fault) = FAULTS.iter().find(|fault| fault.name == name) else {
        return false;
    };
    with_git(world, || toggle(world, fault, on, at));
    true
}

fn toggle(world: &World, fault: &Fault, on: bool, at: Timestamp) {
    let name = fault.name;
    let key = (fault.namespace.to_owned(), fault.object.to_owned());
    world.set_fault(fault.kind, key, on.then_some(name));
    // Make Argo CD compare all applications again.
    world.git.replace_seen_version(0);
    effects::apply(world, name, on, at);
    if !on && let Some(Crash::Exit { .. } | Crash::Wait { .. }) = &fault.crash {
        effects::restart(world, fault);
    }
}
