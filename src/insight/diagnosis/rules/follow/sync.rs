//! Follows a missing object to the Argo CD sync that pruned it, or failed to create it.

use std::sync::Arc;

use super::absence;
use crate::{
    domain::{App, Kind, ObjectRef, Operation, Phase, SyncResult, SyncStatus},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{comparison::Comparison, context::Context, findings::Finding},
        logs::error_text::has_word,
        lookup::intended,
        rules::argocd::sync,
    },
};

/// Phrases of an error that say that something is absent.
const ABSENT: [&str; 4] = ["missing", "not-found", "not found", "does not exist"];

/// A finding that says that something is absent.
struct Complaint<'f> {
    finding: &'f Finding,
    error: &'f Evidence,
    /// The source and the text of the error, in lower case.
    text: String,
}

impl Complaint<'_> {
    fn is_about(&self, cx: &Context<'_>, object: &ObjectRef) -> bool {
        let name = &object.key.name;
        let namespace = &object.key.namespace;
        let is_named = match name.split_once('.') {
            Some((plural, group)) if object.kind == "CustomResourceDefinition" => {
                // An error has the kind, and the name of a CRD has its plural.
                let stem = plural.trim_end_matches(['i', 'e', 's']);
                self.finding.cause == causes::MISSING_CRD
                    && self.text.contains(group)
                    && self.text.contains(stem)
            }
            _ => {
                (namespace.is_empty() || *namespace == self.error.object.key.namespace)
                    && has_word(&self.error.quote, name)
                    && self.is_about_kind(&object.kind)
            }
        };
        is_named && cx.inventory().exists(object).found().is_none()
    }

    fn is_about_kind(&self, kind: &str) -> bool {
        absence::kinds(&self.finding.cause).contains(&kind)
            || self.text.contains(&kind.to_lowercase())
    }

    fn is_repeated_by(&self, other: &Finding) -> bool {
        other.cause == self.finding.cause && other.object == self.finding.object
    }
}

/// Reports the sync that explains why a finding misses an object.
pub(super) fn follow(cx: &mut Context<'_>, finding: &Finding) {
    let is_of_sync = |item: &&Evidence| item.reference.contains("status.operationState");
    let Some(error) = finding.evidence.first().filter(|item| !is_of_sync(item)) else {
        return;
    };
    let text = format!("{} {}", error.reference, error.quote).to_lowercase();
    let says_absent = absence::CAUSES.contains(&&*finding.cause)
        || ABSENT.iter().any(|phrase| text.contains(phrase));
    if finding.is_note || finding.cause == causes::PRUNED_BY_SYNC || !says_absent {
        return;
    }
    let complaint = Complaint {
        finding,
        error,
        text,
    };
    for app in cx.inventory().all_apps() {
        let Some(op) = app
            .operation
            .as_ref()
            .filter(|op| !op.dry_run && app.deploys_beside_itself())
        else {
            continue;
        };
        let mut removed = op.results.iter().filter(|result| result.status == "Pruned");
        if let Some(result) = removed.find(|result| complaint.is_about(cx, &object_of(result))) {
            return pruned(cx, &complaint, app, result);
        }
        let has_failed = matches!(op.phase, Phase::Failed | Phase::Error) || app.is_retrying();
        let unsynced = app
            .resources
            .iter()
            .filter(|own| has_failed && own.sync == SyncStatus::OutOfSync);
        if let Some(missing) = unsynced
            .map(|own| own.reference())
            .find(|object| complaint.is_about(cx, object))
            && error.object != app.reference()
        {
            return failed(cx, &complaint, app, op, &missing);
        }
    }
}

/// A result has the destination's namespace even for a cluster-scoped object.
fn object_of(result: &SyncResult) -> ObjectRef {
    let kind = &result.kind;
    let is_global = kind == "CustomResourceDefinition"
        || kind.ends_with("Class")
        || kind.starts_with("Cluster") && kind != "Cluster";
    ObjectRef::new(
        kind,
        if is_global { "" } else { &result.namespace },
        &result.name,
    )
}

fn pruned(cx: &mut Context<'_>, complaint: &Complaint<'_>, app: &App, result: &SyncResult) {
    let missing = object_of(result);
    let error = complaint.error;
    let outcome = sync::result_of(&app.reference(), result).evidence();
    // A PVC has its own way back, and after a rename it is the reference that has to change.
    if missing.kind == Kind::Claim.as_str()
        || intended::similar_name(cx.inventory(), &missing).is_some()
    {
        return cx.support(&complaint.finding.cause, &[outcome]);
    }
    let name = format!("{} {}", missing.kind, missing.key.name);
    let user = cx.inventory().workload_of(&error.object);
    let facts = [
        ("missing", &*name),
        ("user", &*user.key.name),
        ("pruner", app.meta.name()),
    ];
    let before = cx.findings.mark();
    let evidence = vec![error.clone(), outcome.clone()];
    if complaint.finding.cause == causes::RECURRING_ERROR {
        cx.report(
            Finding::new(
                causes::PRUNED_WHILE_IN_USE,
                &app.reference(),
                confidence::STRONG,
            )
            .evidence(evidence)
            .facts(&facts),
        );
    } else {
        let values = Comparison::absent(outcome, &cx.inventory().exists(&missing));
        cx.report(
            Finding::new(causes::PRUNED_BY_SYNC, &missing, confidence::CERTAIN)
                .evidence(evidence)
                .facts(&facts)
                .confirmed_by(values),
        );
    }
    cx.explain(
        |other| complaint.is_repeated_by(other),
        before,
        confidence::POSSIBLE,
    );
}

fn failed(
    cx: &mut Context<'_>,
    complaint: &Complaint<'_>,
    app: &Arc<App>,
    op: &Operation,
    missing: &ObjectRef,
) {
    // A hook that needs what its own sync would create later is the cause of that failure.
    let user = cx.inventory().workload_of(&complaint.error.object);
    if op
        .results
        .iter()
        .any(|result| !result.hook.is_empty() && object_of(result) == user)
    {
        return;
    }
    let object = app.reference();
    let before = cx.findings.mark();
    sync::examine(cx, app, &object);
    if !cx.has_root_cause_since(before, confidence::LIKELY) {
        let name = format!("{} {}", missing.kind, missing.key.name);
        let facts = [("message", &*op.message), ("missing", &*name)];
        let evidence = vec![sync::message(&object, op).evidence()];
        let finding = Finding::new(
            causes::SYNC_LEFT_OBJECT_MISSING,
            &object,
            confidence::SUPPORTED,
        )
        .evidence(evidence)
        .facts(&facts);
        cx.report(finding);
    }
    cx.explain(
        |other| complaint.is_repeated_by(other),
        before,
        confidence::LIKELY,
    );
}
