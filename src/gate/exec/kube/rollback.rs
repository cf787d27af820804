//! Builds the patch of `rollout undo` from a workload and one of its revisions, as kubectl does.

use serde_json::{Map, Value, json};

use super::{
    request::{JSON_PATCH, KubeCall},
    session::{Conflict, Session},
};
use crate::{
    domain::edit::FieldPath,
    gate::{DryRun, operation::Rollback},
    insight::revisions::{diff, stored_template},
};

/// The annotations that a Deployment keeps. It gets all others from the ReplicaSet.
const KEPT_ANNOTATIONS: [&str; 6] = [
    "deployment.kubernetes.io/desired-replicas",
    "deployment.kubernetes.io/max-replicas",
    "deployment.kubernetes.io/revision",
    "deployment.kubernetes.io/revision-history",
    "deprecated.deployment.rollback.to",
    "kubectl.kubernetes.io/last-applied-configuration",
];

/// The fields of a workload that a rollback replaces, with their new values.
pub(super) struct RestoredFields(Vec<([&'static str; 2], Value)>);

impl Session<'_> {
    /// Reads the revision that was shown, and returns what it restores in `workload`.
    pub(super) async fn restored_fields(
        &self,
        rollback: &Rollback,
        workload: &Value,
    ) -> Result<RestoredFields, DryRun> {
        let source = &rollback.source;
        let number = rollback.undo.number;
        let refused = |reason: &str| DryRun::Refused(format!("revision {number}: {reason}"));
        let revision = self.writer.read(&source.object).await.into_result()?;
        if let Err(DryRun::Refused(reason)) = source.check_identity(&revision) {
            return Err(refused(&reason));
        }
        if revision["metadata"]["generation"].as_i64().unwrap_or(0) != rollback.source_generation {
            self.report_conflict(Conflict::Plan(format!(
                "revision {number} was scaled or edited"
            )));
            return Err(refused("it changed since it was shown"));
        }
        let template = stored_template(&revision);
        let template = template.ok_or_else(|| refused("it has no pod template"))?;
        let current = &workload["spec"]["template"];
        if diff::edits(FieldPath::default(), current, &template).is_empty() {
            return Err(refused("its pod template is the current one"));
        }
        let mut fields = vec![(["spec", "template"], template)];
        if &*rollback.undo.workload.kind == "Deployment" {
            let kept = annotations(workload, true);
            let all: Map<String, Value> = kept.chain(annotations(&revision, false)).collect();
            fields.push((["metadata", "annotations"], all.into()));
        }
        Ok(RestoredFields(fields))
    }
}

/// Returns the annotations of an object that a Deployment keeps, or the others.
fn annotations(object: &Value, kept: bool) -> impl Iterator<Item = (String, Value)> {
    let all = object["metadata"]["annotations"].as_object().cloned();
    let all = all.unwrap_or_default().into_iter();
    all.filter(move |(key, _)| KEPT_ANNOTATIONS.contains(&key.as_str()) == kept)
}

impl RestoredFields {
    /// Returns the patch, which applies only to this version of the workload. `replace` checks the
    /// version, because a failed `test` gives no reason.
    pub(super) fn patch(self, path: String, workload: &Value) -> KubeCall {
        let meta = &workload["metadata"];
        let mut operations = vec![
            json!({"op": "test", "path": "/metadata/uid", "value": meta["uid"]}),
            json!({"op": "replace", "path": "/metadata/resourceVersion", "value": meta["resourceVersion"]}),
        ];
        // `add` also replaces a field that exists
        operations.extend(self.0.into_iter().map(|([parent, field], value)| {
            json!({"op": "add", "path": format!("/{parent}/{field}"), "value": value})
        }));
        KubeCall::patch(path, JSON_PATCH, operations.into())
    }

    /// Describes each field of the workload that changes.
    pub(super) fn changes(&self, workload: &Value) -> Vec<String> {
        let edits = self.0.iter().flat_map(|(keys, value)| {
            diff::edits(FieldPath::of(keys), &workload[keys[0]][keys[1]], value)
        });
        edits.map(|edit| diff::describe(&edit, workload)).collect()
    }
}
