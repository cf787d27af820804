//! Turns the results of polls into updates: the state of each server, and whose alerts count.

use super::{
    connector::Connector,
    prometheus::{DataGap, Partial},
};
use crate::{
    domain::{Text, Time, UsageHistory},
    inventory::{FiringAlerts, MonitoringServer, MonitoringUpdate, SourceState, SourceStatus},
    sources::state_log::StateLog,
};

/// A poll that failed.
#[derive(Clone, Debug)]
pub(super) struct Failure {
    pub why: String,
    /// What to do, if retrying does not help.
    pub advice: Option<String>,
    /// Whether it is still unknown if the cluster has such a server.
    pub is_inconclusive: bool,
    pub is_timeout: bool,
}

/// The result of a poll.
#[derive(Debug)]
pub(super) enum Outcome<T> {
    Read(Partial<T>),
    Failed(Failure),
    /// The server is switched off, or neither configured nor found.
    Absent,
}

/// A poll.
#[derive(Debug)]
pub(super) struct Reading<T> {
    pub outcome: Outcome<T>,
    pub address: Text,
    pub at: Time,
    /// The time of the next poll.
    pub next: Time,
}

impl<T> Reading<T> {
    pub(super) fn new(address: Text, outcome: Outcome<T>) -> Self {
        let at = Time::now();
        Self {
            outcome,
            address,
            at,
            next: at,
        }
    }
}

/// A poll, by what it reads.
pub(super) enum Event {
    Alertmanager(Reading<FiringAlerts>),
    PrometheusAlerts(Reading<FiringAlerts>),
    History(Reading<UsageHistory>),
}

/// The last poll of one API.
#[derive(Default)]
struct Api {
    /// The gaps in its data, or its failure and the time of the next poll.
    last: Option<Result<Vec<DataGap>, (Failure, Time)>>,
    /// When it last returned data.
    heard: Option<Time>,
}

impl Api {
    fn failure(&self) -> Option<&(Failure, Time)> {
        self.last.as_ref()?.as_ref().err()
    }

    fn works(&self) -> bool {
        matches!(self.last, Some(Ok(_)))
    }

    /// Returns why its data, which is called `what`, is incomplete or missing.
    fn gaps(&self, what: &str) -> Vec<DataGap> {
        match &self.last {
            None => Vec::new(),
            Some(Ok(gaps)) => gaps.clone(),
            Some(Err((
                Failure {
                    why, is_timeout, ..
                },
                _,
            ))) => vec![DataGap {
                why: match self.heard {
                    Some(at) => format!("stale {what} from {}: {why}", at.strftime("%F %R UTC")),
                    None => format!("no {what}: {why}"),
                },
                is_timeout: *is_timeout,
            }],
        }
    }
}

/// What is known of one server.
struct Server {
    alerts: Api,
    history: Api,
    address: Text,
    /// Whether it is configured or was found. Otherwise it has no state to show.
    exists: bool,
    /// Whether a poll has ended.
    was_polled: bool,
    log: StateLog,
}

impl Server {
    fn new(server: MonitoringServer, connector: Option<&Connector>) -> Self {
        Self {
            alerts: Api::default(),
            history: Api::default(),
            address: connector.map(Connector::address).unwrap_or_default(),
            exists: connector.is_some_and(|connector| connector.settings.is_configured),
            was_polled: false,
            log: StateLog::named(server.word().into()),
        }
    }

    /// Records a poll of one API and returns its data.
    fn record<T>(&mut self, api: fn(&mut Self) -> &mut Api, reading: Reading<T>) -> Option<T> {
        self.was_polled = true;
        if !reading.address.is_empty() {
            self.address = reading.address;
        }
        let failure = match reading.outcome {
            Outcome::Read(Partial { data, gaps }) => {
                self.exists = true;
                *api(self) = Api {
                    last: Some(Ok(gaps)),
                    heard: Some(reading.at),
                };
                return Some(data);
            }
            Outcome::Failed(failure) if self.exists || !failure.is_inconclusive => failure,
            Outcome::Absent if self.exists => Failure {
                why: super::MonitoringError::NoRoute.to_string(),
                advice: None,
                is_inconclusive: false,
                is_timeout: false,
            },
            Outcome::Failed(_) | Outcome::Absent => return None,
        };
        self.exists = true;
        api(self).last = Some(Err((failure, reading.next)));
        None
    }

    /// Returns the failure that stands for the whole server. Alerts are polled most often, so
    /// theirs does, unless the server only lacks that API.
    fn outage(&self) -> Option<&(Failure, Time)> {
        match self.alerts.last {
            None => self.history.failure(),
            Some(_) if self.alerts.heard.is_none() && self.history.works() => None,
            Some(_) => self.alerts.failure(),
        }
    }

    /// Returns the updates of its status, if the server exists. Problems with its alerts count if
    /// they are used.
    fn status(
        &mut self,
        update: fn(SourceStatus) -> MonitoringUpdate,
        are_alerts_used: bool,
    ) -> Vec<MonitoringUpdate> {
        let mut updates = Vec::new();
        if !self.exists {
            return updates;
        }
        let heard = self.alerts.heard.max(self.history.heard);
        let mut gaps = self.history.gaps("usage history");
        if are_alerts_used {
            gaps.extend(self.alerts.gaps("alerts"));
        }
        gaps.dedup();
        let state = match (self.outage(), heard) {
            (Some((failure, retry)), _) => {
                if failure.is_timeout {
                    updates.push(MonitoringUpdate::Timeout(Text::from(&failure.why)));
                }
                failed(failure, *retry, heard)
            }
            (None, None) => SourceState::Connecting,
            (None, Some(at)) if gaps.is_empty() => SourceState::Live(at),
            (None, Some(at)) => {
                let reasons: Vec<&str> = gaps.iter().map(|gap| gap.why.as_str()).collect();
                let why = Text::from(reasons.join("; "));
                if gaps.iter().any(|gap| gap.is_timeout) {
                    updates.push(MonitoringUpdate::Timeout(why.clone()));
                }
                SourceState::Limited { at, why }
            }
        };
        self.log.record(&state);
        updates.push(update(SourceStatus {
            state,
            version: Text::default(),
            address: self.address.clone(),
            heard,
        }));
        updates
    }
}

fn failed(failure: &Failure, retry: Time, heard: Option<Time>) -> SourceState {
    let why = Text::from(&failure.why);
    let retry = Some(retry);
    match (&failure.advice, heard) {
        (Some(advice), _) => SourceState::Refused {
            why,
            advice: advice.into(),
        },
        (None, Some(since)) => SourceState::Stale { since, why, retry },
        (None, None) => SourceState::Unreachable { why, retry },
    }
}

/// What is known of both servers.
pub(super) struct State {
    prometheus: Server,
    alertmanager: Server,
    /// Prometheus's current alerts, while they are not needed.
    fallback: Option<FiringAlerts>,
}

impl State {
    /// Returns the initial state, and the updates that announce the configured servers.
    pub(super) fn new(
        prometheus: Option<&Connector>,
        alertmanager: Option<&Connector>,
    ) -> (Self, Vec<MonitoringUpdate>) {
        let mut state = Self {
            prometheus: Server::new(MonitoringServer::Prometheus, prometheus),
            alertmanager: Server::new(MonitoringServer::Alertmanager, alertmanager),
            fallback: None,
        };
        let updates = state.statuses();
        (state, updates)
    }

    /// Records a poll and returns the updates, data first.
    pub(super) fn apply(&mut self, event: Event) -> Vec<MonitoringUpdate> {
        let mut updates = Vec::new();
        match event {
            Event::Alertmanager(reading) => {
                let alerts = self
                    .alertmanager
                    .record(|status| &mut status.alerts, reading);
                updates.extend(alerts.map(MonitoringUpdate::Alerts));
            }
            Event::PrometheusAlerts(reading) => {
                self.fallback = self.prometheus.record(|status| &mut status.alerts, reading);
            }
            Event::History(reading) => {
                let history = self
                    .prometheus
                    .record(|status| &mut status.history, reading);
                updates.extend(history.map(MonitoringUpdate::History));
            }
        }
        if self.needs_fallback() {
            updates.extend(self.fallback.take().map(MonitoringUpdate::Alerts));
        }
        updates.extend(self.statuses());
        updates
    }

    /// Whether Prometheus's alerts count. Until Alertmanager's first poll ends they do not, because
    /// silenced alerts would show for a moment.
    fn needs_fallback(&self) -> bool {
        self.alertmanager.was_polled && !self.alertmanager.alerts.works()
    }

    fn statuses(&mut self) -> Vec<MonitoringUpdate> {
        let mut updates = self
            .prometheus
            .status(MonitoringUpdate::Prometheus, self.needs_fallback());
        updates.extend(
            self.alertmanager
                .status(MonitoringUpdate::Alertmanager, true),
        );
        updates
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::{Inventory, Monitoring};

    /// A state, and the inventory that its updates go to.
    struct Observed(State, Inventory);

    impl Observed {
        fn new() -> Self {
            Self(State::new(None, None).0, Inventory::new())
        }

        fn after(&mut self, event: Event) -> &Monitoring {
            for update in self.0.apply(event) {
                self.1.apply_monitoring(update);
            }
            self.1.monitoring()
        }
    }

    fn read<T: Default>() -> Reading<T> {
        Reading::new(Text::default(), Outcome::Read(Partial::default()))
    }

    fn managed() -> Event {
        let mut reading = read::<FiringAlerts>();
        if let Outcome::Read(found) = &mut reading.outcome {
            found.data.silences_checked = true;
        }
        Event::Alertmanager(reading)
    }

    fn failure<T>(is_inconclusive: bool) -> Reading<T> {
        let failure = Failure {
            why: "timed out".into(),
            advice: None,
            is_inconclusive,
            is_timeout: true,
        };
        Reading::new(Text::default(), Outcome::Failed(failure))
    }

    fn silences_checked(monitoring: &Monitoring) -> Option<bool> {
        Some(monitoring.alerts.as_ref()?.silences_checked)
    }

    fn prometheus(monitoring: &Monitoring) -> &SourceState {
        &monitoring.prometheus.as_ref().unwrap().state
    }

    #[test]
    fn the_alerts_of_prometheus_count_only_while_alertmanager_cannot_be_read() {
        let mut observed = Observed::new();
        for (event, expected) in [
            (Event::PrometheusAlerts(read()), None),
            (managed(), Some(true)),
            (Event::PrometheusAlerts(read()), Some(true)),
            (Event::Alertmanager(failure(false)), Some(false)),
            (managed(), Some(true)),
        ] {
            assert_eq!(silences_checked(observed.after(event)), expected);
        }
    }

    #[test]
    fn a_server_that_was_never_found_has_no_state() {
        let mut observed = Observed::new();
        observed.after(Event::History(failure(true)));
        let absent = Reading::new(Text::default(), Outcome::Absent);
        let monitoring = observed.after(Event::Alertmanager(absent));
        assert_eq!(*monitoring, Monitoring::default());
    }

    #[test]
    fn a_server_that_stops_responding_is_stale_and_its_data_stays() {
        let mut observed = Observed::new();
        observed.after(Event::History(read()));
        observed.after(Event::PrometheusAlerts(read()));
        let state = prometheus(observed.after(Event::History(failure(false))));
        assert!(
            matches!(state, SourceState::Limited { why, .. } if why.starts_with("stale usage history")),
            "{state:?}"
        );
        let monitoring = observed.after(Event::PrometheusAlerts(failure(false)));
        assert!(matches!(prometheus(monitoring), SourceState::Stale { .. }));
        assert!(monitoring.history.is_some());
    }

    #[test]
    fn a_prometheus_without_the_alerts_api_is_limited_only_if_they_are_needed() {
        let mut observed = Observed::new();
        observed.after(managed());
        observed.after(Event::History(read()));
        let state = prometheus(observed.after(Event::PrometheusAlerts(failure(false))));
        assert!(matches!(state, SourceState::Live(_)), "{state:?}");
        let state = prometheus(observed.after(Event::Alertmanager(failure(false))));
        assert!(
            matches!(state, SourceState::Limited { why, .. } if why == "no alerts: timed out"),
            "{state:?}"
        );
        assert!(observed.1.is_timeout("no alerts: timed out"));
    }

    #[test]
    fn a_poll_that_finds_nothing_new_causes_no_redraw() {
        let mut observed = Observed::new();
        observed.after(managed());
        let version = observed.1.version();
        observed.after(managed());
        assert_eq!(observed.1.version(), version);
    }
}
