//! The figures of the capacity review: one value a day, and the peaks of containers.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    str::FromStr,
};

use super::{ContainerKey, PoolKey, Store};
use crate::domain::{Compute, Text, Time};

/// The number of days that the review looks back.
pub(crate) const REVIEW_DAYS: i64 = 90;
pub(crate) const SECONDS_PER_DAY: i64 = 86_400;

/// A day in UTC. As text, it is its date.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Day(i64);

impl Day {
    pub(crate) fn of(time: Time) -> Self {
        Self(time.as_second().div_euclid(SECONDS_PER_DAY))
    }

    pub(crate) const fn plus(self, days: i64) -> Self {
        Self(self.0 + days)
    }
}

impl fmt::Display for Day {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let start = Time::from_second(self.0 * SECONDS_PER_DAY).unwrap_or(Time::MAX);
        write!(f, "{}", start.strftime("%Y-%m-%d"))
    }
}

impl FromStr for Day {
    type Err = <Time as FromStr>::Err;

    fn from_str(date: &str) -> Result<Self, Self::Err> {
        format!("{date}T00:00:00Z").parse().map(Self::of)
    }
}

/// The pods whose requests are added up.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RequestScope {
    Cluster,
    Node(Text),
    Namespace(Text),
}

/// A figure that is followed from day to day, in cores or bytes. As text, it is its stored name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Measure {
    /// The requests of the main containers of the pods that have a node and have not finished. That
    /// is what kube-state-metrics reports. The scheduler also counts init containers and overhead.
    Requested(RequestScope, Compute),
    /// The size of the bound volumes of a StorageClass.
    Provisioned(Text),
    Used(Store),
}

impl fmt::Display for Measure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Requested(scope, resource) => {
                let resource = resource.as_str();
                match scope {
                    RequestScope::Cluster => write!(f, "cluster/{resource}"),
                    RequestScope::Node(name) => write!(f, "node/{name}/{resource}"),
                    RequestScope::Namespace(name) => write!(f, "namespace/{name}/{resource}"),
                }
            }
            Self::Provisioned(class) => write!(f, "class/{class}"),
            Self::Used(Store::Claim(key)) => write!(f, "pvc/{key}"),
            Self::Used(Store::Pool(_, PoolKey::Lvm { node, device_class })) => {
                write!(f, "lvm/{node}/{device_class}")
            }
            Self::Used(Store::Pool(host, PoolKey::Proxmox { node, storage })) => {
                write!(f, "proxmox/{host}/{node}/{storage}")
            }
        }
    }
}

/// The values of each day, by the name of their [`Measure`].
pub(crate) type DailySamples = BTreeMap<Day, BTreeMap<String, f64>>;

/// What Prometheus has of each measure. Its pools name no Proxmox VE installation.
pub(crate) type DailySeries = BTreeMap<Measure, BTreeMap<Day, f64>>;

/// The highest use of a resource, in cores or bytes.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct PeakUse {
    pub value: f64,
    /// The days on which the periods of 24 hours end that have samples.
    pub days: BTreeSet<Day>,
}

impl PeakUse {
    pub(crate) fn add(&mut self, value: f64, days: impl IntoIterator<Item = Day>) {
        self.value = self.value.max(value);
        self.days.extend(days);
    }

    /// Returns the number of days that it rests on. The oldest period is not whole.
    pub(crate) fn whole_days(&self) -> usize {
        self.days.len().saturating_sub(1)
    }
}

/// The peaks of one resource, for present and former pods.
pub(crate) type PodPeaks = BTreeMap<ContainerKey, PeakUse>;
