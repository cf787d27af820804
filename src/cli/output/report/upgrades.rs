//! The pending upgrades in a report.

use serde::Serialize;

use crate::{
    insight::upgrades::{of_hosts, operators_not_checked, upgrades},
    inventory::Inventory,
    text::clean,
};

#[derive(Debug, Serialize)]
pub(crate) struct UpgradeList {
    pending: Vec<UpgradeLine>,
    not_checked: Vec<String>,
}

#[derive(Debug, Serialize)]
struct UpgradeLine {
    object: String,
    change: String,
    stage: &'static str,
}

impl UpgradeList {
    /// Lists all upgrades, or only those of the operators in one namespace.
    pub(super) fn of(inventory: &Inventory, only: Option<&str>) -> Self {
        // The report names a cluster that cannot be read once, elsewhere.
        let is_unavailable = inventory.read_record().is_cluster_unavailable();
        let mut found = if is_unavailable {
            of_hosts(inventory)
        } else {
            upgrades(inventory)
        };
        if let Some(namespace) = only {
            found
                .pending
                .retain(|upgrade| upgrade.object.key.namespace == namespace);
            let reason = if is_unavailable {
                None
            } else {
                operators_not_checked(inventory)
            };
            found.not_checked = reason.into_iter().collect();
        }
        let lines = found.pending.into_iter().map(|upgrade| UpgradeLine {
            object: upgrade.object.short(),
            change: upgrade.change,
            stage: upgrade.stage.describe(),
        });
        Self {
            pending: lines.collect(),
            not_checked: found.not_checked,
        }
    }

    pub(crate) fn lines(&self) -> Vec<String> {
        let pending = self
            .pending
            .iter()
            .map(|line| format!("↑ {} ({})", clean(&line.change), line.stage));
        pending
            .chain(
                self.not_checked
                    .iter()
                    .map(|reason| format!("○ {}", clean(reason))),
            )
            .collect()
    }
}
