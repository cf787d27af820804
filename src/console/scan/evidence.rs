//! The logs and details that the console's scans have read, and when each is read again.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

use crate::{
    domain::{CompactSort, ContainerState, LogBook, LogKey, LogSize, Time},
    insight::diagnosis::Reads,
    inventory::{DetailKey, Details, Inventory},
    runtime::fetcher::{Answers, Batch},
};

/// Time after which the log of a running container, or a log that could not be read, is fetched
/// again. With many cached logs it is longer, so that on average one is fetched per [`LOG_PACE`].
/// What a diagnosis on screen needs is always fetched this often.
const TTL: Duration = Duration::from_secs(30);
const LOG_PACE: Duration = Duration::from_secs(4);
/// On average, one log of a ready pod is fetched again in this time, however many there are.
const SAMPLE_PACE: Duration = Duration::from_secs(3);
/// Time after which a detail that is not on screen is fetched again, or dropped if no incident
/// needs it.
const DETAIL_TTL: Duration = Duration::from_secs(300);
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
    detail_reads: BTreeMap<DetailKey, Instant>,
}

/// When and how a log was fetched.
struct LogRead {
    at: Instant,
    size: LogSize,
    /// The restart count of its container at that time.
    restarts: i32,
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
            details: self.next_details(needs, now),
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
        let short = |key: &LogKey| match sampled.contains(key) {
            true => LogSize::Sample,
            false => LogSize::Tail,
        };
        let mut outdated = Vec::new();
        self.log_reads.retain(|key, read| {
            let (age, size) = (now.duration_since(read.at), on_screen.get(key).copied());
            // A long log is kept only while it is on screen.
            let is_long = read.size > LogSize::Sample && age > TTL;
            // A sample does not show why its pod has failed since.
            let is_stale = read.size == LogSize::Sample && !sampled.contains(key);
            let is_left = size.is_none() && (is_long || is_stale);
            let pod = inventory.pods.find(&key.namespace, &key.pod);
            let Some(pod) = pod.filter(|_| !is_left) else {
                self.logs.forget(key);
                return false;
            };
            let status = pod.status_of(&key.container);
            let grows = !key.previous
                && status.is_some_and(|status| matches!(status.state, ContainerState::Running(_)));
            let restarted = status.is_some_and(|status| status.restarts != read.restarts);
            let failed = !matches!(self.logs.at(key), Some(Ok(_)));
            let ttl = match size {
                Some(_) => TTL,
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

    fn next_details(&mut self, needs: &Needs, now: Instant) -> Vec<DetailKey> {
        let worst = needs.worst.details.iter().map(|key| (key, DETAIL_TTL));
        let on_screen = needs.on_screen.details.iter().map(|key| (key, TTL));
        let ttls: BTreeMap<&DetailKey, Duration> = worst.chain(on_screen).collect();
        self.detail_reads.retain(|key, at| {
            let is_kept = ttls.contains_key(key) || now.duration_since(*at) <= DETAIL_TTL;
            if !is_kept {
                self.details.forget(key);
            }
            is_kept
        });
        let mut due = Vec::new();
        for (key, ttl) in ttls {
            if self
                .detail_reads
                .get(key)
                .is_none_or(|at| now.duration_since(*at) > ttl)
            {
                self.detail_reads.insert(key.clone(), now);
                due.push(key.clone());
            }
        }
        due
    }

    /// Stores what was fetched. If a log cannot be read now, its earlier copy is kept.
    pub(super) fn store(
        &mut self,
        inventory: &Inventory,
        answers: Answers,
        now: Instant,
        clock: Time,
    ) {
        for (key, size, log) in answers.logs {
            if log.is_ok() || !matches!(self.logs.at(&key), Some(Ok(_))) {
                self.logs.put_log(key.clone(), log);
                self.logs.mark_read(key.clone(), clock);
            }
            let pod = inventory.pods.find(&key.namespace, &key.pod);
            let status = pod.and_then(|pod| pod.status_of(&key.container));
            let restarts = status.map_or(0, |status| status.restarts);
            self.log_reads.insert(
                key,
                LogRead {
                    at: now,
                    size,
                    restarts,
                },
            );
        }
        for (key, answer) in answers.details {
            self.details.put(key, answer);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::{Key, Log, Lookup, Object, Pod};

    #[test]
    fn a_log_is_read_whole_on_screen_and_dropped_afterwards() {
        let (mut inventory, mut pod) = (Inventory::new(), Pod::default());
        pod.meta.key = Key::new("shop", "web");
        let log = LogKey::of(&pod.meta.key, &"app".into(), false);
        let config = DetailKey::ConfigMap(pod.meta.key.clone());
        inventory.put(Object::Pod(pod.into()));
        let (mut evidence, start) = (EvidenceCache::default(), Instant::now());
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
        assert_eq!(round(&idle, 60), ((vec![], 0), 2));
        assert_eq!(round(&looking, 61), ((vec![LogSize::Whole], 1), 2));
        assert_eq!(round(&looking, 62), ((vec![], 0), 2));
        assert_eq!(round(&Needs::default(), 400), ((vec![], 0), 0));
    }

    #[test]
    fn the_logs_of_ready_pods_are_read_at_a_fixed_rate_and_dropped_when_a_pod_fails() {
        let (mut inventory, mut needs) = (Inventory::new(), Needs::default());
        for number in 0..100 {
            let mut pod = Pod::default();
            pod.meta.key = Key::new("shop", &format!("web{number}"));
            let log = LogKey::of(&pod.meta.key, &"app".into(), false);
            needs.sampled.push(log);
            inventory.put(Object::Pod(pod.into()));
        }
        let (mut evidence, start) = (EvidenceCache::default(), Instant::now());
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
