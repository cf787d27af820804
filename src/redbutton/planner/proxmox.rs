//! Plans for Proxmox VE guests.

use std::collections::BTreeSet;

use super::impact::proxmox::{GuestChange, add_impact, age};
use crate::{
    domain::{Guest, GuestKind, GuestState, HaState, ObjectRef, Profile, Snapshot, Time},
    inventory::Inventory,
    redbutton::{
        Action, ChangePlan, Refusal, Target,
        model::{
            batch::ObjectImpact,
            guest_action::{GuestAction, snapshot_name},
        },
    },
    text::shell_word,
};

impl Action {
    /// Returns the actions for a guest in its current state. Destroying it is listed, but always
    /// refused.
    #[must_use]
    pub fn for_guest(guest: &Guest) -> Vec<Self> {
        let mut verbs = match guest.state() {
            _ if guest.template => return Vec::new(),
            GuestState::Unknown => return Vec::new(),
            // its lock rules out everything else
            GuestState::Hibernated => return vec![Self::Start, Self::DestroyGuest],
            GuestState::Running => vec![
                Self::Snapshot(0),
                Self::RestartMachine,
                Self::Shutdown,
                Self::Stop,
            ],
            GuestState::Stopped => vec![Self::Start, Self::Snapshot(0)],
            // a VM that is not executing cannot react to a shutdown request
            GuestState::Paused | GuestState::IoError => vec![Self::Unpause, Self::Stop],
            GuestState::Crashed | GuestState::Halted => vec![Self::Stop],
        };
        let snapshots = guest.snapshots.iter().flatten();
        let seconds = snapshots.filter_map(|snapshot| snapshot.at.map(Time::as_second));
        verbs.extend(seconds.clone().map(Self::RestoreSnapshot));
        verbs.extend(seconds.map(Self::DropSnapshot));
        verbs.push(Self::DestroyGuest);
        verbs
    }

    /// Returns the action's label in a guest's menu. A snapshot is shown by name.
    #[must_use]
    pub fn words_for(self, guest: &Guest, now: Time) -> String {
        let action = GuestAction::from_verb(self);
        let Some(snapshot) = action.and_then(|action| snapshot(guest, action)) else {
            return self.describe();
        };
        let label = if matches!(self, Self::DropSnapshot(_)) {
            "delete"
        } else {
            "roll back to"
        };
        let age = age(snapshot.at.unwrap_or(now), now);
        format!("{label} snapshot {} ({age} ago)", snapshot.name)
    }
}

/// Returns the existing snapshot that an action applies to.
fn snapshot(guest: &Guest, action: GuestAction) -> Option<&Snapshot> {
    let second = action.snapshot()?;
    let mut snapshots = guest.snapshots.iter().flatten();
    snapshots.find(|snapshot| snapshot.at.map(Time::as_second) == Some(second))
}

/// Returns the equivalent command on the guest's host.
fn command(change: &GuestChange<'_>) -> String {
    let guest = change.guest;
    let tool = match guest.kind {
        GuestKind::Lxc => "pct",
        GuestKind::Qemu => "qm",
    };
    let (id, snapshot) = (guest.id, shell_word(change.snapshot_name()));
    let args = match change.action {
        GuestAction::Start => format!("start {id}"),
        GuestAction::Resume => format!("resume {id}"),
        GuestAction::Shutdown => format!("shutdown {id}"),
        GuestAction::Reboot => format!("reboot {id}"),
        GuestAction::Stop => format!("stop {id}"),
        GuestAction::TakeSnapshot(second) => format!("snapshot {id} {}", snapshot_name(second)),
        GuestAction::Rollback(_) if change.start => format!("rollback {id} {snapshot} --start 1"),
        GuestAction::Rollback(_) => format!("rollback {id} {snapshot}"),
        GuestAction::DeleteSnapshot(_) => format!("delsnapshot {id} {snapshot}"),
    };
    format!("{tool} {args}   # on {}", shell_word(&guest.node))
}

/// Makes a plan for one or several guests. `start` is the `--start` option of a typed rollback; with
/// `None` a rollback starts the guests that are powered on now.
///
/// # Errors
/// [`Refusal`].
pub(in crate::redbutton) fn plan(
    inventory: &Inventory,
    profile: &Profile,
    action: Action,
    objects: &[ObjectRef],
    start: Option<bool>,
    now: Time,
) -> Result<ChangePlan, Refusal> {
    if let (Action::DestroyGuest, Some(first)) = (action, objects.first()) {
        let instead = match profile.git.guest_removal.as_str() {
            "" => "remove it with the tool that manages it, or on its host",
            instead => instead,
        };
        let name = inventory
            .guest(first)
            .map_or_else(|| first.short(), Guest::title);
        return Err(Refusal::Elsewhere(name, instead.into()));
    }
    let action = if matches!(action, Action::Snapshot(_)) {
        Action::Snapshot(now.as_second())
    } else {
        action
    };
    let mut plan = ChangePlan::new(action, inventory.identity.context.to_string());
    let mut impacts = Vec::with_capacity(objects.len());
    for object in objects {
        let guest = inventory
            .guest(object)
            .ok_or_else(|| Refusal::Gone(object.clone()))?;
        let action = applicable(action, guest, object)?;
        let change = GuestChange {
            guest,
            action,
            snapshot: snapshot(guest, action),
            start: start.unwrap_or_else(|| guest.state().is_powered_on()),
        };
        plan.commands.push(command(&change));
        plan.targets.push(target(inventory, guest, object));
        add_impact(&mut plan, inventory, &change, now);
        impacts.push(ObjectImpact {
            name: guest.title(),
            facts: std::mem::take(&mut plan.impact),
        });
    }
    plan.add_object_impacts(impacts);
    let scope = scope(&plan.targets);
    Ok(plan.finish(scope))
}

/// Returns the action for a verb, if the guest's state and lock allow it.
fn applicable(verb: Action, guest: &Guest, object: &ObjectRef) -> Result<GuestAction, Refusal> {
    let refusal = |detail: &str| Refusal::Wrong(object.clone(), verb.describe() + detail);
    if !Action::for_guest(guest)
        .iter()
        .any(|other| other.is_like(verb))
    {
        return Err(refusal(&format!(" while it is {}", guest.status_label())));
    }
    let action = GuestAction::from_verb(verb).ok_or_else(|| refusal(""))?;
    if action.snapshot().is_some() && snapshot(guest, action).is_none() {
        return Err(refusal(": there is no such snapshot"));
    }
    // in the cases below the server would accept the request, and its task would fail
    let goes_to_ha = matches!(
        action,
        GuestAction::Start | GuestAction::Shutdown | GuestAction::Stop
    );
    if goes_to_ha && guest.ha_state() == Some(HaState::Error) {
        return Err(refusal(&format!(
            " while its HA state is error: clear that with `ha-manager set {} --state disabled`",
            guest.ha_resource()
        )));
    }
    let is_snapshot_action = action.snapshot().is_some() || matches!(verb, Action::Snapshot(_));
    match guest.task_lock() {
        Some("mounted") if !is_snapshot_action => Ok(action),
        Some(lock) => Err(Refusal::Locked(guest.title(), lock.into())),
        None => Ok(action),
    }
}

/// Returns the target for a guest. The user types its name to confirm, unless another guest has the
/// same name.
pub(in crate::redbutton) fn target(
    inventory: &Inventory,
    guest: &Guest,
    object: &ObjectRef,
) -> Target {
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
