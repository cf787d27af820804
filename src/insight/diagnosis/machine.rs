//! Virtual machines: why they do not start, cannot migrate, are paused or silent.

use std::sync::Arc;

use super::{
    Evidence, Inquiry, containers, corroborate, data_volume, drivers, migration, pod,
    sign::{Sign, field},
    workload,
};
use crate::domain::{Condition, Conditions, Key, Kind, ObjectRef, Pod, Vm, Vmi};

/// The DaemonSet that starts machines on their nodes.
pub(super) const HANDLER: &str = "virt-handler";
/// A machine's agent may take so long to show up, seconds.
const AGENT_GRACE: i64 = 300;
/// virt-handler may take so long to start a machine whose pod runs, seconds.
const START_GRACE: i64 = 300;

/// Looks into a machine. Says whether it is in trouble.
pub(super) fn examine_vm(look: &mut Inquiry<'_>, vm: &Arc<Vm>) -> bool {
    let object = vm.reference();
    let always = &*vm.run_strategy == "Always";
    let stopped = &*vm.status == "Stopped" && !always || &*vm.run_strategy == "Halted";
    let mut trouble = false;
    if !stopped {
        let namespace = &vm.meta.key.namespace;
        trouble |= volumes(look, namespace, &vm.spec.disks, &vm.data_volumes);
        trouble |= complaints(look, &object, vm.complaints());
    }
    if let Some(vmi) = look.inventory().vmis.get(&vm.meta.key).cloned() {
        let reference = vmi.reference();
        look.descend(&reference, |look| trouble |= examine_vmi(look, &vmi));
    }
    let good = vm.is_in_order();
    look.check(
        format!("{} has the state it should", vm.meta.key),
        good,
        vm.status.to_string(),
    );
    look.read_events("VirtualMachine", &vm.meta, |event| event.warning);
    trouble || !(good || stopped)
}

/// Reads what the conditions of a machine complain of. Says whether a runbook knows it.
fn complaints<'a>(
    look: &mut Inquiry<'_>,
    object: &ObjectRef,
    told: impl Iterator<Item = &'a Condition>,
) -> bool {
    let mut known = false;
    for one in told {
        let path = format!("status.conditions[{}]", one.kind);
        let topic = format!("condition:{}", one.kind);
        let text = format!("{}: {}", one.reason, one.message);
        known |= look.read(&Sign::field(object, topic, &path, text)) > 0;
    }
    known
}

/// Claims and DataVolumes behind the disks. Says whether one is in trouble.
fn volumes(
    look: &mut Inquiry<'_>,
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
        if let Some(volume) = look.inventory().data_volumes.get(&key).cloned() {
            look.descend(&volume.reference(), |look| {
                trouble |= data_volume::examine(look, &volume)
            });
        } else if let Some(claim) = look.inventory().claims.get(&key).cloned() {
            let reference = claim.reference();
            look.descend(&reference, |look| {
                trouble |= super::claim::examine(look, &claim)
            });
        } else if !look.inventory().claims.is_empty() && look.readable(Kind::Claim) {
            trouble |= no_claim(look, &key);
        }
    }
    trouble
}

/// A disk names a claim that is not there. Says whether somebody waits for it.
fn no_claim(look: &mut Inquiry<'_>, claim: &Key) -> bool {
    let events = look.inventory().events.in_namespace(&claim.namespace);
    let told = events.filter(|event| drivers::bears(&event.message, &claim.name));
    let evidence: Vec<_> = told
        .map(|event| Sign::event(event).evidence())
        .take(2)
        .collect();
    look.check(format!("claim {claim} exists"), false, "");
    if evidence.is_empty() {
        return false;
    }
    let object = ObjectRef::new("PersistentVolumeClaim", &claim.namespace, &claim.name);
    look.find(
        "pvc-missing",
        &object,
        0.9,
        evidence,
        &[("claim", &claim.name)],
    );
    true
}

/// Looks into a running instance. Says whether it is in trouble.
pub(super) fn examine_vmi(look: &mut Inquiry<'_>, vmi: &Arc<Vmi>) -> bool {
    let object = vmi.reference();
    let before = look.findings.len();
    let mut trouble = volumes(look, &vmi.meta.key.namespace, &vmi.spec.disks, &[]);
    // a complaint of before it could move is over
    let movable = vmi.conditions.as_slice().holds("LiveMigratable");
    let settled = migration::has_succeeded(look, vmi);
    look.read_events("VirtualMachineInstance", &vmi.meta, |event| {
        let over = movable && event.message.contains("migratable")
            || settled && &*event.reason == "FailedMigration";
        event.warning && !over
    });
    complaints(look, &object, vmi.complaints());
    launchers(look, vmi);
    unplaced(look, vmi);
    trouble |= migration::migratable(look, vmi, &object);
    trouble |= migration::migration(look, vmi, &object);
    if &*vmi.phase != "Running" || !vmi.conditions.as_slice().holds("Ready") {
        let proof = launcher_pods(look, vmi)
            .iter()
            .flat_map(|one| scheduling_proof(look, one))
            .collect();
        handler(look, &object, proof);
    }
    // a probe that fails because the agent is silent is no other trouble
    let other = trouble || look.findings[before..].iter().any(|found| !found.symptom);
    trouble |= look.findings.len() > before || is_late(look, vmi);
    if !other || look.blames("guest-agent-missing") {
        trouble |= agent(look, vmi, &object);
    }
    trouble
}

/// Whether its pod runs since long, and the machine in it does not.
fn is_late(look: &Inquiry<'_>, vmi: &Vmi) -> bool {
    let made = vmi.meta.created.time();
    &*vmi.phase == "Scheduled" && made.is_some_and(|made| look.age(made) > START_GRACE)
}

/// Whether a pod is left over of a machine that runs in another one: how its helpers ended when it moved
/// away is nobody's trouble.
pub(super) fn has_moved_on(look: &Inquiry<'_>, pod: &Pod) -> bool {
    let owner = pod.meta.controller();
    let owner = owner.filter(|owner| &*owner.kind == "VirtualMachineInstance");
    let vmis = &look.inventory().vmis;
    let vmi = owner.and_then(|owner| vmis.find(pod.meta.namespace(), &owner.name));
    vmi.is_some_and(|vmi| {
        let pods = launcher_pods(look, vmi);
        pods.iter().any(|one| &*one.phase == "Running")
    })
}

pub(super) fn launcher_pods(look: &Inquiry<'_>, vmi: &Vmi) -> Vec<Arc<Pod>> {
    look.inventory()
        .pods
        .in_namespace(&vmi.meta.key.namespace)
        .filter(|one| {
            one.meta.controller().is_some_and(|owner| {
                &*owner.kind == "VirtualMachineInstance" && owner.name == vmi.meta.key.name
            }) || one
                .meta
                .labels
                .is("vm.kubevirt.io/name", &vmi.meta.key.name)
        })
        .cloned()
        .collect()
}

/// The pods that run it: their log tells of input and output errors, their scheduling of room.
fn launchers(look: &mut Inquiry<'_>, vmi: &Arc<Vmi>) {
    let pods = launcher_pods(look, vmi);
    let migrating = migration::has_source(vmi, &pods);
    for one in &pods {
        let reference = one.reference();
        let stage = pod::stage(look, one);
        if stage == pod::Stage::Unscheduled && !migrating {
            look.descend(&reference, |look| {
                pod::examine(look, one);
            });
            unschedulable(look, vmi, one);
        } else if stage != pod::Stage::Unscheduled {
            look.descend(&reference, |look| {
                pod::examine(look, one);
            });
            for (key, text) in look
                .case
                .logs
                .of_pod(&one.meta.key.namespace, &one.meta.key.name)
            {
                for line in containers::tail(text) {
                    look.read(&Sign::line(&reference, "log:app", key, line, None));
                }
            }
        }
    }
}

pub(super) fn scheduling_proof(look: &Inquiry<'_>, one: &Pod) -> Vec<Evidence> {
    look.events("Pod", one)
        .into_iter()
        .rev()
        .filter(|event| &*event.reason == "FailedScheduling")
        .take(1)
        .map(|event| Sign::event(event).evidence())
        .collect()
}

/// An instance repeats what the scheduler said of its pod: that is all there is where the pod is out of sight.
fn unplaced(look: &mut Inquiry<'_>, vmi: &Vmi) {
    let refusal = vmi.conditions.as_slice().condition("PodScheduled");
    let is_old = vmi
        .meta
        .created
        .time()
        .is_some_and(|made| look.age(made) > START_GRACE);
    if let Some(refusal) = refusal.filter(|one| &*one.reason == "Unschedulable")
        && is_old
        && launcher_pods(look, vmi).is_empty()
    {
        let object = vmi.reference();
        let proof = field(
            &object,
            "status.conditions[PodScheduled].message",
            &*refusal.message,
        );
        look.find("unschedulable", &object, 0.7, vec![proof], &[]);
    }
}

fn unschedulable(look: &mut Inquiry<'_>, vmi: &Vmi, one: &Pod) {
    let evidence = scheduling_proof(look, one);
    look.find(
        "unschedulable",
        &one.reference(),
        0.7,
        evidence,
        &[("vm", &vmi.meta.key.name)],
    );
    if look.blames("kvm-unavailable") {
        let tells = |line: &str| line.contains("/dev/kvm");
        let told = corroborate::written_by(look, HANDLER, tells);
        look.support("kvm-unavailable", told.as_slice());
    }
}

/// Nodes that may run no machine because nobody handles them there.
pub(super) fn handler(look: &mut Inquiry<'_>, object: &ObjectRef, proof: Vec<Evidence>) {
    let off: Vec<String> = look
        .inventory()
        .nodes
        .iter()
        .filter(|node| node.meta.labels.is("kubevirt.io/schedulable", "false"))
        .map(|node| node.meta.key.name.to_string())
        .collect();
    if off.is_empty() {
        return;
    }
    let down: Vec<_> = look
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
        evidence.push(workload::counts(one));
        let placed: Vec<String> = (one.template.node_selector.iter())
            .map(|(label, value)| format!("{label}={value}"))
            .collect();
        if one.desired == 0 && !placed.is_empty() {
            let path = "spec.template.spec.nodeSelector";
            evidence.push(field(&place, path, placed.join(", ")));
        }
        look.descend(&place, |look| {
            workload::examine(look, one);
        });
    }
    let target = down
        .first()
        .map_or_else(|| object.clone(), |one| one.reference());
    let all = off.len() == look.inventory().nodes.len();
    let confidence = match (down.is_empty(), all) {
        (false, _) => 0.95,
        (true, true) => 0.8,
        (true, false) => 0.5,
    };
    look.find(
        "virt-handler-not-running",
        &target,
        confidence,
        evidence,
        &[("nodes", &off.join(", "))],
    );
}

/// A running guest that does not talk. Says whether it is a fault.
fn agent(look: &mut Inquiry<'_>, vmi: &Vmi, object: &ObjectRef) -> bool {
    let connected = vmi.conditions.as_slice().holds("AgentConnected");
    let old = vmi
        .running_since
        .or(vmi.meta.created.time())
        .is_some_and(|since| look.age(since) > AGENT_GRACE);
    look.check("the guest agent is connected", connected, "");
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
        Sign::field(
            object,
            "condition:AgentConnected",
            "status.conditions",
            text,
        )
        .evidence(),
    ];
    for one in launcher_pods(look, vmi) {
        let said = look
            .events("Pod", &*one)
            .into_iter()
            .rfind(|event| event.warning && event.message.to_lowercase().contains("guest agent"));
        evidence.extend(said.map(|event| Sign::event(event).evidence()));
    }
    look.find(
        "guest-agent-missing",
        object,
        0.85,
        evidence,
        &[("vm", &vmi.meta.key.name)],
    );
    true
}
