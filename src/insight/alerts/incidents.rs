//! Adds the alerts that no incident explains to the incidents.

use std::{cmp::Reverse, collections::BTreeMap};

use super::{AlertSeverity, Alerts, Clusters, LinkedAlert};
use crate::{
    domain::{CompactSort, ObjectRef, Text},
    insight::incidents::{Incident, Severity},
    inventory::Inventory,
    text::{clean, fit},
};

/// The kind of the subject of a stand-alone alert's incident, and the id of its cause.
const ALERT: &str = "alert";
/// Maximum width of the summary in a title.
const SUMMARY_WIDTH: usize = 160;

/// Whether a reference stands for the alerts of one name, and not for an object.
pub(crate) fn is_alert(object: &ObjectRef) -> bool {
    object.kind == ALERT
}

pub(super) fn incident_id(alert: &str) -> Text {
    format!("{ALERT}:{alert}").into()
}

impl Incident {
    /// Whether it consists of alerts that no diagnosis explains.
    pub(crate) fn is_alert(&self) -> bool {
        is_alert(&self.subject)
    }
}

impl LinkedAlert {
    /// Returns the reference that stands for the alerts of its name.
    pub(crate) fn reference(&self) -> ObjectRef {
        ObjectRef::new(ALERT, self.namespace(), self.alert.name())
    }
}

/// The effect of the alerts on the incidents, kept from one scan to the next.
#[derive(Debug, Default)]
pub(crate) struct AlertIncidents {
    alerts: Option<Alerts>,
    /// The inventory's counter of changed objects, and the id and size of each diagnosed incident.
    inputs: (u64, Vec<(Text, usize)>),
    /// Number of times that the alerts were linked.
    pub(super) linked: usize,
}

impl AlertIncidents {
    /// Adds an incident for each name among the alerts that stand alone. An incident becomes
    /// critical if a critical alert joins it.
    pub(crate) fn add_to(&mut self, incidents: &mut Vec<Incident>, inventory: &Inventory) {
        if inventory.monitoring().alerts.is_none() {
            return;
        }
        let sizes = incidents.iter();
        let sizes = sizes.map(|incident| (incident.id.clone(), incident.blocked()));
        let inputs = (inventory.facts(), sizes.collect());
        let known = self.alerts.as_ref();
        if self.inputs != inputs || !known.is_some_and(|known| known.is_current(inventory)) {
            self.alerts = Alerts::link(inventory, incidents);
            self.inputs = inputs;
            self.linked += 1;
        }
        let mut alone: BTreeMap<&str, Vec<&LinkedAlert>> = BTreeMap::new();
        for linked in self.alerts.iter().flat_map(|alerts| &alerts.firing) {
            let joined = incidents.iter_mut().find(|incident| linked.is_in(incident));
            match (joined, linked.severity) {
                (Some(incident), AlertSeverity::Critical) if !incident.is_maintenance() => {
                    incident.severity = Severity::Critical;
                }
                (Some(_), _) | (None, AlertSeverity::Info) => {}
                (None, _) => alone.entry(linked.alert.name()).or_default().push(linked),
            }
        }
        let clusters = Clusters::of(inventory);
        let own = alone
            .values()
            .filter_map(|alerts| incident(alerts, &clusters));
        incidents.extend(own);
        // stable, so an incident with a cause stays above the alerts of its severity
        incidents.compact_sort_by_key(|incident| Reverse(incident.severity));
    }
}

/// Builds the incident of alerts that have one name, the most severe first.
fn incident(alerts: &[&LinkedAlert], clusters: &Clusters<'_>) -> Option<Incident> {
    let first = alerts.first()?;
    let name = first.alert.name();
    let summary = first.alert.summary();
    let mut subject = first.reference();
    if alerts.iter().any(|other| other.reference() != subject) {
        subject.key.namespace = Text::new();
    }
    let has_one_object = alerts.iter().all(|other| other.object == first.object);
    let object = if has_one_object {
        first.object.clone()
    } else {
        None
    };
    let mut title = format!("alert {name}");
    if alerts.len() > 1 {
        title.push_str(&format!(" ×{}", alerts.len()));
    }
    let remark = clusters.remark(alerts.iter().map(|linked| &linked.alert));
    title.push_str(&clean(&remark));
    if let Some(summary) = summary {
        title.push_str(&format!(": {}", fit(&clean(summary), SUMMARY_WIDTH)));
    }
    Some(Incident {
        id: incident_id(name),
        severity: match first.severity {
            AlertSeverity::Critical => Severity::Critical,
            _ => Severity::Warning,
        },
        title,
        root: object.unwrap_or_else(|| subject.clone()),
        cause: ALERT.into(),
        confidence: 0.0,
        since: alerts.iter().filter_map(|other| other.alert.since).min(),
        evidence: first.alert.description().unwrap_or_default().to_owned(),
        holds_up: Vec::new(),
        subject,
    })
}
