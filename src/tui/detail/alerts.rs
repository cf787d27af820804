//! Details of alerts: their texts, object, incident and labels.

use super::builder::Lines;
use crate::{
    domain::ObjectRef,
    insight::{
        Level,
        alerts::{Alerts, LinkedAlert},
    },
    text::age,
};

/// Maximum number of alerts of one name.
const MAX_ALERTS: usize = 20;

impl Lines<'_> {
    /// Adds the alerts that have the name of this reference.
    pub(super) fn alerts(&mut self, subject: &ObjectRef) {
        let alerts = Alerts::named(self.inventory, &subject.key.name);
        if alerts.is_empty() {
            self.note("It has stopped firing, or was silenced.", Level::Ok);
        }
        for linked in alerts.iter().take(MAX_ALERTS) {
            self.alert(linked);
        }
        if alerts.len() > MAX_ALERTS {
            let more = alerts.len() - MAX_ALERTS;
            self.note(format!("{more} more are in :alerts."), Level::Ok);
        }
    }

    pub(super) fn alert(&mut self, linked: &LinkedAlert) {
        let alert = &linked.alert;
        self.head(alert.name());
        let severity = linked.severity;
        self.field_at(
            "severity",
            severity.as_str(),
            severity.level().max(Level::Ok),
        );
        self.field("age", age(alert.since, self.now));
        for (name, text) in &alert.annotations {
            self.field(name, text.as_str());
        }
        match &linked.object {
            Some(object) if self.inventory.object(object).is_some() => {
                self.link(
                    "object",
                    &object.kind,
                    &object.key.namespace,
                    &object.key.name,
                );
            }
            Some(object) => self.field("object", object.short()),
            None => {}
        }
        if let Some(incident) = &linked.incident {
            self.field("incident", incident.title.as_str());
        }
        self.head("Labels");
        for (name, value) in &alert.labels {
            self.field(name, value.as_str());
        }
    }
}
