//! The reads that a snapshot still waits for, and how long it waits for each.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use tokio::time::Instant;

use crate::{
    context::Ctx,
    domain::{CompactSort, join_truncated},
    inventory::{Backend, Inventory, Part, ReadStage, SourceId, Unanswered},
};

/// Maximum number of parts that are named for one source.
const MAX_NAMES: usize = 2;

/// How long a source may make no progress. A request that gets no response fails by itself after
/// the request time-out; these limits end the waits that no client ends.
pub(super) struct Limits {
    /// For several requests in a row that report only their joint result, as a login does.
    pub sequence: Duration,
    /// For a list, which is asked for again if the server cannot stream it.
    list: Duration,
    /// For the retries of a failed list. HTTP 429 asks for them.
    retries: Duration,
    /// For volume usage. The kubelet of a node that is down must not delay the diagnosis of that.
    pub kubelets: Duration,
}

impl Limits {
    pub(super) fn of(request_timeout: Duration) -> Self {
        Self {
            sequence: request_timeout * 6,
            list: request_timeout * 2,
            retries: request_timeout / 10,
            kubelets: request_timeout / 6,
        }
    }
}

/// A read that has neither succeeded nor finally failed.
pub(super) struct Awaited {
    source: String,
    /// Empty for the whole source.
    part: String,
    /// A number that changes as data arrives.
    mark: usize,
    limit: Duration,
}

impl Awaited {
    fn new(source: impl ToString, part: &str, limit: Duration) -> Self {
        Self {
            source: source.to_string(),
            part: part.to_owned(),
            mark: 0,
            limit,
        }
    }

    fn of(entry: &Unanswered, limits: &Limits) -> Option<Self> {
        let (mark, limit) = match (entry.stage, &entry.backend, &entry.part) {
            (ReadStage::Failed, ..) => return None,
            (ReadStage::Retrying, ..) => (0, limits.retries),
            (ReadStage::Pending(mark), Backend::Kubernetes, _)
            | (ReadStage::Pending(mark), Backend::Argo(_), Part::Details) => (mark, limits.list),
            (ReadStage::Pending(mark), ..) => (mark, limits.sequence),
        };
        let part = match entry.part {
            Part::All => String::new(),
            Part::Kind(_) => entry.name(),
            Part::Details => "details".into(),
        };
        Some(Self {
            mark,
            ..Self::new(&entry.backend, &part, limit)
        })
    }
}

/// Returns what is worth waiting for: the open entries of the record, and the data that no answer
/// depends on.
pub(super) fn list(inventory: &Inventory, ctx: &Ctx, limits: &Limits) -> Vec<Awaited> {
    let record = inventory.read_record();
    let entries = record.unanswered.iter();
    let mut all: Vec<Awaited> = entries
        .filter_map(|entry| Awaited::of(entry, limits))
        .collect();
    if !record.is_cluster_unavailable() {
        let mut add = |part, limit| all.push(Awaited::new(Backend::Kubernetes, part, limit));
        if inventory.has_discovered_kinds() && inventory.identity.server.is_empty() {
            add("the user's name", limits.list);
        }
        for id in usage_sources(inventory, ctx) {
            match id {
                SourceId::Kubelets => add("volume usage", limits.kubelets),
                _ => add("metrics", limits.list),
            }
        }
    }
    if !ctx.config.probe.is_empty() && inventory.probes.is_empty() {
        all.push(Awaited::new("probes", "", limits.list));
    }
    all
}

/// Returns the sources of usage that were started and have reported nothing.
pub(super) fn usage_sources(inventory: &Inventory, ctx: &Ctx) -> Vec<SourceId> {
    // the metrics source reports its state even if it is disabled
    let mut all = vec![SourceId::Metrics];
    all.extend((!ctx.config.kube.no_kubelet_stats).then_some(SourceId::Kubelets));
    // nothing else is asked of a cluster before its first discovery has succeeded
    all.retain(|id| inventory.has_discovered_kinds() && !inventory.sources.contains_key(id));
    all
}

/// Names what is awaited: `Kubernetes (pods, jobs and 3 more), Proxmox VE home`.
pub(super) fn describe(awaited: &[Awaited], with_monitoring: bool) -> String {
    let of_source = |reads: &[Awaited]| {
        let parts = reads.iter().map(|read| read.part.as_str());
        let parts: Vec<&str> = parts.filter(|part| !part.is_empty()).collect();
        let source = reads.first().map_or("", |read| &read.source);
        if parts.is_empty() {
            source.to_owned()
        } else {
            format!("{source} ({})", join_truncated(&parts, MAX_NAMES))
        }
    };
    let sources = awaited.chunk_by(|a, b| a.source == b.source);
    let mut names: Vec<String> = sources.map(of_source).collect();
    names.extend(with_monitoring.then(|| "Prometheus and Alertmanager".to_owned()));
    names.join(", ")
}

/// A source and one of its parts.
type ReadName = (String, String);

/// When each source last made progress. Reaching a state for the second time is none, so a read
/// that fails again and again is given up.
#[derive(Default)]
pub(super) struct SourceActivity {
    at: BTreeMap<String, Instant>,
    /// The range of the marks of each read.
    marks: BTreeMap<ReadName, (usize, usize)>,
    finished: BTreeSet<ReadName>,
}

impl SourceActivity {
    /// Notes the progress, and removes the reads that are past their limit. Returns when the first
    /// of the others will be.
    pub(super) fn deadline(&mut self, awaited: &mut Vec<Awaited>, now: Instant) -> Option<Instant> {
        let mut open = BTreeSet::new();
        for read in awaited.iter() {
            let name = (read.source.clone(), read.part.clone());
            let mark = read.mark;
            let before = self.marks.get(&name).copied();
            let range = before.map_or((mark, mark), |(low, high)| (low.min(mark), high.max(mark)));
            if before != Some(range) {
                self.marks.insert(name.clone(), range);
                self.at.insert(read.source.clone(), now);
            }
            open.insert(name);
        }
        for name in self.marks.keys() {
            if !open.contains(name) && !self.finished.contains(name) {
                self.finished.insert(name.clone());
                let (source, _) = name;
                self.at.insert(source.clone(), now);
            }
        }
        let end = |read: &Awaited| self.at.get(&read.source).map_or(now, |at| *at + read.limit);
        awaited.retain(|read| end(read) > now);
        awaited.compact_sort_by(|a, b| a.source.cmp(&b.source));
        awaited.iter().map(end).min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_is_awaited_while_it_grows_and_not_while_it_starts_over() {
        let mut progress = SourceActivity::default();
        let start = Instant::now();
        let limit = Duration::from_secs(10);
        for (second, mark, is_awaited) in [
            (0, 0, true),
            (9, 500, true),
            (18, 1000, true),
            (22, 0, true),
            (27, 1000, true),
            (29, 500, false),
        ] {
            let mut awaited = vec![Awaited {
                mark,
                ..Awaited::new(Backend::Kubernetes, "pods", limit)
            }];
            let deadline = progress.deadline(&mut awaited, start + Duration::from_secs(second));
            assert_eq!(deadline.is_some(), is_awaited, "after {second} s");
        }
    }
}
