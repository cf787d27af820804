//! Scans the cluster for incidents outside the UI task, and fetches the logs that the scans need.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::{Duration, Instant},
};

use tokio::sync::mpsc;

use crate::{
    cli::{Ctx, gather::fetch_logs},
    domain::{ContainerState, LogBook, LogKey, ObjectRef, Profile, Time},
    insight::{
        diagnosis::{Case, Runbooks},
        incidents::{Cache, Survey},
    },
    inventory::Inventory,
    journal::Past,
    sources::kube::KubeReader,
    tui::Msg,
};

/// Time after which the history is read again, because changes made in the console add to it.
const PAST_LIFE: Duration = Duration::from_secs(20);
/// Time after which the log of a running container, or a log that could not be read, is fetched
/// again. With many cached logs it is longer, so that on average one is fetched per [`LOG_PACE`].
const LOG_LIFE: Duration = Duration::from_secs(30);
const LOG_PACE: Duration = Duration::from_secs(4);
/// Maximum number of logs fetched in one round of a scan.
const MOST_LOGS: usize = 64;
/// Maximum number of rounds. A log may name another pod whose log is then needed.
const ROUNDS: usize = 3;
/// If fetching logs takes longer than this, the scan is first shown without them.
const LOGS_AWAITED: Duration = Duration::from_secs(1);

/// State kept between the scans of one context: logs, and diagnoses whose inputs have not changed.
pub(super) struct Surveyor {
    logs: LogBook,
    fetched: BTreeMap<LogKey, Fetched>,
    cache: Cache,
}

/// The time at which a log was fetched, and its container's restart count at that time.
struct Fetched {
    at: Instant,
    restarts: i32,
}

impl Surveyor {
    pub(super) fn new(logs: LogBook) -> Self {
        Self {
            logs,
            fetched: BTreeMap::new(),
            cache: Cache::default(),
        }
    }

    /// Fetches logs. If a log cannot be read now, its earlier copy is kept.
    async fn fetch(&mut self, reader: &KubeReader, inventory: &Inventory, keys: Vec<LogKey>) {
        for (key, log) in fetch_logs(reader, keys).await {
            if log.is_ok() || !matches!(self.logs.at(&key), Some(Ok(_))) {
                self.logs.put(key.clone(), log);
            }
            let pod = inventory.pods.find(&key.namespace, &key.pod);
            let restarts = pod
                .and_then(|pod| pod.status_of(&key.container))
                .map_or(0, |one| one.restarts);
            self.fetched.insert(
                key,
                Fetched {
                    at: Instant::now(),
                    restarts,
                },
            );
        }
    }

    /// Drops the logs of deleted pods, and returns the keys of logs that may have changed.
    fn outdated(&mut self, inventory: &Inventory) -> Vec<LogKey> {
        let life = LOG_LIFE.max(LOG_PACE * u32::try_from(self.fetched.len()).unwrap_or(u32::MAX));
        let mut outdated = Vec::new();
        self.fetched.retain(|key, fetched| {
            let Some(pod) = inventory.pods.find(&key.namespace, &key.pod) else {
                self.logs.forget(key);
                return false;
            };
            let status = pod.status_of(&key.container);
            let grows = !key.previous
                && status.is_some_and(|one| matches!(one.state, ContainerState::Running(_)));
            let restarted = status.is_some_and(|one| one.restarts != fetched.restarts);
            let failed = !matches!(self.logs.at(key), Some(Ok(_)));
            if (grows || restarted || failed) && fetched.at.elapsed() > life {
                outdated.push(key.clone());
            }
            true
        });
        outdated
    }

    /// Runs a scan on a blocking thread. Returns it with the time it took.
    async fn survey(&mut self, request: &Arc<Request>) -> (Survey, Duration) {
        let request = request.clone();
        let (logs, mut cache) = (self.logs.clone(), std::mem::take(&mut self.cache));
        let done = tokio::task::spawn_blocking(move || {
            let began = Instant::now();
            let case = Case {
                inventory: &request.inventory,
                logs: &logs,
                runbooks: &request.books,
                profile: &request.profile,
                now: request.now,
            };
            let mut found = cache.survey(&case, &request.also);
            add_history(&mut found, &request);
            let logs = cache.compact_logs(&case);
            (found, began.elapsed(), cache, logs)
        });
        let Ok((found, took, cache, logs)) = done.await else {
            return Default::default();
        };
        (self.cache, self.logs) = (cache, logs);
        (found, took)
    }
}

/// Adds "seen before" to the diagnoses that are on the screen.
fn add_history(found: &mut Survey, request: &Request) {
    for subject in &request.also {
        let began = found.incident_of(subject).and_then(|one| one.since);
        if let Some(one) = found.diagnoses.get_mut(subject).filter(|one| one.fault) {
            crate::cli::commands::journal::remember(&request.past, one, began, request.now);
        }
    }
}

/// The input of a scan.
pub(super) struct Request {
    pub inventory: Box<Inventory>,
    pub also: Vec<ObjectRef>,
    pub now: Time,
    pub books: Arc<Runbooks>,
    pub profile: Profile,
    pub past: Arc<Past>,
}

/// Caches the history for "seen before" and reloads it periodically.
#[derive(Default)]
pub(super) struct Memory {
    read: Option<(Instant, Arc<Past>)>,
}

impl Memory {
    pub(super) fn past(&mut self, ctx: &Ctx) -> Arc<Past> {
        match &self.read {
            Some((at, past)) if at.elapsed() < PAST_LIFE => past.clone(),
            _ => {
                let past = Arc::new(crate::cli::commands::journal::past(ctx));
                self.read = Some((Instant::now(), past.clone()));
                past
            }
        }
    }
}

/// Runs a scan outside the UI task. Fetches the logs that it requests, then diagnoses the affected
/// objects again.
pub(super) async fn survey(
    surveyor: Arc<tokio::sync::Mutex<Surveyor>>,
    request: Request,
    reader: Option<KubeReader>,
    tx: mpsc::Sender<Msg>,
) {
    let mut surveyor = surveyor.lock().await;
    let request = Arc::new(request);
    let mut outdated = surveyor.outdated(&request.inventory);
    let (mut found, mut took) = surveyor.survey(&request).await;
    for _ in 0..ROUNDS {
        let Some(reader) = &reader else { break };
        let on_screen = request
            .also
            .iter()
            .filter_map(|one| found.diagnoses.get(one));
        let mut keys: Vec<LogKey> = on_screen.flat_map(|one| one.wanted.clone()).collect();
        keys.extend(found.wanted());
        keys.append(&mut outdated);
        let mut distinct = BTreeSet::new();
        keys.retain(|key| distinct.insert(key.clone()));
        keys.truncate(MOST_LOGS);
        if keys.is_empty() {
            break;
        }
        let before = surveyor.logs.fingerprint();
        {
            let mut fetching = std::pin::pin!(surveyor.fetch(reader, &request.inventory, keys));
            if tokio::time::timeout(LOGS_AWAITED, &mut fetching)
                .await
                .is_err()
            {
                tx.send(Msg::Surveyed(Box::new(found.clone()), took))
                    .await
                    .ok();
                fetching.await;
            }
        }
        if surveyor.logs.fingerprint() == before {
            break;
        }
        (found, took) = surveyor.survey(&request).await;
    }
    tx.send(Msg::Surveyed(Box::new(found), took)).await.ok();
}
