//! Rules for Argo CD Applications: follows comparison, sync and health problems to the object at
//! fault.

pub(crate) mod components;
pub(crate) mod drift;
pub(crate) mod sync;
pub(crate) mod write_conflict;

use std::sync::Arc;

use crate::{
    domain::{App, AppResource, Condition, Health, ObjectRef, Operation, Phase, SyncStatus, Time},
    insight::diagnosis::{
        engine::{
            context::{Context, span},
            signal::{Signal, field},
        },
        lookup::{applications, log_evidence},
        rules::{self, namespace, workload},
    },
    inventory::Inventory,
};

/// Maximum number of resources to examine per Application.
const MOST: usize = 6;
/// Seconds that a rollout or an automatic sync may take.
const LONGEST_ROLLOUT: i64 = 900;
/// Seconds that a change may wait for a manual sync.
const LONGEST_UNSYNCED: i64 = 86_400;
/// Seconds that deleting all of an Application's resources may take.
const DELETION_GRACE: i64 = 300;

/// Examines an Application. Returns whether it is failing.
pub(crate) fn examine(cx: &mut Context<'_>, app: &Arc<App>) -> bool {
    let object = app.reference();
    let before = cx.findings.len();
    let mut trouble = false;
    let (inventory, conditions) = (cx.inventory(), app.conditions.iter());
    for one in conditions.filter(|one| !is_false_alarm(inventory, app, one)) {
        let error = one.kind.ends_with("Error");
        trouble |= error || &*one.kind == "SharedResourceWarning";
        cx.fail(
            format!("{} reports {}", app.meta.key.name, one.kind),
            one.message.to_string(),
        );
        let signal = Signal::field(
            &object,
            format!("app:{}", one.kind),
            &format!("status.conditions[{}]", one.kind),
            &*one.message,
        );
        cx.match_runbooks(&applications::argo_facts(signal, app));
    }
    trouble |= deletion(cx, app, &object);
    trouble |= sync::examine(cx, app, &object);
    trouble |= drift::examine(cx, app, &object);
    // Until the comparison succeeds, the reported health says nothing about the resources.
    let compared = app.error().is_none() || app.sync != SyncStatus::Unknown;
    let (broken, outdated) = if compared {
        resources(cx, app)
    } else {
        components::server(cx);
        (false, false)
    };
    trouble |= broken || components::controller(cx, app, &object);
    if !trouble {
        trouble = write_conflict::among(cx, app);
    }
    let ill = health(cx, app, outdated);
    if ill && cx.findings.len() == before {
        let evidence = vec![field(
            &object,
            "status.health",
            format!("{} {}", app.health.as_str(), app.health_message),
        )];
        let facts = [("message", &*app.health_message)];
        cx.report("resource-health-degraded", &object, 0.4, evidence, &facts);
        trouble = true;
    }
    trouble || unsettled(cx, app, &object)
}

/// Whether a shared resource warning names an Application on another cluster. Argo CD does not
/// compare the clusters before it warns.
fn is_false_alarm(inventory: &Inventory, app: &App, one: &Condition) -> bool {
    let named = one
        .message
        .rsplit_once(" and ")
        .map(|(_, name)| name.trim());
    let Some(name) = named.filter(|_| &*one.kind == "SharedResourceWarning") else {
        return false;
    };
    let name = name.rsplit('/').next().unwrap_or(name);
    let other = inventory.apps.iter().find(|one| **one.meta.name() == *name);
    other.is_some_and(|other| other.server != app.server)
}

/// Checks the health that Argo CD reports. Returns whether it is bad and not out of date.
fn health(cx: &mut Context<'_>, app: &App, outdated: bool) -> bool {
    let health = app.true_health();
    let sick = matches!(
        health,
        Health::Degraded | Health::Missing | Health::Progressing | Health::Unknown
    );
    let word = health.as_str();
    let mut missing = app.resources.iter();
    let waits = missing.any(|one| one.health == Some(Health::Missing) && !was_made(app, one));
    let words = if outdated {
        format!("its workloads are healthy; Argo CD reports {word} until its next refresh")
    } else if waits {
        format!("{word}: new resources in Git are waiting for a sync")
    } else {
        word.to_owned()
    };
    let name = app.meta.name();
    cx.expect(
        !sick || outdated || waits,
        format!("{name} has no unhealthy resource"),
        format!("{name} is not healthy"),
        words,
    );
    let ill = health == Health::Degraded || health == Health::Missing && !waits;
    ill && !outdated
}

/// Reports an Application that is stuck in deletion. Returns whether it is stuck.
fn deletion(cx: &mut Context<'_>, app: &App, object: &ObjectRef) -> bool {
    let deleted = app.meta.deleting.time();
    if deleted.is_none_or(|since| cx.age(since) < DELETION_GRACE) {
        return false;
    }
    let finalizers: Vec<&str> = app.meta.finalizers.iter().map(|one| &**one).collect();
    let finalizers = finalizers.join(", ");
    let mut evidence = vec![field(object, "metadata.finalizers", finalizers.clone())];
    let mark = format!("application={}", app.meta.name());
    let tells = |line: &str| line.contains(&mark) && line.contains("deletion");
    evidence.extend(log_evidence::written_by(
        cx,
        "application-controller",
        tells,
    ));
    let namespaces = &cx.inventory().namespaces;
    let namespace = namespaces.find("", &app.namespace).cloned();
    let deeper = namespace.is_some_and(|namespace| {
        cx.descend(&namespace.reference(), |cx| {
            namespace::examine(cx, &namespace);
        })
    });
    cx.report(
        "finalizer-stuck",
        object,
        if deeper { 0.8 } else { 0.9 },
        evidence,
        &[("finalizer", &finalizers)],
    );
    true
}

/// Checks the managed resources that Argo CD reports as unhealthy. Returns whether one is failing, and
/// whether they have all recovered without Argo CD having noticed yet.
fn resources(cx: &mut Context<'_>, app: &Arc<App>) -> (bool, bool) {
    let (mut trouble, mut outdated) = (false, false);
    let mut sick: Vec<&AppResource> = app
        .resources
        .iter()
        .filter(|one| !one.hook && may_be_sick(cx, app, one))
        .collect();
    sick.sort_by_key(|one| one.health.unwrap_or(Health::Unknown));
    let all_seen = sick.len() <= MOST;
    for one in sick.into_iter().take(MOST) {
        let reference = one.reference();
        let before = cx.findings.len();
        let broken = rules::resource(cx, &reference);
        trouble |= broken;
        let told = cx.findings[before..]
            .iter()
            .any(|found| found.confidence >= 0.3);
        if let Some(health @ (Health::Degraded | Health::Missing)) = one.health {
            if health == Health::Missing && !was_made(app, one) {
                continue;
            }
            if !broken && workload::is_whole(cx, &reference) {
                outdated = true;
                continue;
            }
            trouble = true;
            let signal = Signal::field(
                &reference,
                "health",
                "status.health",
                format!("{} {}", health.as_str(), one.health_message),
            );
            let hit = cx.match_runbooks(&signal);
            if !told && hit == 0 {
                // For workloads, Argo CD only repeats that their pods are not ready.
                let workload = matches!(
                    &*one.kind,
                    "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicaSet" | "Job" | "Pod"
                );
                cx.report(
                    "resource-health-degraded",
                    &reference,
                    if workload { 0.5 } else { 0.9 },
                    vec![signal.evidence()],
                    &[("message", &one.health_message)],
                );
            }
        }
    }
    (trouble, outdated && !trouble && all_seen)
}

/// Whether a sync ever created the resource in the cluster. One that exists only in Git is waiting
/// for a sync: the problem is whatever blocks that sync, or there is none if syncs are manual.
fn was_made(app: &App, one: &AppResource) -> bool {
    let failed = |op: &Operation| op.phase != Phase::Succeeded;
    match &app.operation {
        None => app.auto_sync.is_some() || !app.history.is_empty(),
        Some(op) if failed(op) => false,
        Some(op) => {
            let mut known = op.results.iter();
            app.auto_sync.is_some()
                || known.any(|made| made.kind == one.kind && made.name == one.name)
        }
    }
}

/// Whether a resource should be examined, judged by its own health if known, otherwise by the
/// Application's.
fn may_be_sick(cx: &Context<'_>, app: &App, one: &AppResource) -> bool {
    let found = cx.inventory().object(&one.reference());
    if found
        .as_ref()
        .is_some_and(|found| found.meta().deleting.is_some())
    {
        return true;
    }
    match one.health {
        Some(Health::Healthy) => false,
        Some(_) => true,
        None => {
            let sick = matches!(
                app.health,
                Health::Degraded | Health::Progressing | Health::Missing
            );
            sick && found.is_some()
        }
    }
}

/// Reports an Application that has been Progressing or OutOfSync for longer than a rollout or a
/// sync takes.
fn unsettled(cx: &mut Context<'_>, app: &App, object: &ObjectRef) -> bool {
    if app
        .operation
        .as_ref()
        .is_some_and(|one| one.finished.is_none())
    {
        return false;
    }
    let lasts =
        |since: Option<Time>, seconds: i64| since.map(|at| cx.age(at)).filter(|age| *age > seconds);
    if app.health == Health::Progressing
        && let Some(age) = lasts(app.health_since, LONGEST_ROLLOUT)
    {
        let waiting = app
            .resources
            .iter()
            .filter(|one| one.health == Some(Health::Progressing));
        let waiting: Vec<String> = waiting
            .map(|one| format!("{} {}", one.kind, one.name))
            .collect();
        let evidence = vec![field(object, "status.health.status", "Progressing")];
        cx.report(
            "app-stuck-progressing",
            object,
            0.55,
            evidence,
            &[("duration", &span(age)), ("resources", &waiting.join(", "))],
        );
        return true;
    }
    if app.sync != SyncStatus::OutOfSync {
        return false;
    }
    // The status does not record when the Application went out of sync. An event does, for an hour;
    // after that the last sync is the only bound.
    let events = cx.events("Application", app);
    let turned = events
        .iter()
        .rfind(|event| event.message.ends_with("-> OutOfSync"))
        .and_then(|event| event.last);
    let last_sync = app
        .operation
        .as_ref()
        .and_then(|one| one.finished)
        .or(app.meta.created.time());
    let allowed = if app.auto_sync.is_some() {
        LONGEST_ROLLOUT
    } else {
        LONGEST_UNSYNCED
    };
    let Some(age) = lasts(turned.or(last_sync), allowed) else {
        return false;
    };
    let differing = app
        .resources
        .iter()
        .filter(|one| one.sync == SyncStatus::OutOfSync);
    let differing: Vec<String> = differing
        .take(MOST)
        .map(|one| format!("{} {}", one.kind, one.name))
        .collect();
    let evidence = vec![field(object, "status.sync.status", "OutOfSync")];
    let since = if turned.is_some() {
        format!("for {}", span(age))
    } else {
        format!("and was last synced {} ago", span(age))
    };
    cx.fail(
        format!("{} is OutOfSync {since}", app.meta.name()),
        differing.join(", "),
    );
    cx.report(
        "app-out-of-sync",
        object,
        0.55,
        evidence,
        &[("since", &since), ("resources", &differing.join(", "))],
    );
    true
}
