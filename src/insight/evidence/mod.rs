//! Assembles all that an engineer, or a model, needs to know about one fault.
//!
//! `related` finds the objects. `findings`, `objects` and `coverage` write a draft of each piece,
//! and `budget` cuts the drafts to size.

mod budget;
mod coverage;
mod draft;
mod findings;
mod log;
mod manifest;
mod objects;
mod piece;
mod related;

use std::collections::BTreeMap;

use serde_json::Value;

use super::{
    diagnosis::{Diagnosis, DiagnosisInput},
    incidents::{self, Incident},
    timeline::TimedChange,
};
use crate::domain::{LogBook, LogKey, Lookup, ObjectRef};
use related::{MAX_OBJECTS, Search};

pub(crate) use budget::MAX_BYTES;
pub(crate) use piece::{Evidence, Format, Piece};

/// Maximum number of pods whose logs are read, besides those that the diagnosis read.
const MAX_PODS: usize = 8;

/// The masked manifests that were asked for, each with the answer.
pub(crate) type Manifests = BTreeMap<ObjectRef, Lookup<Value>>;

/// Collects the evidence for a diagnosis in rounds: the caller reads what is wanted, which may name
/// further objects.
pub(crate) struct Collector {
    diagnosis: Diagnosis,
    incidents: Vec<Incident>,
    search: Search,
    manifests: Manifests,
}

/// What a [`Collector`] has not seen yet.
pub(crate) struct Wanted {
    pub manifests: Vec<ObjectRef>,
    pub logs: Vec<LogKey>,
}

impl Collector {
    pub(crate) fn new(input: &DiagnosisInput<'_>, diagnosis: Diagnosis) -> Self {
        let incidents = incidents::survey(input).incidents;
        Self {
            search: Search::new(input, &diagnosis, &incidents),
            diagnosis,
            incidents,
            manifests: Manifests::new(),
        }
    }

    /// Returns what to read next.
    pub(crate) fn wanted(&self, input: &DiagnosisInput<'_>) -> Wanted {
        let related = self.search.run(input, &self.manifests);
        let pods = objects::pods(input.inventory, &related).take(MAX_PODS);
        let logs = pods.flat_map(|pod| objects::log_keys(&pod));
        let logs = logs.filter(|key| input.logs.at(key).is_none()).collect();
        let objects = related.iter().map(|found| &found.object);
        let unread = objects.filter(|object| !self.manifests.contains_key(*object));
        Wanted {
            manifests: unread.cloned().collect(),
            logs,
        }
    }

    /// Takes manifests that were read.
    pub(crate) fn add(&mut self, manifests: Manifests) {
        for (object, answer) in manifests {
            let answer = answer.map(|found| manifest::without_boilerplate(&found));
            self.manifests.insert(object, answer);
        }
    }

    /// Returns evidence of at most `max_bytes`. `actions` are the changes in the journal.
    pub(crate) fn finish(
        self,
        input: &DiagnosisInput<'_>,
        actions: &[TimedChange],
        max_bytes: usize,
    ) -> Evidence {
        let (diagnosis, manifests) = (&self.diagnosis, &self.manifests);
        let related = self.search.run(input, manifests);
        let mut drafts = findings::diagnosis(input.inventory, diagnosis);
        drafts.extend(objects::drafts(input, diagnosis, &related, manifests));
        drafts.push(findings::changes(input, diagnosis, actions));
        drafts.extend(findings::incidents_and_alerts(
            input.inventory,
            &self.incidents,
            &related,
        ));
        drafts.push(coverage::not_read(input, &related, manifests));
        let namespace = &diagnosis.subject.key.namespace;
        if !namespace.is_empty() {
            let (id, title) = (
                format!("names:{namespace}"),
                "Known objects in the namespace",
            );
            drafts.push(coverage::names(
                &id,
                title,
                3,
                self.search.members(namespace),
            ));
        }
        let title = "Known cluster-scoped objects";
        drafts.push(coverage::names("names", title, 5, self.search.members("")));
        let (pieces, mut left_out) = budget::fit(drafts, max_bytes);
        if related.len() == MAX_OBJECTS {
            left_out.push(format!(
                "any related object beyond the closest {MAX_OBJECTS}"
            ));
        }
        Evidence {
            subject: self.diagnosis.subject,
            at: input.now,
            pieces,
            left_out,
        }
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
