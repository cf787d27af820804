//! Rollouts that do not finish, and workloads that their controller does not act on.

use crate::{
    domain::{Conditions, Workload},
    insight::diagnosis::{
        causes, confidence,
        engine::{context::Context, findings::Finding, signal::field},
        rules::component,
    },
};

/// Seconds after which a workload with no status at all counts as not observed by its controller.
const OBSERVATION_GRACE: i64 = 60;

/// Returns whether a rollout has stalled. A cause found in its pods, if any, is more specific.
pub(crate) fn examine(cx: &mut Context<'_>, workload: &Workload) -> bool {
    let object = workload.reference();
    let progressing = workload.conditions.as_slice().condition("Progressing");
    if let Some(stalled) = progressing
        .filter(|condition| condition.reason == "ProgressDeadlineExceeded" && !workload.paused)
    {
        cx.fail(
            format!("The rollout of {} passed its deadline", workload.meta.key),
            stalled.message.to_string(),
        );
        let evidence = vec![field(
            &object,
            "status.conditions[Progressing]",
            format!("{}: {}", stalled.reason, stalled.message),
        )];
        let finding =
            Finding::new(causes::ROLLOUT_STALLED, &object, confidence::POSSIBLE).evidence(evidence);
        cx.report(finding);
        return true;
    }
    if workload.observed_generation >= workload.meta.generation || workload.meta.deleting.is_some()
    {
        return false;
    }
    // The time of a spec change is not recorded, so the delay is known only for a workload that was
    // never observed.
    let never = workload.observed_generation == 0
        && workload.current == 0
        && workload.conditions.is_empty();
    let fault = never
        && !workload.meta.uid.is_empty()
        && workload
            .meta
            .created
            .time()
            .is_some_and(|at| cx.is_older_than(at, OBSERVATION_GRACE));
    if workload.observed_generation == 0 && !fault {
        return false;
    }
    let text = format!(
        "{}, but metadata.generation is {}",
        workload.observed_generation, workload.meta.generation
    );
    let evidence = vec![field(&object, "status.observedGeneration", text)];
    if fault {
        cx.fail(
            format!("No controller has observed {}", workload.meta.key),
            &*evidence[0].quote,
        );
        component::failing_pods_of(cx, &["kube-controller-manager"]);
    }
    let finding = Finding::new(causes::SPEC_NOT_OBSERVED, &object, confidence::POSSIBLE)
        .evidence(evidence)
        .noted_unless(fault);
    cx.report(finding);
    fault
}
