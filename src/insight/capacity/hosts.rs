//! The CPU and memory of the Proxmox VE hosts, with what their guests are given.

use crate::{
    domain::{Guest, ObjectRef, PveNode, PveState, Thresholds, bytes},
    insight::Level,
    inventory::Inventory,
};

/// One resource of a host, in threads or bytes. `None` was not read.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct HostShare {
    pub total: Option<f64>,
    pub used: Option<f64>,
    /// The sum of what the guests that are powered on may use.
    pub given: Option<f64>,
}

impl HostShare {
    pub(crate) fn share(&self, amount: Option<f64>) -> Option<f64> {
        Some(amount? / self.total.filter(|total| *total > 0.0)?)
    }

    /// Formats the share of an amount.
    pub(crate) fn percent(&self, amount: Option<f64>) -> String {
        let share = self.share(amount);
        share.map_or_else(|| "?".into(), |share| format!("{:.0}%", share * 100.0))
    }

    fn given_of_total(&self, format: fn(f64) -> String) -> String {
        let amounts = [self.given, self.total];
        let amounts = amounts.map(|amount| amount.map_or_else(|| "?".into(), format));
        amounts.join("/")
    }
}

/// A host of Proxmox VE.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct HostCapacity {
    pub object: ObjectRef,
    pub cpu: HostShare,
    pub memory: HostShare,
    /// The numbers of guests that are powered on and of all, without templates.
    pub guests: Option<(usize, usize)>,
}

impl HostCapacity {
    fn of(state: &PveState, node: &PveNode) -> Self {
        let is_own = |guest: &&Guest| guest.node == node.name && !guest.template;
        let all = Vec::from_iter(state.guests.iter().filter(is_own));
        let running = || all.iter().filter(|guest| guest.state().is_powered_on());
        let are_known = node.status == "online"
            && all.iter().all(|guest| guest.status != "unknown")
            && !state.missing.iter().any(|one| one.privilege == "VM.Audit");
        let given = |amount: fn(&Guest) -> Option<f64>| {
            let sum = running().try_fold(0.0_f64, |sum, guest| Some(sum + amount(guest)?));
            if are_known { sum } else { None }
        };
        let threads = node.cores.map(|cores| cores as f64);
        Self {
            object: ObjectRef::new("pve-node", &node.host, &node.name),
            cpu: HostShare {
                total: threads,
                used: node.cpu.zip(threads).map(|(share, all)| share * all),
                given: given(|guest| guest.cores),
            },
            memory: HostShare {
                total: node.memory_max.map(|total| total as f64),
                used: node.memory.map(|used| used as f64),
                given: given(|guest| guest.memory_max.map(|most| most as f64)),
            },
            guests: are_known.then(|| (running().count(), all.len())),
        }
    }

    /// Guests share CPUs, so only the use of those counts. Memory that is given may all be used.
    pub(crate) fn level(&self, bounds: &Thresholds) -> Level {
        let shares = [
            self.cpu.share(self.cpu.used),
            self.memory.share(self.memory.used),
            self.memory.share(self.memory.given),
        ];
        if shares
            .iter()
            .any(|share| *share >= Some(bounds.blade_warning))
        {
            Level::Warning
        } else if shares.contains(&None) {
            Level::Off
        } else {
            Level::Ok
        }
    }

    /// Returns a text such as `26/64`.
    pub(crate) fn describe_cpu(&self) -> String {
        self.cpu.given_of_total(|threads| format!("{threads:.0}"))
    }

    /// Returns a text such as `52 Gi/252 Gi`.
    pub(crate) fn describe_memory(&self) -> String {
        self.memory.given_of_total(|amount| bytes(amount as u64))
    }

    /// Returns a text such as `11/12`.
    pub(crate) fn describe_guests(&self) -> String {
        self.guests
            .map_or_else(|| "?".into(), |(running, all)| format!("{running}/{all}"))
    }
}

pub(super) fn hosts(inventory: &Inventory) -> Vec<HostCapacity> {
    let states = inventory.proxmox.values();
    states
        .flat_map(|state| {
            state
                .nodes
                .iter()
                .map(move |node| HostCapacity::of(state, node))
        })
        .collect()
}
