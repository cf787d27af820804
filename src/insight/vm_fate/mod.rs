//! The fate of a KubeVirt VM that is stopped or whose pod or VMI is taken away, and the requests that
//! a VM accepts.
//!
//! The eviction strategy decides whether the guest migrates, its own state whether it shuts down or is
//! powered off, and the run strategy whether it boots again. Dialogs, forecasts, menus and outcomes all
//! ask [`fate`].

mod ending;
mod migrations;
mod requests;
mod strategy;

use std::fmt;

pub(crate) use ending::{Ending, PowerOff};
pub(crate) use migrations::failed_migrations;
pub(crate) use requests::{
    VmRequest, VmState, has_pending_start, stops_by_halting, strategy_after,
};
pub(crate) use strategy::{EvictionStrategy, RunStrategy};

use crate::{
    domain::{Conditions, Kind, Pod, Vm, Vmi},
    inventory::Inventory,
};

/// What is done to a guest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Disruption {
    /// Its pod is evicted, alone or by a drain.
    Eviction,
    PodDeletion,
    VmiDeletion,
    VmDeletion,
    Stop,
    ForcedStop,
    Restart,
}

/// What becomes of a guest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    Migrates,
    /// KubeVirt refuses the eviction, because the guest must migrate and cannot for this reason.
    Blocks(String),
    /// KubeVirt only marks the VMI, and leaves the rest to another controller.
    WaitsForController,
    Ends(Ending, AfterShutdown),
    /// An input is missing.
    Unknown {
        missing: &'static str,
        /// Why it cannot migrate, if that is known.
        blocker: Option<String>,
    },
}

/// Whether a guest that was shut down boots again, with the reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AfterShutdown {
    Boots(&'static str),
    StaysOff(&'static str),
    /// `RerunOnFailure`: it boots if it had to be powered off, or if its node failed.
    BootsIfFailed,
    Unknown(&'static str),
}

impl Fate {
    /// Its name in JSON.
    pub(crate) const fn as_str(&self) -> &'static str {
        match self {
            Self::Migrates => "migrates",
            Self::Blocks(_) => "blocks",
            Self::WaitsForController => "waits",
            Self::Ends(_, AfterShutdown::Boots(_)) => "restarts",
            Self::Ends(_, AfterShutdown::StaysOff(_) | AfterShutdown::BootsIfFailed) => "stays-off",
            Self::Ends(_, AfterShutdown::Unknown(_)) | Self::Unknown { .. } => "unknown",
        }
    }

    /// How the guest ends, unless it keeps running or that is not known.
    pub(crate) const fn ending(&self) -> Option<Ending> {
        match self {
            Self::Ends(ending, _) => Some(*ending),
            _ => None,
        }
    }

    /// Whether the guest is down after a clean shutdown, until someone starts it.
    pub(crate) const fn stays_off(&self) -> bool {
        matches!(
            self,
            Self::Ends(_, AfterShutdown::StaysOff(_) | AfterShutdown::BootsIfFailed)
        )
    }
}

/// Worded to follow the VM's name.
impl fmt::Display for Fate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Migrates => f.write_str("migrates"),
            Self::Blocks(reason) => {
                write!(f, "cannot migrate, so its eviction is refused: {reason}")
            }
            Self::WaitsForController => {
                f.write_str("waits for another controller to move it (eviction strategy External)")
            }
            Self::Ends(ending, after) => write!(f, "is {} and {after}", ending.participle()),
            Self::Unknown {
                missing,
                blocker: None,
            } => write!(f, "may migrate or be shut down: {missing}"),
            Self::Unknown {
                missing,
                blocker: Some(reason),
            } => write!(
                f,
                "cannot migrate ({reason}), so it is shut down or its eviction is refused: {missing}"
            ),
        }
    }
}

impl fmt::Display for AfterShutdown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Boots(reason) => write!(f, "boots again ({reason})"),
            Self::StaysOff(reason) => write!(f, "stays off ({reason})"),
            Self::BootsIfFailed => {
                f.write_str("stays off, unless the shutdown fails (run strategy RerunOnFailure)")
            }
            Self::Unknown(reason) => write!(f, "may stay off ({reason})"),
        }
    }
}

/// The fate of the guest in a VMI: it migrates, shuts down or is powered off.
pub(crate) fn fate(inventory: &Inventory, vmi: &Vmi, disruption: Disruption) -> Fate {
    let shutdown = || {
        let ending = Ending::of(inventory, vmi, disruption);
        let after = match (ending, after_shutdown(inventory, vmi, disruption)) {
            (Ending::PowerOff(reason), AfterShutdown::BootsIfFailed) if reason.fails_vmi() => {
                AfterShutdown::Boots("run strategy RerunOnFailure")
            }
            (_, after) => after,
        };
        Fate::Ends(ending, after)
    };
    if disruption != Disruption::Eviction {
        return shutdown();
    }
    let blocker = migration_blocker(vmi);
    let Some(strategy) = EvictionStrategy::of(inventory, vmi) else {
        let missing = "KubeVirt's cluster-wide eviction strategy was not read";
        return Fate::Unknown { missing, blocker };
    };
    let is_migratable = vmi.conditions.as_slice().holds("LiveMigratable");
    match (strategy, blocker) {
        (EvictionStrategy::External, _) => Fate::WaitsForController,
        (EvictionStrategy::None, _) | (EvictionStrategy::LiveMigrateIfPossible, Some(_)) => {
            shutdown()
        }
        (EvictionStrategy::LiveMigrate, Some(reason)) => Fate::Blocks(reason),
        (_, None) if is_migratable => Fate::Migrates,
        (_, None) => Fate::Unknown {
            missing: "its VMI does not report yet whether it can migrate",
            blocker: None,
        },
    }
}

/// Why a VMI cannot be live-migrated, if it says so.
fn migration_blocker(vmi: &Vmi) -> Option<String> {
    let reason = vmi.immobile().into_iter().next()?;
    Some(reason.trim_start_matches("cannot migrate VMI: ").to_owned())
}

/// Whether the guest in a VMI boots again once that VMI has ended.
pub(crate) fn after_shutdown(
    inventory: &Inventory,
    vmi: &Vmi,
    disruption: Disruption,
) -> AfterShutdown {
    let owner = vmi.meta.controller().map(|owner| &*owner.kind);
    match (owner, inventory.vms.get(&vmi.meta.key)) {
        (Some("VirtualMachineInstanceReplicaSet"), _) => {
            AfterShutdown::Boots("its replica set creates a new VMI")
        }
        (_, Some(vm)) => by_run_strategy(vm, disruption),
        (Some("VirtualMachine"), None) => AfterShutdown::Unknown("its run strategy was not read"),
        (Some(_), None) => AfterShutdown::Unknown("another controller owns its VMI"),
        (None, None) => AfterShutdown::StaysOff("no VirtualMachine owns its VMI"),
    }
}

/// Whether a VM gets a new VMI after a disruption has ended the present one.
pub(crate) fn by_run_strategy(vm: &Vm, disruption: Disruption) -> AfterShutdown {
    use AfterShutdown::{Boots, BootsIfFailed, StaysOff, Unknown};
    if vm.meta.deleting.is_some() || disruption == Disruption::VmDeletion {
        return StaysOff("the VM is being deleted");
    }
    let deletes_vmi = disruption == Disruption::VmiDeletion;
    match RunStrategy::of(vm) {
        _ if disruption == Disruption::Restart => Boots("it is restarted"),
        _ if matches!(disruption, Disruption::Stop | Disruption::ForcedStop) => {
            StaysOff("it is stopped")
        }
        Some(RunStrategy::Always) => Boots("run strategy Always"),
        Some(RunStrategy::Halted) => StaysOff("run strategy Halted"),
        // only the ended VMI records that it has run
        Some(RunStrategy::Once) if deletes_vmi => {
            Boots("run strategy Once starts a VM that has no VMI")
        }
        Some(RunStrategy::Once) => StaysOff("run strategy Once"),
        Some(_) if has_pending_start(vm) => Boots("a start is pending"),
        Some(RunStrategy::Manual) => StaysOff("run strategy Manual"),
        // the controller ignores how a deleted VMI ends
        Some(RunStrategy::RerunOnFailure) if deletes_vmi => StaysOff("run strategy RerunOnFailure"),
        Some(RunStrategy::RerunOnFailure) => BootsIfFailed,
        None => Unknown("its run strategy is not known"),
    }
}

/// What a virt-launcher pod is to its VMI.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Launcher<'a> {
    /// The guest runs or starts in it.
    Hosts(&'a Vmi),
    /// The guest runs on another node, as it does before it migrates into this pod.
    Beside(&'a Vmi),
    /// The pod or its VMI has ended.
    Empty,
    /// Its VMI was not read.
    Unread,
}

impl<'a> Launcher<'a> {
    /// `None` for any other pod.
    pub(crate) fn of(inventory: &'a Inventory, pod: &'a Pod) -> Option<Self> {
        if !pod.meta.runs_vm() {
            return None;
        }
        if pod.is_finished() {
            return Some(Self::Empty);
        }
        // the pod's label holds the guest's host name, which need not be the VMI's name
        let owner = pod.meta.controller();
        let owner = owner.filter(|owner| &*owner.kind == Kind::Vmi.as_str());
        let vmi = match owner {
            Some(owner) => inventory.vmis.find(pod.meta.namespace(), &owner.name),
            None => inventory.vmi_of(pod),
        };
        Some(match vmi {
            Some(vmi) if vmi.has_ended() => Self::Empty,
            Some(vmi) if vmi.node.is_empty() || pod.node.as_ref() == Some(&vmi.node) => {
                Self::Hosts(vmi)
            }
            Some(vmi) => Self::Beside(vmi),
            None if inventory.is_listed(Kind::Vmi.as_str()) && !inventory.is_dump() => Self::Empty,
            None => Self::Unread,
        })
    }
}

/// The VMI whose guest runs in a pod, and its fate if that pod is evicted.
pub(crate) fn on_eviction<'a>(inventory: &'a Inventory, pod: &'a Pod) -> Option<(&'a Vmi, Fate)> {
    match Launcher::of(inventory, pod)? {
        Launcher::Hosts(vmi) => Some((vmi, fate(inventory, vmi, Disruption::Eviction))),
        _ => None,
    }
}

/// Whether the node selector or the node affinity of a running VM excludes every other node.
pub(crate) fn is_pinned(inventory: &Inventory, vmi: &Vmi) -> bool {
    let mut others = inventory
        .nodes
        .iter()
        .filter(|node| *node.meta.name() != vmi.node)
        .peekable();
    let pod = inventory.launchers(vmi).find(|pod| !pod.is_finished());
    others.peek().is_some() && pod.is_some_and(|pod| others.all(|node| !pod.spec.selects(node)))
}
