//! Resolves a killed process by the container's memory limit and its unit.

use super::failure::{Failure, Lead};
use crate::{
    domain::{Container, Pod},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            context::Context,
            findings::{Mark, Remark},
            signal::field,
        },
    },
};

/// No container runtime can start a process in fewer bytes than this.
const MIN_MEMORY: i64 = 1 << 20;

/// Reports a memory limit that has no unit, or `m` for `M`.
pub(crate) fn unit(cx: &mut Context<'_>, pod: &Pod) {
    let mut containers = pod.spec.all_containers();
    let found = containers.find_map(|container| {
        let limit = container.limits.get("memory")?;
        (!limit.is_zero() && limit.value() < MIN_MEMORY).then_some((container, limit))
    });
    let Some((container, limit)) = found else {
        return;
    };
    let (amount, suffix) = match limit.milli() % 1000 {
        0 => (limit.value(), ""),
        _ => (limit.milli(), "m"),
    };
    let written = format!("{amount}{suffix}");
    let lead = Lead::new(causes::MEMORY_LIMIT_UNIT, confidence::CERTAIN)
        .quoting([quote_limit(pod, container, &written)])
        .with("limit", written)
        .with("meant", format!("{amount}Mi"))
        .checked(format!(
            "The memory limit of {} is below 1Mi",
            container.name
        ));
    // Whatever else the runtime reports is a consequence.
    let own = pod.reference();
    let remark = Remark::AtMost(confidence::LIKELY);
    cx.findings
        .remark(Mark::START, |found| found.object == own, remark);
    let observed = field(&own, "status", pod.status_word());
    super::conclude(cx, pod, container, lead.quoting([observed]), None);
}

fn quote_limit(pod: &Pod, container: &Container, limit: &str) -> Evidence {
    let name = &container.name;
    let path = format!("spec.containers[{name}].resources.limits.memory");
    field(&pod.reference(), &path, limit)
}

/// The kernel's OOM killer may choose a child process, and the container then goes on.
pub(super) fn killed_child(_: &Context<'_>, failure: &Failure<'_>) -> Option<Lead> {
    let phrases = [
        "signal 9",
        "sigkill",
        "code -9",
        "status -9",
        "code 137",
        "status 137",
    ];
    let is_killed = failure.error.has(&phrases) || failure.error.words().last() == Some("Killed");
    if !is_killed {
        return None;
    }
    let limit = failure.container.limits.get("memory")?.in_manifest();
    let evidence = quote_limit(failure.pod, failure.container, &limit);
    let lead = Lead::new(causes::CHILD_OOM_KILLED, confidence::STRONG);
    Some(lead.quoting([evidence]).with("limit", limit))
}
