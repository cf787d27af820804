//! Provisioner rules: finds the provisioner of a StorageClass and checks its health and logs.

use std::{collections::BTreeSet, sync::Arc};

use crate::{
    domain::{Claim, CompactSort, EnvValue, Kind, LogKey, Pod, StorageClass, Workload, counted},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            placeholders,
            signal::{Signal, field},
        },
        lookup::{
            controller_logs,
            csi_drivers::{
                PROVISIONER_NAME, mentions, node_plugin_pods, provisioners, related_pods,
            },
            pod_stage::{self, Stage},
            workloads::{counts, pods_of},
        },
        rules::{
            self,
            storage::{backend, lvms, node_plugin},
            workload,
        },
    },
};

/// Above this confidence a cause was stated explicitly, not guessed from a generic error.
const EXPLICIT: f64 = confidence::LIKELY;
/// Seconds within which a provisioner that runs responds to a new PVC.
const RESPONSE_GRACE: i64 = 300;

/// Examines the provisioner that should create the PVC's volume.
pub(crate) fn examine(cx: &mut Context<'_>, claim: &Claim, class: &StorageClass) {
    let object = claim.reference();
    let driver = class.provisioner.to_string();
    let waiting = cx.last_event(&object, &claim.meta, "ExternalProvisioning");
    let failure = cx.last_event(&object, &claim.meta, "ProvisioningFailed");
    let failed = failure.is_some();
    let controllers = provisioners(cx, &driver);
    let registered = cx.inventory().csi_drivers.find("", &driver).is_some();
    let mut evidence = Vec::from_iter(waiting.clone());
    evidence.push(field(&class.reference(), "provisioner", driver.clone()));
    if !cx.inventory().csi_drivers.is_empty() {
        cx.expect(
            registered,
            format!("CSIDriver {driver} exists"),
            format!("CSIDriver {driver} does not exist"),
            format!(
                "{} registered",
                counted(cx.inventory().csi_drivers.len(), "driver")
            ),
        );
    }

    for controller in &controllers {
        health(cx, controller, &driver, failed, &evidence);
    }
    let serves = |controller: &Arc<Workload>| mentions(&controller.template, &driver);
    // A provisioner with a similar name may run, but not mention this driver.
    let is_other =
        !registered && !controllers.iter().any(serves) && !cx.has_root_cause(confidence::POSSIBLE);
    if !failed && (controllers.is_empty() || is_other) {
        no_provisioner(cx, claim, class, registered, evidence);
    }
    let wanted = cx.wanted.len();
    for controller in &controllers {
        for pod in pods_of(cx, controller) {
            read_log(cx, &pod, claim);
        }
    }
    if cx.wanted.len() > wanted && !cx.has_root_cause(EXPLICIT) {
        cx.unknown(
            "the provisioner's logs were not checked",
            "not all of them were fetched",
        );
    }
    if let Some(failure) = failure.filter(|_| !cx.has_root_cause(confidence::POSSIBLE)) {
        // If the controller only relays an error from a node, that node's plugin has the details.
        for plugin in node_plugin_pods(cx, &driver, &failure.quote) {
            read_log(cx, &plugin, claim);
        }
    }
    node_plugin::for_pending(cx, claim, &driver);
    if !cx.has_root_cause(EXPLICIT) {
        // The driver's error is generic: its helper pods may have the reason.
        helper_pods(cx, claim, &driver, &controllers, failed);
    }
    lvms::examine(cx, &driver);
    backend::probes(cx, class);
    // Provisioning was requested long ago, with no response and no error.
    if let Some(waiting) = waiting.filter(|_| !failed && !cx.has_root_cause(confidence::POSSIBLE))
        && claim
            .meta
            .created
            .time()
            .is_some_and(|at| cx.is_older_than(at, RESPONSE_GRACE))
    {
        let (cause, facts) = (causes::PROVISIONER_NOT_RUNNING, [("driver", &*driver)]);
        cx.report(cause, &object, confidence::WEAK, vec![waiting], &facts);
    }
}

fn no_provisioner(
    cx: &mut Context<'_>,
    claim: &Claim,
    class: &StorageClass,
    registered: bool,
    mut evidence: Vec<Evidence>,
) {
    if cx.inventory().is_unlisted_in_paste(Kind::Deployment) {
        cx.unknown(
            "the provisioner was not checked",
            "describe output is not a complete list of workloads",
        );
        return;
    }
    let driver = class.provisioner.to_string();
    let nodes = cx
        .inventory()
        .csi_nodes
        .iter()
        .any(|node| node_plugin::has(node, &driver));
    let others = provisioner_names(cx);
    let known_drivers: Vec<String> = cx
        .inventory()
        .csi_drivers
        .iter()
        .map(|driver| driver.meta.key.name.to_string())
        .chain(others.iter().map(|evidence| evidence.quote.to_string()))
        .collect();
    let facts = [
        ("driver", driver.as_str()),
        ("class", &*class.meta.key.name),
        ("drivers", &known_drivers.join(", ")),
        ("claim", &*claim.meta.key.name),
    ];
    // Without an `ExternalProvisioning` event, the driver may just not be visible to us.
    let confidence = if evidence.len() > 1 {
        confidence::CONFIRMED
    } else {
        confidence::SUPPORTED
    };
    let unhealthy = related_pods(cx, &driver, &[])
        .into_iter()
        .find(|pod| pod_stage::stage(cx, pod) == Stage::Running);
    let (object, before) = (class.reference(), cx.findings.mark());
    if let Some(pod) = &unhealthy {
        evidence.push(field(&pod.reference(), "status.phase", pod.status_word()));
        rules::resource(cx, &pod.reference());
    }
    if registered || nodes || unhealthy.is_some() {
        let cause = causes::PROVISIONER_NOT_RUNNING;
        cx.report(cause, &object, confidence::STRONG, evidence, &facts);
        cx.demote_if_deeper(cause, before);
    } else if !cx.inventory().deployments.is_empty() || !cx.inventory().csi_drivers.is_empty() {
        let others = [others, similar_drivers(cx, &driver)].concat();
        let values = others
            .first()
            .and_then(|other| Comparison::against(evidence.last(), other));
        evidence.extend(others);
        let cause = causes::PROVISIONER_NAME_MISMATCH;
        cx.confirm(values, cause, &object, confidence, evidence, &facts);
    }
}

/// Examines a driver's helper pods that are unhealthy or were created for this PVC. If provisioning
/// failed, also reads the logs of the healthy ones.
fn helper_pods(
    cx: &mut Context<'_>,
    claim: &Claim,
    driver: &str,
    controllers: &[Arc<Workload>],
    failed: bool,
) {
    let is_for_claim = |pod: &&Arc<Pod>| {
        !claim.meta.uid.is_empty() && pod.meta.key.name.contains(&*claim.meta.uid)
    };
    let namespaces: BTreeSet<_> = controllers
        .iter()
        .map(|controller| controller.meta.key.namespace.clone())
        .collect();
    let pods = &cx.inventory().pods;
    let created = namespaces
        .iter()
        .flat_map(|namespace| pods.in_namespace(namespace).filter(is_for_claim));
    let created: Vec<_> = created.cloned().collect();
    for helper in created
        .into_iter()
        .chain(related_pods(cx, driver, controllers))
    {
        if is_for_claim(&&helper)
            || !matches!(
                pod_stage::stage(cx, &helper),
                Stage::Healthy | Stage::WithinGrace
            )
        {
            rules::resource(cx, &helper.reference());
        } else if failed {
            read_log(cx, &helper, claim);
        }
    }
}

/// The registered drivers whose names are closest to an unregistered one.
fn similar_drivers(cx: &Context<'_>, driver: &str) -> Vec<Evidence> {
    let shared = |name: &str| {
        let end = driver.bytes().rev().zip(name.bytes().rev());
        end.take_while(|(a, b)| a == b).count()
    };
    let drivers = &cx.inventory().csi_drivers;
    let mut names: Vec<_> = drivers
        .iter()
        .map(|csi_driver| &csi_driver.meta.key)
        .collect();
    names.compact_sort_by_key(|key| std::cmp::Reverse(shared(&key.name)));
    let closest = names.into_iter().take(2).map(|key| {
        let object = Kind::CsiDriver.at(key);
        field(&object, "metadata.name", &*key.name)
    });
    closest.collect()
}

/// The `PROVISIONER_NAME` values of non-CSI provisioners.
fn provisioner_names(cx: &Context<'_>) -> Vec<Evidence> {
    let deployments = cx.inventory().deployments.iter();
    let named = deployments.filter_map(|deployment| {
        let mut variables = deployment
            .template
            .containers
            .iter()
            .flat_map(|container| &container.env);
        let variable = variables.find(|variable| &*variable.name == PROVISIONER_NAME)?;
        let EnvValue::Literal(name) = &variable.value else {
            return None;
        };
        let path = "spec.template.spec.containers[].env[PROVISIONER_NAME]";
        let object = deployment.reference();
        Some(field(&object, path, &**name))
    });
    named.collect()
}

/// Checks that a provisioner workload runs, and examines its pods if it does not.
pub(crate) fn health(
    cx: &mut Context<'_>,
    controller: &Arc<Workload>,
    driver: &str,
    failed: bool,
    prior_evidence: &[Evidence],
) {
    let object = controller.reference();
    let name = controller.meta.key.name.to_string();
    let running = controller.ready > 0;
    cx.expect(
        running,
        format!("provisioner {} is running", controller.meta.key),
        format!("provisioner {} has no ready pod", controller.meta.key),
        controller.ready_words(),
    );
    if running {
        return;
    }

    let before = cx.findings.mark();
    for replica in pods_of(cx, controller) {
        rules::resource(cx, &replica.reference());
    }
    if !cx.findings.has_since(before) {
        workload::creation(cx, controller);
    }
    // A provisioner that has reported a failure was running then.
    let level = if failed {
        confidence::SUPPORTED
    } else {
        confidence::CERTAIN
    };
    let facts = [
        ("driver", driver),
        ("provisioner", &name),
        ("maker", &placeholders::target(&object)),
    ];
    let values = Comparison::exceeds(&counts(controller), 1, controller.ready);
    let cause = causes::PROVISIONER_NOT_RUNNING;
    cx.confirm(
        values,
        cause,
        &object,
        level,
        prior_evidence.to_vec(),
        &facts,
    );
    cx.explain(|found| found.cause == cause, before, confidence::POSSIBLE);
}

/// Matches the log of a ready driver pod, which often has more detail than the event.
fn read_log(cx: &mut Context<'_>, pod: &Pod, claim: &Claim) {
    if !pod.is_ready() {
        return;
    }
    for container in &pod.spec.containers {
        let key = LogKey::of(&pod.meta.key, &container.name, false);
        match cx.case.logs.at(&key) {
            Some(Ok(_)) => {}
            Some(Err(err)) => cx.unknown(
                format!("the log of {} was not checked", container.name),
                err,
            ),
            None => cx.wanted.push(key),
        }
    }
    let lines = controller_logs::lines(cx, pod, "log:driver").into_iter();
    let errors = lines
        .filter(|line| concerns(&line.text, claim))
        .map(|line| cx.match_runbooks(&line.with("claim", &*claim.meta.key.name)))
        .filter(|hits| *hits > 0)
        .count();
    if errors > 0 {
        let title = format!("{} in the CSI driver's log", counted(errors, "error"));
        cx.fail(title, format!("pod {}", pod.meta.name()));
    }
}

/// The last errors about a PVC's volume in the fetched logs of its driver's pods.
pub(crate) fn last_errors(cx: &Context<'_>, claim: &Claim) -> Vec<Evidence> {
    let classes = &cx.inventory().classes;
    let class = claim.class_name().and_then(|name| classes.find("", name));
    let Some(class) = class.filter(|_| !claim.meta.uid.is_empty()) else {
        return Vec::new();
    };
    let controllers = provisioners(cx, &class.provisioner);
    let pods = controllers
        .iter()
        .flat_map(|controller| pods_of(cx, controller));
    let is_error = |line: &Signal| {
        let line = line.text.to_lowercase();
        concerns(&line, claim) && (line.contains("error") || line.contains("fail"))
    };
    let last_two = |pod: Arc<Pod>| {
        let lines = controller_logs::lines(cx, &pod, "log:driver").into_iter();
        lines.rev().filter(is_error).take(2)
    };
    let pods = pods.chain(related_pods(cx, &class.provisioner, &controllers));
    pods.flat_map(last_two)
        .take(3)
        .map(|line| line.evidence())
        .collect()
}

/// Whether a driver's log line can be evidence for this PVC: it names this volume or none.
fn concerns(line: &str, claim: &Claim) -> bool {
    let other =
        line.contains("pvc-") && !claim.meta.uid.is_empty() && !line.contains(&*claim.meta.uid);
    let named = line.contains(&*claim.meta.key.name)
        || (!claim.meta.uid.is_empty() && line.contains(&*claim.meta.uid));
    named || !other
}
