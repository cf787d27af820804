//! The trend of a volume or pool.

use std::fmt;

use super::PoolKey;
use crate::domain::{Key, PveStorage, Text, Time};

/// Something that can fill up.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Store {
    Claim(Key),
    /// A pool, with the name of its Proxmox VE installation if it has a known one.
    Pool(Text, PoolKey),
}

impl From<&PveStorage> for Store {
    fn from(storage: &PveStorage) -> Self {
        let pool = PoolKey::Proxmox {
            node: storage.node.clone(),
            storage: storage.name.clone(),
        };
        Self::Pool(storage.host.clone(), pool)
    }
}

impl fmt::Display for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Claim(key) => write!(f, "PVC {key}"),
            Self::Pool(_, PoolKey::Lvm { node, device_class }) => {
                write!(f, "LVM pool {device_class} on {node}")
            }
            Self::Pool(_, PoolKey::Proxmox { node, storage }) => {
                write!(f, "storage {storage} on {node}")
            }
        }
    }
}

/// What the samples of a volume or pool show. It does not depend on the current time.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Growth {
    pub outlook: Outlook,
    /// The first sample that the outlook rests on.
    pub since: Time,
    /// The newest sample.
    pub until: Time,
    /// The usual number of seconds between two samples.
    pub interval: f64,
    /// Used bytes at the newest sample.
    pub used: u64,
    /// The used bytes at which it is full.
    pub capacity: u64,
}

/// Whether and when a volume or pool will be full.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Outlook {
    Full,
    /// It fills at a steady rate.
    Filling {
        full_at: Time,
        bytes_per_day: f64,
    },
    /// Its use is level, shrinks, or grows too slowly to fill it within a year.
    NotFilling,
    /// The samples support no statement, for this reason.
    Unknown(&'static str),
}
