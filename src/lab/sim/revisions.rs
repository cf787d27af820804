//! The ControllerRevisions of the simulated StatefulSets and DaemonSets.

use std::sync::Arc;

use jiff::Timestamp;
use serde_json::{Value, json};

use crate::lab::{
    objects::{put, text},
    world::{World, template_hash},
};

const KIND: &str = "ControllerRevision";

/// Makes the current pod template of each workload its newest revision.
pub(crate) fn record(world: &World, at: Timestamp) {
    let all = world.shared(KIND, |_| true);
    for kind in ["StatefulSet", "DaemonSet"] {
        for workload in world.shared(kind, |_| true) {
            record_one(world, &workload, &all, at);
        }
    }
}

fn record_one(world: &World, workload: &Value, all: &[Arc<Value>], at: Timestamp) {
    let meta = &workload["metadata"];
    let mut template = workload["spec"]["template"].clone();
    let hash = template_hash(&template.to_string());
    let name = format!("{}-{hash}", text(meta, "/name"));
    let (current, others): (Vec<&Value>, Vec<&Value>) = all
        .iter()
        .map(Arc::as_ref)
        .filter(|revision| revision["metadata"]["ownerReferences"][0]["uid"] == meta["uid"])
        .partition(|revision| revision["metadata"]["name"] == name);
    let number_of = |revision: &Value| revision["revision"].as_i64().unwrap_or(0);
    let number = others.into_iter().map(number_of).max().unwrap_or(0) + 1;
    if let Some(&found) = current.first() {
        // After a rollback, an earlier revision becomes the newest.
        if number_of(found) < number {
            world.edit(KIND, text(meta, "/namespace"), &name, |stored| {
                stored["revision"] = json!(number);
            });
        }
        return;
    }
    let labels = template["metadata"]["labels"].clone();
    template["$patch"] = json!("replace");
    let owner = json!({"apiVersion": "apps/v1", "kind": workload["kind"], "name": meta["name"], "uid": meta["uid"], "controller": true, "blockOwnerDeletion": true});
    let revision = json!({
        "kind": KIND,
        "metadata": {"namespace": meta["namespace"], "name": name, "labels": labels, "ownerReferences": [owner]},
        "data": {"spec": {"template": template}},
        "revision": number,
    });
    put(world, revision, at);
}
