//! Assembles all that an engineer, or a model, needs to know about one fault.
//!
//! `related` finds the objects. `findings`, `objects`, `changes` and `coverage` write a draft of
//! each piece, and `budget` cuts the drafts to size. `brief` writes fewer, for a question.

mod brief;
mod budget;
mod changes;
mod coverage;
mod draft;
mod findings;
mod log;
mod manifest;
mod objects;
mod piece;
mod related;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::{
    domain::{LogBook, LogKey, Lookup, ObjectRef, distinct},
    insight::{
        diagnosis::{Diagnosis, DiagnosisInput},
        graph::config_of,
        incidents::{self, Incident},
        timeline::TimedChange,
    },
    inventory::DetailKey,
};
use draft::Draft;
use related::{MAX_OBJECTS, Related, Search};

pub(crate) use budget::MAX_BYTES;
pub(crate) use piece::{EvidenceBundle, Format, Piece};

/// Maximum number of pods whose logs are read, besides those that the diagnosis read.
const MAX_PODS: usize = 8;

/// The masked manifests that were asked for, each with the answer.
pub(crate) type Manifests = BTreeMap<ObjectRef, Lookup<Value>>;

/// How much of the evidence a reader gets at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Extent {
    Whole,
    /// For a reader who can ask for more.
    Brief,
}

/// What may be shown of the parts of a manifest that masking removes.
pub(crate) struct Extract {
    /// For each field manager, when it last wrote and what it owns.
    pub writes: Vec<String>,
    /// The dates and names of each certificate.
    pub certificates: Vec<String>,
    /// The configuration that `kubectl apply` last sent, masked.
    pub applied: Option<Value>,
}

/// Collects the evidence for a diagnosis in rounds: the caller reads what is wanted, which may name
/// further objects.
pub(crate) struct Collector {
    diagnosis: Diagnosis,
    incidents: Vec<Incident>,
    search: Search,
    manifests: Manifests,
    extracts: BTreeMap<ObjectRef, Extract>,
}

/// What a [`Collector`] has not seen yet.
pub(crate) struct Wanted {
    pub manifests: Vec<ObjectRef>,
    pub logs: Vec<LogKey>,
    pub details: Vec<DetailKey>,
}

impl Collector {
    pub(crate) fn new(input: &DiagnosisInput<'_>, diagnosis: Diagnosis) -> Self {
        let incidents = incidents::survey(input).incidents;
        Self {
            search: Search::new(input, &diagnosis, &incidents),
            diagnosis,
            incidents,
            manifests: Manifests::new(),
            extracts: BTreeMap::new(),
        }
    }

    /// Returns what to read next.
    pub(crate) fn wanted(&self, input: &DiagnosisInput<'_>) -> Wanted {
        let related = self.search.run(input, &self.manifests);
        let pods = || objects::pods(input.inventory, &related).take(MAX_PODS);
        let details = pods().flat_map(|pod| config_of(pod.meta.namespace(), &pod.spec));
        let logs = pods().flat_map(|pod| objects::log_keys(&pod));
        let logs = logs.filter(|key| input.logs.at(key).is_none()).collect();
        let revisions = changes::histories(input.inventory, &related).flat_map(|(_, all)| all);
        let revisions = revisions.map(|revision| revision.kind.at(&revision.meta.key));
        let objects = related.iter().map(|found| found.object.clone());
        let unread = distinct(objects.chain(revisions))
            .filter(|object| !self.manifests.contains_key(object));
        Wanted {
            manifests: unread.collect(),
            logs,
            details: distinct(details).collect(),
        }
    }

    /// Takes manifests that were read.
    pub(crate) fn add(&mut self, manifests: Manifests, extracts: BTreeMap<ObjectRef, Extract>) {
        self.extracts.extend(extracts);
        for (object, answer) in manifests {
            let answer = answer.map(|found| manifest::without_boilerplate(&found));
            self.manifests.insert(object, answer);
        }
    }

    fn manifest(&self, object: &ObjectRef) -> Option<&Value> {
        self.manifests.get(object)?.as_ref().found()
    }

    /// Returns evidence of at most `max_bytes`. `actions` are the changes in the journal.
    pub(crate) fn finish(
        self,
        input: &DiagnosisInput<'_>,
        actions: &[TimedChange],
        extent: Extent,
        max_bytes: usize,
    ) -> EvidenceBundle {
        let related = self.search.run(input, &self.manifests);
        let drafts = match extent {
            Extent::Whole => self.whole(input, &related, actions),
            Extent::Brief => self.brief(input, &related, actions),
        };
        let (pieces, mut left_out) = budget::fit(drafts, extent, max_bytes);
        if related.len() == MAX_OBJECTS {
            left_out.push(format!(
                "any related object beyond the closest {MAX_OBJECTS}"
            ));
        }
        EvidenceBundle {
            subject: self.diagnosis.subject,
            at: input.now,
            pieces,
            left_out,
        }
    }

    fn whole(
        &self,
        input: &DiagnosisInput<'_>,
        related: &[Related],
        actions: &[TimedChange],
    ) -> Vec<Draft> {
        let inventory = input.inventory;
        let diagnosis = &self.diagnosis;
        let mut drafts = findings::diagnosis(inventory, diagnosis);
        drafts.extend(self.objects(input, related));
        let histories = changes::histories(inventory, related);
        drafts.extend(histories.map(|(found, newest)| self.rollouts(found, &newest)));
        drafts.extend([
            self.timeline(input, related, actions),
            changes::config_ages(inventory, related),
            coverage::empty(inventory, related),
        ]);
        drafts.extend(findings::incidents_and_alerts(
            inventory,
            &self.incidents,
            related,
        ));
        drafts.push(coverage::not_read(input, related, self));
        let namespace = diagnosis.subject.key.namespace.as_str();
        let scopes = BTreeSet::from([namespace, ""]).into_iter();
        drafts.extend(scopes.map(|scope| coverage::names(scope, self.search.members(scope))));
        drafts
    }
}

/// Returns the piece for one masked manifest.
pub(crate) fn manifest_piece(object: &ObjectRef, manifest: &Value) -> Piece {
    manifest::draft(object, &manifest::without_boilerplate(manifest), |_| false).largest()
}

/// Returns the piece for one log, if it was read.
pub(crate) fn log_piece(logs: &LogBook, key: &LogKey) -> Option<Piece> {
    log::draft(logs, key, &[]).map(|draft| draft.largest())
}
