//! Freshness of the displayed data.

use super::{Text, Time};

/// Freshness and access state of one kind from one source.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Freshness {
    /// Nothing has been received yet.
    #[default]
    Waiting,
    /// The initial list is loading. Holds the number of objects so far and the total, if known.
    Loading(usize, Option<usize>),
    /// Watched live. Holds the time of the last contact.
    Live(Time),
    /// No longer watched; the cached rows are kept.
    Stale {
        /// When it was last live.
        since: Time,
        /// The reason.
        why: Text,
        /// Time of the next retry.
        retry: Option<Time>,
    },
    /// Reading is forbidden.
    Forbidden(Denial),
    /// Readable in some namespaces only. Holds those namespaces and the permission missing
    /// elsewhere.
    Partial(Vec<Text>, Denial),
    /// The server has no such kind.
    NotInstalled,
    /// The server has never been reached.
    Unreachable {
        /// The reason.
        why: Text,
        /// Time of the next retry.
        retry: Option<Time>,
    },
    /// The source is not configured.
    NotConfigured,
}

/// A missing read permission.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Denial {
    /// RBAC verb.
    pub verb: Text,
    /// Resource with its group, such as `pods` or `applications.argoproj.io`.
    pub resource: Text,
    /// Namespace; empty means the whole cluster.
    pub namespace: Text,
}

impl Freshness {
    /// Whether there are rows to show, fresh or not.
    pub const fn has_rows(&self) -> bool {
        matches!(
            self,
            Self::Loading(..) | Self::Live(_) | Self::Stale { .. } | Self::Partial(..)
        )
    }

    /// Whether the data is complete, so that an object missing from it is known not to exist.
    pub const fn is_complete(&self) -> bool {
        matches!(self, Self::Live(_))
    }
}
