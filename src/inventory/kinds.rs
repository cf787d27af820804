//! Which kinds the inventory holds completely, and which it could not read.

use std::sync::Arc;

use super::{Inventory, SourceId};
use crate::domain::{Custom, Freshness, Kind, Text};

impl Inventory {
    /// Whether all objects of a kind are known, so that an absent one does not exist.
    pub(crate) fn is_listed(&self, kind: &str) -> bool {
        match Kind::parse(kind) {
            Some(kind) => self.freshness(kind).is_complete(),
            None => self.is_dump() && self.custom(kind).is_some_and(|table| !table.is_empty()),
        }
    }

    /// The kinds that the server has and that were not read, or only in part, each with the reason.
    pub(crate) fn unread_kinds(&self) -> Vec<(Text, String)> {
        let unread = |kind: &Kind| Some((kind.as_str().into(), self.why_unread(*kind)?));
        Kind::ALL.iter().filter_map(unread).collect()
    }

    /// The objects of all kinds that have no struct of their own.
    pub(crate) fn custom_objects(&self) -> impl Iterator<Item = &Arc<Custom>> {
        self.customs.values().flat_map(|table| table.iter())
    }

    fn is_dump(&self) -> bool {
        self.sources.contains_key(&SourceId::Dump)
    }

    fn why_unread(&self, kind: Kind) -> Option<String> {
        Some(match self.freshness(kind) {
            Freshness::Live(_) | Freshness::NotInstalled => return None,
            // a dump does not say which kinds its server had
            Freshness::NotConfigured if self.is_dump() => return None,
            Freshness::NotConfigured => "not watched: it may hold secrets".into(),
            Freshness::Waiting | Freshness::Loading(..) => "still loading".into(),
            Freshness::Forbidden(denial) => format!("forbidden: cannot list {}", denial.resource),
            Freshness::Partial(namespaces, _) => {
                format!("forbidden outside {}", namespaces.join(", "))
            }
            Freshness::Stale { why, .. } | Freshness::Unreachable { why, .. } => {
                format!("failed: {why}")
            }
        })
    }
}
