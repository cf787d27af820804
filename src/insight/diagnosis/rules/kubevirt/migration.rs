//! Live migration rules: migrations that fail, a target that is not scheduled, and an evicted VM that
//! does not leave its node.

use std::sync::Arc;

use crate::{
    domain::{CompactSort, Conditions, Event, Kind, Migration, Pod, Time, Vmi, join_truncated},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                comparison::Comparison,
                context::Context,
                findings::{Finding, Mark},
                signal::{Signal, field},
            },
            lookup::{
                conditions,
                pod_stage::{self, Stage},
                workloads,
            },
            rules::{
                scheduling::{
                    self,
                    message::{Clause, clauses},
                },
                warnings,
            },
        },
        upgrades::node_update,
        vm_fate::{EvictionStrategy, failed_migrations},
    },
};

/// Seconds for which a failed migration is a fault, unless the VM still has to leave its node.
const FAILURE_LIFETIME: i64 = 86_400;
/// Seconds that an evicted VM may wait for its migration to be created.
const EVACUATION_GRACE: i64 = 600;
const FAILURE_REASON: &str = "status.migrationState.failureReason";
/// Maximum number of node labels to name.
const MAX_NAMED: usize = 3;

/// Whether the VM already runs, so that an unscheduled launcher pod must be a migration target. A pod
/// that is terminating, or that an earlier instance left behind, is no source.
pub(crate) fn has_source(vmi: &Vmi, pods: &[Arc<Pod>]) -> bool {
    let is_source = |pod: &Arc<Pod>| {
        let owner = pod.meta.controller();
        pod.phase == "Running"
            && pod.meta.deleting.time().is_none()
            && owner.is_none_or(|owner| owner.uid == vmi.meta.uid)
    };
    &*vmi.phase == "Running" || pods.len() > 1 && pods.iter().any(is_source)
}

/// Returns the migrations of a VMI, oldest first. Those of an earlier VMI of its name are left out.
fn migrations_of<'a>(cx: &Context<'a>, vmi: &Vmi) -> Vec<&'a Migration> {
    let all = cx.inventory().migrations.in_namespace(vmi.meta.namespace());
    let is_own = |migration: &&Migration| {
        let created = migration.meta.created;
        migration.vmi == vmi.meta.key.name && (created.is_none() || created >= vmi.meta.created)
    };
    let mut own: Vec<&Migration> = all.map(Arc::as_ref).filter(is_own).collect();
    own.compact_sort_by_key(|migration| migration.meta.created);
    own
}

/// Returns the migrations since the last one that succeeded, without those that were cancelled.
fn attempts<'a>(cx: &Context<'a>, vmi: &Vmi) -> Vec<&'a Migration> {
    let mut own = migrations_of(cx, vmi);
    let success = own
        .iter()
        .rposition(|migration| migration.phase == "Succeeded");
    let mut later = own.split_off(success.map_or(0, |at| at + 1));
    later.retain(|migration| !migration.is_cancelled() && migration.meta.deleting.is_none());
    later
}

/// Whether someone cancelled the last migration that a VMI reports.
fn was_cancelled(vmi: &Vmi) -> bool {
    vmi.migration
        .as_ref()
        .is_some_and(|state| state.is_abort_requested)
}

/// Whether a VMI's warning is about a migration that no longer matters.
pub(crate) fn is_obsolete(cx: &Context<'_>, vmi: &Vmi, event: &Event) -> bool {
    if event.message.contains("migratable") {
        return vmi.conditions.as_slice().holds("LiveMigratable");
    }
    if event.reason == "FailedCreate" {
        // A VMI that runs has its pod, so only a target pod can be lacking.
        return vmi.phase == "Running" && attempts(cx, vmi).iter().all(|one| one.has_ended());
    }
    let has_moved = vmi
        .migration
        .as_ref()
        .is_some_and(|state| state.completed && !state.failed);
    event.reason.contains("Migrat")
        && attempts(cx, vmi).is_empty()
        && (has_moved || was_cancelled(vmi) || !migrations_of(cx, vmi).is_empty())
}

/// Examines one migration. Returns whether it has a fault.
pub(crate) fn examine(cx: &mut Context<'_>, migration: &Migration) -> bool {
    let object = migration.reference();
    let name = object.short();
    let phase = &*migration.phase;
    if phase == "Succeeded" {
        cx.pass(format!("{name} has succeeded"), phase);
        return false;
    }
    if migration.is_cancelled() || migration.meta.deleting.is_some() {
        cx.pass(format!("{name} was cancelled"), phase);
        return false;
    }
    let vmis = &cx.inventory().vmis;
    let vmi = vmis
        .find(migration.meta.namespace(), &migration.vmi)
        .map(Arc::as_ref);
    match migration.failure_reason(vmi) {
        _ if phase != "Failed" => cx.unknown(format!("{name} has not ended yet"), phase),
        reason => cx.fail(format!("{name} has failed"), reason.unwrap_or_default()),
    }
    let mut fault = false;
    if let Some(vmi) = vmi.filter(|vmi| attempts(cx, vmi).contains(&migration)) {
        cx.descend(&vmi.reference(), |cx| fault = examine_all(cx, vmi));
    }
    fault || phase != "Failed" && warnings::examine(cx, &object, &migration.meta, false)
}

/// Examines the migrations and the evacuation of a VMI. Returns whether there is a fault.
pub(crate) fn examine_all(cx: &mut Context<'_>, vmi: &Vmi) -> bool {
    if vmi.has_ended() {
        return false;
    }
    let attempts = attempts(cx, vmi);
    let before = cx.findings.mark();
    let unfinished = attempts.iter().filter(|migration| !migration.has_ended());
    unfinished.for_each(|migration| read(cx, migration));
    let fault =
        cx.has_root_cause_since(before, confidence::POSSIBLE) | failures(cx, vmi, &attempts);
    let pods = workloads::launcher_pods(cx, vmi);
    let target = pods
        .iter()
        .find(|pod| pod_stage::stage(cx, pod) == Stage::Unscheduled);
    if let Some(target) = target
        && has_source(vmi, &pods)
    {
        unschedulable_target(cx, vmi, target);
        return true;
    }
    fault || attempts.is_empty() && evacuation(cx, vmi)
}

/// Matches the events and conditions of a migration against the runbooks.
fn read(cx: &mut Context<'_>, migration: &Migration) {
    let object = migration.reference();
    // An abandoned target is reported as a Normal event.
    cx.read_events(&object.kind, &migration.meta, |event| {
        event.warning || &*event.reason == "SuccessfulDelete"
    });
    let stated = migration
        .conditions
        .iter()
        .filter(|own| !own.message.is_empty());
    conditions::match_all(cx, &object, stated);
}

/// Reports the migrations that have failed since the last success. Returns whether that is a fault.
fn failures(cx: &mut Context<'_>, vmi: &Vmi, attempts: &[&Migration]) -> bool {
    let object = vmi.reference();
    let newest = attempts.iter().rfind(|one| one.phase == "Failed").copied();
    let (summary, reason, at): (String, &str, Option<Time>) = match (newest, &vmi.migration) {
        (Some(newest), _) => (
            failed_migrations(vmi, attempts.iter().copied()).unwrap_or_default(),
            newest.failure_reason(Some(vmi)).unwrap_or_default(),
            newest.meta.created.time(),
        ),
        // The VMI keeps the state of a migration that was deleted or not read.
        (None, Some(state))
            if state.failed && !was_cancelled(vmi) && migrations_of(cx, vmi).is_empty() =>
        {
            let summary = format!("the last migration failed: {}", state.failure);
            let summary = summary.trim_end_matches([':', ' ']).to_owned();
            (summary, &*state.failure, state.finished)
        }
        _ => return false,
    };
    if summary.is_empty() {
        return false;
    }
    cx.fail(&summary, "");
    let is_old = at.is_some_and(|at| cx.is_older_than(at, FAILURE_LIFETIME));
    if is_old && !is_leaving(vmi) {
        return false;
    }
    let before = cx.findings.mark();
    let mut evidence = vec![field(&object, "(its migrations)", &summary)];
    if let Some(newest) = newest {
        read(cx, newest);
        evidence.extend(cx.warnings(&newest.reference(), &newest.meta));
    }
    cx.match_runbooks(&Signal::field(&object, "migration", FAILURE_REASON, reason));
    if cx.has_root_cause_since(before, confidence::LIKELY) {
        cx.support_since(before, evidence.swap_remove(0));
    } else {
        let cause = causes::VM_MIGRATION_FAILED;
        let facts = [("failures", &*summary)];
        let finding = Finding::new(cause, &object, confidence::SUPPORTED)
            .evidence(evidence)
            .facts(&facts);
        cx.report(finding);
    }
    true
}

/// Whether an eviction has asked a VMI to leave the node that it still runs on.
pub(crate) fn is_leaving(vmi: &Vmi) -> bool {
    vmi.phase == "Running" && vmi.evacuation_node.as_ref() == Some(&vmi.node)
}

/// Reports an evicted VMI that has no migration. Returns whether that is a fault.
fn evacuation(cx: &mut Context<'_>, vmi: &Vmi) -> bool {
    if !is_leaving(vmi) {
        return false;
    }
    let inventory = cx.inventory();
    let object = vmi.reference();
    let requested = vmi.conditions.as_slice().condition("EvictionRequested");
    let since = requested.and_then(|condition| condition.since.time());
    let is_late = since.is_some_and(|since| cx.is_older_than(since, EVACUATION_GRACE));
    let mut evidence = vec![field(&object, "status.evacuationNodeName", &*vmi.node)];
    let facts = [("node", &*vmi.node)];
    if EvictionStrategy::of(inventory, vmi) != Some(EvictionStrategy::External) {
        cx.fail(format!("the VM has yet to leave {}", vmi.node), "");
        if !cx.is_read(Kind::Migration, vmi.meta.namespace()) {
            return false;
        }
        // KubeVirt migrates only a few VMs at a time.
        let mut migrations = inventory.migrations.iter();
        let fault = is_late && migrations.all(|migration| migration.has_ended());
        let cause = causes::VM_EVACUATION_NOT_STARTED;
        let level = confidence::SUPPORTED;
        let finding = Finding::new(cause, &object, level)
            .evidence(evidence)
            .facts(&facts)
            .noted_unless(fault);
        cx.report(finding);
        return fault;
    }
    cx.fail(
        format!("the VM waits for another controller to leave {}", vmi.node),
        "evictionStrategy External",
    );
    evidence.push(field(&object, "spec.evictionStrategy", "External"));
    // An update has controllers of its own, but whoever drains by hand is left waiting.
    let holds_up_drain = inventory
        .nodes
        .find("", &vmi.node)
        .is_some_and(|node| node.unschedulable && !node_update::is_on_time(node, cx.input.now));
    let cause = causes::VM_EVACUATION_EXTERNAL;
    let level = confidence::STRONG;
    let fault = is_late || holds_up_drain;
    let finding = Finding::new(cause, &object, level)
        .evidence(evidence)
        .facts(&facts)
        .noted_unless(fault);
    cx.report(finding);
    fault
}

/// Reports why the target pod of a migration fits on no other node. KubeVirt keeps it off the source
/// node with an anti-affinity of its own, which is not at fault.
pub(crate) fn unschedulable_target(cx: &mut Context<'_>, vmi: &Vmi, target: &Pod) {
    let object = vmi.reference();
    let message = scheduling::scheduler_message(cx, target);
    let mut evidence = Vec::from_iter(message.as_ref().map(Signal::evidence));
    let is_own = |clause: &Clause| clause.nodes == 1 && clause.reason.contains("anti-affinity");
    let (_, mut reasons) = message
        .map(|signal| clauses(&signal.text))
        .unwrap_or_default();
    reasons.retain(|clause| !is_own(clause));
    let reasons: Vec<&str> = reasons.iter().map(|clause| &*clause.reason).collect();
    if let Some(missing) = missing_cpu(cx, target, &vmi.node) {
        let values = Comparison::against(evidence.first(), &missing);
        let model = field(&object, "spec.domain.cpu.model", &*vmi.spec.cpu_model);
        let quotes = [missing, model]
            .into_iter()
            .filter(|item| !item.quote.is_empty());
        let cause = causes::NODE_CPU_MODEL_INCOMPATIBLE;
        let finding = Finding::new(cause, &object, confidence::CERTAIN)
            .evidence(quotes)
            .confirmed_by(values);
        cx.report(finding);
    }
    let values = Comparison::against(
        evidence.first(),
        &field(&object, "status.nodeName", &*vmi.node),
    );
    let labels: Vec<String> = vmi
        .spec
        .node_selector
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    evidence.extend(
        (!labels.is_empty()).then(|| field(&object, "spec.nodeSelector", labels.join(", "))),
    );
    cx.fail("the migration's target pod cannot be scheduled", "");
    let cause = causes::MIGRATION_TARGET_UNSCHEDULABLE;
    let facts = [("reasons", &*reasons.join(", "))];
    let finding = Finding::new(cause, &object, confidence::CERTAIN)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    if cx.has_cause(causes::NODE_CPU_MODEL_INCOMPATIBLE) {
        cx.demote_if_deeper(cause, Mark::START);
    }
}

/// Returns the CPU model and features of a VM's pod that the closest node lacks, if they alone keep
/// the pod off every node but `source`.
pub(crate) fn missing_cpu(cx: &Context<'_>, pod: &Pod, source: &str) -> Option<Evidence> {
    let is_cpu = |label: &str| label.contains("cpu") && label.contains(".node.kubevirt.io/");
    let others = cx
        .inventory()
        .nodes
        .iter()
        .filter(|node| node.meta.name() != source);
    let lacking = others.map(|node| {
        let wanted = pod.spec.node_selector.iter();
        let lacking = wanted.filter(|(label, value)| !node.meta.labels.is(label, value));
        (
            lacking.map(|(label, _)| &**label).collect::<Vec<&str>>(),
            node,
        )
    });
    let eligible = lacking.filter(|(labels, _)| labels.iter().all(|label| is_cpu(label)));
    let (mut labels, node) = eligible.min_by_key(|(labels, _)| labels.len())?;
    labels.compact_sort_by_key(|label| !label.contains("model"));
    let text = format!("lacks {}", join_truncated(&labels, MAX_NAMED));
    (!labels.is_empty()).then(|| field(&node.reference(), "metadata.labels", text))
}
