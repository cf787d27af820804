//! The namespace that gets a volume, and whether its pods will own the files.
//!
//! OpenShift gives a new namespace the first free range of user IDs, unless it is created with one.
//! Kubernetes never changes the owner of a file for a pod.

use serde_json::{Value, json};

use crate::{
    domain::{Key, Kind, Lookup, Text, Volume},
    gate::{ImpactLevel, ImpactLine, operation::Inputs},
    insight::volumes::{
        keeping::note::{Ranges, UID_RANGE, UseNote, ranges_of},
        released::journal_only,
    },
};

pub(in crate::gate::operation) const NAMESPACES: &str = "/api/v1/namespaces";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::gate::operation) enum NamespaceState {
    Exists,
    Terminating,
    Missing,
    NotRead,
}

#[derive(Clone, Debug)]
pub(in crate::gate::operation) struct NamespacePlan {
    name: Text,
    pub state: NamespaceState,
    /// The ranges that it has, or is created with.
    pub ranges: Ranges,
    /// What is known of the owner of the files.
    ownership: Option<ImpactLine>,
}

impl NamespacePlan {
    /// Plans it for the files of a volume. Those of a copy are judged by the first volume that is still
    /// known from that namespace.
    pub(in crate::gate::operation) fn of(
        inputs: &Inputs<'_>,
        name: &Text,
        volume: Option<&Volume>,
    ) -> Self {
        use ImpactLevel::{Caution, Plain, Unknown};
        let inventory = inputs.inventory;
        let found = inventory.look_up(Kind::Namespace, &inventory.namespaces, &Key::new("", name));
        let (state, meta) = match found {
            Lookup::Found(namespace) if namespace.meta.deleting.is_some() => {
                (NamespaceState::Terminating, Some(&namespace.meta))
            }
            Lookup::Found(namespace) => (NamespaceState::Exists, Some(&namespace.meta)),
            Lookup::Absent => (NamespaceState::Missing, None),
            Lookup::NotRead(_) => (NamespaceState::NotRead, None),
        };
        let mut ranges = meta.map(ranges_of).unwrap_or_default();
        let is_original = meta.is_some_and(|meta| {
            volume
                .is_none_or(|pv| was_in(pv, name) && meta.created.time() <= pv.meta.created.time())
        });
        let former = match volume {
            Some(pv) => UseNote::of(pv).map(|note| note.namespace),
            None => earliest_ranges(inputs, name),
        };
        let former = former.unwrap_or_default();
        let mut others = inventory
            .namespaces
            .iter()
            .filter(|other| other.meta.name() != name);
        let consequence = "its pods will run as another user than the one that owns the files";
        let ownership = match (former.get(UID_RANGE), ranges.get(UID_RANGE)) {
            (None, _) if is_original || inventory.identity.openshift.is_empty() => None,
            (None, _) => Some((Unknown, format!("the former UID range is not on record: unless namespace {name} has the same, {consequence}"))),
            (Some(old), Some(new)) if state == NamespaceState::Exists => (old != new).then(|| {
                (Caution, format!("namespace {name} has the UID range {new}, not {old}: {consequence}. Set its openshift.io/sa.scc annotations in Git, or change the owner"))
            }),
            (Some(_), None) if state == NamespaceState::Exists => None,
            (Some(old), _) => Some(match others.find(|other| other.meta.annotations.is(UID_RANGE, old)) {
                Some(other) => (Caution, format!("namespace {} has the UID range {old} now, so {name} gets another: {consequence}", other.meta.name())),
                None => {
                    ranges.clone_from(&former);
                    (Plain, format!("namespace {name} gets its former UID range {old}"))
                }
            }),
        };
        Self {
            name: name.clone(),
            state,
            ranges,
            ownership: ownership.map(|(level, text)| ImpactLine::new(level, text)),
        }
    }

    pub(in crate::gate::operation) fn manifest(&self) -> Value {
        let metadata = json!({"name": self.name, "annotations": self.ranges});
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
    }

    pub(in crate::gate::operation) fn impact(&self) -> impl Iterator<Item = ImpactLine> {
        let name = &self.name;
        let without = "without its former labels and objects";
        let line = match self.state {
            NamespaceState::Exists => None,
            NamespaceState::Missing => Some((
                ImpactLevel::Caution,
                format!("it creates namespace {name}, {without}"),
            )),
            NamespaceState::Terminating => Some((
                ImpactLevel::Caution,
                format!(
                    "it waits until the Terminating namespace {name} is gone, and creates it again, {without}"
                ),
            )),
            NamespaceState::NotRead => Some((
                ImpactLevel::Unknown,
                format!("namespaces were not read: {name} is created if it is missing"),
            )),
        };
        let line = line.map(|(level, text)| ImpactLine::new(level, text));
        line.into_iter().chain(self.ownership.clone())
    }
}

fn was_in(pv: &Volume, namespace: &str) -> bool {
    pv.claim
        .as_ref()
        .is_some_and(|(key, _)| key.namespace == namespace)
}

fn earliest_ranges(inputs: &Inputs<'_>, namespace: &str) -> Option<Ranges> {
    let inventory = inputs.inventory;
    let volumes = inventory.volumes.iter().chain(journal_only(inventory));
    let notes = volumes
        .filter(|pv| was_in(pv, namespace))
        .filter_map(|pv| UseNote::of(pv));
    Some(notes.min_by(|a, b| a.since.cmp(&b.since))?.namespace)
}
