//! Tracks the kinds that could not be read and the rules that cannot be evaluated without them.

use std::collections::BTreeMap;

use super::{
    Catalogue, Extras, Place, Unjudged,
    read_failure::{ReadGap, Reliable},
};
use crate::{
    domain::{CompactSort, Denial, Freshness, Kind, Text},
    inventory::{Inventory, SourceId},
};

/// The kinds that rules check. Without them there can be no findings.
const SUBJECTS: [Kind; 14] = [
    Kind::Deployment,
    Kind::StatefulSet,
    Kind::DaemonSet,
    Kind::Job,
    Kind::CronJob,
    Kind::Pod,
    Kind::Namespace,
    Kind::Claim,
    Kind::Volume,
    Kind::Ingress,
    Kind::Service,
    Kind::Vm,
    Kind::App,
    Kind::ConfigMap,
];

/// The read failures of one policy check.
pub(super) struct ReadGaps {
    /// The read failures that affect each rule, by rule id.
    by_rule: BTreeMap<Text, Vec<ReadGap>>,
    /// Reasons for other read failures: of the kinds that rules check, and of kinds that no rule
    /// lists in `reads`.
    other_reasons: Vec<String>,
    /// Kinds that a dump does not contain.
    pub absent: Vec<Text>,
}

impl ReadGaps {
    pub(super) fn of(inventory: &Inventory, extras: &Extras, catalogue: &Catalogue) -> Self {
        let is_dump = inventory.sources.contains_key(&SourceId::Dump);
        let mut absent = Vec::new();
        let mut lacking: BTreeMap<Text, Vec<ReadGap>> = BTreeMap::new();
        for (id, rule) in catalogue.iter() {
            for name in &rule.reads {
                let kind = Kind::parse(name);
                let freshness = kind.map(|kind| inventory.freshness(kind));
                let is_paste = inventory.has_descriptions();
                if is_dump && !is_paste && freshness == Some(&Freshness::NotConfigured) {
                    absent.push(name.clone());
                }
                let gap = extras.gaps.get(name).cloned();
                if let Some(gap) = gap.or_else(|| read_gap(inventory, kind?)) {
                    lacking.entry(id.clone()).or_default().push(gap);
                }
            }
        }
        absent.compact_sort();
        absent.dedup();
        let subjects = SUBJECTS.into_iter();
        let subjects = subjects.filter_map(|kind| Some(read_gap(inventory, kind)?.reason));
        let is_read = |kind: &Text| catalogue.iter().any(|(_, rule)| rule.reads.contains(kind));
        let others = extras.gaps.iter().filter(|(kind, _)| !is_read(kind));
        Self {
            by_rule: lacking,
            other_reasons: subjects
                .chain(others.map(|(_, gap)| gap.reason.clone()))
                .collect(),
            absent,
        }
    }

    /// Whether enough could be read for a finding to be reliable.
    pub(super) fn is_reliable(&self, id: &str, object: &Place) -> bool {
        let namespace = if &*object.kind == Kind::Namespace.as_str() {
            &object.name
        } else {
            &object.namespace
        };
        let unread = self.by_rule.get(id).into_iter().flatten();
        unread.into_iter().all(|gap| gap.spares(namespace))
    }

    /// Returns the rules that could not be evaluated, grouped by reason. Disabled rules are
    /// omitted.
    pub(super) fn not_checked(&self, off: &[String]) -> Vec<Unjudged> {
        let mut reasons: BTreeMap<&str, Vec<Text>> = BTreeMap::new();
        for reason in &self.other_reasons {
            reasons.entry(reason).or_default();
        }
        for (id, unread) in &self.by_rule {
            if !off.iter().any(|name| **name == **id) {
                for gap in unread {
                    reasons.entry(&gap.reason).or_default().push(id.clone());
                }
            }
        }
        let reasons = reasons.into_iter();
        reasons
            .map(|(reason, rules)| Unjudged {
                why: reason.into(),
                rules,
            })
            .collect()
    }
}

pub(super) fn read_gap(inventory: &Inventory, kind: Kind) -> Option<ReadGap> {
    let denied = |denial: &Denial| format!("forbidden: cannot {} {}", denial.verb, denial.resource);
    let whole_kind = |reason: String| {
        Some(ReadGap {
            reason,
            reliable: Reliable::Nothing,
        })
    };
    match inventory.freshness(kind) {
        Freshness::Forbidden(denial) => whole_kind(denied(denial)),
        Freshness::Partial(namespaces, denial) => Some(ReadGap {
            reason: format!("{} outside {}", denied(denial), namespaces.join(", ")),
            reliable: Reliable::In(namespaces.clone()),
        }),
        Freshness::Unreachable { why: reason, .. } => {
            whole_kind(format!("{}: {reason}", kind.plural_group()))
        }
        Freshness::Waiting | Freshness::Loading(..) => {
            whole_kind(format!("{}: timed out", kind.plural_group()))
        }
        Freshness::Live(_)
        | Freshness::Stale { .. }
        | Freshness::NotInstalled
        | Freshness::NotConfigured => None,
    }
}
