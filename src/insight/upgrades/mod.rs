//! Pending upgrades of an OpenShift cluster, of the operators that OLM manages and of Proxmox VE hosts.
//! They are information, not incidents.

pub(super) mod node_update;

use crate::{
    domain::{ConditionStatus, Conditions, Custom, Kind, Lookup, ObjectRef},
    inventory::Inventory,
};

pub(crate) const INSTALL_PLAN: &str = "InstallPlan";
pub(crate) const SUBSCRIPTION: &str = "Subscription";

/// How far an upgrade is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    Available,
    NeedsApproval,
    /// OLM has chosen the version, and its InstallPlan is not known to be running.
    Pending,
    InProgress,
}

impl Stage {
    pub(crate) const fn describe(self) -> &'static str {
        match self {
            Self::Available => "available",
            Self::NeedsApproval => "needs approval",
            Self::Pending => "pending",
            Self::InProgress => "in progress",
        }
    }
}

/// One pending upgrade or installation.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Upgrade {
    /// The ClusterVersion, the InstallPlan that waits for approval, the Subscription or the host.
    pub object: ObjectRef,
    /// Such as `OpenShift 4.20.6 → 4.20.8`.
    pub change: String,
    pub stage: Stage,
}

/// The pending upgrades, and what may hide further ones.
#[derive(Debug, Default)]
pub(crate) struct Upgrades {
    pub pending: Vec<Upgrade>,
    pub not_checked: Vec<String>,
}

/// Finds the pending upgrades: that of the cluster, then those of operators and of hosts.
pub(crate) fn upgrades(inventory: &Inventory) -> Upgrades {
    let cluster_version = Kind::ClusterVersion.as_str();
    let mut found = Upgrades::default();
    for version in objects(inventory, cluster_version) {
        found.pending.extend(of_cluster(version));
        let retrieved = version.conditions.as_slice().condition("RetrievedUpdates");
        if let Some(failed) =
            retrieved.filter(|retrieved| retrieved.status != ConditionStatus::True)
        {
            let reason = format!("the cluster has not retrieved them ({})", failed.reason);
            found.not_checked.push(not_checked("cluster", &reason));
        }
    }
    let operators = objects(inventory, SUBSCRIPTION);
    let operators = operators.filter_map(|subscription| of_operator(inventory, subscription));
    found.pending.extend(operators);
    // A plan that no Subscription refers to was replaced by a newer one.
    if !inventory.is_listed(SUBSCRIPTION) {
        let plans = objects(inventory, INSTALL_PLAN).filter(|plan| needs_approval(plan));
        let plans = plans.filter(|plan| subscriptions_of(inventory, plan).next().is_none());
        found.pending.extend(plans.map(|plan| Upgrade {
            object: plan.reference(),
            change: csvs_of(plan).join(", "),
            stage: Stage::NeedsApproval,
        }));
    }
    let cluster = read_failure(inventory, "cluster", &[cluster_version]);
    found.not_checked.extend(cluster);
    found.not_checked.extend(operators_not_checked(inventory));
    let hosts = of_hosts(inventory);
    found.pending.extend(hosts.pending);
    found.not_checked.extend(hosts.not_checked);
    found
}

/// Says why the upgrades of operators are not known, if they are not.
pub(crate) fn operators_not_checked(inventory: &Inventory) -> Option<String> {
    read_failure(inventory, "operator", &[SUBSCRIPTION, INSTALL_PLAN])
}

fn read_failure(inventory: &Inventory, subject: &str, kinds: &[&str]) -> Option<String> {
    kinds.iter().find_map(|kind| {
        let reason = inventory.read_failure(kind)?;
        Some(not_checked(subject, &format!("{kind}: {reason}")))
    })
}

/// Finds the package updates of the Proxmox VE hosts.
pub(crate) fn of_hosts(inventory: &Inventory) -> Upgrades {
    let mut found = Upgrades::default();
    for (installation, state) in inventory.proxmox.iter() {
        if !state.has_details {
            continue;
        }
        for host in &state.nodes {
            let node = &host.name;
            match &host.updates {
                Lookup::Found(updates) if updates.count > 0 => found.pending.push(Upgrade {
                    object: ObjectRef::new("pve-node", installation, node),
                    change: format!("Proxmox VE {node} {}", updates.describe()),
                    stage: Stage::Available,
                }),
                Lookup::NotRead(reason) if state.is_complete() => {
                    found.not_checked.push(not_checked(node, reason));
                }
                _ => {}
            }
        }
    }
    found
}

fn not_checked(subject: &str, reason: &str) -> String {
    format!("{subject} upgrades not checked: {reason}")
}

fn objects<'a>(inventory: &'a Inventory, kind: &str) -> impl Iterator<Item = &'a Custom> + use<'a> {
    let table = inventory.custom(kind).into_iter();
    table.flat_map(|table| table.iter()).map(|object| &**object)
}

fn of_cluster(version: &Custom) -> Option<Upgrade> {
    let desired = version.text("status.desired.version")?;
    // the history starts with the newest entry
    let history = version.list("status.history");
    let (from, to, stage) = if history.first()?["state"] == "Completed" {
        let updates = version.list("status.availableUpdates").iter();
        let versions = updates.filter_map(|update| update["version"].as_str());
        let newest = versions.max_by_key(|version| numbers(version))?;
        (Some(desired), newest, Stage::Available)
    } else {
        let completed = history.iter().find(|entry| entry["state"] == "Completed");
        let from = completed.and_then(|entry| entry["version"].as_str());
        (from, desired, Stage::InProgress)
    };
    let from = from.map_or_else(String::new, |from| format!("{from} → "));
    Some(Upgrade {
        object: version.reference(),
        change: format!("OpenShift {from}{to}"),
        stage,
    })
}

/// Returns a key that orders versions. A release comes after its candidates.
fn numbers(version: &str) -> (Vec<u64>, bool) {
    let (release, candidate) = version.split_once('-').unwrap_or((version, ""));
    let parts = release.split('.').map(|part| part.parse().unwrap_or(0));
    (parts.collect(), candidate.is_empty())
}

fn of_operator(inventory: &Inventory, subscription: &Custom) -> Option<Upgrade> {
    let installed = subscription.text("status.installedCSV");
    let next = subscription.text("status.currentCSV")?;
    if installed == Some(next) {
        return (subscription.text("status.state") == Some("UpgradeAvailable")).then(|| Upgrade {
            object: subscription.reference(),
            change: format!("{next} → a newer version"),
            stage: Stage::Available,
        });
    }
    let plan = subscription
        .text("status.installPlanRef.name")
        .zip(inventory.custom(INSTALL_PLAN))
        .and_then(|(name, plans)| plans.find(subscription.meta.namespace(), name));
    let (object, stage) = match plan {
        Some(plan) if needs_approval(plan) => (plan.reference(), Stage::NeedsApproval),
        Some(plan) if plan.text("status.phase") == Some("Installing") => {
            (subscription.reference(), Stage::InProgress)
        }
        _ => (subscription.reference(), Stage::Pending),
    };
    let change = match installed {
        Some(installed) => csv_change(installed, next),
        None => format!("{next} (new)"),
    };
    Some(Upgrade {
        object,
        change,
        stage,
    })
}

/// Names the operator once if both CSVs follow the convention `NAME.VERSION`.
fn csv_change(installed: &str, next: &str) -> String {
    match installed.split_once('.').zip(next.split_once('.')) {
        Some(((name, from), (same, to))) if name == same => format!("{name} {from} → {to}"),
        _ => format!("{installed} → {next}"),
    }
}

/// Whether an InstallPlan waits for its approval.
fn needs_approval(plan: &Custom) -> bool {
    plan.text("status.phase") == Some("RequiresApproval") && plan.body["spec"]["approved"] != true
}

/// Returns the names of the CSVs that an InstallPlan installs.
pub(crate) fn csvs_of(plan: &Custom) -> Vec<&str> {
    let names = plan.list("spec.clusterServiceVersionNames").iter();
    names.filter_map(|name| name.as_str()).collect()
}

/// Returns the Subscriptions that refer to an InstallPlan.
pub(crate) fn subscriptions_of<'a>(
    inventory: &'a Inventory,
    plan: &'a Custom,
) -> impl Iterator<Item = &'a Custom> {
    objects(inventory, SUBSCRIPTION).filter(move |subscription| {
        subscription.meta.namespace() == plan.meta.namespace()
            && subscription.text("status.installPlanRef.name") == Some(plan.meta.name().as_str())
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn cluster(history: Value, updates: &[&str]) -> Option<(String, Stage)> {
        let updates: Value = updates
            .iter()
            .map(|version| json!({"version": version}))
            .collect();
        let desired = json!({"version": history[0]["version"]});
        let status = json!({"desired": desired, "history": history, "availableUpdates": updates});
        let version = Custom {
            body: json!({ "status": status }),
            ..Custom::default()
        };
        of_cluster(&version).map(|upgrade| (upgrade.change, upgrade.stage))
    }

    #[test]
    fn a_cluster_shows_its_running_upgrade_or_else_its_newest_update() {
        let entry = |state: &str, version: &str| json!({"state": state, "version": version});
        let settled = json!([entry("Completed", "4.20.6")]);
        assert_eq!(cluster(settled.clone(), &[]), None);
        assert_eq!(
            cluster(settled, &["4.20.10", "4.20.9", "4.20.10-rc.1"]),
            Some(("OpenShift 4.20.6 → 4.20.10".into(), Stage::Available))
        );
        let running = json!([entry("Partial", "4.20.9"), entry("Completed", "4.20.6")]);
        assert_eq!(
            cluster(running, &["4.20.10"]),
            Some(("OpenShift 4.20.6 → 4.20.9".into(), Stage::InProgress))
        );
    }
}
