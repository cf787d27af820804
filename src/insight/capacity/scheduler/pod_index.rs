//! An index that finds the few pods that can affect a request, without comparing it with every pod.

use std::cell::OnceCell;

use rustc_hash::FxHashMap;

use super::{
    relation::{Relation, host_ports},
    request::Request,
};
use crate::{
    domain::{Pod, Selector},
    inventory::Inventory,
};

type Label<'a> = (&'a str, &'a str);
type ByLabel<'a> = FxHashMap<Label<'a>, Vec<usize>>;

/// A list of pods, indexed by the properties that scheduling rules match on.
#[derive(Clone, Default)]
pub(super) struct PodIndex<'a> {
    pub pods: Vec<&'a Pod>,
    /// Built when a selector first needs it.
    by_label: OnceCell<ByLabel<'a>>,
    /// Pods with anti-affinity, by a label of the pods that they keep away.
    by_repelled_label: ByLabel<'a>,
    /// Pods with an anti-affinity selector that requires no particular label.
    repelling_any: Vec<usize>,
    with_host_ports: Vec<usize>,
}

impl<'a> FromIterator<&'a Pod> for PodIndex<'a> {
    fn from_iter<I: IntoIterator<Item = &'a Pod>>(pods: I) -> Self {
        let mut index = Self::default();
        pods.into_iter().for_each(|pod| index.push(pod));
        index
    }
}

impl<'a> PodIndex<'a> {
    pub(super) fn push(&mut self, pod: &'a Pod) {
        let at = self.pods.len();
        self.pods.push(pod);
        if let Some(by_label) = self.by_label.get_mut() {
            insert(by_label, labels(pod), at);
        }
        for term in &pod.spec.affinity.anti_required {
            match required_labels(&term.selector).next() {
                Some(labels) => insert(&mut self.by_repelled_label, labels, at),
                None => self.repelling_any.push(at),
            }
        }
        if host_ports(&pod.spec).next().is_some() {
            self.with_host_ports.push(at);
        }
    }

    /// Returns the positions of the pods that affect a request, each with its relation to it.
    pub(super) fn related(
        &self,
        inventory: &Inventory,
        request: &Request<'a>,
    ) -> Vec<(usize, Relation<'a>)> {
        let pod = request.pod;
        let mut candidates = self.repelling_any.clone();
        candidates.extend(
            labels(pod)
                .filter_map(|label| self.by_repelled_label.get(&label))
                .flatten(),
        );
        if host_ports(&pod.spec).next().is_some() {
            candidates.extend(&self.with_host_ports);
        }
        let affinity = &pod.spec.affinity;
        let terms = affinity.pod_required.iter().chain(&affinity.anti_required);
        let selectors = terms
            .map(|term| &term.selector)
            .chain(request.spread.iter().map(|rule| &rule.selector));
        for selector in selectors {
            candidates.extend(self.possible_matches(selector));
        }
        candidates.sort_unstable();
        candidates.dedup();
        let relation = |at: usize| {
            Some((
                at,
                Relation::of(inventory, request.pod, &request.spread, self.pods[at])?,
            ))
        };
        candidates.into_iter().filter_map(relation).collect()
    }

    /// The pods that meet the rarest of a selector's label requirements.
    fn possible_matches(&self, selector: &'a Selector) -> Vec<usize> {
        let by_label = self.by_label.get_or_init(|| {
            let mut by_label = ByLabel::default();
            for (at, pod) in self.pods.iter().enumerate() {
                insert(&mut by_label, labels(pod), at);
            }
            by_label
        });
        let lists = |labels: Vec<Label<'a>>| -> Vec<_> {
            labels
                .iter()
                .filter_map(|label| by_label.get(label))
                .collect()
        };
        let rarest = required_labels(selector)
            .map(lists)
            .min_by_key(|lists| lists.iter().map(|list| list.len()).sum::<usize>());
        match rarest {
            Some(lists) => lists.into_iter().flatten().copied().collect(),
            None => (0..self.pods.len()).collect(),
        }
    }
}

fn insert<'a>(by_label: &mut ByLabel<'a>, labels: impl IntoIterator<Item = Label<'a>>, at: usize) {
    for label in labels {
        by_label.entry(label).or_default().push(at);
    }
}

fn labels(pod: &Pod) -> impl Iterator<Item = Label<'_>> {
    pod.meta
        .labels
        .iter()
        .map(|(key, value)| (&**key, &**value))
}

/// Returns sets of labels such that every pod the selector matches has one label of each set.
fn required_labels(selector: &Selector) -> impl Iterator<Item = Vec<Label<'_>>> {
    let equal = selector
        .labels
        .iter()
        .map(|(key, value)| vec![(&**key, &**value)]);
    let among = selector
        .expressions
        .iter()
        .filter(|rule| &*rule.operator == "In");
    equal.chain(among.map(|rule| {
        rule.values
            .iter()
            .map(|value| (&*rule.key, &**value))
            .collect()
    }))
}
