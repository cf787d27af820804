//! Virtual machines: why they do not start, cannot migrate, are paused or silent.

use std::sync::Arc;

use crate::{
    domain::{Condition, Conditions, Key, Kind, ObjectRef, Pod, Vm, Vmi},
    insight::diagnosis::{
        Evidence,
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        lookup::{
            csi_drivers, log_evidence, log_tail,
            pod_stage::{self, Stage},
            workloads,
        },
        rules::{
            kubevirt::{data_volume, migration},
            pod,
            storage::pvc,
            workload,
        },
    },
};

/// The DaemonSet that starts machines on their nodes.
pub(crate) const HANDLER: &str = "virt-handler";
/// A machine's agent may take so long to show up, seconds.
const AGENT_GRACE: i64 = 300;
/// virt-handler may take so long to start a machine whose pod runs, seconds.
const START_GRACE: i64 = 300;

/// Looks into a machine. Says whether it is in trouble.
pub(crate) fn examine_vm(cx: &mut Context<'_>, vm: &Arc<Vm>) -> bool {
    let object = vm.reference();
    let always = &*vm.run_strategy == "Always";
    let stopped = &*vm.status == "Stopped" && !always || &*vm.run_strategy == "Halted";
    let mut trouble = false;
    if !stopped {
        let namespace = &vm.meta.key.namespace;
        trouble |= volumes(cx, namespace, &vm.spec.disks, &vm.data_volumes);
        trouble |= complaints(cx, &object, vm.complaints());
    }
    if let Some(vmi) = cx.inventory().vmis.get(&vm.meta.key).cloned() {
        let reference = vmi.reference();
        cx.descend(&reference, |cx| trouble |= examine_vmi(cx, &vmi));
    }
    let good = vm.is_in_order();
    cx.check(
        format!("{} has the state it should", vm.meta.key),
        good,
        vm.status.to_string(),
    );
    cx.read_events("VirtualMachine", &vm.meta, |event| event.warning);
    trouble || !(good || stopped)
}

/// Reads what the conditions of a machine complain of. Says whether a runbook knows it.
fn complaints<'a>(
    cx: &mut Context<'_>,
    object: &ObjectRef,
    told: impl Iterator<Item = &'a Condition>,
) -> bool {
    let mut known = false;
    for one in told {
        let path = format!("status.conditions[{}]", one.kind);
        let topic = format!("condition:{}", one.kind);
        let text = format!("{}: {}", one.reason, one.message);
        known |= cx.match_runbooks(&Signal::field(object, topic, &path, text)) > 0;
    }
    known
}

/// Claims and DataVolumes behind the disks. Says whether one is in trouble.
fn volumes(
    cx: &mut Context<'_>,
    namespace: &str,
    disks: &[crate::domain::Disk],
    made: &[crate::domain::Text],
) -> bool {
    let mut trouble = false;
    let names = disks
        .iter()
        .filter_map(|disk| disk.source.claim())
        .chain(made);
    for name in names {
        let key = Key::new(namespace, name);
        if let Some(volume) = cx.inventory().data_volumes.get(&key).cloned() {
            cx.descend(&volume.reference(), |cx| {
                trouble |= data_volume::examine(cx, &volume)
            });
        } else if let Some(claim) = cx.inventory().claims.get(&key).cloned() {
            let reference = claim.reference();
            cx.descend(&reference, |cx| trouble |= pvc::examine(cx, &claim));
        } else if !cx.inventory().claims.is_empty() && cx.readable(Kind::Claim) {
            trouble |= no_claim(cx, &key);
        }
    }
    trouble
}

/// A disk names a claim that is not there. Says whether somebody waits for it.
fn no_claim(cx: &mut Context<'_>, claim: &Key) -> bool {
    let events = cx.inventory().events.in_namespace(&claim.namespace);
    let told = events.filter(|event| csi_drivers::bears(&event.message, &claim.name));
    let evidence: Vec<_> = told
        .map(|event| Signal::event(event).evidence())
        .take(2)
        .collect();
    cx.check(format!("claim {claim} exists"), false, "");
    if evidence.is_empty() {
        return false;
    }
    let object = ObjectRef::new("PersistentVolumeClaim", &claim.namespace, &claim.name);
    cx.report(
        "pvc-missing",
        &object,
        0.9,
        evidence,
        &[("claim", &claim.name)],
    );
    true
}

/// Looks into a running instance. Says whether it is in trouble.
pub(crate) fn examine_vmi(cx: &mut Context<'_>, vmi: &Arc<Vmi>) -> bool {
    let object = vmi.reference();
    let before = cx.findings.len();
    let mut trouble = volumes(cx, &vmi.meta.key.namespace, &vmi.spec.disks, &[]);
    // a complaint of before it could move is over
    let movable = vmi.conditions.as_slice().holds("LiveMigratable");
    let settled = migration::has_succeeded(cx, vmi);
    cx.read_events("VirtualMachineInstance", &vmi.meta, |event| {
        let over = movable && event.message.contains("migratable")
            || settled && &*event.reason == "FailedMigration";
        event.warning && !over
    });
    complaints(cx, &object, vmi.complaints());
    launchers(cx, vmi);
    unplaced(cx, vmi);
    trouble |= migration::migratable(cx, vmi, &object);
    trouble |= migration::migration(cx, vmi, &object);
    if &*vmi.phase != "Running" || !vmi.conditions.as_slice().holds("Ready") {
        let proof = workloads::launcher_pods(cx, vmi)
            .iter()
            .flat_map(|one| scheduling_proof(cx, one))
            .collect();
        handler(cx, &object, proof);
    }
    // a probe that fails because the agent is silent is no other trouble
    let other = trouble || cx.findings[before..].iter().any(|found| !found.symptom);
    trouble |= cx.findings.len() > before || is_late(cx, vmi);
    if !other || cx.blames("guest-agent-missing") {
        trouble |= agent(cx, vmi, &object);
    }
    trouble
}

/// Whether its pod runs since long, and the machine in it does not.
fn is_late(cx: &Context<'_>, vmi: &Vmi) -> bool {
    let made = vmi.meta.created.time();
    &*vmi.phase == "Scheduled" && made.is_some_and(|made| cx.age(made) > START_GRACE)
}

/// The pods that run it: their log tells of input and output errors, their scheduling of room.
fn launchers(cx: &mut Context<'_>, vmi: &Arc<Vmi>) {
    let pods = workloads::launcher_pods(cx, vmi);
    let migrating = migration::has_source(vmi, &pods);
    for one in &pods {
        let reference = one.reference();
        let stage = pod_stage::stage(cx, one);
        if stage == Stage::Unscheduled && !migrating {
            cx.descend(&reference, |cx| {
                pod::examine(cx, one);
            });
            unschedulable(cx, vmi, one);
        } else if stage != Stage::Unscheduled {
            cx.descend(&reference, |cx| {
                pod::examine(cx, one);
            });
            for (key, text) in cx
                .case
                .logs
                .of_pod(&one.meta.key.namespace, &one.meta.key.name)
            {
                for line in log_tail::tail(text) {
                    cx.match_runbooks(&Signal::line(&reference, "log:app", key, line, None));
                }
            }
        }
    }
}

pub(crate) fn scheduling_proof(cx: &Context<'_>, one: &Pod) -> Vec<Evidence> {
    cx.events("Pod", one)
        .into_iter()
        .rev()
        .filter(|event| &*event.reason == "FailedScheduling")
        .take(1)
        .map(|event| Signal::event(event).evidence())
        .collect()
}

/// An instance repeats what the scheduler said of its pod: that is all there is where the pod is out of sight.
fn unplaced(cx: &mut Context<'_>, vmi: &Vmi) {
    let refusal = vmi.conditions.as_slice().condition("PodScheduled");
    let is_old = vmi
        .meta
        .created
        .time()
        .is_some_and(|made| cx.age(made) > START_GRACE);
    if let Some(refusal) = refusal.filter(|one| &*one.reason == "Unschedulable")
        && is_old
        && workloads::launcher_pods(cx, vmi).is_empty()
    {
        let object = vmi.reference();
        let proof = field(
            &object,
            "status.conditions[PodScheduled].message",
            &*refusal.message,
        );
        cx.report("unschedulable", &object, 0.7, vec![proof], &[]);
    }
}

fn unschedulable(cx: &mut Context<'_>, vmi: &Vmi, one: &Pod) {
    let evidence = scheduling_proof(cx, one);
    cx.report(
        "unschedulable",
        &one.reference(),
        0.7,
        evidence,
        &[("vm", &vmi.meta.key.name)],
    );
    if cx.blames("kvm-unavailable") {
        let tells = |line: &str| line.contains("/dev/kvm");
        let told = log_evidence::written_by(cx, HANDLER, tells);
        cx.support("kvm-unavailable", told.as_slice());
    }
}

/// Nodes that may run no machine because nobody handles them there.
pub(crate) fn handler(cx: &mut Context<'_>, object: &ObjectRef, proof: Vec<Evidence>) {
    let off: Vec<String> = cx
        .inventory()
        .nodes
        .iter()
        .filter(|node| node.meta.labels.is("kubevirt.io/schedulable", "false"))
        .map(|node| node.meta.key.name.to_string())
        .collect();
    if off.is_empty() {
        return;
    }
    let down: Vec<_> = cx
        .inventory()
        .daemon_sets
        .iter()
        .filter(|one| &*one.meta.key.name == HANDLER && one.ready < one.desired.max(1))
        .cloned()
        .collect();
    let mut evidence = proof;
    evidence.extend(off.iter().take(3).map(|name| {
        field(
            &ObjectRef::new("Node", "", name),
            "metadata.labels[kubevirt.io/schedulable]",
            "kubevirt.io/schedulable=false",
        )
    }));
    for one in &down {
        let place = one.reference();
        evidence.push(workloads::counts(one));
        let placed: Vec<String> = (one.template.node_selector.iter())
            .map(|(label, value)| format!("{label}={value}"))
            .collect();
        if one.desired == 0 && !placed.is_empty() {
            let path = "spec.template.spec.nodeSelector";
            evidence.push(field(&place, path, placed.join(", ")));
        }
        cx.descend(&place, |cx| {
            workload::examine(cx, one);
        });
    }
    let target = down
        .first()
        .map_or_else(|| object.clone(), |one| one.reference());
    let all = off.len() == cx.inventory().nodes.len();
    let confidence = match (down.is_empty(), all) {
        (false, _) => 0.95,
        (true, true) => 0.8,
        (true, false) => 0.5,
    };
    cx.report(
        "virt-handler-not-running",
        &target,
        confidence,
        evidence,
        &[("nodes", &off.join(", "))],
    );
}

/// A running guest that does not talk. Says whether it is a fault.
fn agent(cx: &mut Context<'_>, vmi: &Vmi, object: &ObjectRef) -> bool {
    let connected = vmi.conditions.as_slice().holds("AgentConnected");
    let old = vmi
        .running_since
        .or(vmi.meta.created.time())
        .is_some_and(|since| cx.age(since) > AGENT_GRACE);
    cx.check("the guest agent is connected", connected, "");
    if connected || !old || &*vmi.phase != "Running" {
        return false;
    }
    let text = vmi
        .conditions
        .as_slice()
        .condition("AgentConnected")
        .map_or_else(
            || "no AgentConnected among the conditions".to_owned(),
            |one| format!("{} {} {}", one.kind, one.status.as_str(), one.message),
        );
    let mut evidence = vec![
        Signal::field(
            object,
            "condition:AgentConnected",
            "status.conditions",
            text,
        )
        .evidence(),
    ];
    for one in workloads::launcher_pods(cx, vmi) {
        let said = cx
            .events("Pod", &*one)
            .into_iter()
            .rfind(|event| event.warning && event.message.to_lowercase().contains("guest agent"));
        evidence.extend(said.map(|event| Signal::event(event).evidence()));
    }
    cx.report(
        "guest-agent-missing",
        object,
        0.85,
        evidence,
        &[("vm", &vmi.meta.key.name)],
    );
    true
}
