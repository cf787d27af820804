//! Keeps the console's scans of a large cluster to a share of one core.
//!
//! Unused time is saved up, so a single fault does not wait. When many objects fail, each scan gets a
//! slice of time, and leaves the rest for the next.

use std::{
    sync::{
        OnceLock,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    time::Duration,
};

/// The share of a core. Watching and drawing take up to twice as much in a busy cluster.
const SHARE: f64 = 0.025;
/// Maximum number of seconds that are saved up.
const MAX_SAVED: f64 = 0.3;
/// A scan waits until it has this many seconds. With less, it would spend most of them on grouping.
const MIN_SLICE: f64 = 0.08;
/// A scan is followed by a pause of this many times its duration, so that changes are handled together.
const BATCH_FACTOR: u32 = 200;
/// Maximum of that pause.
const MAX_BATCH: Duration = Duration::from_secs(3);

/// The account of the scans' CPU time.
#[derive(Debug, Default)]
pub(crate) struct CpuShare {
    /// The seconds that were spent and have not been earned back.
    spent: f64,
}

impl CpuShare {
    /// Credits the share of the time that has passed.
    pub(crate) fn earn(&mut self, elapsed: Duration) {
        self.spent = (self.spent - elapsed.as_secs_f64() * SHARE).max(0.0);
    }

    pub(crate) fn spend(&mut self, cpu_time: Duration) {
        self.spent += cpu_time.as_secs_f64();
    }

    pub(crate) fn available(&self) -> Duration {
        Duration::from_secs_f64((MAX_SAVED - self.spent).max(0.0))
    }

    /// Returns the time until the next scan, after one that took this long.
    pub(crate) fn pause_after(&self, took: Duration) -> Duration {
        let missing = (self.spent + MIN_SLICE - MAX_SAVED).max(0.0);
        let batch = took.saturating_mul(BATCH_FACTOR).min(MAX_BATCH);
        batch.max(Duration::from_secs_f64(missing / SHARE))
    }
}

/// The sorts of work in a slice, in their order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Turn {
    /// Diagnoses whose logs have arrived.
    Logs,
    /// Results whose inputs have changed otherwise.
    Old,
    /// Objects without a diagnosis, the most severe and then the newest first. Half of a slice is
    /// reserved for them.
    New,
}

/// The time that one scan has for diagnoses.
pub(crate) struct Slice {
    length: Duration,
    clock: Box<dyn Fn() -> Duration + Send + Sync>,
    /// The reading of the clock before the first diagnosis.
    start: OnceLock<Duration>,
    has_refused: AtomicBool,
}

impl Slice {
    pub(crate) fn new(
        length: Duration,
        clock: impl Fn() -> Duration + Send + Sync + 'static,
    ) -> Self {
        Self {
            length,
            clock: Box::new(clock),
            start: OnceLock::new(),
            has_refused: AtomicBool::new(false),
        }
    }

    /// Whether more work of a sort may start.
    pub(super) fn allows(&self, turn: Turn) -> bool {
        let now = (self.clock)();
        let used = now.saturating_sub(*self.start.get_or_init(|| now));
        let is_allowed = match turn {
            Turn::Logs | Turn::Old => used < self.length / 2,
            Turn::New => used < self.length,
        };
        self.has_refused.fetch_or(!is_allowed, Relaxed);
        is_allowed
    }

    /// Whether any work was left for a later scan.
    pub(super) fn has_refused(&self) -> bool {
        self.has_refused.load(Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicU64;

    use jiff::SignedDuration;

    use super::*;
    use crate::{
        domain::{
            Condition, ConditionData, ConditionStatus, Key, LogBook, Object, ObjectRef, Pod,
            Profile, Time,
        },
        insight::{
            diagnosis::{
                DiagnosisInput, Inputs, Memo, Runbooks, bundled_runbooks, recompute_delay,
            },
            incidents::{Cache, Scan},
        },
        inventory::Inventory,
    };

    const NAMESPACES: usize = 30;
    const PODS_EACH: usize = 40;
    const PODS: usize = NAMESPACES * PODS_EACH;

    /// A large cluster of pods that have no owner, so that each is diagnosed by itself.
    struct Cluster {
        inventory: Inventory,
        runbooks: Runbooks,
        cache: Cache,
        now: Time,
    }

    fn pod(namespace: usize, number: usize, phase: &str) -> Pod {
        let mut pod = Pod {
            node: Some("node1".into()),
            phase: phase.into(),
            ..Pod::default()
        };
        if phase == "Running" {
            let ready = ConditionData {
                kind: "Ready".into(),
                status: ConditionStatus::True,
                ..ConditionData::default()
            };
            pod.conditions.push(Condition {
                said: ready.into(),
                since: Default::default(),
            });
        }
        pod.meta.key = Key::new(&format!("team-{namespace}"), &format!("pod{number}"));
        pod
    }

    impl Cluster {
        /// Returns it after its first scan.
        fn new() -> Self {
            let mut cluster = Self {
                inventory: Inventory::new(),
                runbooks: Runbooks::new(bundled_runbooks().unwrap()),
                cache: Cache::continuous(),
                now: Time::UNIX_EPOCH,
            };
            for number in 0..PODS {
                cluster.put(pod(number % NAMESPACES, number, "Running"));
            }
            assert_eq!(cluster.scan(None, &[]).1, PODS);
            cluster
        }

        fn put(&mut self, pod: Pod) {
            self.inventory.put(Object::Pod(pod.into()));
        }

        /// Updates one pod in every namespace, without a symptom.
        fn churn(&mut self) {
            (0..NAMESPACES).for_each(|number| self.put(pod(number, number, "Running")));
        }

        /// Scans with time for this many objects or namespaces. Returns the scan and the number of
        /// diagnoses.
        fn scan(&mut self, steps: Option<u64>, also: &[ObjectRef]) -> (Scan, usize) {
            self.now += SignedDuration::from_secs(1);
            let readings = AtomicU64::new(0);
            let clock = move || Duration::from_millis(readings.fetch_add(1, Relaxed));
            let slice = steps.map(|steps| Slice::new(Duration::from_millis(steps), clock));
            let mut cache = std::mem::take(&mut self.cache);
            let before = cache.computed;
            let scan = self.with_case(|input| cache.scan_within(input, also, slice));
            self.cache = cache;
            (scan, self.cache.computed - before)
        }

        fn with_case<T>(&self, read: impl FnOnce(&DiagnosisInput<'_>) -> T) -> T {
            read(&DiagnosisInput {
                inventory: &self.inventory,
                logs: &LogBook::new(),
                runbooks: &self.runbooks,
                profile: &Profile::default(),
                now: self.now,
            })
        }
    }

    #[test]
    fn scans_that_always_have_work_keep_to_their_share() {
        for overhead in [1, 40, 2000].map(Duration::from_millis) {
            let mut share = CpuShare::default();
            let mut busy = Duration::ZERO;
            let mut elapsed = Duration::ZERO;
            for _ in 0..200 {
                let took = share.available() + overhead;
                share.spend(took);
                let pause = share.pause_after(took);
                share.earn(pause);
                (busy, elapsed) = (busy + took, elapsed + pause);
            }
            let used = busy.div_duration_f64(elapsed);
            assert!((used - SHARE).abs() < 0.001, "{used}");
        }
    }

    #[test]
    fn changed_namespaces_take_turns() {
        let mut cluster = Cluster::new();
        cluster.churn();
        for turn in 1..=10 {
            let (scan, computed) = cluster.scan(Some(6), &[]);
            assert_eq!((scan.is_behind, computed), (turn < 10, 3 * PODS_EACH));
        }
        assert_eq!(cluster.scan(Some(6), &[]).1, 0);
    }

    #[test]
    fn a_change_in_another_namespace_that_was_read_waits() {
        let mut cluster = Cluster::new();
        let mut inputs = Inputs::default();
        let memo = Memo::default();
        let start = cluster.now;
        inputs.reads.add_namespace("team-1");
        let stamps = ["team-0", "team-1"]
            .map(|own| cluster.with_case(|input| inputs.clone().stamp(input, &memo, &own.into())));
        cluster.put(pod(1, 1, "Failed"));
        let delay = recompute_delay(&cluster.inventory);
        let mut current_after = |seconds| {
            cluster.now = start + SignedDuration::from_secs(seconds);
            cluster.with_case(|input| {
                stamps
                    .each_ref()
                    .map(|stamp| stamp.is_current(input, &memo, false))
            })
        };
        assert_eq!(current_after(delay - 1), [true, false]);
        assert_eq!(current_after(delay), [false, false]);
    }

    #[test]
    fn a_changed_symptom_and_an_object_on_screen_do_not_wait() {
        let mut cluster = Cluster::new();
        cluster.churn();
        let failed = pod(7, 7, "Failed");
        let subject = failed.reference();
        cluster.put(failed);
        let (scan, computed) = cluster.scan(Some(4), &[]);
        assert!(scan.is_behind && scan.diagnoses[&subject].fault);
        assert_eq!(computed, 2 * PODS_EACH + 1);
        cluster.put(pod(7, 7, "Running"));
        assert!(cluster.scan(Some(0), &[]).0.incidents.is_empty());
        let (scan, computed) = cluster.scan(Some(0), std::slice::from_ref(&subject));
        assert_eq!((scan.diagnoses[&subject].is_brief, computed), (false, 1));
    }

    #[test]
    fn severe_symptoms_come_first_and_are_listed_while_they_wait() {
        let mut cluster = Cluster::new();
        for number in 0..10 {
            cluster.put(pod(
                0,
                number * NAMESPACES,
                if number < 5 { "Pending" } else { "Failed" },
            ));
        }
        let (scan, _) = cluster.scan(Some(3), &[]);
        assert_eq!((scan.undiagnosed, scan.incidents.len()), (8, 5));
        let waiting = scan
            .incidents
            .iter()
            .filter(|one| one.title.ends_with("Failed (not diagnosed yet)"));
        assert_eq!(waiting.count(), 3);
        let (scan, _) = cluster.scan(Some(100), &[]);
        assert_eq!(
            (scan.undiagnosed, scan.is_behind, scan.incidents.len()),
            (0, false, 10)
        );
    }

    #[test]
    fn a_cause_is_worded_once_and_only_when_it_is_shown() {
        let mut cluster = Cluster::new();
        let [shown, other] = [1, 2].map(|number| {
            let failed = pod(number, number, "Failed");
            cluster.put(failed.clone());
            failed.reference()
        });
        for expected in [1, 0] {
            let (mut scan, _) = cluster.scan(None, &[]);
            let mut cache = std::mem::take(&mut cluster.cache);
            let before = cache.computed;
            cluster
                .with_case(|input| cache.describe(input, &mut scan, std::slice::from_ref(&shown)));
            assert_eq!(cache.computed - before, expected);
            cluster.cache = cache;
            let has_steps = |object| !scan.diagnoses[object].causes[0].fix.steps.is_empty();
            assert!(has_steps(&shown) && !has_steps(&other));
        }
    }
}
