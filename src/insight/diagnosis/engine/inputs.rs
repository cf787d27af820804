//! Tracks the inputs of a diagnosis, so that its result can be cached until they change.

use std::{collections::BTreeSet, sync::Mutex};

use crate::{
    domain::{LogBook, ReadSet, Recorder, Text, Time},
    insight::diagnosis::{DiagnosisInput, Memo, engine::memo::locked, logs::mentions::Mentions},
    inventory::Inventory,
};

/// Maximum lifetime of a cached result, in seconds. Reading the size of a table is not recorded.
const MAX_LIFETIME: i64 = 300;
/// In a large cluster, it is longer by this many times the [`recompute_delay`].
const DELAYS_PER_LIFETIME: i64 = 3;
/// Minimum lifetime of a cached result that states an age, in seconds.
const MIN_LIFETIME: i64 = 10;
/// In a cluster with more pods than this, changes outside the subject's namespace are noticed after
/// a delay: one pod of the cluster's DNS would otherwise outdate hundreds of diagnoses.
const LARGE_CLUSTER_PODS: i64 = 1000;
/// That delay is one second for this many pods.
const PODS_PER_DELAY_SECOND: i64 = 50;

/// The inputs of one or several diagnoses.
#[derive(Clone, Debug)]
pub(crate) struct Inputs {
    pub reads: ReadSet,
    /// Seconds after which time alone may change the result.
    lifetime: i64,
    /// The hashes of the names that were looked up in the errors of all logs.
    mentions: BTreeSet<u64>,
}

impl Default for Inputs {
    fn default() -> Self {
        Self {
            reads: ReadSet::default(),
            lifetime: i64::MAX,
            mentions: BTreeSet::new(),
        }
    }
}

impl Inputs {
    /// Records that the result states an age.
    pub(crate) fn add_age(&mut self, age: i64) {
        self.lifetime = self.lifetime.min(age_lifetime(age));
    }

    /// Records that the result may change when an age reaches a threshold.
    pub(crate) fn add_threshold(&mut self, age: i64, threshold: i64) {
        if age < threshold {
            self.lifetime = self.lifetime.min(threshold.saturating_sub(age));
        }
    }

    pub(super) fn add_mention(&mut self, name: &str) {
        self.mentions.insert(Mentions::hash(name));
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.reads.add(&other.reads);
        self.lifetime = self.lifetime.min(other.lifetime);
        self.mentions.extend(&other.mentions);
    }

    pub(crate) fn is_cluster_wide(&self) -> bool {
        self.reads.cluster || self.reads.all_logs || !self.reads.kinds.is_empty()
    }

    /// Captures the current state of the inputs, for a subject in `namespace`.
    pub(crate) fn stamp(self, input: &DiagnosisInput<'_>, memo: &Memo, namespace: &Text) -> Stamp {
        Stamp {
            local: input.inventory.changes_in(namespace),
            logs: input.logs.version_for(&self.reads),
            remote: self.remote_version(input, memo, namespace),
            namespace: namespace.clone(),
            at: input.now,
            inputs: self,
        }
    }

    /// Returns the version of all that was read outside a namespace.
    fn remote_version(&self, input: &DiagnosisInput<'_>, memo: &Memo, own: &Text) -> u64 {
        let reads = &self.reads;
        let inventory = input.inventory;
        let others = reads.namespaces.iter().filter(|other| *other != own);
        let objects = u64::from(reads.cluster) * inventory.diagnosed_version()
            + u64::from(reads.usage) * inventory.amounts()
            + u64::from(reads.apps) * inventory.app_changes()
            + inventory.changes_of(|kind| reads.kinds.contains(&kind))
            + others.map(|other| inventory.changes_in(other)).sum::<u64>();
        let logs = u64::from(reads.all_logs) * input.logs.fingerprint();
        let names = self.mentions.iter();
        let mentions = names.map(|name| memo.mentions(input).version_of(*name));
        mentions.fold(objects.wrapping_add(logs), u64::wrapping_add)
    }
}

/// Runs diagnoses on clones of the inventory and the logs that record what is read from them. A
/// clone serves one diagnosis at a time, so there are as many as threads.
pub(crate) struct Recording<'a> {
    input: DiagnosisInput<'a>,
    idle: Mutex<Vec<(Inventory, LogBook, Recorder)>>,
}

impl<'a> Recording<'a> {
    pub(crate) fn new(input: &DiagnosisInput<'a>) -> Self {
        let idle = Mutex::default();
        Self {
            input: *input,
            idle,
        }
    }

    /// Adds what `diagnose` reads to the inputs that it returns.
    pub(crate) fn run<T>(
        &self,
        diagnose: impl FnOnce(&DiagnosisInput<'_>) -> (T, Inputs),
    ) -> (T, Inputs) {
        let idle = locked(&self.idle).pop();
        let (inventory, logs, recorder) = idle.unwrap_or_else(|| {
            let input = self.input;
            let on = Recorder::on();
            (
                input.inventory.recorded_by(&on),
                input.logs.recorded_by(&on),
                on,
            )
        });
        let input = DiagnosisInput {
            inventory: &inventory,
            logs: &logs,
            ..self.input
        };
        let ((result, mut inputs), mut reads) = recorder.capture(|| diagnose(&input));
        locked(&self.idle).push((inventory, logs, recorder));
        reads.add(&inputs.reads);
        inputs.reads = reads;
        (result, inputs)
    }
}

/// The state of the inputs when a result was computed.
#[derive(Debug)]
pub(crate) struct Stamp {
    inputs: Inputs,
    namespace: Text,
    local: u64,
    logs: u64,
    remote: u64,
    at: Time,
}

impl Stamp {
    /// When the result was computed.
    pub(crate) const fn time(&self) -> Time {
        self.at
    }

    /// Whether a log that was read, or was missing, has changed.
    pub(crate) fn has_new_logs(&self, input: &DiagnosisInput<'_>) -> bool {
        input.logs.version_for(&self.inputs.reads) != self.logs
    }

    /// Whether the cached result is still valid. `is_fault` is whether the result reports a fault.
    pub(crate) fn is_current(
        &self,
        input: &DiagnosisInput<'_>,
        memo: &Memo,
        is_fault: bool,
    ) -> bool {
        let age = input.now.duration_since(self.at).as_secs();
        let delay = recompute_delay(input.inventory);
        // A known fault always has recent timestamps, so it is delayed too.
        let shortest = if is_fault { delay } else { 0 };
        let longest = MAX_LIFETIME + DELAYS_PER_LIFETIME * delay;
        (0..self.inputs.lifetime.clamp(shortest, longest)).contains(&age)
            && input.inventory.changes_in(&self.namespace) == self.local
            && !self.has_new_logs(input)
            && (age < delay
                || self.inputs.remote_version(input, memo, &self.namespace) == self.remote)
    }
}

/// Whether a cluster is too large to diagnose all that changes in it at once.
pub(crate) fn is_large(inventory: &Inventory) -> bool {
    recompute_delay(inventory) > 0
}

/// Returns the seconds for which a result is kept despite changes in other
/// namespaces. A large cluster always changes somewhere.
pub(crate) fn recompute_delay(inventory: &Inventory) -> i64 {
    let pods = i64::try_from(inventory.pods.len()).unwrap_or(i64::MAX);
    if pods > LARGE_CLUSTER_PODS {
        (pods / PODS_PER_DELAY_SECOND).min(MAX_LIFETIME)
    } else {
        0
    }
}

/// Returns the seconds for which a stated age is accurate enough: a quarter of it.
fn age_lifetime(age: i64) -> i64 {
    (age / 4).max(MIN_LIFETIME)
}
