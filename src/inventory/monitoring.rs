//! Alerts and usage history, and the state of the servers that they come from.

use std::sync::Arc;

use super::{Inventory, SourceState, SourceStatus, change_detection::same_status};
use crate::domain::{Alert, Text, UsageHistory};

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
    /// The servers that the configuration names. The others were only found in the cluster.
    configured: Vec<MonitoringServer>,
}

impl Monitoring {
    /// Returns the state of each server that is configured or was found.
    pub(crate) fn servers(&self) -> impl Iterator<Item = (MonitoringServer, &SourceStatus)> {
        let both = [
            (MonitoringServer::Prometheus, &self.prometheus),
            (MonitoringServer::Alertmanager, &self.alertmanager),
        ];
        both.into_iter()
            .filter_map(|(server, status)| Some((server, status.as_ref()?)))
    }

    /// Whether Prometheus has answered its last poll.
    pub(crate) fn is_prometheus_up(&self) -> bool {
        let state = self.prometheus.as_ref().map(|status| &status.state);
        matches!(
            state,
            Some(SourceState::Live(_) | SourceState::Limited { .. })
        )
    }

    /// Like [`Self::servers`], without those that were only found.
    pub(crate) fn configured_servers(
        &self,
    ) -> impl Iterator<Item = (MonitoringServer, &SourceStatus)> {
        self.servers()
            .filter(|(server, _)| self.configured.contains(server))
    }
}

/// A server that [`Monitoring`] comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MonitoringServer {
    Prometheus,
    Alertmanager,
}

impl MonitoringServer {
    /// Returns the name of the program.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Prometheus => "Prometheus",
            Self::Alertmanager => "Alertmanager",
        }
    }

    /// Returns its name in the configuration, in reports and in the log.
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Prometheus => "prometheus",
            Self::Alertmanager => "alertmanager",
        }
    }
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
    /// The configuration names this server.
    Configured(MonitoringServer),
    /// Marks the reason of a following status as a time-out.
    Timeout(Text),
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
        let history = self.monitoring.history.clone();
        let monitoring = &mut self.monitoring;
        let is_changed = match update {
            MonitoringUpdate::Configured(server) => {
                monitoring.configured.push(server);
                true
            }
            MonitoringUpdate::Timeout(reason) => return self.mark_timeout(&reason),
            MonitoringUpdate::Prometheus(status) => set_status(&mut monitoring.prometheus, status),
            MonitoringUpdate::Alertmanager(status) => {
                set_status(&mut monitoring.alertmanager, status)
            }
            MonitoringUpdate::Alerts(alerts) => set_data(&mut monitoring.alerts, alerts),
            MonitoringUpdate::History(history) => set_data(&mut monitoring.history, history),
        };
        self.history_replaced(history.as_deref());
        if is_changed {
            self.version += 1;
        }
    }
}

/// Stores a status. Returns whether more than the time of the last contact changed.
fn set_status(stored: &mut Option<SourceStatus>, new: SourceStatus) -> bool {
    let is_same = stored.as_ref().is_some_and(|old| same_status(old, &new));
    *stored = Some(new);
    !is_same
}

/// Stores data if it differs, so that equal data keeps its `Arc`. Returns whether it differs.
fn set_data<T: PartialEq>(stored: &mut Option<Arc<T>>, new: T) -> bool {
    let differs = stored.as_deref() != Some(&new);
    if differs {
        *stored = Some(Arc::new(new));
    }
    differs
}
