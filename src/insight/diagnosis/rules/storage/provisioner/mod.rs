//! Provisioner rules: finds the provisioner of a StorageClass and checks its health and logs.

mod leftover;

use std::{collections::BTreeSet, sync::Arc};

use crate::{
    domain::{Claim, CompactSort, EnvValue, Kind, Pod, StorageClass, Workload, counted},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::{Finding, Mark},
            signal::field,
        },
        logs::{csi::Operation, retry::Indirect},
        lookup::{
            csi_drivers::{
                PROVISIONER_NAME, is_driver, mentions, node_plugin_pods, provisioners, related_pods,
            },
            pod_stage::{self, Stage},
        },
        rules::{
            self, fallback,
            storage::{backend, controller, driver_log::Request, lvms, node_plugin, request},
        },
    },
};

/// Above this confidence a cause was stated explicitly, not guessed from a generic error.
const EXPLICIT: f64 = confidence::LIKELY;
/// Seconds within which a provisioner that runs responds to a new PVC.
const RESPONSE_GRACE: i64 = 300;

/// Examines the provisioner that should create the PVC's volume. The PVC's own events have given the
/// findings since `before`.
pub(crate) fn examine(cx: &mut Context<'_>, claim: &Claim, class: &StorageClass, before: Mark) {
    let object = claim.reference();
    let driver = class.provisioner.to_string();
    let waiting = cx.last_event(&object, &claim.meta, "ExternalProvisioning");
    let failure = cx.leading_error(&object.kind, &claim.meta, |event| {
        event.reason == "ProvisioningFailed"
    });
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

    if let Some(failure) = failure {
        request::examine(cx, claim, class, failure);
    }
    let of_controller = cx.findings.mark();
    let mut is_running = controllers.is_empty();
    for workload in &controllers {
        is_running |= controller::examine(cx, workload, &driver, Operation::Create, &evidence);
    }
    // Whatever it answered earlier, a controller that is down makes no further attempt.
    if !is_running {
        cx.explain(
            |found| found.object == object,
            of_controller,
            confidence::POSSIBLE,
        );
    }
    let serves = |controller: &Arc<Workload>| mentions(&controller.template, &driver);
    // A provisioner with a similar name may run, but not mention this driver.
    let is_other =
        !registered && !controllers.iter().any(serves) && !cx.has_root_cause(confidence::POSSIBLE);
    if !failed && (controllers.is_empty() || is_other) {
        no_provisioner(cx, claim, class, registered, evidence);
    }
    let wanted = cx.wanted.len();
    let own_error = failure.map(|event| &*event.message);
    let creation = Request::create(claim);
    let pods = controller::pods(cx, &controllers);
    let errors = creation.errors(cx, &pods);
    errors.weigh(cx, own_error, before);
    if cx.wanted.len() > wanted && !cx.has_root_cause(EXPLICIT) {
        cx.unknown(
            "the provisioner's logs were not checked",
            "not all of them were fetched",
        );
    }
    if let Some(failure) = failure
        && !cx.has_root_cause(confidence::POSSIBLE)
    {
        // If the controller only relays an error from a node, that node's plugin has the details.
        let plugins = node_plugin_pods(cx, &driver, &failure.message);
        creation.errors(cx, &plugins).weigh(cx, None, before);
    }
    node_plugin::for_pending(cx, claim, &driver);
    if !cx.has_root_cause(EXPLICIT) {
        // The driver's error is generic: its helper pods may have the reason.
        let healthy = helper_pods(cx, claim, &driver, &controllers, own_error);
        if failed {
            creation.errors(cx, &healthy).weigh(cx, own_error, before);
        }
    }
    leftover::examine(cx, claim, &controllers, &errors, before);
    lvms::examine(cx, &driver);
    backend::probes(cx, class);
    // Provisioning was requested long ago, with no response and no error.
    if let Some(waiting) = waiting
        && !failed
        && !cx.has_root_cause(confidence::POSSIBLE)
        && claim
            .meta
            .created
            .time()
            .is_some_and(|at| cx.is_older_than(at, RESPONSE_GRACE))
    {
        let cause = causes::PROVISIONER_NOT_RUNNING;
        let facts = [("driver", &*driver)];
        let finding = Finding::new(cause, &object, confidence::WEAK)
            .evidence([waiting])
            .facts(&facts);
        cx.report(finding);
    }
    if !cx.findings.has_since(before)
        || failed && !cx.has_root_cause_since(before, confidence::POSSIBLE)
    {
        fallback::claim(cx, claim);
    }
    for open in [
        causes::PROVISIONER_ERROR_DATASET,
        causes::ORPHANED_BACKEND_VOLUME,
    ] {
        cx.support(open, &errors.quotes());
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
    let object = class.reference();
    let before = cx.findings.mark();
    if let Some(pod) = &unhealthy {
        evidence.push(field(&pod.reference(), "status.phase", pod.status_word()));
        rules::resource(cx, &pod.reference());
    }
    if registered || nodes || unhealthy.is_some() {
        let cause = causes::PROVISIONER_NOT_RUNNING;
        let finding = Finding::new(cause, &object, confidence::STRONG)
            .evidence(evidence)
            .facts(&facts);
        cx.report(finding);
        cx.demote_if_deeper(cause, before);
    } else if !cx.inventory().deployments.is_empty() || !cx.inventory().csi_drivers.is_empty() {
        let others = [others, similar_drivers(cx, &driver)].concat();
        let values = others
            .first()
            .and_then(|other| Comparison::against(evidence.last(), other));
        evidence.extend(others);
        let cause = causes::PROVISIONER_NAME_MISMATCH;
        let finding = Finding::new(cause, &object, confidence)
            .evidence(evidence)
            .facts(&facts)
            .confirmed_by(values);
        cx.report(finding);
    }
}

/// Examines a driver's helper pods that are unhealthy or were created for this PVC. Returns the
/// healthy ones.
fn helper_pods(
    cx: &mut Context<'_>,
    claim: &Claim,
    driver: &str,
    controllers: &[Arc<Workload>],
    own_error: Option<&str>,
) -> Vec<Arc<Pod>> {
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
    let has_answered = own_error.is_some_and(|error| Indirect::from_error(error).is_none());
    let mut healthy = Vec::new();
    for helper in created
        .into_iter()
        .chain(related_pods(cx, driver, controllers))
    {
        let is_healthy = matches!(
            pod_stage::stage(cx, &helper),
            Stage::Healthy | Stage::WithinGrace
        );
        // The driver's restarts do not explain an error with which it has answered.
        let is_suspect = !(is_healthy || has_answered && is_driver(&helper.spec));
        if is_for_claim(&&helper) || is_suspect {
            rules::resource(cx, &helper.reference());
        } else if is_healthy {
            healthy.push(helper);
        }
    }
    healthy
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
