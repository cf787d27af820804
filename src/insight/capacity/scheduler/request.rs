//! A pod's scheduling requirements, computed once for all its replicas.

use std::rc::Rc;

use super::{Refusal, relation::Neighbour};
use crate::domain::{Node, Pod, Spread, Text};

/// A pod that needs a node.
#[derive(Clone)]
pub(crate) struct Incoming<'a> {
    /// The pod that it replaces, or is a replica of.
    pub pod: &'a Pod,
    pub(super) request: Rc<Request<'a>>,
}

impl<'a> Incoming<'a> {
    /// Returns the hot-plug pods that must run on the same node.
    pub(crate) fn followers(&self) -> &[&'a Pod] {
        &self.request.followers
    }

    /// Returns the number of nodes that pass the filters that do not depend on other pods.
    pub(crate) fn choices(&self) -> usize {
        self.request
            .refusals
            .iter()
            .filter(|refusal| refusal.is_none())
            .count()
    }
}

pub(super) struct Request<'a> {
    /// One of the pods with this request.
    pub pod: &'a Pod,
    /// The source node of a live migration.
    pub source: Option<usize>,
    pub followers: Vec<&'a Pod>,
    /// Positions of resources with amounts above zero.
    pub amounts: Vec<(usize, i64)>,
    /// By node: the result of the filters that do not depend on other pods.
    pub refusals: Vec<Option<Refusal>>,
    /// Node labels that the target of a migration needs.
    pub cpu_labels: Vec<Text>,
    /// The pod's `DoNotSchedule` constraints.
    pub spread: Vec<&'a Spread>,
    /// The running pods that affect its scheduling.
    pub neighbours: Vec<Neighbour<'a>>,
}

impl<'a> Request<'a> {
    pub(super) fn missing_cpu_label(&self, node: &Node) -> Option<&Text> {
        let mut labels = self.cpu_labels.iter();
        labels.find(|label| !node.meta.labels.is(label, "true"))
    }

    /// Whether its node selector and required node affinity allow a node.
    pub(super) fn selects(&self, node: &Node) -> bool {
        self.pod.spec.selects(node) && self.missing_cpu_label(node).is_none()
    }

    pub(super) fn amount(&self, resource: usize) -> i64 {
        let found = self.amounts.iter().find(|(at, _)| *at == resource);
        found.map_or(0, |(_, amount)| *amount)
    }
}
