//! Plans for Proxmox VE guests.

use std::collections::BTreeSet;

use super::{
    impact::{GuestChange, add_impact},
    rollback::{RollbackFacts, SnapshotVolumes},
    terms::GuestTerms,
};
use crate::{
    domain::{Guest, GuestState, HaState, ObjectRef, Profile, PveState, Snapshot, Time},
    gate::{
        OperationPlan, Refusal, Target,
        model::batch::ObjectImpact,
        operation::{GuestOperation, Operation},
        planner::note_order,
    },
    inventory::Inventory,
};

/// What the user chose besides the action.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct GuestOptions<'a> {
    /// The name of the snapshot. Without it, the time in the action must identify the snapshot.
    pub snapshot: Option<&'a str>,
    /// The flags of a typed command. Without them, a rollback starts the guests that are powered on
    /// now, and a stop overrules a running shutdown.
    pub typed: Option<GuestFlags>,
}

/// The flags of a typed command that change its plan.
#[derive(Clone, Copy, Debug)]
pub(crate) struct GuestFlags {
    pub start: bool,
    pub overrule_shutdown: bool,
}

/// Makes a plan for one or several guests.
///
/// # Errors
/// [`Refusal`].
pub(crate) fn plan(
    inventory: &Inventory,
    profile: &Profile,
    operation: Operation,
    objects: &[ObjectRef],
    options: GuestOptions<'_>,
    now: Time,
) -> Result<OperationPlan, Refusal> {
    if let Operation::Guest(GuestOperation::Destroy) = operation
        && let Some(first) = objects.first()
    {
        let instead = match profile.git.guest_removal.as_str() {
            "" => "remove it with the tool that manages it, or on its host",
            instead => instead,
        };
        let name = inventory
            .guest(first)
            .map_or_else(|| first.short(), Guest::title);
        return Err(Refusal::Elsewhere(name, instead.into()));
    }
    let operation = if matches!(operation, Operation::Guest(GuestOperation::TakeSnapshot(_))) {
        Operation::Guest(GuestOperation::TakeSnapshot(now.as_second()))
    } else {
        operation
    };
    let mut plan = OperationPlan::new(operation, inventory.identity.context.to_string());
    let mut impacts = Vec::with_capacity(objects.len());
    let mut shutting_down = Vec::new();
    let mut archives = Vec::new();
    for object in objects {
        let state = inventory.proxmox.get(&object.key.namespace);
        let Some((state, guest)) = state.zip(inventory.guest(object)) else {
            return Err(Refusal::Gone(object.clone()));
        };
        let applied = applicable(operation, guest, object)?;
        let change = GuestChange {
            guest,
            operation: applied,
            snapshot: chosen_snapshot(applied, guest, object, options.snapshot)?,
            start: options
                .typed
                .map_or_else(|| guest.state().is_powered_on(), |flags| flags.start),
        };
        let target = target(inventory, guest, object);
        let terms = terms(state, object, &change, options.typed);
        // Without a plan, a typed command would run without its override, so only its preflight
        // refuses it. It also has its own options.
        if options.typed.is_none() {
            check_storage(&change, &terms)?;
            if applied == GuestOperation::Stop
                && !terms.goes_to_ha
                && is_shutting_down(state, guest)
            {
                shutting_down.push(target.clone());
            }
        }
        archives.push(&guest.archive);
        plan.commands.push(applied.command(&change));
        plan.targets.push(target);
        add_impact(&mut plan, inventory, &change, now);
        plan.guests.push(terms);
        impacts.push(ObjectImpact {
            name: guest.title(),
            facts: std::mem::take(&mut plan.impact),
        });
    }
    plan.add_object_impacts(impacts);
    note_order(&mut plan);
    for target in &shutting_down {
        plan.overrule_shutdown(target);
    }
    let targets = plan.targets.clone();
    for (target, archive) in targets.iter().zip(archives) {
        plan.judge_rollback(target, &SnapshotVolumes::NotRead, archive);
    }
    Ok(plan.finish(scope(&targets)))
}

/// Returns the existing snapshot that an action applies to. It never chooses among several.
fn chosen_snapshot<'a>(
    operation: GuestOperation,
    guest: &'a Guest,
    object: &ObjectRef,
    name: Option<&str>,
) -> Result<Option<&'a Snapshot>, Refusal> {
    if operation.snapshot().is_none() {
        return Ok(None);
    }
    let mut snapshots = operation.snapshots_of(guest);
    snapshots.retain(|snapshot| name.is_none_or(|name| *snapshot.name == *name));
    let reason = match snapshots.as_slice() {
        [snapshot] => return Ok(Some(*snapshot)),
        [] => "there is no such snapshot".to_owned(),
        several => {
            let names: Vec<&str> = several.iter().map(|snapshot| &*snapshot.name).collect();
            format!("{} have that time: choose one by name", names.join(" and "))
        }
    };
    let text = format!("{}: {reason}", operation.label());
    Err(Refusal::Wrong(object.clone(), text))
}

fn terms(
    state: &PveState,
    object: &ObjectRef,
    change: &GuestChange<'_>,
    typed: Option<GuestFlags>,
) -> GuestTerms {
    let guest = change.guest;
    let is_rollback = matches!(change.operation, GuestOperation::Rollback(_));
    let restored = if is_rollback { change.snapshot } else { None };
    GuestTerms {
        snapshot: change.snapshot.map(|snapshot| snapshot.name.clone()),
        goes_to_ha: change.operation.is_for_ha() && guest.ha_state().is_some(),
        has_io_error: guest.state() == GuestState::IoError,
        // a typed rollback starts the guest, or not, by its own flags and privileges
        starts_after_rollback: change.start && typed.is_none(),
        may_overrule_shutdown: typed.is_none_or(|flags| flags.overrule_shutdown),
        rollback: restored.map(|snapshot| RollbackFacts::new(state, guest, snapshot)),
        ..GuestTerms::new(object.clone())
    }
}

/// Refuses a rollback that the guest's storage is known to refuse.
fn check_storage(change: &GuestChange<'_>, terms: &GuestTerms) -> Result<(), Refusal> {
    let facts = terms.rollback.as_ref();
    let Some(obstacle) = facts.and_then(|facts| facts.obstacle(&SnapshotVolumes::NotRead)) else {
        return Ok(());
    };
    let label = change.operation.label_with_name(change.snapshot_name());
    let text = format!("{label}: {obstacle}");
    Err(Refusal::Wrong(terms.guest.clone(), text))
}

fn is_shutting_down(state: &PveState, guest: &Guest) -> bool {
    let id = guest.id.to_string();
    let mut running = state.tasks.iter().filter(|task| task.ended.is_none());
    running.any(|task| *task.about == *id && matches!(&*task.kind, "qmshutdown" | "vzshutdown"))
}

/// Returns the operation on a guest, if the guest's state and lock allow it.
fn applicable(
    wanted: Operation,
    guest: &Guest,
    object: &ObjectRef,
) -> Result<GuestOperation, Refusal> {
    let label = wanted.label_on(std::iter::once(object));
    let refusal = |detail: &str| Refusal::Wrong(object.clone(), format!("{label}{detail}"));
    let offered = Operation::for_guest(guest);
    let operation = match wanted {
        Operation::Guest(operation) if offered.iter().any(|other| other.is_like(wanted)) => {
            operation
        }
        _ => return Err(refusal(&format!(" while it is {}", guest.status_label()))),
    };
    // in the cases below the server would accept the request, and its task would fail
    if operation.is_for_ha() && guest.ha_state() == Some(HaState::Error) {
        return Err(refusal(&format!(
            " while its HA state is error: clear that with `ha-manager set {} --state disabled`",
            guest.ha_resource()
        )));
    }
    let is_snapshot_action =
        operation.snapshot().is_some() || matches!(operation, GuestOperation::TakeSnapshot(_));
    match guest.task_lock() {
        Some("mounted") if !is_snapshot_action => Ok(operation),
        Some(lock) => Err(Refusal::Locked(guest.title(), lock.into())),
        None => Ok(operation),
    }
}

/// Returns the target for a guest. The user types its name to confirm, unless another guest has the
/// same name.
pub(in crate::gate) fn target(inventory: &Inventory, guest: &Guest, object: &ObjectRef) -> Target {
    let uid = format!("/nodes/{}/{}/{}", guest.node, guest.kind.as_str(), guest.id);
    let version = Guest::standing(&guest.status, &guest.lock);
    let mut target = Target::new(object.clone(), uid, version);
    target.title = guest.title();
    let guests = inventory.proxmox.values().flat_map(|host| &host.guests);
    if !guest.name.is_empty() && guests.filter(|other| other.name == guest.name).count() == 1 {
        target.called = guest.name.to_string();
    }
    target
}

fn scope(targets: &[Target]) -> String {
    if let [target] = targets {
        let host = &target.object.key.namespace;
        return format!("host={host}, guest={}", target.title);
    }
    let hosts = targets.iter().map(|target| &*target.object.key.namespace);
    let hosts: Vec<&str> = hosts.collect::<BTreeSet<_>>().into_iter().collect();
    format!("{} guests of {}", targets.len(), hosts.join(", "))
}
