//! VM rules: why a VM does not start, cannot migrate, is paused or has no guest agent.

use std::sync::Arc;

use crate::{
    domain::{Conditions, Event, Key, Kind, ObjectRef, Pod, Text, Vm, Vmi},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
            lookup::{
                conditions, controller_logs,
                pod_stage::{self, Stage},
                workloads,
            },
            rules::{
                self,
                kubevirt::{crash, migratable, migration, pending_changes},
                warnings,
            },
        },
        symptoms::GRACE_SECONDS,
        upgrades::node_update,
    },
};

/// The DaemonSet that starts VMs on their nodes.
pub(crate) const HANDLER: &str = "virt-handler";
/// Seconds that the guest agent may take to connect.
const AGENT_GRACE: i64 = 300;
/// Seconds that virt-handler may take to start a VM whose pod is running.
const START_GRACE: i64 = 300;

/// Examines a VM. Returns whether it has a fault.
pub(crate) fn examine_vm(cx: &mut Context<'_>, vm: &Arc<Vm>) -> bool {
    let object = vm.reference();
    let key = &vm.meta.key;
    let before = cx.findings.mark();
    let is_stopped = vm.status == "Stopped" && vm.run_strategy != "Always";
    let is_off =
        (is_stopped || vm.run_strategy == "Halted") && !vm.conditions.as_slice().holds("Failure");
    let mut fault = false;
    if !is_off {
        let disks = vm.spec.disks.iter().filter_map(|disk| disk.source.claim());
        fault |= volumes(cx, key, disks.chain(&vm.data_volumes));
        fault |= conditions::match_all(cx, &object, vm.complaints());
    }
    match cx.inventory().vmis.get(key) {
        Some(vmi) => {
            cx.descend(&vmi.reference(), |cx| fault |= examine_vmi(cx, vmi));
        }
        None => fault |= crash::examine(cx, key),
    }
    let may_pass = vm
        .waiting_since()
        .is_some_and(|at| cx.is_newer_than(at, GRACE_SECONDS));
    let is_stuck = !(vm.is_in_order() || is_off || may_pass);
    fault |= is_stuck;
    check_state(cx, vm, fault);
    if fault {
        cx.read_events("VirtualMachine", &vm.meta, |event| event.warning);
    }
    if is_stuck && cx.findings.since(before).all(|found| found.is_note) {
        quote_complaint(cx, vm);
    }
    fault
}

/// Records whether a VM is in its desired state. One that is on its way there does not pass.
fn check_state(cx: &mut Context<'_>, vm: &Vm, fault: bool) {
    let key = &vm.meta.key;
    let status = &*vm.status;
    let has_arrived = match status {
        "Running" | "Migrating" => true,
        "Paused" => !fault,
        "Stopped" => !fault && vm.run_strategy != "Always" && vm.pending.is_empty(),
        _ => false,
    };
    match (has_arrived && vm.is_in_order(), fault) {
        (true, _) => cx.pass(format!("VM {key} is in its desired state"), status),
        (false, true) => cx.fail(format!("VM {key} is not in its desired state"), status),
        (false, false) => cx.unknown(format!("VM {key} is still changing its state"), status),
    }
}

/// Quotes the condition in which KubeVirt says what it cannot do, for when no rule explains it.
fn quote_complaint(cx: &mut Context<'_>, vm: &Vm) {
    if let Some(condition) = vm.complaints().find(|own| own.kind != "Ready") {
        let object = vm.reference();
        let evidence = vec![conditions::signal(&object, condition).evidence()];
        let cause = causes::UNEXPLAINED;
        let facts = [("message", &*condition.message)];
        let finding = Finding::new(cause, &object, confidence::WEAK)
            .evidence(evidence)
            .facts(&facts);
        cx.report(finding);
    }
}

/// Examines the named PVCs and DataVolumes of a VM, and the PVC that keeps its TPM and EFI state.
/// Returns whether one has a fault.
fn volumes<'a>(cx: &mut Context<'_>, vm: &Key, names: impl Iterator<Item = &'a Text>) -> bool {
    let inventory = cx.inventory();
    let mut keys: Vec<Key> = names.map(|name| Key::new(&vm.namespace, name)).collect();
    let pending = inventory.vmis.get(vm).filter(|vmi| vmi.phase == "Pending");
    let since = pending.and_then(|vmi| vmi.meta.created.time());
    if since.is_some_and(|since| cx.is_older_than(since, GRACE_SECONDS)) {
        let claims = inventory.claims.in_namespace(&vm.namespace);
        let state = claims.filter(|pvc| pvc.meta.labels.is("persistent-state-for", &vm.name));
        keys.extend(state.map(|pvc| pvc.meta.key.clone()));
    }
    let mut fault = false;
    for key in &keys {
        let kind = match inventory.data_volumes.get(key) {
            Some(_) => Kind::DataVolume,
            None => Kind::Claim,
        };
        fault |= rules::resource(cx, &kind.at(key));
    }
    fault
}

/// Reports the disks of a pending VMI whose PVC is known to be absent, and that no DataVolume will
/// create.
fn missing_pvcs(cx: &mut Context<'_>, vmi: &Vmi) {
    let inventory = cx.inventory();
    let object = vmi.reference();
    let vm = inventory.vms.get(&vmi.meta.key);
    for disk in &vmi.spec.disks {
        let Some(name) = disk.source.claim() else {
            continue;
        };
        let key = Key::new(vmi.meta.namespace(), name);
        let is_awaited = inventory.data_volumes.get(&key).is_some()
            || vm.is_some_and(|vm| vm.data_volumes.contains(name));
        let claim = cx.look_up(Kind::Claim, &inventory.claims, &key);
        if is_awaited || !claim.is_absent() {
            continue;
        }
        cx.fail(format!("PVC {key} does not exist"), "");
        let volume = field(&object, &format!("spec.volumes[{}]", disk.name), &**name);
        let finding = Finding::new(causes::PVC_MISSING, &object, confidence::CONFIRMED)
            .fact("claim", name)
            .confirmed_by(Comparison::absent(volume, &claim));
        cx.report(finding);
    }
}

/// Examines a VMI. Returns whether it has a fault.
pub(crate) fn examine_vmi(cx: &mut Context<'_>, vmi: &Arc<Vmi>) -> bool {
    let object = vmi.reference();
    let key = &vmi.meta.key;
    let before = cx.findings.mark();
    let mut fault = crash::examine(cx, key);
    if vmi.phase == "Succeeded" || vmi.meta.deleting.is_some() {
        for launcher in workloads::launcher_pods(cx, vmi) {
            fault |= rules::resource(cx, &launcher.reference());
        }
        if !fault {
            cx.pass("the guest has shut down, or is doing so", &*vmi.phase);
        }
        return fault;
    }
    let disks = vmi.spec.disks.iter().filter_map(|disk| disk.source.claim());
    fault |= volumes(cx, key, disks);
    let is_running = vmi.phase == "Running";
    let obsolete: Vec<&Key> = cx
        .events("VirtualMachineInstance", &**vmi)
        .into_iter()
        .filter(|event| event.warning && is_obsolete(cx, vmi, event))
        .map(|event| &event.meta.key)
        .collect();
    cx.read_events("VirtualMachineInstance", &vmi.meta, |event| {
        event.warning && !obsolete.contains(&&event.meta.key)
    });
    conditions::match_all(cx, &object, vmi.complaints());
    if vmi.phase == "Pending" {
        missing_pvcs(cx, vmi);
    }
    launchers(cx, vmi);
    unscheduled_without_pod(cx, vmi);
    fault |= migratable::examine(cx, vmi, &object);
    fault |= migration::examine_all(cx, vmi);
    let is_ready = is_running && vmi.conditions.as_slice().holds("Ready");
    if !is_ready && !vmi.is_paused() && !vmi.has_ended() {
        let scheduling = workloads::launcher_pods(cx, vmi)
            .iter()
            .flat_map(|launcher| scheduling_evidence(cx, launcher))
            .collect();
        handler(cx, &object, scheduling);
    }
    if !is_running && !cx.findings.has_since(before) {
        warnings::examine(cx, &object, &vmi.meta, false);
    }
    let findings = || cx.findings.since(before).filter(|found| !found.is_note);
    // A probe that fails for lack of a guest agent is not a separate fault.
    let other = fault || findings().any(|finding| !finding.symptom);
    fault |= findings().next().is_some() || is_late(cx, vmi);
    let may_have_agent = is_running && !vmi.is_paused();
    if may_have_agent && (!other || cx.has_cause(causes::GUEST_AGENT_MISSING)) {
        fault |= agent(cx, vmi, &object);
    }
    pending_changes::note(cx, key, fault);
    fault
}

/// Whether a VMI has overcome what one of its warnings reports.
fn is_obsolete(cx: &Context<'_>, vmi: &Vmi, event: &Event) -> bool {
    let is_before_start = event
        .last
        .zip(vmi.running_since)
        .is_some_and(|(last, running)| last < running && vmi.phase == "Running");
    is_before_start && !event.message.contains("migratable")
        || event.reason == "IOerror" && !vmi.is_paused()
        || migration::is_obsolete(cx, vmi, event)
}

/// Whether the launcher pod started long ago and the VM still does not run.
fn is_late(cx: &Context<'_>, vmi: &Vmi) -> bool {
    let created = vmi.meta.created.time();
    &*vmi.phase == "Scheduled"
        && created.is_some_and(|created| cx.is_older_than(created, START_GRACE))
}

/// Examines the launcher pods: their scheduling, and their logs for I/O errors.
fn launchers(cx: &mut Context<'_>, vmi: &Arc<Vmi>) {
    let pods = workloads::launcher_pods(cx, vmi);
    let migrating = migration::has_source(vmi, &pods);
    for launcher in &pods {
        let reference = launcher.reference();
        let stage = pod_stage::stage(cx, launcher);
        if stage == Stage::Unscheduled && !migrating {
            rules::resource(cx, &reference);
            unschedulable(cx, vmi, launcher);
        } else if stage != Stage::Unscheduled {
            rules::resource(cx, &reference);
            for line in controller_logs::errors(cx, launcher, "log:app") {
                cx.match_runbooks(&line);
            }
        }
    }
}

pub(crate) fn scheduling_evidence(cx: &Context<'_>, pod: &Pod) -> Vec<Evidence> {
    Vec::from_iter(cx.last_event(&pod.reference(), &pod.meta, "FailedScheduling"))
}

/// A VMI mirrors its pod's `PodScheduled` condition: the only evidence when the pod is not visible.
fn unscheduled_without_pod(cx: &mut Context<'_>, vmi: &Vmi) {
    let condition = vmi.conditions.as_slice().condition("PodScheduled");
    let is_old = vmi
        .meta
        .created
        .time()
        .is_some_and(|created| cx.is_older_than(created, START_GRACE));
    if let Some(condition) = condition.filter(|condition| &*condition.reason == "Unschedulable")
        && is_old
        && workloads::launcher_pods(cx, vmi).is_empty()
    {
        let object = vmi.reference();
        let evidence = vec![conditions::signal(&object, condition).evidence()];
        let finding =
            Finding::new(causes::UNSCHEDULABLE, &object, confidence::SUPPORTED).evidence(evidence);
        cx.report(finding);
    }
}

fn unschedulable(cx: &mut Context<'_>, vmi: &Vmi, pod: &Pod) {
    let evidence = scheduling_evidence(cx, pod);
    let finding = Finding::new(
        causes::UNSCHEDULABLE,
        &pod.reference(),
        confidence::SUPPORTED,
    )
    .evidence(evidence)
    .fact("vm", &vmi.meta.key.name);
    cx.report(finding);
    if cx.has_cause(causes::KVM_UNAVAILABLE) {
        let relevant = |line: &str| line.contains("/dev/kvm");
        let mentions = controller_logs::find_line_of(cx, HANDLER, relevant);
        cx.support(causes::KVM_UNAVAILABLE, mentions.as_slice());
    }
}

/// Reports nodes that cannot run VMs because virt-handler is not running there.
pub(crate) fn handler(cx: &mut Context<'_>, object: &ObjectRef, scheduling: Vec<Evidence>) {
    let unschedulable_nodes: Vec<String> = cx
        .inventory()
        .nodes
        .iter()
        .filter(|node| node.meta.labels.is("kubevirt.io/schedulable", "false"))
        .filter(|node| !node_update::is_rebooting(node, cx.input.now))
        .map(|node| node.meta.key.name.to_string())
        .collect();
    if unschedulable_nodes.is_empty() {
        return;
    }
    let down: Vec<_> = cx
        .inventory()
        .daemon_sets
        .iter()
        .filter(|daemon_set| {
            &*daemon_set.meta.key.name == HANDLER && daemon_set.ready < daemon_set.desired.max(1)
        })
        .cloned()
        .collect();
    let mut evidence = scheduling;
    evidence.extend(unschedulable_nodes.iter().take(3).map(|name| {
        field(
            &ObjectRef::new("Node", "", name),
            "metadata.labels[kubevirt.io/schedulable]",
            "kubevirt.io/schedulable=false",
        )
    }));
    for daemon_set in &down {
        let reference = daemon_set.reference();
        evidence.push(workloads::counts(daemon_set));
        let selector: Vec<String> = daemon_set
            .template
            .node_selector
            .iter()
            .map(|(label, value)| format!("{label}={value}"))
            .collect();
        if daemon_set.desired == 0 && !selector.is_empty() {
            let path = "spec.template.spec.nodeSelector";
            evidence.push(field(&reference, path, selector.join(", ")));
        }
        rules::resource(cx, &reference);
    }
    let target = down
        .first()
        .map_or_else(|| object.clone(), |daemon_set| daemon_set.reference());
    let all = unschedulable_nodes.len() == cx.inventory().nodes.len();
    let confidence = match (down.is_empty(), all) {
        (false, _) => confidence::CERTAIN,
        (true, true) => confidence::STRONG,
        (true, false) => confidence::POSSIBLE,
    };
    let values = down.first().and_then(|set| {
        Comparison::exceeds(&workloads::counts(set), set.desired.max(1), set.ready)
    });
    let facts = [("nodes", &*unschedulable_nodes.join(", "))];
    let cause = causes::VIRT_HANDLER_NOT_RUNNING;
    let finding = Finding::new(cause, &target, confidence)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

/// Checks the guest agent of a running VM. Returns whether its absence is a fault.
fn agent(cx: &mut Context<'_>, vmi: &Vmi, object: &ObjectRef) -> bool {
    let connected = vmi.conditions.as_slice().holds("AgentConnected");
    let since = vmi.running_since.or(vmi.meta.created.time());
    let old = since.is_some_and(|since| cx.is_older_than(since, AGENT_GRACE));
    let state = match vmi.conditions.as_slice().condition("AgentConnected") {
        Some(own) => format!("{} {} {}", own.kind, own.status.as_str(), own.message),
        None => "no AgentConnected condition".to_owned(),
    };
    cx.expect(
        connected,
        "the guest agent is connected",
        "the guest agent is not connected",
        state.trim_end(),
    );
    if connected || !old {
        return false;
    }
    let mut evidence = vec![field(object, "status.conditions", state)];
    for launcher in workloads::launcher_pods(cx, vmi) {
        let mut warnings = cx
            .warnings(&launcher.reference(), &launcher.meta)
            .into_iter();
        evidence.extend(warnings.find(|item| item.quote.to_lowercase().contains("guest agent")));
    }
    let finding =
        Finding::new(causes::GUEST_AGENT_MISSING, object, confidence::STRONG).evidence(evidence);
    cx.report(finding);
    true
}
