//! Operations on Proxmox VE guests.

pub(super) mod backup;
mod impact;
pub(in crate::gate) mod plan;
pub(in crate::gate) mod rollback;
pub(crate) mod terms;

use reqwest::Method;

use super::spec::{Drift, Spec};
use crate::{
    domain::{Guest, GuestKind, GuestState, ObjectRef, Snapshot, Time, elapsed},
    gate::{
        Tier,
        exec::proxmox::request::{AnyOf, GuestResult, LiveSnapshot, PveCall},
        model::stakes::{GUEST_STATE, IRREVERSIBLE, REBOOTS, Stakes},
    },
    text::shell_word,
};
use impact::GuestChange;
use terms::{GuestTerms, ON_HOST};

const GUESTS: &[&str] = &["lxc", "qemu"];

const POWER: AnyOf = &["VM.PowerMgmt"];
const SNAPSHOT: AnyOf = &["VM.Snapshot"];
const ROLLBACK: AnyOf = &["VM.Snapshot", "VM.Snapshot.Rollback"];

/// An operation on a Proxmox VE guest. The name of an existing snapshot is in the plan's `GuestTerms`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(test, derive(strum::EnumCount))]
pub enum GuestOperation {
    /// Starts it.
    Start,
    /// Lets a paused guest continue.
    Resume,
    /// Shuts it down gracefully.
    Shutdown,
    /// Shuts it down and starts it again.
    Reboot,
    /// Powers it off without a shutdown.
    Stop,
    /// Takes a snapshot that is named after this Unix time.
    TakeSnapshot(i64),
    /// Rolls it back to the snapshot with this Unix time.
    Rollback(i64),
    /// Deletes the snapshot with this Unix time.
    DeleteSnapshot(i64),
    /// It is always refused, with the tool to use instead.
    Destroy,
}

impl GuestOperation {
    pub(super) const fn spec(self) -> Spec {
        match self {
            Self::Start => Spec {
                name: "machine.start",
                title: "start {}",
                tier: Tier::Disrupt,
                kinds: GUESTS,
                stakes: Stakes::deletes_nothing("stop it"),
                drift: Drift::None,
            },
            Self::Resume => Spec {
                name: "machine.unpause",
                title: "unpause {}",
                tier: Tier::Disrupt,
                kinds: GUESTS,
                stakes: Stakes::deletes_nothing("pause it again in Proxmox VE"),
                drift: Drift::None,
            },
            Self::Shutdown => Spec {
                name: "machine.shutdown",
                title: "shut down {}",
                tier: Tier::Disrupt,
                kinds: GUESTS,
                stakes: Stakes::risks(GUEST_STATE, "start it again"),
                drift: Drift::None,
            },
            Self::Reboot => Spec {
                name: "machine.restart",
                title: "restart {}",
                tier: Tier::Disrupt,
                kinds: GUESTS,
                stakes: Stakes::risks(GUEST_STATE, REBOOTS),
                drift: Drift::None,
            },
            Self::Stop => Spec {
                name: "machine.stop",
                title: "power off {}",
                tier: Tier::Destroy,
                kinds: GUESTS,
                stakes: Stakes::in_impact("start it again"),
                drift: Drift::None,
            },
            Self::TakeSnapshot(_) => Spec {
                name: "guest.snapshot",
                title: "take a snapshot of {}",
                tier: Tier::Disrupt,
                kinds: GUESTS,
                stakes: Stakes::deletes_nothing("delete the snapshot"),
                drift: Drift::None,
            },
            Self::Rollback(_) => Spec {
                name: "guest.rollback",
                title: "roll back {} to {value}",
                tier: Tier::Catastrophe,
                kinds: GUESTS,
                stakes: Stakes::in_impact("only a later backup can bring the newer data back"),
                drift: Drift::None,
            },
            Self::DeleteSnapshot(_) => Spec {
                name: "guest.delete-snapshot",
                title: "delete {value} of {}",
                tier: Tier::Destroy,
                kinds: GUESTS,
                stakes: Stakes::risks("its present data stays as it is", IRREVERSIBLE),
                drift: Drift::None,
            },
            Self::Destroy => Spec {
                name: "guest.destroy",
                title: "destroy {}",
                tier: Tier::Catastrophe,
                kinds: GUESTS,
                stakes: Stakes::in_impact("only a backup can bring it back"),
                drift: Drift::None,
            },
        }
    }

    /// Returns the operations for a guest in its current state. Destroying it is listed, but always
    /// refused.
    pub(super) fn offered(guest: &Guest) -> Vec<Self> {
        let mut offered = match guest.state() {
            _ if guest.template => return Vec::new(),
            GuestState::Unknown => return Vec::new(),
            // its lock rules out everything else
            GuestState::Hibernated => return vec![Self::Start, Self::Destroy],
            GuestState::Running => vec![
                Self::TakeSnapshot(0),
                Self::Reboot,
                Self::Shutdown,
                Self::Stop,
            ],
            GuestState::Stopped => vec![Self::Start, Self::TakeSnapshot(0)],
            // a VM that is not executing cannot react to a shutdown request
            GuestState::Paused | GuestState::IoError => vec![Self::Resume, Self::Stop],
            GuestState::Crashed | GuestState::Halted => vec![Self::Stop],
        };
        let snapshots = guest.snapshots.iter().flatten();
        let seconds = snapshots.filter_map(|snapshot| snapshot.at.map(Time::as_second));
        let mut seconds: Vec<i64> = seconds.collect();
        seconds.dedup();
        offered.extend(seconds.iter().copied().map(Self::Rollback));
        offered.extend(seconds.into_iter().map(Self::DeleteSnapshot));
        offered.push(Self::Destroy);
        offered
    }

    pub(super) fn label(self) -> String {
        match self {
            Self::Start => "start".into(),
            Self::Resume => "unpause".into(),
            Self::Shutdown => "shut down".into(),
            Self::Reboot => "restart the VM".into(),
            Self::Stop => "stop".into(),
            Self::TakeSnapshot(_) => "take a snapshot".into(),
            Self::Rollback(second) => {
                format!("roll back to the snapshot of {}", format_time(second))
            }
            Self::DeleteSnapshot(second) => {
                format!("delete the snapshot of {}", format_time(second))
            }
            Self::Destroy => "destroy".into(),
        }
    }

    /// Its label for these guests, which may be containers.
    pub(super) fn label_on<'a>(self, guests: impl Iterator<Item = &'a ObjectRef>) -> String {
        let kinds: Vec<&str> = guests.map(|guest| &*guest.kind).collect();
        match kinds.len() {
            _ if self != Self::Reboot || !kinds.contains(&GuestKind::Lxc.as_str()) => self.label(),
            1 => "restart the container".into(),
            _ => "restart the guests".into(),
        }
    }

    /// Its label in a guest's menu. A snapshot is shown by name, unless several have its time.
    pub(super) fn label_for(self, guest: &Guest, now: Time) -> String {
        match self.snapshots_of(guest).as_slice() {
            [snapshot] => self.label_for_snapshot(snapshot, now),
            _ => self.label_on([guest.reference()].iter()),
        }
    }

    /// The label of a rollback to this snapshot, or of its deletion, with its age.
    pub(crate) fn label_for_snapshot(self, snapshot: &Snapshot, now: Time) -> String {
        let age = elapsed(snapshot.at.unwrap_or(now), now);
        format!("{} ({age} ago)", self.label_with_name(&snapshot.name))
    }

    fn label_with_name(self, snapshot: &str) -> String {
        match self {
            Self::DeleteSnapshot(_) => format!("delete snapshot {snapshot}"),
            _ => format!("roll back to snapshot {snapshot}"),
        }
    }

    /// The equivalent command on the guest's host.
    fn command(self, change: &GuestChange<'_>) -> String {
        let guest = change.guest;
        let tool = match guest.kind {
            GuestKind::Lxc => "pct",
            GuestKind::Qemu => "qm",
        };
        let id = guest.id;
        let snapshot = shell_word(change.snapshot_name());
        let arguments = match self {
            Self::Start => format!("start {id}"),
            Self::Resume => format!("resume {id}"),
            Self::Shutdown => format!("shutdown {id}"),
            Self::Reboot => format!("reboot {id}"),
            Self::Stop => format!("stop {id}"),
            Self::Destroy => format!("destroy {id}"),
            Self::TakeSnapshot(second) => format!("snapshot {id} {}", snapshot_name(second)),
            Self::Rollback(_) if change.start => format!("rollback {id} {snapshot} --start 1"),
            Self::Rollback(_) => format!("rollback {id} {snapshot}"),
            Self::DeleteSnapshot(_) => format!("delsnapshot {id} {snapshot}"),
        };
        format!("{tool} {arguments}{ON_HOST}{}", shell_word(&guest.node))
    }

    /// Its request, and what is awaited afterwards. `None` if it is never sent.
    pub(in crate::gate) fn request(
        self,
        terms: &GuestTerms,
        snapshot: &LiveSnapshot,
    ) -> Option<PveCall> {
        let power = |verb: &str, status| PveCall {
            end_status: Some(status),
            ..PveCall::post(format!("status/{verb}"), POWER)
        };
        Some(match self {
            Self::Start => power("start", "running"),
            Self::Resume => PveCall {
                may_relapse: terms.has_io_error,
                ..power("resume", "running")
            },
            Self::Shutdown => power("shutdown", "stopped"),
            Self::Reboot => PveCall {
                before_start: Some("it was shut down".into()),
                result: GuestResult::Effect("was rebooted".into()),
                ..power("reboot", "running")
            },
            Self::Stop if terms.overrules_shutdown => PveCall {
                form: vec![("overrule-shutdown", "1".into())],
                ..power("stop", "stopped")
            },
            Self::Stop => power("stop", "stopped"),
            Self::TakeSnapshot(second) => PveCall {
                form: vec![("snapname", snapshot_name(second))],
                result: GuestResult::SnapshotTaken(snapshot_name(second)),
                ..PveCall::post("snapshot".into(), SNAPSHOT)
            },
            Self::Rollback(_) => rollback_call(snapshot, terms.starts_after_rollback),
            Self::DeleteSnapshot(_) => PveCall {
                method: Method::DELETE,
                result: GuestResult::SnapshotDeleted(snapshot.name.clone()),
                ..PveCall::post(format!("snapshot/{}", snapshot.name), SNAPSHOT)
            },
            Self::Destroy => return None,
        })
    }

    /// Whether Proxmox VE hands it to the HA manager, for a guest that HA controls.
    pub(in crate::gate) const fn is_for_ha(self) -> bool {
        matches!(self, Self::Start | Self::Shutdown | Self::Stop)
    }

    /// The time of the existing snapshot that it acts on.
    pub(in crate::gate) const fn snapshot(self) -> Option<i64> {
        match self {
            Self::Rollback(second) | Self::DeleteSnapshot(second) => Some(second),
            Self::Start
            | Self::Resume
            | Self::Shutdown
            | Self::Reboot
            | Self::Stop
            | Self::TakeSnapshot(_)
            | Self::Destroy => None,
        }
    }

    /// The existing snapshots of a guest that have that time.
    pub(crate) fn snapshots_of(self, guest: &Guest) -> Vec<&Snapshot> {
        self.snapshot()
            .map_or_else(Vec::new, |second| guest.snapshots_at(second))
    }
}

fn rollback_call(snapshot: &LiveSnapshot, start: bool) -> PveCall {
    let name = &snapshot.name;
    let mut call = PveCall::post(format!("snapshot/{name}/rollback"), ROLLBACK);
    call.result = GuestResult::Effect(format!("was rolled back to {name}"));
    if start {
        call.form.push(("start", "1".into()));
    }
    if start || snapshot.has_memory {
        call.privileges.push(POWER);
        call.before_start = Some(format!("it was rolled back to {name}"));
        call.end_status = Some("running");
    }
    call
}

/// The name of a snapshot that the console takes in this second.
fn snapshot_name(second: i64) -> String {
    let at = Time::from_second(second).unwrap_or_default();
    format!("redbutton-{}", at.strftime("%Y%m%d-%H%M%S"))
}

/// Formats a Unix time for a menu.
fn format_time(second: i64) -> String {
    let at = Time::from_second(second).unwrap_or_default();
    at.strftime("%Y-%m-%d %H:%M:%S UTC").to_string()
}
