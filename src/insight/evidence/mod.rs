//! Assembles all that an engineer, or a model, needs to know about one fault.

mod budget;
mod draft;
mod log;
mod manifest;
mod piece;

use std::collections::BTreeMap;

use serde_json::Value;

use super::diagnosis::{Diagnosis, DiagnosisInput};
use crate::domain::{LogBook, LogKey, Lookup, ObjectRef};
use draft::{Draft, Line};

pub(crate) use piece::{Evidence, Format, Piece};

/// The masked manifests that were asked for, each with the answer.
pub(crate) type Manifests = BTreeMap<ObjectRef, Lookup<Value>>;

/// Assembles the evidence for a diagnosis.
pub(crate) fn assemble(
    input: &DiagnosisInput<'_>,
    diagnosis: &Diagnosis,
    manifests: &Manifests,
) -> Evidence {
    let causes = diagnosis
        .causes
        .iter()
        .map(|cause| Line::message(&cause.title, 0));
    let mut drafts = vec![Draft::text("causes", "Causes", 0, causes.collect())];
    for (object, manifest) in manifests {
        if let Lookup::Found(manifest) = manifest {
            drafts.push(manifest::draft(
                object,
                &manifest::without_boilerplate(manifest),
                |_| false,
            ));
        }
        let logs = input.logs.of_pod(&object.key.namespace, &object.key.name);
        drafts.extend(logs.filter_map(|(key, _)| log::draft(input.logs, key, &[])));
    }
    let (pieces, left_out) = budget::fit(drafts);
    Evidence {
        subject: diagnosis.subject.clone(),
        at: input.now,
        pieces,
        left_out,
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
