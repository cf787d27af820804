//! The impact of an action on a Proxmox VE guest.

use crate::{
    domain::{
        Archive, Guest, GuestBackup, GuestState, HaState, Snapshot, Time, elapsed, join_truncated,
    },
    gate::{ImpactLevel, ImpactLine, OperationPlan, operation::GuestOperation},
    inventory::Inventory,
};

/// The maximum number of addresses, probes or volumes that a line names.
const MAX_NAMES: usize = 3;

/// An action on one guest.
pub(super) struct GuestChange<'a> {
    pub guest: &'a Guest,
    pub operation: GuestOperation,
    /// The existing snapshot that the action applies to.
    pub snapshot: Option<&'a Snapshot>,
    /// Whether the guest is started after a rollback.
    pub start: bool,
}

impl GuestChange<'_> {
    /// The name of that snapshot; empty if there is none.
    pub(super) fn snapshot_name(&self) -> &str {
        self.snapshot.map_or("", |snapshot| &snapshot.name)
    }

    /// Whether the action powers the guest off, even briefly.
    fn powers_off(&self) -> bool {
        match self.operation {
            GuestOperation::Shutdown
            | GuestOperation::Stop
            | GuestOperation::Reboot
            | GuestOperation::Destroy => true,
            GuestOperation::Rollback(_) => self.guest.state().is_powered_on(),
            GuestOperation::Start
            | GuestOperation::Resume
            | GuestOperation::TakeSnapshot(_)
            | GuestOperation::DeleteSnapshot(_) => false,
        }
    }
}

/// Adds the impact of a change to its plan.
pub(super) fn add_impact(
    plan: &mut OperationPlan,
    inventory: &Inventory,
    change: &GuestChange<'_>,

    now: Time,
) {
    let guest = change.guest;
    let operation = change.operation;
    let is_rollback = matches!(operation, GuestOperation::Rollback(_));
    plan.impact.push(direct_effect(change, now));
    if is_rollback {
        plan.impact.extend(power_after_rollback(change));
        let taken = change.snapshot.and_then(|snapshot| snapshot.at);
        if let GuestBackup::Usable(at) = guest.backup_status()
            && let Some(taken) = taken
        {
            plan.undo = Some(if at > taken {
                format!(
                    "restore its backup from {} ago. Anything newer stays lost",
                    elapsed(at, now)
                )
            } else {
                "this cannot be undone: its last backup is older than the snapshot".into()
            });
        }
    }
    if operation == GuestOperation::Stop && guest.state() == GuestState::IoError {
        let text =
            "it is frozen by a disk error: fixing its storage and unpausing it loses nothing";
        plan.add_impact(ImpactLevel::Caution, text);
    }
    if change.powers_off() && guest.state() == GuestState::Running {
        lost_services(plan, inventory, guest);
    }
    if let Some(state) = guest.ha_state() {
        plan.impact.extend(ha_effects(change, state));
    } else if operation == GuestOperation::Shutdown && guest.onboot == Some(true) {
        let fact = ImpactLine::new(ImpactLevel::Plain, "it starts again when its host boots");
        plan.impact
            .push(fact.with_plural("start again when their host boots"));
    }
    if change.powers_off() || change.snapshot.is_some() {
        plan.impact.push(backup(guest, now));
        // a rollback has a line for each such volume that it resets
        if !is_rollback {
            plan.impact.extend(skipped_volumes(guest));
        }
    }
}

/// Returns the effect of the action on the guest itself.
fn direct_effect(change: &GuestChange<'_>, now: Time) -> ImpactLine {
    let guest = change.guest.title();
    let state = change.guest.state();
    let snapshot = change.snapshot_name();
    let taken = change.snapshot.and_then(|snapshot| snapshot.at);
    let age = elapsed(taken.unwrap_or(now), now);
    let (level, text, plural) = match change.operation {
        GuestOperation::Rollback(_) => (
            ImpactLevel::Loss,
            format!("all data that {guest} wrote since snapshot {snapshot} ({age} ago) is lost"),
            "lose all data written since the snapshot",
        ),
        GuestOperation::DeleteSnapshot(_) => (
            ImpactLevel::Loss,
            format!("{guest} can no longer be rolled back to {snapshot} ({age} ago)"),
            "can no longer be rolled back to the snapshot",
        ),
        GuestOperation::Destroy => (
            ImpactLevel::Loss,
            format!("{guest} is deleted with its disks"),
            "are deleted with their disks",
        ),
        GuestOperation::Stop => (
            ImpactLevel::Loss,
            format!(
                "{guest} is powered off without a shutdown: data not yet written to disk is lost"
            ),
            "are powered off without a shutdown: data not yet written to disk is lost",
        ),
        GuestOperation::Shutdown => (
            ImpactLevel::Caution,
            format!("{guest} stays down until it is started again"),
            "stay down until they are started again",
        ),
        GuestOperation::Reboot => (
            ImpactLevel::Caution,
            format!("{guest} shuts down and boots again"),
            "shut down and boot again",
        ),
        GuestOperation::Start if state == GuestState::Hibernated => (
            ImpactLevel::Plain,
            format!("{guest} continues from the memory saved when it was hibernated"),
            "continue from their saved memory",
        ),
        GuestOperation::Start => (ImpactLevel::Plain, format!("{guest} boots"), "boot"),
        GuestOperation::Resume if state == GuestState::IoError => (
            ImpactLevel::Caution,
            format!(
                "{guest} retries the failed disk request, and freezes again if its storage is still full or unreachable"
            ),
            "retry the failed disk request, and freeze again if it fails",
        ),
        GuestOperation::Resume => (
            ImpactLevel::Plain,
            format!("{guest} continues where it was paused"),
            "continue where they were paused",
        ),
        GuestOperation::TakeSnapshot(_) => (
            ImpactLevel::Plain,
            format!("the snapshot grows with every change in {guest} until it is deleted"),
            "keep a snapshot that grows with every change until it is deleted",
        ),
    };
    ImpactLine::new(level, text).with_plural(plural)
}

/// Returns what HA adds to an action on a guest that it controls. Proxmox VE turns a start, shutdown
/// or stop into a request to HA, and does the other actions itself.
fn ha_effects(change: &GuestChange<'_>, state: HaState) -> Vec<ImpactLine> {
    let line = |level: ImpactLevel, text: &'static str, plural: &'static str| {
        ImpactLine::new(level, text).with_plural(plural)
    };
    let stays_stopped = line(
        ImpactLevel::Caution,
        "HA keeps it stopped, even after its host reboots",
        "are kept stopped by HA, even after their host reboots",
    );
    match change.operation {
        GuestOperation::Shutdown => vec![
            line(
                ImpactLevel::Caution,
                "HA cuts its power if it has not shut down after 60 s (the default timeout): data not yet written to disk is then lost",
                "are powered off by HA if they have not shut down after 60 s (the default timeout)",
            ),
            stays_stopped,
        ],
        GuestOperation::Stop => vec![stays_stopped],
        GuestOperation::Start => vec![line(
            ImpactLevel::Plain,
            "HA starts it, possibly on another host, and keeps it running",
            "are started by HA, possibly on another host, and kept running",
        )],
        GuestOperation::Rollback(_) if state == HaState::Started && !change.start => vec![line(
            ImpactLevel::Caution,
            "HA starts it again if the rollback leaves it stopped",
            "are started again by HA if the rollback leaves them stopped",
        )],
        _ => Vec::new(),
    }
}

/// Returns the effect of a rollback on the guest's power state, or `None` if it stays stopped.
fn power_after_rollback(change: &GuestChange<'_>) -> Option<ImpactLine> {
    let has_memory = change.snapshot.is_some_and(|snapshot| snapshot.with_memory);
    let steps = match (change.powers_off(), change.start) {
        (true, _) if has_memory => {
            "powered off, rolled back and resumed from the snapshot's memory"
        }
        (false, _) if has_memory => "rolled back and started from the snapshot's memory",
        (true, true) => "powered off, rolled back and started again",
        (true, false) => "powered off, rolled back and left stopped",
        (false, true) => "rolled back and started",
        (false, false) => return None,
    };
    let text = format!("{} is {steps}", change.guest.title());
    Some(ImpactLine::new(ImpactLevel::Caution, text).with_plural(format!("are {steps}")))
}

/// Adds the addresses that stop responding while the guest is down.
fn lost_services(plan: &mut OperationPlan, inventory: &Inventory, guest: &Guest) {
    let addresses = guest.addresses.as_deref().unwrap_or_default();
    let probes = inventory.probes.iter().filter(|probe| {
        let host = probe.target.split(':').next();
        addresses.iter().any(|address| host == Some(&**address))
    });
    let probes: Vec<&str> = probes.map(|probe| &*probe.name).collect();
    if !addresses.is_empty() {
        let (noun, stop) = if addresses.len() == 1 {
            ("address", "stops")
        } else {
            ("addresses", "stop")
        };
        let text = format!(
            "its {noun} {} {stop} responding",
            join_truncated(addresses, MAX_NAMES)
        );
        plan.impact.push(match probes.len() {
            0 => ImpactLine::new(ImpactLevel::Plain, text).with_plural("stop responding"),
            count => {
                let noun = if count == 1 { "probe" } else { "probes" };
                let names = join_truncated(&probes, MAX_NAMES);
                let text = format!("{text}, so the {noun} {names} will fail");
                ImpactLine::new(ImpactLevel::Caution, text)
                    .with_plural("stop responding, so their probes will fail")
            }
        });
    }
    plan.impact.push(
        ImpactLine::new(
            ImpactLevel::Unknown,
            "the clients of its services were not checked",
        )
        .in_details(),
    );
}

/// Returns the impact line that says whether the guest can be restored.
fn backup(guest: &Guest, now: Time) -> ImpactLine {
    match guest.backup_status() {
        GuestBackup::Usable(at) => {
            let text = format!("its last backup is {} old", elapsed(at, now));
            ImpactLine::new(ImpactLevel::Plain, text).with_plural("have a backup")
        }
        GuestBackup::Missing(defect) => {
            let text = format!("it has {}", GuestBackup::describe_missing(defect));
            ImpactLine::new(ImpactLevel::Caution, text).with_plural("have no usable backup")
        }
        GuestBackup::Unknown => {
            ImpactLine::new(ImpactLevel::Unknown, "the backups could not be read")
        }
    }
}

/// Returns the line that names the volumes which vzdump skips, if the guest has a backup.
fn skipped_volumes(guest: &Guest) -> Option<ImpactLine> {
    let skipped = guest.unsaved_volumes(&Archive::NotRead);
    let names: Vec<String> = skipped
        .iter()
        .map(|(volume, _)| volume.to_string())
        .collect();
    let has_backup = matches!(guest.backup_status(), GuestBackup::Usable(_));
    (has_backup && !names.is_empty()).then(|| {
        let text = format!(
            "its backups leave out {}",
            join_truncated(&names, MAX_NAMES)
        );
        ImpactLine::new(ImpactLevel::Caution, text)
            .with_plural("have volumes that backups leave out")
    })
}
