//! The logs and details that the console's scans have read, and when each is read again.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

use crate::{
    domain::{CompactSort, ContainerState, LogBook, LogKey, LogSize, Pod, Text, Time},
    insight::diagnosis::{Reads, recompute_delay},
    inventory::{DetailKey, Details, Inventory},
    snapshot::fetcher::{Answers, Batch},
};

/// Time after which the log of a running container, or a log that could not be read, is fetched
/// again. With many cached logs it is longer, so that on average one is fetched per [`LOG_PACE`].
/// What a diagnosis on screen needs is always fetched this often.
const TTL: Duration = Duration::from_secs(30);
const LOG_PACE: Duration = Duration::from_secs(4);
/// On average, one log of a ready pod is fetched again in this time, however many there are.
const SAMPLE_PACE: Duration = Duration::from_secs(3);
/// Time after which a detail is fetched again, so that a repair shows within 30 seconds.
const DETAIL_TTL: Duration = Duration::from_secs(24);
/// The same once Argo CD has finished a sync.
const DETAIL_TTL_AFTER_SYNC: Duration = Duration::from_secs(4);
/// Time for which a detail is kept without being needed. It may be the reason why it is not.
const UNUSED_DETAIL_TIME: Duration = Duration::from_secs(300);
/// Maximum number of logs fetched in one round of a scan.
const MAX_LOGS: usize = 64;

/// What a scan needs.
#[derive(Debug, Default)]
pub(super) struct Needs {
    /// For the diagnoses on screen.
    pub on_screen: Reads,
    /// For the worst incidents.
    pub worst: Reads,
    /// The missing logs of all failing containers.
    pub wanted: Vec<LogKey>,
    /// The logs of one ready pod of each workload.
    pub sampled: Vec<LogKey>,
}

/// What was read for the scans of one context.
#[derive(Default)]
pub(super) struct EvidenceCache {
    pub logs: LogBook,
    pub details: Details,
    log_reads: BTreeMap<LogKey, LogRead>,
    detail_reads: BTreeMap<DetailKey, DetailRead>,
    /// When the next detail is due.
    pub next_read: Option<Instant>,
}

/// When and how a log was fetched.
struct LogRead {
    at: Instant,
    size: LogSize,
    /// The UID of its pod. A pod of a StatefulSet has the name of its predecessor.
    pod: Text,
    run: Run,
    has_failed: bool,
}

/// The state of a container, as far as it decides what its logs hold.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Run {
    restarts: i32,
    is_running: bool,
}

impl Run {
    fn of(pod: &Pod, container: &str) -> Self {
        pod.status_of(container)
            .map_or_else(Self::default, |status| Self {
                restarts: status.restarts,
                is_running: matches!(status.state, ContainerState::Running(_)),
            })
    }
}

struct DetailRead {
    at: Instant,
    needed: Instant,
    /// The end of the last sync before it.
    synced: Option<Time>,
}

impl EvidenceCache {
    pub(super) fn of_logs(logs: LogBook) -> Self {
        Self {
            logs,
            ..Self::default()
        }
    }

    /// Returns a value that changes whenever a log or a detail does.
    pub(super) fn version(&self) -> (u64, u64) {
        (self.logs.fingerprint(), self.details.version())
    }

    /// Drops what is no longer needed, and returns what is missing or may have changed.
    pub(super) fn next_batch(
        &mut self,
        inventory: &Inventory,
        needs: &Needs,
        now: Instant,
    ) -> Batch {
        Batch {
            logs: self.next_logs(inventory, needs, now),
            details: self.next_details(inventory, needs, now),
        }
    }

    fn next_logs(
        &mut self,
        inventory: &Inventory,
        needs: &Needs,
        now: Instant,
    ) -> Vec<(LogKey, LogSize)> {
        let on_screen: BTreeMap<&LogKey, LogSize> = needs.on_screen.sized_logs().collect();
        let sampled: BTreeSet<&LogKey> = needs.sampled.iter().collect();
        let worst: BTreeSet<&LogKey> = needs.worst.logs().collect();
        let is_idle = |key: &LogKey| sampled.contains(key) && !worst.contains(key);
        let idle = self.log_reads.keys().filter(|key| is_idle(key)).count();
        let ttl_of = |pace: Duration, count: usize| {
            TTL.max(pace.saturating_mul(u32::try_from(count).unwrap_or(u32::MAX)))
        };
        let paced = ttl_of(LOG_PACE, self.log_reads.len() - idle);
        let idle_ttl = ttl_of(SAMPLE_PACE, idle);
        let short = |key: &LogKey| {
            if sampled.contains(key) {
                LogSize::Sample
            } else {
                LogSize::Tail
            }
        };
        let mut outdated = Vec::new();
        self.log_reads.retain(|key, read| {
            let age = now.duration_since(read.at);
            let size = on_screen.get(key).copied();
            // A long log is kept only while it is on screen.
            let is_long = read.size > LogSize::Sample && age > TTL;
            // A sample does not show why its pod has failed since.
            let is_stale = read.size == LogSize::Sample && !sampled.contains(key);
            let is_left = size.is_none() && (is_long || is_stale);
            let pod = inventory.pods.find(&key.namespace, &key.pod);
            let Some(pod) = pod.filter(|pod| !is_left && pod.meta.uid == read.pod) else {
                self.logs.forget(key);
                return false;
            };
            let run = Run::of(pod, &key.container);
            let grows = !key.previous && run.is_running;
            let restarted = run != read.run;
            let failed = read.has_failed;
            let ttl = match size {
                Some(_) => TTL,
                None if worst.contains(key) && (restarted || failed) => TTL,
                None if is_idle(key) && !restarted => idle_ttl,
                None => paced,
            };
            if ((grows || restarted || failed) && age > ttl) || size > Some(read.size) {
                outdated.push((key.clone(), size.unwrap_or_else(|| short(key))));
            }
            true
        });
        let others = needs
            .worst
            .logs()
            .chain(&needs.wanted)
            .chain(&needs.sampled);
        let missing = needs
            .on_screen
            .sized_logs()
            .chain(others.map(|key| (key, short(key))));
        let missing = missing.filter(|(key, _)| !self.log_reads.contains_key(*key));
        outdated.compact_sort_by_key(|(_, size)| std::cmp::Reverse(*size));
        let mut seen = BTreeSet::new();
        let all = missing
            .map(|(key, size)| (key.clone(), size))
            .chain(outdated);
        all.filter(|(key, _)| seen.insert(key.clone()))
            .take(MAX_LOGS)
            .collect()
    }

    fn next_details(
        &mut self,
        inventory: &Inventory,
        needs: &Needs,
        now: Instant,
    ) -> Vec<DetailKey> {
        let synced = inventory
            .apps
            .iter()
            .filter_map(|app| app.operation.as_ref()?.finished)
            .max();
        let mut due = Vec::new();
        for key in needs.worst.details.iter().chain(&needs.on_screen.details) {
            let read = self.detail_reads.entry(key.clone()).or_insert_with(|| {
                due.push(key.clone());
                DetailRead {
                    at: now,
                    needed: now,
                    synced,
                }
            });
            read.needed = now;
        }
        self.detail_reads.retain(|key, read| {
            let is_kept = now.duration_since(read.needed) <= UNUSED_DETAIL_TIME;
            if !is_kept {
                self.details.forget(key);
            }
            is_kept
        });
        let delay = Duration::from_secs(recompute_delay(inventory).unsigned_abs());
        let ttl = |key: &DetailKey, read: &DetailRead| {
            let ttl = if read.synced == synced {
                DETAIL_TTL
            } else {
                DETAIL_TTL_AFTER_SYNC
            };
            if needs.on_screen.details.contains(key) {
                ttl
            } else {
                ttl + delay
            }
        };
        let first_due = |reads: &BTreeMap<DetailKey, DetailRead>| {
            reads
                .iter()
                .map(|(key, read)| read.at + ttl(key, read))
                .min()
        };
        if first_due(&self.detail_reads).is_some_and(|time| time <= now) {
            // Those that are due soon are read with it, because each round costs a scan.
            for (key, read) in &mut self.detail_reads {
                if read.at + ttl(key, read) / 2 <= now {
                    (read.at, read.synced) = (now, synced);
                    due.push(key.clone());
                }
            }
        }
        self.next_read = first_due(&self.detail_reads);
        due
    }

    /// Stores what was fetched. If a log cannot be read now, a copy from the same run of its
    /// container is kept.
    pub(super) fn store(
        &mut self,
        inventory: &Inventory,
        answers: Answers,
        now: Instant,
        clock: Time,
    ) {
        for (key, size, log) in answers.logs {
            let Some(pod) = inventory.pods.find(&key.namespace, &key.pod) else {
                continue;
            };
            let read = LogRead {
                at: now,
                size,
                pod: pod.meta.uid.clone(),
                run: Run::of(pod, &key.container),
                has_failed: log.is_err(),
            };
            let is_same_run = self
                .log_reads
                .get(&key)
                .is_some_and(|old| old.run.restarts == read.run.restarts);
            if log.is_ok() || !is_same_run || !matches!(self.logs.at(&key), Some(Ok(_))) {
                self.logs.put_log(key.clone(), log);
                self.logs.mark_read(key.clone(), clock);
            }
            self.log_reads.insert(key, read);
        }
        for (key, answer) in answers.details {
            self.details.put(key, answer);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::domain::{Key, Log, Lookup, Object, Pod};
    use crate::{
        domain::AppVia,
        sources::{argocd, kube::Translator},
    };

    #[test]
    fn a_log_never_outlives_its_container_and_a_failed_read_is_repeated() {
        let key = LogKey::of(&Key::new("shop", "db-0"), &"app".into(), true);
        let needs = Needs {
            wanted: vec![key.clone()],
            ..Needs::default()
        };
        let mut evidence = EvidenceCache::default();
        let start = Instant::now();
        // Returns whether the log was read, and whether there is one afterwards.
        let mut round = |seconds, uid: &str, restarts: i32, works: bool| {
            let status = json!({"containerStatuses": [{"name": "app", "restartCount": restarts}]});
            let pod = json!({"metadata": {"namespace": "shop", "name": "db-0", "uid": uid}, "status": status});
            let mut inventory = Inventory::new();
            inventory.put(Object::Pod(
                Translator::default()
                    .pod(serde_json::from_value(pod).unwrap())
                    .into(),
            ));
            let now = start + Duration::from_secs(seconds);
            let asked = evidence.next_batch(&inventory, &needs, now).logs;
            let was_read = !asked.is_empty();
            let answer = |(key, size)| {
                (
                    key,
                    size,
                    works.then(Log::default).ok_or("timed out".into()),
                )
            };
            let answers = Answers {
                logs: asked.into_iter().map(answer).collect(),
                details: Vec::new(),
            };
            evidence.store(&inventory, answers, now, Time::UNIX_EPOCH);
            (was_read, matches!(evidence.logs.at(&key), Some(Ok(_))))
        };
        assert_eq!(round(0, "first", 3, true), (true, true));
        assert_eq!(round(40, "first", 3, false), (false, true));
        assert_eq!(round(80, "first", 4, false), (true, false));
        assert_eq!(round(120, "first", 4, true), (true, true));
        assert_eq!(round(121, "second", 4, false), (true, false));
    }

    #[test]
    fn a_sync_has_the_details_read_again() {
        let mut needs = Needs::default();
        needs
            .worst
            .details
            .push(DetailKey::ConfigMap(Key::new("shop", "web")));
        let mut evidence = EvidenceCache::default();
        let start = Instant::now();
        let reads = [(0, 1), (5, 1), (10, 2), (15, 2)].map(|(seconds, day)| {
            let operation =
                json!({"phase": "Succeeded", "finishedAt": format!("2026-01-0{day}T00:00:00Z")});
            let app =
                json!({"metadata": {"name": "shop"}, "status": {"operationState": operation}});
            let mut inventory = Inventory::new();
            inventory.put(Object::App(argocd::application(&app, AppVia::Api).into()));
            evidence
                .next_details(&inventory, &needs, start + Duration::from_secs(seconds))
                .len()
        });
        assert_eq!(reads, [1, 0, 1, 0]);
    }

    #[test]
    fn a_log_is_read_whole_on_screen_and_dropped_afterwards() {
        let mut inventory = Inventory::new();
        let mut pod = Pod::default();
        pod.meta.key = Key::new("shop", "web");
        let log = LogKey::of(&pod.meta.key, &"app".into(), false);
        let config = DetailKey::ConfigMap(pod.meta.key.clone());
        inventory.put(Object::Pod(pod.into()));
        let mut evidence = EvidenceCache::default();
        let start = Instant::now();
        let mut round = |needs: &Needs, seconds| {
            let now = start + Duration::from_secs(seconds);
            let Batch { logs, details } = evidence.next_batch(&inventory, needs, now);
            let asked = (
                logs.iter().map(|(_, size)| *size).collect::<Vec<_>>(),
                details.len(),
            );
            let answers = Answers {
                logs: logs
                    .into_iter()
                    .map(|(key, size)| (key, size, Ok(Log::default())))
                    .collect(),
                details: details
                    .into_iter()
                    .map(|key| (key, Lookup::Absent))
                    .collect(),
            };
            evidence.store(&inventory, answers, now, Time::UNIX_EPOCH);
            (asked, evidence.logs.len() + evidence.details.iter().count())
        };
        let reads = Reads {
            own_logs: vec![log],
            details: vec![config],
            ..Reads::default()
        };
        let idle = Needs {
            worst: reads.clone(),
            ..Needs::default()
        };
        let looking = Needs {
            on_screen: reads,
            ..Needs::default()
        };
        assert_eq!(round(&idle, 0), ((vec![LogSize::Tail], 1), 2));
        assert_eq!(round(&idle, 20), ((vec![], 0), 2));
        assert_eq!(round(&idle, 25), ((vec![], 1), 2));
        assert_eq!(round(&looking, 61), ((vec![LogSize::Whole], 1), 2));
        assert_eq!(round(&looking, 62), ((vec![], 0), 2));
        assert_eq!(round(&Needs::default(), 400), ((vec![], 0), 0));
    }

    #[test]
    fn the_logs_of_ready_pods_are_read_at_a_fixed_rate_and_dropped_when_a_pod_fails() {
        let mut inventory = Inventory::new();
        let mut needs = Needs::default();
        for number in 0..100 {
            let mut pod = Pod::default();
            pod.meta.key = Key::new("shop", &format!("web{number}"));
            let log = LogKey::of(&pod.meta.key, &"app".into(), false);
            needs.sampled.push(log);
            inventory.put(Object::Pod(pod.into()));
        }
        let mut evidence = EvidenceCache::default();
        let start = Instant::now();
        let mut round = |needs: &Needs, seconds| {
            let now = start + Duration::from_secs(seconds);
            let asked = evidence.next_batch(&inventory, needs, now).logs;
            assert!(asked.iter().all(|(_, size)| *size == LogSize::Sample));
            let count = asked.len();
            let failed = |(key, size)| (key, size, Err("timed out".into()));
            let answers = Answers {
                logs: asked.into_iter().map(failed).collect(),
                details: Vec::new(),
            };
            evidence.store(&inventory, answers, now, Time::UNIX_EPOCH);
            (count, evidence.log_reads.len())
        };
        assert_eq!(round(&needs, 0), (MAX_LOGS, MAX_LOGS));
        assert_eq!(round(&needs, 0), (100 - MAX_LOGS, 100));
        assert_eq!(round(&needs, 300), (0, 100));
        assert_eq!(round(&needs, 301), (MAX_LOGS, 100));
        needs.sampled.truncate(10);
        assert_eq!(round(&needs, 302).1, 10);
    }
}
