//! Scans the cluster for incidents outside the UI task, and fetches what the scans need.

mod evidence;
mod thread;
mod traces;

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use crate::{
    context::Ctx,
    domain::{Freshness, Kind, LogBook, Object, ObjectRef, Time},
    fix::Fixer,
    insight::{
        diagnosis::{
            Conclusion, DiagnosisInput, Reads, Runbooks, add_unread, conclusion_of, is_large,
            sampled_logs,
        },
        incidents::{Cache, CpuShare, Scan, Slice},
    },
    inventory::Inventory,
    investigation::{QUICK_INCIDENTS, THOROUGH_INCIDENTS},
    journal::History,
    snapshot::fetcher::fetch,
    sources::{config_data::SecretAccess, kube::KubeReader},
    stores::journal,
    tui::{Event, EventSender},
};
use evidence::{EvidenceCache, Needs};
use thread::{ScanThread, cpu_time};

/// Time after which the history is read again, because changes made in the console add to it.
const HISTORY_TTL: Duration = Duration::from_secs(20);
/// Maximum number of rounds. A log may name another pod whose log is then needed.
const ROUNDS: usize = 3;
/// The first scan goes on for up to this long while logs are missing.
const FIRST_SCAN_TIME: Duration = Duration::from_secs(15);
/// Number of the worst incidents whose causes are always worded.
const DESCRIBED_INCIDENTS: usize = 12;
/// If fetching logs takes longer than this, the scan is first shown without them.
const LOG_WAIT: Duration = Duration::from_secs(1);

/// State kept between the scans of one context: what was read, and diagnoses whose inputs have not
/// changed.
#[derive(Default)]
pub(super) struct Scanner {
    evidence: EvidenceCache,
    cache: Cache,
    thread: ScanThread,
    traces: traces::Traces,
    share: CpuShare,
    /// When `share` was last credited; `None` until the first scan of all pods has ended, which is not
    /// limited.
    credited: Option<Instant>,
    /// The objects on screen that the inventory does not hold.
    unlisted: Vec<Object>,
    /// Those whose last read failed.
    unreadable: Vec<ObjectRef>,
    /// What the last scan needs.
    needs: Needs,
    /// The diagnoses and the version of the details from which `needs.worst` was planned.
    planned: (Vec<Arc<Conclusion>>, u64),
}

impl Scanner {
    pub(super) fn new(logs: LogBook) -> Self {
        Self {
            evidence: EvidenceCache::of_logs(logs),
            cache: Cache::continuous(),
            ..Self::default()
        }
    }

    /// Reads the objects on screen whose kinds the inventory does not list. One that cannot be read
    /// is kept as it was, because it need not be gone. Returns a message for each new failure.
    async fn fetch_unlisted(&mut self, reader: &KubeReader, request: &ScanRequest) -> Vec<String> {
        let inventory = &request.inventory;
        let before = std::mem::take(&mut self.unlisted);
        let failed_before = std::mem::take(&mut self.unreadable);
        let mut messages = Vec::new();
        for subject in &request.also {
            if inventory.object(subject).is_some() || inventory.is_listed(&subject.kind) {
                continue;
            }
            match reader.fetch_object(subject).await {
                Ok(found) => self.unlisted.extend(found),
                Err(err) => {
                    let known = before.iter().find(|object| object.reference() == *subject);
                    self.unlisted.extend(known.cloned());
                    self.unreadable.push(subject.clone());
                    if !failed_before.contains(subject) {
                        messages.push(format!("{} could not be read: {err}", subject.short()));
                    }
                }
            }
        }
        messages
    }

    /// Runs a scan on its thread. Returns it with its CPU time.
    async fn scan(&mut self, request: &Arc<ScanRequest>) -> (Scan, Duration) {
        // If the task fails, only the logs remain: those of a dump cannot be read again.
        let spare = Self::new(self.evidence.logs.clone());
        let mut scanner = std::mem::replace(self, spare);
        let request = request.clone();
        let mut thread = std::mem::take(&mut scanner.thread);
        let done = thread.run(move || {
            let started = cpu_time();
            let allowance = scanner.allowance(&request.inventory);
            let slice = allowance.map(|time| Slice::new(time, cpu_time));
            let input = DiagnosisInput {
                inventory: &request.inventory,
                logs: &LogBook::new(),
                runbooks: &request.runbooks,
                profile: &request.ctx.profile,
                now: request.now,
            };
            let scan = scanner.with_evidence(&input, |scanner, input| {
                scanner.scan_now(input, &request, slice)
            });
            let took = cpu_time().saturating_sub(started);
            if allowance.is_some() {
                scanner.share.spend(took);
            }
            (scan, took, scanner)
        });
        let Some((scan, took, scanner)) = done.await else {
            return Default::default();
        };
        *self = Self { thread, ..scanner };
        (scan, took)
    }

    /// Returns the CPU time that a scan may take now, if it is limited.
    fn allowance(&mut self, inventory: &Inventory) -> Option<Duration> {
        let credited = std::mem::replace(self.credited.as_mut()?, Instant::now());
        self.share.earn(credited.elapsed());
        is_large(inventory).then(|| self.share.available())
    }

    /// Calls `work` with a case to which the logs and the details are added.
    fn with_evidence<T>(
        &mut self,
        input: &DiagnosisInput<'_>,
        work: impl FnOnce(&mut Self, &DiagnosisInput<'_>) -> T,
    ) -> T {
        let mut inventory = input.inventory.clone();
        if !inventory.is_dump() {
            inventory.details_mut().clone_from(&self.evidence.details);
        }
        let logs = self.cache.compact_logs(&DiagnosisInput {
            logs: &self.evidence.logs,
            ..*input
        });
        self.evidence.logs = logs.clone();
        work(
            self,
            &DiagnosisInput {
                inventory: &inventory,
                logs: &logs,
                ..*input
            },
        )
    }

    /// Diagnoses an object in full, with all that the scans have read.
    pub(super) fn describe(
        &mut self,
        input: &DiagnosisInput<'_>,
        subject: &ObjectRef,
    ) -> Option<Conclusion> {
        self.with_evidence(input, |scanner, input| scanner.cache.full(input, subject))
    }

    fn scan_now(
        &mut self,
        input: &DiagnosisInput<'_>,
        request: &ScanRequest,
        slice: Option<Slice>,
    ) -> Scan {
        let mut scan = self.cache.scan_within(input, &request.also, slice);
        let worst = scan.incidents.iter().take(DESCRIBED_INCIDENTS);
        let shown = worst
            .map(|incident| &incident.subject)
            .chain(&request.shown);
        let shown: Vec<ObjectRef> = shown.cloned().collect();
        self.cache.describe(input, &mut scan, &shown);
        add_unlisted(&mut scan, input, self.unlisted.clone());
        add_history(&mut scan, request);
        for subject in &request.also {
            if let Some(diagnosis) = scan.diagnoses.get_mut(subject) {
                let diagnosis: &mut Conclusion = Arc::make_mut(diagnosis);
                add_unread(input, diagnosis);
            }
        }
        if !input.inventory.is_dump() {
            self.plan(input, &scan, &request.also);
        }

        scan
    }

    /// Works out what a scan needs. An idle console plans nothing again.
    fn plan(&mut self, input: &DiagnosisInput<'_>, scan: &Scan, on_screen: &[ObjectRef]) {
        let on_screen = on_screen
            .iter()
            .filter_map(|subject| scan.diagnoses.get(subject));
        self.needs.on_screen = Reads::plan(input, on_screen.map(|found| &***found));
        self.needs.on_screen.add_owners(input.inventory);
        self.needs.wanted = scan.wanted();
        self.needs.sampled = sampled_logs(input.inventory, None);
        let count = if is_large(input.inventory) {
            QUICK_INCIDENTS
        } else {
            THOROUGH_INCIDENTS
        };
        let worst: Vec<_> = scan.worst(None).take(count).cloned().collect();
        let current = (worst, self.evidence.details.version());
        if current != self.planned {
            let (worst, _) = &current;
            let diagnoses = worst.iter().map(|found| &***found);
            self.needs.worst = Reads::plan(input, diagnoses.clone().take(QUICK_INCIDENTS));
            self.needs
                .worst
                .add_behind_logs(input.inventory, diagnoses.skip(QUICK_INCIDENTS));
            self.planned = current;
        }
    }
}

/// Diagnoses objects in a copy of the inventory, so that looking at one opens no incident.
fn add_unlisted(scan: &mut Scan, input: &DiagnosisInput<'_>, objects: Vec<Object>) {
    for object in objects {
        let subject = object.reference();
        let mut inventory = input.inventory.clone();
        inventory.put(object);
        let input = DiagnosisInput {
            inventory: &inventory,
            ..*input
        };
        if let Some(diagnosis) = conclusion_of(&input, &subject, &Arc::default()) {
            scan.unknown.retain(|unknown| *unknown != subject);
            scan.diagnoses.insert(subject, Arc::new(diagnosis));
        }
    }
}

/// Adds "known issue" to the diagnoses that are on the screen.
fn add_history(scan: &mut Scan, request: &ScanRequest) {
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
    pub shown: Vec<ObjectRef>,
    pub now: Time,
    pub runbooks: Arc<Runbooks>,
    pub ctx: Ctx,
    pub history: Arc<History>,
}

/// Caches the history for "known issue" and reloads it periodically.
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

/// Runs a scan outside the UI task. Fetches what it needs, then diagnoses the affected objects again.
pub(super) async fn run_scan(
    scanner: Arc<tokio::sync::Mutex<Scanner>>,
    request: ScanRequest,
    reader: Option<KubeReader>,
    secrets: SecretAccess,
    ui: EventSender,
) {
    let show = async |scan, pause| {
        ui.send(Event::Scanned(Box::new(scan), pause)).await.ok();
    };
    let mut scanner = scanner.lock().await;
    let request = Arc::new(request);
    if let Some(reader) = &reader {
        for message in scanner.fetch_unlisted(reader, &request).await {
            ui.send(Event::Notice(message)).await.ok();
        }
    }
    let (mut scan, mut took) = scanner.scan(&request).await;
    let is_first = scanner.credited.is_none();
    let began = Instant::now();
    let goes_on = |round: usize| round < ROUNDS || is_first && began.elapsed() < FIRST_SCAN_TIME;
    for round in 0.. {
        let Some(reader) = reader.as_ref() else {
            break;
        };
        if !goes_on(round) {
            break;
        }
        let pause = scanner.share.pause_after(took);
        let Scanner {
            evidence,
            needs,
            traces,
            ..
        } = &mut *scanner;
        let before = evidence.version();
        let batch = evidence.next_batch(&request.inventory, needs, Instant::now());
        if !batch.is_empty() {
            let mut fetching = std::pin::pin!(fetch(
                reader,
                &secrets,
                batch,
                request.ctx.request_timeout()
            ));
            let wait = if round == ROUNDS {
                Duration::ZERO
            } else {
                LOG_WAIT
            };
            let answers = match tokio::time::timeout(wait, &mut fetching).await {
                Ok(answers) => answers,
                Err(_) => {
                    let mut early = Scan {
                        is_early: true,
                        ..scan.clone()
                    };
                    traces.add_to(&mut early, &request, || None);
                    show(early, pause).await;
                    fetching.await
                }
            };
            evidence.store(&request.inventory, answers, Instant::now(), request.now);
        }
        if evidence.version() == before {
            break;
        }
        if request.also.is_empty() && scanner.share.available().is_zero() {
            scan.is_behind = true;
            break;
        }
        let (next, round_took) = scanner.scan(&request).await;
        (scan, took) = (next, took + round_took);
    }
    request.runbooks.release_scratch();
    scan.next_read = scanner
        .evidence
        .next_read
        .map(|due| due.saturating_duration_since(began));
    if !matches!(
        request.inventory.freshness(Kind::Pod),
        Freshness::Loading(..)
    ) {
        scanner.credited.get_or_insert_with(Instant::now);
    }
    scanner.traces.add_to(&mut scan, &request, || {
        Some(Fixer::new(&request.ctx, reader, None))
    });
    show(scan, scanner.share.pause_after(took)).await;
}
