//! Pure functions of the inventory: no I/O, no clock, no globals; time is an argument.
//!
//! `symptoms` lists the objects that look wrong, and `diagnosis` finds the cause for one object.
//! `incidents` groups equal causes and follows them over time.
//! The relations between objects come from `graph`, and what counts as failing from `health`.
//!
//! # Where a new rule belongs
//!
//! | The rule | Its place |
//! |---|---|
//! | Recognizes a fault by a message | A runbook in `assets/runbooks`; no code |
//! | Finds a fault in the fields of objects | `diagnosis/rules`, under the kind that fails |
//! | Checks something that a program's error mentions | `diagnosis/rules/resolve` |
//! | Finds a deeper cause behind a finding | `diagnosis/rules/follow` |
//! | Makes an object that looks healthy an incident | `symptoms` |
//! | Reports a risk, although nothing fails yet | `policy/rules` |
//! | Predicts that the server refuses a pod or a manifest | `admission`, `src/check/rules` |
//! | Chooses the value that repairs a cause | `src/fix/edits/causes` |
//!
//! `ARCHITECTURE.md` has the steps for adding a rule, a fix or a policy rule.
//!
//! # Lookup, compare, resolve and follow
//!
//! These four parts of `diagnosis` differ in what they start from. The first two are helpers, which
//! cannot call a rule. The last two are rules, and may go on to diagnose another object.
//!
//! - `lookup` starts from an object and finds facts about it, such as a container's mounts or the
//!   lines that its controller logs.
//! - `compare` starts from something that fails and something that works, such as two revisions. It
//!   returns their differences, and a rule decides whether they matter.
//! - `rules/resolve` starts from the text of an error, and checks what it mentions: the volume
//!   behind a path, or the Service behind an address.
//! - `rules/follow` starts from a finding, after the other rules have run. For example, it goes from
//!   a missing Secret to the sync that pruned it.

pub(crate) mod addresses;
pub(crate) mod admission;
pub(crate) mod alerts;
pub(crate) mod capacity;
pub(crate) mod commits;
pub(crate) mod diagnosis;
pub(crate) mod fuse;
pub(crate) mod graph;
pub(crate) mod health;
pub(crate) mod incidents;
pub(crate) mod installation;
pub(crate) mod maintenance;
pub(crate) mod policy;
pub(crate) mod repair;
pub(crate) mod revisions;
pub(crate) mod symptoms;
pub(crate) mod timeline;
pub(crate) mod trends;
pub(crate) mod upgrades;
pub(crate) mod vm_fate;
pub(crate) mod volumes;

pub use graph::secrets::is_sealing_controller;
pub use health::level::Level;
pub use volumes::storage_path::{StageStatus, storage_path};

/// Writes stages in one line, as in `commit ● ─ push ◌`.
pub(crate) fn stage_line(stages: impl IntoIterator<Item = (&'static str, StageStatus)>) -> String {
    let stages = stages
        .into_iter()
        .map(|(name, status)| format!("{name} {}", status.symbol()));
    Vec::from_iter(stages).join(" ─ ")
}

/// Returns the named stages of the VM, the volume or the Secret that a diagnosis finds stuck, or nothing.
pub(crate) fn stuck_path(
    inventory: &crate::inventory::Inventory,
    diagnosis: &diagnosis::Diagnosis,
) -> Vec<(&'static str, StageStatus)> {
    if let Some(of_vm) = diagnosis::vm_path::stuck_path(inventory, diagnosis) {
        return of_vm;
    }
    let of_volume = volumes::storage_path::stuck_path(inventory, diagnosis);
    if !of_volume.is_empty() {
        return of_volume;
    }
    diagnosis::secret_path::stuck_path(inventory, diagnosis).unwrap_or_default()
}
