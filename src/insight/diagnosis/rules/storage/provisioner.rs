//! Who should make the volume: the provisioner behind a class, found by what it runs, its health
//! and its log.

use std::{collections::BTreeSet, sync::Arc};

use crate::{
    domain::{
        Claim, Conditions, EnvValue, Kind, LogKey, ObjectRef, Pod, StorageClass, Workload, counted,
    },
    insight::diagnosis::{
        Evidence,
        engine::{
            context::Context,
            placeholders,
            signal::{Signal, field},
        },
        lookup::{
            csi_drivers::{PROVISIONER_NAME, kin, makers, mentions, plugin_on},
            log_tail,
            pod_stage::{self, Stage},
            workloads::{counts, pods_of},
        },
        rules::{
            pod,
            storage::{backend, lvms},
            workload,
        },
    },
};

/// A cause that is surer than this was told, not guessed from an error without a reason.
const TOLD: f64 = 0.6;

/// Looks for the one who should make the claim's volume.
pub(crate) fn examine(cx: &mut Context<'_>, claim: &Claim, class: &StorageClass) {
    let object = claim.reference();
    let driver = class.provisioner.to_string();
    let events = cx.events("PersistentVolumeClaim", claim);
    let waits = events
        .iter()
        .rev()
        .find(|event| &*event.reason == "ExternalProvisioning")
        .copied();
    let failed = events
        .iter()
        .any(|event| &*event.reason == "ProvisioningFailed");
    let found = makers(cx, &driver);
    let registered = cx.inventory().csi_drivers.find("", &driver).is_some();
    let mut evidence: Vec<_> = waits
        .map(|event| Signal::event(event).evidence())
        .into_iter()
        .collect();
    evidence.push(field(&class.reference(), "provisioner", driver.clone()));
    if !cx.inventory().csi_drivers.is_empty() {
        cx.check(format!("driver {driver} is registered"), registered, "");
    }
    if found.is_empty() {
        nobody(cx, claim, class, registered, failed, evidence.clone());
    }
    for maker in &found {
        health(cx, maker, &driver, failed, &evidence);
    }
    let serves = |one: &Arc<Workload>| mentions(&one.template, &driver);
    if !registered && !found.is_empty() && !found.iter().any(serves) && !cx.knows(0.5) {
        // one of a similar name runs and says nothing of this driver
        nobody(cx, claim, class, registered, failed, evidence.clone());
    }
    let wanted = cx.wanted.len();
    for maker in &found {
        for one in pods_of(cx, maker) {
            log(cx, &one, claim);
        }
    }
    if cx.wanted.len() > wanted && !cx.knows(TOLD) {
        cx.unknown("logs of the provisioner", "not all are at hand");
    }
    if let Some(refusal) = events
        .iter()
        .rfind(|event| &*event.reason == "ProvisioningFailed")
        .filter(|_| !cx.knows(0.5))
    {
        // where the controller only passes on what happened on a node, that node's plugin knows more
        for one in plugin_on(cx, &driver, &refusal.message) {
            log(cx, &one, claim);
        }
    }
    if !cx.knows(TOLD) {
        // the driver only passes on that it did not work: those who work for it may say why
        helpers(cx, claim, &driver, &found, failed);
    }
    lvms::examine(cx, &driver);
    backend::probes(cx, class);
    if !cx.knows(0.5) && !failed {
        silence(
            cx,
            claim,
            &object,
            &driver,
            waits.map(|event| Signal::event(event).evidence()),
        );
    }
}

fn nobody(
    cx: &mut Context<'_>,
    claim: &Claim,
    class: &StorageClass,
    registered: bool,
    failed: bool,
    mut evidence: Vec<Evidence>,
) {
    if failed {
        return;
    }
    let driver = class.provisioner.to_string();
    let nodes = cx
        .inventory()
        .csi_nodes
        .iter()
        .any(|node| node.drivers.iter().any(|(name, _)| **name == *driver));
    let others = told_names(cx);
    let known: Vec<String> = cx
        .inventory()
        .csi_drivers
        .iter()
        .map(|one| one.meta.key.name.to_string())
        .chain(others.iter().map(|one| one.quote.to_string()))
        .collect();
    let facts = [
        ("driver", driver.as_str()),
        ("class", &*class.meta.key.name),
        ("drivers", &known.join(", ")),
        ("claim", &*claim.meta.key.name),
        ("provisioner", driver.as_str()),
    ];
    // the class alone, without a word of who waits for it, may be a driver that is not in sight
    let confidence = if evidence.len() > 1 { 0.9 } else { 0.75 };
    let sick = kin(cx, &driver, &[])
        .into_iter()
        .find(|one| pod_stage::stage(cx, one) == Stage::Running);
    if let Some(sick) = &sick {
        let state = field(&sick.reference(), "status.phase", sick.status_word());
        evidence.push(state);
        let words = sick.all_statuses().filter(|one| !one.ready);
        let words = words.flat_map(|one| log_tail::last_lines(cx, sick, one));
        evidence.extend(words.take(2).map(|one| one.evidence()));
    }
    if registered || nodes || sick.is_some() {
        cx.report(
            "provisioner-not-running",
            &class.reference(),
            0.8,
            evidence,
            &facts,
        );
    } else if !cx.inventory().deployments.is_empty() || !cx.inventory().csi_drivers.is_empty() {
        evidence.extend(others);
        evidence.extend(alike(cx, &driver));
        cx.report(
            "provisioner-name-mismatch",
            &class.reference(),
            confidence,
            evidence,
            &facts,
        );
    }
}

/// Looks at those who work for a driver: into the pods that are not well or were made for this very
/// claim, and into the logs of the others where the driver complains.
fn helpers(
    cx: &mut Context<'_>,
    claim: &Claim,
    driver: &str,
    makers: &[Arc<Workload>],
    failed: bool,
) {
    let own = |one: &&Arc<Pod>| {
        !claim.meta.uid.is_empty() && one.meta.key.name.contains(&*claim.meta.uid)
    };
    let homes: BTreeSet<_> = makers
        .iter()
        .map(|one| one.meta.key.namespace.clone())
        .collect();
    let pods = &cx.inventory().pods;
    let made = homes
        .iter()
        .flat_map(|home| pods.in_namespace(home).filter(own));
    let made: Vec<_> = made.cloned().collect();
    for one in made.into_iter().chain(kin(cx, driver, makers)) {
        if own(&&one) || !matches!(pod_stage::stage(cx, &one), Stage::Well | Stage::Young) {
            cx.descend(&one.reference(), |cx| {
                pod::examine(cx, &one);
            });
        } else if failed {
            log(cx, &one, claim);
        }
    }
    backend::ceph(cx, &homes);
}

/// Registered drivers whose names share the most with one that nobody registered: one of them is meant.
fn alike(cx: &Context<'_>, driver: &str) -> Vec<Evidence> {
    let shared = |name: &str| {
        let end = driver.bytes().rev().zip(name.bytes().rev());
        end.take_while(|(a, b)| a == b).count()
    };
    let drivers = &cx.inventory().csi_drivers;
    let mut names: Vec<_> = drivers.iter().map(|one| &one.meta.key).collect();
    names.sort_by_key(|key| std::cmp::Reverse(shared(&key.name)));
    let told = names.into_iter().take(2).map(|key| {
        let object = Kind::CsiDriver.at(key);
        field(&object, "metadata.name", &*key.name)
    });
    told.collect()
}

/// Names that provisioners without a CSI driver are told to answer to.
fn told_names(cx: &Context<'_>) -> Vec<Evidence> {
    let deployments = cx.inventory().deployments.iter();
    let named = deployments.filter_map(|one| {
        let mut variables = one.template.containers.iter().flat_map(|one| &one.env);
        let told = variables.find(|variable| &*variable.name == PROVISIONER_NAME)?;
        let EnvValue::Literal(name) = &told.value else {
            return None;
        };
        let path = "spec.template.spec.containers[].env[PROVISIONER_NAME]";
        let object = one.reference();
        Some(field(&object, path, &**name))
    });
    named.collect()
}

/// Whether a maker runs; its pods are looked into where not.
pub(crate) fn health(
    cx: &mut Context<'_>,
    maker: &Arc<Workload>,
    driver: &str,
    failed: bool,
    proof: &[Evidence],
) {
    let object = maker.reference();
    let name = maker.meta.key.name.to_string();
    let well = maker.ready > 0;
    cx.check(
        format!("provisioner {} is running", maker.meta.key),
        well,
        maker.ready_words(),
    );
    if well {
        return;
    }
    let mut evidence = proof.to_vec();
    evidence.push(counts(maker));
    let before = cx.findings.len();
    for one in pods_of(cx, maker) {
        cx.descend(&one.reference(), |cx| {
            pod::examine(cx, &one);
        });
    }
    if cx.findings.len() == before {
        workload::creation(cx, maker);
    }
    let deeper = cx.findings[before..].iter().any(|found| {
        !found.symptom && found.confidence >= 0.5 && &*found.cause != "app-error-unknown"
    });
    let confidence = match (deeper, failed) {
        (true, _) => 0.6,
        (false, true) => 0.7,
        (false, false) => 0.94,
    };
    cx.report(
        "provisioner-not-running",
        &object,
        confidence,
        evidence,
        &[
            ("driver", driver),
            ("provisioner", &name),
            ("maker", &placeholders::target(&object)),
        ],
    );
}

/// The log of a pod of the driver that runs may say what the event only hints at.
fn log(cx: &mut Context<'_>, one: &Pod, claim: &Claim) {
    if !one.conditions.as_slice().holds("Ready") {
        return;
    }
    let book = cx.case.logs;
    let object = one.reference();
    for container in &one.spec.containers {
        let key = LogKey::of(&one.meta.key, &container.name, false);
        match book.at(&key) {
            Some(Ok(text)) => {
                let mut complaints = 0;
                for line in log_tail::tail(text).filter(|line| speaks_of(line, claim)) {
                    let signal = Signal::line(&object, "log:driver", &key, line, None);
                    complaints += usize::from(
                        cx.match_runbooks(&signal.with("claim", &*claim.meta.key.name)) > 0,
                    );
                }
                if complaints > 0 {
                    let title = format!("{} logs no failure", container.name);
                    cx.check(
                        title,
                        false,
                        format!("it does, in {}", counted(complaints, "line")),
                    );
                }
            }
            Some(Err(why)) => cx.unknown(format!("log of {}", container.name), why.to_owned()),
            None => cx.wanted.push(key),
        }
    }
}

/// The last complaints about a claim's volume in the logs at hand of those who work for its driver.
pub(crate) fn last_words(cx: &Context<'_>, claim: &Claim) -> Vec<Evidence> {
    let classes = &cx.inventory().classes;
    let class = claim.class_name().and_then(|name| classes.find("", name));
    let Some(class) = class.filter(|_| !claim.meta.uid.is_empty()) else {
        return Vec::new();
    };
    let makers = makers(cx, &class.provisioner);
    let pods = makers.iter().flat_map(|one| pods_of(cx, one));
    let mut words = Vec::new();
    for one in pods.chain(kin(cx, &class.provisioner, &makers)) {
        let object = one.reference();
        let key = &one.meta.key;
        for (key, text) in cx.case.logs.of_pod(&key.namespace, &key.name) {
            let told = |line: &&str| {
                let line = line.to_lowercase();
                speaks_of(&line, claim) && (line.contains("error") || line.contains("fail"))
            };
            let all: Vec<&str> = log_tail::tail(text).filter(told).collect();
            let last = all.iter().rev().take(2);
            words.extend(
                last.map(|line| Signal::line(&object, "log:driver", key, line, None).evidence()),
            );
        }
    }
    words.truncate(3);
    words
}

/// Lines of a driver's log about other volumes prove nothing for this one; lines about none do.
fn speaks_of(line: &str, claim: &Claim) -> bool {
    let other =
        line.contains("pvc-") && !claim.meta.uid.is_empty() && !line.contains(&*claim.meta.uid);
    let named = line.contains(&*claim.meta.key.name)
        || (!claim.meta.uid.is_empty() && line.contains(&*claim.meta.uid));
    named || !other
}

/// Asked, and nobody answers, and nothing says why.
fn silence(
    cx: &mut Context<'_>,
    claim: &Claim,
    object: &ObjectRef,
    driver: &str,
    waits: Option<Evidence>,
) {
    let Some(evidence) = waits else { return };
    let old = claim
        .meta
        .created
        .time()
        .is_some_and(|created| cx.age(created) > 300);
    if old {
        cx.report(
            "provisioner-not-running",
            object,
            0.45,
            vec![evidence],
            &[("driver", driver), ("provisioner", driver)],
        );
    }
}
