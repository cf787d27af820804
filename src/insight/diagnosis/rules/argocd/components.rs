//! Argo CD's own servers: without them its word on an application is missing or old.

use crate::{
    domain::{App, ContainerStatus, ObjectRef, Pod, WorkloadKind},
    insight::diagnosis::{
        engine::{context::Context, signal::field},
        lookup::{log_evidence, workloads},
        rules::{pod::containers, workload},
    },
};

/// An application is compared every few minutes; one that was not for so long is left alone, seconds.
const STALE: i64 = 1800;

/// The cause that the repository server is to blame for.
const SERVER_DOWN: &str = "argocd-repo-server-down";

/// Looks into the repository server, whose log and pods tell why manifests do not come.
pub(crate) fn server(cx: &mut Context<'_>) {
    let inventory = cx.inventory();
    let servers: Vec<_> = inventory
        .workloads(WorkloadKind::Deployment)
        .iter()
        .filter(|one| one.meta.key.name.ends_with("repo-server"))
        .cloned()
        .collect();
    for one in servers {
        let title = format!("{} is running", one.meta.key);
        cx.check(title, one.ready > 0, one.ready_words());
        let object = one.reference();
        // what has to be brought back is the server, not the application that shows it
        for found in &mut cx.findings {
            if &*found.cause == SERVER_DOWN {
                found.object = object.clone();
                let (name, place) = (one.meta.name(), one.meta.namespace());
                found.facts.insert("server".into(), name.to_string());
                found.facts.insert("server_ns".into(), place.to_string());
            }
        }
        if one.ready == 0 {
            cx.support(SERVER_DOWN, &[workloads::counts(&one)]);
            cx.descend(&object, |cx| {
                workload::examine(cx, &one);
            });
            continue;
        }
        for running in workloads::pods_of(cx, &one) {
            killed(cx, &running);
            let (namespace, name) = (running.meta.namespace(), running.meta.name());
            for (key, text) in cx.case.logs.of_pod(namespace, name) {
                log_evidence::quote(cx, &running, "log:argocd", key, text);
            }
        }
    }
}

/// A tool that was killed while it rendered, for the server's memory: the manifests are in order.
fn killed(cx: &mut Context<'_>, server: &Pod) {
    let told = cx.findings.iter().flat_map(|found| &found.evidence);
    let told = told
        .filter(|one| one.quote.contains("signal: killed"))
        .cloned();
    let proof: Vec<_> = told.take(1).collect();
    let last = |one: &&ContainerStatus| {
        one.last
            .as_ref()
            .is_some_and(|end| &*end.reason == "OOMKilled")
    };
    let status = server
        .all_statuses()
        .find(last)
        .filter(|_| !proof.is_empty());
    if let Some(status) = status {
        let before = cx.findings.len();
        cx.descend(&server.reference(), |cx| {
            containers::examine(cx, server, status);
        });
        cx.demote_if_deeper("manifest-generation-error", before);
    }
}

/// Looks into the controller where an application was not compared for long: what Argo CD says of it is as
/// old, and what Git has is not synced. Says whether the controller is down.
pub(crate) fn controller(cx: &mut Context<'_>, app: &App, object: &ObjectRef) -> bool {
    let Some(compared) = app.reconciled.filter(|at| cx.age(*at) > STALE) else {
        return false;
    };
    let inventory = cx.inventory();
    let kinds = [WorkloadKind::StatefulSet, WorkloadKind::Deployment];
    let mut all = kinds
        .iter()
        .flat_map(|kind| inventory.workloads(*kind).iter());
    let down = all.find(|one| {
        one.meta.name().ends_with("application-controller") && one.ready < one.desired.max(1)
    });
    let Some(down) = down.cloned() else {
        return false;
    };
    cx.check(
        format!("{} is running", down.meta.key),
        false,
        down.ready_words(),
    );
    let before = cx.findings.len();
    let place = down.reference();
    cx.descend(&place, |cx| {
        workload::examine(cx, &down);
    });
    if down.desired == 0 {
        let evidence = vec![field(&place, "spec.replicas", "0")];
        cx.report("argocd-controller-scaled-down", &place, 0.9, evidence, &[]);
    }
    let proof = field(object, "status.reconciledAt", compared.to_string());
    for found in &mut cx.findings[before..] {
        found.evidence.push(proof.clone());
    }
    cx.findings.len() > before
}
