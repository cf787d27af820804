//! Rules for the controller of a CSI driver: whether the containers that an operation needs are running.

use std::sync::Arc;

use crate::{
    domain::{Container, Pod, Workload},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison, context::Context, findings::Finding, placeholders,
            signal::Signal,
        },
        logs::{
            csi::{self, Operation},
            line,
        },
        lookup::{
            csi_drivers, log_tail,
            workloads::{counts, pods_of},
        },
        rules::{self, workload},
    },
};

/// The sidecars that each serve only some operations.
const SIDECARS: [(&str, &[Operation]); 5] = [
    ("provisioner", &[Operation::Create, Operation::Delete]),
    ("attacher", &[Operation::Attach, Operation::Release]),
    ("resizer", &[Operation::Resize]),
    ("snapshotter", &[]),
    ("health-monitor", &[]),
];

/// Returns the operations of a container that is one of the [`SIDECARS`].
fn sidecar_operations(container: &Container) -> Option<&'static [Operation]> {
    let is_named = |name: &str| container.name.contains(name) || container.image.contains(name);
    let (_, operations) = SIDECARS.iter().find(|(name, _)| is_named(name))?;
    Some(*operations)
}

/// Whether a container of a driver has a part in an operation.
pub(super) fn takes_part(container: &Container, operation: Operation) -> bool {
    sidecar_operations(container).is_none_or(|served| served.contains(&operation))
}

/// Returns the workloads that have the sidecar for an operation. Some drivers run each sidecar in a
/// workload of its own, beside the provisioner.
pub(super) fn serving(cx: &Context<'_>, driver: &str, operation: Operation) -> Vec<Arc<Workload>> {
    let has_sidecar = |workload: &&Arc<Workload>| {
        let containers = workload.template.containers.iter();
        let mut served = containers.filter_map(|container| sidecar_operations(container));
        served.any(|served| served.contains(&operation))
            && !csi_drivers::serves_another(cx, workload, driver)
    };
    let provisioners = csi_drivers::provisioners(cx, driver);
    if let Some(own) = provisioners.iter().find(has_sidecar) {
        return vec![own.clone()];
    }
    let Some(provisioner) = provisioners.first() else {
        return cx
            .inventory()
            .deployments
            .iter()
            .filter(has_sidecar)
            .cloned()
            .collect();
    };
    let index = cx.index(provisioner.meta.namespace());
    index
        .all_workloads()
        .iter()
        .filter(has_sidecar)
        .cloned()
        .collect()
}

pub(super) fn pods(cx: &Context<'_>, controllers: &[Arc<Workload>]) -> Vec<Arc<Pod>> {
    controllers
        .iter()
        .flat_map(|controller| pods_of(cx, controller))
        .collect()
}

/// Whether a controller can do an operation. A sidecar for another one may keep its pod unready.
pub(super) fn is_running(cx: &Context<'_>, controller: &Workload, operation: Operation) -> bool {
    let works = |pod: &Arc<Pod>| {
        let is_ready = |container: &Container| {
            pod.status_of(&container.name)
                .is_some_and(|status| status.ready)
        };
        let mut unready = pod
            .spec
            .containers
            .iter()
            .filter(|container| !is_ready(container))
            .peekable();
        unready.peek().is_some() && unready.all(|container| !takes_part(container, operation))
    };
    controller.ready > 0 || pods_of(cx, controller).iter().any(works)
}

/// Returns the error with which a driver's pod crashes. The driver's own comes first, because its
/// sidecars exit when they cannot reach it.
pub(super) fn crash(cx: &Context<'_>, pod: &Pod) -> Option<(Signal, String)> {
    let crashed = pod.statuses.iter().filter(|status| {
        !status.ready
            && status
                .last_termination()
                .is_some_and(|end| end.exit_code != 0)
    });
    let errors =
        crashed.filter_map(|status| log_tail::last_lines(cx, pod, status).into_iter().next());
    let error = errors.min_by_key(|error| {
        let name = error.log.as_ref().map_or("", |key| &key.container);
        let container = pod.spec.container(name);
        container.and_then(sidecar_operations).is_some()
            || ["proxy", "registrar", "liveness"]
                .iter()
                .any(|helper| name.contains(helper))
    })?;
    let message = csi::driver_message(&line::message(&error.text));
    Some((error, message))
}

/// Checks that a controller can do an operation, and reports why if it cannot. `waiting` shows that
/// something waits for it. Returns whether it runs.
pub(super) fn examine(
    cx: &mut Context<'_>,
    controller: &Workload,
    driver: &str,
    operation: Operation,
    waiting: &[Evidence],
) -> bool {
    let running = is_running(cx, controller, operation);
    cx.expect(
        running,
        format!("provisioner {} is running", controller.meta.key),
        format!("provisioner {} has no ready pod", controller.meta.key),
        controller.ready_words(),
    );
    if running {
        return true;
    }
    let before = cx.findings.mark();
    let pods = pods_of(cx, controller);
    for pod in &pods {
        rules::resource(cx, &pod.reference());
    }
    if !cx.findings.has_since(before) {
        workload::creation(cx, controller);
    }
    let object = controller.reference();
    let (line, error) = pods.iter().find_map(|pod| crash(cx, pod)).unzip();
    let facts = [
        ("driver", driver),
        ("provisioner", controller.meta.name()),
        ("maker", &placeholders::target(&object)),
        ("error", error.as_deref().unwrap_or_default()),
    ];
    let cause = causes::PROVISIONER_NOT_RUNNING;
    let runbook = line.as_ref().map_or(cause, |_| causes::PROVISIONER_CRASHES);
    let evidence = line
        .iter()
        .map(Signal::evidence)
        .chain(waiting.iter().cloned());
    let values = Comparison::exceeds(&counts(controller), 1, controller.ready);
    let finding = Finding::new(runbook, &object, confidence::CERTAIN)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    cx.explain(|found| found.cause == cause, before, confidence::POSSIBLE);
    false
}
