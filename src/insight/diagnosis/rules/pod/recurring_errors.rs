//! Pods that are ready and keep logging the same error. Only logs that are at hand are read: none is fetched
//! for a ready pod.

use crate::{
    domain::{LogKey, Pod, counted},
    insight::diagnosis::{
        engine::{
            context::Context,
            signal::{Finding, Signal},
        },
        logs::{
            digest::{Digest, Entry},
            line::Role,
        },
        rules::pod::{containers, service_dependency, upstream_error},
    },
};

/// An error that came less often may have been part of the start.
const REPEATED: usize = 3;
/// So often an error that no runbook knows has to come.
const OFTEN: usize = 10;
/// Causes that keep a running program from its work.
const CRIPPLING: [&str; 6] = [
    "db-",
    "disk-full",
    "readonly-filesystem",
    "rbac-forbidden",
    "oom-killed",
    "permission-denied-volume",
];

/// Returns whether a ready pod's log shows a failure that is still going on.
pub(crate) fn examine(cx: &mut Context<'_>, pod: &Pod) -> bool {
    let mut failing = false;
    for status in &pod.statuses {
        let key = LogKey::of(&pod.meta.key, &status.name, false);
        let Some(digest) = cx.digest(&key) else {
            continue;
        };
        // it is going on if the next occurrence is not overdue
        let is_current = |entry: &&Entry| {
            entry.count >= REPEATED
                && (entry.role >= Role::Warning || entry.distance == 0)
                && entry.distance * entry.count <= 3 * digest.length.saturating_sub(entry.distance)
        };
        let current: Vec<&Entry> = digest.errors().filter(is_current).collect();
        let before = cx.findings.len();
        for entry in &current {
            let signal =
                containers::named(Signal::entry("log:app", &key, entry, None), pod, status);
            if entry.matches {
                cx.match_runbooks(&Signal {
                    weight: 0.85,
                    ..signal.clone()
                });
            }
            service_dependency::examine(cx, pod, &signal);
        }
        let own = pod.reference();
        let counts = |found: &Finding| {
            found.confirmed && found.confidence >= 0.9 && found.cause != "service-not-found"
                || found.object != own && found.cause != "dependency-refused"
                || CRIPPLING.iter().any(|cause| found.cause.starts_with(cause))
        };
        cx.findings
            .extract_if(before.., |found| !counts(found))
            .for_each(drop);
        if cx.findings.len() > before {
            upstream_error::database(cx, pod);
            failing = true;
        } else if let Some(worst) = current
            .iter()
            .filter(|entry| entry.role >= Role::Error)
            .max_by_key(|entry| entry.count)
        {
            failing |= unexplained(cx, pod, &key, &digest, worst);
        }
    }
    failing
}

/// The platform's own operators log errors all day, so this is a fault only for an application that serves
/// requests, and only where the error is much of its log.
fn unexplained(
    cx: &mut Context<'_>,
    pod: &Pod,
    key: &LogKey,
    digest: &Digest,
    worst: &Entry,
) -> bool {
    let namespace = pod.meta.namespace();
    let is_platform = namespace.starts_with("openshift")
        || namespace.starts_with("kube-")
        || namespace.ends_with("-system");
    let serves = cx
        .index(namespace)
        .services(&pod.meta.labels)
        .next()
        .is_some();
    let is_frequent = worst.count >= OFTEN && worst.count * 20 >= digest.length;
    let is_all_it_says = worst.distance == 0 && worst.count * 2 >= digest.length;
    let fault = !is_platform && serves && (is_frequent || is_all_it_says);
    // with errors of its own, an exception's root cause says more than the line that announces it
    let root = digest
        .fatal
        .as_ref()
        .filter(|fatal| fatal.role >= Role::Exception)
        .unwrap_or(worst);
    cx.fail(
        format!("{} keeps logging an error", key.container),
        counted(worst.count, "time"),
    );
    let evidence = vec![Signal::entry("log:app", key, root, None).evidence()];
    let facts = [
        ("container", &*key.container),
        ("error", &*root.message()),
        ("count", &*worst.count.to_string()),
    ];
    cx.report_or_note(
        fault,
        "recurring-error",
        &pod.reference(),
        0.45,
        evidence,
        &facts,
    )
}
