//! Follows each finding to what lies behind it, and then the findings that this adds.

mod absence;
mod attachment;
mod down;
mod node_identity;
mod siblings;
mod sync;
mod sync_wave;
mod upstream;
mod webhook;

use std::collections::BTreeSet;

use crate::{
    domain::{Object, Text},
    insight::diagnosis::{
        causes,
        engine::{
            context::Context,
            findings::{Finding, Mark},
        },
        lookup::controller_logs,
        rules::{
            self, fallback,
            kubevirt::pending_changes,
            leads,
            pod::{fuse, restart},
            quota,
            storage::cluster,
        },
    },
};

/// Maximum number of findings to follow.
const MAX_FOLLOWED: usize = 24;

/// Looks behind the findings about a failing subject. If nothing explains the failure, reports what
/// is known about it.
pub(crate) fn subject(cx: &mut Context<'_>, object: &Object) {
    let mut mark = Mark::START;
    let mut followed = BTreeSet::new();
    while cx.findings.has_since(mark) && followed.len() < MAX_FOLLOWED {
        // Replicas fail in the same way.
        let is_new = |found: &&Finding| {
            let quote = found.evidence.first().map(|item| item.quote.clone());
            followed.len() < MAX_FOLLOWED && followed.insert((found.cause.clone(), quote))
        };
        let new: Vec<Finding> = cx.findings.since(mark).filter(is_new).cloned().collect();
        mark = cx.findings.mark();
        for found in &new {
            finding(cx, found, object.meta().namespace());
        }
    }
    down::explain(cx);
    sync_wave::examine(cx);
    cluster::examine(cx);
    controller_logs::match_mentions(cx);
    fallback::subject(cx, object);
    restart::examine(cx);
    pending_changes::examine(cx);
    siblings::examine(cx);
    leads::stand_in(cx);
}

fn finding(cx: &mut Context<'_>, found: &Finding, namespace: &Text) {
    match &*found.cause {
        causes::WEBHOOK_UNAVAILABLE => webhook::follow(cx, found),
        causes::NAMESPACE_TERMINATING => {
            rules::namespace::data_at_risk(cx, found);
            fuse::teardown::behind_deletion(cx, found);
        }
        causes::PVC_PROTECTION_IN_USE | causes::NAMESPACE_DELETES_PVCS => {
            fuse::teardown::behind_deletion(cx, found)
        }
        causes::NODE_NOT_READY => node_identity::examine(cx, found),
        _ if found.runbook == causes::MACHINE_CONFIG_DRAIN_FAILED => {
            rules::resource(cx, &found.object);
        }
        _ => quota::behind_finding(cx, found),
    }
    sync::follow(cx, found);
    if !found.symptom {
        upstream::follow(cx, found, namespace);
    }
    if [
        causes::SANDBOX_CNI_FAILED,
        causes::CNI_MASTER_INTERFACE_MISSING,
    ]
    .contains(&&*found.runbook)
    {
        attachment::follow(cx, found);
    }
}
