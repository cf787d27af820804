//! Finds a sync that waits for a workload or a hook whose Secret, ConfigMap or ServiceAccount it would only apply afterwards.

use crate::{
    domain::{App, Container, Health, ObjectRef, Operation, Phase, Pod, SyncStatus},
    insight::diagnosis::{
        causes, confidence,
        engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        lookup::mounts::{self, Use},
        rules::argocd::sync,
    },
    insight::graph::secrets::Operator,
};

/// Runbooks for what a pod shows when it lacks an object.
const OF_ABSENCE: [&str; 8] = [
    causes::APP_ERROR_UNKNOWN,
    causes::DB_AUTH_FAILED,
    causes::MISSING_CONFIGMAP,
    causes::MISSING_ENV,
    causes::MISSING_SECRET,
    causes::OPTIONAL_VOLUME_EMPTY,
    causes::SERVICEACCOUNT_MISSING,
    causes::VARIABLE_OPTIONAL_SOURCE,
];

/// Examines the failing pods that the diagnosis has seen.
pub(super) fn examine(cx: &mut Context<'_>) {
    let inventory = cx.inventory();
    let seen = cx.seen().filter(|object| object.kind == "Pod");
    let pods = seen.filter_map(|object| inventory.pods.get(&object.key));
    let failing: Vec<_> = pods.filter(|pod| !pod.is_ready()).collect();
    for pod in failing {
        if let Some(app) = inventory.app_above("Pod", &pod.meta)
            && let Some(op) = &app.operation
            && awaits(op, &inventory.workload_of(&pod.reference()))
        {
            examine_pod(cx, pod, app, op);
        }
    }
    service_account(cx);
}

/// Examines a missing ServiceAccount, for which no pod was created.
fn service_account(cx: &mut Context<'_>) -> Option<()> {
    let inventory = cx.inventory();
    let found = cx
        .findings
        .iter()
        .find(|found| found.runbook == causes::SERVICEACCOUNT_MISSING)?;
    let user = found.evidence.first()?.object.clone();
    let used = Use {
        object: found.object.clone(),
        key: None,
        is_optional: false,
        is_frozen: true,
        path: "spec.template.spec.serviceAccountName".into(),
    };
    let app = inventory.app_above(&user.kind, inventory.object(&user)?.meta())?;
    let op = app
        .operation
        .as_ref()
        .filter(|op| awaits(op, &inventory.workload_of(&user)))?;
    let provider = unapplied_provider(cx, app, op, &used.object)?;
    report(cx, &user, app, op, &used, &provider);
    Some(())
}

/// Whether a sync waits for a workload. Its message names only one of several.
fn awaits(op: &Operation, workload: &ObjectRef) -> bool {
    let own = format!("/{}/{}", workload.kind, workload.key.name);
    op.phase == Phase::Running
        && (op.message.starts_with("waiting for healthy state of") || awaits_hook(op))
        && (op.message.ends_with(&own) || op.message.contains(" more "))
}

fn awaits_hook(op: &Operation) -> bool {
    op.message.starts_with("waiting for completion of hook")
}

fn examine_pod(cx: &mut Context<'_>, pod: &Pod, app: &App, op: &Operation) {
    for container in pod.spec.all_containers() {
        for used in mounts::uses(pod, container) {
            if (!used.is_optional || has_unexplained_exit(cx, pod, container))
                && let Some(provider) = unapplied_provider(cx, app, op, &used.object)
            {
                return report(cx, &pod.reference(), app, op, &used, &provider);
            }
        }
    }
}

/// Whether a container fails in a way that the lack of an optional object could explain.
fn has_unexplained_exit(cx: &Context<'_>, pod: &Pod, container: &Container) -> bool {
    let status = pod.status_of(&container.name);
    let end = status.and_then(|status| status.last_termination());
    end.is_some_and(|end| end.exit_code != 0 && end.reason != "OOMKilled")
        && cx
            .findings
            .iter()
            .all(|found| !found.confirmed || found.symptom || OF_ABSENCE.contains(&&*found.runbook))
}

/// Returns the resource that would provide a missing object, if the sync has not reached it.
fn unapplied_provider(
    cx: &Context<'_>,
    app: &App,
    op: &Operation,
    missing: &ObjectRef,
) -> Option<ObjectRef> {
    let inventory = cx.inventory();
    let resource = app.resources.iter().find(|own| {
        // A writer that is not applied cannot be read, but usually has the name of its Secret.
        let is_source = missing.kind == "Secret" && Operator::of_writer(&own.kind).is_some();
        (is_source || own.kind == missing.kind) && own.reference().key == missing.key
    })?;
    let provider = resource.reference();
    let mut results = op.results.iter();
    let is_applied =
        results.any(|result| result.kind == resource.kind && result.name == resource.name);
    let both = [missing, &provider];
    let exists = both
        .iter()
        .any(|object| inventory.exists(object).found().is_some());
    let is_reported = cx
        .findings
        .iter()
        .any(|found| found.object == *missing && OF_ABSENCE.contains(&&*found.runbook));
    let is_absent = resource.health == Some(Health::Missing)
        || is_reported
        || both
            .iter()
            .any(|object| inventory.exists(object).is_absent());
    (resource.sync == SyncStatus::OutOfSync && is_absent && !exists && !is_applied)
        .then_some(provider)
}

fn report(
    cx: &mut Context<'_>,
    own: &ObjectRef,
    app: &App,
    op: &Operation,
    used: &Use<'_>,
    provider: &ObjectRef,
) {
    let describe = |object: &ObjectRef| format!("{} {}", object.kind, object.key.name);
    let object = app.reference();
    let user = describe(&cx.inventory().workload_of(own));
    let missing = describe(&used.object);
    let provider = describe(provider);
    let reference = field(own, &used.path, &*missing);
    let unapplied = field(
        &object,
        "status.resources",
        format!("{provider}: OutOfSync"),
    );
    let (values, level) = if used.is_optional {
        (None, confidence::STRONG)
    } else {
        (
            Comparison::against(Some(&reference), &unapplied),
            confidence::CERTAIN,
        )
    };
    let evidence = vec![sync::message(&object, op).evidence(), reference, unapplied];
    let facts = [
        ("user", &*user),
        ("missing", &*missing),
        ("provider", &*provider),
        ("is_hook", &*awaits_hook(op).to_string()),
    ];
    let before = cx.findings.mark();
    let finding = Finding::new(causes::NEEDED_IN_LATER_WAVE, &object, level)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    let is_effect = |found: &Finding| OF_ABSENCE.contains(&&*found.runbook) && found.quotes(own);
    cx.explain(is_effect, before, confidence::LIKELY);
}
