//! Rules for Argo CD's repo server and application controller. Without them an Application's status
//! is missing or stale.

use crate::{
    domain::{App, ContainerStatus, ObjectRef, Pod, WorkloadKind},
    insight::diagnosis::{
        causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::{Finding, Mark},
            signal::field,
        },
        lookup::{controller_logs, workloads},
        rules::{self, pod::containers},
    },
};

/// Seconds without reconciliation after which a status is stale. The usual interval is a few
/// minutes.
const STALE: i64 = 1800;

/// Examines the repo server, whose pods and logs explain why manifests are not generated.
pub(crate) fn server(cx: &mut Context<'_>) {
    let inventory = cx.inventory();
    let servers: Vec<_> = inventory
        .workloads(WorkloadKind::Deployment)
        .iter()
        .filter(|deployment| deployment.meta.key.name.ends_with("repo-server"))
        .cloned()
        .collect();
    for server in servers {
        cx.expect(
            server.ready > 0,
            format!("{} is running", server.meta.key),
            format!("{} has no ready pod", server.meta.key),
            server.ready_words(),
        );
        let object = server.reference();
        // The object to fix is the server, not the Application that shows the error.
        let is_down = |found: &Finding| found.cause == causes::ARGOCD_REPO_SERVER_DOWN;
        for mut finding in cx.findings.supersede(Mark::START, is_down) {
            finding.object = object.clone();
            finding.facts.extend([
                ("server".into(), server.meta.name().to_string()),
                ("server_ns".into(), server.meta.namespace().to_string()),
            ]);
            cx.findings.add(finding);
        }
        let cause = causes::ARGOCD_REPO_SERVER_DOWN;
        let before = cx.findings.mark();
        if server.ready == 0 {
            cx.support(cause, &[workloads::counts(&server)]);
        }
        // A server that keeps being restarted is ready in between.
        if server.ready == 0 || cx.has_cause(cause) {
            rules::resource(cx, &object);
            cx.demote_if_deeper(cause, before);
        }
        for running in workloads::pods_of(cx, &server) {
            oom_killed(cx, &running);
            let namespace = running.meta.namespace();
            let name = running.meta.name();
            for (key, _) in cx.input.logs.of_pod(namespace, name) {
                controller_logs::quote(cx, "log:argocd", key);
            }
        }
    }
}

/// A rendering tool was killed because the repo server ran out of memory: the manifests are not at
/// fault.
fn oom_killed(cx: &mut Context<'_>, server: &Pod) {
    let quotes = cx.findings.iter().flat_map(|finding| &finding.evidence);
    let quotes = quotes
        .filter(|evidence| evidence.quote.contains("signal: killed"))
        .cloned();
    let kills: Vec<_> = quotes.take(1).collect();
    let was_oom_killed = |status: &&ContainerStatus| {
        status
            .last
            .as_ref()
            .is_some_and(|terminated| &*terminated.reason == "OOMKilled")
    };
    if !kills.is_empty()
        && let Some(status) = server.all_statuses().find(was_oom_killed)
    {
        let before = cx.findings.mark();
        cx.descend(&server.reference(), |cx| {
            containers::examine(cx, server, status);
        });
        cx.demote_if_deeper(causes::MANIFEST_GENERATION_ERROR, before);
    }
}

/// Examines the application controller if an Application was not reconciled for long. Returns
/// whether the controller is down.
pub(crate) fn controller(cx: &mut Context<'_>, app: &App, object: &ObjectRef) -> bool {
    let Some(reconciled) = app.reconciled.filter(|at| cx.is_older_than(*at, STALE)) else {
        return false;
    };
    let inventory = cx.inventory();
    let kinds = [WorkloadKind::StatefulSet, WorkloadKind::Deployment];
    let mut all = kinds
        .iter()
        .flat_map(|kind| inventory.workloads(*kind).iter());
    let down = all.find(|workload| {
        workload.meta.name().ends_with("application-controller")
            && workload.ready < workload.desired.max(1)
    });
    let Some(down) = down.cloned() else {
        return false;
    };
    cx.fail(
        format!("{} is not ready", down.meta.key),
        down.ready_words(),
    );
    let before = cx.findings.mark();
    let reference = down.reference();
    rules::resource(cx, &reference);
    if let values @ Some(_) =
        Comparison::exceeds(&field(&reference, "spec.replicas", "0"), 1, down.desired)
    {
        let cause = causes::ARGOCD_CONTROLLER_SCALED_DOWN;
        let finding = Finding::new(cause, &reference, confidence::CONFIRMED).confirmed_by(values);
        cx.report(finding);
    }
    let reconciled_at = field(object, "status.reconciledAt", reconciled.to_string());
    cx.support_since(before, reconciled_at);
    cx.findings.has_since(before)
}
