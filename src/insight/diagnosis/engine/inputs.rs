//! Tracks the inputs of a diagnosis, so that its result can be cached until they change.

use std::collections::BTreeSet;

use crate::{
    domain::{Text, Time},
    insight::diagnosis::DiagnosisInput,
    inventory::Inventory,
};

/// Maximum lifetime of a cached result, in seconds. A rule may have searched for an object that did
/// not exist yet.
const MAX_LIFETIME: i64 = 300;
/// Minimum lifetime of a cached result that states an age, in seconds.
const MIN_LIFETIME: i64 = 10;
/// In a cluster with more pods than this, changes outside the namespaces that a diagnosis read are
/// noticed after a delay.
const LARGE_CLUSTER_PODS: i64 = 1000;
/// That delay is one second for this many pods.
const PODS_PER_DELAY_SECOND: i64 = 50;

/// The inputs of one or several diagnoses.
#[derive(Clone, Debug)]
pub(crate) struct Inputs {
    namespaces: BTreeSet<Text>,
    /// Whether cluster-wide objects or usage data were read.
    cluster: bool,
    /// Seconds after which time alone may change the result.
    lifetime: i64,
    /// Seconds after which the description of a fault, such as "Pending for 2m", is out of date.
    description_lifetime: i64,
}

impl Default for Inputs {
    fn default() -> Self {
        Self {
            namespaces: BTreeSet::new(),
            cluster: false,
            lifetime: MAX_LIFETIME,
            description_lifetime: MAX_LIFETIME,
        }
    }
}

impl Inputs {
    pub(crate) fn add_namespace(&mut self, namespace: &str) {
        if !self.namespaces.contains(namespace) {
            self.namespaces.insert(namespace.into());
        }
    }

    pub(crate) const fn add_cluster(&mut self) {
        self.cluster = true;
    }

    /// Records that the result states an age.
    pub(crate) fn add_age(&mut self, age: i64) {
        self.lifetime = self.lifetime.min(age_lifetime(age));
    }

    /// Records that the result may change when an age reaches a threshold.
    pub(crate) fn add_threshold(&mut self, age: i64, threshold: i64) {
        if age < threshold {
            self.lifetime = self.lifetime.min(threshold.saturating_sub(age));
        }
        self.description_lifetime = self.description_lifetime.min(age_lifetime(age));
    }

    pub(crate) fn add(&mut self, other: &Self) {
        other
            .namespaces
            .iter()
            .for_each(|namespace| self.add_namespace(namespace));
        self.cluster |= other.cluster;
        self.lifetime = self.lifetime.min(other.lifetime);
        self.description_lifetime = self.description_lifetime.min(other.description_lifetime);
    }

    pub(crate) const fn is_cluster_wide(&self) -> bool {
        self.cluster
    }

    /// Captures the current state of the inputs.
    pub(crate) fn stamp(self, case: &DiagnosisInput<'_>) -> Stamp {
        Stamp {
            local: self.local_version(case),
            cluster: cluster_version(case),
            at: case.now,
            inputs: self,
        }
    }

    fn local_version(&self, case: &DiagnosisInput<'_>) -> u64 {
        let version_of = |namespace: &Text| {
            case.inventory
                .changes_in(namespace)
                .wrapping_add(case.logs.fingerprint_of(namespace))
        };
        self.namespaces
            .iter()
            .map(version_of)
            .fold(0, u64::wrapping_add)
    }
}

/// The state of the inputs when a result was computed.
#[derive(Debug)]
pub(crate) struct Stamp {
    inputs: Inputs,
    local: u64,
    cluster: u64,
    at: Time,
}

impl Stamp {
    /// Whether the cached result is still valid. `is_fault` is whether the result reports a fault.
    pub(crate) fn is_current(&self, case: &DiagnosisInput<'_>, is_fault: bool) -> bool {
        let age = case.now.duration_since(self.at).as_secs();
        let delay = recompute_delay(case.inventory);
        // A known fault always has recent timestamps, so it is delayed too.
        let mut lifetime = self.inputs.lifetime;
        if is_fault {
            lifetime = lifetime.min(self.inputs.description_lifetime).max(delay);
        }
        let cluster_changed =
            self.inputs.cluster && age >= delay && cluster_version(case) != self.cluster;
        (0..lifetime).contains(&age)
            && !cluster_changed
            && self.inputs.local_version(case) == self.local
    }
}

/// Returns the seconds for which a result that depends on the whole cluster is kept despite
/// changes. A large cluster always changes somewhere.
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

fn cluster_version(case: &DiagnosisInput<'_>) -> u64 {
    case.inventory
        .version_without_repeats()
        .wrapping_add(case.logs.fingerprint())
}
