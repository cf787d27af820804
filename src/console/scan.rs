//! Scans the cluster for incidents outside the UI task, and fetches the logs that the scans need.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::{Duration, Instant},
};

use tokio::sync::mpsc;

use crate::{
    domain::{ContainerState, LogBook, LogKey, Object, ObjectRef, Profile, Time},
    insight::{
        diagnosis::{DiagnosisInput, Runbooks, diagnose},
        incidents::{Cache, SharedScan},
    },
    inventory::Inventory,
    journal::History,
    runtime::{context::Ctx, journal, snapshot::fetch_logs},
    sources::kube::KubeReader,
    tui::{Incoming, Reply},
};

/// Time after which the history is read again, because changes made in the console add to it.
const HISTORY_TTL: Duration = Duration::from_secs(20);
/// Time after which the log of a running container, or a log that could not be read, is fetched
/// again. With many cached logs it is longer, so that on average one is fetched per [`LOG_PACE`].
const LOG_TTL: Duration = Duration::from_secs(30);
const LOG_PACE: Duration = Duration::from_secs(4);
/// Maximum number of logs fetched in one round of a scan.
const MAX_LOGS: usize = 64;
/// Maximum number of rounds. A log may name another pod whose log is then needed.
const ROUNDS: usize = 3;
/// If fetching logs takes longer than this, the scan is first shown without them.
const LOG_WAIT: Duration = Duration::from_secs(1);
/// Maximum time that a scan waits for an object that is not in the inventory.
const FETCH_WAIT: Duration = Duration::from_secs(5);

/// State kept between the scans of one context: logs, and diagnoses whose inputs have not changed.
pub(super) struct Scanner {
    logs: LogBook,
    fetched: BTreeMap<LogKey, Fetched>,
    cache: Cache,
    /// The objects on screen that the inventory does not hold.
    unlisted: Vec<Object>,
}

/// The time at which a log was fetched, and its container's restart count at that time.
struct Fetched {
    at: Instant,
    restarts: i32,
}

impl Scanner {
    pub(super) fn new(logs: LogBook) -> Self {
        Self {
            logs,
            fetched: BTreeMap::new(),
            cache: Cache::default(),
            unlisted: Vec::new(),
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
                .map_or(0, |status| status.restarts);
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
        let ttl = LOG_TTL.max(LOG_PACE * u32::try_from(self.fetched.len()).unwrap_or(u32::MAX));
        let mut outdated = Vec::new();
        self.fetched.retain(|key, fetched| {
            let Some(pod) = inventory.pods.find(&key.namespace, &key.pod) else {
                self.logs.forget(key);
                return false;
            };
            let status = pod.status_of(&key.container);
            let grows = !key.previous
                && status.is_some_and(|status| matches!(status.state, ContainerState::Running(_)));
            let restarted = status.is_some_and(|status| status.restarts != fetched.restarts);
            let failed = !matches!(self.logs.at(key), Some(Ok(_)));
            if (grows || restarted || failed) && fetched.at.elapsed() > ttl {
                outdated.push(key.clone());
            }
            true
        });
        outdated
    }

    /// Runs a scan on a blocking thread. Returns it with the time it took.
    async fn scan(&mut self, request: &Arc<ScanRequest>) -> (SharedScan, Duration) {
        let request = request.clone();
        let (logs, mut cache) = (self.logs.clone(), std::mem::take(&mut self.cache));
        let unlisted = self.unlisted.clone();
        let done = tokio::task::spawn_blocking(move || {
            let started = Instant::now();
            let input = DiagnosisInput {
                inventory: &request.inventory,
                logs: &logs,
                runbooks: &request.runbooks,
                profile: &request.profile,
                now: request.now,
            };
            let mut scan = cache.scan(&input, &request.also);
            add_unlisted(&mut scan, &input, unlisted);
            add_history(&mut scan, &request);
            let logs = cache.compact_logs(&input);
            (scan, started.elapsed(), cache, logs)
        });
        let Ok((scan, took, cache, logs)) = done.await else {
            return Default::default();
        };
        (self.cache, self.logs) = (cache, logs);
        (scan, took)
    }
}

/// Reads the objects on screen whose kinds the inventory does not list.
async fn fetch_unlisted(reader: Option<&KubeReader>, request: &ScanRequest) -> Vec<Object> {
    let inventory = &request.inventory;
    let mut found = Vec::new();
    for subject in &request.also {
        if let Some(reader) = reader
            && inventory.object(subject).is_none()
            && !inventory.is_listed(&subject.kind)
            && let Ok(Ok(Some(object))) =
                tokio::time::timeout(FETCH_WAIT, reader.fetch_object(subject)).await
        {
            found.push(object);
        }
    }
    found
}

/// Diagnoses objects in a copy of the inventory, so that looking at one opens no incident.
fn add_unlisted(scan: &mut SharedScan, input: &DiagnosisInput<'_>, objects: Vec<Object>) {
    for object in objects {
        let (subject, mut inventory) = (object.reference(), input.inventory.clone());
        inventory.put(object);
        let input = DiagnosisInput {
            inventory: &inventory,
            ..*input
        };
        if let Some(diagnosis) = diagnose(&input, &subject) {
            scan.unknown.retain(|unknown| *unknown != subject);
            scan.diagnoses.insert(subject, Arc::new(diagnosis));
        }
    }
}

/// Adds "seen before" to the diagnoses that are on the screen.
fn add_history(scan: &mut SharedScan, request: &ScanRequest) {
    for subject in &request.also {
        let began = scan
            .incident_of(subject)
            .and_then(|incident| incident.since);
        if let Some(diagnosis) = scan
            .diagnoses
            .get_mut(subject)
            .filter(|diagnosis| diagnosis.fault)
        {
            let diagnosis = Arc::make_mut(diagnosis);
            journal::add_history(&request.history, diagnosis, began, request.now);
        }
    }
}

/// The input of a scan.
pub(super) struct ScanRequest {
    pub inventory: Box<Inventory>,
    pub also: Vec<ObjectRef>,
    pub now: Time,
    pub runbooks: Arc<Runbooks>,
    pub profile: Profile,
    pub history: Arc<History>,
    /// The number of context switches so far.
    pub switches: u64,
}

/// Caches the history for "seen before" and reloads it periodically.
#[derive(Default)]
pub(super) struct HistoryCache {
    read: Option<(Instant, Arc<History>)>,
}

impl HistoryCache {
    pub(super) fn history(&mut self, ctx: &Ctx) -> Arc<History> {
        match &self.read {
            Some((at, history)) if at.elapsed() < HISTORY_TTL => history.clone(),
            _ => {
                let history = Arc::new(journal::history(ctx));
                self.read = Some((Instant::now(), history.clone()));
                history
            }
        }
    }
}

/// Runs a scan outside the UI task. Fetches the logs that it requests, then diagnoses the affected
/// objects again.
pub(super) async fn run_scan(
    scanner: Arc<tokio::sync::Mutex<Scanner>>,
    request: ScanRequest,
    reader: Option<KubeReader>,
    ui: mpsc::Sender<Incoming>,
) {
    let switches = request.switches;
    let show = async |scan, took| {
        let reply = Reply::Scanned(switches, Box::new(scan), took);
        ui.send(Incoming::Reply(reply)).await.ok();
    };
    let mut scanner = scanner.lock().await;
    let request = Arc::new(request);
    scanner.unlisted = fetch_unlisted(reader.as_ref(), &request).await;
    let mut outdated = scanner.outdated(&request.inventory);
    let (mut scan, mut took) = scanner.scan(&request).await;
    for _ in 0..ROUNDS {
        let Some(reader) = &reader else { break };
        let on_screen = request
            .also
            .iter()
            .filter_map(|subject| scan.diagnoses.get(subject));
        let mut keys: Vec<LogKey> = on_screen
            .flat_map(|diagnosis| diagnosis.wanted.clone())
            .collect();
        keys.extend(scan.wanted());
        keys.append(&mut outdated);
        let mut distinct = BTreeSet::new();
        keys.retain(|key| distinct.insert(key.clone()));
        keys.truncate(MAX_LOGS);
        if keys.is_empty() {
            break;
        }
        let before = scanner.logs.fingerprint();
        {
            let mut fetching = std::pin::pin!(scanner.fetch(reader, &request.inventory, keys));
            if tokio::time::timeout(LOG_WAIT, &mut fetching).await.is_err() {
                show(scan.clone(), took).await;
                fetching.await;
            }
        }
        if scanner.logs.fingerprint() == before {
            break;
        }
        (scan, took) = scanner.scan(&request).await;
    }
    request.runbooks.release_scratch();
    show(scan, took).await;
}
