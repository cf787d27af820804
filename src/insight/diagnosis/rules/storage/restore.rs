//! Rules for a Velero Restore that is stuck or has failed, and for a pod that waits for one.

use std::sync::Arc;

use crate::{
    domain::{ContainerState, Custom, Key, Kind, Lookup, Meta, ObjectRef, Pod},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                comparison::Comparison,
                context::Context,
                findings::Finding,
                signal::{Signal, field},
            },
            lookup::conditions,
            rules,
        },
        health::status::{self, Status},
        volumes::backup::{
            began, phase,
            restores::{self, POD_VOLUME_RESTORE, RESTORE_LABEL, TransferState},
        },
    },
};

/// Seconds within which a working Velero takes up a Restore or a transfer.
const START_SECONDS: i64 = 120;
/// Maximum number of transfers, pods or PVCs to examine for one Restore.
const MAX_EXAMINED: usize = 4;

/// Examines a Restore or one of its transfers, and returns whether it is failing. Returns `None` if
/// the rule for any custom resource says all that there is to say.
pub(crate) fn examine(cx: &mut Context<'_>, object: &Arc<Custom>) -> Option<bool> {
    let is_superseded = |cx: &Context<'_>, restore: &Custom| {
        status::of(cx.inventory(), restore, cx.input.now) == Status::Superseded
    };
    if restores::is_transfer(object) {
        let restore = restores::creator_of(cx.inventory(), &object.meta)?;
        return is_superseded(cx, restore).then(|| {
            let name = restore.meta.name();
            cx.pass(
                format!("Restore {name} is no longer the latest run"),
                phase(restore),
            );
            false
        });
    }
    if !restores::is_restore(object) || phase(object) == "Completed" || is_superseded(cx, object) {
        return None;
    }
    Some(match phase(object) {
        "" | "New" => queued(cx, object),
        "Failed" | "PartiallyFailed" | "FailedValidation" => failed(cx, object),
        _ => running(cx, object),
    })
}

fn phase_field(object: &Custom) -> Evidence {
    let phase = object.text("status.phase").unwrap_or("New");
    field(&object.reference(), "status.phase", phase)
}

fn is_overdue(cx: &Context<'_>, object: &Custom) -> bool {
    began(object).is_some_and(|since| cx.is_older_than(since, START_SECONDS))
}

fn queued(cx: &mut Context<'_>, restore: &Custom) -> bool {
    let reference = restore.reference();
    let name = restore.meta.name();
    let ahead = restores::all(cx.inventory()).find(|other| {
        other.meta.namespace() == restore.meta.namespace() && phase(other) == "InProgress"
    });
    let Some(ahead) = ahead else {
        let title = format!("Restore {name} has not started");
        if !is_overdue(cx, restore) {
            cx.unknown(title, "it is new");
            return false;
        }
        cx.fail(title, "no other Restore is running");
        let cause = causes::VELERO_RESTORE_NOT_STARTED;
        let before = cx.findings.mark();
        let evidence = vec![phase_field(restore)];
        let finding = Finding::new(cause, &reference, confidence::SUPPORTED).evidence(evidence);
        cx.report(finding);
        let server = Key::new(restore.meta.namespace(), "velero");
        rules::resource(cx, &Kind::Deployment.at(&server));
        cx.demote_if_deeper(cause, before);
        return true;
    };
    let other = ahead.meta.name();
    let title = format!("Restore {name} waits behind Restore {other}");
    if !rules::resource(cx, &ahead.reference()) {
        cx.unknown(title, "Velero runs one at a time");
        return false;
    }
    cx.fail(title, "that one is stuck");
    let finding = Finding::new(
        causes::VELERO_RESTORE_QUEUED,
        &reference,
        confidence::STRONG,
    )
    .evidence([phase_field(restore), phase_field(ahead)])
    .fact("other", other);
    cx.report(finding);
    true
}

fn running(cx: &mut Context<'_>, restore: &Custom) -> bool {
    let title = format!("Restore {} is {}", restore.meta.name(), phase(restore));
    let mut is_failing = failed_transfers(cx, restores::transfers_of(cx.inventory(), restore));
    let transfers = restores::transfers_of(cx.inventory(), restore);
    let waiting =
        transfers.filter(|transfer| TransferState::of(transfer) == TransferState::Waiting);
    for transfer in waiting.take(MAX_EXAMINED) {
        is_failing |= not_started(cx, restore, transfer);
    }
    if !is_failing && !are_transfers_read(cx) {
        let pods = cx.inventory().pods.iter();
        let pods = pods.filter(|pod| restores::has_created(restore, &pod.meta));
        let waiting = pods.filter(|pod| restores::awaited_by(pod).is_some());
        for pod in waiting.take(MAX_EXAMINED) {
            is_failing |= waits_for(cx, restore, &pod.reference());
        }
    }
    if is_failing {
        cx.fail(title, "it cannot restore all of its volumes");
    } else {
        cx.unknown(title, "it has not ended");
    }
    is_failing
}

fn failed(cx: &mut Context<'_>, restore: &Custom) -> bool {
    let reference = restore.reference();
    let phase = phase(restore);
    cx.fail(format!("Restore {} is {phase}", restore.meta.name()), "");
    let mut evidence = vec![phase_field(restore)];
    for (path, text) in conditions::messages(restore) {
        let signal = Signal::field(&reference, "status", &path, text);
        cx.match_runbooks(&signal);
        evidence.push(signal.evidence());
    }
    let errors = restore.at("status.errors");
    evidence.extend(errors.map(|count| field(&reference, "status.errors", count.to_string())));
    let facts = [("phase", phase)];
    let cause = causes::VELERO_RESTORE_ERRORS;
    let finding = Finding::new(cause, &reference, confidence::LIKELY)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
    if failed_transfers(cx, restores::transfers_of(cx.inventory(), restore)) {
        return true;
    }
    are_transfers_read(cx);
    // What a Backup lacks shows in the pods and PVCs that came back without it.
    let is_restored = |meta: &Meta| restores::has_created(restore, meta);
    let pods = cx.inventory().pods.iter();
    let pods = pods.filter(|pod| pod.phase == "Pending" && is_restored(&pod.meta));
    let pvcs = cx.inventory().claims.iter();
    let pvcs = pvcs.filter(|pvc| pvc.phase == "Pending" && is_restored(&pvc.meta));
    let pending = pods
        .map(|pod| pod.reference())
        .chain(pvcs.map(|pvc| pvc.reference()));
    for object in pending.take(MAX_EXAMINED) {
        rules::resource(cx, &object);
    }
    true
}

/// Whether PodVolumeRestores are read. If not, records an unknown check.
fn are_transfers_read(cx: &mut Context<'_>) -> bool {
    let is_read = cx.inventory().is_listed(POD_VOLUME_RESTORE);
    if !is_read {
        cx.unknown("PodVolumeRestores were not checked", "they were not read");
    }
    is_read
}

/// Examines the transfers that have failed. Returns whether there are any.
fn failed_transfers<'a>(cx: &mut Context<'_>, transfers: impl Iterator<Item = &'a Custom>) -> bool {
    let failed = transfers.filter(|transfer| TransferState::of(transfer) == TransferState::Failed);
    let failed: Vec<&Custom> = failed.take(MAX_EXAMINED).collect();
    for transfer in &failed {
        rules::resource(cx, &transfer.reference());
    }
    !failed.is_empty()
}

/// Examines why a transfer has not started. Returns whether something keeps it from starting.
fn not_started(cx: &mut Context<'_>, restore: &Custom, transfer: &Custom) -> bool {
    let Some(key) = restores::pod_of(transfer) else {
        return restores::pvc_of(transfer).is_some_and(|pvc| {
            is_overdue(cx, transfer) && waits_for(cx, restore, &Kind::Claim.at(&pvc))
        });
    };
    match cx.look_up(Kind::Pod, &cx.inventory().pods, &key) {
        Lookup::Found(pod) if restores::is_through(transfer, pod) => {
            waits_for(cx, restore, &pod.reference())
        }
        Lookup::NotRead(_) => false,
        // the watch of pods may be behind
        _ if !is_overdue(cx, transfer) => false,
        _ => {
            let pod = key.to_string();
            let named = field(&transfer.reference(), "spec.pod", pod.clone());
            let values = Comparison::between(named, phase_field(transfer));
            let cause = causes::VELERO_RESTORE_POD_GONE;
            let object = restore.reference();
            let facts = [("pod", &*pod)];
            let finding = Finding::new(cause, &object, confidence::CONFIRMED)
                .facts(&facts)
                .confirmed_by(values);
            cx.report(finding);
            true
        }
    }
}

/// Examines a pod or a PVC that a Restore waits for. Returns whether it is failing.
fn waits_for(cx: &mut Context<'_>, restore: &Custom, object: &ObjectRef) -> bool {
    let is_failing = rules::resource(cx, object);
    if is_failing {
        let finding = Finding::new(
            causes::VELERO_RESTORE_STUCK,
            &restore.reference(),
            confidence::STRONG,
        )
        .evidence([phase_field(restore)])
        .fact("awaited", &object.short());
        cx.report(finding);
    }
    is_failing
}

/// Examines the restore that a starting pod waits for, if it does. Runs after its other rules.
pub(crate) fn waiting_pod(cx: &mut Context<'_>, pod: &Pod) {
    let Some(restore) = restores::awaited_by(pod) else {
        return;
    };
    let reference = pod.reference();
    cx.fail(
        format!(
            "Restore {restore} has not written the volumes of pod {}",
            pod.meta.key
        ),
        "",
    );
    if !restores::is_ready_for_files(pod) {
        return left_out_of_backup(cx, pod);
    }
    let label = field(
        &reference,
        &format!("metadata.labels[{RESTORE_LABEL}]"),
        &**restore,
    );
    let mut evidence = vec![label];
    let inventory = cx.inventory();
    let all: Vec<&Custom> = restores::transfers_into(inventory, pod).collect();
    evidence.extend(
        all.iter()
            .take(MAX_EXAMINED)
            .map(|transfer| phase_field(transfer)),
    );
    let facts = [("restore", &**restore)];
    let cause = causes::VELERO_RESTORE_WAIT;
    let finding = Finding::new(cause, &reference, confidence::STRONG)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
    if failed_transfers(cx, all.iter().copied()) || !are_transfers_read(cx) {
        return;
    }
    let waits_long = pod.init_statuses.iter().any(|status| {
        let ContainerState::Running(since) = status.state else {
            return false;
        };
        since
            .time()
            .is_some_and(|since| cx.is_older_than(since, START_SECONDS))
    });
    let untaken = all
        .iter()
        .find(|transfer| matches!(phase(transfer), "" | "New"));
    if waits_long && let Some(transfer) = untaken {
        let agent = Kind::DaemonSet.at(&Key::new(transfer.meta.namespace(), "node-agent"));
        if !rules::resource(cx, &agent) {
            let evidence = phase_field(transfer);
            let values = Comparison::absent(evidence.clone(), &inventory.exists(&agent));
            let level = if values.is_some() {
                confidence::CONFIRMED
            } else {
                confidence::POSSIBLE
            };
            let facts = [("agent_node", pod.node.as_deref().unwrap_or_default())];
            let cause = causes::VELERO_NODE_AGENT_MISSING;
            let finding = Finding::new(cause, &agent, level)
                .evidence([evidence])
                .facts(&facts)
                .confirmed_by(values);
            cx.report(finding);
        }
    }
}

/// Adds a Backup's label selector as evidence for what a restored pod is missing.
fn left_out_of_backup(cx: &mut Context<'_>, pod: &Pod) {
    const PATH: &str = "spec.labelSelector";
    let name = pod.meta.labels.get("velero.io/backup-name");
    let mut backups = crate::insight::volumes::backup::all(cx.inventory());
    let backup = backups.find(|backup| Some(backup.meta.name()) == name);
    let Some((backup, selector)) = backup.and_then(|backup| Some((backup, backup.at(PATH)?)))
    else {
        return;
    };
    let text = format!("{selector}: objects without these labels are not in the Backup");
    let evidence = [field(&backup.reference(), PATH, text)];
    for cause in [causes::MISSING_CONFIGMAP, causes::MISSING_SECRET] {
        cx.support(cause, &evidence);
    }
}
