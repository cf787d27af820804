//! Detects conflicts between self-heal and another writer, and identifies the field and the writer.

use std::sync::Arc;

use crate::{
    domain::{
        App, AppResource, Custom, Event, FieldWriter, Object, ObjectRef, Phase, SyncStatus,
        Workload,
    },
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::Finding,
            signal::{Signal, field},
        },
        lookup::controller_logs,
    },
    inventory::Inventory,
};

/// Number of self-heal syncs of the same revision that indicates a conflict.
const MIN_SELF_HEALS: i64 = 3;
/// Number of syncs in the events, which are kept for an hour, that indicates a conflict if no
/// self-heal count is available.
const MIN_SYNC_EVENTS: i32 = 10;
/// Event count above which a controller is assumed to be undoing another writer's changes.
const REPEAT_THRESHOLD: i32 = 5;

/// Maximum age, in seconds, of a write that counts as part of a conflict.
const RECENT: i64 = 3600;
/// The field managers of Argo CD itself.
const ARGO_CD: [&str; 2] = ["argocd-controller", "argocd-application-controller"];

/// Kinds that set the replica count of a workload.
const SCALERS: [&str; 2] = ["HorizontalPodAutoscaler", "ScaledObject"];

/// What is known about the writer that conflicts with Git.
#[derive(Default)]
struct ConflictingWriter {
    writer: String,
    field: String,
    /// The field that names the writer.
    named_in: Option<Evidence>,
    /// The workload that an autoscaler scales.
    scaled: Option<ObjectRef>,
    /// The logs and events that show the writes.
    writes: Vec<Evidence>,
}

/// Looks for a conflict over a field. Returns whether there is one.
pub(crate) fn examine(cx: &mut Context<'_>, app: &App, object: &ObjectRef) -> bool {
    let keeps_syncing = match &app.operation {
        Some(op) => matches!(op.phase, Phase::Succeeded | Phase::Running),
        None => app.operation_filed,
    };
    if app.sync != SyncStatus::OutOfSync || !keeps_syncing {
        return false;
    }
    let Some((count, mut evidence)) = sync_count(cx, app, object) else {
        return false;
    };
    let drifting = app
        .resources
        .iter()
        .filter(|resource| resource.sync == SyncStatus::OutOfSync);
    let drifting: Vec<&AppResource> = drifting.take(3).collect();
    let mut conflict = ConflictingWriter::default();
    for resource in &drifting {
        let text = format!("{} {} OutOfSync", resource.kind, resource.name);
        evidence.push(field(object, "status.resources[]", text));
        find_writer(cx, app, resource, &mut conflict);
    }
    let resource = drifting.first().map_or_else(String::new, |first| {
        format!("{} {}", first.kind, first.name)
    });
    let times = count.to_string();
    let mut facts = vec![
        ("writer", &*conflict.writer),
        ("resource", &resource),
        ("count", &times),
    ];
    if !conflict.field.is_empty() {
        facts.push(("field", &*conflict.field));
    }
    if let Some(scaled) = &conflict.scaled {
        facts.extend([
            ("scaled_kind", &*scaled.kind),
            ("scaled_ns", &*scaled.key.namespace),
            ("scaled_name", &*scaled.key.name),
        ]);
    }
    let values = conflict
        .named_in
        .as_ref()
        .and_then(|writer| Comparison::against(evidence.first(), writer));
    let unchanged = drifting
        .first()
        .and_then(|first| unchanged_by(cx, first, count));
    let is_shared = app
        .conditions
        .iter()
        .any(|own| own.kind == "SharedResourceWarning");
    let (cause, level) = match unchanged {
        _ if is_shared => (causes::SELFHEAL_DRIFT, confidence::LIKELY),
        _ if values.is_some() => (causes::SELFHEAL_DRIFT, confidence::CERTAIN),
        // The generation does not count changes of labels and annotations, so this is not confirmed.
        Some(generation) if conflict.writes.is_empty() => {
            evidence.push(generation);
            (causes::SYNC_CHANGES_NOTHING, confidence::STRONG)
        }
        _ => (causes::SELFHEAL_DRIFT, confidence::SUPPORTED),
    };
    evidence.extend(conflict.writes);
    let finding = Finding::new(cause, object, level)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    true
}

/// Returns the generation of a resource if it is too low for the syncs to have changed its spec.
fn unchanged_by(cx: &Context<'_>, resource: &AppResource, syncs: i64) -> Option<Evidence> {
    let object = resource.reference();
    let generation = cx.inventory().object(&object)?.meta().generation;
    (1..syncs)
        .contains(&generation)
        .then(|| field(&object, "metadata.generation", generation.to_string()))
}

/// Returns how often the same revision was synced, from Argo CD's counter or its events, with
/// evidence.
fn sync_count(cx: &Context<'_>, app: &App, object: &ObjectRef) -> Option<(i64, Vec<Evidence>)> {
    let path = match app.operation {
        Some(_) => "status.operationState.operation.sync.autoHealAttemptsCount",
        None => "operation.sync.autoHealAttemptsCount",
    };
    let counted = app.self_heals();
    if counted >= MIN_SELF_HEALS {
        return Some((counted, vec![field(object, path, counted.to_string())]));
    }
    let events = cx.inventory().self_heal_events(app);
    if let Some(last) = events.last()
        && cx.inventory().self_heals(app) >= MIN_SELF_HEALS
    {
        let evidence = vec![Signal::event(last).evidence()];
        return Some((cx.inventory().self_heals(app), evidence));
    }
    let repeated = cx
        .inventory()
        .events_about("Application", &app.meta)
        .into_iter()
        .filter(|event| event.reason.starts_with("Operation") && event.count >= MIN_SYNC_EVENTS)
        .max_by_key(|event| event.count)?;
    Some((
        i64::from(repeated.count),
        vec![Signal::event(repeated).evidence()],
    ))
}

/// Identifies the other writer from the drifting resource's field manager, autoscaler or events.
fn find_writer(
    cx: &Context<'_>,
    app: &App,
    resource: &AppResource,
    conflict: &mut ConflictingWriter,
) {
    let scaler = scaler_of(cx, app, resource);
    if let Some(scaler) = &scaler {
        let text = format!("{} {}", resource.kind, resource.name);
        conflict.named_in = Some(field(scaler, "spec.scaleTargetRef", text));
        conflict.scaled = Some(ObjectRef::new(
            &resource.kind,
            &scaler.key.namespace,
            &resource.name,
        ));
        conflict.writer = scaler.short();
        conflict.field = "spec.replicas".into();
    }
    let objects = [Some(resource.reference()), scaler.clone()];
    // Argo CD's own lines name the Application.
    let is_foreign = |line: &str| !line.contains("application=");
    let logged = objects
        .iter()
        .flatten()
        .find_map(|reference| controller_logs::line_about(cx, reference, is_foreign));
    conflict.writes.extend(logged);
    let events = cx.inventory().events.in_namespace(&resource.namespace);
    let is_repeated = |event: &&Arc<Event>| {
        event.count > REPEAT_THRESHOLD && objects.contains(&Some(event.subject()))
    };
    for event in events.filter(is_repeated) {
        if event.message.starts_with("Scaled") {
            conflict.field = "spec.replicas".into();
        }
        conflict.writes.push(Signal::event(event).evidence());
    }
    if let Some(Object::Workload(workload)) = cx.inventory().object(&resource.reference())
        && let Some(written) = last_writer(cx, &workload, None)
    {
        // The autoscaler's name is more useful than that of the controller that acts for it.
        if !(scaler.is_some() && written.is_autoscaler()) {
            conflict.writer = written.manager;
            conflict.field = written.field.into();
        }
        conflict
            .named_in
            .get_or_insert_with(|| written.evidence.clone());
        conflict.writes.push(written.evidence);
    }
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
    let is_recent = |at| !cx.is_older_than(at, RECENT);
    // On a tie the first wins: the manager that scales may also own parts of the template from
    // earlier.
    let newest = |writer: &&FieldWriter| std::cmp::Reverse(writer.at);
    let writer = workload
        .writers
        .iter()
        .filter(|writer| only.is_none_or(|only| only == writer.field))
        .filter(|writer| {
            !ARGO_CD.contains(&writer.manager.as_str()) && writer.at.time().is_none_or(is_recent)
        })
        .min_by_key(newest)?;
    let path = "metadata.managedFields[].manager";
    Some(Write {
        manager: writer.manager.as_str().into(),
        field: writer.field,
        evidence: field(&workload.reference(), path, writer.manager.as_str()),
    })
}

/// Returns the autoscalers that target a workload.
pub(crate) fn scalers(inventory: &Inventory, target: &ObjectRef) -> Vec<Arc<Custom>> {
    let of_kind = |kind| inventory.custom(kind);
    let all = SCALERS.into_iter().filter_map(of_kind);
    let in_namespace = all.flat_map(|all| all.in_namespace(&target.key.namespace));
    let scales_target = |scaler: &&Arc<Custom>| {
        let kind = scaler.text("spec.scaleTargetRef.kind");
        scaler.text("spec.scaleTargetRef.name") == Some(&*target.key.name)
            && kind.is_none_or(|kind| *kind == *target.kind)
    };
    in_namespace.filter(scales_target).cloned().collect()
}

/// Returns the autoscaler of a resource, from the cluster or from the same Application.
fn scaler_of(cx: &Context<'_>, app: &App, target: &AppResource) -> Option<ObjectRef> {
    let live = scalers(cx.inventory(), &target.reference());
    live.first().map(|scaler| scaler.reference()).or_else(|| {
        if !matches!(&*target.kind, "Deployment" | "StatefulSet") {
            return None;
        }
        app.resources
            .iter()
            .find(|resource| SCALERS.contains(&&*resource.kind))
            .map(AppResource::reference)
    })
}
