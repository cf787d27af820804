//! Alerts and usage history, and the state of the servers that they come from.

use std::sync::Arc;

use super::{Inventory, SourceStatus};
use crate::domain::{Alert, UsageHistory};

/// What is known from Prometheus and Alertmanager.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Monitoring {
    /// The state of Prometheus; `None` if none is configured or found.
    pub prometheus: Option<SourceStatus>,
    /// The state of Alertmanager; `None` if none is configured or found.
    pub alertmanager: Option<SourceStatus>,
    /// The firing alerts as last read; `None` if they were never read.
    pub alerts: Option<Arc<FiringAlerts>>,
    /// The history as last read from Prometheus; `None` if it was never read.
    pub history: Option<Arc<UsageHistory>>,
}

/// The alerts that are firing, including Watchdog and suppressed ones.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) struct FiringAlerts {
    pub alerts: Vec<Alert>,
    /// Whether they come from Alertmanager. Prometheus does not know which are silenced.
    pub silences_checked: bool,
}

/// A message from the monitoring source.
#[derive(Clone, Debug)]
pub(crate) enum MonitoringUpdate {
    Prometheus(SourceStatus),
    Alertmanager(SourceStatus),
    Alerts(FiringAlerts),
    History(UsageHistory),
}

impl Inventory {
    /// Returns what is known from Prometheus and Alertmanager.
    pub(crate) const fn monitoring(&self) -> &Monitoring {
        &self.monitoring
    }

    /// Applies an update of the monitoring source. Like a change of usage, it does not count as a
    /// change of objects.
    pub(crate) fn apply_monitoring(&mut self, update: MonitoringUpdate) {
        let before = self.monitoring.clone();
        let monitoring = &mut self.monitoring;
        match update {
            MonitoringUpdate::Prometheus(status) => monitoring.prometheus = Some(status),
            MonitoringUpdate::Alertmanager(status) => monitoring.alertmanager = Some(status),
            MonitoringUpdate::Alerts(alerts) => monitoring.alerts = Some(Arc::new(alerts)),
            MonitoringUpdate::History(history) => monitoring.history = Some(Arc::new(history)),
        }
        self.history_replaced(before.history.as_deref());
        if self.monitoring != before {
            self.version += 1;
        }
    }
}
