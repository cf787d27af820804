//! Turns a cause or a policy finding into typed edits to one manifest, each with a concrete value
//! and the reason for it.
//!
//! Values come from the objects and the evidence. If they do not single out one value, or the fix
//! is not in Git, the result is a [`NoFix`] that says what to decide or where to go.

mod assignment;
mod causes;
mod file_line;
mod findings;
mod given;
pub(crate) mod guard;
mod harm;
mod losses;
mod mounts;
mod no_fix;
mod order;
mod probe_handler;
mod repair;
mod retain;
mod revert;
mod setting;
mod target;
mod template;
mod validity;
mod value;

use serde_json::Value;

use crate::{
    domain::{ObjectRef, Profile, Time},
    insight::diagnosis::Runbooks,
    inventory::Inventory,
};

pub(crate) use assignment::{Assignment, for_assignments};
pub(crate) use causes::{
    for_cause, objects_of_cause,
    peak::{Peak, peak_query},
};
pub(crate) use findings::for_finding;
pub(crate) use given::for_values;
pub(crate) use harm::with_harm;
pub(crate) use losses::{LossCheck, TakenBack};
pub(crate) use no_fix::NoFix;
pub(crate) use order::{from_files, in_order};
pub(crate) use retain::for_class;
pub(crate) use revert::{earlier_workload, for_undo};
pub(crate) use target::declared_object;
pub(crate) use validity::check_template;
pub(crate) use value::ValueError;

/// Everything that a fix is derived from.
#[derive(Clone, Copy)]
pub(crate) struct FixInput<'a> {
    pub inventory: &'a Inventory,
    pub profile: &'a Profile,
    pub runbooks: &'a Runbooks,
    pub now: Time,
    /// The peak memory use of the container that [`peak_query`] names.
    pub peak: &'a Peak,
    /// The container that the rule behind the cause has named.
    pub container: Option<&'a str>,
    /// Returns the live manifest of an object, from memory.
    pub manifest: &'a dyn Fn(&ObjectRef) -> Option<Value>,
}
