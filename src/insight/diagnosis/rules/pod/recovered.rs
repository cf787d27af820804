//! Detects a dependency that has recovered, so that the container is only waiting for its next
//! restart.

use std::sync::Arc;

use crate::{
    domain::{Conditions, ContainerState, Pod, Truth},
    insight::diagnosis::engine::{context::Context, signal::Signal},
};

/// Whether all ready backends became ready after the container that logged the error had
/// terminated.
pub(crate) fn is_back(pod: &Pod, signal: &Signal, behind: &[Arc<Pod>]) -> bool {
    let container = signal.log.as_ref().map(|key| &key.container);
    let status = pod
        .all_statuses()
        .find(|one| Some(&one.name) == container)
        .filter(|one| !matches!(one.state, ContainerState::Running(_)));
    let ended = status.and_then(|one| match &one.state {
        ContainerState::Terminated(end) => end.finished,
        _ => one.last.as_ref()?.finished,
    });
    let Some(ended) = ended else { return false };
    let mut ready = behind
        .iter()
        .filter_map(|one| one.conditions.as_slice().condition("Ready"))
        .filter(|one| one.status == Truth::True)
        .peekable();
    ready.peek().is_some() && ready.all(|one| one.since.time().is_some_and(|at| at > ended))
}

/// Reports that the dependency is available again and the container is only waiting for its next
/// start.
pub(crate) fn tell(cx: &mut Context<'_>, pod: &Pod, signal: &Signal, service: &str) {
    let object = pod.reference();
    let (proof, facts) = (vec![signal.evidence()], [("service", service)]);
    cx.report("dependency-is-back", &object, 0.9, proof, &facts);
}
