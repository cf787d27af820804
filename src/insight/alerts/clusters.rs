//! Tells the alerts of this cluster from those of others, where one server has both.

use std::collections::BTreeSet;

use super::object::object_of;
use crate::{
    domain::{Alert, ObjectRef, join_truncated},
    inventory::Inventory,
};

const LABEL: &str = "cluster";
/// The number of clusters that are named.
const MAX_NAMES: usize = 3;

/// The clusters that the alerts come from, by their label `cluster`.
pub(crate) struct Clusters<'a> {
    inventory: &'a Inventory,
    /// Those that are not known to be this one. Empty if the alerts name at most one.
    others: BTreeSet<&'a str>,
    /// Whether one of them has the name of this cluster or of its context.
    has_own: bool,
}

impl<'a> Clusters<'a> {
    pub(crate) fn of(inventory: &'a Inventory) -> Self {
        let monitoring = inventory.monitoring();
        let firing = monitoring.alerts.iter().flat_map(|firing| &firing.alerts);
        let history = monitoring.history.iter();
        let past = history.flat_map(|history| &history.past_alerts);
        let ended = past.flat_map(|past| &past.ended).map(|(alert, _)| alert);
        let mut others = BTreeSet::new();
        for alert in firing.chain(ended) {
            if let Some(name) = alert.label(LABEL)
                && !others.contains(name)
                && !is_application(inventory, alert, name)
            {
                others.insert(name);
            }
        }
        if others.len() < 2 {
            others.clear();
        }
        let count = others.len();
        let identity = &inventory.identity;
        others.retain(|name| *name != &*identity.cluster && *name != &*identity.context);
        Self {
            inventory,
            has_own: others.len() < count,
            others,
        }
    }

    /// Returns the cluster of an alert, unless that is this one.
    fn other<'b>(&self, alert: &'b Alert) -> Option<&'b str> {
        let name = alert.label(LABEL);
        name.filter(|name| self.others.contains(name))
    }

    /// Whether an alert is known to be about another cluster.
    pub(crate) fn is_foreign(&self, alert: &Alert) -> bool {
        self.has_own && self.other(alert).is_some()
    }

    /// Returns the object of an alert, unless it may be the namesake of one in another cluster.
    pub(crate) fn object_of(&self, alert: &Alert) -> Option<ObjectRef> {
        match self.other(alert) {
            Some(_) => None,
            None => object_of(self.inventory, alert),
        }
    }

    /// Returns what follows the name of some alerts that may be about other clusters; may be empty.
    pub(crate) fn remark<'b>(&self, alerts: impl Iterator<Item = &'b Alert>) -> String {
        let names = BTreeSet::from_iter(alerts.filter_map(|alert| self.other(alert)));
        if names.is_empty() {
            String::new()
        } else {
            format!(" in cluster {}", listed(&names))
        }
    }

    /// Returns what is not known because of the other clusters, and why.
    pub(super) fn gap(&self) -> Option<(&'static str, String)> {
        if self.others.is_empty() {
            return None;
        }
        let names = listed(&self.others);
        Some(if self.has_own {
            let reason = format!("those with the label {LABEL} of {names} are left out");
            ("alerts of other clusters", reason)
        } else {
            let reason =
                format!("their label {LABEL} is {names}, and none is the name of this context");
            ("the cluster of the alerts", reason)
        })
    }
}

fn listed(names: &BTreeSet<&str>) -> String {
    join_truncated(&Vec::from_iter(names), MAX_NAMES)
}

/// Whether the label names an application in the alert's namespace, as the exporters of databases use it.
fn is_application(inventory: &Inventory, alert: &Alert, name: &str) -> bool {
    let namespace = alert.subject_label("namespace").unwrap_or_default();
    let pods = inventory.pods.in_namespace(namespace);
    let mut names = pods.map(|pod| &**pod.meta.name()).chain(alert.label("pod"));
    names.any(|pod| {
        pod.strip_prefix(name)
            .is_some_and(|rest| rest.starts_with('-'))
    })
}
