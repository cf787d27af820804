//! The firing alerts, each with its object and its incident.

use std::{cmp::Reverse, sync::Arc};

use super::{AlertSeverity, Clusters, incidents::incident_id, join::IncidentIndex};
use crate::{
    domain::{Alert, CompactSort, ObjectRef, Text},
    insight::incidents::Incident,
    inventory::{FiringAlerts, Inventory, SourceState},
};

/// A firing alert that reports a problem and is not silenced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LinkedAlert {
    pub alert: Alert,
    pub severity: AlertSeverity,
    /// The object that its labels name. It may not be in the inventory.
    pub object: Option<ObjectRef>,
    /// The incident that it is a symptom of, or else its own. An info alert has no own incident.
    pub incident: Option<IncidentRef>,
}

/// The incident of an alert.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct IncidentRef {
    pub id: Text,
    pub title: String,
    pub subject: ObjectRef,
}

impl Alert {
    /// Returns the namespace of its object, or else the one in its labels; may be empty.
    pub(crate) fn namespace<'a>(&'a self, object: Option<&'a ObjectRef>) -> &'a str {
        match object {
            // the installation takes the place of the namespace
            Some(object) if object.kind.starts_with(char::is_lowercase) => "",
            Some(object) => &object.key.namespace,
            None => self.subject_label("namespace").unwrap_or_default(),
        }
    }
}

impl LinkedAlert {
    pub(crate) fn namespace(&self) -> &str {
        self.alert.namespace(self.object.as_ref())
    }

    /// Returns its object, if that is in the inventory.
    pub(crate) fn known_object(&self, inventory: &Inventory) -> Option<ObjectRef> {
        let is_known = |object: &ObjectRef| {
            inventory.object(object).is_some() || inventory.has_of_proxmox(object)
        };
        self.object.clone().filter(is_known)
    }

    /// Whether it belongs to this incident.
    pub(crate) fn is_in(&self, incident: &Incident) -> bool {
        let own = self.incident.as_ref();
        own.is_some_and(|own| own.id == incident.id)
    }
}

/// The alerts that were read.
#[derive(Debug)]
pub(crate) struct Alerts {
    /// The most severe first, then by name.
    pub firing: Vec<Arc<LinkedAlert>>,
    /// Number of silenced and inhibited alerts, or `None` if Alertmanager was not read.
    pub silenced: Option<usize>,
    source: Arc<FiringAlerts>,
}

impl Alerts {
    /// Links the alerts to their objects and to `incidents`. Returns `None` if none were read.
    pub(crate) fn link(inventory: &Inventory, incidents: &[Incident]) -> Option<Self> {
        let source = inventory.monitoring().alerts.clone()?;
        let clusters = Clusters::of(inventory);
        let problems = source.alerts.iter();
        let problems = problems.filter(|alert| !clusters.is_foreign(alert));
        let problems = problems.filter_map(|alert| Some((alert, alert.severity()?)));
        let (silenced, active): (Vec<_>, Vec<_>) =
            problems.partition(|(alert, _)| alert.suppressed);
        let silenced = source.silences_checked.then_some(silenced.len());
        let index = IncidentIndex::new(inventory, if active.is_empty() { &[] } else { incidents });
        let link = |(alert, severity): (&Alert, AlertSeverity)| {
            let object = clusters.object_of(alert);
            let joined = object
                .as_ref()
                .and_then(|object| index.explaining(alert, object))
                .or_else(|| index.of_absent_node(alert));
            let own = || {
                let id = incident_id(alert.name());
                if severity <= AlertSeverity::Info {
                    return None;
                }
                incidents.iter().rfind(|incident| incident.id == id)
            };
            Arc::new(LinkedAlert {
                alert: alert.clone(),
                severity,
                object,
                incident: joined.or_else(own).map(|incident| IncidentRef {
                    id: incident.id.clone(),
                    title: incident.title.clone(),
                    subject: incident.subject.clone(),
                }),
            })
        };
        let mut firing: Vec<_> = active.into_iter().map(link).collect();
        firing.compact_sort_by(|a, b| {
            (Reverse(a.severity), a.alert.name(), &a.alert.labels).cmp(&(
                Reverse(b.severity),
                b.alert.name(),
                &b.alert.labels,
            ))
        });
        Some(Self {
            firing,
            silenced,
            source,
        })
    }

    /// Returns the alerts of one name with their objects, but without their incidents.
    pub(crate) fn named(inventory: &Inventory, name: &str) -> Vec<LinkedAlert> {
        let source = inventory.monitoring().alerts.iter();
        let all = source.flat_map(|source| &source.alerts);
        let clusters = Clusters::of(inventory);
        all.filter(|alert| alert.name() == name && !alert.suppressed && !clusters.is_foreign(alert))
            .filter_map(|alert| {
                Some(LinkedAlert {
                    severity: alert.severity()?,
                    object: clusters.object_of(alert),
                    alert: alert.clone(),
                    incident: None,
                })
            })
            .collect()
    }

    /// Whether the inventory still has the alerts that were linked.
    pub(crate) fn is_current(&self, inventory: &Inventory) -> bool {
        inventory.monitoring().alerts.as_ref() == Some(&self.source)
    }

    /// Returns the alerts of an incident.
    pub(crate) fn of<'a>(
        &'a self,
        incident: &'a Incident,
    ) -> impl Iterator<Item = &'a LinkedAlert> {
        let all = self.firing.iter().map(Arc::as_ref);
        all.filter(|alert| alert.is_in(incident))
    }

    /// Returns the alerts about an object, about its workload, or about a pod of that workload.
    pub(crate) fn about(&self, inventory: &Inventory, object: &ObjectRef) -> Vec<&LinkedAlert> {
        let workload = inventory.workload_of(object);
        let is_related = |other: &ObjectRef| {
            other == object || *other == workload || inventory.workload_of(other) == *object
        };
        let all = self.firing.iter().map(Arc::as_ref);
        all.filter(|alert| alert.object.as_ref().is_some_and(is_related))
            .collect()
    }
}

/// Returns what is not known about the alerts, and why. Returns `None` if they are known in full,
/// or if no server is configured.
pub(crate) fn gap(inventory: &Inventory) -> Option<(&'static str, String)> {
    read_gap(inventory).or_else(|| Clusters::of(inventory).gap())
}

/// Like [`gap`], but only for what the servers have not delivered.
pub(crate) fn read_gap(inventory: &Inventory) -> Option<(&'static str, String)> {
    let monitoring = inventory.monitoring();
    let servers = [
        ("Alertmanager", &monitoring.alertmanager),
        ("Prometheus", &monitoring.prometheus),
    ];
    let [alertmanager, prometheus] = servers.map(|(name, status)| {
        let reason = match &status.as_ref()?.state {
            SourceState::Live(_) | SourceState::Limited { .. } => return None,
            SourceState::Connecting => "no response yet",
            SourceState::Stale { why, .. }
            | SourceState::Unreachable { why, .. }
            | SourceState::Refused { why, .. } => why.as_str(),
        };
        Some(format!("{name}: {reason}"))
    });
    let Some(alerts) = &monitoring.alerts else {
        let is_configured = servers.iter().any(|(_, status)| status.is_some());
        let reason = alertmanager.or(prometheus);
        return is_configured.then(|| ("alerts", reason.unwrap_or("not read yet".into())));
    };
    match (alerts.silences_checked, prometheus) {
        (true, _) => alertmanager.map(|reason| ("current alerts", reason)),
        (false, Some(reason)) => Some(("current alerts", reason)),
        (false, None) => {
            let reason = alertmanager.unwrap_or("Alertmanager was not read".into());
            Some(("silences", reason))
        }
    }
}
