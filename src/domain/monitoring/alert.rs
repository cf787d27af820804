//! Alerts that fire, and those that have ended.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::domain::{Text, Time};

/// An alert that is firing. Sanitize its texts before display.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Alert {
    /// All labels, including `alertname` and `severity`.
    pub labels: BTreeMap<Text, Text>,
    /// Annotations, such as `summary`, `description` and `runbook_url`.
    pub annotations: BTreeMap<Text, Text>,
    /// When it started, if known.
    pub since: Option<Time>,
    /// Whether Alertmanager has silenced or inhibited it.
    pub suppressed: bool,
}

impl Alert {
    /// Returns the value of a label, unless it is missing or empty.
    pub(crate) fn label(&self, name: &str) -> Option<&str> {
        let value = self.labels.get(name)?;
        (!value.is_empty()).then_some(value)
    }

    /// Returns the name of the alerting rule.
    pub(crate) fn name(&self) -> &str {
        self.label("alertname").unwrap_or("unnamed alert")
    }
}

/// The alerts that have fired and ended in the last days.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PastAlerts {
    /// Each with the period in which it fired. They have no annotations.
    pub ended: Vec<(Alert, [Time; 2])>,
    /// The periods for which Prometheus has samples. Of any other time, it cannot tell.
    pub recorded: Vec<[Time; 2]>,
}
