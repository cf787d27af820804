//! Filters that depend on where other pods run: host ports, pod affinity and anti-affinity, topology spread.

use rustc_hash::FxHashMap;

use super::{Refusal, Snapshot, relation::Relation, request::Request};
use crate::domain::{PodTerm, Spread};

/// The pods that one spread constraint counts.
pub(super) struct Skew<'a> {
    pub rule: &'a Spread,
    /// By node: its domain, if the constraint includes the node.
    included: Vec<Option<&'a str>>,
    /// Pods by domain.
    pub counts: FxHashMap<&'a str, i64>,
    /// The count that the skew is measured from.
    pub minimum: i64,
    /// 1 if the constraint counts the pod itself.
    own: i64,
}

impl<'a> Skew<'a> {
    pub(super) fn lacks_domains(&self) -> bool {
        self.counts.len() < self.rule.min_domains.unwrap_or(1)
    }

    fn update_minimum(&mut self) {
        self.minimum = if self.lacks_domains() {
            0
        } else {
            self.counts.values().min().copied().unwrap_or(0)
        };
    }

    /// The domain of a node that the constraint includes.
    pub(super) fn domain(&self, node: usize) -> Option<&'a str> {
        self.included[node]
    }

    /// Returns how many more pods a domain can take before it rejects this one; negative if it
    /// already does.
    pub(super) fn headroom(&self, domain: &str, minimum: i64) -> i64 {
        let count = self.counts.get(domain).copied().unwrap_or(0);
        minimum + i64::from(self.rule.max_skew) - self.own - count
    }
}

/// Counts, for one request, the related pods in each topology domain.
pub(super) struct Topology<'s, 'a> {
    snapshot: &'s Snapshot<'a>,
    affinity: &'a [PodTerm],
    matches_own_affinity: bool,
    /// By node: a conflicting port, and the number of conflicting pods.
    ports: FxHashMap<usize, (i32, i64)>,
    /// Pods by topology key and domain.
    repelling: FxHashMap<&'a str, FxHashMap<&'a str, i64>>,
    attracting: FxHashMap<(&'a str, &'a str), i64>,
    pub skews: Vec<Skew<'a>>,
}

impl<'s, 'a> Topology<'s, 'a> {
    /// `tolerates` says whether the pod tolerates all taints of a node.
    pub(super) fn new(
        snapshot: &'s Snapshot<'a>,
        request: &Request<'a>,
        tolerates: impl Fn(usize) -> bool,
    ) -> Self {
        let pod = request.pod;
        let skews = request.spread.iter().map(|&rule| {
            let includes = |at: usize| {
                let node = snapshot.nodes[at];
                request
                    .spread
                    .iter()
                    .all(|any| node.meta.labels.has(&any.topology_key))
                    && (rule.ignores_node_affinity || request.selects(node))
                    && (!rule.honors_taints || tolerates(at))
            };
            let domain = |at| {
                let domain = snapshot.domain(at, &rule.topology_key)?;
                includes(at).then_some(domain)
            };
            let included: Vec<_> = (0..snapshot.nodes.len()).map(domain).collect();
            Skew {
                rule,
                counts: included
                    .iter()
                    .flatten()
                    .map(|domain| (*domain, 0))
                    .collect(),
                included,
                minimum: 0,
                own: i64::from(rule.counts(&pod.meta, &pod.meta)),
            }
        });
        Self {
            snapshot,
            affinity: &pod.spec.affinity.pod_required,
            matches_own_affinity: Relation::of(
                snapshot.inventory,
                request.pod,
                &request.spread,
                pod,
            )
            .is_some_and(|own| own.attracts),
            ports: FxHashMap::default(),
            repelling: FxHashMap::default(),
            attracting: FxHashMap::default(),
            skews: skews.collect(),
        }
    }

    /// Adds pods to the counts of their nodes (`change` is 1) or removes them (-1).
    pub(super) fn count<'r>(
        &mut self,
        pods: impl IntoIterator<Item = (&'r Relation<'a>, usize)>,
        change: i64,
    ) where
        'a: 'r,
    {
        for (relation, node) in pods {
            if let Some(port) = relation.port {
                let (_, users) = self.ports.entry(node).or_insert((port, 0));
                *users += change;
            }
            for key in &relation.apart {
                if let Some(domain) = self.snapshot.domain(node, key) {
                    *self
                        .repelling
                        .entry(key)
                        .or_default()
                        .entry(domain)
                        .or_default() += change;
                }
            }
            if relation.attracts {
                for term in self.affinity.iter() {
                    if let Some(domain) = self.snapshot.domain(node, &term.topology_key) {
                        *self
                            .attracting
                            .entry((&term.topology_key, domain))
                            .or_default() += change;
                    }
                }
            }
            for &at in &relation.counted_by {
                let skew = &mut self.skews[at];
                if let Some(domain) = skew.included[node] {
                    *skew.counts.entry(domain).or_default() += change;
                }
            }
        }
        self.skews.iter_mut().for_each(Skew::update_minimum);
    }

    /// Returns a refusal that scheduling more pods cannot remove.
    pub(super) fn conflict(&self, node: usize) -> Option<Refusal> {
        let repels = self.repelling.iter().any(|(key, counts)| {
            let count = self
                .snapshot
                .domain(node, key)
                .and_then(|domain| counts.get(domain));
            count.is_some_and(|count| *count > 0)
        });
        if repels {
            return Some(Refusal::PodAntiAffinity);
        }
        let (port, count) = self.ports.get(&node)?;
        (*count > 0).then_some(Refusal::HostPort(*port))
    }

    /// Whether the pod is the first of a group with affinity to itself, and so may be placed
    /// anywhere.
    pub(super) fn starts_group(&self) -> bool {
        self.matches_own_affinity && self.attracting.values().all(|count| *count == 0)
    }

    pub(super) fn meets_affinity(&self, node: usize) -> bool {
        self.affinity.iter().all(|term| {
            let key = &*term.topology_key;
            self.snapshot.domain(node, key).is_some_and(|domain| {
                self.attracting
                    .get(&(key, domain))
                    .is_some_and(|count| *count > 0)
                    || self.starts_group()
            })
        })
    }

    pub(super) fn refusal(&self, node: usize) -> Option<Refusal> {
        if !self.meets_affinity(node) {
            return Some(Refusal::PodAffinity);
        }
        self.conflict(node).or_else(|| {
            let allows = |skew: &Skew<'_>| {
                let domain = self.snapshot.domain(node, &skew.rule.topology_key);
                domain.is_some_and(|domain| skew.headroom(domain, skew.minimum) >= 0)
            };
            let broken = self.skews.iter().find(|skew| !allows(skew))?;
            Some(Refusal::Spread(broken.rule.topology_key.clone()))
        })
    }
}
