//! Corrects the path and the scheme of an HTTP probe.

use super::{Case, Remedy, container_of};
use crate::{
    domain::{CompactSort, json::text},
    fix::edits::target::set,
    insight::diagnosis::{causes, is_typo},
};

const PROBES: [&str; 3] = ["liveness", "readiness", "startup"];
/// Words in the usual paths of health endpoints.
const HEALTH_WORDS: [&str; 5] = ["health", "ready", "live", "ping", "status"];

/// Returns the name of the probe that a cause is about.
fn failing_probe(case: &Case<'_>) -> Option<&'static str> {
    match &*case.cause.runbook {
        causes::LIVENESS_PROBE_PATH | causes::LIVENESS_PROBE_PROTOCOL => Some("liveness"),
        causes::READINESS_PROBE_PATH | causes::READINESS_PROBE_PROTOCOL => Some("readiness"),
        causes::STARTUP_PROBE_PATH | causes::STARTUP_PROBE_PROTOCOL => Some("startup"),
        _ => None,
    }
}

/// Points the probes with a wrong path at a near miss of it in the container's settings. Without
/// one, the paths of other probes and of health endpoints are offered.
pub(super) fn path(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let container = case.container()?;
    let probe = failing_probe(case)?;
    let (pod, running) = container_of(case.inventory, case.cause, case.grounds.container())?;
    let field = |probe: &str| container.field(&[&format!("{probe}Probe"), "httpGet", "path"]);
    let path_of = |probe: &str| text(case.target.at(&field(probe)));
    let wrong = Some(path_of(probe))
        .filter(|path| !path.is_empty() && case.fact("actual") != Some("400"))?;
    let mut paths = case.review.configured_paths(pod, running);
    paths
        .retain(|path| is_typo(wrong, path) || HEALTH_WORDS.iter().any(|word| path.contains(word)));
    paths.extend(PROBES.map(|other| path_of(other).to_owned()));
    paths.retain(|path| !path.is_empty() && path != wrong);
    let has_near = paths.iter().any(|path| is_typo(wrong, path));
    paths.retain(|path| !has_near || is_typo(wrong, path));
    paths.compact_sort();
    paths.dedup();
    let label = case.target.label(container.name);
    let change = |path: &String| {
        let same = PROBES.into_iter().filter(|other| path_of(other) == wrong);
        let edits = same.map(|other| set(field(other), &**path)).collect();
        Remedy::new(format!("Probe {label} at {path}"), edits)
            .noting(format!(
                "{path} is in the container's configuration or in another of its probes."
            ))
            .open_if(!has_near)
    };
    Some(paths.iter().map(change).collect())
}

/// Sets the scheme that the probe's error says the server speaks.
pub(super) fn scheme(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let container = case.container()?;
    let probe = failing_probe(case)?;
    let says = |phrase: &str| {
        case.cause
            .evidence
            .iter()
            .any(|item| item.quote.contains(phrase))
    };
    let scheme = if says("HTTP response to HTTPS client") {
        "HTTP"
    } else {
        says("HTTP request to an HTTPS server").then_some("HTTPS")?
    };
    let check = |probe: &str| container.field(&[&format!("{probe}Probe"), "httpGet"]);
    let port = case.target.at(&check(probe)).get("port")?;
    let same = PROBES
        .into_iter()
        .filter(|other| case.target.at(&check(other))["port"] == *port);
    let edits = same
        .map(|other| set(check(other).keys(&["scheme"]), scheme))
        .collect();
    let summary = format!("Probe {} with {scheme}", case.target.label(container.name));
    Some(vec![Remedy::new(summary, edits)])
}
