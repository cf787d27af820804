//! Notes a crash after which a container has not run for long enough to be called healthy.

use crate::{
    domain::{Object, Pod, counted},
    insight::{
        diagnosis::{
            causes,
            engine::{
                context::{Context, span},
                findings::Finding,
                signal::field,
            },
            lookup::{log_tail, workloads},
        },
        health::crashes::Crash,
    },
};

/// Examines a pod or a workload that has no fault.
pub(crate) fn note(cx: &mut Context<'_>, object: &Object) {
    let pods = match object {
        Object::Pod(pod) => vec![pod.clone()],
        Object::Workload(workload) => workloads::pods_of(cx, workload),
        _ => return,
    };
    for pod in &pods {
        if let Some(crash) = Crash::last_of(cx.inventory(), pod)
            && cx.is_newer_than(crash.at, crash.proof_seconds())
        {
            return report(cx, pod, crash);
        }
    }
}

fn report(cx: &mut Context<'_>, pod: &Pod, crash: Crash<'_>) {
    let Crash { status, end, at } = crash;
    let ending = format!("{} with exit code {}", end.word(), end.exit_code);
    cx.fail(
        format!("Container {} has crashed recently", status.name),
        format!("{ending}, {}", counted(status.restarts, "restart")),
    );
    let object = pod.reference();
    let path = log_tail::termination_path(status);
    let evidence = vec![field(&object, &path, format!("{ending} at {at}"))];
    let facts = [
        ("container", &*status.name),
        ("lasted", &span(crash.run_length())),
    ];
    let finding = Finding::note(causes::CONTAINER_CRASHED, &object)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
}
