//! Detects conflicts between self-heal and another writer, and identifies the field and the writer.

use std::sync::Arc;

use crate::{
    domain::{
        App, AppResource, Custom, FieldWriter, Object, ObjectRef, Operation, Phase, SyncStatus,
        Workload,
    },
    insight::diagnosis::{
        Evidence,
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        lookup::controller_logs,
    },
};

/// Number of self-heal syncs of the same revision that indicates a conflict.
const FIGHT: i64 = 3;
/// Number of syncs in the events, which are kept for an hour, that indicates a conflict if no
/// self-heal count is available.
const MANY: i32 = 10;
/// Event count above which a controller is assumed to be undoing another writer's changes.
const AGAIN: i32 = 5;

/// Maximum age, in seconds, of a write that counts as part of a conflict.
const RECENT: i64 = 3600;
/// The field managers of Argo CD itself.
const ARGO_CD: [&str; 2] = ["argocd-controller", "argocd-application-controller"];

/// Kinds that set the replica count of a workload.
const SCALERS: [&str; 2] = ["HorizontalPodAutoscaler", "ScaledObject"];

/// The writer that conflicts with Git, and the field that it writes.
struct Rival {
    writer: String,
    field: String,
    evidence: Vec<Evidence>,
}

/// Looks for a conflict over a field. Returns whether there is one.
pub(crate) fn examine(cx: &mut Context<'_>, app: &App, object: &ObjectRef) -> bool {
    let Some(op) = app.operation.as_ref() else {
        return false;
    };
    if app.sync != SyncStatus::OutOfSync || !matches!(op.phase, Phase::Succeeded | Phase::Running) {
        return false;
    }
    let Some((count, mut evidence)) = rounds(cx, app, object, op) else {
        return false;
    };
    let shared = app
        .conditions
        .iter()
        .any(|one| &*one.kind == "SharedResourceWarning");
    let rival = rival(cx, app, object);
    evidence.extend(rival.evidence);
    cx.report(
        "selfheal-drift",
        object,
        if shared { 0.6 } else { 0.93 },
        evidence,
        &[
            ("writer", &rival.writer),
            ("field", &rival.field),
            ("count", &count.to_string()),
        ],
    );
    true
}

/// Returns how often the same revision was synced, from Argo CD's counter or its events, with
/// evidence.
fn rounds(
    cx: &Context<'_>,
    app: &App,
    object: &ObjectRef,
    op: &Operation,
) -> Option<(i64, Vec<Evidence>)> {
    if op.self_heals >= FIGHT {
        let path = "status.operationState.operation.sync.autoHealAttemptsCount";
        let proof = field(object, path, op.self_heals.to_string());
        return Some((op.self_heals, vec![proof]));
    }
    let told = cx.inventory().self_heal_events(app);
    if let Some(last) = told.last()
        && cx.inventory().self_heals(app) >= FIGHT
    {
        let proof = vec![Signal::event(last).evidence()];
        return Some((cx.inventory().self_heals(app), proof));
    }
    let again = cx
        .inventory()
        .events_about("Application", &app.meta)
        .into_iter()
        .filter(|event| event.reason.starts_with("Operation") && event.count >= MANY)
        .max_by_key(|event| event.count)?;
    Some((
        i64::from(again.count),
        vec![Signal::event(again).evidence()],
    ))
}

/// Identifies the other writer from the drifting resource's field manager, autoscaler or events.
fn rival(cx: &Context<'_>, app: &App, object: &ObjectRef) -> Rival {
    let mut rival = Rival {
        writer: "another controller".to_owned(),
        field: "a field".to_owned(),
        evidence: Vec::new(),
    };
    let drifting = app
        .resources
        .iter()
        .filter(|one| one.sync == SyncStatus::OutOfSync);
    for one in drifting.take(3) {
        let words = format!("{} {} OutOfSync", one.kind, one.name);
        rival
            .evidence
            .push(field(object, "status.resources[]", words));
        let written = match cx.inventory().object(&one.reference()) {
            Some(Object::Workload(workload)) => last_writer(cx, &workload, None),
            _ => None,
        };
        let scaler = scaler_of(cx, app, one);
        if let Some(scaler) = &scaler {
            let path = "spec.scaleTargetRef";
            let words = format!("{} {}", one.kind, one.name);
            rival.evidence.push(field(scaler, path, words));
            rival.writer = scaler.short();
            rival.field = "spec.replicas".into();
        }
        let has_scaler = scaler.is_some();
        let parts = [Some(one.reference()), scaler];
        let named = parts.iter().flatten();
        let told = named
            .filter_map(|part| controller_logs::writer(cx, part))
            .next();
        rival.evidence.extend(told);
        let again = cx
            .inventory()
            .events
            .iter()
            .filter(|event| event.count > AGAIN && parts.contains(&Some(event.subject())));
        for event in again {
            if event.message.starts_with("Scaled") {
                rival.field = "spec.replicas".into();
            }
            rival.evidence.push(Signal::event(event).evidence());
        }
        if let Some(written) = written {
            // The autoscaler's name is more useful than that of the controller that acts for it.
            if !(has_scaler && written.is_autoscaler()) {
                rival.writer = written.manager;
                rival.field = written.field.into();
            }
            rival.evidence.push(written.evidence);
        }
    }
    rival
}

/// A write to a workload that `managedFields` records.
pub(crate) struct Write {
    pub manager: String,
    pub field: &'static str,
    pub evidence: Evidence,
}

impl Write {
    /// Whether the write was made on behalf of an autoscaler.
    pub(crate) fn is_autoscaler(&self) -> bool {
        self.field == "spec.replicas"
            && ["kube-controller-manager", "keda", "k3s"].contains(&&*self.manager)
    }
}

/// Returns the newest recent write by a manager other than Argo CD, optionally restricted to the
/// field `only`.
pub(crate) fn last_writer(
    cx: &Context<'_>,
    workload: &Workload,
    only: Option<&str>,
) -> Option<Write> {
    let is_recent = |at| cx.case.now.duration_since(at).as_secs() <= RECENT;
    // On a tie the first wins: the manager that scales may also own parts of the template from
    // earlier.
    let newest = |one: &FieldWriter<'_>| std::cmp::Reverse(one.at);
    let writer = workload
        .writers()
        .filter(|one| only.is_none_or(|only| only == one.field))
        .filter(|one| !ARGO_CD.contains(&one.manager) && one.at.is_none_or(is_recent))
        .min_by_key(newest)?;
    let path = "metadata.managedFields[].manager";
    Some(Write {
        manager: writer.manager.into(),
        field: writer.field,
        evidence: field(&workload.reference(), path, writer.manager),
    })
}

/// Returns the autoscalers that target a workload.
pub(crate) fn scalers(cx: &Context<'_>, target: &ObjectRef) -> Vec<Arc<Custom>> {
    let of_kind = |kind| cx.inventory().custom(kind);
    let all = SCALERS.into_iter().filter_map(of_kind);
    let there = all.flat_map(|all| all.in_namespace(&target.key.namespace));
    let sets_it = |one: &&Arc<Custom>| {
        let kind = one.text("spec.scaleTargetRef.kind");
        one.text("spec.scaleTargetRef.name") == Some(&*target.key.name)
            && kind.is_none_or(|kind| *kind == *target.kind)
    };
    there.filter(sets_it).cloned().collect()
}

/// Returns the autoscaler of a resource, from the cluster or from the same Application.
fn scaler_of(cx: &Context<'_>, app: &App, target: &AppResource) -> Option<ObjectRef> {
    let live = scalers(cx, &target.reference());
    live.first().map(|one| one.reference()).or_else(|| {
        app.resources
            .iter()
            .find(|one| SCALERS.contains(&&*one.kind))
            .filter(|_| matches!(&*target.kind, "Deployment" | "StatefulSet"))
            .map(AppResource::reference)
    })
}
