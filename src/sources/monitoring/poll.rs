//! Polls the servers. The alerts of each server and the history are read independently, so that a
//! slow request delays no other.

use std::{sync::Arc, time::Duration};

use futures::{
    FutureExt, Stream, StreamExt,
    future::{self, OptionFuture},
    stream,
};
use tokio::{sync::mpsc, time::sleep};

use super::{
    alerts,
    client::Client,
    connector::Connector,
    error::MonitoringError,
    history,
    prometheus::{Partial, Prometheus},
    state::{Event, Failure, Outcome, Reading, State},
};
use crate::{
    domain::{Backoff, Time, UsageHistory},
    inventory::MonitoringUpdate,
    sources::resume::resumed,
};

const ALERTS_INTERVAL: Duration = Duration::from_secs(30);
const HISTORY_INTERVAL: Duration = Duration::from_secs(300);
/// Interval at which a cluster without the server is asked again.
const DISCOVERY_INTERVAL: Duration = Duration::from_secs(600);
/// The delay after the first failure. It doubles with each further one.
const FIRST_RETRY: Duration = Duration::from_secs(5);
/// The longest delay after a failure, unless the interval is longer.
const RETRY_LIMIT: Duration = Duration::from_secs(120);

/// The monitoring servers of one context. `None` is a server that is switched off.
pub(crate) struct Monitor {
    pub prometheus: Option<Connector>,
    /// Shared with the writer of silences.
    pub alertmanager: Option<Arc<Connector>>,
}

impl Monitor {
    /// Sends updates until the receiver is dropped. Each request ends at its own time-out.
    pub(crate) async fn follow<T>(self, tx: mpsc::Sender<T>, wrap: impl Fn(MonitoringUpdate) -> T) {
        let prometheus = self.prometheus.as_ref();
        let alertmanager = self.alertmanager.as_deref();
        let managed = repeat(ALERTS_INTERVAL, alertmanager, move || {
            read_alerts(alertmanager, future::pending(), alerts::of_alertmanager)
        });
        let firing = repeat(ALERTS_INTERVAL, None, move || {
            read_alerts(prometheus, future::pending(), alerts::of_prometheus)
        });
        let history = repeat(HISTORY_INTERVAL, None, move || {
            read_history(prometheus, Time::now(), future::pending())
        });
        let mut events = stream::select_all([
            managed.map(Event::Alertmanager).boxed(),
            firing.map(Event::PrometheusAlerts).boxed(),
            history.map(Event::History).boxed(),
        ]);
        let (mut state, mut updates) = State::new(prometheus, alertmanager);
        loop {
            for update in updates {
                if tx.send(wrap(update)).await.is_err() {
                    return;
                }
            }
            match events.next().await {
                Some(event) => updates = state.apply(event),
                None => return,
            }
        }
    }

    /// Reads everything once, with a history that ends at `now`. What has not arrived when
    /// `give_up` ends is reported as timed out.
    pub(crate) async fn read_once(
        self,
        now: Time,
        give_up: impl Future<Output = ()>,
    ) -> Vec<MonitoringUpdate> {
        let prometheus = self.prometheus.as_ref();
        let alertmanager = self.alertmanager.as_deref();
        let give_up = give_up.shared();
        let (managed, firing, history) = tokio::join!(
            read_alerts(alertmanager, give_up.clone(), alerts::of_alertmanager),
            read_alerts(prometheus, give_up.clone(), alerts::of_prometheus),
            read_history(prometheus, now, give_up.clone()),
        );
        let (mut state, mut updates) = State::new(prometheus, alertmanager);
        updates.extend(state.apply(Event::Alertmanager(managed)));
        updates.extend(state.apply(Event::History(history)));
        updates.extend(state.apply(Event::PrometheusAlerts(firing)));
        updates
    }
}

/// Returns the result of `work`, unless `give_up` ends first.
pub(super) async fn before<T>(
    give_up: impl Future<Output = ()>,
    work: impl Future<Output = Result<T, MonitoringError>>,
) -> Result<T, MonitoringError> {
    tokio::select! {
        biased;
        result = work => result,
        () = give_up => Err(MonitoringError::TimedOut),
    }
}

async fn read_alerts<T, F: Future<Output = Result<Partial<T>, MonitoringError>>>(
    connector: Option<&Connector>,
    give_up: impl Future<Output = ()>,
    read: impl FnOnce(Client) -> F,
) -> Reading<T> {
    let give_up = give_up.shared();
    attempt(connector, give_up.clone(), |client| {
        before(give_up, read(client))
    })
    .await
}

async fn read_history(
    connector: Option<&Connector>,
    now: Time,
    give_up: impl Future<Output = ()> + Clone,
) -> Reading<UsageHistory> {
    attempt(connector, give_up.clone(), |client| async move {
        history::read(&Prometheus::new(client, now), give_up).await
    })
    .await
}

/// Connects unless `give_up` ends first, and reads.
async fn attempt<T, F: Future<Output = Result<Partial<T>, MonitoringError>>>(
    connector: Option<&Connector>,
    give_up: impl Future<Output = ()>,
    read: impl FnOnce(Client) -> F,
) -> Reading<T> {
    let Some(connector) = connector else {
        return Reading::new(Default::default(), Outcome::Absent);
    };
    let client = tokio::select! {
        biased;
        client = connector.client() => client,
        () = give_up => Err(MonitoringError::NotContacted),
    };
    let address = connector.address();
    let result = match client {
        Ok(Some(client)) => read(client).await,
        Ok(None) => return Reading::new(address, Outcome::Absent),
        Err(err) => Err(err),
    };
    let outcome = match result {
        Ok(found) => Outcome::Read(found),
        Err(err) => {
            // a status is the response of a server that was found and trusted
            if !matches!(err, MonitoringError::Status(..)) {
                connector.reset();
            }
            let is_route = connector.settings.url.is_none();
            Outcome::Failed(Failure {
                why: err.to_string(),
                advice: err.advice(connector.server, is_route),
                is_inconclusive: err.is_inconclusive(),
                is_timeout: err.is_timeout(),
            })
        }
    };
    Reading::new(address, outcome)
}

/// Waits for `delay`, or until the connector is refreshed or the computer wakes up.
async fn pause(delay: Duration, connector: Option<&Connector>) {
    let refreshed = OptionFuture::from(connector.map(|connector| connector.outdated.notified()));
    tokio::select! {
        () = sleep(delay) => {}
        Some(()) = refreshed => {}
        () = resumed() => {}
    }
}

/// Reads at once and then at every interval, with backoff after failures. A refresh of `connector`
/// starts the next read early.
fn repeat<T, F: Future<Output = Reading<T>>>(
    interval: Duration,
    connector: Option<&Connector>,
    read: impl Fn() -> F + Copy,
) -> impl Stream<Item = Reading<T>> {
    stream::unfold(
        (Duration::ZERO, 0),
        move |(delay, failures): (Duration, u32)| {
            pause(delay, connector)
                .then(move |()| read())
                .then(move |mut reading| {
                    let (delay, failures) = match reading.outcome {
                        Outcome::Read(_) => (interval, 0),
                        Outcome::Absent => (DISCOVERY_INTERVAL, 0),
                        Outcome::Failed(_) => {
                            (backoff(interval, failures), failures.saturating_add(1))
                        }
                    };
                    reading.next = reading.at.checked_add(delay).unwrap_or(reading.at);
                    future::ready(Some((reading, (delay, failures))))
                })
        },
    )
}

/// Returns the delay after a failure that follows `failures` others.
fn backoff(interval: Duration, failures: u32) -> Duration {
    let backoff = Backoff {
        first: FIRST_RETRY,
        longest: RETRY_LIMIT.max(interval),
    };
    backoff.delay(failures)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_delay_doubles_up_to_a_limit() {
        let delays = |interval| [0, 1, 2, 9, u32::MAX].map(|n| backoff(interval, n).as_secs());
        assert_eq!(delays(ALERTS_INTERVAL), [5, 10, 20, 120, 120]);
        assert_eq!(delays(HISTORY_INTERVAL), [5, 10, 20, 300, 300]);
    }
}
