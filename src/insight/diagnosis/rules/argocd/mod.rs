//! Rules for Argo CD Applications: follows comparison, sync and health problems to the object at
//! fault.

pub(crate) mod components;
pub(crate) mod drift;
pub(crate) mod exclusions;
pub(crate) mod immutable;
pub(crate) mod sync;
pub(crate) mod write_conflict;

use std::sync::Arc;

use crate::{
    domain::{
        App, AppResource, CompactSort, Condition, Health, Key, Kind, ObjectRef, Operation, Phase,
        SyncStatus, Time, join_truncated,
    },
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{
                context::{Context, span},
                findings::Finding,
                signal::{Signal, field},
            },
            lookup::{conditions, controller_logs},
            rules::{self, workload},
        },
        installation::starved_services,
        volumes::{terminating::is_still_wanted, waiting::refusal_in},
    },
    inventory::Inventory,
};

/// Maximum number of resources to examine per Application.
const MAX_RESOURCES: usize = 6;
/// Seconds that a rollout or an automatic sync may take.
const LONGEST_ROLLOUT: i64 = 900;
/// Seconds that a change may wait for a manual sync.
const LONGEST_UNSYNCED: i64 = 86_400;
/// Seconds that deleting all of an Application's resources may take.
const DELETION_GRACE: i64 = 300;

/// Examines an Application. Returns whether it is failing.
pub(crate) fn examine(cx: &mut Context<'_>, app: &Arc<App>) -> bool {
    let object = app.reference();
    let before = cx.findings.mark();
    let refused = rules::storage::guard::examine_app(cx, app);
    let awaits_guard = refused == Some(true);
    if awaits_guard && app.meta.deleting.is_some() {
        return true;
    }
    let mut failing = false;
    let inventory = cx.inventory();
    let conditions = app.conditions.iter();
    for condition in conditions.filter(|condition| {
        !is_false_alarm(inventory, app, condition)
            && !sync::is_outdated(app, condition)
            && (refused.is_none() || refusal_in(&condition.message).is_none())
    }) {
        let error = condition.kind.ends_with("Error");
        failing |= error || &*condition.kind == "SharedResourceWarning";
        cx.fail(
            format!("{} reports {}", app.meta.key.name, condition.kind),
            condition.message.to_string(),
        );
        match_condition(cx, app, condition);
    }
    for (service, _) in starved_services(inventory, app) {
        failing |= rules::resource(cx, &service.reference());
    }
    failing |= deletion(cx, app, &object);
    let awaits_pvc = terminating_pvcs(cx, app);
    failing |= refused.unwrap_or_else(|| sync::examine(cx, app, &object));
    // self-heal prunes such a PVC again and again, although nobody else writes to it
    failing |= awaits_pvc || awaits_guard || drift::examine(cx, app, &object);
    // Until the comparison succeeds, the reported health says nothing about the resources.
    let compared = app.error().is_none() || app.sync != SyncStatus::Unknown;
    let (broken, outdated) = if compared {
        resources(cx, app)
    } else {
        components::server(cx);
        (false, false)
    };
    failing |= broken || components::controller(cx, app, &object);
    if !failing {
        failing = write_conflict::examine_app(cx, app);
    }
    let unhealthy = health(cx, app, outdated);
    if unhealthy && !cx.findings.has_since(before) {
        let evidence = vec![field(
            &object,
            "status.health",
            format!("{} {}", app.health.as_str(), app.health_message),
        )];
        let facts = [("message", &*app.health_message)];
        let finding = Finding::new(causes::RESOURCE_HEALTH_DEGRADED, &object, confidence::WEAK)
            .evidence(evidence)
            .facts(&facts);
        cx.report(finding);
        failing = true;
    }
    if let Some(error) = app.error()
        && !cx.findings.has_since(before)
    {
        let evidence = vec![conditions::signal(&object, error).evidence()];
        let facts = [("message", &*error.message)];
        let finding = Finding::new(causes::UNEXPLAINED, &object, confidence::WEAK)
            .evidence(evidence)
            .facts(&facts);
        cx.report(finding);
    }
    failing || check_stalled(cx, app, &object)
}

/// Matches a condition of an Application against the runbooks.
fn match_condition(cx: &mut Context<'_>, app: &App, condition: &Condition) {
    let signal = Signal {
        topic: format!("app:{}", condition.kind),
        ..conditions::signal(&app.reference(), condition)
    };
    cx.match_runbooks(&sync::argo_facts(signal, app));
}

/// Whether a shared resource warning names an Application on another cluster. Argo CD does not
/// compare the clusters before it warns.
fn is_false_alarm(inventory: &Inventory, app: &App, condition: &Condition) -> bool {
    let named = condition
        .message
        .rsplit_once(" and ")
        .map(|(_, name)| name.trim());
    if &*condition.kind != "SharedResourceWarning" {
        return false;
    }
    let Some(name) = named else {
        return false;
    };
    let name = name.rsplit('/').next().unwrap_or(name);
    let other = inventory
        .apps
        .iter()
        .find(|candidate| **candidate.meta.name() == *name);
    other.is_some_and(|other| other.server != app.server)
}

/// Checks the health that Argo CD reports. Returns whether it is bad and not out of date.
fn health(cx: &mut Context<'_>, app: &App, outdated: bool) -> bool {
    let health = app.true_health();
    let not_healthy = matches!(
        health,
        Health::Degraded | Health::Missing | Health::Progressing | Health::Unknown
    );
    let word = health.as_str();
    let mut missing = app.resources.iter();
    let awaits_sync = missing
        .any(|resource| resource.health == Some(Health::Missing) && !was_created(app, resource));
    let detail = if outdated {
        format!("its workloads are healthy; Argo CD reports {word} until its next refresh")
    } else if awaits_sync {
        format!("{word}: new resources in Git are waiting for a sync")
    } else {
        word.to_owned()
    };
    let name = app.meta.name();
    cx.expect(
        !not_healthy || outdated || awaits_sync,
        format!("{name} has no unhealthy resource"),
        format!("{name} is not healthy"),
        detail,
    );
    let unhealthy = health == Health::Degraded || health == Health::Missing && !awaits_sync;
    unhealthy && !outdated
}

/// Reports an Application that is stuck in deletion. Returns whether it is stuck.
fn deletion(cx: &mut Context<'_>, app: &App, object: &ObjectRef) -> bool {
    if !cx.is_terminating_for(&app.meta, DELETION_GRACE) {
        return false;
    }
    let mark = format!("application={}", app.meta.name());
    let is_relevant = |line: &str| line.contains(&mark) && line.contains("deletion");
    let line = controller_logs::find_line_of(cx, "application-controller", is_relevant);
    rules::report_finalizers(
        cx,
        object,
        &app.meta,
        confidence::CONFIRMED,
        Vec::from_iter(line),
    );
    let before = cx.findings.mark();
    rules::resource(cx, &Kind::Namespace.at(&Key::new("", &app.namespace)));
    cx.demote_if_deeper(causes::FINALIZER_STUCK, before);
    true
}

/// Checks the managed resources that Argo CD reports as unhealthy. Returns whether one is failing, and
/// whether they have all recovered without Argo CD having noticed yet.
fn resources(cx: &mut Context<'_>, app: &Arc<App>) -> (bool, bool) {
    let mut failing = false;
    let mut outdated = false;
    let mut suspects: Vec<&AppResource> = app
        .resources
        .iter()
        .filter(|resource| !resource.hook && may_be_unhealthy(cx, app, resource))
        .collect();
    // Only Argo CD's API has the health of each resource.
    suspects.compact_sort_by_key(|resource| {
        let found = cx.inventory().object(&resource.reference());
        (
            resource.health.unwrap_or(Health::Unknown),
            !found.as_ref().is_some_and(rules::related::looks_unwell),
        )
    });
    let all_seen = suspects.len() <= MAX_RESOURCES;
    for resource in suspects.into_iter().take(MAX_RESOURCES) {
        let reference = resource.reference();
        let before = cx.findings.mark();
        let broken = rules::resource(cx, &reference);
        failing |= broken;
        let explained = cx
            .findings
            .since(before)
            .any(|finding| finding.confidence >= confidence::WEAK);
        if let Some(health @ (Health::Degraded | Health::Missing)) = resource.health {
            if health == Health::Missing && !was_created(app, resource) {
                continue;
            }
            if !broken && workload::is_healthy(cx, &reference) {
                outdated = true;
                continue;
            }
            failing = true;
            let signal = Signal::field(
                &reference,
                "health",
                "status.health",
                format!("{} {}", health.as_str(), resource.health_message),
            );
            let hit = cx.match_runbooks(&signal);
            if !explained && hit == 0 {
                // For workloads, Argo CD only repeats that their pods are not ready.
                let workload = matches!(
                    &*resource.kind,
                    "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicaSet" | "Job" | "Pod"
                );
                cx.report(
                    Finding::new(
                        causes::RESOURCE_HEALTH_DEGRADED,
                        &reference,
                        if workload {
                            confidence::POSSIBLE
                        } else {
                            confidence::STRONG
                        },
                    )
                    .evidence([signal.evidence()])
                    .fact("message", &resource.health_message),
                );
            }
        }
    }
    (failing, outdated && !failing && all_seen)
}

/// Whether a sync ever created the resource in the cluster. One that exists only in Git is waiting
/// for a sync: the problem is whatever blocks that sync, or there is none if syncs are manual.
fn was_created(app: &App, resource: &AppResource) -> bool {
    let failed = |op: &Operation| op.phase != Phase::Succeeded;
    match &app.operation {
        None => app.auto_sync.is_some() || !app.history.is_empty(),
        Some(op) if failed(op) => false,
        Some(op) => {
            let mut results = op.results.iter();
            app.auto_sync.is_some()
                || results
                    .any(|result| result.kind == resource.kind && result.name == resource.name)
        }
    }
}

/// Whether a resource should be examined, judged by its own health if known, otherwise by the
/// Application's.
fn may_be_unhealthy(cx: &Context<'_>, app: &App, resource: &AppResource) -> bool {
    let found = cx.inventory().object(&resource.reference());
    if found
        .as_ref()
        .is_some_and(|found| found.meta().deleting.is_some())
    {
        return true;
    }
    match resource.health {
        Some(Health::Healthy) => false,
        Some(_) => true,
        None => {
            let app_unhealthy = matches!(
                app.health,
                Health::Degraded | Health::Progressing | Health::Missing
            );
            app_unhealthy && found.is_some()
        }
    }
}

/// Lists some resources of an Application.
fn names(app: &App, is_selected: impl Fn(&AppResource) -> bool) -> String {
    let selected = app.resources.iter().filter(|own| is_selected(own));
    let names = selected.map(|own| format!("{} {}", own.kind, own.name));
    join_truncated(&names.collect::<Vec<_>>(), MAX_RESOURCES)
}

/// Reports an Application that has been Progressing or OutOfSync for longer than a rollout or a
/// sync takes.
fn check_stalled(cx: &mut Context<'_>, app: &App, object: &ObjectRef) -> bool {
    if app
        .operation
        .as_ref()
        .is_some_and(|op| op.finished.is_none())
    {
        return false;
    }
    let lasts = |since: Option<Time>, seconds: i64| {
        let since = since.filter(|at| cx.is_older_than(*at, seconds));
        since.map(|at| cx.age(at))
    };
    if app.health == Health::Progressing
        && let Some(age) = lasts(app.health_since, LONGEST_ROLLOUT)
    {
        let waiting = names(app, |own| own.health == Some(Health::Progressing));
        let evidence = vec![field(object, "status.health.status", "Progressing")];
        let finding = Finding::new(causes::APP_STUCK_PROGRESSING, object, confidence::POSSIBLE)
            .evidence(evidence)
            .fact("duration", &span(age))
            .fact("resources", &waiting);
        cx.report(finding);
        return true;
    }
    if app.sync != SyncStatus::OutOfSync {
        return false;
    }
    let out_of_sync_since = crate::insight::health::drift::out_of_sync_since(cx.inventory(), app);
    let (last_step, step) = match &app.operation {
        Some(op) => (op.finished, "synced"),
        // Argo CD has dropped the last sync for one that waits to start.
        None if app.operation_filed => (app.reconciled, "compared"),
        None => (app.meta.created.time(), "synced"),
    };
    let allowed = if app.auto_sync.is_some() {
        LONGEST_ROLLOUT
    } else {
        LONGEST_UNSYNCED
    };
    let Some(age) = lasts(out_of_sync_since.or(last_step), allowed) else {
        return false;
    };
    let differing = names(app, |own| own.sync == SyncStatus::OutOfSync);
    let evidence = vec![field(object, "status.sync.status", "OutOfSync")];
    let since = if out_of_sync_since.is_some() {
        format!("for {}", span(age))
    } else {
        format!("and was last {step} {} ago", span(age))
    };
    cx.fail(
        format!("{} is OutOfSync {since}", app.meta.name()),
        &differing,
    );
    let finding = Finding::new(causes::APP_OUT_OF_SYNC, object, confidence::POSSIBLE)
        .evidence(evidence)
        .fact("since", &since)
        .fact("resources", &differing);
    cx.report(finding);
    true
}

/// Examines the PVCs that were deleted while in use. Returns whether there is one.
fn terminating_pvcs(cx: &mut Context<'_>, app: &App) -> bool {
    let inventory = cx.inventory();
    let mut is_any = false;
    for resource in app
        .resources
        .iter()
        .filter(|resource| resource.kind == Kind::Claim.as_str() && app.deploys_beside_itself())
    {
        let pvc = inventory.claims.find(&resource.namespace, &resource.name);
        if pvc.is_some_and(|pvc| is_still_wanted(inventory, pvc)) {
            is_any |= rules::resource(cx, &resource.reference());
        }
    }
    is_any
}
