//! How far what is on the screen can be trusted.

use super::{Text, Time};

/// Freshness and rights of one kind of one source.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Freshness {
    /// Nothing heard yet.
    #[default]
    Waiting,
    /// The first list streams in: objects so far, and how many there will be where known.
    Loading(usize, Option<usize>),
    /// Followed live; heard of last at that time.
    Live(Time),
    /// No longer followed since then; the rows are kept.
    Stale {
        /// When it was last live.
        since: Time,
        /// Why.
        why: Text,
        /// When it is tried again.
        retry: Option<Time>,
    },
    /// May not be read.
    Forbidden(Denial),
    /// Readable in some namespaces only: those, and what is denied elsewhere.
    Partial(Vec<Text>, Denial),
    /// The server has no such kind.
    NotInstalled,
    /// Never reached.
    Unreachable {
        /// Why.
        why: Text,
        /// When it is tried again.
        retry: Option<Time>,
    },
    /// The configuration names no such source.
    NotConfigured,
}

/// What may not be read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Denial {
    /// Verb.
    pub verb: Text,
    /// Resource with its group, as `pods` or `applications.argoproj.io`.
    pub resource: Text,
    /// Namespace; empty means the whole cluster.
    pub namespace: Text,
}

impl Freshness {
    /// Whether there are rows to show, fresh or not.
    #[must_use]
    pub const fn has_rows(&self) -> bool {
        matches!(
            self,
            Self::Loading(..) | Self::Live(_) | Self::Stale { .. } | Self::Partial(..)
        )
    }

    /// Whether an absent object is known to be absent (and not merely not seen).
    #[must_use]
    pub const fn is_complete(&self) -> bool {
        matches!(self, Self::Live(_))
    }
}
